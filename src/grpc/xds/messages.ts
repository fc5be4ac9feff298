/** xDS request and response messages. Source: `discovery.proto` and `base.proto` of Envoy's v3 API. */
import { resourceTypes, type ResourceKind } from "../../mesh/envoy/resources.ts";
import { typePrefix } from "../../wire/envoy/type-names.ts";
import { protoBytes, protoString, protoUint } from "../../wire/protobuf/fields.ts";
import { protoList, protoMap, protoMessage, type ProtoValue } from "../../wire/protobuf/message.ts";
import type { Reply } from "./session.ts";
import type { Request } from "./subscription.ts";

const kinds = new Map(
  (Object.keys(resourceTypes) as ResourceKind[]).map((kind) => [`${typePrefix}${resourceTypes[kind]}`, kind]),
);

/** The proxy's identity, from the request's `node` field. */
export interface ProxyNode {
  readonly id: string;
  /** Consul node that the proxy is registered on; "" if not given. */
  readonly nodeName: string;
  /** "" if not given. */
  readonly namespace: string;
  /** Envoy version, such as "1.26.6"; `undefined` for other xDS clients. */
  readonly version: string | undefined;
}

/** A delta or state-of-the-world (SotW) request. */
export interface DiscoveryRequest extends Pick<Request, "nonce" | "refusal"> {
  /** Set in the first request of a stream. */
  readonly node: ProxyNode | undefined;
  readonly type: string;
  /** `undefined` for an unsupported resource type. */
  readonly kind: ResourceKind | undefined;
}

const strings = protoList(protoString);
const Status = protoMessage({ message: [2, protoString] });
const Version = protoMessage({ major: [1, protoUint], minor: [2, protoUint], patch: [3, protoUint] });
const Node = protoMessage({
  id: [1, protoString],
  /** A google.protobuf.Struct, of which only the strings at the top are decoded. */
  metadata: [3, protoMessage({ fields: [1, protoMap(protoMessage({ text: [3, protoString] }))] })],
  userAgent: [6, protoString],
  build: [8, protoMessage({ version: [1, Version] })],
});
const DeltaRequest = protoMessage({
  node: [1, Node],
  type: [2, protoString],
  subscribe: [3, strings],
  unsubscribe: [4, strings],
  versions: [5, protoMap(protoString)],
  nonce: [6, protoString],
  error: [7, Status],
});
const SotwRequest = protoMessage({
  node: [2, Node],
  names: [3, strings],
  type: [4, protoString],
  nonce: [5, protoString],
  error: [6, Status],
});

const Any = protoMessage({ type: [1, protoString], bytes: [2, protoBytes] });
const DeltaResponse = protoMessage({
  resources: [
    2,
    protoList(protoMessage({ version: [1, protoString], resource: [2, Any], name: [3, protoString] })),
  ],
  type: [4, protoString],
  nonce: [5, protoString],
  removed: [6, strings],
});
const SotwResponse = protoMessage({
  version: [1, protoString],
  resources: [2, protoList(Any)],
  type: [4, protoString],
  nonce: [5, protoString],
});

/** Requests are read before their token is checked. A reconnecting Envoy sends up to four fields for each resource. */
const requestFieldsMax = 500_000;

/** Decodes a `DeltaDiscoveryRequest`. Throws `DecodeError`. */
export function readDelta(bytes: Uint8Array): DiscoveryRequest & Request {
  const request = DeltaRequest.decode(bytes, { left: requestFieldsMax });
  return { ...request, ...common(request) };
}

/** Decodes a SotW `DiscoveryRequest`. Throws `DecodeError`. */
export function readSotw(bytes: Uint8Array): DiscoveryRequest & { readonly names: readonly string[] } {
  const request = SotwRequest.decode(bytes, { left: requestFieldsMax });
  return { names: request.names, ...common(request) };
}

function common({
  type,
  nonce,
  error,
  node,
}: Omit<ProtoValue<typeof SotwRequest>, "names">): DiscoveryRequest {
  return {
    type,
    kind: kinds.get(type),
    nonce,
    refusal: error?.message,
    node: node === null ? undefined : readNode(node),
  };
}

function readNode({ id, metadata, userAgent, build }: ProtoValue<typeof Node>): ProxyNode {
  const version = userAgent === "envoy" ? build?.version : undefined;
  return {
    id,
    namespace: metadata?.fields["namespace"]?.text ?? "",
    nodeName: metadata?.fields["node_name"]?.text ?? "",
    version: version ? `${version.major}.${version.minor}.${version.patch}` : undefined,
  };
}

/** Encodes a `DeltaDiscoveryResponse`. */
export function writeDelta({ kind, nonce, put, removed }: Reply): Uint8Array {
  const type = `${typePrefix}${resourceTypes[kind]}`;
  const resources = put.map(({ name, version, bytes }) => ({ version, resource: { type, bytes }, name }));
  return DeltaResponse.encode({ resources, type, nonce, removed: removed.filter((name) => name !== "") });
}

/** Encodes a SotW `DiscoveryResponse`. */
export function writeSotw({ kind, nonce, put }: Reply): Uint8Array {
  const type = `${typePrefix}${resourceTypes[kind]}`;
  return SotwResponse.encode({
    version: nonce,
    resources: put.map(({ bytes }) => ({ type, bytes })),
    type,
    nonce,
  });
}
