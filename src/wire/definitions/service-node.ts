/** A service instance joined with its node. The service's fields are prefixed with `Service`. */
import type { Infer } from "../schema/codec.ts";
import { map, ptr } from "../schema/collections.ts";
import { namespacedStruct } from "../schema/namespaced.ts";
import { bareName, str } from "../schema/scalars.ts";
import { field, ordered } from "../schema/struct.ts";
import { raftIndex, ServiceAddress } from "../structs/common.ts";
import { emptyJson, newer } from "./presence.ts";
import { ConnectProxyConfig } from "./proxy.ts";
import {
  Locality,
  addressingFields,
  ServiceConnect,
  traitFields,
  Weights,
  type NodeService,
} from "./service.ts";

type Flat<T> = { readonly [Name in keyof T & string as `Service${Name}`]: T[Name] };

function flat<T extends object>(members: T): Flat<T> {
  return Object.fromEntries(Object.entries(members).map(([name, one]) => [`Service${name}`, one])) as Flat<T>;
}

export const ServiceNode = namespacedStruct("ServiceNode", {
  ID: str,
  Node: str,
  Address: str,
  Datacenter: str,
  TaggedAddresses: map(str),
  NodeMeta: map(str),
  ServiceKind: str,
  ServiceID: str,
  ServiceName: bareName,
  ...ordered(["ServiceTags", "ServiceAddress", "ServiceTaggedAddresses", "ServiceWeights"], {
    ...flat(addressingFields),
    ServiceTaggedAddresses: field(map(ServiceAddress), emptyJson),
    ServiceWeights: Weights,
    ServiceSocketPath: field(str, { omitEmptyWire: true }),
  }),
  ...ordered(["ServiceEnableTagOverride", "ServiceProxy", "ServiceConnect"], {
    ...flat(traitFields),
    ServiceProxy: ConnectProxyConfig,
    ServiceConnect,
    ServiceLocality: field(ptr(Locality), { omitEmptyWire: true, selectable: false }),
  }),
  PeerName: field(str, newer),
  ...raftIndex,
});
export type ServiceNode = Infer<typeof ServiceNode>;

const noMeta: Readonly<Record<string, string>> = Object.freeze({});
const equalWeights: Weights = { Passing: 1, Warning: 1 };

type Own = keyof typeof addressingFields | keyof typeof traitFields;
const serviceKeys = Object.keys({ ...addressingFields, ...traitFields }) as Own[];
const flatNames = serviceKeys.map((name) => `Service${name}`);

/** Fields contributed by the node. */
interface Owner extends Pick<ServiceNode, "ID" | "Node" | "Address" | "Datacenter" | "TaggedAddresses"> {
  readonly Meta: ServiceNode["NodeMeta"];
}

/** Flattens an instance. `ServiceMeta` is never null, because agents rely on it. */
export function toServiceNode({
  node,
  row,
}: {
  readonly node: Owner;
  readonly row: NodeService;
}): ServiceNode {
  const made: { -readonly [Name in keyof ServiceNode]: ServiceNode[Name] } = {
    ...ServiceNode.zero,
    ID: node.ID,
    Node: node.Node,
    Address: node.Address,
    Datacenter: node.Datacenter,
    TaggedAddresses: node.TaggedAddresses,
    NodeMeta: node.Meta,
    ServiceKind: row.Kind,
    ServiceID: row.ID,
    ServiceName: row.Service,
    ServiceWeights: row.Weights ?? equalWeights,
    ServiceProxy: row.Proxy,
    ServiceConnect: row.Connect,
    PeerName: row.PeerName,
    CreateIndex: row.CreateIndex,
    ModifyIndex: row.ModifyIndex,
  };

  const loose = made as Record<string, unknown>;
  for (let i = 0; i < serviceKeys.length; i += 1) loose[flatNames[i] as string] = row[serviceKeys[i] as Own];
  made.ServiceMeta ??= noMeta;
  if (row.Namespace !== undefined) made.Namespace = row.Namespace;
  return made;
}
