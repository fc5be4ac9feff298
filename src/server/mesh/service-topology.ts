/** Computes a service's upstreams and downstreams with their intention decisions. Source: Consul's ServiceTopology. */
import {
  asSliced,
  forEachSliced,
  mapSliced,
  type SlicedWork,
  filterSliced,
} from "../../lib/async/sliced-work.ts";
import { qualify } from "../../domain/qualified-name.ts";
import { identityOf } from "../../mesh/service-names.ts";
import { entriesOf, readConfigEntry } from "../../state/mesh/config-entries.ts";
import { protocolOf as protocolOfService } from "../../mesh/chain/entries.ts";
import { decider, hasPermissions, type Decision } from "../../mesh/intentions/decide.ts";
import { anyService } from "../../mesh/intentions/of-entry.ts";
import type { CheckServiceNode } from "../../wire/structs/catalog.ts";
import { httpLike } from "../../wire/structs/config/rules/gateway-rules.ts";
import type { IntentionSide } from "../../wire/structs/intention.ts";
import { ServiceTopology, type TopologySource } from "../../wire/structs/mesh.ts";
import type { IntentionDecisionSummary } from "../../wire/structs/service-summary.ts";
import { routingKinds } from "../../wire/structs/config/entry.ts";
import { intendedServices } from "./config/intended-services.ts";
import { collectMatches } from "./config/intention-reads.ts";
import { collectInstancesNamed } from "./instances.ts";
import { declaredDownstreams, declaredUpstreams } from "./mesh-links.ts";
import type { Scope } from "../../state/store/scope.ts";

export interface TopologyQuery {
  readonly service: string;
  /** The service kind: "", `ingress-gateway` or `api-gateway`. */
  readonly kind: string;
  readonly datacenter: string;
  /** The default policy. */
  readonly isAllowedByDefault: boolean;
}

/** Work that pauses needs a frozen scope. */
export function* serviceTopology(scope: Scope, request: TopologyQuery): SlicedWork<ServiceTopology> {
  const { service, kind, isAllowedByDefault } = request;
  const proxies =
    kind === "" ? yield* asSliced(collectInstancesNamed(scope, service, { connect: true })) : [];
  const isOpen = (yield* filterSliced(proxies, catchesAll)).length > 0;

  const upstreams = yield* neighbours(scope, {
    side: "source",
    service,
    isAllowedByDefault,
    declared: yield* declaredUpstreams(scope, request),
    // Other proxies have only their declared upstreams.
    withIntended: isOpen,
  });

  const downstreams = yield* neighbours(scope, {
    side: "destination",
    service,
    isAllowedByDefault,
    declared: yield* declaredDownstreams(scope, request),
    withIntended: true,
  });
  const callers = yield* onlyOpen(downstreams);

  return ServiceTopology.make({
    Upstreams: upstreams.instances,
    UpstreamDecisions: upstreams.decisions,
    UpstreamSources: { ...upstreams.sources, ...(yield* routedUpstreams(scope, upstreams)) },
    Downstreams: callers.instances,
    DownstreamDecisions: callers.decisions,
    DownstreamSources: callers.sources,
    MetricsProtocol: protocolOf(scope, request),
    TransparentProxy:
      proxies.length > 0 && (yield* filterSliced(proxies, isTransparent)).length === proxies.length,
  });
}

function isTransparent({ Service }: CheckServiceNode): boolean {
  return Service?.Proxy.Mode === "transparent";
}

/** Transparent proxies and native services need no declared upstreams. */
function catchesAll(instance: CheckServiceNode): boolean {
  return isTransparent(instance) || (instance.Service?.Connect.Native ?? false);
}

interface Neighbours {
  readonly instances: readonly CheckServiceNode[];
  readonly decisions: Readonly<Record<string, IntentionDecisionSummary>>;
  readonly sources: Readonly<Record<string, TopologySource>>;
}

interface Side {
  /** The side that the service itself is on. */
  readonly side: IntentionSide;
  readonly service: string;
  readonly isAllowedByDefault: boolean;
  readonly declared: readonly string[];
  /** Includes services allowed by intentions or the default policy. */
  readonly withIntended: boolean;
}

function* neighbours(
  scope: Scope,
  { side, service, isAllowedByDefault, declared, withIntended }: Side,
): SlicedWork<Neighbours> {
  const about = { side, name: service } as const;
  const sources: Record<string, TopologySource> = Object.create(null) as Record<string, TopologySource>;
  yield* forEachSliced(declared, (name) => {
    sources[name] = "proxy-registration";
  });
  const intended = withIntended ? yield* intendedServices(scope, { ...about, isAllowedByDefault }) : [];
  yield* forEachSliced(intended, ({ name, decision }) => {
    sources[name] ??= sourceOf(decision, isAllowedByDefault);
  });

  const otherSide = side === "source" ? "destination" : "source";
  const options = { isAllowedByDefault, mayHavePermissions: false } as const;
  const decide = yield* decider(yield* asSliced(collectMatches(scope, about)), otherSide, options);

  const names = Object.keys(sources);
  const instances = new Map<string, CheckServiceNode>();
  for (const name of names) {
    for (const connect of [false, true]) {
      yield* forEachSliced(yield* asSliced(collectInstancesNamed(scope, name, { connect })), (one) =>
        instances.set(
          `${one.Service?.Namespace ?? ""}/${one.Node?.Node ?? ""}/${one.Service?.ID ?? ""}`,
          one,
        ),
      );
    }
    yield;
  }

  const decisions = yield* mapSliced(
    names,
    (name) => [name, summaryOf(decide(name), isAllowedByDefault)] as const,
  );
  return { instances: [...instances.values()], decisions: Object.fromEntries(decisions), sources };
}

function summaryOf({ isAllowed, by }: Decision, DefaultAllow: boolean): IntentionDecisionSummary {
  return {
    Allowed: isAllowed,
    HasPermissions: by !== undefined && hasPermissions(by),
    ExternalSource: by?.Meta?.["external-source"] ?? "",
    HasExact: by !== undefined && by.SourceName !== anyService && by.DestinationName !== anyService,
    DefaultAllow,
  };
}

function sourceOf(decision: Decision, isAllowedByDefault: boolean): TopologySource {
  if (summaryOf(decision, isAllowedByDefault).HasExact) return "specific-intention";
  return isAllowedByDefault ? "default-allow" : "wildcard-intention";
}

/** Returns an instance's service name, or a proxy's destination service. */
function ownerOf({ Service }: CheckServiceNode): string {
  return Service === null ? "" : identityOf(Service);
}

/** Drops downstreams that intentions allow but that are neither transparent, native nor declared. */
function* onlyOpen({ instances, decisions, sources }: Neighbours): SlicedWork<Neighbours> {
  const open = new Set<string>();
  yield* forEachSliced(instances, (one) => catchesAll(one) && open.add(ownerOf(one)));
  const isCaller = (name: string): boolean => open.has(name) || sources[name] === "proxy-registration";
  function* filterByName<T>(byName: Readonly<Record<string, T>>): SlicedWork<Readonly<Record<string, T>>> {
    return Object.fromEntries(yield* filterSliced(Object.entries(byName), ([name]) => isCaller(name)));
  }
  return {
    instances: yield* filterSliced(instances, (one) => isCaller(ownerOf(one))),
    decisions: yield* filterByName(decisions),
    sources: yield* filterByName(sources),
  };
}

/** Returns the upstreams that have routing config entries but no instances. */
function* routedUpstreams(
  scope: Scope,
  { instances, sources }: Neighbours,
): SlicedWork<Readonly<Record<string, TopologySource>>> {
  const known = new Set<string>();
  yield* forEachSliced(
    instances,
    ({ Service }) => Service && known.add(qualify(Service.Namespace, Service.Service)),
  );
  const leads = (name: string): boolean =>
    routingKinds.some((kind) => readConfigEntry(scope, { kind, name }) !== undefined);
  const names = yield* filterSliced(Object.keys(sources), (name) => !known.has(name) && leads(name));
  return Object.fromEntries(yield* mapSliced(names, (name) => [name, "routing-config"] as const));
}

/** Returns the service's protocol. A gateway counts as HTTP if all its listeners are. */
function protocolOf(scope: Scope, { service: name, kind }: Pick<TopologyQuery, "service" | "kind">): string {
  if (kind === "") return protocolOfService(entriesOf(scope), name);
  const entry = readConfigEntry(scope, {
    kind: kind === "ingress-gateway" ? "ingress-gateway" : "api-gateway",
    name,
  });
  if (entry === undefined) return "";
  const protocols = (entry.Listeners ?? []).map(({ Protocol }) => Protocol);
  return protocols.length > 0 && protocols.every((one) => httpLike.includes(one)) ? "http" : "tcp";
}
