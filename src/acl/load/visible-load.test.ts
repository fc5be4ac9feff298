import { expect, test } from "bun:test";
import { noPhases } from "../../lib/load/slow-log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { subjectOf, type TracedCall } from "../../wire/load/traced-calls.ts";
import { allowAll, type Authorizer } from "../authorizer.ts";
import { mayOnly, testAccess } from "../testing/kit.ts";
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
  ["PeeringService.TrustBundleListByService", "team", { ServiceName: "open", Namespace: "other" }, ""],
  [
    "PeeringService.TrustBundleListByService",
    "team",
    { ServiceName: "open", Namespace: "Team" },
    "team open",
  ],
  ["Internal.KeyringOperation", "team", { Key: "open" }, ""],
])("%s in %s shows only a readable name (%#)", (...[name, namespace, request, shown]) => {
  expect(shownOf({ method: { name, kind: "read", namespace }, request }, authorizer, false)).toEqual([shown]);
});

test.each(["", "~"])("the key list policy hides a key in '%s' that the reader may not list", (namespace) => {
  const call: TracedCall = { method: { name: "KVS.Get", kind: "read", namespace }, request: { Key: "a" } };
  const reader = mayOnly((permission) => permission === "key:read");
  expect(shownOf(call, reader, true)).toEqual([""]);
  expect(shownOf(call, reader, false)).toEqual(["a"]);
  expect(shownOf(call, allowAll, true)).toEqual(["a"]);
});

function shownOf(call: TracedCall, reader: Authorizer, keyListPolicy: boolean): readonly string[] {
  const { load } = new ManualClock().slicer;
  const subject = subjectOf(call, undefined);
  const caller = { accessor: "", address: "", operation: call.method.name, traceId: "" };
  load.slow.add({ ...caller, subject, hasFailed: false, durationMs: 1, phases: noPhases });
  const settings = { ...testAccess(() => reader).settings, keyListPolicy };
  const { Slow } = visibleLoad(load, {
    table: "calls",
    by: [],
    access: { settings },
    authorizer: reader,
    settings,
    members: [],
  });
  return (Slow ?? []).map(({ Namespace, Key, Service }) => `${Namespace} ${Key}${Service}`.trim());
}
