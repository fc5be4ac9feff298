/** Catalog dump endpoints for the web UI. Source: Consul's Internal service. */
import { cachedWork } from "../../state/store/cached-work.ts";
import { asSliced, concatSliced, type MaybeSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { joinName } from "../../domain/qualified-name.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import { catalogOverview } from "../../state/catalog/overview.ts";
import { dumpNodes, dumpServices, dumpNode } from "../../state/catalog/dumps.ts";
import { listPeerings } from "../../state/peering/peerings.ts";
import {
  internalCatalogOverview,
  internalNodeDump,
  internalNodeInfo,
  internalServiceDump,
} from "../../wire/rpc/dump-methods.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { CheckServiceNode } from "../../wire/structs/catalog.ts";
import { NodeInfo, type ServiceDumpRequest } from "../../wire/structs/dump.ts";
import type { GatewayService } from "../../wire/structs/operator-state.ts";
import { blockingRead, type ReadResult, withIndex } from "../blocking.ts";
import { endpoint, type AnyEndpoint } from "../context.ts";
import { ownGatewayServices } from "../mesh/gateway-services.ts";
import { concatLists } from "../namespaces/wildcard.ts";
import { rowFilter } from "../endpoints/filter.ts";
import { instanceKey } from "../../wire/rpc/patches/row-keys.ts";
import { AclFilter } from "../acl-filter.ts";
import { mayReadInstance, visibleNodes } from "./visible-rows.ts";
import type { Scope } from "../../state/store/scope.ts";
import { mayReadNamed } from "../../acl/declared-checks.ts";
import { catalogIndexes } from "../../state/catalog/tables.ts";

const infoOfNode = endpoint({
  method: internalNodeInfo,
  nodeOf: ({ Node }) => Node,
  merge: mergeDumps,
  readsPeers: true,
  handle: async (server, request, caller) => {
    if (request.Node === "") throw new RpcError("Must provide node");
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) =>
      withIndex(scope.maxIndex(...catalogIndexes), dumpNode(scope, request.Node)),
    );
    const aclFilter = new AclFilter(caller, request.PeerName);
    return {
      ImportedDump: null,
      Dump: await caller.job.run(visibleNodes(value, { aclFilter })),
      ...aclFilter.markFiltered(meta),
    };
  },
});

const allNodes = endpoint({
  method: internalNodeDump,
  joinsAllNodes: true,
  merge: mergeDumps,
  handle: async (server, request, caller) => {
    const filter = rowFilter({ server, caller }, request, NodeInfo);
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) =>
      nodesRead(scope, request.PeerName),
    );
    const local = new AclFilter(caller);
    const others = new AclFilter(caller, anyPeer);
    for (const one of [local, others]) one.pinPermissions();
    const Dump = await caller.job.run(visibleNodes(value.local, { aclFilter: local, filter }));
    const ImportedDump = orNull(
      await caller.job.run(visibleNodes(value.imported, { aclFilter: others, filter })),
    );
    return { ImportedDump, Dump, ...others.markFiltered(local.markFiltered(meta)) };
  },
});

function* nodesRead(
  scope: Scope,
  peer: string,
): SlicedWork<ReadResult<Readonly<Record<"local" | "imported", readonly NodeInfo[]>>>> {
  const imported = importedRows(scope, { peer, method: "node-dump", args: undefined, read: dumpNodes });
  const index = Math.max(peer === "" ? scope.maxIndex(...catalogIndexes) : 0, imported.index);
  const local = peer === "" ? cachedWork(scope, ["local node-dump"], dumpNodes) : [];
  return { index, value: { local: yield* asSliced(local), imported: yield* asSliced(imported.value) } };
}

type NodeDump = typeof internalNodeDump.reply.zero;

/** Lists each node once, with its services and checks from all replies. */
function mergeDumps(replies: readonly NodeDump[]): NodeDump {
  const byNode = (rows: NodeDump["Dump"]): NodeDump["Dump"] => {
    const groups = new Map<string, NodeInfo[]>();
    for (const row of rows ?? []) getOrCreate(groups, `${row.PeerName}/${row.Node}`, () => []).push(row);
    return rows && Array.from(groups.values(), concatLists);
  };
  const all = concatLists(replies);
  return { ...all, Dump: byNode(all.Dump), ImportedDump: byNode(all.ImportedDump) };
}

/** Dumps the local and all imported services, or only those of the given peer. */
const allServices = endpoint({
  method: internalServiceDump,
  joinsAllNodes: true,
  merge: concatLists,
  handle: async (server, request, caller) => {
    const filter = rowFilter({ server, caller }, request, CheckServiceNode);
    const name = JSON.stringify([request.PeerName, request.UseServiceKind, request.ServiceKind]);
    using list = server.checkedLists.follow(caller, `dump ${name}`, instanceKey);
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) =>
      servicesRead(scope, request),
    );
    const local = new AclFilter(caller);
    const others = new AclFilter(caller, anyPeer);
    for (const one of [local, others]) one.pinPermissions();
    const Nodes = await caller.job.run(local.rows(value.instances, { may: mayReadInstance, list, filter }));
    const ImportedNodes = orNull(
      await caller.job.run(others.rows(value.imported, { may: mayReadInstance, filter })),
    );
    const Gateways = await caller.job.run(
      local.rows(value.gateways, {
        may: (authorizer, { Service }) => mayReadNamed(authorizer, joinName(Service)),
      }),
    );
    return { ImportedNodes, Nodes, Gateways, ...others.markFiltered(local.markFiltered(meta)) };
  },
});

interface FoundServices {
  readonly instances: readonly CheckServiceNode[];
  readonly imported: readonly CheckServiceNode[];
  readonly gateways: readonly GatewayService[];
}

function* servicesRead(
  scope: Scope,
  { PeerName: peer, UseServiceKind, ServiceKind }: ServiceDumpRequest,
): SlicedWork<ReadResult<FoundServices>> {
  const args = { kind: UseServiceKind ? ServiceKind : undefined };
  const imported = importedRows(scope, { peer, method: "service-dump", args, read: dumpServices });
  if (peer !== "") {
    const value = { instances: [], imported: yield* asSliced(imported.value), gateways: [] };
    return { index: imported.index, value };
  }
  const linking = scope.isHidden ? { index: 0, value: [] } : ownGatewayServices(scope);
  const catalogIndex = scope.maxIndex(...catalogIndexes);
  const local = cachedWork(scope, ["local service-dump", args], (recording) => dumpServices(recording, args));
  const { index, value: gateways } = yield* asSliced<ReadResult<readonly GatewayService[]>>(linking);
  return {
    index: Math.max(catalogIndex, index, imported.index),
    value: { instances: yield* asSliced(local), imported: yield* asSliced(imported.value), gateways },
  };
}

interface ImportedRead<Args, T> {
  /** "" for all. */
  readonly peer: string;
  readonly method: string;
  readonly args: Args;
  read(scope: Scope, args: Args): SlicedWork<readonly T[]>;
}

/** Concatenates the rows imported from peers. Returns the same array while they are unchanged. */
function importedRows<Args, T>(
  scope: Scope,
  { peer, method, args, read }: ImportedRead<Args, T>,
): ReadResult<MaybeSliced<readonly T[]>> {
  if (peer !== "") {
    const imported = scope.peer(peer);
    const value = cachedWork(imported, [method, args], (recording) => read(recording, args));
    return { index: imported.maxIndex(...catalogIndexes), value };
  }
  const peerings = listPeerings(scope);
  const value = cachedWork(scope, ["all peers", { method, args }], (recording) =>
    concatSliced(listPeerings(recording).value.map(({ Name }) => read(recording.peer(Name), args))),
  );
  const indexes = peerings.value.map(({ Name }) => scope.peer(Name).maxIndex(...catalogIndexes));
  return { index: Math.max(peerings.index, ...indexes), value };
}

/** ACLs treat all peers alike. */
const anyPeer = "*";

/** Matches servers that predate peering and send no list. */
function orNull<T>(rows: readonly T[]): readonly T[] | null {
  return rows.length === 0 ? null : rows;
}

const overview = endpoint({
  method: internalCatalogOverview,
  handle: async (_server, _request, { scope, job }) => job.run(catalogOverview(scope)),
});

export const dumpEndpoints: readonly AnyEndpoint[] = [infoOfNode, allNodes, allServices, overview];
