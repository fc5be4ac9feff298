import { expect, test } from "bun:test";
import { noPhases } from "../../lib/load/slow-log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { subjectOf } from "../../wire/load/traced-calls.ts";
import { allowAll, type Authorizer } from "../authorizer.ts";
import { mayOnly } from "../testing/kit.ts";
import { visibleLoad } from "./visible-load.ts";

/** Reads `open` in the namespace `team`, and nothing else. */
const authorizer: Authorizer = {
  ...allowAll,
  mayEverywhere: () => false,
  in: (namespace) => mayOnly((_, name) => namespace === "team" && name.startsWith("open")),
};

test.each<[string, string, object, string]>([
  ["KVS.Get", "team", { Key: "open" }, "team open"],
  ["Health.ServiceNodes", "team", { ServiceName: "open" }, "team open"],
  ["KVS.Get", "team", { Key: "closed" }, ""],
  ["KVS.Get", "other", { Key: "open" }, ""],
  ["KVS.Get", "~", { Key: "open" }, ""],
  ["KVS.Get", "*", { Key: "open" }, ""],
  ["KVS.Get", "team", { Key: "open", Datacenter: "dc2" }, ""],
  ["KVS.Get", "team", { Key: "open".repeat(200) }, ""],
  ["Health.ServiceNodes", "team", { ServiceName: "open", PeerName: "peer" }, ""],
  ["Internal.KeyringOperation", "team", { Key: "open" }, ""],
])("%s in %s shows only a readable name (%#)", (...[name, namespace, request, shown]) => {
  const { load } = new ManualClock().slicer;
  const subject = subjectOf({ method: { name, kind: "read", namespace }, request }, undefined);
  const caller = { accessor: "", address: "", operation: name, traceId: "" };
  load.slow.add({ ...caller, subject, hasFailed: false, durationMs: 1, phases: noPhases });
  const settings = { nodeName: "s1", datacenter: "dc1" };
  const { Slow } = visibleLoad(load, { table: "calls", by: [], authorizer, settings, members: [] });
  expect(Slow?.map(({ Namespace, Key, Service }) => `${Namespace} ${Key}${Service}`.trim())).toEqual([shown]);
});
