/** Runs autopilot's pure functions against a model of the Raft configuration. */
import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { must } from "../../../lib/assert.ts";
import { monotonicMs, wallMs } from "../../../lib/clock.ts";
import type { AutopilotStateReply } from "../../../wire/structs/operator-state.ts";
import { nextRoleChange } from "./autopilot-changes.ts";
import { nextView, quorumOf, type AutopilotSettings, type ClusterView } from "./autopilot-core.ts";
import { stateReply } from "./autopilot-reports.ts";
import { parseUpgradeVersion, selectVoters } from "./autopilot-voters.ts";

const defaults: AutopilotSettings = {
  cleanupDeadServers: true,
  lastContactThresholdMs: 200,
  maxTrailingLogs: 250,
  minQuorum: 0,
  serverStabilizationTimeMs: 10_000,
  redundancyZoneTag: "",
  upgradeVersionTag: "",
  disableUpgradeMigration: false,
};
const zones = { redundancyZoneTag: "zone" };
const upgrades = { upgradeVersionTag: "build" };
const roundMs = 4_000;

interface ModelServer {
  readonly id: string;
  readonly meta: Readonly<Record<string, string>>;
  voter: boolean;
  /** `crashed`: not yet noticed by gossip. `removed`: failed, and outside the configuration. */
  condition: "well" | "crashed" | "failed" | "removed";
}

/** The first letter of an ID is its zone, except for `r` (read replica), `u` (no zone) and `x` (runs Consul). */
class Model {
  readonly servers = new Map<string, ModelServer>();
  readonly steps: string[] = [];
  readonly #settings: AutopilotSettings;
  leader: string;
  #nowMs = 0;
  #view: ClusterView | undefined;

  constructor(settings: Partial<AutopilotSettings>, voters: string, others = "") {
    this.#settings = { ...defaults, ...settings };
    this.add(`${voters} ${others}`);
    for (const id of voters.split(" ")) this.get(id).voter = true;
    this.leader = voters.split(" ")[0] ?? "";
  }

  add(ids: string, build = "1"): this {
    for (const id of ids.split(" ").filter((one) => one !== "")) {
      const meta = { build, ...(/^[ux]/u.test(id) ? {} : { zone: id.charAt(0) }) };
      this.servers.set(id, { id, meta, voter: false, condition: "well" });
    }
    return this;
  }

  get(id: string): ModelServer {
    return must(this.servers.get(id), `${id} exists`);
  }

  set(ids: string, condition: ModelServer["condition"]): this {
    for (const id of ids.split(" ")) {
      this.get(id).condition = condition;
      if (condition === "removed") this.get(id).voter = false;
    }
    return this;
  }

  get voters(): string {
    return [...this.servers.values()]
      .flatMap(({ id, voter }) => (voter ? [id] : []))
      .sort()
      .join(" ");
  }

  get state(): AutopilotStateReply {
    return stateReply(this.#inspect());
  }

  get hasQuorum(): boolean {
    const voters = [...this.servers.values()].filter(({ voter }) => voter);
    return voters.filter(({ condition }) => condition === "well").length >= quorumOf(voters.length);
  }

  /** Applies one change. Returns false if there is none. */
  round(): boolean {
    this.#nowMs += roundMs;
    const view = this.#inspect();
    const change = nextRoleChange(selectVoters(view));
    if (change.kind === "none") return false;
    for (const { id } of change.kind === "promote" ? change.replaced : []) {
      this.steps.push(`demote ${id}`);
      this.get(id).voter = false;
      expect(this.hasQuorum).toBe(true);
    }
    const changed = change.kind === "promote" ? change.servers : [change.server];
    this.steps.push(
      `${stateReply(view).Upgrade?.Status ?? change.kind} ${changed.map(({ id }) => id).join(",")}`,
    );
    for (const { id } of changed) {
      if (change.kind === "transfer") this.leader = id;
      else this.get(id).voter = change.kind === "promote";
    }
    if (change.kind === "demote") expect(this.hasQuorum).toBe(true);
    return true;
  }

  /** Runs until nothing has changed for longer than the stabilization time. */
  settle(): this {
    for (let quiet = 0, count = 0; quiet < 5; count += 1) {
      if (count > 100) throw new Error(`no convergence: ${this.steps.slice(-8).join("; ")}`);
      quiet = this.round() ? 0 : quiet + 1;
    }
    return this;
  }

  #inspect(): ClusterView {
    const all = [...this.servers.values()];
    const log = { lastIndex: 9, lastTerm: 2 };
    const known = all.map(({ id, meta, condition }) => ({
      id,
      name: id,
      address: id,
      nodeStatus: condition === "well" || condition === "crashed" ? ("alive" as const) : ("failed" as const),
      version: "1.16.4",
      meta,
      raftVersion: 3,
      isReadReplica: id.startsWith("r"),
      keepsRoles: !id.startsWith("x"),
    }));
    const responding = all.filter(({ condition }) => condition === "well");
    return (this.#view = nextView(this.#view, {
      nowMs: monotonicMs(this.#nowMs),
      wallMs: wallMs(this.#nowMs),
      settings: this.#settings,
      configuration: all.flatMap(({ id, voter, condition }) =>
        condition === "removed" ? [] : [{ id, address: id, voter }],
      ),
      known: new Map(known.map((one) => [one.id, one])),
      stats: new Map(responding.map(({ id }) => [id, { ...log, lastContactMs: 0 }])),
      leaderId: this.leader,
      ownLog: log,
    }));
  }
}

const typesOf = ({ state }: Model): Record<string, string> =>
  Object.fromEntries(Object.entries(state.Servers ?? {}).map(([id, one]) => [id, one.Server.NodeType]));
const threeZones = (): Model => new Model(zones, "a1 b1 c1", "a2 b2 c2").settle();
const threeOld = (settings = {}): Model => new Model({ ...upgrades, ...settings }, "u1 u2 u3").settle();

describe("a new server", () => {
  const firstSteps = (model: Model, ids: string): string[] => {
    model.settle().add(ids).round();
    model.round();
    return model.steps;
  };

  test("becomes the third voter at once, while others wait", () => {
    const model = new Model({}, "u1 u2");
    expect(firstSteps(model, "r1 u3 u4")).toEqual(["promote u3"]);
    expect(model.settle().voters).toBe("u1 u2 u3 u4");
  });

  test.each(["u1", "u1 u2 u3"])("waits beside the voters %s", (voters) => {
    expect(firstSteps(new Model({}, voters), "u4 u5")).toEqual([]);
  });

  test("waits for its zone, and gets no vote while it is unhealthy", () => {
    expect(firstSteps(new Model(zones, "a1 b1"), "u3")).toEqual([]);
    expect(new Model({}, "u1 u2").settle().add("u3").set("u3", "failed").settle().voters).toBe("u1 u2");
  });
});

describe("a read replica", () => {
  test("is never promoted, not even for a missing voter", () => {
    const model = new Model(zones, "a1 b1 c1", "r1").settle().set("c1", "removed").settle();
    expect(model.voters).toBe("a1 b1");
    expect(model.state).toMatchObject({ ReadReplicas: ["r1"], HealthyStandbys: 0, Warnings: [] });
    expect(model.state.Servers?.["r1"]?.Server).toMatchObject({
      NodeType: "read-replica",
      RedundancyZone: "",
    });
  });

  test("that another leader promoted gives up leadership and its vote", () => {
    const model = new Model({}, "r1 u1 x1");
    expect(model.state.Warnings).toEqual([
      "Servers that run Consul ignore read replicas, and promote every server while they lead: x1",
      "Read replicas have a vote: r1",
    ]);
    expect(model.settle().steps).toEqual(["transfer u1", "demote r1"]);
  });

  test("keeps its vote while the quorum needs it", () => {
    expect(new Model({}, "r1 r2 r3").settle().voters).toBe("r1 r2 r3");
    const model = new Model({}, "u1 u2 r1");
    expect(model.state.Healthy).toBe(true);
    expect(model.set("u2", "crashed").settle().voters).toBe("r1 u1 u2");
  });
});

describe("redundancy zones", () => {
  test("have one voter each", () => {
    const model = threeZones();
    expect(model.state).toMatchObject({
      FailureTolerance: 1,
      HealthyStandbys: 3,
      RedundancyZones: { a: { Servers: ["a1", "a2"], Voters: ["a1"], FailureTolerance: 1 } },
      Upgrade: null,
    });
    expect(typesOf(model)).toMatchObject({ a1: "zone-voter", a2: "zone-standby" });
  });

  test("list all servers of a zone as its voter until one is promoted", () => {
    const model = threeZones().add("d1 d2");
    expect(typesOf(model)).toMatchObject({ d1: "zone-voter", d2: "zone-voter" });
    expect(typesOf(model.settle())).toMatchObject({ d1: "zone-voter", d2: "zone-standby" });
  });

  test("demote extra voters, but not the leader", () => {
    expect(new Model(zones, "a2 a1 b1 b2 c1 c2").settle().voters).toBe("a2 b1 c1");
  });

  test("replace a failed voter before it is removed", () => {
    expect(threeZones().set("b1", "failed").settle().steps).toEqual(["demote b1", "promote b2"]);
  });

  test("keep the quorum if the standby fails right after its promotion", () => {
    const model = threeZones().set("b1", "failed");
    model.round();
    expect([model.voters, model.set("b2", "crashed").hasQuorum]).toEqual(["a1 b2 c1", true]);
  });

  test("demote the failed leader, not the healthy voter of its zone", () => {
    const model = new Model(zones, "a1 a2 b1 c1");
    model.leader = "b1";
    expect(model.set("a1", "failed").settle().steps).toEqual(["demote a1"]);
  });

  test.each(["failed", "removed"] as const)("cover a whole zone that is %s until it returns", (condition) => {
    const model = new Model(zones, "a1 b1 c1 d1", "a2 d2").settle().set("d1 d2", condition).settle();
    expect([model.voters, typesOf(model)["a2"]]).toEqual(["a1 a2 b1 c1", "zone-extra-voter"]);
    expect(model.set("d2", "well").settle().voters).toBe("a1 b1 c1 d2");
  });

  test("leave a failed voter without a standby to dead server cleanup", () => {
    expect(new Model(zones, "a1 b1 c1").set("c1", "failed").settle().steps).toEqual([]);
  });

  test("keep three voters, or MinQuorum, with fewer zones", () => {
    expect(new Model(zones, "a1 a2 a3 a4").settle().voters).toBe("a1 a2 a3");
    const five = new Model({ ...zones, minQuorum: 5 }, "a1 b1 c1", "a2 a3 b2").settle();
    expect(five.voters).toBe("a1 a2 b1 b2 c1");
  });

  test("let a server without a zone vote, after its metadata has had time to arrive", () => {
    const model = new Model(zones, "a1 b1 c1", "u1");
    expect(model.round()).toBe(false);
    expect(model.settle().voters).toBe("a1 b1 c1 u1");
    expect(model.state.Warnings).toEqual([
      'Servers without the node metadata "zone" vote outside any zone: u1',
    ]);
  });
});

describe("upgrade migration", () => {
  test("waits for enough new servers, then promotes, demotes and transfers", () => {
    const model = threeOld();
    expect(model.state.Upgrade?.Status).toBe("idle");
    expect(model.add("u4 u5", "2").settle().state.Upgrade).toMatchObject({
      Status: "await-new-voters",
      TargetVersion: "2",
      TargetVersionNonVoters: ["u4", "u5"],
      OtherVersionVoters: ["u1", "u2", "u3"],
    });
    expect(model.add("u6", "2").settle().steps).toEqual([
      "promoting u4,u5,u6",
      "demoting u2",
      "demoting u3",
      "leader-transfer u4",
      "demoting u1",
    ]);
    expect(model.state.Upgrade?.Status).toBe("await-server-removal");
  });

  test("survives the shutdown of the old servers, which stay in the cluster", () => {
    const model = threeOld().add("u4 u5 u6", "2").settle().set("u1 u2 u3", "failed").settle();
    expect([model.voters, model.hasQuorum]).toEqual(["u4 u5 u6", true]);
  });

  test("promotes an old server when a new voter fails", () => {
    const model = threeOld().add("u4 u5 u6", "2").settle().set("u6", "removed").settle();
    expect(model.voters).toBe("u1 u4 u5");
  });

  test("needs a new server in each zone, then awaits the new standbys", () => {
    const model = new Model({ ...zones, ...upgrades }, "a1 b1 c1", "a2 b2 c2").settle();
    expect(model.add("a3 a4 b3", "2").settle().voters).toBe("a1 b1 c1");
    expect(model.add("c3", "2").settle().voters).toBe("a3 b3 c3");
    expect(model.state.Upgrade).toMatchObject({
      Status: "await-new-servers",
      RedundancyZones: { b: { TargetVersionVoters: ["b3"], OtherVersionNonVoters: ["b1", "b2"] } },
    });
  });

  test("replaces a single server", () => {
    expect(new Model(upgrades, "u1").settle().add("u2", "2").settle().voters).toBe("u2");
  });

  test("targets the highest of several versions, and counts an invalid one as the oldest", () => {
    const model = threeOld().add("u4", "1.9").add("u5", "new").add("u6 u7 u8", "1.10").settle();
    expect(model.voters).toBe("u6 u7 u8");
    expect(model.state.Warnings?.join()).toEndWith("count as the oldest: u5");
    expect(["2", "v1.2", "1.2.3-rc1", "1.2.3.4", ""].map(parseUpgradeVersion)).toEqual([
      [2, 0, 0],
      [1, 2, 0],
      [1, 2, 3],
      undefined,
      undefined,
    ]);
  });

  test.each([
    { title: "without a version tag", settings: { upgradeVersionTag: "" }, id: "u4", status: undefined },
    { title: "if it is disabled", settings: { disableUpgradeMigration: true }, id: "u4", status: "disabled" },
    { title: "if the new server runs Consul", settings: {}, id: "x4", status: "disabled" },
  ])("promotes a new server at once $title", ({ settings, id, status }) => {
    const model = threeOld(settings).add(id, "2").settle();
    expect([model.voters, model.state.Upgrade?.Status]).toEqual([`u1 u2 u3 ${id}`, status]);
  });

  test.each([
    [3, "2"],
    [3, "0"],
    [5, "2"],
    [5, "0"],
  ])("keeps three voters while %d servers are replaced one at a time by version %s", (count, build) => {
    const old = Array.from({ length: count }, (_, at) => `u${at}`);
    const model = new Model(upgrades, old.join(" ")).settle();
    for (const id of old) {
      model.add(`${id}n`, build).settle().servers.delete(id);
      if (model.leader === id) model.leader = model.voters.split(" ")[0] ?? "";
      expect(model.settle().voters.split(" ").length).toBeGreaterThanOrEqual(3);
    }
    expect(model.voters).toBe(old.map((id) => `${id}n`).join(" "));
  });
});

test("any cluster converges under faults, and no demotion costs the quorum", async () => {
  const server = fc.record({
    zone: fc.constantFrom(..."aabbccdurx".split("")),
    build: fc.constantFrom("1", "2", "2", "?"),
    voter: fc.boolean(),
  });
  const fault = fc.tuple(
    fc.nat(),
    fc.constantFrom("well", "crashed", "failed", "removed" as const),
    fc.nat(3),
  );
  const settings = fc.record({
    upgradeVersionTag: fc.constantFrom("", "build"),
    minQuorum: fc.constantFrom(0, 0, 5),
  });
  await fc.assert(
    fc.property(fc.array(server, { maxLength: 9 }), fc.array(fault), settings, (servers, faults, chosen) => {
      const model = new Model({ ...zones, ...chosen }, "a");
      for (const [at, { zone, build, voter }] of servers.entries()) {
        model.add(`${zone}${at}`, build).get(`${zone}${at}`).voter = voter;
      }
      const ids = [...model.servers.keys()];
      for (const [at, condition, rounds] of faults) {
        const id = ids[at % ids.length] ?? "";
        if (id !== model.leader) model.set(id, condition);
        for (let round = 0; round < rounds && model.hasQuorum; round += 1) model.round();
      }
      model.set(ids.join(" "), "well").settle();
      const voters = model.voters.split(" ");
      const regular = ids.filter((id) => !id.startsWith("r"));
      expect(voters.filter((id) => id.startsWith("r"))).toEqual([]);
      if (regular.length > 2) {
        expect(voters.length).toBeGreaterThanOrEqual(Math.min(regular.length, Math.max(3, chosen.minQuorum)));
      }
      const zonesOf = (some: readonly string[]): string[] =>
        some
          .map((id) => id.charAt(0))
          .filter((zone) => zone <= "d")
          .sort();
      const all = [...new Set(zonesOf(ids))];
      expect([...new Set(zonesOf(voters))]).toEqual(all);
      if (all.length >= Math.max(3, chosen.minQuorum)) expect(zonesOf(voters)).toEqual(all);
    }),
  );
});
