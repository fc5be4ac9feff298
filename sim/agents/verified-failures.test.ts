import { expect, test } from "bun:test";
import type { GossipNode } from "../../src/gossip/node/gossip-node.ts";
import { must } from "../../src/lib/assert.ts";
import type { QuorumDiagnosis, QuorumFinding } from "../../src/wire/structs/quorum.ts";
import type { SimHost } from "../cluster/host.ts";
import { SimCluster, type ClusterOptions } from "./cluster.ts";
import { http } from "./http.ts";
import { timeoutMs } from "./testing/suites.ts";

const lanOf = (host: SimHost): GossipNode => must(host.core, "the agent runs").pools.lan;

/** A cluster in which each client holds a lock. */
class World extends SimCluster {
  readonly clients = this.hosts.slice(this.servers.length);
  /** Time of each member's last failure in the leader's gossip. */
  readonly reportedMs = new Map<string, number>();

  constructor(options: ClusterOptions) {
    super(options);
    this.start().pass(3_000);
    for (const host of this.clients) {
      const { ID } = this.send(host, "PUT /v1/session/create") as { ID: string };
      expect(this.send(host, `PUT /v1/kv/${host.name}?acquire=${ID}`)).toBe(true);
    }
    lanOf(this.leader).onMember(({ kind, member }) => {
      if (kind === "failed") this.reportedMs.set(member.name, this.scheduler.nowMs);
    });
  }

  send(host: SimHost, line: string, body?: object): unknown {
    const { status, text } = this.run(() => http(host, line, { body }));
    expect(status, text).toBe(200);
    return JSON.parse(text || "null");
  }

  separate(some: readonly SimHost[], others: readonly SimHost[]): void {
    for (const one of some)
      for (const other of others.filter((host) => host !== one)) {
        this.network.cut(one.address, other.address);
        this.network.cut(other.address, one.address);
      }
  }

  lostLocks(): string[] {
    const keys = this.send(this.leader, "GET /v1/kv/?recurse") as { Key: string; Session?: string }[];
    return keys.flatMap(({ Key, Session }) => (Session ? [] : [Key]));
  }

  finding(host: SimHost): QuorumFinding | undefined {
    const { Findings } = this.send(host, "GET /v1/agent/diagnose") as QuorumDiagnosis;
    return Findings?.find(({ Kind }) => Kind === "overruled-failures");
  }

  /** Pings the first client from the leader. */
  ping(relays: readonly SimHost[], name = this.client.name): boolean {
    const member = { ...lanOf(this.client).localMember(), name };
    const options = { relays: relays.map((host) => lanOf(host).localMember()), timeoutMs: 1_000 };
    return this.run(() => lanOf(this.leader).ping(member, options));
  }
}

const scenario = (name: string, run: () => void): void => test(name, run, timeoutMs);

scenario("a client that returns from an outage ends no other lock", () => {
  const world = new World({ plan: { agentCount: 12 } });
  const { client, hosts, reportedMs } = world;
  expect(world.finding(world.leader)).toBeUndefined();
  for (
    let outageMs = 10_000;
    [...reportedMs.keys()].every((name) => name === client.name);
    outageMs += 1_000
  ) {
    expect(outageMs).toBeLessThan(60_000);
    world.separate([client], hosts);
    world.pass(outageMs);
    world.network.heal();
    world.start().pass(30_000);
  }
  expect(world.lostLocks().filter((name) => name !== client.name)).toEqual([]);
  expect(world.finding(world.leader)?.Severity).toBe("info");
});

scenario("clients that reach only the server keep their locks, and the diagnosis names them", () => {
  const world = new World({ plan: { agentCount: 5 } });
  world.separate(world.clients, world.clients);
  world.pass(600_000);
  world.reportedMs.clear();
  world.until(() => (world.reportedMs.size > 0 ? undefined : "gossip reports no failure"));
  world.pass(2_000);
  expect(world.lostLocks()).toEqual([]);
  const found = world.finding(world.client);
  expect(found).toMatchObject({ Severity: "warning", Remedy: expect.stringContaining("8301") });
  for (const name of world.reportedMs.keys()) expect(found?.Fact).toContain(name);
  const quorum = must(world.leader.core, "the leader runs").quorum;
  expect(JSON.stringify(world.run(() => quorum.diagnose()))).not.toContain("agent-");
});

scenario("a leader that is cut from the clients pings them through the other servers", () => {
  const world = new World({ plan: { serverCount: 3, agentCount: 10 } });
  const { leader, clients, reportedMs } = world;
  world.separate([leader, ...clients], clients);
  world.until(() => (reportedMs.size >= 2 ? undefined : "gossip reports few failures"), {
    timeoutMs: 900_000,
  });
  world.pass(5_000);
  expect(world.lostLocks()).toEqual([]);
  expect([world.ping([]), world.ping(world.servers.filter((host) => host !== leader))]).toEqual([
    false,
    true,
  ]);
});

scenario("15 of 50 hosts that lose power fail about a second after gossip reports them", () => {
  const world = new World({ plan: { serverCount: 3, agentCount: 47 } });
  for (const host of world.clients.slice(0, 15)) host.crash(true);
  world.until(() => {
    const lost = world.lostLocks();
    for (const [name, atMs] of world.reportedMs)
      if (world.scheduler.nowMs > atMs + 1_200) expect(lost).toContain(name);
    return lost.length === 15 ? undefined : "dead hosts hold locks";
  });
});

scenario("another agent at a dead member's address does not answer for it", () => {
  const world = new World({ plan: { serverCount: 3 } });
  const { client } = world;
  client.crash(false);
  client.id = `1${client.id.slice(1)}`;
  client.setup = { adjust: (config) => ({ ...config, nodeName: "successor" }) };
  client.start();
  world.until(() => (world.lostLocks().length > 0 ? undefined : "the dead member holds its lock"));
  expect([world.ping(world.servers), world.ping([], "successor")]).toEqual([false, true]);
});

scenario("a failed agent that restarts stays failed until it is a member again", () => {
  const world = new World({});
  const { client, leader } = world;
  const critical = (): unknown => world.send(leader, "GET /v1/health/state/critical");
  client.crash(false);
  world.until(() => (world.lostLocks().length > 0 ? undefined : "the dead member holds its lock"));
  // The other datacenter makes it refuse the pool's reconnects.
  client.setup = {
    config: { datacenter: "dc2" },
    adjust: (config) => ({ ...config, join: { ...config.join, retryLan: [] } }),
  };
  world.pass(35_000);
  client.start();
  world.pass(90_000);
  expect(world.ping([])).toBe(true);
  expect(critical()).toMatchObject([{ Node: client.name }]);
  client.crash(false);
  client.setup = {};
  world.start();
  expect(critical()).toEqual([]);
});

scenario("a member answers at each step of a key rotation", () => {
  const [first, second] = [1, 2].map((byte) => Buffer.alloc(32, byte).toString("base64"));
  const world = new World({ config: { encrypt: first } });
  for (const [method, Key] of [
    ["POST", second],
    ["PUT", second],
    ["DELETE", first],
  ]) {
    world.send(world.leader, `${method} /v1/operator/keyring`, { Key });
    expect(world.ping([])).toBe(true);
  }
});
