/**
 * Regular expressions with Go's syntax and linear-time matching, safe for untrusted patterns.
 *
 * JavaScript's engine backtracks: `(a+)+$` takes seconds on thirty letters. Patterns here come from peers and clients.
 * RE2JS expands counted repetitions, which can take seconds for a short pattern, so the expanded size is limited first.
 */
import { RE2JS, RE2JSException } from "re2js";

/** Maximum expanded size of a pattern; about 10 ms to compile. */
export const partsMax = 5_000;
/** Measured compile times, in parts: a Unicode class, and a range beyond ASCII whose letter case is folded. */
const unicodeClassParts = 25;
const wideRangeParts = 250;
const narrowRangeParts = 20;
/** Characters that are compiled in a class, or searched, in the time of one part. */
const classCharsPerPart = 8;
const searchedCharsPerPart = 4_096;
/** Groups whose positions a match copies in the time of one step. */
const groupsPerStep = 10;
/** Go's limit on the product of nested repetitions. */
const timesMax = 1_000;
const unclosedBytesMax = 1_000_000;

/** A compiled pattern. Immutable. */
export class GoRegexp {
  readonly #compiled: RE2JS;

  private constructor(compiled: RE2JS) {
    this.#compiled = compiled;
  }

  /** Compiles a pattern, or returns Go's error message. */
  static compile(source: string): GoRegexp | { readonly problem: string } {
    if (partsOf(source) > partsMax) return tooLarge(source);
    const compiled = tryCompile(source);
    if (hasEmptyClassName(source, compiled)) return { problem: invalidClassName("[:]") };
    return typeof compiled === "string" ? { problem: compiled } : new GoRegexp(compiled);
  }

  /** As `compile`, for the pattern of a request: also refuses a short one that is slow to compile. */
  static compileBounded(source: string): GoRegexp | { readonly problem: string } {
    return costOf(source) > partsMax ? tooLarge(source) : GoRegexp.compile(source);
  }

  /** Validates a pattern that another program will compile. One that is too large to compile here passes. */
  static syntaxProblem(source: string): string | undefined {
    const compiled = costOf(source) > partsMax ? undefined : GoRegexp.compile(source);
    return compiled instanceof GoRegexp ? undefined : compiled?.problem;
  }

  /** Estimated size of the DFA states that `test` has cached: at most 8 MiB. */
  get cacheBytes(): number {
    const dfa = this.#compiled.re2().lazyDFA as { stateBudget: number; memBudget: number } | null;
    return dfa === null ? 0 : dfa.stateBudget - dfa.memBudget;
  }

  /** Reports whether the pattern matches anywhere in the string. */
  test(text: string): boolean {
    return this.#compiled.test(text);
  }

  /** Like `test`, without building a DFA: slower on most texts, but ten times as fast on the worst. */
  testSteadily(text: string): boolean {
    return this.#compiled.matcher(text).find();
  }

  /**
   * Like Go's `FindStringSubmatch`: returns the leftmost match and its groups ("" for unmatched groups), or
   * `undefined`.
   */
  match(text: string): readonly string[] | undefined {
    const matcher = this.#compiled.matcher(text);
    if (!matcher.find()) return undefined;
    return Array.from({ length: matcher.groupCount() + 1 }, (_, group) => matcher.group(group) ?? "");
  }
}

/** Returns the compiled pattern, or the error message. */
function tryCompile(source: string): RE2JS | string {
  try {
    return RE2JS.compile(source);
  } catch (error) {
    if (error instanceof RE2JSException) return error.message;
    throw error;
  }
}

function invalidClassName(name: string): string {
  return `error parsing regexp: invalid character class range: \`${name}\``;
}

/**
 * Reports whether `[:]` stands where a class name can start, as in `[[:]`. Go and RE2JS accept that, but apply has
 * always refused it, and all releases must agree. `[::]` is invalid in exactly those places, so the parser finds them.
 */
function hasEmptyClassName(source: string, compiled: RE2JS | string): boolean {
  const problem = invalidClassName("[::]");
  if (!source.includes("[:]") || compiled === problem) return false;
  return tryCompile(source.replaceAll("[:]", "[::]")) === problem;
}

function tooLarge(source: string): { readonly problem: string } {
  return { problem: `error parsing regexp: expression too large: \`${source}\`` };
}

/** A quoted text, an escape, a class, a repetition, or one character. */
const pieces =
  /\\Q.*?(?:\\E|$)|\\[xpP]\{[^}]*\}|\\.|\[\^?\]?(?:\\.|\[:\^?\w+:\]|[^\]\\])*\]|\{(\d+)(?:,(\d*))?\}|./gsu;

/** Estimates the cost of compiling a pattern more closely than `partsOf`, in the same unit. */
export function costOf(source: string): number {
  let cost = partsBoundOf(source);
  if (cost === Infinity) return cost;

  const count = (pattern: RegExp): number => source.match(pattern)?.length ?? 0;
  cost += count(/\\[pP]/gu) * unicodeClassParts;
  // Each `[:` in a class may search the rest of the pattern for the end of a name.
  cost += Math.floor((count(/\[:/gu) * source.length) / searchedCharsPerPart);
  if (/\(\?[a-zA-Z]*i/u.test(source)) {
    cost += count(/-(?:\\x\{|[^\0-\u07ff])/gu) * wideRangeParts;
    cost += count(/-(?:\\[2-7]|\\x[89a-fA-F]|[\u0080-\u07ff])/gu) * narrowRangeParts;
  }

  for (const [piece] of source.matchAll(pieces)) {
    if (piece.startsWith("[")) cost += Math.floor(piece.length / classCharsPerPart);
  }
  return cost;
}

/** Estimates the steps that `match` takes, at worst, for each character of a text. */
export function matchCostOf(source: string): number {
  const parts = partsBoundOf(source);
  if (parts === Infinity) return parts;
  const groups = Array.from(source.matchAll(pieces)).filter(([piece]) => piece === "(").length;
  return Math.ceil(parts * (1 + groups / groupsPerStep));
}

/** Like `partsOf`, but applies all repetitions to the whole of a pattern that `partsOf` may misread. */
function partsBoundOf(source: string): number {
  const parts = partsOf(source);
  if (parts === Infinity || !mayBeMisread(source)) return parts;

  let times = 1;
  for (const [, min = 1, max = 1] of source.matchAll(/\{(\d+)(?:,(\d*))?\}/gu)) {
    times = Math.min(timesMax, times * Math.max(1, Number(min), Number(max)));
  }
  return Math.max(parts, source.length * times);
}

function mayBeMisread(source: string): boolean {
  // Flags and an empty quotation are no operands: `(ab)(?i){9}` repeats `(ab)`.
  if (/(?:\(\?[imsU-]*\)|\\Q\\E)\{/u.test(source)) return true;

  // In `[+-[:alpha:]`, the bracket ends a range and starts no name. So the class ends before its piece does.
  return Array.from(source.matchAll(pieces)).some(([piece]) => {
    const at = piece.startsWith("[") ? piece.indexOf("-[:") : -1;
    return at >= 0 && /[(){]|\\Q|\[\^?\]$/u.test(piece.slice(at));
  });
}

/**
 * Estimates a pattern's size after expanding counted repetitions. Stops counting beyond `partsMax`. Apply refuses by
 * this count, so it must never change.
 */
function partsOf(source: string): number {
  const outer: number[] = [];
  let total = 0;
  let last = 0;
  let unclosed = 0;

  for (const [piece, min, max] of source.matchAll(pieces)) {
    // Each unclosed class has scanned the rest of the pattern.
    if (piece === "[") unclosed += source.length;
    if (total > partsMax || unclosed > unclosedBytesMax) return Infinity;

    if (piece === "(") {
      outer.push(total);
      total = 0;
    } else if (piece === ")") {
      last = total + 1;
      total = (outer.pop() ?? 0) + last;
    } else if (min === undefined) {
      last = piece.startsWith("\\Q") ? piece.length : 1;
      total += last;
    } else {
      const times = Math.max(1, Number(min), Number(max ?? 0));
      total += last * (times - 1);
      last *= times;
    }
  }

  return outer.reduce((sum, one) => sum + one, total);
}
