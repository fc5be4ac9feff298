/**
 * Compiles the filter of a request, which anyone may send.
 *
 * The size of the whole expression is limited before anything is compiled. Its cost per row also depends on the data:
 * `a.{30}b` takes 3 µs per character where `a.*b` takes 20 ns. So evaluation has a budget of CPU time,
 * which other processes do not use up.
 */
import type { Clock } from "../../lib/clock.ts";
import { costOf, partsMax, type GoRegexp } from "../../lib/go/regexp.ts";
import { isNativeBuild } from "../../lib/native-build.ts";
import { RpcError } from "../rpc/method.ts";
import type { Codec } from "../schema/codec.ts";
import { compileExpression } from "./compile.ts";
import { DroppableFilter, type CompiledFilter } from "./droppable-filter.ts";
import type { Expression, Match } from "./expression.ts";
import { FilterError } from "./filter-error.ts";
import { parseFilter } from "./parse.ts";

const lengthMax = 64 * 1024;
const comparisonsMax = 1024;
/** A filter with up to this many comparisons and no pattern costs less than rendering its rows. */
const untimedComparisonsMax = 8;
/** Patterns up to this size compile in about a millisecond. */
const quickPartsMax = 200;
/** Estimated memory of a compiled comparison, and of a part of a pattern. */
const comparisonBytes = 1024;
const partBytes = 256;
/** Bounds the CPU time of filters that keep dropping each other. */
const refundsMax = 8;
/** Interval at which the CPU time is read, which takes a system call. */
const chargeMs = 5;
/**
 * `budgetMs` is the CPU time for evaluation. `matchStepsMax` bounds one match, which cannot be interrupted: the
 * text's length times the pattern positions it can keep active. A match above `dfaStepsMax` builds no DFA.
 */
const limits = {
  default: { budgetMs: 500, matchStepsMax: 20_000_000, dfaStepsMax: Infinity },
  tenant: { budgetMs: 40, matchStepsMax: 400_000, dfaStepsMax: 20_000 },
} as const;
/** The native build matches patterns about half as fast, and must answer the same filters. */
const nativeBudgetFactor = 2;

/** A filter is well-formed, but exceeds a limit. */
export class FilterSizeError extends FilterError {}

interface FilterContext {
  readonly clock: Pick<Clock, "monotonicMs" | "cpuMs" | "slicer">;
  /** A token outside the default namespace has lower limits. */
  readonly tokenNamespace?: string;
}

const limitsOf = ({ tokenNamespace }: FilterContext): (typeof limits)[keyof typeof limits] =>
  tokenNamespace ? limits.tenant : limits.default;

/**
 * Throws `RpcError`, so status 500 as in Consul. So does the returned predicate, when it exceeds its budget. Time
 * between rows restores the budget, so that a blocking query or a stream can use one filter indefinitely.
 */
export function compileRequestFilter<T>(
  text: string,
  codec: Codec<T>,
  context: FilterContext,
): (row: T) => boolean {
  return compileOrRefuse(text, codec, { ...context, refills: true });
}

/** Like `compileRequestFilter`, for one pass over a list. Pauses do not restore its budget. */
export function compileSinglePassFilter<T>(
  text: string,
  codec: Codec<T>,
  context: FilterContext,
): (row: T) => boolean {
  return compileOrRefuse(text, codec, { ...context, refills: false });
}

interface Budget extends FilterContext {
  readonly refills: boolean;
}

function compileOrRefuse<T>(text: string, codec: Codec<T>, budget: Budget): (row: T) => boolean {
  try {
    return compileBounded(text, codec, budget);
  } catch (error) {
    throw error instanceof FilterError ? new RpcError(error.message, { cause: error }) : error;
  }
}

/** A filter that needs timing has `isCostly`, so that its caller can pause before each row. */
function compileBounded<T>(text: string, codec: Codec<T>, budget: Budget): (row: T) => boolean {
  const first = compileMeasured(text, codec, budget);
  if (!first.isCostly) return first.test;

  const filter = new DroppableFilter(first, () => compileMeasured(text, codec, budget), budget.clock.slicer);
  return Object.assign(timed(filter, budget), { isCostly: true });
}

function compileMeasured<T>(text: string, codec: Codec<T>, budget: Budget): CompiledFilter<T> {
  const { expression, comparisons, parts } = parseBounded(text);
  const { matchStepsMax, dfaStepsMax } = limitsOf(budget);
  const used = new Set<GoRegexp>();

  const test = compileExpression(expression, codec, ({ length }, _, regexp) => {
    const steps = length * (budget.tokenNamespace ? parts : Math.min(parts, length));
    if (steps > matchStepsMax) throw tooSlow();
    used.add(regexp);
    return steps > dfaStepsMax ? "steadily" : undefined;
  });

  const bytes = (): number => {
    let sum = comparisons * comparisonBytes + parts * partBytes;
    for (const { cacheBytes } of used) sum += cacheBytes;
    return sum;
  };
  return { test, bytes, isCostly: parts > 0 || comparisons > untimedComparisonsMax };
}

/** Tests whether a request should wait for its turn before it compiles the filter. A short pattern may expand. */
export function isSlowToCompile(text: string | undefined): boolean {
  if (text?.includes("matches") !== true) return false;
  try {
    return parseBounded(text).parts > quickPartsMax;
  } catch (error) {
    if (error instanceof FilterError) return false;
    throw error;
  }
}

export interface BoundedFilter {
  readonly expression: Expression;
  readonly comparisons: number;
  /** Cost of all patterns; see `costOf`. */
  readonly parts: number;
}

/** Parses a filter, and limits its size. Throws `FilterError`. */
export function parseBounded(text: string): BoundedFilter {
  if (text.length > lengthMax) throw new FilterSizeError(`The filter is longer than ${lengthMax} characters`);
  const expression = parseFilter(text);
  const comparisons = comparisonsOf(expression);
  if (comparisons.length > comparisonsMax) {
    throw new FilterSizeError(`The filter has more than ${comparisonsMax} comparisons`);
  }
  let parts = 0;
  for (const { operator, value } of comparisons) {
    if (operator === "matches") parts += costOf(value);
    if (parts > partsMax) throw new FilterSizeError("The regular expressions of the filter are too large");
  }
  return { expression, comparisons: comparisons.length, parts };
}

/** Returns the cost of compiling all patterns of a filter of any size; see `costOf`. Throws `FilterError`. */
export function patternCostOf(text: string): number {
  const patterns = comparisonsOf(parseFilter(text)).filter(({ operator }) => operator === "matches");
  // The first pattern of infinite cost ends the compilation with an error.
  return patterns
    .map(({ value }) => costOf(value))
    .reduce((sum, cost) => sum + (cost < Infinity ? cost : 0), 0);
}

function comparisonsOf(expression: Expression): readonly Match[] {
  if (expression.kind === "match") return [expression];
  return expression.kind === "not" ? comparisonsOf(expression.part) : expression.parts.flatMap(comparisonsOf);
}

function timed<T>(filter: DroppableFilter<T>, budget: Budget): (row: T) => boolean {
  const { clock, refills } = budget;
  const budgetMs = limitsOf(budget).budgetMs * (isNativeBuild() ? nativeBudgetFactor : 1);
  const reading = (atMs: number): { atMs: number; cpuMs: number } => ({
    atMs,
    cpuMs: clock.cpuMs?.() ?? atMs,
  });

  let spentMs = 0;
  /** Elapsed time in `test` since the last charge. It includes the time in which the process did not run. */
  let busyMs = 0;
  let charged = reading(clock.monotonicMs());

  let refundCount = 0;

  return (row) => {
    // Other requests cause a drop, so the filter does not pay twice for its DFA states.
    if (filter.rebuild() && (refundCount += 1) <= refundsMax) [spentMs, busyMs] = [0, 0];

    const startMs = clock.monotonicMs();
    const passes = filter.test(row);
    const atMs = clock.monotonicMs();
    busyMs += atMs - startMs;
    if (busyMs < chargeMs) return passes;

    const now = reading(atMs);
    const idleMs = refills ? atMs - charged.atMs - busyMs : 0;
    spentMs = Math.max(0, spentMs - idleMs) + Math.min(busyMs, now.cpuMs - charged.cpuMs);
    [charged, busyMs] = [now, 0];
    if (spentMs > budgetMs) throw tooSlow();
    return passes;
  };
}

function tooSlow(): RpcError {
  return new RpcError("The filter takes too long on this data: use fewer comparisons or simpler patterns");
}
