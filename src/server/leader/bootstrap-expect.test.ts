import { describe, expect, test } from "bun:test";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import type { ConsensusServer } from "../../ports/consensus.ts";
import { silentLog, type Log } from "../../lib/log.ts";
import type { Member, MemberEvent, MemberPool } from "../../ports/members.ts";
import { BootstrapExpect, bootstrapConfiguration, decideBootstrap } from "./bootstrap-expect.ts";
import { parseServer } from "../../wire/gossip/agent-tags.ts";

function member(name: string, tags: Readonly<Record<string, string>> = {}): Member {
  return {
    name,
    address: `10.0.0.${name.slice(1)}`,
    port: 8301,
    tags: {
      role: "consul",
      dc: "dc1",
      port: "8300",
      vsn: "2",
      build: "1.16.4",
      id: `id-${name}`,
      expect: "3",
      ...tags,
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
const client = (name: string): Member => ({
  ...member(name),
  tags: { role: "node", dc: "dc1", build: "1.16.4" },
});
const view = { datacenter: "dc1", expect: 3, lastIndex: 0, isReadReplica: false };
const three = [member("n1"), member("n2"), member("n3")];

describe("decision", () => {
  test.each([
    {
      what: "data on disk",
      over: { lastIndex: 1 },
      members: three,
      wanted: { kind: "stop", reason: "dataFound" },
    },
    {
      what: "a read replica",
      over: { isReadReplica: true },
      members: three,
      wanted: { kind: "wait", reason: "readReplica" },
    },
    { what: "two of three", members: three.slice(1), wanted: { kind: "wait", reason: "tooFew" } },
    {
      what: "clients do not count",
      members: [...three.slice(1), client("n4")],
      wanted: { kind: "wait", reason: "tooFew" },
    },
    {
      what: "read replicas do not count",
      members: [...three.slice(1), member("n4", { read_replica: "1" })],
      wanted: { kind: "wait", reason: "tooFew" },
    },
    {
      what: "another datacenter",
      members: [...three.slice(1), member("n4", { dc: "dc2", expect: "5" })],
      wanted: { kind: "wait", reason: "tooFew", strangers: ["n4"] },
    },
    {
      what: "another expectation",
      members: [...three, member("n4", { expect: "5" })],
      wanted: { kind: "wait", reason: "conflictingExpect", member: "n4" },
    },
    {
      what: "a server without expectation",
      members: [...three.slice(1), member("n4", { expect: "0" })],
      wanted: { kind: "ask" },
    },
    {
      what: "a server in bootstrap mode",
      members: [...three, member("n4", { bootstrap: "1" })],
      wanted: { kind: "wait", reason: "bootstrapMode", member: "n4" },
    },
    { what: "enough", members: three, wanted: { kind: "ask", strangers: [] } },
  ])("$what", ({ over, members, wanted }) => {
    expect(decideBootstrap({ ...view, ...over, members })).toMatchObject(wanted as never);
  });

  test("the configuration has IDs and addresses, with read replicas as non-voters", () => {
    const servers = [member("n1"), member("n2", { id: "" }), member("n3", { nonvoter: "1" })].map((one) =>
      parseServer(one)!,
    );
    expect(bootstrapConfiguration(servers)).toEqual([
      { id: "id-n1", address: "10.0.0.1:8300", voter: true },
      { id: "10.0.0.2:8300", address: "10.0.0.2:8300", voter: true },
      { id: "id-n3", address: "10.0.0.3:8300", voter: false },
    ]);
  });
});

class Pool implements MemberPool {
  list: Member[];
  listeners = new Set<(event: MemberEvent) => void>();
  constructor(list: Member[]) {
    this.list = list;
  }
  members(): readonly Member[] {
    return this.list;
  }
  localMember(): Member {
    return this.list[0]!;
  }
  onMember(listener: (event: MemberEvent) => void): Disposable {
    this.listeners.add(listener);
    return { [Symbol.dispose]: () => this.listeners.delete(listener) };
  }
  join(one: Member): void {
    this.list.push(one);
    for (const listener of this.listeners) listener({ kind: "join", member: one });
  }
}

function setUp(o: {
  members: Member[];
  peersOf: (name: string, attempt: number) => readonly string[];
  lastIndex?: number;
  repairFromIndex?: number;
  wasMember?: boolean;
}) {
  const pool = new Pool(o.members);
  const errors: string[] = [];
  const warnings: string[] = [];
  const attempts = new Map<string, number>();
  const bootstrapped: (readonly ConsensusServer[])[] = [];
  const clock = new ManualClock();
  const log: Log = {
    ...silentLog,
    error: (message) => void errors.push(message),
    warn: (message) => void warnings.push(message),
  };
  const driver = new BootstrapExpect({
    pool,
    clock,
    log,
    datacenter: "dc1",
    expect: 3,
    isReadReplica: false,
    wasMember: o.wasMember === true,
    consensus: {
      status: () => ({ lastIndex: o.lastIndex ?? 0, repairFromIndex: o.repairFromIndex }) as never,
      bootstrap: (servers) => {
        bootstrapped.push(servers);
        return Promise.resolve();
      },
    },
    peersOf: ({ name }) => {
      const attempt = (attempts.get(name) ?? 0) + 1;
      attempts.set(name, attempt);
      return Promise.resolve().then(() => o.peersOf(name, attempt));
    },
  });
  return { pool, driver, clock, errors, warnings, bootstrapped, attempts };
}

/** Makes the named servers silent, and all others empty. */
function silent(...names: readonly string[]): (name: string) => readonly string[] {
  return (name) => {
    if (names.includes(name)) throw new Error("refused");
    return [];
  };
}

describe("driver", () => {
  test("waits for the third server, then bootstraps once", async () => {
    const local = setUp({ members: three.slice(0, 2), peersOf: () => [] });
    await local.clock.pass(0);
    expect(local.bootstrapped).toEqual([]);
    local.pool.join(three[2]!);
    local.pool.join(client("n9"));
    await local.clock.pass(0);
    expect(local.bootstrapped.map((servers) => servers.length)).toEqual([3]);
    expect(local.driver.isDone).toBe(true);
    expect(local.pool.listeners.size).toBe(0);
  });

  test("a server with peers ends the wait", async () => {
    const local = setUp({ members: [...three], peersOf: (name) => (name === "n2" ? ["10.0.0.9:8300"] : []) });
    await local.clock.pass(0);
    expect(local.bootstrapped).toEqual([]);
    expect(local.driver.isDone).toBe(true);
  });

  test("data on disk ends the wait", async () => {
    const local = setUp({ members: [], peersOf: () => [], lastIndex: 4 });
    await local.clock.pass(0);
    expect(local.driver.isDone).toBe(true);
  });

  test("a damaged log that was set aside ends the wait", async () => {
    const local = setUp({ members: [...three], peersOf: () => [], repairFromIndex: 4 });
    await local.clock.pass(0);
    expect([local.driver.isDone, local.bootstrapped]).toEqual([true, []]);
  });

  test("a former member does not take silence for an empty server", async () => {
    const peersOf = (name: string, attempt: number): readonly string[] => {
      if (name === "n2" && attempt <= 20) throw new Error("unreachable");
      return name === "n2" ? ["10.0.0.9:8300"] : [];
    };
    const local = setUp({ members: [...three], peersOf, wasMember: true });
    await local.clock.pass(600_000);
    expect([local.driver.isDone, local.bootstrapped, local.attempts.get("n2")]).toEqual([true, [], 21]);
  });

  test("a silent server is asked with bounded backoff until it responds", async () => {
    const peersOf = (name: string, attempt: number) => (attempt <= 20 ? silent("n3")(name) : []);
    const { clock, attempts, bootstrapped } = setUp({ members: [...three], peersOf });

    await clock.pass(7_000);
    expect(attempts.get("n3")).toBe(4);
    await clock.pass(16 * 8_000);
    expect([attempts.get("n3"), bootstrapped.length]).toEqual([20, 0]);
    await clock.pass(8_000);
    expect(bootstrapped.length).toBe(1);
  });

  test.each([
    { what: "two empty voters", more: [] },
    { what: "two empty voters and a read replica", more: [member("n4", { read_replica: "1" })] },
    { what: "two empty voters and a non-voter", more: [member("n4", { nonvoter: "1" })] },
    { what: "two empty voters under three names", more: [{ ...member("n2"), name: "former" }] },
    { what: "a former member and two empty voters", more: [member("n4")], wasMember: true },
  ])("$what never bootstrap beside a silent server", async ({ more, wasMember = false }) => {
    const local = setUp({ members: [...three, ...more], peersOf: silent("n3"), wasMember });
    await local.clock.pass(600_000);
    expect([local.driver.isDone, local.bootstrapped]).toEqual([false, []]);
  });

  test.each([
    { what: "voter", tags: {}, voter: true },
    { what: "read replica", tags: { read_replica: "1" }, voter: false },
  ])("a dead $what only delays three voters, and stays in the configuration", async ({ tags, voter }) => {
    const { clock, bootstrapped } = setUp({ members: [...three, member("n4", tags)], peersOf: silent("n4") });

    await clock.pass(62_999);
    expect(bootstrapped).toEqual([]);
    await clock.pass(1);
    expect(bootstrapped.flat().map((server) => server.voter)).toEqual([true, true, true, voter]);
  });

  test.each([
    { what: "a fourth server responds late with peers", late: "n4" },
    { what: "a server that was empty has bootstrapped during the wait", late: "n2" },
  ])("writes no second configuration if $what", async ({ late }) => {
    const peersOf = (name: string, attempt: number) =>
      name === late && attempt === 11 ? ["10.0.0.9:8300"] : silent("n4")(name);
    const local = setUp({ members: [...three, member("n4")], peersOf });
    await local.clock.pass(63_000);
    expect([local.driver.isDone, local.bootstrapped]).toEqual([true, []]);
  });

  test.each([false, true])(
    "follows the members that change during the wait; former member: %p",
    async (wasMember) => {
      const { clock, pool, bootstrapped } = setUp({ members: [...three], peersOf: silent("n3"), wasMember });
      await clock.pass(20_000);

      pool.list.pop();
      pool.join(member("n4"));
      await clock.pass(8_000);
      expect(bootstrapped.flat().map(({ id }) => id)).toEqual(["id-n1", "id-n2", "id-n4"]);
    },
  );

  test.each([{ ...member("n4"), address: "10.0.0.3" }, member("n4", { id: "id-n3" })])(
    "a replaced member is left out once it has failed: $address",
    async (replaced) => {
      const members = [...three, replaced];
      const local = setUp({ members, peersOf: () => [] });
      await local.clock.pass(100_000);
      expect(local.bootstrapped).toEqual([]);

      members[3] = { ...replaced, status: "failed" };
      await local.clock.pass(10_000);
      expect(local.bootstrapped).toEqual([bootstrapConfiguration(three.map((one) => parseServer(one)!))]);
    },
  );

  test("a server that cannot dial its own address counts itself", async () => {
    const local = setUp({ members: [...three], peersOf: silent("n1") });
    await local.clock.pass(0);
    expect(local.bootstrapped.length).toBe(1);
  });

  test("a conflicting bootstrap_expect is logged and blocks the bootstrap", async () => {
    const local = setUp({
      members: [...three.slice(0, 2), member("n4", { expect: "5" })],
      peersOf: () => [],
    });
    await local.clock.pass(0);
    expect(local.errors.length).toBe(1);
    expect(local.driver.isDone).toBe(false);
  });

  test("a pruned member no longer blocks the bootstrap", async () => {
    const dead = member("n4", { bootstrap: "1" });
    const { clock, pool, bootstrapped } = setUp({ members: [...three, dead], peersOf: silent("n4") });
    await clock.pass(0);

    pool.list.pop();
    for (const listener of pool.listeners) listener({ kind: "reap", member: dead });
    await clock.pass(0);
    expect(bootstrapped.length).toBe(1);
  });

  test("asks the silent servers first, so that the responses are recent", async () => {
    const asked: string[] = [];
    const peersOf = (name: string): readonly string[] => {
      asked.push(name);
      return silent("n4")(name);
    };

    await setUp({ members: [...three, member("n4")], peersOf }).clock.pass(63_000);
    expect(asked.slice(-4)).toEqual(["n4", "n1", "n2", "n3"]);
  });

  test("stops if disposed during a peer query", async () => {
    const local = setUp({
      members: [...three],
      peersOf: () => {
        local.driver[Symbol.dispose]();
        return [];
      },
    });
    await local.clock.pass(0);
    expect(local.bootstrapped).toEqual([]);
  });
});

describe("three empty voters beside three others", () => {
  const names = ["n4", "n5", "n6"];
  const others = (status: Member["status"]): Member[] => names.map((name) => ({ ...member(name), status }));

  test.each(["alive", "leaving", "failed"] as const)(
    "wait while those are silent and %s, and name them",
    async (status) => {
      const replicas = ["n7", "n8"].map((name) => member(name, { read_replica: "1" }));
      const local = setUp({
        members: [...three, ...others(status), ...replicas],
        peersOf: silent(...names, "n8"),
      });
      await local.clock.pass(600_000);

      expect([local.driver.isDone, local.bootstrapped]).toEqual([false, []]);
      expect(local.warnings.at(-1)).toContain(
        'no quorum of 6. Start n4, n5, n6, or run "proconsul force-leave NODE"',
      );
    },
  );

  test.each([
    { what: "all have left", remaining: others("left"), count: 3 },
    { what: "all are pruned", remaining: [], count: 3 },
    {
      what: "one has left",
      remaining: [...others("left").slice(0, 1), ...others("failed").slice(1)],
      count: 5,
    },
    { what: "one is pruned and two have left, as Consul does", remaining: others("left").slice(1), count: 5 },
  ])("write $count voters once $what", async ({ remaining, count }) => {
    const local = setUp({ members: [...three, ...others("failed")], peersOf: silent(...names) });
    await local.clock.pass(100_000);

    local.pool.list = [...three, ...remaining];
    await local.clock.pass(8_000);
    expect(local.bootstrapped.map((servers) => servers.length)).toEqual([count]);
  });

  test.each([
    { what: "write six voters if one returns empty", peers: [], count: 6 },
    { what: "write nothing if one returns with data", peers: ["10.0.0.4:8300"], count: 0 },
  ])("$what", async ({ peers, count }) => {
    const peersOf = (name: string, attempt: number) =>
      name === "n4" && attempt > 20 ? peers : silent(...names)(name);
    const local = setUp({ members: [...three, ...others("failed")], peersOf });
    await local.clock.pass(600_000);
    expect([local.driver.isDone, local.bootstrapped.flat().length]).toEqual([true, count]);
  });

  test.each([
    {
      what: "one reports peers within a minute",
      peersOf: (name: string, attempt: number) =>
        name === "n4" && attempt > 9 ? ["10.0.0.4:8300"] : silent(...names)(name),
    },
    { what: "this server is a former member", peersOf: silent(...names), wasMember: true },
    { what: "only two voters respond", peersOf: silent("n3", ...names) },
  ])("write nothing although those have left, if $what", async (options) => {
    const local = setUp({ members: [...three, ...others("left")], ...options });
    await local.clock.pass(600_000);
    expect(local.bootstrapped).toEqual([]);
  });
});
