import { expect, spyOn, test } from "bun:test";
import { stateMachine } from "../../../fsm/state-machine.ts";
import { silentLog } from "../../../lib/log.ts";
import { ManualClock } from "../../../lib/testing/manual-clock.ts";
import type { ConsensusServer } from "../../../ports/consensus.ts";
import type { Member } from "../../../ports/members.ts";
import { defaultAutopilotConfig, getAutopilotConfig } from "../../../state/cluster/autopilot.ts";
import { StateStore } from "../../../state/store/store.ts";
import { autopilotSetConfiguration, raftConfiguration } from "../../../wire/rpc/methods.ts";
import { AutopilotSetConfigRequest } from "../../../wire/structs/operator.ts";
import { operatorEndpoints } from "../../endpoints/operator.ts";
import { Server } from "../../server.ts";
import { DataComparison } from "../../../wire/checksums/structs.ts";
import { raftStatsOf } from "../../telemetry/raft-stats.ts";
import { InstantConsensus, testContext, testPool, testServer } from "../../testing/kit.ts";
import { initializeAutopilot } from "./autopilot-config.ts";
import { stateReply } from "./autopilot-reports.ts";
import { Autopilot, type AutopilotDeps } from "./autopilot.ts";

const self = testPool.localMember();
const peer = (n: number, voter = true): ConsensusServer => ({
  id: `id-${n}`,
  address: `10.0.0.${n}:8300`,
  voter,
});
const member = (n: number, over: Partial<Member> = {}): Member => ({
  ...self,
  name: `n${n}`,
  address: `10.0.0.${n}`,
  tags: { ...self.tags, id: `id-${n}` },
  ...over,
});

function leader(peers: readonly ConsensusServer[], members: readonly Member[]) {
  const store = new StateStore();
  const consensus = new InstantConsensus(stateMachine(store), [testServer, ...peers]);
  const clock = new ManualClock();
  const context = {
    ...testContext(store, consensus),
    clock,
    pool: { ...testPool, members: () => [self, ...members] },
  };
  const open = (over: Partial<AutopilotDeps> = {}): Autopilot =>
    new Autopilot({
      ...context,
      nodeId: testServer.id,
      initialConfig: defaultAutopilotConfig,
      updateIntervalMs: 2_000,
      raftStats: async () => raftStatsOf(consensus.status()),
      membershipOf: async () => ({ leader: "", peers: [] }),
      ...over,
    });
  return { store, consensus, clock, open, server: new Server(context, operatorEndpoints) };
}

test("a server that returns during the removal of another keeps its vote", async () => {
  const members = [member(2), member(3)];
  const { consensus, clock, open } = leader(
    [2, 3, 4, 5].map((n) => peer(n)),
    members,
  );
  const removing = spyOn(consensus, "removeServer").mockImplementationOnce(
    async () => void members.push(member(5)),
  );
  open().enableReconciliation();
  await clock.pass(11_000);
  expect(removing.mock.calls).toEqual([["id-4"]]);
});

test("a server that moves during the promotion of another keeps its new address", async () => {
  const moving = { ...peer(3, false) };
  const { consensus, clock, open } = leader([peer(2, false), moving], [member(2), member(3)]);
  const adding = spyOn(consensus, "addServer").mockImplementation(
    async () => void (moving.address = "10.0.0.9:8300"),
  );
  open().enableReconciliation();
  await clock.pass(15_000);
  expect(adding.mock.calls.slice(0, 2)).toEqual([[peer(2)], [{ ...moving, voter: true }]]);
});

test("a join is planned after the new server has responded", async () => {
  const { consensus, open } = leader([peer(2), peer(3)], [member(4, { address: "10.0.0.3" })]);
  const membershipOf = () => consensus.removeServer("id-3").then(() => ({ leader: "", peers: [] }));
  const joining = { ...peer(3, false), id: "id-4" };
  await open({ membershipOf }).addServer(joining);
  expect(consensus.status().servers).toEqual([testServer, peer(2), joining]);
});

const movedMember = (n: number, to: number): Member => member(n, { address: member(to).address });
const movedPeer = (n: number, to: number): ConsensusServer => ({ ...peer(n), address: peer(to).address });

test("moved servers keep their votes when others take their former addresses", async () => {
  const members = [movedMember(2, 3), movedMember(3, 4), movedMember(4, 9)];
  const { consensus, open } = leader([peer(2), peer(3), peer(4)], members);
  await open().addServer(movedPeer(2, 3));
  expect(consensus.status().servers).toEqual([testServer, movedPeer(2, 3), movedPeer(3, 4), movedPeer(4, 9)]);
});

test("an exchange of addresses waits until the other voters form a quorum", async () => {
  const peers = [2, 3, 4, 5].map((n) => peer(n));
  const members = [movedMember(2, 3), movedMember(3, 2)];
  const { consensus, open } = leader(peers, members);
  await open().addServer(movedPeer(2, 3));
  expect(consensus.status().servers).toEqual([testServer, ...peers]);
  members.push(member(4));
  await open().addServer(movedPeer(2, 3));
  expect(consensus.status().servers).toEqual([testServer, movedPeer(2, 3), peer(4), peer(5)]);
});

test.each([
  [1, { Voters: ["id-3", "id-2", testServer.id] }],
  [1, { Voters: null }],
  [0, { Voters: ["id-3", "id-2", testServer.id, "lost"] }],
])("the failure tolerance is %d if the followers report %j", async (tolerance, reported) => {
  const { consensus, open } = leader([peer(2), peer(3)], [member(2), member(3)]);
  const autopilot = open({ raftStats: async () => ({ ...raftStatsOf(consensus.status()), ...reported }) });
  expect((await autopilot.freshView()).failureTolerance).toBe(tolerance);
});

/** Five voters. The verifier learns of the mismatches with `differing` only when it is asked to compare. */
function withOtherData(differing: Set<string>, over: Partial<AutopilotDeps> = {}) {
  const numbers = [2, 3, 4, 5];
  const made = leader(
    numbers.map((n) => peer(n)),
    numbers.map((n) => member(n)),
  );
  const compared: string[] = [];
  const verifier = {
    mismatches: [] as DataComparison[],
    differsFrom: async (ID: string) => {
      compared.push(ID);
      verifier.mismatches = verifier.mismatches.filter((one) => one.ID !== ID);
      if (differing.has(ID)) verifier.mismatches.push(DataComparison.make({ ID, LogDiffersFrom: 1 }));
      return differing.has(ID);
    },
  };
  const autopilot = made.open({ verifier, ...over });
  const seen = new Set<string>();
  autopilot.onView(() => {
    const { servers, failureTolerance } = autopilot.view!;
    const unhealthy = [...servers.values()].filter(({ healthy }) => !healthy).map(({ id }) => id);
    seen.add(`${unhealthy.join()} tolerates ${failureTolerance}`);
  });
  return { ...made, autopilot, compared, seen };
}

test("a voter with other data is never healthy, voids the failure tolerance, and keeps its vote", async () => {
  const differing = new Set(["id-3"]);
  const { autopilot, consensus, clock, compared, seen } = withOtherData(differing);
  const { servers } = consensus.status();
  const before = [...servers];
  autopilot.enableReconciliation();
  await clock.pass(60_000);
  expect([[...seen], consensus.status().servers]).toEqual([["id-3 tolerates 0"], before]);

  expect(stateReply(autopilot.view!).Warnings).toEqual([expect.stringMatching(/other data.*: n3$/u)]);

  differing.clear();
  await clock.pass(3_000);
  expect([...seen].at(-1)).toBe(" tolerates 2");

  compared.length = 0;
  await clock.pass(60_000);
  expect(compared).toEqual([]);
});

test("a server is compared again after it has missed a poll", async () => {
  const differing = new Set<string>();
  const down = new Set<string>();
  const { consensus, clock, seen } = withOtherData(differing, {
    raftStats: async ({ id }) => {
      await Promise.resolve();
      return down.has(id) ? Promise.reject(new Error("refused")) : raftStatsOf(consensus.status());
    },
  });
  await clock.pass(1_000);
  down.add("id-2");
  await clock.pass(2_000);

  down.clear();
  differing.add("id-2");
  await clock.pass(2_000);
  expect([...seen]).toEqual([" tolerates 2", "id-2 tolerates 0"]);
});

test("a server with more entries of the term than its leader is unhealthy without any checksum", async () => {
  const { consensus, clock, seen } = withOtherData(new Set(), {
    raftStats: async ({ id }) => {
      await Promise.resolve();
      return { ...raftStatsOf(consensus.status()), ...(id === "id-4" && { LastIndex: 100_000_000 }) };
    },
  });
  await clock.pass(1_000);
  expect([...seen]).toEqual(["id-4 tolerates 0"]);
});

test("a follower takes no server that is ahead of it for one with other data", async () => {
  const { consensus, clock, seen } = withOtherData(new Set(), {
    raftStats: async () => {
      await Promise.resolve();
      return { ...raftStatsOf(consensus.status()), LastIndex: 9 };
    },
  });
  spyOn(consensus, "status").mockReturnValue({ ...consensus.status(), role: "follower", leaderId: "id-2" });
  await clock.pass(3_000);
  expect([...seen].at(-1)).toBe(" tolerates 2");
});

test("a follower that differs from the leader blames only itself", async () => {
  const { consensus, clock, seen } = withOtherData(new Set(["id-2", "id-3", "id-4", "id-5"]));
  spyOn(consensus, "status").mockReturnValue({ ...consensus.status(), role: "follower", leaderId: "id-2" });
  await clock.pass(3_000);
  expect([...seen].at(-1)).toBe(`${testServer.id} tolerates 0`);
});

test("Raft peers are named by ID after a replacement, a move and a rename", async () => {
  const { server } = leader(
    [peer(2), peer(3)],
    [
      member(2, { status: "failed" }),
      member(4, { address: "10.0.0.2" }),
      member(3, { status: "failed" }),
      member(3, { name: "renamed", address: "10.0.0.9" }),
    ],
  );
  const { Servers } = await server.call(raftConfiguration, raftConfiguration.request.zero);
  expect(Servers?.map((one) => one?.Node)).toEqual([self.name, "n2", "renamed"]);
});

test("the first leader's defaults do not overwrite settings that are already in the log", async () => {
  const { store, consensus, clock, server } = leader([], []);
  await server.call(raftConfiguration, raftConfiguration.request.zero);
  const proposeNow = consensus.propose.bind(consensus);
  const slowDisk = Promise.withResolvers<void>();
  spyOn(consensus, "propose").mockImplementation((command) =>
    slowDisk.promise.then(() => proposeNow(command)),
  );
  const Config = { ...defaultAutopilotConfig, MinQuorum: 3 };
  const setting = server.call(autopilotSetConfiguration, AutopilotSetConfigRequest.make({ Config }));
  await clock.pass(1);
  const initializing = initializeAutopilot({ consensus, scope: store }, defaultAutopilotConfig);
  slowDisk.resolve();
  await Promise.all([setting, initializing]);
  expect(getAutopilotConfig(store)?.MinQuorum).toBe(3);
});

/** A leader with a cluster ID, and a second server that is up to date and reports `reported.ClusterID`. */
function twoClusters(peers: readonly ConsensusServer[]) {
  const { consensus, clock, open } = leader(peers, [member(2)]);
  const status = { ...consensus.status(), clusterId: "aaaaaaaaaaaaaaaa", lastIndex: 40, lastTerm: 2 };
  spyOn(consensus, "status").mockReturnValue(status);
  const reported = { ...raftStatsOf(status), ClusterID: "bbbbbbbbbbbbbbbb", LastIndex: 41 };
  const warnings: string[] = [];
  const autopilot = open({
    raftStats: async () => ({ ...reported }),
    log: { ...silentLog, warn: (...line) => void warnings.push(JSON.stringify(line)) },
  });
  const adding = spyOn(consensus, "addServer").mockResolvedValue();
  return { autopilot, clock, reported, warnings, adding, status, ownId: status.clusterId };
}
const bothLogs = /cluster ID b{16}, last index 41.*cluster ID a{16}, last index 40.*aside/u;

test("a server of another cluster is added only once it has no log", async () => {
  const { autopilot, reported, adding } = twoClusters([]);
  expect(await autopilot.addServer(peer(2)).catch(String)).toMatch(bothLogs);
  expect(adding).not.toHaveBeenCalled();
  reported.ClusterID = "";
  await autopilot.addServer(peer(2));
  expect(adding).toHaveBeenCalled();
});

test("a cluster that awaits its ID adds no server that has one", async () => {
  const { autopilot, status } = twoClusters([]);
  Object.assign(status, { clusterId: undefined });
  expect(await autopilot.addServer(peer(2)).catch(String)).toMatch("must wait until this cluster has one");
});

test("a peer of another cluster is not promoted", async () => {
  const { autopilot, clock, reported, adding, ownId } = twoClusters([peer(2, false)]);
  autopilot.enableReconciliation();
  await clock.pass(30_000);
  expect(adding).not.toHaveBeenCalled();
  Object.assign(reported, { ClusterID: ownId, LastIndex: 40 });
  await clock.pass(30_000);
  expect(adding).toHaveBeenCalledWith(peer(2));
});

test("a healthy peer that returns with another cluster ID is unhealthy", async () => {
  const { autopilot, clock, reported, ownId } = twoClusters([peer(2)]);
  reported.LastIndex = 40;
  for (const id of [ownId, reported.ClusterID]) {
    reported.ClusterID = id;
    await clock.pass(5_000);
    expect(autopilot.view?.servers.get("id-2")?.healthy).toBe(id === ownId);
  }
});

test("another cluster is logged once, with both IDs and last indexes, while its log grows", async () => {
  const { clock, reported, warnings } = twoClusters([peer(2)]);
  for (; reported.LastIndex < 44; reported.LastIndex += 1) await clock.pass(5_000);
  expect(warnings).toEqual([expect.stringMatching(bothLogs)]);
});

test("a peer's new address is stored without asking it for its cluster", async () => {
  const { consensus, open } = leader([peer(2), peer(3)], [movedMember(2, 9), member(3)]);
  await open({ raftStats: () => Promise.reject(new Error("timeout")) }).addServer(movedPeer(2, 9));
  expect(consensus.status().servers).toEqual([testServer, movedPeer(2, 9), peer(3)]);
});
