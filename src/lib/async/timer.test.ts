import { expect, test } from "bun:test";
import { ManualClock } from "../testing/manual-clock.ts";
import { Timer, timerMsMax, type TimerHost } from "./timer.ts";

/** Starts a timer on a host that, like the real ones, fires at once for a delay beyond 31 bits. */
function start(delayMs: number) {
  const clock = new ManualClock();
  const state = { calls: 0, holdsProcess: false };
  const host: TimerHost = {
    setTimeout: (fn, ms) => {
      state.holdsProcess = true;
      return Object.assign(clock.after(ms < 2 ** 31 ? ms : 1, fn), {
        ref: () => void (state.holdsProcess = true),
        unref: () => void (state.holdsProcess = false),
      });
    },
    clearTimeout: (handle) => (handle as Disposable)[Symbol.dispose](),
  };
  return { clock, state, timer: new Timer(host, delayMs, () => void (state.calls += 1)) };
}

test.each([5, 2 ** 31 - 1, 2 ** 31, 2 ** 32 + 5, 2 ** 40])("fires once, after exactly %d ms", (delayMs) => {
  const { clock, state } = start(delayMs);

  clock.advance(delayMs - 1);
  expect(state).toEqual({ calls: 0, holdsProcess: true });
  clock.advance(1);
  expect(state.calls).toBe(1);
  clock.advance(delayMs);
  expect(state.calls).toBe(1);
});

test("can be cancelled in a later step", () => {
  const { clock, state, timer } = start(2 * timerMsMax);

  clock.advance(timerMsMax + 1);
  timer[Symbol.dispose]();
  clock.advance(2 * timerMsMax);
  expect(state.calls).toBe(0);
});

test("an endless timer never fires, and stays detached until it is attached", () => {
  const { clock, state, timer } = start(Infinity);

  timer.setDetached(true);
  clock.advance(3 * timerMsMax);
  expect(state).toEqual({ calls: 0, holdsProcess: false });

  timer.setDetached(false);
  expect(state.holdsProcess).toBe(true);
});

test("detaches a numeric handle through Deno", () => {
  const held = new Set([7]);
  const Deno = { refTimer: (id: number) => held.add(id), unrefTimer: (id: number) => held.delete(id) };

  new Timer({ setTimeout: () => 7, clearTimeout: () => {}, Deno }, 1, () => {}).setDetached(true);
  expect(held.size).toBe(0);
});
