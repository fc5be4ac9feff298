/** Derives fuzz seeds and dictionary words from the HTTP API table, so that new routes are fuzzed too. */
import type { Content } from "../../src/wire/api/operation.ts";
import { areas, entriesOf, type Entry } from "../../src/wire/api/table.ts";
import type { Codec } from "../../src/wire/schema/codec.ts";

/** A valid value for each kind of parameter. */
const samples = {
  flag: "",
  choice: "true",
  text: "a",
  integer: "1",
  duration: "1ms",
  time: "2026-01-02T03:04:05Z",
} as const;

/** Returns a valid request for every operation under one of `starts`: the request line, then the body. */
export function apiSeeds(starts: readonly string[]): readonly string[] {
  return entriesBelow(starts).map(({ path, method, operation: { query = {}, body } }) => {
    const pairs = Object.entries(query).map(([name, { kind }]) => `${name}=${samples[kind]}`);
    const text = body === undefined ? "" : sampleOf(body);
    return `${method} ${filled(path)}${pairs.length === 0 ? "" : `?${pairs.join("&")}`}\n${text}`;
  });
}

/** Returns the dictionary for those requests: methods, paths, parameters and body fields. */
export function apiWords(starts: readonly string[]): readonly string[] {
  const words = new Set<string>();
  for (const { path, method, operation } of entriesBelow(starts)) {
    words.add(`${method} `).add(filled(path));
    for (const name of Object.keys(operation.query ?? {})) words.add(`${name}=`);
    if (operation.body !== undefined && !("description" in operation.body)) addMembers(operation.body, words);
  }
  return [...words];
}

function entriesBelow(starts: readonly string[]): readonly Entry[] {
  return areas.flatMap(entriesOf).filter(({ path }) => starts.some((start) => path.startsWith(start)));
}

function filled(path: string): string {
  return path.replace(/\{\w+\}/g, "a");
}

function sampleOf(body: Content): string {
  if ("description" in body) return "a";
  return body.zero === null ? "[]" : body.json(body.zero);
}

/** Skips names already added, so recursive structs terminate. */
function addMembers({ form }: Codec<unknown>, words: Set<string>): void {
  if (form?.kind === "list" || form?.kind === "map") addMembers(form.item, words);
  if (form?.kind !== "struct") return;
  for (const { name, codec } of form.members) {
    if (words.has(name)) continue;
    words.add(name);
    addMembers(codec, words);
  }
}
