import { expect, test } from "bun:test";
import { pause } from "../../lib/async/pause.ts";
import { silentLog } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import type { Member, MemberEvent, MemberEventKind, MemberStatus } from "../../ports/members.ts";
import { isServer } from "../../wire/gossip/agent-tags.ts";
import { Listeners } from "./listeners.ts";
import { VerifiedPool } from "./verified-pool.ts";

const versions = {
  protocolMin: 1,
  protocolMax: 5,
  protocolCur: 2,
  delegateMin: 2,
  delegateMax: 5,
  delegateCur: 4,
};
const statusAfter = {
  join: "alive",
  update: "alive",
  leave: "left",
  failed: "failed",
  reap: "failed",
} as const;

function memberOf(name: string, status: MemberStatus): Member {
  const role = name.startsWith("server") ? "consul" : "node";
  const tags = { id: `id-${name}`, role, dc: "dc1", port: "8300", vsn: "2", build: "1.16.4" };
  return { ...versions, name, address: "10.0.0.1", port: 8301, tags, status };
}

class World {
  readonly clock = new ManualClock();
  readonly responding = new Set<string>();
  readonly events: string[] = [];
  readonly counted: string[] = [];
  /** The relays of each ping. */
  readonly pings: string[] = [];
  readonly pool: VerifiedPool;
  readonly #listeners = new Listeners<MemberEvent>(silentLog);
  #members: readonly Member[];

  constructor(members: readonly Member[] = [], pingMs = 1_000) {
    const self = memberOf("server-0", "alive");
    this.#members = [self, ...members];
    this.pool = new VerifiedPool({
      gossip: {
        members: () => this.#members,
        servers: () => this.#members.filter(isServer),
        localMember: () => self,
        onMember: (listener) => this.#listeners.add(listener),
        ping: async ({ name }, { relays, timeoutMs }) => {
          this.pings.push(relays.map((relay) => relay.name).join());
          return this.responding.has(name) || pause(this.clock, timeoutMs).then(() => false);
        },
      },
      timeoutMs: pingMs,
      clock: this.clock,
      log: silentLog,
      metrics: { ...noMetrics, count: (name) => void this.counted.push(name) },
    });
    this.pool.onMember(({ kind, member }) => this.events.push(`${kind} ${this.statusOf(member.name)}`));
  }

  gossip(kind: MemberEventKind, name = "a"): void {
    const member = memberOf(name, statusAfter[kind]);
    this.#members = [
      ...this.#members.filter((one) => one.name !== name),
      ...(kind === "reap" ? [] : [member]),
    ];
    this.#listeners.notify({ kind, member });
  }

  statusOf(name: string): string {
    return this.pool.members().find((one) => one.name === name)?.status ?? "unlisted";
  }
}

test("a silent member fails after the timeout, and joins again", async () => {
  const world = new World([memberOf("a", "failed")]);
  await world.clock.pass(999);
  expect([world.statusOf("a"), ...world.events]).toEqual(["alive"]);
  expect(world.pool.servers()).toBe(world.pool.servers());
  await world.clock.pass(1);
  world.gossip("join");
  expect(world.events).toEqual(["failed failed", "join alive"]);
  expect([world.counted.length, world.clock.timerCount]).toEqual([0, 0]);
});

test("a member stays alive while it acks, and is reported for five minutes", async () => {
  const world = new World();
  world.responding.add("a");
  world.gossip("failed");
  await world.clock.pass(9_000);
  expect([world.statusOf("a"), world.pings.length, ...world.events]).toEqual(["alive", 5]);
  expect(world.counted).toEqual(["serf.member.overruled"]);
  world.responding.clear();
  await world.clock.pass(2_000);
  expect(world.events).toEqual(["failed failed"]);
  expect(world.pool.overruled()).toEqual({ ids: ["id-a"], spanMs: 8_000 });
  await world.clock.pass(300_000);
  expect(world.pool.overruled()).toEqual({ ids: [], spanMs: 0 });
  for (let at = 0; at < 70; at += 1) {
    world.responding.add(`n${at}`);
    world.gossip("failed", `n${at}`);
  }
  await world.clock.pass(0);
  const { ids, spanMs } = world.pool.overruled();
  expect([ids.length, ids[0], spanMs]).toEqual([64, "id-n6", 0]);
});

test.each([
  ["join", "update alive"],
  ["leave", "leave left"],
  ["reap", "reap unlisted"],
] as const)("a %s passes at once and ends the pings, whether or not the member acks", async (kind, event) => {
  for (const responding of ["a", "nobody"]) {
    const world = new World();
    world.responding.add(responding);
    world.gossip("failed");
    await world.clock.pass(500);
    world.gossip(kind);
    expect(world.events).toEqual([event]);
    await world.clock.pass(10_000);
    expect([world.events.length, world.pings.length, world.clock.timerCount]).toEqual([1, 1, 0]);
  }
});

test("a mass death runs 256 pings at once, and is believed after 5 s in the queue", async () => {
  const world = new World([], 30_000);
  for (let at = 0; at < 260; at += 1) world.gossip("failed", `n${at}`);
  await world.clock.pass(4_999);
  expect(world.events).toEqual([]);
  await world.clock.pass(1);
  expect([world.pings.length, world.events.length]).toEqual([256, 4]);
});

test.each([900, 8_000])("a ping that spans a pause of %d ms is repeated", async (pauseMs) => {
  const world = new World();
  world.gossip("failed");
  world.clock.spend(pauseMs);
  world.responding.add("a");
  await world.clock.pass(5_000);
  expect(world.events).toEqual([]);
  world.pool[Symbol.dispose]();
  await world.clock.pass(0);
  expect([world.clock.timerCount, ...world.events]).toEqual([0]);
});

test("a server that always pauses still detects a failure", async () => {
  const world = new World();
  world.gossip("failed");
  for (let round = 0; round < 5; round += 1) {
    world.clock.spend(1_000);
    await world.clock.pass(0);
  }
  expect(world.events).toEqual(["failed failed"]);
});

test("the other live servers relay in turn", async () => {
  const world = new World(["a", "server-1", "server-2", "server-3"].map((name) => memberOf(name, "alive")));
  world.gossip("failed", "server-4");
  await world.clock.pass(1_000);
  world.responding.add("server-5");
  world.gossip("failed", "server-5");
  await world.clock.pass(2_000);
  expect(world.pings.toSorted()).toEqual(["server-1,server-2", "server-1,server-3", "server-2,server-3"]);
});

test.each([
  [true, ["failed failed", "join alive"]],
  [false, ["failed failed"]],
])("a recheck revives a confirmed failure only if the member responds: %p", async (responds, events) => {
  const world = new World();
  world.gossip("failed");
  await world.clock.pass(60_000);
  if (responds) world.responding.add("a");
  await Promise.all([world.pool.recheck(world.pool.members()[1]!), world.clock.pass(5_000)]);
  expect(world.events).toEqual(events);
});

test("a recheck does not undo a later event", async () => {
  const world = new World();
  world.gossip("failed");
  await world.clock.pass(2_000);
  world.responding.add("a");
  const rechecking = world.pool.recheck(world.pool.members()[1]!);
  world.gossip("leave");
  await rechecking;
  expect(world.events).toEqual(["failed failed", "leave left"]);
});

test("a mass death does not crowd out a member that has acked", async () => {
  const world = new World([], 4_000);
  world.responding.add("a");
  world.gossip("failed");
  await world.clock.pass(1_900);
  for (let at = 0; at < 600; at += 1) world.gossip("failed", `dead-${at}`);
  await world.clock.pass(20_000);
  expect(world.statusOf("a")).toBe("alive");
});
