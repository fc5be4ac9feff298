/** Multi-server tests in one process: real Raft over an in-memory network, fake gossip and a manual clock. */
import { afterEach, describe, expect, test } from "bun:test";
import { must } from "../../lib/assert.ts";
import type { Consensus, ConsensusServer } from "../../ports/consensus.ts";
import { silentLog } from "../../lib/log.ts";
import type { Member, MemberEvent, MemberEventKind, MemberPool, MemberStatus } from "../../ports/members.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { seededRng } from "../../lib/rng.ts";
import { deregisterCommand, registerCommand } from "../../fsm/catalog/catalog-commands.ts";
import { defaultRaftOptions } from "../../raft/core/options.ts";
import { MemoryLogStore } from "../../raft/node/memory-log-store.ts";
import { MemorySnapshotStore } from "../../raft/node/memory-snapshot-store.ts";
import { MemoryNetwork } from "../../raft/node/transport/memory-transport.ts";
import { openRaftNode, type RaftNode } from "../../raft/node/raft-node.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { settled, until } from "../../raft/node/testing/kit.ts";
import { defaultAutopilotConfig, getAutopilotConfig } from "../../state/cluster/autopilot.ts";
import { StateStore } from "../../state/store/store.ts";
import { initializeAutopilot } from "./autopilot/autopilot-config.ts";
import { Autopilot } from "./autopilot/autopilot.ts";
import { runLeaderLoop } from "./leader-loop.ts";
import { leaveServer } from "./leave.ts";
import { Reconciler } from "./reconciler.ts";
import { raftStatsOf } from "../telemetry/raft-stats.ts";
import { propose, type Proposer } from "../../fsm/propose.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { DeregisterRequest, RegisterRequest } from "../../wire/structs/catalog.ts";
import { getCheck, getNode, getService } from "../../state/catalog/tables.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { historyIdKey } from "../../domain/well-known-names.ts";
import { namespaceCommand } from "../../fsm/namespaces/namespace-command.ts";
import { systemMetadataCommand } from "../../fsm/system-commands.ts";
import { extendedTxnCommand } from "../../fsm/txn/commands.ts";
import {
  compactionResult,
  featuresInLog,
  lastUseIndex,
  requestedCompactionIndex,
  type MetadataWrite,
} from "../../state/cluster/log-use.ts";
import { Namespace, NamespaceCommand } from "../../wire/namespaces/structs.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../wire/structs/operator.ts";
import { ServerReport, SurveyedServer } from "../../wire/structs/quorum.ts";
import { TxnRequest } from "../../wire/txn/structs.ts";
import { ExpiryClock } from "../expiry-clock.ts";
import { RollbackRequests } from "../rollback/requests.ts";
import { runLogCleaner } from "../rollback/log-cleaner.ts";
import { compactionProblem, quietMs, refusedServers, rollbackObstacles } from "../rollback/obstacles.ts";
import { proposeRaw } from "../../fsm/testing/propose-raw.ts";
import { features, ownFeatureLevel } from "../../wire/gossip/features.ts";
import { VersionGate } from "../../wire/gossip/version-gate.ts";

const updateIntervalMs = 2_000;

/** Fake gossip that converges instantly. */
class Gossip {
  readonly #members = new Map<string, Member>();
  readonly #misjudged = new Set<string>();
  readonly #listeners = new Set<(event: MemberEvent) => void>();

  set(kind: MemberEventKind, name: string, over: Partial<Member> = {}): void {
    const before = this.#members.get(name) ?? newMember(name);
    const member = { ...before, ...over };
    if (kind === "reap") this.#members.delete(name);
    else this.#members.set(name, member);
    for (const listener of this.#listeners) listener({ kind, member });
  }

  join(name: string, over: Partial<Member> = {}): void {
    this.set("join", name, { status: "alive", ...over });
  }

  /** Drops a member without an event, as after a restart without it. */
  forget(name: string): void {
    this.#members.delete(name);
  }

  /** Lists a live member as failed, without an event, until it is rechecked. */
  misjudge(name: string): void {
    this.#members.set(name, { ...must(this.#members.get(name), "the member has joined"), status: "failed" });
    this.#misjudged.add(name);
  }

  is(name: string, status: MemberStatus): boolean {
    return this.#members.get(name)?.status === status;
  }

  poolOf(name: string): MemberPool {
    return {
      members: () => [...this.#members.values()],
      localMember: () => must(this.#members.get(name), "the server has joined"),
      recheck: async (member) => void (this.#misjudged.delete(member.name) && this.join(member.name)),
      onMember: (listener) => {
        this.#listeners.add(listener);
        return { [Symbol.dispose]: () => this.#listeners.delete(listener) };
      },
    };
  }
}

function newMember(name: string): Member {
  return {
    name,
    address: "10.0.0.1",
    port: 8301,
    tags: {
      role: "consul",
      dc: "dc1",
      id: idOf(name),
      segment: "",
      port: name.slice(1),
      vsn: "2",
      raft_vsn: "3",
      build: "1.16.4:",
    },
    status: "alive",
    protocolMin: 1,
    protocolMax: 5,
    protocolCur: 2,
    delegateMin: 2,
    delegateMax: 5,
    delegateCur: 4,
  };
}

const client = (): Partial<Member> => ({
  tags: { role: "node", dc: "dc1", id: "id-client", build: "1.16.4:" },
});

/** Shortened from days. */
const rememberMs = 30_000;

interface TestServer {
  readonly name: string;
  readonly id: string;
  readonly address: string;
  readonly consensus: RaftNode & Proposer;
  readonly store: StateStore;
  readonly autopilot: Autopilot;
  stop(): Promise<void>;
}

class Cluster {
  readonly clock = new ManualClock();
  readonly gossip = new Gossip();
  readonly network = new MemoryNetwork();
  readonly servers: TestServer[] = [];
  readonly rollbackRequests = new RollbackRequests();
  readonly announced: string[] = [];
  isRestartWaiting = false;
  /** Advertised by the servers that are added next; 0 stands for Consul. */
  featureLevel = 0;
  /** Servers that do not respond to a survey. */
  readonly silent = new Set<TestServer>();

  async add(name: string, bootstrap?: readonly ConsensusServer[]): Promise<TestServer> {
    const store = new StateStore();
    const address = addressOf(name);
    const consensus = await openRaftNode(
      {
        machine: stateMachine(store),
        store: new MemoryLogStore(),
        snapshots: new MemorySnapshotStore(this.clock),
        transport: this.network.connect(address),
        clock: this.clock,
        rng: seededRng(this.servers.length + 1),
        log: silentLog,
        metrics: noMetrics,
        defer: (run) => void setImmediate(run),
      },
      {
        id: idOf(name),
        address,
        raft: defaultRaftOptions,
        ...(bootstrap === undefined ? {} : { bootstrap }),
        onFailed: (error) => {
          throw error;
        },
      },
    );
    const server = this.#assemble(name, consensus, store);
    this.servers.push(server);
    // Last, so that it is reachable when others learn of it.
    const level = this.featureLevel === 0 ? {} : { ft_proconsul: String(this.featureLevel) };
    this.gossip.join(name, { tags: { ...newMember(name).tags, ...level } });
    return server;
  }

  #assemble(name: string, node: RaftNode, store: StateStore): TestServer {
    const consensus = Object.assign(node, { gate: VersionGate.ofNoServers() });
    const { clock, gossip } = this;
    const pool = gossip.poolOf(name);
    const shared = {
      consensus,
      store,
      pool,
      clock,
      log: silentLog,
      metrics: noMetrics,
      expiryClock: new ExpiryClock(),
    };
    const autopilot = new Autopilot({
      ...shared,
      nodeId: idOf(name),
      initialConfig: defaultAutopilotConfig,
      updateIntervalMs,
      isRestartWaiting: async () => this.isRestartWaiting,
      raftStats: async ({ id }) => {
        const other = this.servers.find((one) => one.id === id);
        if (other === undefined || gossip.is(other.name, "failed")) throw new Error("connection refused");
        return raftStatsOf(other.consensus.status());
      },
      membershipOf: async ({ id }) => {
        const other = this.servers.find((one) => one.id === id);
        if (other === undefined) throw new Error("connection refused");
        const { leaderAddress, servers } = other.consensus.status();
        return { leader: leaderAddress ?? "", peers: servers.map(({ address }) => address) };
      },
    });
    const duties = runLeaderLoop({
      ...shared,
      reconciler: new Reconciler({ ...shared, autopilot, datacenter: "dc1", nodeName: name, rememberMs }),
      announce: () => this.announced.push(name),
      establish: async () => {
        await initializeAutopilot({ consensus, scope: store }, defaultAutopilotConfig);
        autopilot.enableReconciliation();
      },
      onReplaced: (listener) => store.watches.onReplaced(listener),
      revoke: () => autopilot.disableReconciliation(),
    });
    const cleaner = runLogCleaner({
      ...shared,
      rollbackRequests: this.rollbackRequests,
      survey: async () => this.#survey(),
    });
    return {
      name,
      id: idOf(name),
      address: addressOf(name),
      consensus,
      store,
      autopilot,
      stop: async () => {
        duties[Symbol.dispose]();
        cleaner[Symbol.dispose]();
        autopilot[Symbol.dispose]();
        await consensus.close();
      },
    };
  }

  #survey(): readonly SurveyedServer[] {
    return this.servers.map((server) => {
      const report = ServerReport.make({ CompactedIndex: server.consensus.status().compactedIndex ?? 0 });
      return SurveyedServer.make({ ID: server.id, Report: this.silent.has(server) ? null : report });
    });
  }

  /** Starts servers together and waits for the first leader. */
  async start(...names: readonly string[]): Promise<TestServer> {
    const bootstrap = names.map((name) => ({ id: idOf(name), address: addressOf(name), voter: true }));
    for (const name of names) await this.add(name, bootstrap);
    await this.until(() => this.leading() !== undefined, "somebody leads");
    const leader = must(this.leading(), "somebody leads");
    await this.until(() => this.passing(leader, ...names), "all are registered");
    return leader;
  }

  leading(): TestServer | undefined {
    return this.servers.find(({ consensus }) => isLeading(consensus));
  }

  passing({ store }: TestServer, ...names: readonly string[]): boolean {
    return names.every((name) => getCheck(store, name, "serfHealth")?.Status === "passing");
  }

  until(condition: () => boolean, what: string): Promise<void> {
    return until(this.clock, condition, what);
  }

  async pass(ms: number): Promise<void> {
    let isOver = false;
    this.clock.after(ms, () => (isOver = true));
    await this.until(() => isOver, "time passes");
  }

  /** Simulates a killed process. */
  async kill(server: TestServer): Promise<void> {
    this.network.cut(server.address);
    await server.stop();
    this.servers.splice(this.servers.indexOf(server), 1);
    this.gossip.set("failed", server.name, { status: "failed" });
  }
}

function idOf(name: string): string {
  return `11111111-0000-4000-8000-${name.slice(1).padStart(12, "0")}`;
}

function addressOf(name: string): string {
  return `10.0.0.1:${name.slice(1)}`;
}

function isLeading(consensus: Consensus): boolean {
  return consensus.status().role === "leader";
}

const votersOf = ({ consensus }: TestServer): string[] =>
  consensus
    .status()
    .servers.filter(({ voter }) => voter)
    .map(({ id }) => id)
    .sort();
const idsOf = ({ consensus }: TestServer): string[] =>
  consensus
    .status()
    .servers.map(({ id }) => id)
    .sort();

let cluster = new Cluster();
afterEach(async () => {
  for (const server of cluster.servers) await server.stop();
  cluster = new Cluster();
});

describe("three servers", () => {
  test("register each other; the first leader writes autopilot's settings", async () => {
    const leader = await cluster.start("n1", "n2", "n3");
    expect(cluster.announced).toEqual([leader.name]);
    expect(getService(leader.store, "n2", "consul")).toMatchObject({ Port: 2, Meta: { raft_version: "3" } });
    expect(getAutopilotConfig(leader.store)?.MaxTrailingLogs).toBe(250);
    const view = await settled(cluster.clock, leader.autopilot.freshView());
    expect(view).toMatchObject({ healthy: true, failureTolerance: 1, leader: leader.id });
    expect(view.voters[0]).toBe(leader.id);
  });

  test("add a fourth as a non-voter and promote it after ten stable seconds", async () => {
    const leader = await cluster.start("n1", "n2", "n3");
    await cluster.pass(15_000);
    const joinedMs = cluster.clock.monotonicMs();
    await cluster.add("n4");
    await cluster.until(() => idsOf(leader).includes(idOf("n4")), "it is in the configuration");
    expect(votersOf(leader)).toEqual([idOf("n1"), idOf("n2"), idOf("n3")]);
    await cluster.until(() => cluster.passing(leader, "n4"), "it is in the catalog");
    await cluster.until(() => votersOf(leader).includes(idOf("n4")), "it has a vote");
    // Not earlier, and at the first update after that.
    const tookMs = cluster.clock.monotonicMs() - joinedMs;
    expect(tookMs).toBeWithin(10_000, 10_000 + 2 * updateIntervalMs);
    expect(leader.autopilot.view?.servers.get(idOf("n4"))).toMatchObject({ healthy: true, name: "n4" });
  });

  test("keep a Consul server out while stored data has a field that it would drop", async () => {
    const leader = await cluster.start("n1", "n2", "n3");
    const Service = NodeService.make({
      ID: "s",
      Service: "s",
      Ports: [{ Name: "a", Port: 1, Default: true }],
    });
    await settled(
      cluster.clock,
      propose(leader.consensus, registerCommand, RegisterRequest.make({ Node: "x", Service })),
    );
    await cluster.add("n4");
    await cluster.pass(5_000);
    expect(idsOf(leader)).not.toContain(idOf("n4"));
    await settled(
      cluster.clock,
      propose(leader.consensus, deregisterCommand, DeregisterRequest.make({ Node: "x" })),
    );
    await cluster.until(() => idsOf(leader).includes(idOf("n4")), "it is in the configuration");
  });

  test("reject a server of another cluster until its state is wiped", async () => {
    const leader = await cluster.start("n1", "n2", "n3");
    const other = [{ id: idOf("n4"), address: addressOf("n4"), voter: true }];
    const fourth = await cluster.add("n4", other);
    await cluster.until(() => isLeading(fourth.consensus), "the other cluster has a leader");
    await cluster.pass(40_000);
    expect(idsOf(leader)).toEqual([idOf("n1"), idOf("n2"), idOf("n3")]);
    expect(idsOf(fourth)).toEqual([idOf("n4")]);
    await cluster.kill(fourth);
    cluster.network.heal(fourth.address);
    await cluster.add("n4");
    await cluster.until(
      () => idsOf(leader).includes(idOf("n4")),
      "the emptied server is in the configuration",
    );
  });

  test("mark a dead server critical and remove it, but never a second one", async () => {
    const leader = await cluster.start("n1", "n2", "n3");
    const [first, second] = cluster.servers.filter((one) => one !== leader);
    await cluster.kill(must(first, "there are three"));
    const status = (name: string): string | undefined => getCheck(leader.store, name, "serfHealth")?.Status;
    const { name, id } = must(first, "there are three");
    await cluster.until(() => status(name) === "critical", "it is critical");
    await cluster.until(() => !idsOf(leader).includes(id), "it is out of the configuration");
    // Only its vote is gone: sessions not tied to node health must survive a short outage.
    expect(status(name)).toBe("critical");
    expect(cluster.gossip.is(name, "failed")).toBe(true);
    // One of two is not a minority, so it cannot be removed.
    const { name: next, id: nextId } = must(second, "there are three");
    cluster.gossip.set("failed", next, { status: "failed" });
    await cluster.until(() => status(next) === "critical", "the second is critical");
    await cluster.pass(25_000);
    expect(idsOf(leader)).toContain(nextId);
    expect(leader.autopilot.view).toMatchObject({ healthy: false, failureTolerance: 0 });
  });

  test("keep a dead third voter while another server waits to restart", async () => {
    const leader = await cluster.start("n1", "n2", "n3");
    const dead = must(
      cluster.servers.find((one) => one !== leader),
      "there are others",
    );
    cluster.isRestartWaiting = true;
    await cluster.kill(dead);
    await cluster.pass(25_000);
    expect(idsOf(leader)).toContain(dead.id);
    cluster.isRestartWaiting = false;
    await cluster.until(() => !idsOf(leader).includes(dead.id), "it is out of the configuration");
  });

  test("readmit a partitioned server with its catalog entry intact", async () => {
    const leader = await cluster.start("n1", "n2", "n3");
    const lost = must(
      cluster.servers.find((one) => one !== leader),
      "there are others",
    );
    const entry = getNode(leader.store, lost.name);
    cluster.network.cut(lost.address);
    cluster.gossip.set("failed", lost.name, { status: "failed" });
    await cluster.until(() => !idsOf(leader).includes(lost.id), "its vote is gone");
    cluster.network.heal(lost.address);
    cluster.gossip.join(lost.name);
    await cluster.until(() => votersOf(leader).includes(lost.id), "its vote is back");
    await cluster.until(() => cluster.passing(leader, lost.name), "it is passing");
    expect(getNode(leader.store, lost.name)?.CreateIndex).toBe(must(entry, "it was there").CreateIndex);
  });

  test("continue when the leader leaves, and the next leader removes it", async () => {
    const leader = await cluster.start("n1", "n2", "n3");
    const leaving = leaveServer({
      consensus: leader.consensus,
      clock: cluster.clock,
      log: silentLog,
      nodeId: leader.id,
      leaveLan: async () => cluster.gossip.set("leave", leader.name, { status: "left" }),
      refuseRequests: () => undefined,
      drainMs: 5_000,
    });
    await settled(cluster.clock, leaving);
    await cluster.until(() => {
      const next = cluster.leading();
      return next !== undefined && next !== leader && !idsOf(next).includes(leader.id);
    }, "the next leader has taken it out");
    const next = must(cluster.leading(), "somebody leads");
    await cluster.until(() => getNode(next.store, leader.name) === undefined, "it is out of the catalog");
    expect(cluster.announced).toEqual([leader.name, next.name]);
  });

  test("transfer leadership to the requested server", async () => {
    const leader = await cluster.start("n1", "n2", "n3");
    const wanted = must(
      cluster.servers.find((one) => one !== leader),
      "there are others",
    );
    await settled(cluster.clock, leader.consensus.transferLeadership(wanted.id));
    await cluster.until(() => cluster.leading() === wanted, "it leads");
    await cluster.until(() => cluster.announced.length === 2, "it says so");
    expect(cluster.announced).toEqual([leader.name, wanted.name]);
  });

  test("recognize a server that returns with a new address", async () => {
    const leader = await cluster.start("n1", "n2", "n3");
    const moved = must(
      cluster.servers.find((one) => one !== leader),
      "there are others",
    );
    cluster.gossip.set("update", moved.name, { address: "10.0.0.9" });
    const address = `10.0.0.9:${moved.name.slice(1)}`;
    await cluster.until(
      () => leader.consensus.status().servers.some((one) => one.id === moved.id && one.address === address),
      "the configuration has the new address",
    );
    expect(votersOf(leader)).toContain(moved.id);
    await cluster.until(
      () => getNode(leader.store, moved.name)?.Address === "10.0.0.9",
      "so has the catalog",
    );
  });
});

test("a renamed server stays in the Raft configuration", async () => {
  const leader = await cluster.start("n1", "n2", "n3");
  const old = must(
    cluster.servers.find((one) => one !== leader),
    "there are others",
  );
  const { tags } = cluster.gossip.poolOf(old.name).localMember();
  cluster.gossip.set("failed", old.name, { status: "failed" });
  cluster.gossip.join("renamed", { tags });
  await cluster.until(() => cluster.passing(leader, "renamed"), "the new name is registered");
  cluster.gossip.set("leave", old.name, { status: "left" });
  await cluster.until(() => getNode(leader.store, old.name) === undefined, "the old name is gone");
  await cluster.pass(30_000);
  expect(votersOf(leader)).toContain(old.id);
  expect(leader.autopilot.view?.servers.get(old.id)).toMatchObject({ name: "renamed", healthy: true });
});

test("a new leader pings a member again before it records a failure that it saw earlier", async () => {
  const leader = await cluster.start("n1", "n2", "n3");
  const next = cluster.servers.find((one) => one !== leader)!;
  const check = () => getCheck(next.store, "web-1", "serfHealth");
  cluster.gossip.join("web-1", client());
  await cluster.until(() => check()?.Status === "passing", "it is passing");
  const before = check();
  cluster.gossip.misjudge("web-1");
  await settled(cluster.clock, leader.consensus.transferLeadership(next.id));
  await cluster.pass(5_000);
  expect([check(), cluster.gossip.is("web-1", "alive")]).toEqual([before, true]);
});

test("clients join, fail, recover and leave; a node unknown to gossip turns critical, then is reaped", async () => {
  const leader = await cluster.start("n1", "n2", "n3");
  const { gossip } = cluster;
  const status = (): string | undefined => getCheck(leader.store, "web-1", "serfHealth")?.Status;
  gossip.join("web-1", client());
  await cluster.until(() => status() === "passing", "it is passing");
  gossip.set("failed", "web-1", { status: "failed" });
  await cluster.until(() => status() === "critical", "it is critical");
  gossip.join("web-1");
  await cluster.until(() => status() === "passing", "it is passing again");
  gossip.set("leave", "web-1", { status: "left" });
  await cluster.until(() => getNode(leader.store, "web-1") === undefined, "it is gone");

  gossip.join("web-2", client());
  await cluster.until(() => getNode(leader.store, "web-2") !== undefined, "the second is there");
  // Only a full reconciliation can detect this.
  gossip.forget("web-2");
  const next = must(
    cluster.servers.find((one) => one !== leader),
    "there are others",
  );
  await settled(cluster.clock, leader.consensus.transferLeadership(next.id));
  await cluster.until(() => cluster.leading() !== undefined, "somebody leads");
  const health = (): string | undefined => getCheck(next.store, "web-2", "serfHealth")?.Status;
  // Gossip may just not have discovered it yet.
  await cluster.pass(25_000);
  expect(health()).toBe("passing");
  await cluster.until(() => health() === "critical", "the second is critical");
  await cluster.pass(rememberMs);
  expect(health()).toBe("critical");
  await cluster.until(() => getNode(next.store, "web-2") === undefined, "the second is gone");
});

describe("going back to an older server", () => {
  const coordinate = ({ consensus }: TestServer): Promise<unknown> =>
    settled(cluster.clock, proposeRaw(consensus, extendedTxnCommand, TxnRequest.make({})));
  const viewOf = (server: TestServer) => ({ ...server, pool: cluster.gossip.poolOf(server.name) });

  function writeMetadata({ consensus }: TestServer, entry: MetadataWrite): Promise<unknown> {
    const request = SystemMetadataRequest.make({ Op: "upsert", Entry: SystemMetadataEntry.make(entry) });
    return settled(cluster.clock, propose(consensus, systemMetadataCommand, request));
  }

  async function startUsed(): Promise<{ readonly leader: TestServer; readonly follower: TestServer }> {
    cluster.featureLevel = ownFeatureLevel;
    const leader = await cluster.start("n1", "n2", "n3");
    cluster.featureLevel = 0;
    await writeMetadata(leader, { Key: historyIdKey, Value: "history" });
    await coordinate(leader);
    return {
      leader,
      follower: must(
        cluster.servers.find((one) => one !== leader),
        "there are followers",
      ),
    };
  }

  async function expectJoinWithoutReplay(older: TestServer, level = 0): Promise<void> {
    await cluster.until(() => cluster.passing(older, older.name), "the older server has the state");
    expect(lastUseIndex(older.store, level)).toBe(0);
  }

  const ask = ({ store }: TestServer, level = 0): void =>
    cluster.rollbackRequests.add(store, level, cluster.clock.monotonicMs());

  test("no server compacts unless a check has asked for a release that lacks the commands", async () => {
    const { leader } = await startUsed();
    ask(leader, features.coordination.level);
    await cluster.pass(3 * quietMs);
    expect(cluster.servers.map(({ consensus }) => consensus.status().compactedIndex)).toEqual([0, 0, 0]);
    ask(leader);
    await cluster.until(() => featuresInLog(leader.store).length === 0, "the marker is cleared");
    await coordinate(leader);
    await cluster.pass(2 * quietMs);
    expect(featuresInLog(leader.store)).toEqual(["coordination"]);
  });

  test("all servers compact unused commands after a check, so the next leader sends none", async () => {
    const { leader, follower } = await startUsed();
    ask(leader);
    const usedIndex = lastUseIndex(leader.store, 0);
    await cluster.until(() => featuresInLog(leader.store).length === 0, "the marker is cleared");
    for (const { consensus } of cluster.servers) {
      expect(consensus.status().compactedIndex).toBeGreaterThan(usedIndex);
    }
    await settled(cluster.clock, leader.consensus.transferLeadership(follower.id));
    await expectJoinWithoutReplay(await cluster.add("n4"));
  });

  test("the marker stays until every peer has compacted, and a new leader finishes", async () => {
    const { leader, follower } = await startUsed();
    cluster.silent.add(follower);
    ask(leader);
    await cluster.pass(2 * quietMs);
    expect(featuresInLog(leader.store)).toEqual(["coordination"]);
    await settled(cluster.clock, leader.consensus.transferLeadership(follower.id));
    await expectJoinWithoutReplay(await cluster.add("n4"));
  });

  test("a command during the compaction keeps the marker, and regular use prevents another", async () => {
    const { leader } = await startUsed();
    ask(leader);
    await cluster.until(() => requestedCompactionIndex(leader.store) > 0, "a compaction is requested");
    const index = requestedCompactionIndex(leader.store);
    await coordinate(leader);
    await writeMetadata(leader, compactionResult(features.coordination.level, index));
    await cluster.add("n4");
    for (let round = 0; round < 4; round += 1) {
      await cluster.pass(quietMs / 2);
      expect([featuresInLog(leader.store), requestedCompactionIndex(leader.store)]).toEqual([
        ["coordination"],
        0,
      ]);
      await coordinate(leader);
    }
    expect(idsOf(leader)).not.toContain(idOf("n4"));
  });

  test("a namespace keeps the server out until it is deleted, and the report does not name it", async () => {
    const { leader } = await startUsed();
    const write = (Op: string): Promise<unknown> => {
      const command = NamespaceCommand.make({
        Op,
        Namespace: Namespace.make({ Name: "shop", DeletedAt: 1000 }),
      });
      return settled(cluster.clock, propose(leader.consensus, namespaceCommand, command));
    };
    await write("upsert");
    const older = await cluster.add("n4");
    await cluster.pass(quietMs + 3_000);
    const refused = refusedServers(viewOf(leader));
    expect(refused).toMatchObject([
      { ID: older.id, Kinds: ["namespaces", "coordination commands in the log"] },
    ]);
    expect(JSON.stringify(refused)).not.toContain("shop");
    await write("mark");
    await write("remove");
    await expectJoinWithoutReplay(older);
  });

  test("namespaces and locks in use do not keep a release out that can read them", async () => {
    const { leader } = await startUsed();
    const shop = NamespaceCommand.make({ Op: "upsert", Namespace: Namespace.make({ Name: "shop" }) });
    await settled(cluster.clock, propose(leader.consensus, namespaceCommand, shop));
    const exempt = { ...RegisterRequest.make({ Node: "web", Address: "10.0.0.9" }), IsMaintenance: true };
    await settled(cluster.clock, propose(leader.consensus, registerCommand, exempt));
    cluster.featureLevel = features.coordination.level;
    const older = await cluster.add("n4");
    await cluster.pass(quietMs / 2);
    expect(refusedServers(viewOf(leader))).toMatchObject([
      { Kinds: ["quota-exemption commands in the log"] },
    ]);
    for (let round = 0; round < 3; round += 1) {
      await coordinate(leader);
      await cluster.pass(quietMs / 2);
    }
    expect(featuresInLog(leader.store)).toEqual(["namespace", "coordination"]);
    await expectJoinWithoutReplay(older, features.quotaExemption.level);
  });

  test("an external log keeps Consul out, and is not compacted while an older server has read it", async () => {
    const { leader, follower } = await startUsed();
    const externalLog = { engine: "etcd", location: "/", problem: undefined, hasLostEntries: false } as const;
    const view = {
      ...viewOf(leader),
      consensus: { status: () => ({ ...leader.consensus.status(), externalLog }) },
    };
    expect([...rollbackObstacles(view, 0)][0]?.Kind).toBe("an external log");
    cluster.gossip.forget(follower.name);
    expect(compactionProblem(view, features.coordination.level)).toBeUndefined();
    await cluster.add("n4");
    expect(compactionProblem(view, features.coordination.level)).toStartWith("Stop n4");
  });

  test("a peer that is down or cannot compact is named as the obstacle", async () => {
    const { leader, follower } = await startUsed();
    cluster.gossip.join(follower.name, { tags: { ...newMember(follower.name).tags, ft_proconsul: "7" } });
    expect(compactionProblem(viewOf(leader), features.coordination.level)).toContain(
      `Upgrade or remove ${follower.name}`,
    );
    cluster.gossip.forget(follower.name);
    expect(compactionProblem(viewOf(leader), features.coordination.level)).toContain(
      `Start the Raft peer ${follower.address}`,
    );
  });
});
