import { expect, test } from "bun:test";
import { compareLogs } from "./compare-logs.ts";
import { chainsMax, LogChains, restoreMark } from "./log-checksums.ts";

const start = { index: 0, term: 0 };
const utf8 = new TextEncoder();

interface Log {
  from?: number;
  through: number;
  termOf?: (index: number) => number;
  /** Index of an entry with other data. */
  odd?: number;
}

function apply({ from = 1, through, termOf = () => 2, odd }: Log, chains = new LogChains(start)): LogChains {
  for (let index = from; index <= through; index += 1) {
    chains.add({
      index,
      term: termOf(index),
      data: utf8.encode(index === odd ? "odd" : index % 7 === 0 ? "" : "entry"),
    });
  }
  return chains;
}

const secondTermAt = (first: number) => (index: number) => (index < first ? 2 : 3);

test.each<[string, Log, Log, object]>([
  ["equal logs", { through: 900 }, { through: 900 }, { kind: "equal", through: 900 }],
  ["a server that lags", { through: 900 }, { through: 800 }, { kind: "equal", through: 768 }],
  ["a server that lags far", { through: 99_000 }, { through: 70 }, { kind: "equal", through: 64 }],
  ["other initial configurations", { through: 9, odd: 1 }, { through: 9 }, { kind: "equal", through: 9 }],
  ["an empty log", { through: 9 }, { through: 0 }, { kind: "unknown" }],
  [
    "one other entry",
    { through: 900 },
    { through: 800, odd: 600 },
    { kind: "different", from: 513, through: 768 },
  ],
  [
    "another last entry",
    { through: 70 },
    { through: 70, odd: 70 },
    { kind: "different", from: 65, through: 70 },
  ],
  ["a reused term", { through: 99_000 }, { through: 50, odd: 3 }, { kind: "different", from: 3, through: 4 }],
  [
    "another entry in an earlier term",
    { through: 99_000, termOf: secondTermAt(50) },
    { through: 99_000, termOf: secondTermAt(50), odd: 40 },
    { kind: "different", from: 33, through: 49 },
  ],
  [
    "other terms at one index",
    { through: 90, termOf: secondTermAt(50) },
    { through: 90, termOf: secondTermAt(60) },
    { kind: "different", from: 50, through: 50 },
  ],
])("compares %s", (...[, one, other, expected]) => {
  const [a, b] = [apply(one).all(), apply(other).all()];
  expect<unknown>([compareLogs(a, b), compareLogs(b, a)]).toEqual([expected, expected]);
});

test("a restart from a snapshot at any index continues the chains", () => {
  const termOf = secondTermAt(20);
  for (let index = 1; index < 40; index += 1) {
    const checksums = apply({ through: index, termOf }).stored();
    const restarted = new LogChains({ index, term: termOf(index), checksums });
    apply({ from: index + 1, through: 40, termOf }, restarted);
    expect(restarted.stored()).toEqual(apply({ through: 40, termOf }).stored());
  }
});

test.each([[undefined], [apply({ through: 9 }).stored()]])(
  "after a snapshot without checksums of its position, logs are comparable from the next term",
  (checksums) => {
    const termOf = secondTermAt(50);
    const compare = (through: number) =>
      compareLogs(
        apply({ through, termOf }).all(),
        apply({ from: 11, through, termOf }, new LogChains({ index: 10, term: 2, checksums })).all(),
      );
    expect([compare(49), compare(50)]).toEqual([{ kind: "unknown" }, { kind: "equal", through: 50 }]);
  },
);

test("only the latest terms are kept", () => {
  const stored = apply({ through: 1_000, termOf: (index) => Math.ceil(index / 5) }).stored();
  expect([new Set(stored.map(({ Term }) => Term)).size, stored.length]).toEqual([chainsMax, 3 * chainsMax]);
});

/** Applies 30 entries, restores at `index`, and applies `count` more. */
function restored(index: number, count: number, log: Partial<Log> = {}): LogChains {
  const position = { index, term: 2 };
  const checksums = [...apply({ through: 30, ...log }).stored(), restoreMark(position)];
  return apply({ from: index + 1, through: index + count }, new LogChains({ ...position, checksums }));
}

test.each<[string, LogChains, LogChains, object]>([
  ["the same restore", restored(900, 9), restored(900, 9), { kind: "equal", through: 909 }],
  [
    "a server that awaits the restore",
    restored(900, 9),
    apply({ through: 32 }),
    { kind: "equal", through: 16 },
  ],
  [
    "another past before a raised index",
    restored(900, 9, { odd: 12 }),
    apply({ through: 40 }),
    { kind: "different", from: 9, through: 16 },
  ],
  [
    "a later term that has missed a raised index",
    restored(900, 1),
    apply({ through: 40, termOf: secondTermAt(31) }),
    { kind: "different", from: 31, through: 31 },
  ],
  [
    "an entry at the position of a restore",
    restored(31, 1),
    apply({ through: 40 }),
    { kind: "different", from: 31, through: 31 },
  ],
  [
    "two restores in one term",
    restored(31, 20),
    restored(35, 20),
    { kind: "different", from: 35, through: 35 },
  ],
  [
    "a restore that may have failed",
    restored(900, 0),
    apply({ through: 40, termOf: secondTermAt(31) }),
    { kind: "equal", through: 30 },
  ],
])("compares %s", (...[, one, other, expected]) => {
  const [a, b] = [one.all(), other.all()];
  expect<unknown>([compareLogs(a, b), compareLogs(b, a)]).toEqual([expected, expected]);
});
