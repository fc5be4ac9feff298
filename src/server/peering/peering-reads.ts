/** Read endpoints for peerings and trust bundles. Source: Consul's agent/rpc/peering/service.go. */
import { isPeeringLive, peeringState } from "../../domain/peering-state.ts";
import { qualify } from "../../domain/qualified-name.ts";
import {
  getPeering,
  getTrustBundle,
  listPeerings,
  listTrustBundles,
  type Found,
} from "../../state/peering/peerings.ts";
import { StreamStatus, type Peering, type PeeringTrustBundle } from "../../wire/peering/structs.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import * as methods from "../../wire/peering/methods.ts";
import { blockingRead, type SlicedRead } from "../blocking.ts";
import type { AnyEndpoint } from "../context.ts";
import { withStableIndex } from "../steady-read.ts";
import type { PeerStreamState } from "./deps.ts";
import { trustBundlesFor } from "./exports/exported-services.ts";
import { peeringEndpoint } from "./peering-endpoint.ts";
import type { Scope } from "../../state/store/scope.ts";

const read = peeringEndpoint({
  method: methods.peeringRead,
  timer: "read",
  handle: async ({ server, caller, deps }, request) => {
    const find = steady((scope) => getPeering(scope, request.Name));
    const { value, meta } = await blockingRead({ server, caller }, request, find);
    return {
      Peering: value === undefined ? null : withStream(value, deps.streams.stateOf(value.ID)),
      ...meta,
    };
  },
});

const list = peeringEndpoint({
  method: methods.peeringList,
  timer: "list",
  handle: async ({ server, caller, deps }, request) => {
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) => listPeerings(scope));
    const Peerings = value.map((peering) => withStream(peering, deps.streams.stateOf(peering.ID)));
    return { Peerings, OBSOLETE_Index: meta.Index, ...meta };
  },
});

/** Go's zero time in Unix milliseconds. */
const neverMs = -62_135_596_800_000;

/** Overlays the live stream status on the stored peering. */
function withStream(peering: Peering, stream: PeerStreamState | undefined): Peering {
  if (stream === undefined) return { ...peering, StreamStatus: StreamStatus.zero };
  return {
    ...peering,
    State: stateOf(peering, stream),
    StreamStatus: {
      ImportedServices: orNull(stream.importedServices),
      ExportedServices: orNull(stream.exportedServices),
      LastHeartbeat: stream.lastHeartbeatMs,
      LastReceive: stream.lastReceiveMs ?? neverMs,
      LastSend: stream.lastSendMs ?? neverMs,
      LastError: stream.lastError,
    },
  };
}

function stateOf(peering: Peering, { isConnected, disconnectError }: PeerStreamState): number {
  // The stream may briefly outlive a deleted peering.
  if (!isPeeringLive(peering)) return peering.State;
  if (isConnected) return peeringState.active;
  return disconnectError === "" ? peering.State : peeringState.failing;
}

/** Protobuf cannot distinguish an empty list from none, so all servers return null. */
function orNull(names: readonly string[]): readonly string[] | null {
  return names.length === 0 ? null : names;
}

const trustBundleRead = peeringEndpoint({
  method: methods.trustBundleRead,
  timer: "trust_bundle_read",
  handle: async ({ server, caller }, request) => {
    const find = steady((scope) => getTrustBundle(scope, request.Name));
    const { value, meta } = await blockingRead({ server, caller }, request, find);
    return { Bundle: value ?? null, OBSOLETE_Index: value === undefined ? 0 : meta.Index, ...meta };
  },
});

const trustBundleListByService = peeringEndpoint({
  method: methods.trustBundleListByService,
  timer: "trust_bundle_list_by_service",
  validate: ({ Namespace, ServiceName }) => {
    if (qualify(Namespace, ServiceName) === "") throw new RpcError("missing service name");
  },
  handle: async ({ server, caller }, request) => {
    const { Kind } = request;
    const service = qualify(request.Namespace, request.ServiceName);
    const { settings } = server;
    const chainRequest = { service, datacenter: settings.datacenter };
    const find = withStableIndex<readonly PeeringTrustBundle[]>(
      (scope) =>
        // A mesh gateway fronts all services.
        Kind === "mesh-gateway" ? listTrustBundles(scope) : trustBundlesFor(scope, chainRequest),
      { statesOf: (bundles) => bundles.map(({ PeerName, ModifyIndex }) => [PeerName, ModifyIndex]) },
    );
    const { value, meta } = await blockingRead({ server, caller }, request, find);
    return { Bundles: value, OBSOLETE_Index: meta.Index, ...meta };
  },
});

/** Ignores changes to other rows during a blocking query. */
function steady<T extends { readonly ModifyIndex: number }>(
  find: (scope: Scope) => Found<T | undefined>,
): SlicedRead<T | undefined> {
  return withStableIndex(find, { statesOf: (value) => [value?.ModifyIndex] });
}

export const peeringReadEndpoints: readonly AnyEndpoint[] = [
  read,
  list,
  trustBundleRead,
  trustBundleListByService,
];
