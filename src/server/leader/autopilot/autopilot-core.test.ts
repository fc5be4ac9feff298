import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { monotonicMs, wallMs } from "../../../lib/clock.ts";
import { recordCases } from "../../../lib/testing/recorded.ts";
import type { ConsensusServer } from "../../../ports/consensus.ts";
import {
  nextView,
  quorumOf,
  type AutopilotSettings,
  type ClusterInputs,
  type ClusterView,
  type KnownServer,
  type NodeStatus,
  type ServerLogStats,
} from "./autopilot-core.ts";
import { nextRoleChange } from "./autopilot-changes.ts";
import { selectVoters } from "./autopilot-voters.ts";
import { joinPlan, planRemovals } from "./autopilot-pruning.ts";

const settings: AutopilotSettings = {
  cleanupDeadServers: true,
  lastContactThresholdMs: 200,
  maxTrailingLogs: 250,
  minQuorum: 0,
  serverStabilizationTimeMs: 10_000,
  redundancyZoneTag: "",
  upgradeVersionTag: "",
  disableUpgradeMigration: false,
};

function known(id: string, nodeStatus: NodeStatus = "alive"): KnownServer {
  return {
    id,
    name: `node-${id}`,
    address: `${id}:8300`,
    nodeStatus,
    version: "1.16.4",
    meta: null,
    raftVersion: 3,
    isReadReplica: false,
    keepsRoles: true,
  };
}

const raft = (id: string, voter = true): ConsensusServer => ({ id, address: `${id}:8300`, voter });
const stats = (over: Partial<ServerLogStats> = {}): ServerLogStats => ({
  lastContactMs: 10,
  lastTerm: 2,
  lastIndex: 1_000,
  ...over,
});

function inputs(nowMs: number, over: Partial<ClusterInputs> = {}): ClusterInputs {
  const ids = ["a", "b", "c"];
  return {
    nowMs: monotonicMs(nowMs),
    wallMs: wallMs(1_700_000_000_000 + nowMs),
    settings,
    configuration: ids.map((id) => raft(id)),
    known: new Map(ids.map((id) => [id, known(id)])),
    stats: new Map(ids.map((id) => [id, stats()])),
    leaderId: "a",
    ownLog: { lastIndex: 1_000, lastTerm: 2 },
    ...over,
  };
}

function isHealthy(
  server: { readonly nodeStatus: NodeStatus; readonly stats: ServerLogStats },
  ownLog: ClusterInputs["ownLog"],
  settings: AutopilotSettings,
): boolean {
  return nextView(
    undefined,
    inputs(0, {
      settings,
      ownLog,
      configuration: [raft("b")],
      known: new Map([["b", known("b", server.nodeStatus)]]),
      stats: new Map([["b", server.stats]]),
    }),
  ).healthy;
}

describe("health", () => {
  const leader = { lastIndex: 1_000, lastTerm: 2 };
  const cases: readonly (readonly [string, NodeStatus, Partial<ServerLogStats>, boolean])[] = [
    ["all well", "alive", {}, true],
    ["contact at the threshold", "alive", { lastContactMs: 200 }, true],
    ["contact too long ago", "alive", { lastContactMs: 201 }, false],
    ["contact from the future", "alive", { lastContactMs: -1 }, false],
    ["another term", "alive", { lastTerm: 1 }, false],
    ["as far behind as allowed", "alive", { lastIndex: 750 }, true],
    ["further behind", "alive", { lastIndex: 749 }, false],
    ["ahead of what the leader had when it asked", "alive", { lastIndex: 1_100 }, true],
    ["failed", "failed", {}, false],
    ["left", "left", {}, false],
    ["unknown", "unknown", {}, false],
  ];
  for (const [title, nodeStatus, over, healthy] of cases) {
    test(title, () => {
      expect(isHealthy({ nodeStatus, stats: stats(over) }, leader, settings)).toBe(healthy);
    });
  }

  test("no server is healthy while the leader's log is empty", () => {
    expect(isHealthy({ nodeStatus: "alive", stats: stats() }, { lastIndex: 0, lastTerm: 0 }, settings)).toBe(
      false,
    );
  });

  test("seeded servers at the limits keep their verdicts", async () => {
    const recorded = await recordCases(2_000, ({ oneOf, mostly }, record) => {
      const end = { lastIndex: mostly(1_000, [0, 1]), lastTerm: mostly(2, [0]) };
      const nodeStatus = mostly<NodeStatus>("alive", ["failed", "left", "unknown"]);
      const reported = {
        lastContactMs: oneOf([-1, 0, 199, 200, 200.5, Infinity]),
        lastTerm: mostly(end.lastTerm, [1, 3]),
        lastIndex: oneOf([0, 749, 750, 1_000, 1_001]),
      };
      record(isHealthy({ nodeStatus, stats: reported }, end, settings) ? "healthy" : "unhealthy");
    });
    expect(recorded).toMatchInlineSnapshot(`
      "385 healthy
      1615 unhealthy
      77c2b673c240a5cc"
    `);
  });
});

describe("the view", () => {
  test("of three healthy servers tolerates one failure", () => {
    const view = nextView(undefined, inputs(0));
    expect(view).toMatchObject({ healthy: true, failureTolerance: 1, leader: "a", voters: ["a", "b", "c"] });
    expect(view.servers.get("b")).toMatchObject({ state: "voter", healthy: true, name: "node-b" });
  });

  test("tracks when health last changed, and keeps the last stats of an unresponsive server", () => {
    const first = nextView(undefined, inputs(0));
    const second = nextView(first, inputs(2_000, { stats: new Map([["a", stats()]]) }));
    expect(second.servers.get("b")).toMatchObject({ healthy: true, stableSinceMs: 0 });
    const failed = new Map([...inputs(0).known, ["b", known("b", "failed")]]);
    const third = nextView(second, inputs(4_000, { known: failed }));
    expect(third).toMatchObject({ healthy: false, failureTolerance: 0, voters: ["a", "c", "b"] });
    expect(third.servers.get("b")).toMatchObject({ healthy: false, stableSinceMs: 4_000 });
    expect(nextView(third, inputs(6_000)).servers.get("b")?.stableSinceMs).toBe(monotonicMs(6_000));
  });

  test("marks a server unknown to gossip as left, and keeps its name", () => {
    const first = nextView(undefined, inputs(0));
    const rest = new Map([...inputs(0).known].filter(([id]) => id !== "c"));
    const view = nextView(first, inputs(2_000, { known: rest }));
    expect(view.servers.get("c")).toMatchObject({ nodeStatus: "left", name: "node-c", healthy: false });
    expect(nextView(undefined, inputs(0, { known: rest })).servers.get("c")?.name).toBe("");
  });

  test("uses the Raft address, not the gossip address", () => {
    const moved = new Map([...inputs(0).known, ["b", { ...known("b"), address: "elsewhere:8300" }]]);
    expect(nextView(undefined, inputs(0, { known: moved })).servers.get("b")?.address).toBe("b:8300");
  });

  test("on a follower uses the leader's reported stats", () => {
    const behind = new Map([
      ["a", stats({ lastIndex: 5_000 })],
      ["b", stats({ lastIndex: 5_000 })],
    ]);
    const view = nextView(undefined, inputs(0, { ownLog: undefined, stats: behind }));
    expect([...view.servers.values()].map(({ healthy }) => healthy)).toEqual([true, true, false]);
    const lost = nextView(undefined, inputs(0, { ownLog: undefined, leaderId: undefined }));
    expect(lost).toMatchObject({ healthy: false, leader: undefined, failureTolerance: 0 });
  });

  test("orders voters: leader, healthy by age, then unhealthy", () => {
    const ids = ["a", "b", "c", "d"];
    const configuration = ids.map((id) => raft(id));
    const all = new Map(ids.map((id) => [id, known(id)]));
    const some = new Map(all).set("c", known("c", "failed"));
    const first = nextView(undefined, inputs(0, { configuration, known: some, leaderId: "d" }));
    const responses = new Map(ids.map((id) => [id, stats()]));
    const second = nextView(first, inputs(9, { configuration, known: all, leaderId: "d", stats: responses }));
    expect(second.voters).toEqual(["d", "a", "b", "c"]);
  });

  test("failure tolerance is the number of healthy voters above quorum", async () => {
    await fc.assert(
      fc.property(fc.array(fc.boolean(), { minLength: 1, maxLength: 9 }), (alive) => {
        const ids = alive.map((_, at) => `s${at}`);
        const view = nextView(
          undefined,
          inputs(0, {
            configuration: ids.map((id) => raft(id)),
            known: new Map(ids.map((id, at) => [id, known(id, alive[at] === true ? "alive" : "failed")])),
            stats: new Map(ids.map((id) => [id, stats()])),
            leaderId: "s0",
          }),
        );
        const healthy = alive.filter(Boolean).length;
        expect(view.failureTolerance).toBe(Math.max(0, healthy - quorumOf(ids.length)));
        expect(view.healthy).toBe(healthy === ids.length);
      }),
    );
  });
});

describe("promotion", () => {
  function promotions(view: ClusterView): readonly string[] {
    const change = nextRoleChange(selectVoters(view));
    return change.kind === "promote" ? change.servers.map(({ id }) => id) : [];
  }

  function views(joinMs: number): (nowMs: number, status?: NodeStatus) => ClusterView {
    const old = nextView(undefined, inputs(0));
    const joined = (nowMs: number, status: NodeStatus): ClusterInputs =>
      inputs(nowMs, {
        configuration: [...inputs(0).configuration, raft("d", false)],
        known: new Map([...inputs(0).known, ["d", known("d", status)]]),
        stats: new Map([...inputs(0).stats, ["d", stats()]]),
      });
    let view = nextView(old, joined(joinMs, "alive"));
    return (nowMs, status = "alive") => (view = nextView(view, joined(nowMs, status)));
  }

  test("happens after the stabilization time", () => {
    const at = views(20_000);
    expect(promotions(at(29_999))).toEqual([]);
    expect(promotions(at(30_000))).toEqual(["d"]);
  });

  test("restarts the wait when the server becomes unhealthy", () => {
    const at = views(20_000);
    at(25_000, "failed");
    at(26_000);
    expect(promotions(at(35_999))).toEqual([]);
    expect(promotions(at(36_000))).toEqual(["d"]);
  });

  test("does not wait if the view is younger than the stabilization time", () => {
    const at = views(4_000);
    expect(promotions(at(6_000))).toEqual(["d"]);
    expect(promotions(at(6_000, "failed"))).toEqual([]);
  });
});

describe("dead servers", () => {
  const five = ["a", "b", "c", "d", "e"].map((id) => raft(id));
  const alive = (ids: string): Map<string, KnownServer> => new Map([...ids].map((id) => [id, known(id)]));

  test("are ordered by suffrage and by presence in gossip", () => {
    const servers = [...five, raft("x", false), raft("y", false)];
    const members = alive("abc").set("d", known("d", "failed")).set("y", known("y", "left"));
    expect(planRemovals(servers, members, settings)).toEqual([
      { kind: "remove", id: "y" },
      { kind: "remove", id: "x" },
      { kind: "remove", id: "e" },
      { kind: "remove", id: "d" },
    ]);
  });

  const kinds = (voters: number, deadCount: number, minQuorum: number): string => {
    const servers = Array.from({ length: voters }, (_, at) => raft(`s${at}`));
    const members = new Map(
      servers.map(({ id }, at) => [id, known(id, at < deadCount ? "failed" : "alive")]),
    );
    return planRemovals(servers, members, { minQuorum })
      .map(({ kind }) => kind[0])
      .join("");
  };
  // r: remove, k: keep.
  const cases: readonly (readonly [number, number, number, string])[] = [
    [1, 1, 0, "k"],
    [2, 1, 0, "k"],
    [3, 1, 0, "r"],
    [3, 2, 0, "rk"],
    [4, 2, 0, "rk"],
    [5, 2, 0, "rr"],
    [5, 3, 0, "rrk"],
    [5, 2, 4, "rk"],
    [5, 2, 5, "kk"],
    [3, 1, 3, "k"],
    [7, 4, 0, "rrrk"],
  ];
  for (const [voters, deadCount, minQuorum, expected] of cases) {
    test(`${deadCount} of ${voters} voters with at least ${minQuorum} give ${expected}`, () => {
      expect(kinds(voters, deadCount, minQuorum)).toBe(expected);
    });
  }

  test("are never removed beyond a minority or below MinQuorum", async () => {
    const count = fc.integer({ min: 1, max: 9 });
    await fc.assert(
      fc.property(count, count, fc.nat(9), (voters, dead, minQuorum) => {
        const removed = [...kinds(voters, Math.min(dead, voters), minQuorum)].filter((kind) => kind === "r");
        expect(removed.length).toBeLessThanOrEqual(Math.floor((voters - 1) / 2));
        if (removed.length > 0) expect(voters - removed.length).toBeGreaterThanOrEqual(minQuorum);
      }),
    );
  });
});

describe("joining", () => {
  const three = ["a", "b", "c"].map((id) => raft(id));

  test("changes nothing for an existing server", () => {
    expect(joinPlan(three, { id: "b", address: "b:8300" })).toEqual({ kind: "none" });
  });

  test("adds a new server as a non-voter", () => {
    expect(joinPlan(three, { id: "d", address: "d:8300" })).toEqual({
      kind: "change",
      removeIds: [],
      add: { id: "d", address: "d:8300", voter: false },
    });
  });

  test("updates a changed address and keeps the suffrage", () => {
    expect(joinPlan(three, { id: "b", address: "x:8300" })).toMatchObject({ add: { voter: true } });
    expect(joinPlan([...three, raft("d", false)], { id: "d", address: "x:8300" })).toMatchObject({
      add: { voter: false },
    });
  });

  test("removes previous holders of the address", () => {
    const servers = [...three, { id: "old", address: "b:8300", voter: false }];
    expect(joinPlan(servers, { id: "new", address: "b:8300" })).toEqual({
      kind: "change",
      removeIds: ["b", "old"],
      add: { id: "new", address: "b:8300", voter: false },
    });
  });

  test("is refused where that would cost the quorum", () => {
    for (const servers of [[raft("a")], [raft("a"), raft("b")]]) {
      expect(joinPlan(servers, { id: "new", address: "a:8300" }).kind).toBe("refuse");
    }
  });
});

test("with an external log, one voter is enough", () => {
  const external = { ...settings, hasExternalLog: true };
  expect(nextView(undefined, inputs(0, { settings: external })).failureTolerance).toBe(2);
  const actions = planRemovals([raft("a"), raft("b"), raft("c")], new Map([["a", known("a")]]), external);
  expect(actions.map(({ kind }) => kind)).toEqual(["remove", "remove"]);
  const two = [raft("a"), raft("b")];
  expect(joinPlan(two, { id: "new", address: "b:8300" }, external)).toMatchObject({ removeIds: ["b"] });
});
