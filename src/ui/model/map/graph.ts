/** Builds the mesh's call graph from declared upstreams, gateways, intentions and measured traffic. */
import type { IntentionRow } from "../../../client/mesh/rows.ts";
import type { HealthStatus } from "../health/health.ts";
import {
  actionOf,
  isWildcard,
  patternsFor,
  matchingIntention,
  type Endpoints,
  type IntentionOutcome,
} from "../mesh/intentions.ts";
import type { ServiceHealth } from "../health/service-health.ts";
import type { Rates, Sample } from "./rates.ts";
import {
  gatewayUpstreams,
  localTarget,
  targetResolver,
  type ServiceTarget,
  type RoutingEntry,
} from "./routes.ts";
import { relativeName, resolveName, splitRelativeName, unambiguousName } from "../mesh/relative-names.ts";

export interface MapService extends ServiceTarget {
  /** The name, followed by the peer or datacenter if the service is remote. */
  readonly id: string;
  /** Undefined if the service is remote, has no instances or is hidden by ACLs. */
  readonly row: ServiceHealth | undefined;
  /** Requests and connections per second that its proxies reject. */
  readonly rejectedRate: number;
  /** Set if this is the box of a group. The other fields then describe its worst member. */
  readonly members?: readonly MapService[];
}

export interface Call {
  readonly from: string;
  readonly to: string;
  readonly ends: Endpoints;
  /** Strongest evidence of the call. */
  readonly origin: "upstream" | "traffic" | "intention";
  /** Declared upstream that routes to the destination; "" if it is the destination itself. */
  readonly via: string;
  /** `unknown` if a peer decides, ACLs hide the intentions, or the default policy is not known yet. */
  readonly outcome: IntentionOutcome | "unknown";
  /** The deciding intention, `default` for the default policy, or undefined if that is unknown. */
  readonly decidedBy: IntentionRow | "default" | undefined;
  /** Per second; 0 if none was measured. */
  readonly rate: number;
  readonly forbiddenRate: number;
}

export interface Graph {
  readonly services: ReadonlyMap<string, MapService>;
  readonly calls: readonly Call[];
}

/** Maps with more services start on their problems, and are grouped. */
export const largeMapServices = 60;

export interface MeshFacts {
  /** "" or absent for the default one. */
  readonly namespace?: string;
  readonly datacenter: string;
  readonly rows: readonly ServiceHealth[];
  /** Undefined if they could not be read. */
  readonly intentions: readonly IntentionRow[] | undefined;
  readonly entries: readonly RoutingEntry[];
  readonly rates: Rates | undefined;
  /** True if ACLs hide some services or intentions. */
  readonly isPartial: boolean;
}

interface Link {
  readonly source: ServiceTarget;
  readonly target: ServiceTarget;
  readonly origin: Call["origin"];
  readonly via: string;
}

/** Wildcard intentions decide calls but add none, since they would connect everything. */
export function meshGraph(facts: MeshFacts): Graph {
  const { rates } = facts;
  const rows = new Map(facts.rows.map((row) => [row.summary.Name, row]));
  const rejected = new Map(rates?.rejected.map(({ source, rate }) => [source, rate]));

  const services = new Map<string, MapService>();
  const add = ({ name, peer, datacenter: named }: ServiceTarget): string => {
    const datacenter = peer !== "" || named === facts.datacenter ? "" : named;
    const isLocal = peer === "" && datacenter === "";
    const id = isLocal ? name : `${name} (${peer === "" ? datacenter : `peer ${peer}`})`;
    const own = {
      row: isLocal ? rows.get(name) : undefined,
      rejectedRate: isLocal ? (rejected.get(name) ?? 0) : 0,
    };
    services.set(id, { id, name, peer, datacenter, ...own });
    return id;
  };

  const keyOf = (source: ServiceTarget, target: ServiceTarget): string =>
    `${add(source)}\u0000${add(target)}`;
  const byCall = (samples: readonly Sample[] = []): ReadonlyMap<string, number> =>
    new Map(samples.map((sample) => [keyOf(localTarget(sample.source), targetOf(sample)), sample.rate]));
  const [requests, forbidden] = [byCall(rates?.requests), byCall(rates?.forbidden)];

  const decide = decider(facts, rows);
  const calls = new Map<string, Call>();
  for (const { source, target, origin, via } of linksOf(facts)) {
    const key = keyOf(source, target);
    if (calls.has(key)) continue;

    const ends = { source: source.name, destination: target.name, peer: source.peer };
    const decidedBy = target.peer === "" ? decide(ends) : undefined;
    const outcome = typeof decidedBy === "object" ? actionOf(decidedBy) : "unknown";
    const measured = { rate: requests.get(key) ?? 0, forbiddenRate: forbidden.get(key) ?? 0 };
    calls.set(key, {
      from: add(source),
      to: add(target),
      ends,
      origin,
      via,
      outcome,
      decidedBy,
      ...measured,
    });
  }

  for (const { summary } of facts.rows.filter(isInMesh)) add(localTarget(summary.Name));
  return { services, calls: [...calls.values()] };
}

function isInMesh({ summary: { Kind, ConnectedWithProxy, ConnectNative } }: ServiceHealth): boolean {
  return ConnectedWithProxy || ConnectNative || Kind === "ingress-gateway" || Kind === "api-gateway";
}

const targetOf = ({ destination: name, peer, datacenter }: Sample): ServiceTarget => ({
  name,
  peer,
  datacenter,
});

/** Lists the evidence of calls, strongest first. */
function linksOf({ rows, entries, intentions = [], rates, namespace = "" }: MeshFacts): readonly Link[] {
  const targetsOf = targetResolver(entries);
  const mapName = (name: string): string => relativeName(namespace, ...resolveName(namespace, name));
  const declared = [
    ...rows.flatMap(({ summary }) =>
      summary.Upstreams.map(
        ({ Name, Namespace, Peer, Datacenter }) =>
          [
            summary.Name,
            { name: relativeName(namespace, Namespace, Name), peer: Peer, datacenter: Datacenter },
          ] as const,
      ),
    ),
    ...gatewayUpstreams(entries).map(([gateway, service]) => [gateway, localTarget(service)] as const),
  ];

  return [
    ...declared.flatMap(([caller, upstream]) =>
      targetsOf(upstream).map((target): Link => {
        const via = target.name === upstream.name ? "" : upstream.name;
        return { source: localTarget(caller), target, origin: "upstream", via };
      }),
    ),
    ...(rates?.requests ?? []).map((sample): Link => ({
      source: localTarget(sample.source),
      target: targetOf(sample),
      origin: "traffic",
      via: "",
    })),
    ...intentions
      .filter(({ SourceName, DestinationName }) => !isWildcard(SourceName) && !isWildcard(DestinationName))
      .map(({ SourceName, SourcePeer: peer, DestinationName }): Link => {
        const source = { ...localTarget(peer === "" ? mapName(SourceName) : SourceName), peer };
        return { source, target: localTarget(mapName(DestinationName)), origin: "intention", via: "" };
      }),
  ];
}

function decider(
  { intentions, isPartial, namespace = "" }: MeshFacts,
  rows: ReadonlyMap<string, ServiceHealth>,
): (ends: Endpoints) => Call["decidedBy"] {
  const byDestination = Map.groupBy(intentions ?? [], ({ DestinationName }) => DestinationName);
  const inIntentions = (name: string): string =>
    rows.has(name) ? unambiguousName(namespace, "", name) : name;

  return (call) => {
    const ends = { ...call, source: inIntentions(call.source), destination: inIntentions(call.destination) };
    const found = matchingIntention(
      patternsFor(ends.destination).flatMap((name) => byDestination.get(name) ?? []),
      ends,
    );
    const isExact = found?.SourceName === ends.source && found.DestinationName === ends.destination;
    // An intention of a hidden destination may take precedence over any but an exact one.
    const mayBeHidden = isPartial || splitRelativeName(ends.destination).namespace !== undefined;
    const mayBeOverruled =
      intentions === undefined || (mayBeHidden && !isExact && !rows.has(call.destination));
    return mayBeOverruled ? undefined : (found ?? "default");
  };
}

export type HealthByName = ReadonlyMap<string, ServiceHealth>;

/** Lists the other namespaces of this datacenter that have a service on the map. */
export function otherNamespaces({ services }: Graph): readonly string[] {
  const unknown = [...services.values()].filter(({ id, name, row }) => id === name && row === undefined);
  return [...new Set(unknown.flatMap(({ name }) => splitRelativeName(name).namespace ?? []))].toSorted();
}

/** Adds the health of the services of other namespaces. */
export function withHealth(graph: Graph, rows: HealthByName | undefined): Graph {
  if (rows === undefined) return graph;
  const services = [...graph.services].map(
    ([id, one]) => [id, { ...one, row: one.row ?? rows.get(id) }] as const,
  );
  return { ...graph, services: new Map(services) };
}

/** Returns a call that no intention matches. The servers' decision on it reveals the default policy. */
export function defaultProbe({ calls }: Graph): Endpoints | undefined {
  return calls.find(({ decidedBy, ends }) => decidedBy === "default" && ends.peer === "")?.ends;
}

export function withDefaultPolicy(graph: Graph, isAllowed: boolean | undefined): Graph {
  if (isAllowed === undefined) return graph;
  const outcome = isAllowed ? "allow" : "deny";
  return {
    ...graph,
    calls: graph.calls.map((call) => (call.decidedBy === "default" ? { ...call, outcome } : call)),
  };
}

/** Reports if an intention denies the call, or if 403 responses were measured. */
export function isDenied({ outcome, forbiddenRate }: Call): boolean {
  return outcome === "deny" || forbiddenRate > 0;
}

/** Returns the worse status of a service and its sidecar. */
export function healthOf({ row }: MapService): HealthStatus {
  return row?.worst ?? "unknown";
}

/** Keeps the chosen services, their calls, and the services at the other end. */
export function around({ services, calls }: Graph, isChosen: (service: MapService) => boolean): Graph {
  const chosen = new Set([...services.values()].filter(isChosen).map(({ id }) => id));
  return subgraph(
    services,
    chosen,
    calls.filter(({ from, to }) => chosen.has(from) || chosen.has(to)),
  );
}

/** Keeps the denied calls, the unhealthy or rejecting services, and the calls to unhealthy ones. */
export function problemsOf({ services, calls }: Graph): Graph {
  const all = [...services.values()];
  const unhealthy = new Set(
    all.filter((one) => healthOf(one) !== "passing" && healthOf(one) !== "unknown").map(({ id }) => id),
  );
  const rejecting = all.filter(({ rejectedRate }) => rejectedRate > 0).map(({ id }) => id);
  return subgraph(
    services,
    [...unhealthy, ...rejecting],
    calls.filter((call) => isDenied(call) || unhealthy.has(call.to)),
  );
}

function subgraph(services: Graph["services"], ids: Iterable<string>, calls: readonly Call[]): Graph {
  const included = new Set([...ids, ...calls.flatMap(({ from, to }) => [from, to])]);
  return { services: new Map([...services].filter(([id]) => included.has(id))), calls };
}
