/** Derives the largest requests of each route from the API table: long paths and parameters, filters and bodies. */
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
const bodyBytes = 500_000;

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
