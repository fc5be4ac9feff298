/** Builds load assignments (EDS): endpoint addresses, health and weights. */
import { isDrainCheck } from "../../domain/overrides/drain-check.ts";
import { SharedWork } from "../../lib/async/shared-work.ts";
import { collectSliced, completeWork, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import { parseIp } from "../../lib/ip.ts";
import { isPort } from "../../wire/definitions/port-rules.ts";
import type { CheckServiceNode } from "../../wire/structs/catalog.ts";
import { socketAddress, type Message } from "./proto.ts";
import type { Warn } from "./settings.ts";

const weightMax = 65_535;
/** A ring has (sum of weights / least weight) entries, up to 8 million, and Envoy rebuilds it at each change. */
const ringWeightMax = 128;
/** Envoy rejects an assignment whose weights add up to more. */
const weightSumMax = 2 ** 32 - 1;
/**
 * Envoy gives a failover step its healthy share of endpoints times this percentage, and the next step the rest. With
 * this factor, one healthy endpoint of 100,000 keeps all traffic. The default of 140 needs 72 % of them.
 */
const failoverPolicy: Message = { overprovisioningFactor: 10_000_000 };

export interface Instances {
  readonly nodes: readonly CheckServiceNode[];
  /** Treats instances in warning state as unhealthy. */
  readonly onlyPassing: boolean;
  /** Overrides the health of all endpoints that are not drained, for gateways in front of the real instances. */
  readonly health?: Health;
  /** Envoy ignores health if under half are healthy. Omits drained instances, and failing ones unless all fail. */
  readonly hasPanicMode?: boolean;
  /** The cluster is a member of an aggregate cluster. */
  readonly isFailoverStep?: boolean;
  readonly isRingHash?: boolean;
}

export type Health = "HEALTHY" | "UNHEALTHY";

/** Load assignments by instance list, so that proxies with the same upstream share one message. */
export type SharedAssignments = WeakMap<readonly CheckServiceNode[], Map<string, Message>>;

interface Viewer {
  readonly here: { readonly datacenter: string };
  readonly warn: Warn;
  readonly assignments: SharedAssignments;
}

export function loadAssignment(cluster: string, instances: Instances, from: Viewer): Message {
  const { nodes, onlyPassing, health, hasPanicMode, isFailoverStep = false, isRingHash = false } = instances;
  const key = JSON.stringify([
    cluster,
    onlyPassing,
    health,
    hasPanicMode,
    isFailoverStep,
    isRingHash,
    from.here.datacenter,
  ]);
  const known = getOrCreate(from.assignments, nodes, () => new Map());
  return getOrCreate(known, key, () => assignmentOf(cluster, instances, from));
}

/** The load assignment of a large service. Its endpoints are built in steps, or at once when they are first read. */
export class LongAssignment {
  readonly [member: string]: Message[string];
  readonly clusterName: string;
  readonly endpoints: readonly Message[];
  declare readonly policy?: Message;
  readonly #work: SharedWork<readonly Message[]>;

  constructor(cluster: string, work: SlicedWork<readonly Message[]>, policy: Message | undefined) {
    const shared = (this.#work = new SharedWork(work));
    this.clusterName = cluster;
    this.endpoints = [
      {
        get lbEndpoints() {
          return completeWork(shared.join());
        },
      },
    ];
    if (policy !== undefined) this.policy = policy;
  }

  static lbEndpointsOf(assignment: LongAssignment): SlicedWork<readonly Message[]> {
    return assignment.#work.remaining();
  }
}

/** Endpoints that take about a millisecond to build. */
const unslicedEndpointsMax = 512;

function assignmentOf(cluster: string, instances: Instances, from: Viewer): Message {
  const isUp = (node: CheckServiceNode): boolean => isHealthy(node, instances.onlyPassing);
  const omitsFailing = instances.hasPanicMode === true && instances.nodes.some(isUp);
  const work = collectSliced(instances.nodes, (node) =>
    omitsFailing && !isUp(node) ? undefined : lbEndpointOf(node, { cluster, instances, from }),
  );
  const policy = instances.isFailoverStep === true ? failoverPolicy : undefined;
  return instances.nodes.length > unslicedEndpointsMax
    ? new LongAssignment(cluster, work, policy)
    : { clusterName: cluster, endpoints: [{ lbEndpoints: completeWork(work) }], ...(policy && { policy }) };
}

export const hasDrain = (node: CheckServiceNode): boolean => (node.Checks ?? []).some(isDrainCheck);

function lbEndpointOf(
  node: CheckServiceNode,
  {
    cluster,
    instances,
    from,
  }: { readonly cluster: string; readonly instances: Instances; readonly from: Viewer },
): Message | undefined {
  const isDrained = hasDrain(node);
  if (isDrained && instances.hasPanicMode === true) return undefined;

  const { address, port } = addressFrom(node, from.here.datacenter);
  // EDS requires IP addresses: one host name would make Envoy reject the whole assignment.
  if (parseIp(address) === undefined) {
    from.warn(
      `an instance of ${cluster} is omitted, because ${JSON.stringify(address)} is not an IP address`,
    );
    return undefined;
  }
  // So would one invalid port, which a service behind a terminating gateway may have.
  if (!isPort(port)) {
    from.warn(`an instance of ${cluster} is omitted, because ${port} is not a port`);
    return undefined;
  }

  const { health, weight } = healthOf(node, instances.onlyPassing);
  return {
    endpoint: { address: socketAddress(address, port) },
    healthStatus: isDrained ? health : (instances.health ?? health),
    loadBalancingWeight: Math.min(
      weight,
      instances.isRingHash === true ? ringWeightMax : Math.floor(weightSumMax / instances.nodes.length),
    ),
  };
}

/** Also checks the peer, since its datacenter may have the same name as ours. */
function isRemote({ Node: node }: CheckServiceNode, datacenter: string): boolean {
  return node?.Datacenter !== datacenter || node.PeerName !== "";
}

/** Returns an instance's address as seen from `datacenter`. */
export const addressFrom = (node: CheckServiceNode, datacenter: string): ReturnType<typeof bestAddress> =>
  bestAddress(node, isRemote(node, datacenter));

/** Prefers the WAN address for remote callers. */
export function bestAddress(
  { Node: node, Service: service }: CheckServiceNode,
  isFromRemoteDatacenter: boolean,
): { readonly address: string; readonly port: number } {
  const wan = isFromRemoteDatacenter ? service?.TaggedAddresses?.["wan"] : undefined;
  const port = wan === undefined || wan.Port === 0 ? (service?.Port ?? 0) : wan.Port;
  const address = wan?.Address ?? service?.Address ?? "";
  if (address !== "") return { address, port };
  const ofNode = isFromRemoteDatacenter ? node?.TaggedAddresses?.["wan"] : undefined;
  return { address: ofNode ?? node?.Address ?? "", port };
}

export const isHealthy = (node: CheckServiceNode, onlyPassing: boolean): boolean =>
  healthOf(node, onlyPassing).health === "HEALTHY";

export function healthOf(
  { Service: service, Checks: checks }: CheckServiceNode,
  onlyPassing: boolean,
): { readonly health: Health; readonly weight: number } {
  const weights = service?.Weights ?? null;
  let weight = weights?.Passing ?? 1;
  let isUp = true;
  for (const check of checks ?? []) {
    if (check?.Status === "critical" || (onlyPassing && check?.Status !== "passing")) isUp = false;
    if (check?.Status === "warning" && weights !== null) weight = weights.Warning;
  }
  // Weight 0 means no traffic. Envoy's minimum weight is 1, so mark the endpoint unhealthy instead.
  return {
    health: isUp && weight > 0 ? "HEALTHY" : "UNHEALTHY",
    weight: Math.min(Math.max(weight, 1), weightMax),
  };
}
