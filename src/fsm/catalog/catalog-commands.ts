/** Log commands 0 and 1, and the catalog's snapshot records. */
import * as codes from "../../domain/errors/codes.ts";
import {
  deleteNode,
  deleteNodeAndEraseOutputs,
  register,
  restoreRegistration,
  isLongRegistration,
} from "../../state/catalog/nodes.ts";
import { getNode, nodes, servicesOfNode, nodeChecks, services, checks } from "../../state/catalog/tables.ts";
import { hasLegacyRules, setLegacyRules } from "../../state/cluster/legacy-rules.ts";
import { misspelledChecks } from "../../state/catalog/misspelled-checks.ts";
import type { EffectiveService, NodeService } from "../../wire/definitions/service.ts";
import { withDefaultPort } from "../../wire/definitions/named-ports.ts";
import { sizeOf } from "../../wire/namespaces/row-size.ts";
import type { Infer } from "../../wire/schema/codec.ts";
import { ptr } from "../../wire/schema/collections.ts";
import { str, bool } from "../../wire/schema/scalars.ts";
import { field, struct, added } from "../../wire/schema/struct.ts";
import type { StateStore } from "../../state/store/store.ts";
import {
  deregistrationMembers,
  DeregisterRequest,
  registrationMembers,
  type Node,
  type RegisterRequest,
} from "../../wire/structs/catalog.ts";
import {
  commandType,
  restoreRecord,
  snapshotRecord,
  type Command,
  type SnapshotPart,
  type SnapshotRecord,
} from "../command.ts";
import { deregisterCheck, eraseOutputs } from "../../state/catalog/checks.ts";
import { deregisterService } from "../../state/catalog/services.ts";
import type { Scope } from "../../state/store/scope.ts";
import { Refusal } from "../../state/store/refusal.ts";
import { stampMember, type Stamped } from "../../wire/structs/activity/records.ts";
import { recordLogUse } from "../../state/cluster/log-use.ts";
import { afterWork } from "../../lib/async/sliced-work.ts";
import { foldName } from "../../state/store/fold-name.ts";
import { sessions } from "../../state/sessions/table.ts";
import { features } from "../../wire/gossip/features.ts";

/**
 * A registration in the log or in a snapshot. Consul always writes `PeerName`, and so do we. Data format 1 omits an
 * empty one, so its absence selects the legacy rules.
 */
const LoggedRegistration = struct("RegisterRequest", {
  ...registrationMembers,
  PeerName: field(ptr(str), { omitEmptyWire: true }),
  ...stampMember,
  /** Lets maintenance checks exceed their namespace's quota. */
  IsMaintenance: field(bool, added("proconsul", features.quotaExemption.level)),
});
type LoggedRegistration = Stamped<Omit<Infer<typeof LoggedRegistration>, "IsMaintenance">> & {
  readonly IsMaintenance?: boolean;
};

const LoggedDeregistration = struct("DeregisterRequest", {
  ...deregistrationMembers,
  ...stampMember,
  /** The leader removes a member that may return, so the health history keeps its outputs. Older servers ignore it. */
  HasLeft: field(bool, { omitEmptyWire: true }),
  /** Erases the outputs of the node's checks from the health history, unless the node is registered. */
  IsReaped: field(bool, { omitEmptyWire: true }),
});
type LoggedDeregistration = Stamped<DeregisterRequest> & {
  readonly HasLeft?: boolean;
  readonly IsReaped?: boolean;
};

/**
 * Check ID of an erasure, which is logged as a deregistration. No agent has this check, so a server that ignores
 * `IsReaped` deletes nothing. Without a check ID, it would delete the node. Stored logs contain this value.
 */
const placeholderCheckId = "_proconsul_reaped";

/** Returns the command that erases the outputs of a reaped node's checks from the health history. */
export function outputErasure(Datacenter: string, Node: string): LoggedDeregistration {
  const request = DeregisterRequest.make({ Datacenter, Node, CheckID: placeholderCheckId });
  return { ...request, HasLeft: true, IsReaped: true };
}

/** Switches to the rules of the registration's writer, and returns it as a request. */
function admit(store: StateStore, logged: LoggedRegistration): RegisterRequest {
  const PeerName = logged.PeerName ?? "";
  if (PeerName === "") setLegacyRules(store, logged.PeerName === null);
  // Data of a newer Consul may have `Ports` without `Port`.
  return { ...logged, PeerName, Service: logged.Service && withDefaultPort(logged.Service) };
}

export const registerCommand: Command<LoggedRegistration, Refusal | undefined> = {
  type: commandType.register,
  codec: LoggedRegistration,
  isSparse: true,
  isMaintenance: ({ IsMaintenance }) => IsMaintenance === true,
  isLong: (scope, logged) => {
    const PeerName = logged.PeerName ?? "";
    return isLongRegistration(scope.peer(PeerName), { ...logged, PeerName });
  },
  apply: (store, index, logged) => {
    if (logged.IsMaintenance === true) recordLogUse(store, index, "quota-exemption");
    const request = admit(store, logged);
    return store.withStamp({ stamp: logged.Stamp ?? null }, () =>
      register(store.peer(request.PeerName), index, request),
    );
  },
};
/** Removes a service, a check or, if neither is named, the node. */
export const deregisterCommand: Command<LoggedDeregistration, Refusal | undefined> = {
  type: commandType.deregister,
  codec: LoggedDeregistration,
  isSparse: true,
  isLong: (scope, { Node, ServiceID }) =>
    ServiceID === "" || sessions.first(scope, ["byNode", foldName(Node)]) !== undefined,
  apply: (store, index, { Node: node, ServiceID, CheckID, PeerName, Stamp, HasLeft, IsReaped }) => {
    const rows = store.peer(PeerName);
    if (ServiceID !== "" && misspelledChecks(rows, node, ServiceID).length > 0) {
      return new Refusal(codes.missingService.text);
    }
    const removal = store.withStamp({ stamp: Stamp ?? null }, () => {
      if (IsReaped === true && getNode(rows, node) === undefined) return eraseOutputs(rows, index, [node]);
      if (ServiceID !== "") return deregisterService(rows, index, node, ServiceID);
      if (CheckID !== "") return deregisterCheck(rows, index, node, CheckID);
      return HasLeft === true ? deleteNode(rows, index, node) : deleteNodeAndEraseOutputs(rows, index, node);
    });
    return afterWork(removal, () => undefined);
  },
};

/** Writes per node one registration for the node, one per service and one per check. */
export const catalogPart: SnapshotPart = {
  *records(view) {
    yield* catalogRecords(view, hasLegacyRules(view));
    for (const peer of view.peers()) yield* catalogRecords(peer, false);
  },
  restore: [
    restoreRecord({
      type: commandType.register,
      codec: LoggedRegistration,
      put: (store, logged, lastIndex) => {
        const request = admit(store, logged);
        restoreRegistration(store.peer(request.PeerName), lastIndex, request);
      },
    }),
  ],
};

/**
 * As in Consul, each record of a service or check repeats its node. A larger node would multiply the snapshot. The
 * last release's upgrade check reports a repeated node above this size as lost, so the size must not grow.
 */
const repeatedNodeBytesMax = 4 * 1024;

function* catalogRecords(view: Scope, isLegacy: boolean): Generator<SnapshotRecord> {
  if (view.namespace !== "") return yield* namespaceRecords(view);
  for (const node of nodes.scan(view).values()) {
    const own = { ...registrationOf(node), ...(isLegacy && { PeerName: null }) };
    yield record(own);
    if (sizeOf(node) > repeatedNodeBytesMax) yield* largeNodeRecords(own, rowsOfNode(view, node));
    else for (const row of rowsOfNode(view, node)) yield record({ ...own, ...row });
  }
}

type Row = Pick<Partial<LoggedRegistration>, "Service" | "Check">;

function* rowsOfNode(view: Scope, { Node }: Node): Generator<Row> {
  for (const row of servicesOfNode(view, Node)) yield { Service: snapshotRow(row) };
  for (const Check of nodeChecks(view, Node)) yield { Check };
}

/**
 * Writes rows that only name their node. Consul's restore empties the node at such a record, so the node follows once
 * more.
 */
function* largeNodeRecords(own: LoggedRegistration, rows: Iterable<Row>): Generator<SnapshotRecord> {
  const name = LoggedRegistration.make({ Node: own.Node, PeerName: own.PeerName });
  let hasRows = false;
  for (const row of rows) {
    hasRows = true;
    yield { ...record({ ...name, ...row }), comparedValue: { ...own, ...row } };
  }
  if (hasRows) yield { ...record(own), comparedValue: null };
}

/** The default namespace has written the nodes. */
function* namespaceRecords(view: Scope): Generator<SnapshotRecord> {
  const base = LoggedRegistration.make({ PeerName: view.peerName });
  for (const { node, row } of services.scan(view).values()) {
    yield record({ ...base, Node: nodes.get(view, node)?.Node ?? node, Service: snapshotRow(row) });
  }
  for (const Check of checks.scan(view).values()) yield record({ ...base, Node: Check.Node, Check });
}

/** A snapshot has the weights in effect: a restore applies no override, and their records hold the owner's. */
function snapshotRow(row: EffectiveService): NodeService {
  return row;
}

function registrationOf(node: Node): LoggedRegistration {
  return LoggedRegistration.make({
    Datacenter: node.Datacenter,
    ID: node.ID,
    Node: node.Node,
    Address: node.Address,
    TaggedAddresses: node.TaggedAddresses,
    NodeMeta: node.Meta,
    Locality: node.Locality,
    PeerName: node.PeerName,
    CreateIndex: node.CreateIndex,
    ModifyIndex: node.ModifyIndex,
  });
}

function record(request: LoggedRegistration): SnapshotRecord {
  const table = request.Service !== null ? services : request.Check !== null ? checks : nodes;
  const kind = { table: table.spec.name, type: commandType.register, codec: LoggedRegistration };
  return snapshotRecord(kind, request);
}
