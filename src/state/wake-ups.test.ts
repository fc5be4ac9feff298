/** Each hand-written `fire` outside `store` has one case here, which fails without it. */
import { completeWork } from "../lib/async/sliced-work.ts";
import { expect, test } from "bun:test";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { healthRecordingKeys } from "../domain/well-known-names.ts";
import { NodeService } from "../wire/definitions/service.ts";
import { encodeMsgpack } from "../wire/schema/codec.ts";
import { Encoded } from "../wire/schema/encoded.ts";
import { bytes, str } from "../wire/schema/scalars.ts";
import { struct, type StructCodec } from "../wire/schema/struct.ts";
import { AclPolicy, AclRole } from "../wire/structs/acl.ts";
import { HealthCheck, Node } from "../wire/structs/catalog.ts";
import { AnyConfigEntry, emptyEntry } from "../wire/structs/config/entry.ts";
import { StoredConfigEntry } from "../wire/structs/config/stored-entry.ts";
import { aclPolicies, aclRoles, grantsTopic } from "./acl/tables.ts";
import { serviceDump } from "./catalog/dumps.ts";
import {
  applyHealthRecording,
  healthHistoryLog,
  putCheck,
  shrinkHealthHistory,
  transitionsOf,
} from "./catalog/health-history.ts";
import { checksInState, serviceChecks } from "./catalog/health.ts";
import { collectMeshServices, collectServices } from "./catalog/reads.ts";
import { walkChecks, nodes, services } from "./catalog/tables.ts";
import { systemMetadata } from "./cluster/system-metadata.ts";
import {
  asSessionEnd,
  noStamp,
  readKeyHistory,
  shrinkKeyHistory,
  undatedChangesTopic,
  recordingKeys,
} from "./kv/history.ts";
import { addTombstone, tombstoneAddedTopic } from "./kv/tombstones.ts";
import { configEntries, entryKindTopic } from "./mesh/config-entries.ts";
import { gatewaysFor } from "./mesh/gateway-links.ts";
import { configLinks, gatewayKind } from "./mesh/virtual-ips.ts";
import type { Scope } from "./store/scope.ts";
import { StateStore } from "./store/store.ts";
import { WatchSet } from "./store/watch.ts";
import { checkServiceNodes } from "./catalog/testing/reads.ts";

interface Case {
  readonly prepare?: (scope: Scope) => unknown;
  readonly read: (scope: Scope) => unknown;
  readonly write: (scope: Scope) => unknown;
}

const putNode = (scope: Scope, Address: string): void =>
  nodes.put(scope, 1, Node.make({ Node: "n", Address }));

function putWeb(scope: Scope, fields: Partial<NodeService> = {}): void {
  services.put(scope, 1, { node: "n", row: NodeService.make({ ID: "web", Service: "web", ...fields }) });
}

/** Sets the check of a service, or for "" that of the node. */
function setStatus(scope: Scope, service: string, Status: string): void {
  const owner = { Node: "n", ServiceID: service, ServiceName: service };
  putCheck(scope, 1, HealthCheck.make({ ...owner, CheckID: `check:${service}`, Status }));
}

const EntryRequest = struct("EntryRequest", { Entry: AnyConfigEntry });
const web = { service: "web", connect: false, tags: undefined };
const failWeb = (scope: Scope): void => setStatus(scope, "web", "critical");
const failNode = (scope: Scope): void => setStatus(scope, "", "critical");
const makeGateway = (scope: Scope): void => putWeb(scope, { Kind: "mesh-gateway" });
const gateways = (scope: Scope): unknown => serviceDump(scope, { kind: "mesh-gateway" });
const webHistory = (scope: Scope): unknown => transitionsOf(scope, { service: "web", node: "" });
const encoded = <T>(codec: StructCodec<T>, row: T): Encoded<T> =>
  new Encoded(codec, encodeMsgpack(codec, row));

const cases: Readonly<Record<string, Case>> = {
  "a node's address wakes its services": {
    read: (scope) => checkServiceNodes(scope, web),
    write: (scope) => putNode(scope, "10.0.0.2"),
  },
  "a check wakes its service's health": { read: (scope) => checkServiceNodes(scope, web), write: failWeb },
  "a check wakes its service's checks": {
    read: (scope) => completeWork(serviceChecks(scope, { service: "web", meta: null })),
    write: failWeb,
  },
  "a check wakes its state": {
    read: (scope) => completeWork(checksInState(scope, { state: "critical", meta: null })),
    write: failWeb,
  },
  "a node's check wakes other namespaces": {
    read: (scope) => [...walkChecks(scope.in("team"))],
    write: failNode,
  },
  "an instance wakes its kind": { read: gateways, write: makeGateway },
  "an instance wakes its former kind": { prepare: makeGateway, read: gateways, write: putWeb },
  "a tag wakes the list of services": {
    read: (scope) => completeWork(collectServices(scope, null)),
    write: (scope) => putWeb(scope, { Tags: ["new"] }),
  },
  "a first proxy wakes the list of mesh services": {
    read: (scope) => completeWork(collectMeshServices(scope)),
    write: (scope) => putWeb(scope, { Kind: "connect-proxy" }),
  },
  "a gateway's link wakes Connect lookups": {
    read: (scope) => gatewaysFor(scope, "web"),
    write: (scope) => configLinks.put(scope, 2, { kind: gatewayKind, name: "out", services: ["web"] }),
  },
  "a config entry of any namespace wakes the readers of its kind": {
    read: (scope) => scope.dependOn(entryKindTopic("tcp-route")),
    write: (scope) => {
      const request = { Entry: emptyEntry("tcp-route", "web", "team") };
      const parts = [encodeMsgpack(str, "tcp-route"), encodeMsgpack(EntryRequest, request)];
      configEntries.put(scope, 2, new StoredConfigEntry(encodeMsgpack(bytes, Buffer.concat(parts))));
    },
  },
  "a transition wakes its service's history": { read: webHistory, write: failWeb },
  "a transition wakes its node's history": {
    read: (scope) => transitionsOf(scope, { service: "", node: "n" }),
    write: failWeb,
  },
  "a node's transition wakes its services' histories": { read: webHistory, write: failNode },
  "shrinking wakes the health history": {
    prepare: failWeb,
    read: webHistory,
    write: (scope) => completeWork(shrinkHealthHistory(scope, 0)),
  },
  "the end of recording wakes the health history": {
    prepare: failWeb,
    read: webHistory,
    write: (scope) => {
      systemMetadata.delete(scope, 2, healthRecordingKeys.permanent);
      applyHealthRecording(scope, "permanent");
    },
  },
  "a compaction wakes the histories of other services": {
    prepare: failWeb,
    read: webHistory,
    write: (scope) => {
      healthHistoryLog.write(scope).compactAtBytes = 0;
      for (const status of ["passing", "critical"]) setStatus(scope, "db", status);
    },
  },
  "shrinking wakes the key history": {
    read: readKeyHistory,
    write: (scope) => completeWork(shrinkKeyHistory(scope, 2, 0)),
  },
  "an undated change wakes the leader's trim": {
    prepare: (scope) =>
      recordingKeys(scope, { index: 1, stamp: { ...noStamp, Time: 1 }, keysOf: [scope] }, () => undefined),
    read: (scope) => scope.dependOn(undatedChangesTopic),
    write: (scope) => asSessionEnd(scope, () => undefined),
  },
  "a tombstone wakes the leader's reaper": {
    read: (scope) => scope.dependOn(tombstoneAddedTopic),
    write: (scope) => addTombstone(scope, 2, "k"),
  },
  "a policy of any namespace wakes the readers of grants": {
    read: (scope) => scope.dependOn(grantsTopic),
    write: (scope) =>
      aclPolicies.table.put(scope.in("team"), 2, encoded(AclPolicy, AclPolicy.make({ ID: "p" }))),
  },
  "a role of any namespace wakes the readers of grants": {
    read: (scope) => scope.dependOn(grantsTopic),
    write: (scope) => aclRoles.table.put(scope.in("team"), 2, encoded(AclRole, AclRole.make({ ID: "r" }))),
  },
};

test.each(Object.entries(cases))("%s", (_, { prepare, read, write }) => {
  const store = new StateStore();
  systemMetadata.put(store, 1, {
    Key: healthRecordingKeys.permanent,
    Value: "on",
    CreateIndex: 1,
    ModifyIndex: 1,
  });
  putNode(store, "10.0.0.1");
  putWeb(store);
  for (const service of ["", "web"]) setStatus(store, service, "passing");
  prepare?.(store);
  store.commit();

  const watch = new WatchSet();
  read(store.recording(watch));
  let wakeCount = 0;
  store.watches.watch(watch, () => (wakeCount += 1));
  write(store);
  store.commit();
  expect(wakeCount).toBe(1);
});

test("there are as many cases as hand-written wake-ups", () => {
  const calls = [import.meta.dirname, join(import.meta.dirname, "../fsm")].flatMap((folder) =>
    readdirSync(folder, { recursive: true, encoding: "utf8" })
      .filter((path) => path.endsWith(".ts") && !path.endsWith(".test.ts") && !path.startsWith("store/"))
      .flatMap((path) => readFileSync(join(folder, path), "utf8").match(/\.fire(?:If)?\(/gu) ?? []),
  );
  expect(calls).toHaveLength(Object.keys(cases).length);
});
