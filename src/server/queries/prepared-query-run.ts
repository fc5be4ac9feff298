/** Runs a prepared query in this datacenter. Source: Consul's prepared_query_endpoint.go. */
import { foldNamespace } from "../../domain/namespaces.ts";
import { shuffled } from "../../lib/collections/shuffled.ts";
import { metaMatcher } from "../../state/catalog/reads.ts";
import { nodes as nodeTable } from "../../state/catalog/tables.ts";
import type { CheckServiceNode } from "../../wire/structs/catalog.ts";
import type {
  PreparedQuery,
  PreparedQueryExecuteRequest,
  PreparedQueryExecuteResponse,
  ServiceQuery,
} from "../../wire/structs/prepared-query.ts";
import type { Tenant } from "../context.ts";
import type { AclFilter } from "../acl-filter.ts";
import { mayReadInstance } from "../catalog/visible-rows.ts";
import { sortByDistance, sourceOf, type NearSource } from "../catalog/near.ts";
import type { HealthFloor } from "../../wire/structs/health-floor.ts";
import { applyFloor, isHealthy, selectUsable } from "../../wire/summaries/healthy.ts";
import { serviceHealth, type Selection } from "../catalog/service-health.ts";
import {
  collectSliced,
  forEachSliced,
  type SlicedWork,
  afterWork,
  type MaybeSliced,
} from "../../lib/async/sliced-work.ts";
import { lowerName } from "../../domain/lower-name.ts";
import { joinWork } from "../../lib/async/shared-work.ts";

/** A query's instances and response metadata. */
export type QueryResult = Pick<
  PreparedQueryExecuteResponse,
  "Service" | "Namespace" | "Nodes" | "DNS" | "Datacenter" | "PeerName" | "HealthFloor"
>;

interface QueryContext extends Tenant {
  /** Uses the query's own token if it has one, otherwise the caller's. */
  readonly aclFilter: AclFilter;
}

interface ExecuteOptions {
  readonly Connect: boolean;
  /** 0 or less is unlimited. */
  readonly Limit: number;
}

interface Found {
  readonly Nodes: readonly CheckServiceNode[];
  readonly HealthFloor: HealthFloor | null;
}

/** The source node is moved to the front if it is among this many results. */
const searchDepth = 10;

/** Returns the matching instances in random order. */
export async function runQuery(
  context: QueryContext,
  query: PreparedQuery,
  options: ExecuteOptions,
): Promise<QueryResult> {
  const { Nodes, HealthFloor } = await instances(context, query, options);
  return resultOf(context, query, { Nodes: limited(Nodes, options), HealthFloor });
}

/** Returns the matching instances, nearest first if the query or caller asks for it, otherwise in random order. */
export async function runNearest(
  context: QueryContext,
  query: PreparedQuery,
  request: PreparedQueryExecuteRequest,
): Promise<QueryResult> {
  const { datacenter } = context.server.settings;
  const [Source, { Nodes, HealthFloor }] = await Promise.all([
    context.caller.job.run(nearSource(context, query, request)),
    instances(context, query, request),
  ]);
  const source = sourceOf({ PeerName: query.Service.Peer, Source });
  const sorted = await sortByDistance(context, Nodes, { source, nodeOf: nodeNameOf });
  const ordered = source.Datacenter === datacenter ? ownFirst(sorted, source.Node) : sorted;
  return resultOf(context, query, { Nodes: limited(ordered, request), HealthFloor });
}

function resultOf(
  { server }: QueryContext,
  { Service: service, DNS }: PreparedQuery,
  found: Found,
): QueryResult {
  const { Service, Peer: PeerName } = service;
  const Datacenter = PeerName === "" ? server.settings.datacenter : "";
  return { Service, Namespace: service.Namespace.toLowerCase(), ...found, DNS, Datacenter, PeerName };
}

/** Returns the matching instances in random order, with the state and the permissions at the call. */
async function instances(
  { server, caller, aclFilter }: QueryContext,
  { Service: wanted }: PreparedQuery,
  { Connect }: ExecuteOptions,
): Promise<Found> {
  const rows = caller.scope.peer(wanted.Peer).in(foldNamespace(wanted.Namespace));
  const connect = wanted.Connect || Connect;
  const lookup = { service: lowerName(wanted.Service), connect, tags: undefined, meta: null };
  const joined = serviceHealth(rows, lookup)?.result;
  if (joined === undefined) return { Nodes: [], HealthFloor: null };
  aclFilter.pinPermissions();
  const { nodes, rule } = await caller.job.run(joinWork(joined));
  const selected = await caller.job.run(
    aclFilter.rows(nodes, {
      may: (authorizer, one) => mayReadInstance(authorizer.in(rows.namespace), one),
      filter: filterOf(wanted),
    }),
  );
  return caller.job.run(usable({ nodes: selected, rule }, wanted, server.random));
}

function* usable(
  { nodes, rule }: Selection,
  wanted: ServiceQuery,
  random: (limit: number) => number,
): SlicedWork<Found> {
  const ignored = new Set(wanted.IgnoreCheckIDs ?? []);
  const HealthFloor = rule && nodes.length > 0 ? yield* applyFloor(nodes, { ...rule, ignored }) : null;
  const counted = ({ Checks }: CheckServiceNode): CheckServiceNode["Checks"] =>
    ignored.size === 0 ? Checks : Checks && Checks.filter(({ CheckID }) => !ignored.has(CheckID));
  const kept = yield* selectUsable({ Nodes: nodes, HealthFloor }, (one) =>
    isHealthy(counted(one), wanted.OnlyPassing),
  );
  const Nodes: CheckServiceNode[] = [];
  yield* forEachSliced(shuffled(kept, random), (one) => Nodes.push(withoutEmpty(one)));
  return { Nodes, HealthFloor };
}

/** Queries return null for no checks, unlike the health endpoints. */
function withoutEmpty(instance: CheckServiceNode): CheckServiceNode {
  return instance.Checks?.length === 0 ? { ...instance, Checks: null } : instance;
}

/** Builds the filter on metadata and tags. */
function filterOf(wanted: ServiceQuery): (instance: CheckServiceNode) => boolean {
  const tags = (wanted.Tags ?? []).map((tag) => tag.toLowerCase());
  const needed = [...new Set(tags.filter((tag) => !tag.startsWith("!")))];
  const banned = new Set(tags.filter((tag) => tag.startsWith("!")).map((tag) => tag.slice(1)));
  const matchesNode = metaMatcher(wanted.NodeMeta);
  const matchesService = metaMatcher(wanted.ServiceMeta);
  return ({ Node: node, Service: service }) => {
    if (!matchesNode(node?.Meta) || !matchesService(service?.Meta)) return false;
    if (tags.length === 0) return true;
    const serviceTags = (service?.Tags ?? []).map((tag) => tag.toLowerCase());
    const present = new Set(serviceTags);
    return needed.every((tag) => present.has(tag)) && !serviceTags.some((tag) => banned.has(tag));
  };
}

/** Returns the sort source. The request overrides the query's `Near`. */
function nearSource(
  { server, caller }: Tenant,
  query: PreparedQuery,
  { Source, Agent }: PreparedQueryExecuteRequest,
): MaybeSliced<NearSource> {
  const Datacenter = Source.Datacenter === "" ? Agent.Datacenter : Source.Datacenter;
  const node = Source.Node === "" ? query.Service.Near : Source.Node;
  if (node === "_agent") return { Datacenter, Node: Agent.Node };
  if (node !== "_ip") return { Datacenter, Node: node };
  if (Source.Ip === "") {
    server.log.warn("a query that sorts by distance from the source IP was run without a source IP");
    return { Datacenter, Node: "" };
  }
  const named = collectSliced(nodeTable.walk(caller.scope), ({ Node, Address }) =>
    Address === Source.Ip ? Node : undefined,
  );
  return afterWork(named, ([Node = ""]) => ({ Datacenter, Node }));
}

function nodeNameOf({ Node: node }: CheckServiceNode): string {
  return node?.Node ?? "";
}

/** Moves the source node ahead of other nodes at distance zero. */
function ownFirst(nodes: readonly CheckServiceNode[], name: string): readonly CheckServiceNode[] {
  if (name === "") return nodes;
  const wanted = name.toLowerCase();
  const at = nodes.slice(0, searchDepth).findIndex((one) => nodeNameOf(one).toLowerCase() === wanted);
  const own = nodes[at];
  const first = nodes[0];
  if (at <= 0 || own === undefined || first === undefined) return nodes;
  return nodes.with(0, own).with(at, first);
}

function limited<T>(items: readonly T[], { Limit }: ExecuteOptions): readonly T[] {
  return Limit > 0 ? items.slice(0, Limit) : items;
}
