import { expect, test } from "bun:test";
import { runFake } from "../../testing/fake-host.ts";

const history = { Table: "key-history", IsOptional: true, Records: 1, OwnRecords: 0 };
const keys = (Records: number, OwnRecords: number) => ({
  Table: "kvs",
  IsOptional: false,
  Records,
  OwnRecords,
});

async function outputFor(comparison: object): Promise<string> {
  const Servers = [{ Name: "s3", StateIndex: 9, ...comparison }];
  const body = JSON.stringify({ Status: "critical", Leader: "s1", Index: 9, Servers });
  return (await runFake(["operator", "verify"], { respond: () => ({ status: 200, body }) })).stdout;
}

test.each([
  { comparison: { StateDifferences: [history] }, isNormal: true },
  { comparison: { StateDifferences: [history, keys(2, 1)] }, isNormal: false },
  { comparison: { StateDifferences: [history], LogDiffersFrom: 4, LogDiffersThrough: 5 }, isNormal: false },
])("a different history is called normal only without a mismatch: %#", async ({ comparison, isNormal }) => {
  const output = await outputFor(comparison);
  expect(output).toContain("key-history");
  expect(output.includes("This is normal")).toBe(isNormal);
});

test.each([
  [keys(1, 2), "The table kvs differs, with 1 record on s3 and 2 on s1."],
  [keys(7, 7), "The table kvs differs between s3 and s1 in the content of its records."],
])("record counts are shown only if they differ: %#", async (table, line) => {
  expect(await outputFor({ StateDifferences: [table] })).toContain(line);
});

test.each([
  [404, true],
  [501, true],
  [500, false],
])("status %d suggests an upgrade: %p", async (status, hasHint) => {
  const { stderr } = await runFake(["operator", "verify"], { respond: () => ({ status, body: "" }) });
  expect(stderr.includes("must run Proconsul")).toBe(hasHint);
});
