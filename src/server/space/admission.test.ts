/** Tests which writes a leader refuses while the disks are short of space. */
import { expect, test } from "bun:test";
import * as codes from "../../domain/errors/codes.ts";
import { nodeMaintenanceId, semaphoreFlags } from "../../domain/well-known-names.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { messageOf } from "../../lib/errors.ts";
import { StateStore } from "../../state/store/store.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { DirEntry, KVSRequest } from "../../wire/kv/structs.ts";
import { preparedQueryApply } from "../../wire/rpc/prepared-query-methods.ts";
import { PreparedQuery, PreparedQueryRequest, ServiceQuery } from "../../wire/structs/prepared-query.ts";
import { catalogRegister, kvsApply, sessionApply, txnApply } from "../../wire/rpc/methods.ts";
import { HealthCheck, RegisterRequest } from "../../wire/structs/catalog.ts";
import { kvsApplyBatch, txnApplyExtended } from "../../wire/txn/methods.ts";
import { KVBatchOp, KVBatchRequest, TxnKVOp, TxnOp, TxnRequest } from "../../wire/txn/structs.ts";
import type { LoginHttp } from "../acl/login-http.ts";
import { loginEndpoints } from "../acl/login.ts";
import { leaseEndpoints } from "../leases/endpoints.ts";
import type { LeaseStore } from "../leases/lease-store.ts";
import { serverEndpoints } from "../server-endpoints.ts";
import { Server } from "../server.ts";
import { InstantConsensus, testContext } from "../testing/kit.ts";
import { Session, SessionRequest } from "../../wire/sessions/structs.ts";
import { Namespace, NamespaceWriteRequest } from "../../wire/namespaces/structs.ts";
import { namespaceWrite } from "../../wire/namespaces/methods.ts";

/** The writes that go on, by reason. */
const exempt = {
  "replaces a server, which may be the remedy":
    "Invitation.Create Invitation.Redeem Invitation.Revoke Machine.Remove",
  deletions: `ACL.AuthMethodDelete ACL.BindingRuleDelete ACL.Logout ACL.PolicyDelete ACL.RoleDelete ACL.TokenDelete
    Catalog.Deregister ConfigEntry.Delete KVS.Purge Lease.Revoke Mirror.Delete Namespace.Delete Peering.PeeringDelete`,
  health: "Catalog.FailCheck Coordinate.Update FederationState.Apply Health.SetFloor Lease.Renew",
  maintenance: "Override.Apply Override.ApplyNode",
  coordination: "Coordination.Apply Queue.Advance Queue.Apply Session.Renew",
  credentials: `ACL.BootstrapTokens ACL.Login ACL.OIDCAuthURL ACL.OIDCCallback ConnectCA.ConfigurationSet
    ConnectCA.Sign ConnectCA.SignIntermediate Peering.ExchangeSecret`,
  operation: `KVS.SetHistoryLimits KVS.SetHistoryRule Mirror.Pause Mirror.Resume Operator.AutopilotSetConfiguration
    Operator.RaftRemovePeerByAddress Operator.RaftRemovePeerByID Operator.ReportBackup Operator.ResumeReplication
    Operator.TransferLeader Operator.WriteGate`,
};

test("every write declares that it adds data, or is listed as exempt", () => {
  const writes = [
    ...serverEndpoints(),
    ...loginEndpoints({} as LoginHttp),
    ...leaseEndpoints({} as LeaseStore),
  ]
    .map(({ method }) => method)
    .filter(({ kind }) => kind === "write");
  const undeclared = writes.filter(({ addsData }) => addsData === undefined).map(({ name }) => name);
  expect(undeclared.toSorted()).toEqual(Object.values(exempt).join(" ").split(/\s+/u).toSorted());
  // These are refused before their handler runs, and so must be authorized before it.
  const early = writes.filter(({ addsData }) => addsData === "always");
  expect(early.filter(({ access }) => (access.requires ?? []).length === 0).map(({ name }) => name)).toEqual(
    [],
  );
});

type Write = (server: Server) => Promise<unknown>;

const minuteNs = 60e9;
const entry = (key: string): DirEntry => DirEntry.make({ Key: key as ByteString });
const kv =
  (Op: string, DirEnt: DirEntry, TTL = 0): Write =>
  (server) =>
    server.call(kvsApply, KVSRequest.make({ Op, DirEnt, TTL }));
const txn =
  (Verb: string, key: string, TTL = 0): Write =>
  (server) =>
    server.call(
      TTL === 0 ? txnApply : txnApplyExtended,
      TxnRequest.make({ Ops: [TxnOp.make({ KV: TxnKVOp.make({ Verb, DirEnt: entry(key), TTL }) })] }),
    );
const batch =
  (Verb: string): Write =>
  (server) =>
    server.call(
      kvsApplyBatch,
      KVBatchRequest.make({ Ops: [KVBatchOp.make({ Verb, Key: "plain" as ByteString })] }),
    );
const register =
  (
    Node: string,
    Service: string,
    { CheckID = "alive", tag = "", Output = "", Status = "passing" } = {},
  ): Write =>
  (server) =>
    server.call(
      catalogRegister,
      RegisterRequest.make({
        Node,
        Address: "10.0.0.1",
        Service: NodeService.make({ Service, Tags: [tag] }),
        Check: HealthCheck.make({ CheckID, Name: CheckID, Output, Status }),
      }),
    );
const query: Write = (server) =>
  server.call(
    preparedQueryApply,
    PreparedQueryRequest.make({
      Op: "create",
      Query: PreparedQuery.make({ Name: "web", Service: ServiceQuery.make({ Service: "web" }) }),
    }),
  );
const session =
  (Name: string): Write =>
  (server) =>
    server.call(
      sessionApply,
      SessionRequest.make({ Op: "create", Session: Session.make({ Node: "node", Name }) }),
    );
const namespace: Write = (server) =>
  server.call(namespaceWrite, NamespaceWriteRequest.make({ Namespace: Namespace.make({ Name: "team" }) }));
const sized = (key: string, bytes: number): DirEntry => ({ ...entry(key), Value: new Uint8Array(bytes) });
const long = "x".repeat(20_000);

test.each<[string, "refused" | "logged", Write]>([
  ["a new key", "refused", kv("set", entry("new"))],
  ["a new value", "refused", kv("set", entry("plain"))],
  ["a first TTL", "refused", kv("set", entry("plain"), minuteNs)],
  ["the end of a TTL", "refused", kv("set", entry("expiring"))],
  ["a renewal", "logged", kv("set", entry("expiring"), minuteNs)],
  ["a lock", "logged", kv("lock", entry("new"))],
  ["a semaphore's holders", "logged", kv("cas", { ...entry("new"), Flags: semaphoreFlags })],
  ["a deletion", "logged", kv("delete-tree", entry("p"))],
  ["a value in a transaction", "refused", txn("set", "new")],
  ["a renewal in a transaction", "logged", txn("set", "expiring", minuteNs)],
  ["a deletion in a transaction", "logged", txn("delete", "plain")],
  ["a batch of values", "refused", batch("set")],
  ["a batch of deletions", "logged", batch("delete")],
  ["a new node", "refused", register("other", "web")],
  ["a new service", "refused", register("node", "other")],
  ["a new check", "refused", register("node", "web", { CheckID: "other" })],
  ["a check's update", "logged", register("node", "web")],
  ["maintenance mode", "logged", register("node", "web", { CheckID: nodeMaintenanceId })],
  ["a prepared query", "refused", query],
  ["a namespace", "refused", namespace],
  ["a lock with a large value", "refused", kv("lock", sized("new", 20_000))],
  ["a release with a large value", "refused", kv("unlock", sized("plain", 20_000))],
  [
    "a large value with a semaphore's flags",
    "refused",
    kv("cas", { ...sized("new", 20_000), Flags: semaphoreFlags }),
  ],
  ["a lock that keeps a large value", "logged", kv("lock", sized("large", 100_000))],
  ["a renewal of about the same size", "logged", kv("set", sized("large", 101_000), minuteNs)],
  ["a growing renewal", "refused", kv("set", sized("large", 115_000), minuteNs)],
  ["a growing service", "refused", register("node", "web", { tag: long })],
  [
    "a large service's check",
    "logged",
    register("node", "large", { CheckID: "up", tag: long, Output: "ok" }),
  ],
  ["a growing output", "refused", register("node", "web", { Output: long })],
  ["a failure with a long output", "logged", register("node", "web", { Output: long, Status: "critical" })],
  ["a session", "logged", session("worker")],
  ["a large session", "refused", session(long)],
])("%s is %s", async (_name, expected, write) => {
  const store = new StateStore();
  let isShort = false;
  const consensus = Object.assign(new InstantConsensus(stateMachine(store)), { lacksRoom: () => isShort });
  const server = new Server(testContext(store, consensus), serverEndpoints());
  await kv("set", entry("plain"))(server);
  await kv("set", entry("expiring"), minuteNs)(server);
  await register("node", "web")(server);
  await kv("set", sized("large", 100_000), minuteNs)(server);
  await register("node", "large", { CheckID: "up", tag: long })(server);
  isShort = true;
  const { lastIndex } = consensus.status();
  const refused = (await write(server).catch(messageOf)) === codes.shortOfSpace.text;
  const logged = consensus.status().lastIndex > lastIndex;
  expect({ refused, logged }).toEqual({ refused: false, logged: false, [expected]: true });
});

test("only small entries go on once the reserve is spent", async () => {
  const store = new StateStore();
  let isSpent = false;
  const room = { lacksRoom: () => isSpent, isReserveSpent: () => isSpent };
  const consensus = Object.assign(new InstantConsensus(stateMachine(store)), room);
  const server = new Server(testContext(store, consensus), serverEndpoints());
  const put = (bytes: number) => kv("set", sized("key", bytes), minuteNs)(server).catch(messageOf);
  await put(2_000);
  isSpent = true;
  expect([await put(2_000), await put(500)]).toEqual([codes.shortOfSpace.text, true]);
});
