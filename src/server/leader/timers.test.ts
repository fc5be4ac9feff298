import { describe, expect, test } from "bun:test";
import { silentLog } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { createLockDelays } from "../locks/lock-delays.ts";
import { createSessionTimers } from "../sessions/session-timers.ts";
import { createTombstoneGc } from "./tombstone-gc.ts";

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe("lock delays", () => {
  test("expire, and a later delay replaces an earlier one", () => {
    const clock = new ManualClock();
    const delays = createLockDelays(clock);
    expect(delays.remainingMs("k")).toBe(0);
    delays.start("k", 15e9);
    clock.advance(10_000);
    expect(delays.remainingMs("k")).toBe(5_000);
    delays.start("k", 15e9);
    clock.advance(5_000);
    expect(delays.remainingMs("k")).toBe(10_000);
    clock.advance(10_000);
    expect(delays.remainingMs("k")).toBe(0);
  });
});

describe("session TTL timers", () => {
  function sessionTimers(fail = 0): {
    readonly clock: ManualClock;
    readonly expired: string[];
    readonly timers: ReturnType<typeof createSessionTimers>;
  } {
    const clock = new ManualClock();
    const expired: string[] = [];
    let failures = fail;
    const expire = async (id: string): Promise<void> => {
      expired.push(id);
      if (failures > 0) {
        failures -= 1;
        throw new Error("no leader");
      }
    };
    return { clock, expired, timers: createSessionTimers({ clock, log: silentLog, expire }) };
  }

  test("let a held renewal go first, even if the read lease has returned", async () => {
    const clock = new ManualClock();
    const round = Promise.withResolvers<void>();
    const expired: string[] = [];
    const timers = createSessionTimers({
      clock,
      log: silentLog,
      consensus: { status: () => ({ isCutOff: false, leaseMs: 700 }), verifyLeader: () => round.promise },
      expire: (id) => void expired.push(id),
    });
    for (const id of ["abandoned", "renewed"]) timers.renew(id, 10_000);

    void round.promise.then(() => timers.renew("renewed", 10_000));
    clock.advance(20_000);
    round.resolve();
    await turn();
    clock.advance(0);
    await turn();

    expect(expired).toEqual(["abandoned"]);
  });

  test("start over if they end while the leader is cut off", async () => {
    const clock = new ManualClock();
    const expiriesMs: number[] = [];
    const startMs = clock.monotonicMs();
    const elapsedMs = (): number => clock.monotonicMs() - startMs;
    createSessionTimers({
      clock,
      log: silentLog,
      consensus: {
        status: () => ({ isCutOff: elapsedMs() < 21_000 }),
        verifyLeader: () => Promise.resolve(),
      },
      expire: () => void expiriesMs.push(elapsedMs()),
    }).renew("a", 10_000);

    for (const stepMs of [20_000, 0, 20_000, 0]) {
      clock.advance(stepMs);
      await turn();
    }

    expect(expiriesMs).toEqual([40_000]);
  });

  test("last twice the TTL from the last renewal", async () => {
    const { clock, expired, timers } = sessionTimers();
    timers.renew("a", 10_000);
    clock.advance(19_999);
    timers.renew("A", 10_000);
    clock.advance(19_999);
    expect(expired).toEqual([]);
    clock.advance(1);
    await turn();
    expect(expired).toEqual(["a"]);
    expect(timers.count()).toBe(0);
  });

  test("start with leadership, for sessions with a TTL, and stop with it", () => {
    const { clock, expired, timers } = sessionTimers();
    timers.startAll([
      { ID: "a", TTL: "15s" },
      { ID: "b", TTL: "" },
      { ID: "c", TTL: "0s" },
      { ID: "d", TTL: "20s" },
    ]);
    expect(timers.count()).toBe(2);
    timers.forget("a");
    clock.advance(30_000);
    timers.stopAll();
    clock.advance(60_000);
    expect(expired).toEqual([]);
    expect(timers.count()).toBe(0);
  });

  test("retry a failed expiry indefinitely", async () => {
    const { clock, expired, timers } = sessionTimers(20);
    timers.renew("a", 10_000);
    clock.advance(20_000);
    await turn();
    const waits = [10_000, 20_000, 40_000, ...Array.from({ length: 17 }, () => 60_000)];
    for (const [at, waitMs] of waits.entries()) {
      expect(expired).toHaveLength(at + 1);
      expect(timers.count()).toBe(1);
      clock.advance(waitMs);
      await turn();
    }
    expect(expired).toHaveLength(21);
    expect(timers.count()).toBe(0);
  });

  test("stop retrying once the session is renewed", async () => {
    const { clock, expired, timers } = sessionTimers(1);
    timers.renew("a", 10_000);
    clock.advance(20_000);
    timers.renew("a", 10_000);
    await turn();
    clock.advance(10_000);
    await turn();
    expect(expired).toEqual(["a"]);
    expect(timers.count()).toBe(1);
  });
});

test("tombstones are reaped a quarter of an hour later, in batches", () => {
  const clock = new ManualClock();
  const reaped: number[] = [];
  const gc = createTombstoneGc({ clock, reap: (index) => reaped.push(index) });
  gc.hint(5);
  clock.advance(10_000);
  gc.hint(7);
  gc.hint(6);
  clock.advance(15 * 60_000);
  expect(reaped).toEqual([]);
  clock.advance(30_000);
  expect(reaped).toEqual([7]);
  gc.hint(9);
  gc.stop();
  clock.advance(60 * 60_000);
  expect(reaped).toEqual([7]);
});
