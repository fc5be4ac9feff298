/**
 * Keeps the parts of a JSON document that its reader could not see: digits beyond the precision of a number, and
 * fields that a parser has dropped.
 *
 * Documents are handled in a tagged form, in which a number is the string `n` + its source, and each string and field
 * name begins with `s`. `JSON.parse` and `JSON.stringify` then lose nothing.
 */
import { getOrCreate } from "../../lib/collections/get-or-create.ts";

type Tagged = string | boolean | null | readonly Tagged[] | Fields;
interface Fields {
  readonly [name: string]: Tagged;
}

/** One place of a document: in the store, as the caller saw it, and as the caller wants it. */
interface Versions<T> {
  readonly stored: T;
  readonly seen: T;
  readonly wanted: T;
}

const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/gu;

/**
 * Returns `wanted` with those parts of `stored`, or `undefined` if it is ambiguous to which element of an array they
 * belong. Takes valid JSON.
 */
export function keepUnseen({ stored, seen, wanted }: Versions<string>): string | undefined {
  const merged = merge({ stored: tag(stored), seen: tag(seen), wanted: tag(wanted) });
  return merged === undefined ? undefined : untag(merged);
}

function tag(text: string): Tagged {
  const tagged = text.replace(stringOrNumber, (token) =>
    token.startsWith('"') ? `"s${token.slice(1)}` : `"n${token}"`,
  );
  return JSON.parse(tagged) as Tagged;
}

function untag(value: Tagged): string {
  return JSON.stringify(value).replace(stringOrNumber, (token) =>
    token.startsWith('"s') ? `"${token.slice(2)}` : token.slice(2, -1),
  );
}

const isList = (value: Tagged): value is readonly Tagged[] => Array.isArray(value);
const isFields = (value: Tagged): value is Fields =>
  typeof value === "object" && value !== null && !isList(value);

/** Returns the source of a number, or `undefined` for another value. */
function sourceOf(value: Tagged): string | undefined {
  return typeof value === "string" && value.startsWith("n") ? value.slice(1) : undefined;
}

function merge({ stored, seen, wanted }: Versions<Tagged>): Tagged | undefined {
  if (isFields(stored) && isFields(seen) && isFields(wanted)) return mergeFields({ stored, seen, wanted });
  if (isList(stored) && isList(seen) && isList(wanted) && stored.length === seen.length) {
    return mergeElements({ stored, seen, wanted });
  }
  const source = sourceOf(stored);
  const isUntouched =
    source !== undefined && wanted === seen && untag(wanted) === JSON.stringify(Number(source));
  return isUntouched ? stored : wanted;
}

function mergeFields({ stored, seen, wanted }: Versions<Fields>): Fields | undefined {
  const merged: Record<string, Tagged> = {};
  for (const name of new Set([...Object.keys(stored), ...Object.keys(wanted)])) {
    const [before, shown, after] = [stored[name], seen[name], wanted[name]];
    if (after === undefined) {
      if (before !== undefined && shown === undefined) merged[name] = before;
      continue;
    }
    const value =
      before === undefined || shown === undefined
        ? after
        : merge({ stored: before, seen: shown, wanted: after });
    if (value === undefined) return undefined;
    merged[name] = value;
  }
  return merged;
}

/** Matches an unchanged element wherever it has moved, and a changed one if no other has changed or moved there. */
function mergeElements({ stored, seen, wanted }: Versions<readonly Tagged[]>): readonly Tagged[] | undefined {
  const mergeFrom = (at: number, after: Tagged): Tagged | undefined =>
    merge({ stored: stored[at] ?? null, seen: seen[at] ?? null, wanted: after });
  const unmatched = new Map<string, number[]>();
  for (let at = seen.length - 1; at >= 0; at -= 1) {
    getOrCreate(unmatched, JSON.stringify(seen[at]), () => []).push(at);
  }

  const origins = wanted.map((one) => unmatched.get(JSON.stringify(one))?.pop());
  const [left, added] = [
    [...unmatched.values()].flat(),
    origins.flatMap((from, at) => (from === undefined ? at : [])),
  ];
  const [changed] = added;
  if (changed !== undefined && added.length === 1 && left.length === 1 && left[0] === changed) {
    origins[changed] = changed;
  } else {
    // An element that is gone may live on in a changed one, or in a kept one that looked the same.
    const keptBy = new Map(origins.map((from, at) => [JSON.stringify(wanted[at]), from]));
    const mayLiveOn = (at: number): boolean => {
      const twin = keptBy.get(JSON.stringify(seen[at]));
      if (twin !== undefined) return JSON.stringify(stored[twin]) !== JSON.stringify(stored[at]);
      return added.length > 0 && hasUnseen(stored[at] ?? null, seen[at] ?? null);
    };
    if (left.some(mayLiveOn)) return undefined;
  }

  const merged = origins.map((from, at) =>
    from === undefined ? wanted[at] : mergeFrom(from, wanted[at] ?? null),
  );
  return merged.every((one) => one !== undefined) ? merged : undefined;
}

/** Reports whether a dropped field or a rounded number makes `seen` differ from `stored`. */
function hasUnseen(stored: Tagged | undefined, seen: Tagged | undefined): boolean {
  if (stored === undefined || seen === undefined) return stored !== undefined;
  if (isList(stored) && isList(seen)) return stored.some((one, at) => hasUnseen(one, seen[at]));
  if (isFields(stored) && isFields(seen)) {
    return Object.entries(stored).some(([name, one]) => hasUnseen(one, seen[name]));
  }
  const source = sourceOf(stored);
  return source !== undefined && digitsOf(source) !== digitsOf(String(Number(source)));
}

/** Returns the significant digits of a number, which its notation does not affect. */
function digitsOf(source: string): string {
  const [digits = ""] = /[1-9](?:\d*[1-9])?/u.exec(source.replace(/[eE].*|\./gu, "")) ?? [];
  return digits;
}
