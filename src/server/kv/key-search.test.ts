import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { allowAll, type Authorizer } from "../../acl/authorizer.ts";
import { mayOnly } from "../../acl/testing/kit.ts";
import { displayText, utf8ByteString, type ByteString } from "../../lib/bytes/byte-string.ts";
import { kvSet } from "../../state/kv/kv.ts";
import { StateStore } from "../../state/store/store.ts";
import { DirEntry, KeyFindRequest } from "../../wire/kv/structs.ts";
import { defaultSearchLimits, KeySearch, type SearchLimits } from "./key-search.ts";

function storeOf(entries: Readonly<Record<string, string>>): StateStore {
  const store = new StateStore();
  Object.entries(entries).forEach(([name, value], at) => {
    const Key = utf8ByteString(name);
    kvSet(store, at + 1, DirEntry.make({ Key, Value: new TextEncoder().encode(value) }));
  });
  store.commit();
  return store;
}

interface Wish {
  readonly prefix?: string;
  readonly words?: readonly string[];
  readonly values?: boolean;
  readonly separator?: string;
  readonly limit?: number;
}

/** Returns the names from all pages and the page count. */
function pagesOf(
  store: StateStore,
  { prefix = "", words = [], values = false, separator = "", limit = 1000 }: Wish,
  {
    authorizer = allowAll,
    limits = defaultSearchLimits,
  }: { authorizer?: Authorizer; limits?: SearchLimits } = {},
): { readonly names: readonly string[]; readonly pages: number; readonly total: number } {
  const names: string[] = [];
  let After = "" as ByteString;
  let total = 0;
  for (let pages = 1; ; pages += 1) {
    const request = KeyFindRequest.make({
      Prefix: utf8ByteString(prefix),
      Words: words,
      InValues: values,
      Separator: utf8ByteString(separator),
      After,
      Limit: limit,
    });
    const search = new KeySearch(store, request, { authorizer, limits });
    while (!search.step());
    const found = search.found();
    if (pages === 1) total = found.Total;
    names.push(...(found.Keys ?? []).map(({ Key }) => displayText(Key)));
    if (found.Next === "") return { names, pages, total };
    After = found.Next;
  }
}

describe("a key search", () => {
  test("is never cut off at a key that may not be read", () => {
    const store = storeOf({ a: "x", hidden1: "long value", hidden2: "long value", z: "word" });
    const authorizer = mayOnly((_, key) => !key.startsWith("hidden"));
    const limits = { keysMax: 2, valueBytesMax: 8, workPerStep: 1 };
    const found = pagesOf(store, { words: ["word"], values: true }, { authorizer, limits });
    expect(found).toMatchObject({ names: ["z"], pages: 1 });
  });

  const store = storeOf({
    "app/DB/port": "5432",
    "app/db/host": "Port-au-Prince",
    "app/web": "x",
    "app/Ärger": "größe",
    "db/port": "1",
  });

  test.each([
    { words: ["db", "PORT"], found: ["app/DB/port"] },
    { words: ["db"], found: ["app/DB/port", "app/db/host"] },
    { words: ["app"], found: [] },
    { words: ["db", "port"], values: true, found: ["app/DB/port", "app/db/host"] },
    { words: ["ärger"], found: ["app/Ärger"] },
    { words: ["GRÖSSE"], values: true, found: [] },
    { words: ["GRÖßE"], values: true, found: ["app/Ärger"] },
    { words: ["db"], separator: "/", found: ["app/DB/", "app/db/"] },
  ])("for $words below app/, values: $values", ({ found, ...wish }) => {
    expect(pagesOf(store, { prefix: "app/", ...wish }).names).toEqual(found);
  });

  test("matches a brute-force scan for any page size, limits and permissions", async () => {
    const letter = fc.constantFrom("a", "b", "/", "é");
    const name = fc.array(letter, { minLength: 1, maxLength: 5 }).map((letters) => letters.join(""));
    await fc.assert(
      fc.property(
        fc.uniqueArray(name, { maxLength: 20 }),
        fc.record({
          prefix: fc.constantFrom("", "a", "a/"),
          separator: fc.constantFrom("", "/"),
          words: fc.constantFrom([], ["a"], ["é", "b"]),
          limit: fc.integer({ min: 1, max: 4 }),
        }),
        fc.record({ keysMax: fc.integer({ min: 1, max: 6 }), workPerStep: fc.integer({ min: 1, max: 5 }) }),
        (keys, { prefix, separator, words, limit }, bounds) => {
          const authorizer = mayOnly((right, key) => right !== "key:read" || !key.endsWith("b"));
          const wanted = keys
            .filter((key) => key.startsWith(prefix) && !key.endsWith("b"))
            .filter((key) => words.every((word) => key.slice(prefix.length).includes(word)))
            .map((key) => {
              const at = separator === "" ? -1 : key.indexOf(separator, prefix.length);
              return at < 0 ? key : key.slice(0, at + 1);
            });
          const expected = [...new Set(wanted)];
          const many = storeOf(Object.fromEntries(keys.map((key) => [key, ""])));
          const limits = { ...bounds, valueBytesMax: 1 };
          const { names } = pagesOf(many, { prefix, separator, words, limit }, { authorizer, limits });
          expect(names.toSorted()).toEqual(expected.toSorted());
          if (words.length === 0) {
            expect(pagesOf(many, { prefix, separator, limit }, { authorizer }).total).toBe(expected.length);
          }
        },
      ),
      { numRuns: 125 },
    );
  });
});
