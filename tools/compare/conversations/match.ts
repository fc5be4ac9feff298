/** Matches responses against recordings, whose strings contain patterns. */
import { isDeepStrictEqual } from "node:util";
import type { JsonValue } from "../../../src/wire/schema/codec.ts";

const uuid = "[0-9a-fA-F]{8}-[0-9a-fA-F]{4}-[0-9a-fA-F]{4}-[0-9a-fA-F]{4}-[0-9a-fA-F]{12}";
const time = String.raw`\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:?\d\d| [+-]\d{4} [A-Za-z+0-9]+)?`;
const pattern = /<<([a-z]+)(?::([\s\S]*?))?>>/g;
/** Patterns that match a whole non-string value. */
const wholePattern = /^<<(int|number|bool|index)(?::(\d+))?>>$/;

const sources: Readonly<Record<string, (argument: string) => string>> = {
  any: () => String.raw`[\s\S]*?`,
  str: () => String.raw`[\s\S]+?`,
  int: () => String.raw`-?\d+`,
  number: () => String.raw`-?\d+(?:\.\d+)?(?:e[+-]?\d+)?`,
  bool: () => "(?:true|false)",
  uuid: () => `(${uuid})`,
  index: () => String.raw`(\d+)`,
  time: () => time,
  dur: () => String.raw`-?(?:\d+(?:\.\d+)?(?:ns|us|µs|ms|s|m|h))+`,
  opt: (text) => `(?:${RegExp.escape(text)})?`,
  // Makes its groups non-capturing.
  re: (source) => `(?:${source.replace(/\((?!\?)/g, "(?:")})`,
  lit: RegExp.escape,
};

/** Values bound to the UUID and index labels of one scenario. */
export class Labels {
  readonly #ids = new Map<string, string>();
  readonly #indexes = new Map<number, number>();

  /** Returns a copy for a tentative match. */
  copy(): Labels {
    const copy = new Labels();
    copy.adopt(this);
    return copy;
  }

  /** Adopts the bindings of a successful tentative match. */
  adopt(trial: Labels): void {
    for (const [label, id] of trial.#ids) this.#ids.set(label, id);
    for (const [label, index] of trial.#indexes) this.#indexes.set(label, index);
  }

  /** Binds a label. Returns the conflict, if any. */
  bind(kind: string, label: string, value: string): string | undefined {
    return kind === "uuid"
      ? this.#bindId(label, value.toLowerCase())
      : this.#bindIndex(Number(label), Number(value));
  }

  #bindId(label: string, id: string): string | undefined {
    const known = this.#ids.get(label);
    if (known !== undefined) return known === id ? undefined : `uuid #${label} was ${known}, and is ${id}`;
    if ([...this.#ids.values()].includes(id)) return `uuid #${label} has the value of another label`;
    this.#ids.set(label, id);
    return undefined;
  }

  #bindIndex(label: number, index: number): string | undefined {
    const isInOrder = [...this.#indexes].every(
      ([other, known]) => Math.sign(other - label) === Math.sign(known - index),
    );
    if (!isInOrder)
      return `index #${label}=${index} is out of order with ${JSON.stringify([...this.#indexes])}`;
    this.#indexes.set(label, index);
    return undefined;
  }
}

export interface MatchOptions {
  readonly labels: Labels;
  readonly subset?: boolean | "keys" | undefined;
  readonly unordered?: boolean | undefined;
}

/** Formats a value for messages. */
export function shown(value: unknown): string {
  const text = value === undefined ? "(absent)" : JSON.stringify(value);
  return text.length > 300 ? `${text.slice(0, 297)}...` : text;
}

/** Returns the reason why a string does not match, or `undefined`. */
export function textProblem(expected: string, actual: string, labels: Labels): string | undefined {
  if (!expected.includes("<<")) return expected === actual ? undefined : "differs";
  const labelled: { readonly kind: string; readonly label: string | undefined }[] = [];
  let source = "";
  let end = 0;
  for (const found of expected.matchAll(pattern)) {
    const [matched, kind = "", argument] = found;
    source += RegExp.escape(expected.slice(end, found.index));
    end = found.index + matched.length;
    source += (sources[kind] ?? RegExp.escape)(argument ?? "");
    if (kind === "uuid" || kind === "index") labelled.push({ kind, label: argument });
  }
  const match = new RegExp(`^${source}${RegExp.escape(expected.slice(end))}$`).exec(actual);
  if (match === null) return "differs";
  for (const [at, { kind, label }] of labelled.entries()) {
    const problem = label === undefined ? undefined : labels.bind(kind, label, match[at + 1] ?? "");
    if (problem !== undefined) return problem;
  }
  return undefined;
}

/** Returns all mismatches, each with its JSON path. */
export function problemsOf(expected: JsonValue, actual: unknown, options: MatchOptions): readonly string[] {
  if (typeof expected === "string" && expected.includes("<<")) {
    const problem = patternProblem(expected, actual, options.labels);
    return problem === undefined ? [] : [`: expected ${expected}, got ${shown(actual)} (${problem})`];
  }
  if (Array.isArray(expected)) return listProblems(expected as readonly JsonValue[], actual, options);
  if (expected !== null && typeof expected === "object") {
    return objectProblems(expected as Readonly<Record<string, JsonValue>>, actual, options);
  }
  return isDeepStrictEqual(expected, actual) ? [] : [`: expected ${shown(expected)}, got ${shown(actual)}`];
}

function patternProblem(expected: string, actual: unknown, labels: Labels): string | undefined {
  if (expected === "<<any>>" || expected === "<<optional>>") return undefined;
  const [, kind, label] = wholePattern.exec(expected) ?? [];
  if (kind === undefined) {
    return typeof actual === "string" ? textProblem(expected, actual, labels) : "no text";
  }
  if (kind === "bool") return typeof actual === "boolean" ? undefined : "neither true nor false";
  if (typeof actual !== "number") return "no number";
  if (kind !== "number" && !Number.isInteger(actual)) return "not whole";
  if (kind === "index" && actual < 1) return "not positive";
  return label === undefined ? undefined : labels.bind(kind, label, String(actual));
}

function listProblems(
  expected: readonly JsonValue[],
  actual: unknown,
  options: MatchOptions,
): readonly string[] {
  if (!Array.isArray(actual)) return [`: expected a list, got ${shown(actual)}`];
  const isLong =
    options.subset === true ? actual.length >= expected.length : actual.length === expected.length;
  if (!isLong) return [`: expected ${expected.length} elements, got ${actual.length}: ${shown(actual)}`];
  const left: unknown[] = [...(actual as readonly unknown[])];
  if (options.unordered !== true) {
    return expected.flatMap((one, at) => problemsOf(one, left[at], options).map((text) => `[${at}]${text}`));
  }
  return expected.flatMap((one, at) => {
    for (const [index, element] of left.entries()) {
      const labels = options.labels.copy();
      if (problemsOf(one, element, { ...options, labels }).length > 0) continue;
      options.labels.adopt(labels);
      left.splice(index, 1);
      return [];
    }
    return [`[${at}]: no element is ${shown(one)}, of ${shown(left)}`];
  });
}

function objectProblems(
  expected: Readonly<Record<string, JsonValue>>,
  actual: unknown,
  options: MatchOptions,
): readonly string[] {
  if (actual === null || typeof actual !== "object" || Array.isArray(actual)) {
    return [`: expected an object, got ${shown(actual)}`];
  }
  const members = new Map(Object.entries(actual as Readonly<Record<string, unknown>>));
  const problems = Object.entries(expected).flatMap(([key, value]) => {
    if (!members.has(key))
      return value === "<<optional>>" ? [] : [`.${key}: expected ${shown(value)}, got nothing`];
    return problemsOf(value, members.get(key), options).map((text) => `.${key}${text}`);
  });
  if (options.subset !== undefined && options.subset !== false) return problems;
  const more = [...members.keys()].filter((key) => !Object.hasOwn(expected, key));
  return [...problems, ...more.map((key) => `.${key}: unexpected, with ${shown(members.get(key))}`)];
}
