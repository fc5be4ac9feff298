/** The CLI does not import the state store, so it gets the tables' record types from a generated file. */
import { expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { storedTables } from "../../src/state/stored-tables.ts";

test("the added record types are those that the tables declare", () => {
  const rows = storedTables.flatMap(({ spec: { added, record } }) =>
    added && record ? `  ${record.type}: ${JSON.stringify(added.recordName)},` : [],
  );
  const text = [
    "/** Generated from `src/state/stored-tables.ts` by `UPDATE_DOCS=1 npm test -- tools/docs`. */",
    "export const addedRecordNames: Readonly<Record<number, string>> = {",
    ...rows,
    "};\n",
  ].join("\n");
  const path = join(import.meta.dirname, "../../src/wire/snapshot/added-records.ts");
  if (process.env["UPDATE_DOCS"] === "1") writeFileSync(path, text);
  expect(readFileSync(path, "utf8")).toBe(text);
});

test("added record types are from 44 to 63, between those of Consul and of Consul Enterprise", () => {
  const outside = storedTables.flatMap(({ spec: { name, added, record } }) =>
    added && record && (record.type < 44 || record.type > 63) ? `${name}: ${record.type}` : [],
  );
  expect(outside).toEqual([]);
});
