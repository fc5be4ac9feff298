/**
 * Derives the largest requests of each route from the API table: long paths and parameters, filters and bodies. Most of
 * these are invalid, so `stretchesOf` also enlarges valid ones, which `test/stretch/writes` declares.
 */
import {
  isOpaqueContent,
  isUnionContent,
  type Content,
  type Parameter,
} from "../../src/wire/api/operation.ts";
import type { Entry } from "../../src/wire/api/table.ts";
import type { Codec } from "../../src/wire/schema/codec.ts";

export interface LargeRequest {
  /** Names the request in a failure. */
  readonly title: string;
  readonly target: string;
  readonly body?: string;
}

/** A little below the limits on a request's head and body. */
const headBytes = 1_000_000;
export const bodyBytes = 500_000;

/** Repeats `part` until the text has about `bytes` characters. */
function repeated(bytes: number, part: (at: number) => string, separator: string): string {
  const parts: string[] = [];
  for (let length = 0; length < bytes; length += (parts.at(-1)?.length ?? 0) + separator.length)
    parts.push(part(parts.length));
  return parts.join(separator);
}

const longText = "a".repeat(headBytes);
/** An error message that repeats them must escape the quotes. */
const manyWords = repeated(headBytes, (at) => `"w${at}"`, "+");

/** Filters on a text field: far beyond the limits, and just within them. */
function filtersOn(field: string): Readonly<Record<string, string>> {
  const anyOf = (bytes: number, part: (at: number) => string): string => repeated(bytes, part, " or ");
  return {
    "many patterns": anyOf(60_000, (at) => `${field} matches "${at}.{1000}.{1000}.{1000}.{1000}"`),
    "many comparisons": anyOf(20_000, (at) => `${field} == "none-${at}-none"`),
    "slow pattern": `${field} matches "(.?){1000}(.?){500}[!]"`,
  };
}

/** Returns the path to a text field of a response's rows, for filters. */
function textFieldOf(content: Content): string {
  const find = (shape: Codec<unknown>["shape"], depth: number): string | undefined => {
    if (shape?.kind === "list") return find(shape.item, depth);
    if (shape?.kind === "map") return find(shape.value, depth);
    if (shape?.kind !== "struct" || depth > 1) return undefined;
    for (const [name, field] of shape.fields) if (field.kind === "text") return name;
    for (const [name, field] of shape.fields) {
      const inner = find(field, depth + 1);
      if (inner !== undefined) return `${name}.${inner}`;
    }
    return undefined;
  };
  return (isOpaqueContent(content) || isUnionContent(content) ? undefined : find(content.shape, 0)) ?? "ID";
}

/** Values that make a repeated parameter valid. */
const repeatedValues: Readonly<Record<string, (at: number) => string>> = {
  "node-meta": (at) => `k${at}:v`,
  topic: (at) => `kv:own/${at}`,
};
/** By the name of a repeated parameter, which many routes share. */
const longestQueries = new Map<string, string>();

function queriesOf(
  name: string,
  parameter: Parameter,
  { operation }: Entry,
): Readonly<Record<string, string>> {
  if (parameter.kind === "flag" || parameter.kind === "choice") return { set: `${name}=true` };
  if (name === "filter") {
    const filters = Object.entries(filtersOn(textFieldOf(operation.response)));
    return Object.fromEntries(filters.map(([title, text]) => [title, `filter=${encodeURIComponent(text)}`]));
  }
  if (parameter.isRepeated === true) {
    const value = repeatedValues[name] ?? ((at) => `v${at}`);
    const longest = longestQueries.get(name) ?? repeated(headBytes, (at) => `${name}=${value(at)}`, "&");
    longestQueries.set(name, longest);
    return {
      repeated: longest,
      "repeated alike": `${name}=${value(0)}&`.repeat(1_000),
      "repeated 1,000 times": Array.from({ length: 1_000 }, (_, at) => `${name}=${value(at)}`).join("&"),
      "repeated 200 times": Array.from({ length: 200 }, (_, at) => `${name}=${value(at)}`).join("&"),
    };
  }
  if (parameter.kind === "text" || parameter.kind === "time")
    return { long: `${name}=${longText}`, words: `${name}=${manyWords}` };
  const long = `${name}=${"9".repeat(headBytes)}${parameter.kind === "duration" ? "ns" : ""}`;
  return { long, ...(name === "max_stale" && { quotes: `${name}=${'"'.repeat(headBytes)}` }) };
}

interface ListField {
  readonly path: readonly string[];
  /** Number of fields that an empty item expands to. */
  readonly weight: number;
}

function listFieldsOf({ form }: Codec<unknown>, path: readonly string[]): readonly ListField[] {
  if (form?.kind === "list") {
    const item = form.item.form;
    return [{ path, weight: item?.kind === "struct" ? item.members.length : 0 }];
  }
  if (form?.kind !== "struct" || path.length > 2) return [];
  return form.members.flatMap(({ name, codec }) => listFieldsOf(codec, [...path, name]));
}

const emptyItems = `[${repeated(bodyBytes, () => "{}", ",")}]`;
/** As many items as a body may have. */
const paddedItems = `[${repeated(bodyBytes, () => "{}".padEnd(16), ",")}]`;
const textItems = `[${repeated(bodyBytes, (at) => `"${at}"`, ",")}]`;

/** Fills the list of a struct that grows most when it is decoded. */
function bodiesOfStruct(codec: Codec<unknown>): Readonly<Record<string, string>> {
  const members = codec.form?.kind === "struct" ? codec.form.members : [];
  const kind = members.find(({ name }) => name === "Kind")?.codec.form;
  const only = kind !== undefined && "only" in kind ? kind.only : undefined;
  const names = members.filter(({ name }) => name === "Name" || name === "Node" || name === "Address");
  const head = [
    ...(only === undefined ? [] : [`"Kind":"${only}"`]),
    ...names.map(({ name }) => `"${name}":"own"`),
  ];
  const [list] = listFieldsOf(codec, []).toSorted((a, b) => b.weight - a.weight);
  if (list === undefined) return {};
  const items = list.weight > 0 ? paddedItems : textItems;
  const filled = list.path.reduceRight((inner, name) => `{"${name}":${inner}}`, items);
  const body = list.path.length === 0 ? filled : `{${[...head, filled.slice(1)].join(",")}`;
  const title = `${only ?? ""} ${list.path.join(".")}`;
  return {
    [`${title} full`]: body,
    ...(list.weight > 0 && only === undefined && { [`${title} dense`]: body.replace(items, emptyItems) }),
  };
}

const genericBodies = {
  "many fields": `{${repeated(bodyBytes, (at) => `"f${at}":0`, ",")}}`,
  nested: `${'{"Config":'.repeat(9_000)}0${"}".repeat(9_000)}`,
};
const hugeBody = "0".repeat(128 * 1024 * 1024);

function bodiesOf(content: Content): Readonly<Record<string, string>> {
  if (isOpaqueContent(content)) return { ...genericBodies, items: emptyItems };
  const structs = isUnionContent(content) ? content.structs : [content];
  return Object.assign({ ...genericBodies }, ...structs.map(bodiesOfStruct)) as Record<string, string>;
}

/**
 * Lists the requests for one operation. `names` fill its path. A parameter that many routes share is made long only
 * once: `seen` holds those that were.
 */
export function* largestRequests(
  entry: Entry,
  { names, seen }: { readonly names: readonly string[]; readonly seen: Set<Parameter> },
): Generator<LargeRequest> {
  const { path, operation } = entry;
  const filled = (name: string): string => path.replaceAll(/\{\w+\}/gu, name);
  const targets = [...new Set(names.map(filled))];
  const [target = path] = targets;
  for (const one of targets) yield { title: one, target: one };
  if (path.includes("{")) yield { title: "long path", target: filled(longText.slice(headBytes / 2 + 1_000)) };
  for (const [name, parameter] of Object.entries(operation.query ?? {})) {
    const dependsOnRows = name === "filter" || parameter.isRepeated === true || parameter.kind === "flag";
    if (!dependsOnRows && seen.has(parameter)) continue;
    seen.add(parameter);
    for (const [title, query] of Object.entries(queriesOf(name, parameter, entry)))
      for (const one of query.length < 100 ? targets : [target])
        yield { title: `${one}?${name} ${title}`, target: `${one}?${query}` };
  }
  if (entry.method !== "GET") yield { title: "huge body", target, body: hugeBody };
  if (operation.body === undefined) return;
  for (const [title, body] of Object.entries(bodiesOf(operation.body))) yield { title, target, body };
}

/** Enlarges one field of a valid value. */
export interface Stretch {
  /** The field's path, and the way in which it grows. */
  readonly title: string;
  /** Returns the whole value, with about so many bytes more. */
  readonly make: (bytes: number) => unknown;
}

/** Marks the place in a list's first item where its copies differ. */
export const copyMark = "#";
/** A body may have one object or list for so many of its bytes. */
const bytesPerObject = 33;
const mapFields = /(?:Meta|TaggedAddresses|Config|Add|Set|Subsets|Mappings)$/u;
const depths = [100, 9_000];

function unitOf(text: string, path: string): string {
  if (/^\d+[smh]$/u.test(text)) return "0s";
  return /(?:key|prefix)$/iu.test(path) ? "a/" : "a";
}

function* textStretches(text: string, path: string): Generator<Stretch> {
  const unit = unitOf(text, path);
  yield { title: `${path} long`, make: (bytes) => text + unit.repeat(bytes / unit.length) };
  if (!path.endsWith(".free")) return;

  for (const depth of depths) {
    const nested = (levels: number): unknown => JSON.parse(`${"[".repeat(levels)}1${"]".repeat(levels)}`);
    yield { title: `${path} ${depth} deep`, make: (bytes) => nested(Math.min(depth, bytes >> 1)) };
  }
}

function copiesOf(item: unknown, bytes: number): unknown[] {
  const text = JSON.stringify(item);
  const count = (pattern: RegExp | string): number => text.split(pattern).length - 1;
  const itemBytes = Math.max(text.length + 1 + 3 * count(copyMark), bytesPerObject * count(/[[{]/u));
  return Array.from({ length: bytes / itemBytes }, (_, at): unknown =>
    JSON.parse(text.replaceAll(copyMark, at.toString(36))),
  );
}

function* listStretches(list: readonly unknown[], path: string): Generator<Stretch> {
  if (list.length > 0)
    yield { title: `${path} many`, make: (bytes) => [...copiesOf(list[0], bytes), ...list.slice(1)] };
  for (const [at, item] of list.entries())
    for (const { title, make } of stretchesOf(item, `${path}[${at}]`))
      yield { title, make: (bytes) => list.with(at, make(bytes)) };
}

function* objectStretches(object: object, path: string): Generator<Stretch> {
  const fields: [string, unknown][] = Object.entries(object);
  if (mapFields.test(path)) {
    const first = fields[0]?.[1];
    const pair = [`k${copyMark}`, typeof first === "string" ? `v${copyMark}` : first];
    const pairs = (bytes: number): object => Object.fromEntries(copiesOf(pair, bytes) as [string, unknown][]);
    yield { title: `${path} many keys`, make: (bytes) => ({ ...object, ...pairs(bytes) }) };
    yield { title: `${path} long key`, make: (bytes) => ({ ...object, ["k".repeat(bytes)]: first }) };
  }

  for (const [name, field] of fields)
    for (const { title, make } of stretchesOf(field, path === "" ? name : `${path}.${name}`))
      yield { title, make: (bytes) => ({ ...object, [name]: make(bytes) }) };
}

/** Lengthens each text, list and map of a JSON value in turn. A field named `free` is also nested. */
export function stretchesOf(value: unknown, path = ""): Iterable<Stretch> {
  if (typeof value === "string") return textStretches(value, path);
  if (Array.isArray(value)) return listStretches(value, path);
  return typeof value === "object" && value !== null ? objectStretches(value, path) : [];
}
