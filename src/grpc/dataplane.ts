/**
 * Dataplane service: supported features and Envoy bootstrap parameters for consul-dataplane.
 *
 * Source: pbdataplane in proto-public 0.4 (Consul 1.16) and 0.8.
 */
import { ownValue } from "../lib/own-value.ts";
import { accessLogs } from "../mesh/envoy/access-logs.ts";
import type { ConnectProxyConfig } from "../wire/definitions/proxy.ts";
import { protoBool, protoString, protoStruct, protoUint } from "../wire/protobuf/fields.ts";
import { protoList, protoMessage, type ProtoValue } from "../wire/protobuf/message.ts";
import type { Rpc } from "../wire/rpc/method.ts";
import { catalogNodes, catalogNodeServices } from "../wire/rpc/methods.ts";
import { namespacedRpc } from "../wire/rpc/namespaces.ts";
import { DCSpecificRequest, NodeSpecificRequest } from "../wire/structs/common.ts";
import { requireToken, tokenOf, type AuthDeps } from "./auth.ts";
import { unary, type GrpcService } from "./service.ts";
import { GrpcError } from "../wire/grpc/grpc-error.ts";
import { requestedNamespace } from "./tenancy.ts";

export interface DataplaneDeps extends AuthDeps {
  readonly rpc: Rpc;
  readonly datacenter: string;
}

/** In order: server watch, certificate signing, Envoy bootstrap configuration, FIPS 140. */
const features = [
  { feature: 1, isSupported: true },
  { feature: 2, isSupported: true },
  { feature: 3, isSupported: true },
  { feature: 4, isSupported: false },
];
const Features = protoMessage({
  features: [1, protoList(protoMessage({ feature: [1, protoUint], isSupported: [2, protoBool] }))],
});

const ParamsRequest = protoMessage({
  nodeId: [1, protoString],
  nodeName: [2, protoString],
  serviceId: [3, protoString],
  partition: [4, protoString],
  namespace: [5, protoString],
  /** Replaces `serviceId`. */
  proxyId: [6, protoString],
});
type ParamsRequest = ProtoValue<typeof ParamsRequest>;

const Params = protoMessage({
  serviceKind: [1, protoUint],
  service: [2, protoString],
  namespace: [3, protoString],
  partition: [4, protoString],
  datacenter: [5, protoString],
  config: [6, protoStruct],
  nodeId: [7, protoString],
  nodeName: [8, protoString],
  accessLogs: [9, protoList(protoString)],
  identity: [10, protoString],
});

const proxyKind = "connect-proxy";
const kinds: Readonly<Record<string, number>> = {
  "": 1,
  [proxyKind]: 2,
  "mesh-gateway": 3,
  "terminating-gateway": 4,
  "ingress-gateway": 5,
  "api-gateway": 6,
};

export function dataplaneService(deps: DataplaneDeps): GrpcService {
  return {
    name: "hashicorp.consul.dataplane.DataplaneService",
    methods: {
      GetSupportedDataplaneFeatures: unary(protoMessage({}), async (_, call) => {
        await requireToken(deps, call);
        return Features.encode({ features });
      }),
      GetEnvoyBootstrapParams: unary(ParamsRequest, (request, call) =>
        bootstrapParams(deps, request, tokenOf(call)),
      ),
    },
  };
}

async function bootstrapParams(
  deps: DataplaneDeps,
  request: ParamsRequest,
  token: string,
): Promise<Uint8Array> {
  const { datacenter } = deps;
  const namespace = requestedNamespace(request);
  const rpc = namespacedRpc(deps.rpc, namespace);
  const read = { Datacenter: datacenter, Token: token, AllowStale: true };

  const node = await nodeNameOf({ ...deps, rpc }, request, read);
  const { NodeServices: found } = await rpc.call(
    catalogNodeServices,
    NodeSpecificRequest.make({ ...read, Node: node, MergeCentralConfig: true }),
  );
  if (found?.Node === null || found?.Node === undefined) throw new GrpcError("notFound", "node not found");
  const service = ownValue(found.Services ?? {}, request.proxyId || request.serviceId);
  if (service === undefined) throw new GrpcError("notFound", "Service not found");

  const { Kind, Proxy } = service;
  const identity = Kind === proxyKind ? Proxy.DestinationServiceName : service.Service;
  return Params.encode({
    serviceKind: ownValue(kinds, Kind) ?? 0,
    service: identity,
    identity,
    accessLogs: adminLogs(Proxy),
    namespace: namespace || "default",
    partition: "default",
    datacenter,
    config: Proxy.Config ?? {},
    nodeId: found.Node.ID,
    nodeName: found.Node.Node,
  });
}

/** Returns the loggers of Envoy's admin listener as JSON. The xDS stream reports an invalid format. */
function adminLogs({ AccessLogs: settings }: ConnectProxyConfig): readonly string[] {
  const loggers = accessLogs(settings, () => undefined).ofFilter["accessLog"];
  return Array.isArray(loggers) ? loggers.map((logger) => JSON.stringify(logger)) : [];
}

/** Callers identify the node by ID or name. */
async function nodeNameOf(
  { rpc }: DataplaneDeps,
  request: ParamsRequest,
  read: { readonly Datacenter: string; readonly Token: string; readonly AllowStale: boolean },
): Promise<string> {
  const [id, name] = [request.nodeId.toLowerCase(), request.nodeName];
  if (id === "") {
    if (name === "") throw new GrpcError("invalidArgument", "Node ID or name required to lookup the service");
    return name;
  }
  if (!/^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/u.test(id)) {
    throw new GrpcError("internal", "Failure looking up service");
  }
  const { Nodes } = await rpc.call(
    catalogNodes,
    DCSpecificRequest.make({ ...read, Filter: `ID == "${id}"` }),
  );
  const [node] = Nodes ?? [];
  if (node === undefined) throw new GrpcError("notFound", "node not found");
  return node.Node;
}
