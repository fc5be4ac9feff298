import { expect, test } from "bun:test";
import { silentLog, type Log, type LogFields } from "../lib/log.ts";
import { noMetrics, type Metrics } from "../lib/metrics.ts";
import { MsgpackReader } from "../wire/msgpack/reader.ts";
import { MsgpackWriter } from "../wire/msgpack/writer.ts";
import { statusLeader } from "../wire/rpc/methods.ts";
import { encodeMsgpack } from "../wire/schema/codec.ts";
import { bool, str } from "../wire/schema/scalars.ts";
import { struct } from "../wire/schema/struct.ts";
import { DCSpecificRequest } from "../wire/structs/common.ts";
import { testMethod, startTestRpcServer } from "./testing/kit.ts";
import { UnknownFieldReporter } from "./unknown-fields.ts";

const Newer = struct("Newer", { Datacenter: str, Novelty: str });

function recorder(): { log: Log; metrics: Metrics; logged: (LogFields | undefined)[]; counted: unknown[] } {
  const logged: (LogFields | undefined)[] = [];
  const counted: unknown[] = [];
  const count: Metrics["count"] = (name, _, labels) => {
    if (name === "rpc.unknown_fields") counted.push(labels?.[0]?.value);
  };
  const log: Log = { ...silentLog, warn: (_, fields) => void logged.push(fields) };
  return { log, metrics: { ...noMetrics, count }, logged, counted };
}

test("an unknown field is logged once without its value, and its requests are counted and served", async () => {
  const { log, metrics, logged, counted } = recorder();
  const methods = [testMethod(statusLeader, ({ Datacenter }) => Promise.resolve(Datacenter))];
  const { pool, server } = await startTestRpcServer({ methods, log, metrics });
  await pool.call(server, { method: statusLeader, request: DCSpecificRequest.zero });
  expect([logged, counted]).toEqual([[], []]);
  const call = {
    method: { ...statusLeader, request: Newer },
    request: { Datacenter: "dc1", Novelty: "secret" },
  };
  expect([await pool.call(server, call), await pool.call(server, call)]).toEqual(["dc1", "dc1"]);
  expect(logged).toEqual([{ method: "Status.Leader", field: "Novelty" }]);
  expect(counted).toEqual(["Status.Leader", "Status.Leader"]);
});

test("unknown fields of an embedded value reach the outer reader", () => {
  const writer = new MsgpackWriter();
  writer.bytes(encodeMsgpack(Newer, Newer.zero));
  const reader = new MsgpackReader(writer.take());
  DCSpecificRequest.decode(reader.embedded());
  expect(reader.unknownFields).toEqual(new Set(["Novelty"]));
});

test("fields that Consul 1.16 sends are not unknown", () => {
  const Stock = struct("Stock", {
    AllowNotModifiedResponse: bool,
    Source: struct("Source", { NodePartition: str }),
  });
  const reader = new MsgpackReader(encodeMsgpack(Stock, Stock.zero));
  DCSpecificRequest.decode(reader);
  expect(reader.unknownFields).toBeUndefined();
});

test("names are escaped, and bounded in length and number", () => {
  const parts = recorder();
  const names = Array.from({ length: 1000 }, (_, at) => `F${at}`);
  new UnknownFieldReporter(parts).report("A.B", ["a\nb", "x".repeat(1000), ...names]);
  expect(parts.logged.slice(0, 2).map((fields) => fields?.["field"])).toEqual(["a\\nb", "x".repeat(64)]);
  expect(parts.logged.length).toBe(256 + 1);
});
