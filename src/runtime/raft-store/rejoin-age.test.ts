import { expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { wallMs, type Clock } from "../../lib/clock.ts";
import { silentLog } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { overdueError, recordLastSeen, type BootTime } from "./rejoin-age.ts";
import { Scheduler } from "../../lib/scheduling/scheduler.ts";

const hourMs = 3_600_000;
const maxMs = 6 * hourMs;
const refusal =
  "refusing to rejoin cluster because server has been offline for more than the configured server_rejoin_age_max (6h0m0s)";

function temporary(): { readonly path: string; readonly file: string } & Disposable {
  const path = mkdtempSync(join(tmpdir(), "rejoin-"));
  const file = join(path, "server_metadata.json");
  return { path, file, [Symbol.dispose]: () => rmSync(path, { recursive: true }) };
}

/** Fake host with a settable wall clock. */
class Machine implements Clock {
  readonly slicer: Scheduler = new Scheduler(this);
  readonly #clock = new ManualClock();
  #setMs = 0;
  bootId = "first";
  readonly monotonicMs = (): ReturnType<Clock["monotonicMs"]> => this.#clock.monotonicMs();
  readonly wallMs = (): ReturnType<Clock["wallMs"]> => wallMs(this.#clock.wallMs() + this.#setMs);
  readonly after = (delayMs: number, fn: () => void): Disposable => this.#clock.after(delayMs, fn);
  readonly boot = (): BootTime => ({ id: this.bootId, seconds: Math.floor(this.monotonicMs() / 1000) });

  get timerCount(): number {
    return this.#clock.timerCount;
  }
  pass(ms: number): void {
    this.#clock.advance(ms);
  }
  setCalendar(byMs: number): void {
    this.#setMs += byMs;
  }
  check(folder: string): void {
    const error = overdueError(folder, { nowMs: this.wallMs(), maxMs }, this.boot());
    if (error !== undefined) throw error;
  }
}

test("a server that was offline for too long refuses to rejoin", () => {
  using folder = temporary();
  const machine = new Machine();
  machine.check(folder.path);
  {
    using _ = recordLastSeen(folder.path, { clock: machine, log: silentLog, boot: machine.boot });
    expect(JSON.parse(readFileSync(folder.file, "utf8"))).toMatchObject({
      last_seen_unix: Math.floor(machine.wallMs() / 1000),
    });
    machine.pass(hourMs / 2);
  }
  expect(machine.timerCount).toBe(0);
  machine.pass(maxMs - 1000);
  machine.check(folder.path);
  machine.pass(2000);
  expect(() => machine.check(folder.path)).toThrow(refusal);
  machine.bootId = "second";
  expect(() => machine.check(folder.path)).toThrow("move raft and server_metadata.json out of");
  writeFileSync(folder.file, "no JSON");
  machine.check(folder.path);
});

test.each([-10_000 * hourMs, 10_000 * hourMs])(
  "correcting a wall clock that was off by %d ms does not block a rejoin",
  async (wrongMs) => {
    using folder = temporary();
    const machine = new Machine();
    machine.setCalendar(wrongMs);
    // Corrected after the server has stopped.
    recordLastSeen(folder.path, { clock: machine, log: silentLog, boot: machine.boot })[Symbol.dispose]();
    machine.setCalendar(-wrongMs);
    machine.check(folder.path);
    // Corrected while it runs, then killed. After a reboot only the timestamp applies.
    machine.setCalendar(wrongMs);
    const seen = recordLastSeen(folder.path, { clock: machine, log: silentLog, boot: machine.boot });
    const before = readFileSync(folder.file, "utf8");
    machine.setCalendar(-wrongMs);
    machine.pass(1000);
    while (readFileSync(folder.file, "utf8") === before) await new Promise((turn) => setImmediate(turn));
    machine.bootId = "second";
    machine.check(folder.path);
    seen[Symbol.dispose]();
  },
);

test("honors a timestamp written by hand or by Consul", () => {
  using folder = temporary();
  const machine = new Machine();
  recordLastSeen(folder.path, { clock: machine, log: silentLog, boot: machine.boot })[Symbol.dispose]();
  const metadata = JSON.parse(readFileSync(folder.file, "utf8")) as object;
  writeFileSync(folder.file, JSON.stringify({ ...metadata, last_seen_unix: 1_000_000_000 }));
  expect(() => machine.check(folder.path)).toThrow("it was last seen at 2001-09-09T01:46:40.000Z");
  writeFileSync(folder.file, JSON.stringify({ last_seen_unix: 1_000_000_000 }));
  expect(() => machine.check(folder.path)).toThrow(refusal);
});
