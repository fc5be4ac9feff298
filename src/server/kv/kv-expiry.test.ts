import { rejection } from "../../lib/testing/rejection.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { describe, expect, test } from "bun:test";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { every, pause } from "../../lib/async/pause.ts";
import { silentLog } from "../../lib/log.ts";
import type { Member } from "../../ports/members.ts";
import { kvGet } from "../../state/kv/kv.ts";
import { StateStore } from "../../state/store/store.ts";
import { encodeMsgpack } from "../../wire/schema/codec.ts";
import { kvsApply, kvsGet } from "../../wire/rpc/methods.ts";
import { DirEntry, KeyRequest, KVSRequest, type KvOp } from "../../wire/kv/structs.ts";
import { clockSteps } from "../leader/clock-steps.ts";
import { KvExpiry, removeExpired } from "./kv-expiry.ts";
import { kvEndpoints } from "./kv.ts";
import { Server } from "../server.ts";
import { InstantConsensus, testContext, testPool, gated } from "../testing/kit.ts";
import { ServerReport, SurveyedServer } from "../../wire/structs/quorum.ts";
import { kvHistoryLog, kvs } from "../../state/kv/tables.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import type { Job } from "../../lib/scheduling/slicer.ts";
import { fillProposals } from "../../lib/testing/backlog.ts";

const second = 1e9;
const large = "v".repeat(10_000);
const startMs = 1_800_000_000_000;

class World {
  readonly clock = new ManualClock(startMs - 1_000);
  readonly store = new StateStore();
  readonly fsm = stateMachine(this.store);
  readonly consensus = new InstantConsensus(this.fsm);
  readonly context: ReturnType<typeof testContext>;
  readonly server: Server;
  readonly expiry: KvExpiry;
  failures = 0;
  /** Delays or fails a proposal. */
  before: (() => Promise<void>) | undefined;

  constructor(members: readonly Member[] = testPool.members()) {
    const pool = { ...testPool, members: () => members };
    this.context = gated({ ...testContext(this.store, this.consensus), clock: this.clock, pool });
    const apply = this.consensus.propose.bind(this.consensus);
    const propose = (command: Uint8Array) => this.before?.().then(() => apply(command)) ?? apply(command);
    this.consensus.propose = this.context.writeWaits.measure({ propose }, this.clock);
    this.server = new Server(this.context, [...kvEndpoints]);
    this.expiry = new KvExpiry({
      clock: this.clock,
      expiryClock: this.context.expiryClock,
      writeWaits: this.context.writeWaits,
      pendingWrites: this.context.pendingWrites,
      store: this.store,
      log: silentLog,
      remove: (entry) => {
        if (this.failures <= 0) return removeExpired(this.context, entry);
        this.failures -= 1;
        return Promise.reject(new Error("no quorum"));
      },
    });
    this.expiry.start();
  }

  put(
    key: string,
    ttlNs: number,
    { value = "v", op = "set" as KvOp, job = undefined as Job | undefined } = {},
  ): Promise<unknown> {
    const DirEnt = DirEntry.make({ Key: utf8ByteString(key), Value: new TextEncoder().encode(value) });
    return this.server.call(
      { ...kvsApply, ...(job && { job }) },
      KVSRequest.make({ Datacenter: "dc1", Op: op, DirEnt, TTL: ttlNs }),
    );
  }

  has(key: string): boolean {
    return kvGet(this.store, utf8ByteString(key)).entry !== undefined;
  }
}

describe("a key with a TTL", () => {
  test("gets the grace period if its renewal has waited for a long command", async () => {
    const world = new World();
    const { clock } = world;
    await world.put("a", 3 * second);
    const applied = Promise.withResolvers<void>();
    world.before = () => applied.promise;
    await clock.pass(1000);
    const renewal = world.put("a", 3 * second);
    await clock.pass(0);
    await clock.pass(8000);
    applied.resolve();
    await renewal;
    await clock.pass(0);
    await clock.pass(12_999);
    expect(world.has("a")).toBe(true);
    await clock.pass(1);
    expect(world.has("a")).toBe(false);
  });

  test.each([100, 450, 800, 1_900])("loses none of its 500 ms to a wait of %d ms", async (waitMs) => {
    for (const written of ["a", "other"]) {
      const world = new World();
      const { clock } = world;
      await world.put("a", second / 2);
      world.before = () => pause(clock, waitMs);
      const writing = world.put(written, second / 2);
      await clock.pass(0);
      await clock.pass(waitMs);
      await writing;
      world.before = undefined;
      await world.put("later", second);
      await clock.pass(499);
      expect(world.has("a")).toBe(true);
      await clock.pass(1);
      expect([world.has("a"), world.has("later")]).toEqual([false, true]);
      await clock.pass(500);
      expect(world.has("later")).toBe(false);
    }
  });

  test.each([2_900, 60_000])("keeps its time left while writes fail for %d ms", async (failingMs) => {
    const world = new World();
    await world.put("a", 3 * second);
    world.before = () => Promise.reject(new Error("no space left on device"));
    expect(await rejection(world.put("a", 3 * second))).toThrow("no space");
    await world.clock.pass(failingMs);
    world.before = undefined;
    await world.clock.pass(12_999);
    expect(world.has("a")).toBe(true);
    await world.clock.pass(1_001);
    expect(world.has("a")).toBe(false);
  });

  test("stays while its large value is refused for lack of space, and expires once abandoned", async () => {
    const world = new World();
    const put = () => world.put("a", 60 * second, { value: "v".repeat(2_000) });
    await put();
    Object.assign(world.consensus, { lacksRoom: () => true, isReserveSpent: () => true });
    for (let round = 0; round < 10; round += 1) {
      await world.clock.pass(50_000);
      for (const write of [put, put]) expect(await rejection(write())).toThrow("no space");
    }
    expect(world.has("a")).toBe(true);
    await world.clock.pass(80_000);
    expect(world.has("a")).toBe(false);
  });

  test("expires on time beside a key whose renewals are refused", async () => {
    const world = new World();
    const put = (key: string, ttlNs: number) => world.put(key, ttlNs, { value: "v".repeat(2_000) });
    await put("status", 2 * second);
    await put("cached", 5 * second);
    Object.assign(world.consensus, { lacksRoom: () => true, isReserveSpent: () => true });
    for (let round = 0; round < 5; round += 1) {
      expect(await rejection(put("status", 2 * second))).toThrow("no space");
      const contender = world.put("cached", 60 * second, { value: large, op: "cas" });
      expect(await rejection(contender)).toThrow("no space");
      await world.clock.pass(1_000);
    }
    expect([world.has("status"), world.has("cached")]).toEqual([true, false]);
  });

  test.each(["none", "an election"])("stays while its renewal waits for memory, after %s", async (outage) => {
    const world = new World();
    for (const key of ["a", "b"]) await world.put(key, 4 * second);
    if (outage !== "none") world.expiry.start();
    const created = kvs.get(world.store, "a")?.CreateIndex;
    const backlog = fillProposals(world.clock.slicer.startJob(""));
    const renewal = world.put("a", 4 * second, { value: large });
    await world.clock.pass(30_000);
    expect([world.has("a"), world.has("b")]).toEqual([true, false]);
    backlog[Symbol.dispose]();
    await renewal;
    await world.clock.pass(3_999);
    expect(kvs.get(world.store, "a")?.CreateIndex).toBe(created);
    await world.clock.pass(1);
    expect(world.has("a")).toBe(false);
  });

  test("is kept only by the writes that had arrived when it was due", async () => {
    const world = new World();
    const { slicer } = world.clock;
    await world.put("a", second);
    const [early, late] = ["10.0.0.1", "10.0.0.2"].map((address) => slicer.startJob(address));
    const backlog = fillProposals(early!);
    fillProposals(late!);
    const contender = world.put("a", second, { value: large, op: "cas", job: early });
    await world.clock.pass(2_000);
    void world.put("a", second, { value: large, op: "cas", job: late });
    backlog[Symbol.dispose]();
    expect(await contender).toBe(false);
    await world.clock.pass(1_000);
    expect(world.has("a")).toBe(false);
  });

  test("gets the TTL of a renewal that was dropped", async () => {
    const world = new World();
    await world.put("a", 4 * second);
    const job = world.clock.slicer.startJob("");
    job.sender = { signal: AbortSignal.abort() };
    fillProposals(job);
    const renewal = rejection(world.put("a", 4 * second, { value: large, job }));
    await world.clock.pass(world.context.settings.rpcHoldTimeoutMs + 13_000);
    expect(await renewal).toThrow("context canceled");
    expect(world.has("a")).toBe(true);
    await world.clock.pass(2_000);
    expect(world.has("a")).toBe(false);
  });

  test.each([60, 700, 3_000])("expires unless renewed while every write takes %d ms", async (waitMs) => {
    const world = new World();
    const { clock } = world;
    for (const key of ["renewed", "abandoned"]) await world.put(key, second / 2);
    const created = kvs.get(world.store, "renewed")?.CreateIndex;
    world.before = () => pause(clock, waitMs);
    using _load = every(clock, 50, () => void world.put("load", 0));
    const renew = (): void => void world.put("renewed", second / 2).then(() => clock.after(400, renew));
    renew();
    await clock.pass(0);
    await clock.pass(500 + 8 * waitMs);
    expect(world.has("abandoned")).toBe(false);
    await clock.pass(20_000);
    expect(kvs.get(world.store, "renewed")?.CreateIndex).toBe(created);
  });

  test("is deleted exactly at expiration and wakes blocking queries", async () => {
    const world = new World();
    await world.put("a", 5 * second);
    await world.put("b", 2 * second);
    await world.clock.pass(1999);
    expect([world.has("a"), world.has("b")]).toEqual([true, true]);
    const { index } = kvGet(world.store, utf8ByteString("b"));
    const request = KeyRequest.make({ Datacenter: "dc1", Key: utf8ByteString("b"), MinQueryIndex: index });
    const reading = world.server.call(kvsGet, request);
    await world.clock.pass(1);
    expect((await reading).Entries).toBeNull();
    await world.clock.pass(2999);
    expect(world.has("a")).toBe(true);
    await world.clock.pass(1);
    expect(world.has("a")).toBe(false);
    expect(kvs.scanIndex(world.store, "byExpiry").size).toBe(0);
  });

  test("is extended by a write with a TTL and made permanent by one without", async () => {
    const world = new World();
    await world.put("a", 2 * second);
    await world.put("b", 2 * second);
    await world.clock.pass(1000);
    await world.put("a", 2 * second);
    await world.put("b", 0);
    await world.clock.pass(1500);
    expect([world.has("a"), world.has("b")]).toEqual([true, true]);
    await world.clock.pass(60_000);
    expect([world.has("a"), world.has("b")]).toEqual([false, true]);
    expect(DirEntry.json(kvGet(world.store, utf8ByteString("b")).entry as DirEntry)).not.toContain(
      "ExpiresAt",
    );
  });

  test("reports its expiration time", async () => {
    const world = new World();
    await world.put("a", 1.5 * second);
    const shown = DirEntry.json(kvGet(world.store, utf8ByteString("a")).entry as DirEntry);
    expect(JSON.parse(shown)).toMatchObject({ ExpiresAt: "2027-01-15T08:00:01.5Z" });
  });

  test("is deleted by the next leader, also after a restore, once its holder had time to renew", async () => {
    const old = new World();
    old.expiry.stop();
    await old.put("a", 2 * second);
    await old.clock.pass(10_000);
    expect(old.has("a")).toBe(true);
    const { state } = await old.consensus.snapshot();
    const next = new World();
    next.expiry.stop();
    await next.consensus.restore(state);
    await next.clock.pass(10_000);
    expect(next.has("a")).toBe(true);
    next.expiry.start();
    await next.clock.pass(11_999);
    expect(next.has("a")).toBe(true);
    await next.clock.pass(1);
    expect(next.has("a")).toBe(false);
  });

  test("gets back the time that it had left before an outage, while newer keys expire on time", async () => {
    const world = new World();
    const ttls = { renewed: 6, short: 6, minute: 60, hour: 3_600, day: 86_400 };
    for (const [key, ttl] of Object.entries(ttls)) await world.put(key, ttl * second);
    world.expiry.stop();
    await world.clock.pass(7_200_000);
    world.expiry.start();
    await world.put("new", second);
    const left = async (afterMs: number): Promise<string> => {
      await world.clock.pass(afterMs);
      return kvs
        .all(world.store)
        .map(({ Key }) => Key)
        .join();
    };
    expect(await left(1_000)).toBe("day,hour,minute,renewed,short");
    await world.put("renewed", 100 * second);
    expect(await left(14_999)).toBe("day,hour,minute,renewed,short");
    world.failures = 1;
    expect(await left(1_001)).toBe("day,hour,minute,renewed");
    expect(await left(53_000)).toBe("day,hour,renewed");
    expect(await left(239_999)).toBe("day,hour");
    expect(await left(1)).toBe("day");
  });

  test("is retried if its deletion fails", async () => {
    const world = new World();
    world.failures = 2;
    await world.put("a", second);
    await world.clock.pass(2999);
    expect(world.has("a")).toBe(true);
    await world.clock.pass(1);
    expect(world.has("a")).toBe(false);
  });

  test("is deleted even if many expire together", async () => {
    const world = new World();
    for (let at = 0; at < 1000; at += 1) await world.put(`k${at}`, second);
    await world.clock.pass(1000);
    expect(kvs.scan(world.store).size).toBe(0);
  });

  test("is rejected in a cluster with a Consul server, unlike keys without a TTL", async () => {
    const [self] = testPool.members() as [Member];
    const { ft_proconsul: _, ...tags } = self.tags;
    const world = new World([self, { ...self, name: "consul-2", tags }]);
    expect(await rejection(world.put("a", second))).toThrow(
      "Keys with a TTL require all servers to run Proconsul: consul-2 does not",
    );
    expect(await world.put("a", 0)).toBe(true);
    // A server that has left does not count.
    expect(await new World([self, { ...self, tags, status: "left" }]).put("a", second)).toBe(true);
  });
});

test("a key without a TTL is encoded exactly as in Consul", () => {
  const text = (value: Uint8Array): string => new TextDecoder("latin1").decode(value);
  const entry = DirEntry.make({ Key: utf8ByteString("k") });
  expect(text(encodeMsgpack(DirEntry, entry))).not.toContain("ExpiresAt");
  expect(text(encodeMsgpack(KVSRequest, KVSRequest.make({ DirEnt: entry })))).not.toContain("TTL");
  expect(text(encodeMsgpack(DirEntry, { ...entry, ExpiresAt: 1 }))).toContain("ExpiresAt");
});

describe.each([8 * 3_600_000, -8 * 3_600_000])("after a clock step of %d ms", (stepMs) => {
  async function stepped(members?: readonly Member[]): Promise<World> {
    const world = new World(members);
    clockSteps(world.context, { log: silentLog, survey: async () => [] }).start();
    await world.put("short", 6 * second);
    await world.put("long", 600 * second);
    world.clock.stepWall(stepMs);
    await world.put("unnoticed", 6 * second);
    await world.clock.pass(3_000);
    await world.put("later", 3 * second);
    return world;
  }

  async function countsAfter(world: World, delaysMs: readonly number[]): Promise<number[]> {
    const counts: number[] = [];
    for (const delayMs of delaysMs) {
      await world.clock.pass(delayMs);
      counts.push(kvs.all(world.store).length);
    }
    return counts;
  }

  const shownLeftMs = ({ store, clock }: World): number =>
    (kvs.get(store, "long")?.ExpiresAt ?? 0) - clock.wallMs();

  test("keys keep their time left, and show it by the new clock", async () => {
    const world = await stepped();
    expect(shownLeftMs(world)).toBe(597_000);
    expect(await countsAfter(world, [2_999, 1, 593_999, 1])).toEqual([4, 1, 1, 0]);
  });

  test("keys keep their time left beside an older server, which gets no new command", async () => {
    const [self] = testPool.members() as [Member];
    const world = await stepped([self, { ...self, name: "old", tags: { ...self.tags, ft_proconsul: "7" } }]);
    expect(shownLeftMs(world)).toBe(597_000 - stepMs);
    expect(await countsAfter(world, [2_999, 1, 593_999, 1])).toEqual([4, 1, 1, 0]);
  });

  test("a new leader without the step gives keys their time left and the grace period", async () => {
    const world = await stepped();
    world.clock.stepWall(-stepMs);
    world.expiry.start();
    expect(await countsAfter(world, [12_999, 1])).toEqual([4, 1]);
    expect(shownLeftMs(world)).toBe(584_000);
  });

  test("of the leader alone, keys keep their expiry, and writes their time", async () => {
    const world = new World();
    const survey = async (): Promise<SurveyedServer[]> =>
      [stepMs, 0, 3].map((ClockOffsetMs) =>
        SurveyedServer.make({ Report: ServerReport.make({ ClockOffsetMs }) }),
      );
    clockSteps(world.context, { log: silentLog, survey }).start();
    await world.put("long", 600 * second);
    world.clock.stepWall(stepMs);
    await world.clock.pass(30_000);
    await world.put("short", second);
    expect(kvs.all(world.store).map(({ ExpiresAt }) => ExpiresAt - startMs)).toEqual([600_000, 31_000]);
    expect(kvHistoryLog.read(world.store).timeMs).toBe(startMs + 30_000);
  });
});
