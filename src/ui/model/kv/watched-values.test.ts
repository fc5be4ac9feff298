import { expect, test } from "bun:test";
import type { ListedVersion } from "./history.ts";
import { valuesInRows, WatchedValues } from "./watched-values.ts";

const row = (Key: string, ModifyIndex: number, Value: string): object => ({ Key, ModifyIndex, Value });

function watched(...responses: readonly (readonly object[])[]): WatchedValues {
  const values = new WatchedValues();
  for (const response of responses) values.show(valuesInRows(response));
  return values;
}

/** Takes the versions that the history lists with their values, or its whole list. */
async function withdrawn(
  values: WatchedValues,
  listed: readonly (number | ListedVersion)[] | "none" | "unknown",
): Promise<string[]> {
  const toVersion = (one: number | ListedVersion): ListedVersion =>
    typeof one === "number" ? { Version: one, Deleted: false, ValueOmitted: false } : one;
  const lines = await values.withdrawn(async () =>
    typeof listed === "string" ? listed : listed.map(toVersion),
  );
  return [...lines].filter((line) => !line.endsWith(","));
}

test("withdraws a replaced value once the history omits its version", async () => {
  const values = watched([row("a", 1, "old")], [row("a", 2, "newer")], [row("a", 3, "newest")]);
  expect(await withdrawn(values, [3, 2, 1])).toEqual([]);
  expect(await withdrawn(values, [3, 2])).toEqual(['"Value": "old"']);
  expect(await withdrawn(values, [])).toEqual(['"Value": "newer"']);
});

test("keeps a value that is still current", async () => {
  expect(await withdrawn(watched([row("a", 1, "same")], [row("a", 2, "same")]), [2])).toEqual([]);
});

test("withdraws a deleted value unless a rule keeps it", async () => {
  const deletion = { Version: 3, Deleted: true, ValueOmitted: false };
  const omitted = { Version: 1, Deleted: false, ValueOmitted: true };
  const values = watched([row("a", 1, "old")], [row("a", 2, "new")]);
  expect(await withdrawn(values, [2, omitted])).toEqual([]);
  values.show([]);
  expect(await withdrawn(values, [deletion, 2, omitted])).toEqual(['"Value": "old"']);
});

test.each(["none", "unknown"] as const)(
  "with the history %s, only a deletion withdraws values",
  async (listed) => {
    const values = watched([row("a", 1, "old")], [row("a", 2, "new")]);
    expect(await withdrawn(values, listed)).toEqual([]);
    values.show([]);
    expect(await withdrawn(values, listed)).toEqual(['"Value": "new"', '"Value": "old"']);
  },
);

test("checks ten keys, and withdraws the replaced values of the others", async () => {
  const rows = Array.from({ length: 11 }, (_, at) => row(`k${at}`, 1, `v${at}`));
  expect(await withdrawn(watched(rows, []), [1])).toEqual(['"Value": "v0"']);
});

test("finds the values of versions, and none in a list of names", () => {
  const versions = [{ Key: "a", Namespace: "team", Version: 7, Value: "x" }];
  expect(valuesInRows(versions)).toMatchObject([{ key: "a", namespace: "team", version: 7 }]);
  expect(valuesInRows(["a", null, { Key: "a", Value: null }])).toEqual([]);
});
