/** Derives gateway-to-service mappings from config entries. Source: Consul's state/catalog.go. */
import { sortSliced } from "../../lib/collections/sort-sliced.ts";
import {
  afterWork,
  completeWork,
  concatSliced,
  forEachSliced,
  stepsPerYield,
  type MaybeSliced,
  type SlicedWork,
  filterSliced,
} from "../../lib/async/sliced-work.ts";
import { cachedWork } from "../../state/store/cached-work.ts";
import { namespaceOf } from "../../domain/namespaces.ts";
import {
  type QualifiedName,
  type LocalName,
  joinName,
  localName,
  namespacePart,
  qualify,
  splitQualified,
  wildcardOf,
} from "../../domain/qualified-name.ts";
import {
  configEntries,
  configEntriesIndex,
  countOwnEntries,
  entriesMentioning,
  entriesOf,
  ownEntriesIndex,
  ownEntryRows,
  readConfigEntry,
  readEntriesOf,
  destinationNames,
} from "../../state/mesh/config-entries.ts";
import { protocolOf } from "../../mesh/chain/entries.ts";
import { collectMeshServices } from "../../state/catalog/reads.ts";
import {
  hasInstances,
  isInMesh,
  catalogTopics,
  servicesIndex,
  services,
  type ServiceRow,
} from "../../state/catalog/tables.ts";
import { indexOfNames, locate, scopeOfName } from "../../state/mesh/qualified-reads.ts";
import type { CheckServiceNode } from "../../wire/structs/catalog.ts";
import type { IngressGateway, TerminatingGateway } from "../../wire/structs/config/gateways.ts";
import { GatewayService } from "../../wire/structs/operator-state.ts";
import { configKey } from "../../wire/structs/config/stored-entry.ts";
import { apiGatewayServices, apiGatewaysOf } from "./api-gateway-services.ts";
import type { ReadResult } from "../blocking.ts";
import { foldName } from "../../state/store/fold-name.ts";
import type { Scope } from "../../state/store/scope.ts";
import { instancesNamed } from "./instances.ts";
import { globalEntryChange } from "../../state/mesh/global-entries.ts";

const anyService = "*";
const linkingKinds = ["ingress-gateway", "terminating-gateway"] as const;

type Gateway = IngressGateway | TerminatingGateway;
type ListGateways = (scope: Scope, kind: Gateway["Kind"]) => Gateway | readonly Gateway[];

/** Returns the services listed in a gateway's entry, with `*` unexpanded. */
function namedServices(entry: Gateway): readonly GatewayService[] {
  const { Name, Kind: GatewayKind, CreateIndex, ModifyIndex } = entry;
  const shared = { Gateway: splitQualified(Name), GatewayKind, CreateIndex, ModifyIndex } as const;
  if (entry.Kind === "terminating-gateway") {
    return (entry.Services ?? []).map(({ Name: service, CAFile, CertFile, KeyFile, SNI }) =>
      GatewayService.make({ ...shared, CAFile, CertFile, KeyFile, SNI, Service: splitQualified(service) }),
    );
  }
  return (entry.Listeners ?? []).flatMap(({ Port, Protocol, Services }) =>
    (Services ?? []).map(({ Name: service, Hosts }) =>
      GatewayService.make({ ...shared, Port, Protocol, Hosts, Service: splitQualified(service) }),
    ),
  );
}

/** Checks wildcard eligibility: mesh services for ingress gateways, non-mesh services for terminating ones. */
function isReached(scope: Scope, { kind, service }: Wanted): boolean {
  if (kind === "ingress-gateway") return isInMesh(...locate(scope, service));
  return hasInstances(...locate(scope, service), isOutsideMesh);
}

const isOutsideMesh = ({ row }: ServiceRow): boolean => row.Kind === "" && !row.Connect.Native;

const isAny = ({ Service }: GatewayService): boolean => Service.Name === anyService;

/** Row key: one per service and port. Terminating gateways have no ports. */
const rowKey = (service: string, { Port }: GatewayService): string => `${Port}/${foldName(service)}`;

type Links = ReadResult<readonly GatewayService[]>;

/**
 * Returns all mappings, sorted by gateway and service. The index is that of the computation, so a blocking query with
 * it waits despite unrelated changes. Has recorded its dependencies when it returns.
 */
export function collectGatewayServices(scope: Scope): MaybeSliced<Links> {
  return collectLinks(scope, "all", readEntriesOf);
}

/** `key` identifies the gateways that `list` returns. */
function collectLinks(scope: Scope, key: string, list: ListGateways): MaybeSliced<Links> {
  return cachedWork<Links>(scope.cluster, ["gateway-services", key], (recording) => {
    const gateways = linkingKinds.flatMap((kind) => list(recording.coveredBy(configEntries.topic), kind));
    const byCatalog = gateways
      .filter((entry) => entry.Kind === "terminating-gateway" || namedServices(entry).some(isAny))
      .flatMap(namedServices);
    const linked = byCatalog.map(({ Service }) => joinName(Service));
    const index = Math.max(configEntriesIndex(scope), indexOfNames(scope, linked, [servicesIndex]));
    function* expand(view: Scope): SlicedWork<Links> {
      const parts = gateways.map((entry) => servicesBehind(view, entry));
      return { index, value: yield* sortSliced(yield* concatSliced(parts), byGatewayAndService) };
    }
    const view = viewForWildcards(recording, byCatalog);
    return view === undefined ? completeWork(expand(recording)) : expand(view);
  });
}

/** Records the dependencies of the rows and freezes the scope, if their wildcards cover many instances. */
function viewForWildcards(scope: Scope, rows: readonly GatewayService[]): Scope | undefined {
  const unrecorded = scope.unwatched("the size changes no result");
  const sizes = rows
    .filter(isAny)
    .map(({ Service }) => services.scan(unrecorded.in(namespaceOf(Service))).size);
  if (sizes.reduce((sum, size) => sum + size, 0) < stepsPerYield) return undefined;
  for (const row of rows) {
    const catalog = scope.in(namespaceOf(row.Service));
    if (row.GatewayKind === "terminating-gateway") {
      catalog.dependOn(isAny(row) ? services.topic : catalogTopics.serviceNames);
    } else if (isAny(row)) catalog.dependOn(catalogTopics.meshServices);
  }
  return scope
    .coveredBy(configEntries.topic)
    .frozen([...new Set(rows.map(({ Service }) => namespaceOf(Service)))]);
}

/** Returns the mappings of the gateways in the scope's namespace. One without gateways depends on no other. */
export function ownGatewayServices(scope: Scope): MaybeSliced<Links> {
  if (hasNoGateway(scope)) return { index: ownEntriesIndex(scope), value: [] };
  return collectLinks(scope, `in ${scope.namespace}`, (view, kind) =>
    ownEntryRows(view.in(scope.namespace), kind).map(({ qualified }) => qualified as Gateway),
  );
}

/**
 * Returns the index of a gateway's services and their intentions, which other namespaces do not raise. Returns
 * `undefined` in the default namespace, and for a gateway that serves another one.
 */
export function tenantGatewayIndex(scope: Scope, gateway: LocalName): number | undefined {
  const name = qualify(scope.namespace, gateway);
  const served = linkingKinds
    .flatMap((kind) => readConfigEntry(scope, { kind, name }) ?? [])
    .flatMap(namedServices);
  if (scope.namespace === "" || served.some(({ Service }) => namespaceOf(Service) !== scope.namespace)) {
    return undefined;
  }
  if (served.length === 0) return ownEntriesIndex(scope);
  return Math.max(ownEntriesIndex(scope), scope.maxIndex(servicesIndex), globalEntryChange.read(scope).index);
}

function hasNoGateway(scope: Scope): boolean {
  const kinds = [...linkingKinds, "api-gateway", "bound-api-gateway"];
  return scope.namespace !== "" && kinds.every((kind) => countOwnEntries(scope, kind) === 0);
}

function byGatewayAndService(a: GatewayService, b: GatewayService): number {
  if (a.Gateway.Name !== b.Gateway.Name) return a.Gateway.Name < b.Gateway.Name ? -1 : 1;
  if (a.Service.Name !== b.Service.Name) return a.Service.Name < b.Service.Name ? -1 : 1;
  return a.Port - b.Port;
}

/**
 * Returns a gateway's services. `*` expands to all eligible services that are not listed; an ingress listener matches
 * only services with its protocol.
 */
function* servicesBehind(scope: Scope, entry: Gateway): SlicedWork<readonly GatewayService[]> {
  const named = namedServices(entry);
  const explicit = named.filter((row) => !isAny(row));
  const known = new Set(explicit.map((row) => rowKey(joinName(row.Service), row)));

  const found = explicit.map((row) => ({ ...row, ServiceKind: kindOfService(scope, row) }));
  const isIngress = entry.Kind === "ingress-gateway";
  const find = entriesOf(scope);
  for (const row of named.filter(isAny)) {
    const namespace = namespaceOf(row.Service);
    const names = yield* (isIngress ? collectMeshServices : servicesOutsideMesh)(scope.in(namespace));
    yield* forEachSliced(names, (local) => {
      const name = qualify(namespace, local);
      if (name === "consul" || known.has(rowKey(name, row))) return;
      if (isIngress && protocolOf(find, name) !== row.Protocol) return;
      found.push({ ...row, Service: splitQualified(name), FromWildcard: true });
    });
    yield* forEachSliced(isIngress ? [] : destinationNames(scope), (name) => {
      if (namespacePart(name) !== namespace || known.has(rowKey(name, row)) || isRegistered(scope, name)) {
        return;
      }
      found.push({ ...row, Service: splitQualified(name), FromWildcard: true, ServiceKind: "destination" });
    });
    yield;
  }
  return found;
}

/** Lists each spelling of the services that have an instance outside the mesh. */
function* servicesOutsideMesh(scope: Scope): SlicedWork<readonly string[]> {
  const spellings = new Set<string>();
  const outside = new Set<string>();
  yield* forEachSliced(services.scan(scope).values(), (instance) => {
    spellings.add(instance.row.Service);
    if (isOutsideMesh(instance)) outside.add(foldName(instance.row.Service));
  });
  return yield* filterSliced(spellings, (name) => outside.has(foldName(name)));
}

function isRegistered(scope: Scope, service: QualifiedName): boolean {
  return hasInstances(scopeOfName(scope, service).coveredBy(catalogTopics.serviceNames), localName(service));
}

/** A terminating gateway's target gets the kind "service" once it has an instance. */
function kindOfService(scope: Scope, row: GatewayService): string {
  if (row.GatewayKind !== "terminating-gateway") return "";
  const name = foldName(joinName(row.Service));
  if (isRegistered(scope, name)) return "service";
  return isDestination(scope, joinName(row.Service)) ? "destination" : "";
}

function isDestination(scope: Scope, name: QualifiedName): boolean {
  const entry = readConfigEntry(scope.coveredBy(configEntries.topic), { kind: "service-defaults", name });
  return entry !== undefined && entry.Destination !== null;
}

/** Returns the services of one gateway, sorted by name. Has recorded its dependencies when it returns. */
export function servicesOfGateway(scope: Scope, gateway: QualifiedName): MaybeSliced<Links> {
  const owner = scopeOfName(scope, gateway);
  if (hasNoGateway(owner)) return { index: ownEntriesIndex(owner), value: [] };
  return collectLinks(
    scope,
    `of ${gateway}`,
    (view, kind) => readConfigEntry(view, { kind, name: gateway }) ?? [],
  );
}

/**
 * Like `servicesOfGateway`, but falls back to the API gateway of that name. Proxies of the other kinds configure
 * themselves from these rows, so the kinds are never mixed.
 */
export function servicesOfAnyGateway(scope: Scope, gateway: QualifiedName): MaybeSliced<Links> {
  const linked = servicesOfGateway(scope, gateway);
  if (hasNoGateway(scopeOfName(scope, gateway))) return linked;
  if (linkingKinds.some((kind) => readConfigEntry(scope, { kind, name: gateway }) !== undefined)) {
    return linked;
  }
  const rows = apiGatewayServices(scope, gateway);
  const entriesIndex = configEntriesIndex(scope);
  return afterWork(linked, ({ index }) => ({
    index: Math.max(index, entriesIndex),
    value: rows.toSorted(byGatewayAndService),
  }));
}

/** A query for the gateways of one kind that route to a service. */
interface Wanted {
  readonly kind: string;
  readonly service: string;
}

/** Returns the matching gateway instances with their checks. The index works as in `collectGatewayServices`. */
export function gatewaysOfService(scope: Scope, wanted: Wanted): ReadResult<readonly CheckServiceNode[]> {
  return scope.cached("gateways of service", wanted, (recording, wanted) => {
    const keyOf = (name: string): string => configKey(wanted.kind, name);
    const gateways = [...new Set(gatewayNamesOf(recording, wanted))].sort((a, b) =>
      keyOf(a) < keyOf(b) ? -1 : 1,
    );
    // Only discovery reads ingress gateways. Proxies send mesh traffic to the others, so their kind must match.
    const value = gateways
      .flatMap((service) => instancesNamed(recording, service))
      .filter(({ Service }) => wanted.kind === "ingress-gateway" || Service?.Kind === wanted.kind);
    return {
      index: Math.max(configEntriesIndex(scope), indexOfNames(scope, [wanted.service, ...gateways])),
      value,
    };
  });
}

/** Unlike `servicesBehind`, this ignores the protocol when it expands `*`. */
function gatewayNamesOf(scope: Scope, wanted: Wanted): readonly string[] {
  const { kind, service } = wanted;
  if (kind === "api-gateway") return apiGatewaysOf(scope, service);
  // The caller caches the result, which needs a dependency even for an unknown kind.
  scope.cluster.dependOn(configEntries.topic);
  if (kind !== "ingress-gateway" && kind !== "terminating-gateway") return [];
  const naming = (name: string): string[] =>
    Array.from(entriesMentioning(scope, kind, name), ({ Name }) => Name);
  const named = naming(service);
  const ofAll = naming(wildcardOf(service)).filter((name) => !named.includes(name));
  const isSelectedByAll = (): boolean =>
    isReached(scope, wanted) || (kind === "terminating-gateway" && isDestination(scope, service));
  return ofAll.length > 0 && isSelectedByAll() ? named.concat(ofAll) : named;
}
