import { expect, test } from "bun:test";
import { monotonicMs, type MonotonicMs } from "../../lib/clock.ts";
import { ScratchBudget, type Scratch } from "../../lib/scheduling/scratch-budget.ts";
import { untimedSlicer } from "../../lib/scheduling/scheduler.ts";
import { CheckServiceNode, HealthCheck } from "../structs/catalog.ts";
import { compileRequestFilter, compileSinglePassFilter } from "./request-filter.ts";

const slicer = untimedSlicer();
const stopped = { slicer, monotonicMs: () => monotonicMs(0) };
const anyOf = (count: number, part: (at: number) => string): string =>
  Array.from({ length: count }, (_, at) => part(at)).join(" or ");

test.each([
  ["long text", `Output == "${"x".repeat(70_000)}"`, "longer than"],
  ["many comparisons", anyOf(1_025, (at) => `Node == n${at}`), "more than 1024 comparisons"],
  ["patterns that add up", anyOf(6, () => 'Output matches ".{1000}"'), "too large"],
  ["nested patterns", `not (${anyOf(6, () => '(Node == a and Output not matches ".{1000}")')})`, "too large"],
  ["Unicode classes", `Output matches \`[${"\\pL".repeat(1_000)}]\``, "too large"],
  ["folded ranges", `Output matches \`(?i)${"[B-\\x{1E942}]".repeat(100)}\``, "too large"],
  ["unclosed classes", `Output matches "${"[".repeat(60_000)}"`, "too large"],
])("refuses %s", (_, filter, message) => {
  expect(() => compileRequestFilter(filter, HealthCheck, { clock: stopped })).toThrow(message);
});

test("accepts generated lists of names", () => {
  const names = Array.from({ length: 300 }, (_, at) => `web-${at}`);
  for (const filter of [
    anyOf(1_000, (at) => `Node == "web-${at}"`),
    `Node matches "^(${names.join("|")})$"`,
  ]) {
    const passes = compileRequestFilter(filter, HealthCheck, { clock: stopped });
    expect(["web-299", "db"].map((Node) => passes(HealthCheck.make({ Node })))).toEqual([true, false]);
  }
});

test("refuses to match a large pattern against a long text", () => {
  const passes = compileRequestFilter('Output matches "a.{1000}b"', HealthCheck, { clock: stopped });
  expect(passes(HealthCheck.make({ Output: "a".repeat(100) }))).toBe(false);
  expect(() => passes(HealthCheck.make({ Output: "a".repeat(100_000) }))).toThrow("takes too long");
});

test("ends an evaluation after half a second, but not a filter that is used again and again", () => {
  let nowMs = 0;
  let calls = 0;
  // Each row takes 10 ms.
  const clock = { slicer, monotonicMs: () => monotonicMs((calls += 1) % 2 === 1 ? (nowMs += 10) : nowMs) };
  const passes = compileRequestFilter('Node matches "a"', HealthCheck, { clock });
  const evaluate = (rows: number): void => {
    for (let at = 0; at < rows; at += 1) passes(HealthCheck.zero);
  };
  for (let round = 0; round < 20; round += 1) {
    evaluate(40);
    nowMs += 1_000;
  }
  expect(() => evaluate(60)).toThrow("takes too long");
});

test("pauses within one pass do not restore the budget", () => {
  let nowMs = 0;
  // Each row takes 100 ms, and so does each pause.
  const passes = compileSinglePassFilter('Node matches "a"', HealthCheck, {
    clock: {
      slicer,
      monotonicMs: () => monotonicMs((nowMs += 100)),
    },
  });
  for (let at = 0; at < 5; at += 1) passes(HealthCheck.zero);
  expect(() => passes(HealthCheck.zero)).toThrow("takes too long");
});

test.each([
  ["JIT", "", 500],
  ["JIT", "team", 40],
  ["native", "", 1_000],
  ["native", "team", 80],
])("the %s build gives namespace %p %d ms, and the same steps", (build, tokenNamespace, budgetMs) => {
  using stack = new DisposableStack();
  // The compiler replaces this name.
  if (build === "native") Reflect.set(globalThis, "PROCONSUL_IS_NATIVE", true);
  stack.defer(() => void Reflect.deleteProperty(globalThis, "PROCONSUL_IS_NATIVE"));

  let nowMs = 0;
  const context = { tokenNamespace, clock: { slicer, monotonicMs: () => monotonicMs((nowMs += 10)) } };
  const compile = () => compileSinglePassFilter('Output matches "a.{1000}b"', HealthCheck, context);

  const passes = compile();
  for (let spentMs = 0; spentMs < budgetMs; spentMs += 10) passes(HealthCheck.zero);
  expect(() => passes(HealthCheck.zero)).toThrow("takes too long");

  expect(() => compile()(HealthCheck.make({ Output: "c".repeat(tokenNamespace ? 600 : 30_000) }))).toThrow(
    "takes too long",
  );
});

test("does not count the time in which a busy machine runs other processes", () => {
  let nowMs = 0;
  let calls = 0;
  // Each row takes 10 ms, of which the process runs for 1 ms.
  const monotonic = (): MonotonicMs => monotonicMs((calls += 1) % 2 === 1 ? (nowMs += 10) : nowMs);
  const passes = compileRequestFilter('Node matches "a"', HealthCheck, {
    clock: {
      slicer,
      monotonicMs: monotonic,
      cpuMs: () => nowMs / 10,
    },
  });
  const evaluate = (rows: number): void => {
    for (let at = 0; at < rows; at += 1) passes(HealthCheck.zero);
  };
  evaluate(450);
  expect(() => evaluate(100)).toThrow("takes too long");
});

test.each([
  ["==", " or ", [true, false]],
  ["!=", " and ", [false, true]],
])("reads a field once for a generated list of %s", (operator, joint, results) => {
  const filter = Array.from({ length: 1_000 }, (_, at) => `Node ${operator} "web-${at}"`).join(joint);
  const passes = compileRequestFilter(filter, HealthCheck, { clock: stopped });
  let reads = 0;
  const rowOf = (name: string): HealthCheck => ({
    ...HealthCheck.zero,
    get Node(): string {
      reads += 1;
      return name;
    },
  });
  expect(["web-999", "db"].map((name) => passes(rowOf(name)))).toEqual(results);
  expect(reads).toBe(2);
});

test("lets each inequality find its own element of a list", () => {
  const Checks = ["a", "b"].map((CheckID) => HealthCheck.make({ CheckID }));
  const passes = compileRequestFilter("Checks.CheckID != a and Checks.CheckID != b", CheckServiceNode, {
    clock: stopped,
  });
  expect(passes(CheckServiceNode.make({ Checks }))).toBe(true);
});

/** Compiles filters under a budget of their own, and records its charges and drops. */
function withScratch(bytesMax: number) {
  const budget = new ScratchBudget(bytesMax);
  const seen = { lastBytes: 0, dropCount: 0 };
  const open = (scratch: Scratch) => {
    const charge = budget.open({ drop: () => ((seen.dropCount += 1), scratch.drop()) });
    return (bytes: number) => charge((seen.lastBytes = bytes));
  };
  const clock = { ...stopped, slicer: { scratch: { open } } as never };
  return { seen, compile: (filter: string) => compileRequestFilter(filter, HealthCheck, { clock }) };
}

const squares = Array.from({ length: 1_000 }, (_, at) => (at * at).toString(16)).join("");
const costly = 'Output matches "[0-7].{30}[x-z]{2}"';

test("counts the DFA states of a filter, which loses them to a later one and still works", () => {
  const { seen, compile } = withScratch(2_500_000);
  const [waiting, later] = [compile(costly), compile(costly)];
  expect(waiting(HealthCheck.make({ Output: squares }))).toBe(false);
  expect(seen.lastBytes).toBeWithin(1_250_000, 2_500_000);
  expect(seen.dropCount).toBe(0);

  later(HealthCheck.make({ Output: squares }));
  expect(seen.dropCount).toBe(1);
  expect(waiting(HealthCheck.make({ Output: `${"0".repeat(31)}xy` }))).toBe(true);
  expect(seen.lastBytes).toBeLessThan(100_000);
});

test("counts a long filter before its first row, and never drops an ordinary one", () => {
  const { seen, compile } = withScratch(0);
  compile('Output matches "(?i)timeout|refused"')(HealthCheck.make({ Output: squares }));
  expect(seen.dropCount).toBe(0);

  for (let count = 0; count < 2; count += 1) compile(anyOf(300, (at) => `Node matches "^h${at}.*"`));
  expect(seen.dropCount).toBe(1);
});

test("a drop restores the filter's budget of CPU time, eight times", () => {
  let nowMs = 0;
  let scratch: Scratch | undefined;
  const open = (opened: Scratch) => ((scratch = opened), () => undefined);
  // Each row takes 100 ms.
  const clock = { monotonicMs: () => monotonicMs((nowMs += 100)), slicer: { scratch: { open } } as never };
  const passes = compileSinglePassFilter(costly, HealthCheck, { clock });
  for (let round = 0; round <= 8; round += 1) {
    for (let at = 0; at < 5; at += 1) passes(HealthCheck.zero);
    scratch!.drop();
  }
  expect(() => passes(HealthCheck.zero)).toThrow("takes too long");
});
