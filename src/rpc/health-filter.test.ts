import { expect, test } from "bun:test";
import { silentLog, type Log } from "../lib/log.ts";
import { healthServiceNodes } from "../wire/rpc/methods.ts";
import { any } from "../wire/schema/collections.ts";
import { struct } from "../wire/schema/struct.ts";
import { CheckServiceNode, HealthCheck, IndexedCheckServiceNodes } from "../wire/structs/catalog.ts";
import type { HealthFilterField } from "./health-filter.ts";
import { testMethod, startTestRpcServer } from "./testing/kit.ts";

const statuses = ["passing", "warning", "critical"];
const Nodes = statuses.map((Status) => CheckServiceNode.make({ Checks: [HealthCheck.make({ Status })] }));

/** Returns the statuses in the response to each value of the field, and the logged fields. */
async function send(
  healthFilterField: HealthFilterField | undefined,
  values: readonly (bigint | boolean | string)[],
  field = "Invented",
): Promise<unknown> {
  const method = { ...healthServiceNodes, request: struct("Newer", { [field]: any }) };
  const logged: unknown[] = [];
  const record: Log["warn"] = (_, fields) => void logged.push(fields);
  const { pool, server } = await startTestRpcServer({
    methods: [
      testMethod(healthServiceNodes, () => Promise.resolve(IndexedCheckServiceNodes.make({ Nodes }))),
    ],
    log: { ...silentLog, info: record, warn: record },
    healthFilterField,
  });
  const found: unknown[] = [];
  for (const value of values) {
    const reply = await pool.call(server, { method, request: { [field]: value } });
    found.push(reply.Nodes?.map(({ Checks }) => Checks?.[0]?.Status));
  }
  return { found, logged };
}

test("a field that nobody named is reported and filters nothing", async () => {
  expect(await send(undefined, [1n])).toEqual({
    found: [statuses],
    logged: [{ method: "Health.ServiceNodes", field: "Invented" }],
  });
});

test("the named field drops instances by its value, and is not reported as unknown", async () => {
  const usable = ["passing", "warning"];
  expect(await send({ name: "Invented", passingValues: ["7"] }, [0n, false, 3n, 3n, "text", 7n])).toEqual({
    found: [statuses, statuses, usable, usable, usable, ["passing"]],
    logged: [
      { field: "Invented", value: "3" },
      { field: "Invented", value: "7" },
    ],
  });
});

test.each(["", "Invented"])("HealthFilterType is honoured if the configured field is %p", async (name) => {
  expect(await send({ name, passingValues: [] }, [0n, 1n, 2n], "HealthFilterType")).toEqual({
    found: [statuses, ["passing", "warning"], ["passing"]],
    logged: ["1", "2"].map((value) => ({ field: "HealthFilterType", value })),
  });
});

test("the configuration overrides the values of HealthFilterType", async () => {
  const name = "HealthFilterType";
  expect(await send({ name, passingValues: ["1"] }, [1n, 2n], name)).toMatchObject({
    found: [["passing"], ["passing", "warning"]],
  });
});
