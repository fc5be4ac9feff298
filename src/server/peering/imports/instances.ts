/** Validates instances imported from a peer and converts them to catalog rows. */
import { collectSliced, forEachSliced, type SlicedWork } from "../../../lib/async/sliced-work.ts";
import { localName, namespacePart } from "../../../domain/qualified-name.ts";
import { quoteGo } from "../../../lib/go/quote.ts";
import { withoutVirtualIps } from "../../../domain/virtual-ip-tag.ts";
import { rowKey } from "../../../state/catalog/tables.ts";
import { storedService } from "../../../state/catalog/services.ts";
import { serviceMetaProblem } from "../../../domain/metadata-rules.ts";
import type { NodeService } from "../../../wire/definitions/service.ts";
import { decodeExportedInstances, instancesPerYield } from "../../../wire/peering/stream.ts";
import { RpcError } from "../../../wire/rpc/method.ts";
import {
  RegisterRequest,
  type CheckServiceNode,
  type HealthCheck,
  type Node,
} from "../../../wire/structs/catalog.ts";
import { completeRegistration } from "../../registration.ts";
import { foldName } from "../../../state/store/fold-name.ts";
import { renameInstance, resourcePrefix } from "../resource-names.ts";

export interface ImportedInstance {
  readonly node: Node;
  readonly service: NodeService;
  readonly checks: readonly HealthCheck[];
}

/** The origin of imported rows; `peer` is the peering name. */
export interface ImportedFrom {
  readonly peer: string;
  /** Qualified. */
  readonly service: string;
}

/** The separator in state store keys, forbidden in names. */
const reserved = "\0";

/** Decodes and validates all instances of a service. Throws `DecodeError`, or `RpcError` if any is invalid. */
export function* readInstances(
  message: Uint8Array,
  from: ImportedFrom,
): SlicedWork<readonly ImportedInstance[]> {
  const prefix = resourcePrefix(namespacePart(from.service));
  const strip = (name: string): string => (name.startsWith(prefix) ? name.slice(prefix.length) : name);
  const found = yield* collectSliced(
    yield* decodeExportedInstances(message),
    (one) => readInstance(prefix === "" ? one : renameInstance(one, strip), from),
    instancesPerYield,
  );

  const nodes = new Map<string, Node>();
  const ids = new Map<string, string>();
  const keys = new Set<string>();
  yield* forEachSliced(found, ({ node, service }) => {
    const name = foldName(node.Node);
    const key = rowKey(name, service.ID);
    if (keys.has(key)) {
      throw refused(`instance ${quoteGo(service.ID)} of node ${quoteGo(name)} is duplicated`);
    }
    keys.add(key);
    nodes.set(name, node);

    if (node.ID === "") return;
    const known = ids.get(node.ID.toLowerCase()) ?? name;
    if (known !== name) throw refused(`nodes ${quoteGo(known)} and ${quoteGo(name)} have the same ID`);
    ids.set(node.ID.toLowerCase(), name);
  });

  return found;
}

function refused(reason: string): RpcError {
  return new RpcError(`cannot import what the peer exports: ${reason}`);
}

function readInstance(
  { Node: node, Service: given, Checks }: CheckServiceNode,
  { peer: PeerName, service: name }: ImportedFrom,
): ImportedInstance {
  if (node === null || given === null) throw refused("an instance has no node or no service");
  const { ID, Node, Datacenter } = node;
  // Skips the address check, since transactions allow nodes without one.
  const request = RegisterRequest.make({ ID, Node, SkipNodeUpdate: true, Service: given, Checks });
  const { Service, Checks: checks } = completeRegistration(request, Datacenter);
  const problem = Service === null ? "a service has no name" : serviceProblem(Service, localName(name));
  if (Service === null || problem !== undefined) throw refused(problem ?? "");
  if ([Node, ID, Service.ID].some((one) => one.includes(reserved))) {
    throw refused("a name has a NUL character");
  }

  const peerFields = { PeerName, CreateIndex: 0, ModifyIndex: 0 };
  const service = {
    ...storedService(Service, 0, 0),
    TaggedAddresses: withoutVirtualIps(Service.TaggedAddresses),
    PeerName,
  };
  return {
    node: { ...node, ...peerFields },
    service,
    checks: (checks ?? []).flatMap((check) =>
      check === null ? [] : [readCheck({ ...check, ...peerFields }, service)],
    ),
  };
}

function serviceProblem(service: NodeService, wanted: string): string | undefined {
  if (foldName(service.Service) !== foldName(wanted)) {
    return `an instance of ${quoteGo(service.Service)} was sent as an instance of ${quoteGo(wanted)}`;
  }
  return serviceMetaProblem(service);
}

/** Maps unknown statuses to critical, such as the "maintenance" that Consul servers send. */
function readCheck(check: HealthCheck, { ID, Service, Tags }: NodeService): HealthCheck {
  const isOfNode = check.ServiceID === "";
  if (!isOfNode && check.ServiceID !== ID) {
    throw refused(`a check of ${quoteGo(check.ServiceID)} was sent with ${quoteGo(ID)}`);
  }
  const isHealthy = check.Status === "passing" || check.Status === "warning";
  const known = { ...check, Status: isHealthy ? check.Status : "critical", LastTransition: 0 };
  return isOfNode ? known : { ...known, ServiceName: Service, ServiceTags: Tags };
}
