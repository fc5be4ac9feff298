/** Checks that every protocol method is registered, or listed here with a reason. */
import { describe, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { StructCodec } from "../wire/schema/struct.ts";
import { MsgpackReader } from "../wire/msgpack/reader.ts";
import { loginEndpoints } from "./acl/login.ts";
import type { LoginHttp } from "./acl/login-http.ts";
import { gossipEndpoints, type GossipDependencies } from "./endpoints/gossip.ts";
import { serverEndpoints } from "./server-endpoints.ts";
import { vectorsOf } from "../../tools/recordings.ts";
import { isIdempotent } from "../wire/rpc/method.ts";

/** Methods in the protocol table that are not regular server endpoints. */
const absentMethods = new Set([
  // Legacy ACL methods from before 1.4, absent in 1.16.
  "ACL.Apply",
  "ACL.Bootstrap",
  "ACL.Get",
  "ACL.GetPolicy",
  "ACL.List",
  // Served without authentication: see src/main/server/insecure-rpc.ts.
  "AutoConfig.InitialConfiguration",
  "AutoEncrypt.Sign",
]);
/** Methods of 1.16 that are missing from the 1.9 table. */
const newerMethods = new Set([
  "Catalog.VirtualIPForService",
  "Internal.AssignManualServiceVIPs",
  "Internal.CatalogOverview",
  "Internal.ExportedPeeredServices",
  "Internal.ExportedServicesForPeer",
  "Internal.IntentionUpstreams",
  "Internal.IntentionUpstreamsDestination",
  "Internal.PeeredUpstreams",
  "Internal.ServiceGateways",
  "Operator.AutopilotState",
  "Operator.TransferLeader",
  "Operator.Usage",
]);

/** Fields that 1.16 servers ignore: a hint from agent caches, and the upstream fields of older agents. */
const unreadFields = new Set(["AllowNotModifiedResponse", "Upstreams", "UpstreamIDs"]);

/** Proconsul extensions. */
const ownMethods = new Set([
  "Catalog.FailCheck",
  ...["Write", "Delete", "List", "Services", "Admit"].map((name) => `Namespace.${name}`),
  "KVS.ApplyBatch",
  "KVS.Find",
  "KVS.Range",
  "Txn.ApplyAcrossNamespaces",
  "Txn.ApplyExtended",
  "Txn.ReadAcrossNamespaces",
  "Txn.ReadExtended",
  "Coordination.Apply",
  "Coordination.Locks",
  "Coordination.Progress",
  "Coordination.Status",
  "KVS.Versions",
  "KVS.Deleted",
  "Activity.List",
  "Activity.Counts",
  "Health.Timelines",
  "Queue.Advance",
  "Queue.Apply",
  "Queue.Status",
  "Queue.DeadLetters",
  "Queue.RestoreStatus",
  ...["Create", "List", "Revoke", "Redeem"].map((name) => `Invitation.${name}`),
  "Machine.Remove",
  "Override.List",
  "Override.Apply",
  "Override.ApplyNode",
  "Mirror.List",
  "Mirror.Feeds",
  "Mirror.Write",
  "Mirror.Pause",
  "Mirror.Resume",
  "Mirror.Delete",
  "Health.History",
  "Health.Floors",
  "Health.SetFloor",
  "KVS.Revert",
  "KVS.Purge",
  "KVS.HistoryLimits",
  "KVS.SetHistoryLimits",
  "KVS.SetHistoryRule",
  "Internal.ResolvedExports",
  "Internal.ResolvedImports",
  "Operator.HistoryOrigin",
  "Operator.CheckRollback",
  "Operator.ReadBackup",
  "Operator.ReadGates",
  "Operator.ReplicationPause",
  "Operator.ResumeReplication",
  "Operator.ReportBackup",
  "Operator.WriteGate",
  "Status.ACLPolicy",
  "Stream.Read",
  "Stream.Snapshot",
  "ACL.BrowserMethods",
  "ACL.OIDCAuthURL",
  "ACL.OIDCCallback",
]);

const all = [
  ...serverEndpoints(),
  ...loginEndpoints({} as LoginHttp),
  ...gossipEndpoints({} as GossipDependencies),
];
/** gRPC methods are registered by path instead. */
const registered = new Map(
  all.filter(({ method }) => method.grpc === undefined).map((one) => [one.method.name, one]),
);

interface Vector {
  readonly method: string;
  readonly request_body_hex: string;
}

describe("the protocol's methods", () => {
  test("are registered, or named here (add a new one to `ownMethods`)", async () => {
    const page = readFileSync(join(import.meta.dirname, "../../docs/internals/protocol/rpc.md"), "utf8");
    const table = [...page.matchAll(/^\| ([A-Za-z]+\.[A-Za-z]+) \| \S+ \| \S+ \|$/gm)].map(
      (match) => match[1] ?? "",
    );
    expect(table.length).toBeGreaterThan(90);
    const missing = table.filter((name) => !registered.has(name));
    expect(missing.toSorted()).toEqual([...absentMethods].toSorted());
    const known = new Set([...table, ...ownMethods]);
    expect([...registered.keys()].filter((name) => !known.has(name) && !newerMethods.has(name))).toEqual([]);
  });

  test("lose no field of a request when it is forwarded, but those that servers do not read", async () => {
    const vectors = vectorsOf<Vector>("rpc.json");
    const lost = new Set<string>();
    let seen = 0;
    for (const { method, request_body_hex } of vectors) {
      const codec = registered.get(method)?.method.request as unknown as
        | Partial<StructCodec<unknown>>
        | undefined;
      // Requests nested in a byte string have no field list to check.
      if (codec?.fieldNames === undefined) continue;
      seen += 1;
      const reader = new MsgpackReader(Buffer.from(request_body_hex, "hex"));
      for (let left = reader.mapHeader() ?? 0; left > 0; left -= 1) {
        const key = reader.text();
        reader.skip();
        if (!codec.fieldNames.includes(key)) lost.add(`${method} ${key}`);
      }
    }
    expect(seen).toBeGreaterThan(30);
    expect([...lost].filter((one) => !unreadFields.has(one.split(" ")[1] ?? ""))).toEqual([]);
  });
});

test.each(["ACL.BootstrapTokens", "Internal.AssignManualServiceVIPs"])(
  "%s has the rate limit of a read, but is not repeated like one",
  (name) => {
    const method = registered.get(name)?.method;
    expect(method && isIdempotent(method)).toBe(false);
  },
);
