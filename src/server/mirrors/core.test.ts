import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { mirrorCommand } from "../../fsm/mirrors/command.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { completeWork, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { must } from "../../lib/assert.ts";
import { millisecondNs } from "../../lib/duration.ts";
import type { SourceEntry, SourceEvent } from "../../ports/mirror-source.ts";
import { coversKey, mirrors } from "../../state/mirrors/mirrors.ts";
import { kvs } from "../../state/kv/tables.ts";
import { Refusal } from "../../state/store/refusal.ts";
import { StateStore } from "../../state/store/store.ts";
import { MirrorCommand, MirrorProgress, StoredMirror } from "../../wire/mirrors/structs.ts";
import { countKeys, MirrorCore } from "./core.ts";
import { peakWindowMs, stopReason } from "./guard.ts";

class Driver {
  readonly store = new StateStore();
  readonly core: MirrorCore;
  nowMs = 1;
  #index = 0;

  constructor(delayMs: number) {
    const Mirror = StoredMirror.make({ Name: "m", MaxDeletePercent: 100, Delay: delayMs * millisecondNs });
    this.apply(MirrorCommand.make({ Op: "put", Name: "m", Mirror }));
    this.core = new MirrorCore(this.mirror);
  }

  get mirror(): StoredMirror {
    return must(mirrors.get(this.store, "m"), "the mirror exists");
  }

  /** The local keys, as `render` shows a state of the source. */
  get text(): string {
    return render(new Map(kvs.all(this.store).map(({ Key, Flags }) => [Key, entry(Number(Flags))])));
  }

  apply(command: MirrorCommand): StoredMirror | Refusal {
    const result = completeWork(mirrorCommand.apply(this.store, (this.#index += 1), command));
    this.store.commit();
    return result;
  }

  receive(event: SourceEvent): void {
    completeWork(this.receiving(event));
  }

  *receiving(event: SourceEvent): SlicedWork<void> {
    const step = yield* this.core.toStep(event, kvs.scan(this.store));
    yield* this.core.enqueue(step, { monotonicMs: this.nowMs, wallMs: this.nowMs });
  }

  plan(): MirrorCommand | undefined {
    return completeWork(this.planning());
  }

  *planning(): SlicedWork<MirrorCommand | undefined> {
    const now = { monotonicMs: this.nowMs, wallMs: this.nowMs };
    return (yield* this.core.plan(this.mirror, kvs.scan(this.store), now))?.command;
  }

  drain(): void {
    for (let command = this.plan(); command !== undefined; command = this.plan()) {
      this.apply(command);
      this.core.settle();
    }
  }
}

const entry = (flags: number): SourceEntry => ({ value: new Uint8Array(), flags: BigInt(flags) });
const key = (name: string | number): ByteString => String(name) as ByteString;

function render(state: ReadonlyMap<string, SourceEntry>): string {
  return [...state]
    .map(([name, { flags }]) => `${name}=${flags}`)
    .sort()
    .join();
}

const action = fc.oneof(
  fc.record({
    kind: fc.constantFrom("commit", "state"),
    changes: fc.array(fc.tuple(fc.nat(4), fc.option(fc.nat(2)))),
  }),
  fc.record({ kind: fc.constantFrom("tick", "plan", "apply", "apply unnoticed", "lose") }),
);

test("the keys show only states of the source, in order, and converge, whatever happens to proposals", async () => {
  const property = fc.property(
    fc.nat(3),
    fc.array(action, { maxLength: 40, size: "max" }),
    (delayMs, actions) => {
      const driver = new Driver(delayMs);
      const source = new Map([[key("version"), entry(0)]]);
      const history = [render(source)];
      driver.receive({ kind: "state", entries: source, index: 0, position: "0" });
      driver.drain();
      let inFlight: MirrorCommand | undefined;
      let seen = 0;
      for (const one of actions) {
        if ("changes" in one) {
          const index = history.length;
          const entries = new Map(
            one.changes.map(([name, flags]) => [key(name), flags === null ? null : entry(flags)]),
          );
          entries.set(key("version"), entry(index));
          for (const [name, value] of entries) {
            if (value === null) source.delete(name);
            else source.set(name, value);
          }
          history.push(render(source));
          const position = { index, position: String(index) };
          driver.receive(
            one.kind === "state"
              ? { kind: "state", entries: source, ...position }
              : { kind: "commit", entries, ...position },
          );
        } else if (one.kind === "tick") driver.nowMs += 1;
        else if (one.kind === "plan") inFlight ??= driver.plan();
        else if (inFlight !== undefined) {
          if (one.kind !== "lose") driver.apply(inFlight);
          if (one.kind === "apply") driver.core.settle();
          inFlight = undefined;
        }
        expect(driver.mirror.Progress.SourceIndex).toBeGreaterThanOrEqual(seen);
        seen = driver.mirror.Progress.SourceIndex;
        expect(driver.text).toBe(history[seen] ?? "");
        expect(countKeys(driver.mirror, kvs.scan(driver.store))).toBe(kvs.scan(driver.store).size);
      }
      driver.nowMs += delayMs;
      driver.drain();
      expect(driver.text).toBe(render(source));
    },
  );
  await fc.assert(property, { numRuns: 60 });
});

test("comparisons and plans that interleave at their pauses show only states of the source (MR17)", async () => {
  const stateOf = (index: number): Map<ByteString, SourceEntry> =>
    new Map(
      Array.from({ length: 400 }, (_, at) => at)
        .filter((at) => (at + index) % 5 !== 0)
        .map((at) => [key(at), entry(at % 2 === 0 ? index % 2 : 0)]),
    );
  const last = 5;
  const property = fc.property(fc.iterator(fc.nat(3), { minLength: Infinity }), (turns) => {
    const driver = new Driver(0);
    const reading = (function* (): SlicedWork<void> {
      for (let index = 0; index <= last; index += 1) {
        yield* driver.receiving({ kind: "state", entries: stateOf(index), index, position: String(index) });
      }
    })();
    const writing = (function* (): SlicedWork<void> {
      for (; ; yield) {
        const command = yield* driver.planning();
        if (command === undefined) continue;
        driver.apply(command);
        expect(driver.text).toBe(render(stateOf(driver.mirror.Progress.SourceIndex)));
        yield;
        driver.core.settle();
      }
    })();
    while (reading.next().done !== true || driver.core.pendingCount > 0) {
      for (let count = turns.next().value ?? 0; count > 0; count -= 1) writing.next();
    }
    expect(driver.text).toBe(render(stateOf(last)));
  });
  await fc.assert(property, { numRuns: 5 });
});

test("keys below nested and repeated exclusions are not counted", () => {
  const driver = new Driver(0);
  const names = ["a", "t/a/1", "t/a/b/1", "t/ab", "t/c/1", "t/d", "u"];
  driver.receive({
    kind: "state",
    entries: new Map(names.map((name) => [key(name), entry(0)])),
    index: 1,
    position: "",
  });
  driver.drain();
  const mapping = {
    Prefix: key("s/"),
    TargetPrefix: key("t/"),
    Exclude: ["s/a/b/", "s/a/", "s/c", "s/c"].map(key),
  };
  expect(names.filter((name) => coversKey(mapping, name))).toEqual(["t/ab", "t/d"]);
  expect(countKeys(mapping, kvs.scan(driver.store))).toBe(2);
});

test("a long delay queue merges its newest steps, and applies none early", () => {
  const driver = new Driver(60_000);
  for (let index = 0; index <= 10_100; index += 1) {
    const entries = new Map([[key("a"), entry(index)]]);
    driver.receive({ kind: index === 0 ? "state" : "commit", entries, index, position: String(index) });
    driver.drain();
    driver.nowMs += 1;
  }
  expect(driver.core.pendingCount).toBe(10_000);
  driver.nowMs = 60_000 + 10_050;
  driver.drain();
  expect(driver.text).toBe("a=9999");
  driver.nowMs += 100;
  driver.drain();
  expect(driver.text).toBe("a=10100");
});

test("an advance of an earlier generation, or a repeated one, is refused", () => {
  const driver = new Driver(0);
  const planned = (index: number): MirrorCommand => {
    driver.receive({ kind: "state", entries: new Map([[key("a"), entry(index)]]), index, position: "" });
    return must(driver.plan(), "a step is due");
  };
  const first = planned(1);
  driver.apply(first);
  expect(driver.apply(first)).toBeInstanceOf(Refusal);
  const second = planned(2);
  driver.apply({ ...second, Op: "pause", Time: 1 });
  expect(driver.apply(second)).toBeInstanceOf(Refusal);
  expect(driver.text).toBe("a=1");
});

test.each([
  { before: 100, deleted: 50, after: 50, expected: undefined },
  { before: 100, deleted: 51, after: 49, expected: "large" },
  { before: 100, deleted: 60, after: 140, expected: "large" },
  { before: 4, deleted: 3, after: 1, expected: undefined },
  { before: 1, deleted: 1, after: 0, expected: "empty" },
  { before: 2, deleted: 2, after: 2, expected: undefined },
  { before: 2, deleted: 2, after: 2, isComparison: true, expected: "empty" },
  { before: 50, deleted: 1, after: 49, peak: 100, expected: "large" },
  { before: 50, deleted: 1, after: 49, peak: 100, wallMs: peakWindowMs, expected: undefined },
  { before: 100, deleted: 99, after: 1, percent: 100, expected: undefined },
  { before: 100, deleted: 100, after: 0, percent: 100, expected: "empty" },
])("the guard: %j", ({ expected, peak = 0, percent = 50, ...change }) => {
  const Progress = MirrorProgress.make({ SyncedAt: 1, PeakKeys: peak });
  const all = { isComparison: false, hidesKeys: false, wallMs: 1, ...change };
  expect<string | undefined>(stopReason({ Progress, MaxDeletePercent: percent }, all)).toBe(expected);
});
