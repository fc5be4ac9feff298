/** Core RPCs: KV, transactions, sessions, catalog, health and operator. Source: protocol reference, RPC section 8. */
import { list } from "../schema/collections.ts";
import { bool, str } from "../schema/scalars.ts";
import { struct } from "../schema/struct.ts";
import * as catalog from "../structs/catalog.ts";
import { DCSpecificRequest, NodeSpecificRequest, queryOptions } from "../structs/common.ts";
import * as kv from "../structs/kv.ts";
import * as operator from "../structs/operator.ts";
import * as session from "../structs/session.ts";
import * as txn from "../structs/txn.ts";
import { idempotent, local, read, requiring, unlimited, write, retainable } from "./method.ts";

const Empty = struct("Empty", {});
const DatacentersRequest = struct("DatacentersRequest", { ...queryOptions });

export const kvsApply = write("KVS.Apply", kv.KVSRequest, kv.KVSReply);
export const kvsGet = retainable(read("KVS.Get", kv.KeyRequest, kv.IndexedDirEntries));
export const kvsList = retainable(read("KVS.List", kv.KeyRequest, kv.IndexedDirEntries));
export const kvsListKeys = retainable(read("KVS.ListKeys", kv.KeyListRequest, kv.IndexedKeyList));
export const txnApply = write("Txn.Apply", txn.TxnRequest, txn.TxnResponse);
export const txnRead = read("Txn.Read", txn.TxnReadRequest, txn.TxnReadResponse);
export const sessionApply = write("Session.Apply", session.SessionRequest, str);
export const sessionGet = read("Session.Get", session.SessionSpecificRequest, session.IndexedSessions);
export const sessionList = read("Session.List", session.SessionSpecificRequest, session.IndexedSessions);
export const sessionNode = read("Session.NodeSessions", NodeSpecificRequest, session.IndexedSessions);
export const sessionRenew = idempotent(
  write("Session.Renew", session.SessionSpecificRequest, session.IndexedSessions),
);

export const catalogRegister = write("Catalog.Register", catalog.RegisterRequest, Empty);
export const catalogDeregister = write("Catalog.Deregister", catalog.DeregisterRequest, Empty);
export const catalogDatacenters = local("Catalog.ListDatacenters", DatacentersRequest, list(str));
export const catalogNodes = retainable(read("Catalog.ListNodes", DCSpecificRequest, catalog.IndexedNodes));
export const catalogServices = retainable(
  read("Catalog.ListServices", DCSpecificRequest, catalog.IndexedServices),
);
export const catalogServiceNodes = retainable(
  read("Catalog.ServiceNodes", catalog.ServiceSpecificRequest, catalog.IndexedServiceNodes),
);
export const catalogNodeServices = retainable(
  read("Catalog.NodeServices", NodeSpecificRequest, catalog.IndexedNodeServices),
);
/** Returns the virtual IP of a mesh service, or "" if it has none. */
export const catalogVirtualIp = read("Catalog.VirtualIPForService", catalog.ServiceSpecificRequest, str);
export const catalogNodeServiceList = retainable(
  read("Catalog.NodeServiceList", NodeSpecificRequest, catalog.IndexedNodeServiceList),
);
export const healthChecksInState = retainable(
  read("Health.ChecksInState", catalog.ChecksInStateRequest, catalog.IndexedHealthChecks),
);
export const healthNodeChecks = retainable(
  read("Health.NodeChecks", NodeSpecificRequest, catalog.IndexedHealthChecks),
);
export const healthServiceChecks = retainable(
  read("Health.ServiceChecks", catalog.ServiceSpecificRequest, catalog.IndexedHealthChecks),
);
export const healthServiceNodes = retainable(
  read("Health.ServiceNodes", catalog.ServiceSpecificRequest, catalog.IndexedCheckServiceNodes),
);

export const coordinateNodes = read("Coordinate.ListNodes", DCSpecificRequest, operator.IndexedCoordinates);
export const coordinateNode = requiring(
  "node:read",
  read("Coordinate.Node", NodeSpecificRequest, operator.IndexedCoordinates),
  "Node",
);
export const statusLeader = unlimited(local("Status.Leader", DCSpecificRequest, str));
export const statusPeers = unlimited(local("Status.Peers", DCSpecificRequest, list(str)));
export const raftConfiguration = requiring(
  "operator:read",
  unlimited(read("Operator.RaftGetConfiguration", DCSpecificRequest, operator.RaftConfigurationResponse)),
);
export const raftRemovePeerByAddress = requiring(
  "operator:write",
  unlimited(write("Operator.RaftRemovePeerByAddress", operator.RaftRemovePeerRequest, Empty)),
);
export const raftRemovePeerById = requiring(
  "operator:write",
  unlimited(write("Operator.RaftRemovePeerByID", operator.RaftRemovePeerRequest, Empty)),
);
export const autopilotGetConfiguration = requiring(
  "operator:read",
  unlimited(read("Operator.AutopilotGetConfiguration", DCSpecificRequest, operator.AutopilotConfig)),
);
export const autopilotSetConfiguration = requiring(
  "operator:write",
  unlimited(write("Operator.AutopilotSetConfiguration", operator.AutopilotSetConfigRequest, bool)),
);
