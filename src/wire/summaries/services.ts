/** Summarizes services for the web UI: instance counts and check statuses. */
import { namespaceText } from "../../domain/namespaces.ts";
import {
  type LocalName,
  type QualifiedName,
  byQualifiedName,
  joinName,
  localName,
  qualify,
  splitQualified,
} from "../../domain/qualified-name.ts";
import { type SlicedWork, forEachSliced } from "../../lib/async/sliced-work.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import type { CheckServiceNode, HealthCheck } from "../structs/catalog.ts";
import type { GatewayService } from "../structs/operator-state.ts";
import { portsMax, ServiceState, type UpstreamSummary } from "../structs/service-summary.ts";
import { countChecks, worstStatus } from "./checks.ts";
import { sortSliced } from "../../lib/collections/sort-sliced.ts";
import { keyPart } from "../../lib/text/key-part.ts";
import { must } from "../../lib/assert.ts";

/** Meta key under which catalog sync tools identify themselves. */
const sourceKey = "external-source";

const stepInstances = 32;

/** The instances of one service and of its proxies. */
interface ServiceGroup {
  readonly name: QualifiedName;
  readonly peer: string;
  readonly instances: CheckServiceNode[];
}

function groupKey(name: QualifiedName, peer = ""): string {
  return peer === "" ? keyPart(name) : `${keyPart(name)}\0${peer}`;
}

/** Accumulates the summary of one service. A node check shared by several instances counts once. */
class ServiceAccumulator {
  kind = "";
  datacenter = "";
  instanceCount = 0;
  warningCount = 0;
  criticalCount = 0;
  isNative = false;
  hasProxy = false;
  hasGateway = false;
  /** For a gateway: number of linked service and port pairs. */
  linkedCount = 0;
  /** All proxies are transparent; `undefined` before there is one. */
  isTransparent: boolean | undefined;
  readonly tags = new Set<string>();
  readonly nodes = new Set<string>();
  readonly ports = new Set<number>();
  readonly aiRoles = new Set<string>();
  readonly upstreams = new Map<string, UpstreamSummary>();
  readonly sources = new Set<string>();
  /** Node checks, by node and ID. */
  readonly nodeChecks = new Map<string, HealthCheck>();
  readonly instanceChecks = new Set<HealthCheck>();

  takeOwn(instance: CheckServiceNode): void {
    const { Node: node, Service: service } = instance;
    if (node === null || service === null) return;
    this.nodes.add(node.Node);
    this.kind = service.Kind;
    this.datacenter = node.Datacenter;
    this.instanceCount += 1;
    this.isNative ||= service.Connect.Native;
    for (const tag of service.Tags ?? []) this.tags.add(tag);
    if (service.Port !== 0) this.ports.add(service.Port);
    for (const { Port } of service.Ports ?? []) if (Port !== 0) this.ports.add(Port);
    if (service.AI !== null) this.aiRoles.add(service.AI.Role);
    const source = service.Meta?.[sourceKey] ?? "";
    if (source !== "") this.sources.add(source);
    const status = worstStatus(instance.Checks ?? []);
    if (status === "warning") this.warningCount += 1;
    if (status === "critical") this.criticalCount += 1;
    this.#takeChecks(instance);
  }

  /** The checks of a proxy count for its service too. */
  takeProxy(instance: CheckServiceNode): void {
    this.hasProxy = true;
    this.#takeChecks(instance);
    const isTransparent = instance.Service?.Proxy.Mode === "transparent";
    this.isTransparent = isTransparent && (this.isTransparent ?? true);
    for (const upstream of instance.Service?.Proxy.Upstreams ?? []) {
      const { DestinationName: Name, DestinationPeer: Peer } = upstream;
      if (upstream.DestinationType === "prepared_query" || Name === "*") continue;
      const Datacenter = upstream.Datacenter === instance.Node?.Datacenter ? "" : upstream.Datacenter;
      const Namespace = upstream.DestinationNamespace.toLowerCase();
      const isElsewhere = Namespace !== "" && Namespace !== namespaceText(instance.Service?.Namespace);
      this.upstreams.set([Name, Peer, Datacenter, isElsewhere ? Namespace : ""].map(keyPart).join("\0"), {
        Name,
        Peer,
        Datacenter,
        ...(isElsewhere && { Namespace }),
      });
    }
  }

  #takeChecks({ Node: node, Checks: checks }: CheckServiceNode): void {
    for (const check of checks ?? []) {
      if (check.ServiceID !== "") this.instanceChecks.add(check);
      else this.nodeChecks.set(`${keyPart(node?.Node ?? "")}\0${check.CheckID}`, check);
    }
  }

  *summary(name: QualifiedName, PeerName = ""): SlicedWork<ServiceState> {
    return ServiceState.make({
      Kind: this.kind,
      ...splitQualified(name),
      PeerName,
      Datacenter: this.datacenter,
      Tags: yield* sortedOrNull(this.tags),
      Nodes: yield* sortedOrNull(this.nodes),
      ExternalSources: this.sources.size === 0 ? null : [...this.sources],
      InstanceCount: this.instanceCount,
      TransparentProxy: this.isTransparent ?? false,
      ConnectNative: this.isNative,
      GatewayConfig: { AssociatedServiceCount: this.linkedCount, Addresses: null },
      ConnectedWithProxy: this.hasProxy,
      ConnectedWithGateway: this.hasGateway && this.instanceCount > 0,
      InstancesWarning: this.warningCount,
      InstancesCritical: this.criticalCount,
      Ports: (yield* sortSliced([...this.ports], (a, b) => a - b)).slice(0, portsMax),
      AIRoles: yield* sortedOrNull(this.aiRoles),
      Upstreams: [...this.upstreams].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, one]) => one),
      ...(yield* countChecks([...this.nodeChecks.values(), ...this.instanceChecks])),
    });
  }
}

function* sortedOrNull(names: ReadonlySet<string>): SlicedWork<readonly string[] | null> {
  return names.size === 0 ? null : yield* sortSliced([...names], (a, b) => (a < b ? -1 : 1));
}

/** Returns the destination service if the instance is a proxy. */
function proxied({ Service: service }: CheckServiceNode): string | undefined {
  return service?.Kind === "connect-proxy" ? service.Proxy.DestinationServiceName : undefined;
}

/** Earlier summaries with their inputs, by the row of their first instance. */
export type KnownSummaries = WeakMap<
  object,
  { readonly inputs: readonly unknown[]; readonly state: ServiceState }
>;

/**
 * Returns one summary per service and peer, sorted by name. `links` are the gateway-service links; those of gateways
 * without instances are ignored. Reuses and updates `known`, so that a change costs only its own service.
 */
export function* summarizeServices(
  instances: readonly CheckServiceNode[],
  links: readonly GatewayService[],
  known: KnownSummaries = new WeakMap(),
): SlicedWork<readonly ServiceState[]> {
  const services = new Map<string, ServiceGroup>();
  const of = (name: QualifiedName, peer: string): CheckServiceNode[] =>
    getOrCreate(services, groupKey(name, peer), () => ({ name, peer, instances: [] })).instances;
  let count = 0;
  for (const instance of instances) {
    if ((count += 1) % stepInstances === 0) yield;
    if (instance.Node === null || instance.Service === null) continue;
    const { PeerName: peer } = instance.Node;
    const { Namespace } = instance.Service;
    of(qualify(Namespace, instance.Service.Service), peer).push(instance);
    const target = proxied(instance);
    if (target !== undefined && target !== instance.Service.Service) {
      of(qualify(Namespace, target), peer).push(instance);
    }
  }

  const liveLinks = links.filter(({ Gateway }) => services.has(groupKey(joinName(Gateway))));
  const linked = new Set(liveLinks.map(({ Service }) => groupKey(joinName(Service))));
  const linkCounts = countByGateway(liveLinks);

  const states: ServiceState[] = [];
  for (const serviceKey of yield* sortSliced([...services.keys()], byQualifiedName)) {
    const { name, peer, instances: group } = must(services.get(serviceKey), "a listed key has a group");
    const first = group[0]?.Service ?? group;
    const inputs: unknown[] = [serviceKey, linkCounts.get(serviceKey), linked.has(serviceKey)];
    yield* forEachSliced(group, ({ Node, Service, Checks }) => inputs.push(Node, Service, ...(Checks ?? [])));
    const earlier = known.get(first);
    if (earlier !== undefined && (yield* areSame(inputs, earlier.inputs))) {
      states.push(earlier.state);
      yield;
      continue;
    }

    const gathered = yield* accumulate(localName(name), group);
    gathered.linkedCount = linkCounts.get(serviceKey) ?? 0;
    gathered.hasGateway = linked.has(serviceKey);
    const state = yield* gathered.summary(name, peer);
    known.set(first, { inputs, state });
    states.push(state);
  }

  return states;
}

function countByGateway(links: readonly GatewayService[]): ReadonlyMap<string, number> {
  const linkCounts = new Map<string, number>();
  for (const { Gateway } of links) {
    const key = groupKey(joinName(Gateway));
    linkCounts.set(key, (linkCounts.get(key) ?? 0) + 1);
  }
  return linkCounts;
}

function* areSame(a: readonly unknown[], b: readonly unknown[]): SlicedWork<boolean> {
  if (a.length !== b.length) return false;
  for (let at = 0; at < a.length; at += 1) {
    if (a[at] !== b[at]) return false;
    if ((at + 1) % stepInstances === 0) yield;
  }
  return true;
}

/** The summary of one service, from its instances and those of its proxies. */
export function* serviceState(
  name: LocalName,
  instances: readonly CheckServiceNode[],
): SlicedWork<ServiceState> {
  const gathered = yield* accumulate(name, instances);
  return yield* gathered.summary(qualify(instances[0]?.Service?.Namespace, name));
}

function* accumulate(name: string, instances: readonly CheckServiceNode[]): SlicedWork<ServiceAccumulator> {
  const gathered = new ServiceAccumulator();
  for (const [at, instance] of instances.entries()) {
    if (at % stepInstances === 0) yield;
    if (instance.Service?.Service === name) gathered.takeOwn(instance);
    if (proxied(instance) === name) gathered.takeProxy(instance);
  }
  return gathered;
}
