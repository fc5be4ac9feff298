import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import { pause } from "../../lib/async/pause.ts";
import { monotonicMs, type BaseClock } from "../../lib/clock.ts";
import { messageOf } from "../../lib/errors.ts";
import { FakeAgent } from "../testing/fake-agent.ts";
import { kvPut } from "../kv/kv.ts";
import { keyLock } from "./key-lock.ts";
import { semaphoreSlot } from "./semaphore.ts";
import { RenewedSession } from "../sessions/session.ts";
import { keyLockFlags, type LockOptions, type SharedLock } from "./shared-lock.ts";
import { semaphoreFlags } from "../../domain/well-known-names.ts";

const never = new AbortController().signal;
const always = { kind: "always" } as const;

class World {
  readonly clock = new ManualClock();
  readonly agent = new FakeAgent(this.clock);

  options(changes: Partial<LockOptions> = {}): LockOptions {
    return {
      client: this.agent.client(),
      clock: this.clock,
      sessionName: "test",
      tryMs: undefined,
      monitorRetryCount: 0,
      ...changes,
    };
  }
  lock(changes: Partial<LockOptions> = {}): SharedLock {
    return keyLock("p/.lock", this.options(changes));
  }
  semaphore(limit = 2, changes: Partial<LockOptions> = {}): SharedLock {
    return semaphoreSlot({ prefix: "p", limit }, this.options(changes));
  }
  /** Ends the semaphore's session of that age, with a lock delay on its contender key. */
  lose(position: number): void {
    const id = [...this.agent.sessions.keys()][position] ?? "";
    this.agent.delayedKeys.add(`p/${id}`);
    this.agent.endSession(id);
  }
  /** The only session. */
  session(): string {
    return [...this.agent.sessions.keys()].join(",");
  }
}

/** Returns a promise's current state. */
async function stateOf(work: Promise<unknown>): Promise<unknown> {
  const pending = Symbol("pending");
  await settled();
  const now = await Promise.race([work, Promise.resolve(pending)]);
  return now === pending ? "pending" : now;
}

async function held(lock: SharedLock): Promise<AbortSignal> {
  const lost = await lock.acquire(never);
  if (lost === undefined) throw new Error("the lock was not given");
  return lost;
}

function problem(work: Promise<unknown>): Promise<string> {
  return work.then(
    () => "none",
    (error: unknown) => messageOf(error),
  );
}

describe("a lock", () => {
  test("holds its key with a session of 15 s and the flags of a lock, and leaves nothing", async () => {
    const world = new World();
    const { agent } = world;
    const lock = world.lock();
    const lost = await held(lock);
    const [session] = [...agent.sessions];
    expect(session?.[1]).toEqual({ name: "test", ttl: "15s", deletes: false });
    expect(agent.entries.get("p/.lock")).toMatchObject({ Flags: keyLockFlags, Session: session?.[0] });
    expect(lost.aborted).toBe(false);
    await lock.release();
    expect(agent.sessions.size).toBe(0);
    expect(await lock.destroy()).toBe("removed");
    expect(agent.entries.size).toBe(0);
  });

  test("waits for the holder and acquires once released", async () => {
    const world = new World();
    const [first, second] = [world.lock(), world.lock()];
    await held(first);
    const waiting = second.acquire(never);
    expect(await stateOf(waiting)).toBe("pending");
    await first.release();
    expect(await first.destroy()).toBe("in-use");
    expect(await waiting).toBeInstanceOf(AbortSignal);
  });

  test("times out and destroys its session", async () => {
    const world = new World();
    await held(world.lock());
    const waiting = world.lock({ tryMs: 700 }).acquire(never);
    await settled();
    await world.clock.pass(699);
    expect(await stateOf(waiting)).toBe("pending");
    await world.clock.pass(2);
    expect(await waiting).toBeUndefined();
    expect(world.agent.sessions.size).toBe(1);
  });

  test("can be cancelled during a blocking query", async () => {
    const world = new World();
    await held(world.lock());
    const stop = new AbortController();
    const waiting = world.lock().acquire(stop.signal);
    await settled();
    stop.abort();
    expect(await waiting).toBeUndefined();
    expect(world.agent.sessions.size).toBe(1);
  });

  test("waits out a lock delay", async () => {
    const world = new World();
    world.agent.lockDelay = true;
    const waiting = world.lock().acquire(never);
    await world.clock.pass(15_000);
    expect(await stateOf(waiting)).toBe("pending");
    world.agent.lockDelay = false;
    await world.clock.pass(2_000);
    expect(await waiting).toBeInstanceOf(AbortSignal);
  });

  test("is lost when its session ends", async () => {
    const world = new World();
    const lost = await held(world.lock());
    world.agent.endSession(world.session());
    await settled();
    expect(lost.aborted).toBe(true);
  });

  test("is lost when the agent is gone for longer than the retries last", async () => {
    const world = new World();
    const lost = await held(world.lock({ monitorRetryCount: 2 }));
    await settled();
    world.agent.fault = "no-leader";
    world.agent.wake();
    await world.clock.pass(1_000);
    world.agent.fault = "none";
    await world.clock.pass(1_000);
    // A successful read reset the retry count.
    world.agent.fault = "refused";
    world.agent.wake();
    await world.clock.pass(1_999);
    expect(lost.aborted).toBe(false);
    await world.clock.pass(1);
    expect(lost.aborted).toBe(true);
  });

  test("names the flags that another program's key lacks", async () => {
    const world = new World();
    await kvPut(world.agent.client(), {
      key: "p/.lock",
      value: new Uint8Array(0),
      flags: 0n,
      condition: always,
    });
    expect(await problem(world.lock().acquire(never))).toContain("0, and a lock needs 3304740253564472344");
    expect(await problem(world.semaphore().acquire(never))).toContain("needs 16210313421097356768");
  });

  test("rejects a key with other flags", async () => {
    const world = new World();
    await held(world.semaphore());
    expect(await problem(world.lock().acquire(never))).toBe("Existing key does not match lock use");
    expect(await problem(world.lock().destroy())).toBe("Existing key does not match lock use");
    expect(await problem(world.lock().release())).toBe("Lock not held");
    expect(world.agent.sessions.size).toBe(1);
  });

  test("names the failed step", async () => {
    const world = new World();
    const lock = world.lock();
    await held(lock);
    world.agent.fault = "no-leader";
    const reason = "Unexpected response code: 500 (No cluster leader)";
    expect(await problem(world.lock().acquire(never))).toBe(`failed to create session: ${reason}`);
    expect(await problem(lock.release())).toBe(`failed to release lock: ${reason}`);
    expect(await problem(lock.destroy())).toBe(`failed to read lock: ${reason}`);
  });
});

describe("a semaphore", () => {
  test("keeps a list of holders, and a key for each", async () => {
    const world = new World();
    const [a, b, c] = [world.semaphore(), world.semaphore(), world.semaphore()];
    await held(a);
    await held(b);
    const waiting = c.acquire(never);
    expect(await stateOf(waiting)).toBe("pending");
    const list = world.agent.entries.get("p/.lock");
    const [s1 = "", s2 = ""] = [...world.agent.sessions.keys()];
    expect(list).toMatchObject({ Flags: semaphoreFlags });
    expect(atob(list?.Value ?? "")).toBe(`{"Limit":2,"Holders":{"${s1}":true,"${s2}":true}}`);
    expect([...world.agent.entries.keys()].length).toBe(4);
    await a.release();
    expect(await waiting).toBeInstanceOf(AbortSignal);
    await b.release();
    expect(await b.destroy()).toBe("in-use");
    await c.release();
    expect(await c.destroy()).toBe("removed");
    expect(world.agent.entries.size).toBe(0);
  });

  test.each(["p/", "p//", "./p", "p/.", "q/../p"])(
    "shares the slots of p under the prefix %s",
    async (prefix) => {
      const world = new World();
      const [a, b] = [semaphoreSlot({ prefix, limit: 1 }, world.options()), world.semaphore(1)];
      expect(await stateOf(a.acquire(never))).toBeInstanceOf(AbortSignal);
      const waiting = b.acquire(never);
      expect(await stateOf(waiting)).toBe("pending");
      await a.release();
      expect(await waiting).toBeInstanceOf(AbortSignal);
    },
  );

  test("does not count a holder whose session has ended", async () => {
    const world = new World();
    const [a, b] = [world.semaphore(1), world.semaphore(1)];
    const lost = await held(a);
    const waiting = b.acquire(never);
    expect(await stateOf(waiting)).toBe("pending");
    world.agent.endSession([...world.agent.sessions.keys()][0] ?? "");
    expect(await waiting).toBeInstanceOf(AbortSignal);
    expect(lost.aborted).toBe(true);
  });

  test("keeps a lost holder's slot for its lock delay, while the other slots change hands at once", async () => {
    const world = new World();
    const [a, b, c, d] = [world.semaphore(), world.semaphore(), world.semaphore(), world.semaphore()];
    const lost = await held(a);
    await held(b);
    world.lose(0);
    const third = c.acquire(never);
    await world.clock.pass(3_500);
    expect([lost.aborted, await stateOf(third)]).toEqual([true, "pending"]);
    await b.release();
    expect(await stateOf(third)).toBeInstanceOf(AbortSignal);

    const fourth = d.acquire(never);
    await world.clock.pass(3_500);
    expect(await stateOf(fourth)).toBe("pending");
    world.agent.delayedKeys.clear();
    await world.clock.pass(1_000);
    expect(await stateOf(fourth)).toBeInstanceOf(AbortSignal);
    expect(world.agent.entries.size).toBe(3);
  });

  test("tests a lock delay once a second, however often the keys change", async () => {
    const world = new World();
    await held(world.semaphore(1));
    const probe = `PUT /v1/kv/p/${world.session()}?`;
    world.lose(0);
    world.agent.requests.length = 0;
    void world.semaphore(1).acquire(never);
    for (let count = 0; count < 25; count += 1) {
      await kvPut(world.agent.client(), {
        key: "p/other",
        value: new Uint8Array(0),
        flags: 0n,
        condition: always,
      });
      await world.clock.pass(100);
    }
    expect(world.agent.requests.filter((line) => line.startsWith(probe))).toHaveLength(3);
  });

  test.each([
    ["in force", "in-use"],
    ["over", "removed"],
  ] as const)(
    "with a lost holder whose lock delay is %s, the last one finds it %s",
    async (delay, outcome) => {
      const world = new World();
      const last = world.semaphore();
      await held(world.semaphore());
      await held(last);
      world.lose(0);
      if (delay === "over") world.agent.delayedKeys.clear();
      await last.release();
      expect(await last.destroy()).toBe(outcome);
    },
  );

  test("a lost holder that has stopped frees its slot at once", async () => {
    const world = new World();
    const first = world.semaphore(1);
    await held(first);
    world.lose(0);
    const waiting = world.semaphore(1).acquire(never);
    expect(await stateOf(waiting)).toBe("pending");
    await first.release();
    expect(await stateOf(waiting)).toBeInstanceOf(AbortSignal);
  });

  test("a waiter whose session ends waits on, although its own key has a lock delay", async () => {
    const world = new World();
    const first = world.semaphore(1);
    await held(first);
    const waiting = world.semaphore(1).acquire(never);
    await settled();
    world.lose(1);
    await world.clock.pass(10_000);
    await first.release();
    expect(await stateOf(waiting)).toBeInstanceOf(AbortSignal);
  });

  test("touches no key for a holder that is no session", async () => {
    const world = new World();
    const value = new TextEncoder().encode('{"Limit":1,"Holders":{"../a":true}}');
    for (const key of ["a", "p/.lock"]) {
      await kvPut(world.agent.client(), { key, value, flags: semaphoreFlags, condition: always });
    }
    await held(world.semaphore(1));
    expect(world.agent.entries.has("a")).toBe(true);
  });

  test.each([
    [{ ttl: "10s" }, undefined],
    [{ ttl: "40s" }, "40s"],
    [{ ttl: "40s", lockDelay: "0s" }, "0s"],
  ])("with %j, the lock delay is %s", async (options, lockDelay) => {
    const world = new World();
    await held(world.semaphore(1, options));
    expect(world.agent.sessions.get(world.session())?.lockDelay).toBe(lockDelay);
  });

  test("rejects a conflicting limit", async () => {
    const world = new World();
    await held(world.semaphore(2));
    expect(await problem(world.semaphore(3).acquire(never))).toBe(
      "semaphore limit conflict (lock: 2, local: 3)",
    );
    expect(() => world.semaphore(0)).toThrow("semaphore limit must be positive");
    expect(() => semaphoreSlot({ prefix: "", limit: 1 }, world.options())).toThrow("missing prefix");
  });

  test("never exceeds the limit under any response order", async () => {
    await fc.assert(
      fc.property(fc.scheduler(), fc.integer({ min: 1, max: 3 }), async (scheduler, limit) => {
        const world = new World();
        world.agent.deliver = (reply) => scheduler.schedule(Promise.resolve(reply));
        let inside = 0;
        let insideMax = 0;
        const work = Array.from({ length: 5 }, async () => {
          const semaphore = world.semaphore(limit);
          await held(semaphore);
          inside += 1;
          insideMax = Math.max(insideMax, inside);
          await scheduler.schedule(Promise.resolve());
          inside -= 1;
          await semaphore.release();
        });
        await scheduler.waitFor(Promise.all(work));
        expect(insideMax).toBeLessThanOrEqual(limit);
        expect([...world.agent.entries.keys()]).toEqual(["p/.lock"]);
      }),
      { numRuns: 25 },
    );
  });
});

describe("in an outage", () => {
  const outages = { stopMs: 0, releaseMs: 15_000, hasFailover: false, retryMs: () => 500 };
  const patient = { outages, monitorRetryCount: undefined };

  async function outage(world: World, durationMs: number): Promise<void> {
    world.agent.fault = "refused";
    world.agent.wake();
    await world.clock.pass(durationMs);
    world.agent.fault = "none";
  }

  test.each([
    [{}, 15_000, true],
    [{ ttl: "60s" }, 15_000, true],
    [{ ttl: "10s", lockDelay: "60s" }, 10_001, true],
    [{ ttl: "10m", lockDelay: "5m" }, 60_000, true],
    [{ ttl: "60s", lockDelay: "6s" }, 6_000, true],
    [{ ttl: "60s", lockDelay: "0s" }, 60_000, false],
    [{ outages: { ...outages, stopMs: 5_000 } }, 10_000, true],
    [{ outages: { ...outages, hasFailover: true } }, 15_000, false],
  ])("a holder with %j gives up within %d ms of a hang", async (options, boundMs, hasChecks) => {
    const world = new World();
    const lost = await held(world.lock({ ...patient, ...options }));
    expect(world.agent.uncheckedSessions.has(world.session())).toBe(!hasChecks);
    world.agent.fault = "hangs";
    await world.clock.pass(boundMs / 2);
    expect(lost.aborted).toBe(false);
    await world.clock.pass(boundMs / 2 - 1);
    expect(lost.aborted).toBe(true);
  });

  test("a semaphore's session has no node checks, since Consul's clients ignore the lock delay of its slot", async () => {
    const world = new World();
    await held(world.semaphore(2, patient));
    expect([...world.agent.uncheckedSessions]).toEqual([world.session()]);
  });

  test("the safe time counts from when a renewal was sent", async () => {
    const world = new World();
    const lost = await held(world.lock(patient));
    world.agent.deliver = (reply) => pause(world.clock, 3_000).then(() => reply);
    // The renewal is sent at 3.5 s.
    await world.clock.pass(6_500);
    world.agent.fault = "hangs";
    await world.clock.pass(10_999);
    expect(lost.aborted).toBe(false);
    await world.clock.pass(1);
    expect(lost.aborted).toBe(true);
  });

  test("a paused holder notices its loss before any timer runs", async () => {
    const world = new World();
    let pausedMs = 0;
    const { clock } = world;
    const paused: BaseClock = {
      monotonicMs: () => monotonicMs(clock.monotonicMs() + pausedMs),
      wallMs: () => clock.wallMs(),
      after: (delayMs, fn) => clock.after(delayMs, fn),
    };
    const lock = world.lock({ ...patient, clock: paused });
    const lost = await held(lock);
    pausedMs = 14_000;
    lock.checkDeadline();
    expect(lost.aborted).toBe(true);
  });

  test("a holder outlasts 10 s, whenever they begin", async () => {
    const world = new World();
    const lost = await held(world.lock(patient));
    for (const calmMs of [0, 1_000, 3_400, 3_500, 7_000]) {
      await world.clock.pass(calmMs);
      await outage(world, 10_000);
      await world.clock.pass(500);
    }
    expect(lost.aborted).toBe(false);
  });

  test("a lost lock is not renewed", async () => {
    const world = new World();
    await held(world.lock(patient));
    await outage(world, 14_000);
    world.agent.requests.length = 0;
    await world.clock.pass(60_000);
    expect(world.agent.requests).toEqual([]);
  });

  test.each(["lock", "semaphore"])(
    "a waiter for a %s keeps waiting, even if its session ends",
    async (kind) => {
      const world = new World();
      const open = (): SharedLock => (kind === "lock" ? world.lock(patient) : world.semaphore(1, patient));
      const first = open();
      await held(first);
      const waiting = open().acquire(never);
      await settled();
      world.agent.endSession([...world.agent.sessions.keys()][1] ?? "");
      await outage(world, 5_000);
      expect(await stateOf(waiting)).toBe("pending");
      await first.release();
      await world.clock.pass(4_000);
      expect((await waiting)?.aborted).toBe(false);
    },
  );

  test("a release that the outage outlasts frees the lock afterwards, without a lock delay", async () => {
    const world = new World();
    const lock = world.lock({ ...patient, outages: { ...outages, backgroundClock: world.clock } });
    await held(lock);
    world.agent.fault = "refused";
    const releasing = problem(lock.release());
    await outage(world, 40_000);
    expect(await releasing).toStartWith("failed to release lock");
    world.agent.requests.length = 0;
    await world.clock.pass(60_000);
    expect(world.agent.requests).toEqual([
      expect.stringContaining("release="),
      expect.stringContaining("/destroy/"),
    ]);
  });

  describe("before the first session", () => {
    const waiting = { ...patient, outages: { ...outages, waitsFromStart: () => true } };

    test("a waiter outlasts an election", async () => {
      const world = new World();
      world.agent.fault = "no-leader";
      const acquiring = world.lock(waiting).acquire(never);
      await world.clock.pass(20_000);
      world.agent.fault = "none";
      await world.clock.pass(500);
      expect(await stateOf(acquiring)).toBeInstanceOf(AbortSignal);
    });

    test.each([
      [waiting, 5_000],
      [patient, 0],
    ])("a waiter reports the outage when its time is over (%#)", async (options, afterMs) => {
      const world = new World();
      world.agent.fault = "no-leader";
      const startMs = world.clock.monotonicMs();
      const failing = problem(world.lock({ ...options, tryMs: 5_000 }).acquire(never));
      const failed = failing.then(() => world.clock.monotonicMs() - startMs);
      await settled();
      await world.clock.pass(6_000);
      expect([await failed, await failing]).toEqual([afterMs, expect.stringContaining("No cluster leader")]);
    });
  });

  test("a waiter finds that it has the last slot, although the response was lost", async () => {
    const world = new World();
    world.agent.deliver = (reply) => {
      if (world.agent.requests.at(-1)?.includes("cas=") !== true) return Promise.resolve(reply);
      return new Promise(() => undefined);
    };
    const acquiring = world.semaphore(1, patient).acquire(never);
    await world.clock.pass(30_000);
    expect(await stateOf(acquiring)).toBeInstanceOf(AbortSignal);
  });

  test("a release is retried", async () => {
    const world = new World();
    const lock = world.lock(patient);
    await held(lock);
    world.agent.fault = "refused";
    const releasing = lock.release();
    await outage(world, 5_000);
    await world.clock.pass(500);
    await releasing;
    expect(world.agent.entries.get("p/.lock")?.Session).toBeUndefined();
    expect(world.agent.sessions.size).toBe(0);
  });
});

test("a lock that the winner of a race has already released is taken at once", async () => {
  const world = new World();
  // To the loser, that looks like a lock delay.
  world.agent.lockDelay = true;
  const waiting = world.lock().acquire(never);
  await settled();
  world.agent.lockDelay = false;
  await world.clock.pass(25);
  expect(await stateOf(waiting)).toBeInstanceOf(AbortSignal);
});

describe("a renewed session", () => {
  test("is renewed twice in each TTL, twice a second when that fails, and destroyed at the end", async () => {
    const world = new World();
    const { agent, clock } = world;
    const session = await RenewedSession.open(world.options(), { name: "n", ttl: "10s" });
    const renewals = (): number => agent.requests.filter((line) => line.includes("/renew/")).length;
    await clock.pass(5_000);
    expect(renewals()).toBe(1);
    agent.fault = "refused";
    await clock.pass(5_000);
    await clock.pass(3_000);
    expect(renewals()).toBe(8);
    agent.fault = "none";
    await clock.pass(500);
    await clock.pass(4_999);
    expect(renewals()).toBe(9);
    await session.end();
    expect(agent.sessions.size).toBe(0);
    expect(session.gone.aborted).toBe(false);
  });

  test("detects that the agent ended it", async () => {
    const world = new World();
    const session = await RenewedSession.open(world.options(), { name: "n", ttl: "10s" });
    world.agent.sessions.clear();
    await world.clock.pass(5_000);
    expect(session.gone.aborted).toBe(true);
    await session.end();
    expect(world.agent.requests.some((line) => line.includes("/destroy/"))).toBe(false);
  });

  test("counts as expired after a TTL in which the agent hangs", async () => {
    const world = new World();
    const lock = world.lock();
    const lost = await held(lock);
    await world.clock.pass(7_500);
    world.agent.fault = "hangs";
    await world.clock.pass(14_999);
    expect(lost.aborted).toBe(false);
    await world.clock.pass(1);
    expect(lost.aborted).toBe(true);
  });

  test("ends also when the agent does not answer", async () => {
    const world = new World();
    const session = await RenewedSession.open(world.options(), { name: "n", ttl: "10s" });
    world.agent.deliver = () => new Promise(() => undefined);
    const ending = session.end();
    await world.clock.pass(4_999);
    expect(await stateOf(ending)).toBe("pending");
    await world.clock.pass(1);
    expect(await stateOf(ending)).toBeUndefined();
  });

  test("ends also when the agent cannot be reached", async () => {
    const world = new World();
    const session = await RenewedSession.open(world.options(), { name: "n", ttl: "10s" });
    world.agent.fault = "refused";
    await session.end();
    expect(world.agent.sessions.size).toBe(1);
  });
});
