/** The requests that stand for each blocking route, derived from the route table. */
import type { Topic } from "../../src/state/events/change-topics.ts";
import { blocking, consistency, datacenter } from "../../src/wire/api/parameters.ts";
import { areas, entriesOf, type Entry } from "../../src/wire/api/table.ts";
import type { TestRequest } from "./world.ts";

export interface Probe extends TestRequest {
  /** Method and path template. */
  readonly route: string;
}

/** IDs that the server assigned during the setup, and the secret of a token with partial access. */
export type Ids = Readonly<
  Record<"session" | "token" | "policy" | "role" | "rule" | "intention" | "limited", string>
>;

export const blockingRoutes = areas.flatMap(entriesOf).filter(({ operation }) => operation.query?.["index"]);

export const routeOf = ({ method, path }: Pick<Entry, "method" | "path">): string => `${method} ${path}`;

/** Routes that accept `index` without probes, and why. */
export const unprobed: Readonly<Record<string, string>> = {
  "GET /v1/stream": "its topics are followed by RPC",
  "GET /v1/acl/replication": "it returns no index",
  "GET /v1/connect/intentions/check": "it returns no index",
  "GET /v1/agent/connect/ca/leaf/{service}": "the agent renews on a timer; see leaf-certificates.test.ts",
};

/** Parameters that do not select a result. */
const neutral = new Set(Object.keys({ ...blocking, ...consistency, ...datacenter }));

const distantEnd = "until=2100-01-01T00:00:00Z";
const activityQueries = [
  "kind=config",
  "hide-sequence-keys&hide-logins",
  `search=a&since=2020-01-01T00:00:00Z&${distantEnd}`,
];

/** Queries for a parameter, on any route. */
const sharedQueries: Readonly<Record<string, readonly string[]>> = {
  peer: ["peer=east"],
  "node-meta": ["node-meta=env:prod"],
  near: ["near=n1"],
  limit: ["limit=1"],
  after: ["after=b"],
  cached: ["cached"],
  tag: ["tag=v1"],
  passing: ["passing"],
  timestamps: ["timestamps"],
  summary: ["summary"],
  items: ["items", "items&recurse"],
  segment: ["segment="],
  "merge-central-config": ["merge-central-config"],
  // KV ranges refuse `index`.
  start: [],
  end: [],
  reverse: [],
  at: [],
};

interface Sample {
  /** Values of the path's parameters. The first is combined with each query. */
  readonly at?: readonly string[];
  /** Part of every query. */
  readonly always?: string;
  readonly filter?: string;
  readonly queries?: readonly string[];
}

function dataSamples(ids: Ids): Readonly<Record<string, Sample>> {
  const limited = `token=${ids.limited}`;
  const instances = { at: ["a", "B"], filter: "NodeMeta.env == prod" };
  const health = { at: ["a", "B"], filter: "Node.Meta.env == prod" };
  const passing = "Status == passing";
  const keyQueries = [
    "raw",
    "versions",
    "version=40",
    "deleted",
    "deleted&all",
    "locked",
    "summary",
    "match=a&values",
    "keys",
  ];
  const listings = ["recurse", "keys&separator=/", "recurse&limit=1&after=k/a", `keys&${limited}`];
  return {
    "/v1/kv/{key}": { at: ["k/a", "k/", "k/a/", "k/a/x", "k", ""], queries: [...keyQueries, ...listings] },
    "/v1/locks/{key}": {
      at: ["k/a", "k/"],
      queries: ["recurse", `recurse&${limited}`, `session=${ids.session}`],
    },
    "/v1/queue/status/{key}": { at: ["k/q/"], queries: ["recurse"] },
    "/v1/queue/dead/{key}": { at: ["k/q/"] },
    "/v1/session/info/{id}": { at: [ids.session] },
    "/v1/session/node/{node}": { at: ["n1", "N2"] },
    "/v1/catalog/nodes": { filter: "Meta.env == prod" },
    "/v1/catalog/services": { filter: "NodeMeta.env == prod", queries: [`node-meta=env:prod&${limited}`] },
    "/v1/catalog/service/{service}": instances,
    "/v1/catalog/connect/{service}": instances,
    "/v1/catalog/node/{node}": { at: ["n1", "N2", "aaaaaaaa", "bb"], filter: "v1 in Tags" },
    "/v1/catalog/node-services/{node}": { at: ["n1", "aaaaaaaa"], filter: "v1 in Tags" },
    "/v1/catalog/gateway-services/{gateway}": { at: ["gw", "gw2"] },
    "/v1/health/service/{service}": health,
    "/v1/health/connect/{service}": health,
    "/v1/health/ingress/{service}": health,
    "/v1/health/checks/{service}": { at: ["a", "B"], filter: passing },
    "/v1/health/node/{node}": { at: ["n1", "N2"], filter: passing },
    "/v1/health/state/{state}": { at: ["any", "critical", "Passing"], filter: passing },
    "/v1/health/history": {
      filter: "Node == n1",
      queries: ["service=a", "node=n1&service-id=a", "check=c1"],
    },
    "/v1/activity": { queries: [...activityQueries, "after=99999/"] },
    "/v1/activity/counts": { queries: [...activityQueries, "step=1s"] },
    "/v1/health/timelines": { always: distantEnd, queries: ["nodes", "new"] },
    "/v1/overrides": { filter: "Node == n1", queries: ["service=a", "node=n1", "node=n1&service-id=a"] },
    "/v1/health/floors": { queries: ["service=a"] },
    "/v1/namespaces": { queries: ["usage"] },
    "/v1/namespace/{name}": { at: ["a", "default"], queries: ["usage"] },
    "/v1/event/list": { queries: ["name=a"] },
    "/v1/operator/feature/{name}": { at: ["consul-ai"] },
    "/v1/coordinate/node/{node}": { at: ["n1"] },
  };
}

function accessAndMeshSamples(ids: Ids): Readonly<Record<string, Sample>> {
  return {
    "/v1/acl/tokens": {
      queries: [`policy=${ids.policy}`, `role=${ids.role}`, "servicename=a", "authmethod=a"],
    },
    "/v1/acl/token/self": { always: `token=${ids.limited}` },
    "/v1/acl/token/{accessor}": { at: [ids.token], queries: ["expanded=true"] },
    "/v1/acl/policy/{id}": { at: [ids.policy] },
    "/v1/acl/policy/name/{name}": { at: ["a"] },
    "/v1/acl/roles": { queries: [`policy=${ids.policy}`] },
    "/v1/acl/role/{id}": { at: [ids.role] },
    "/v1/acl/role/name/{name}": { at: ["a"] },
    "/v1/acl/auth-method/{name}": { at: ["a"] },
    "/v1/acl/binding-rules": { queries: ["authmethod=a"] },
    "/v1/acl/binding-rule/{id}": { at: [ids.rule] },
    "/v1/config/{kind}": { at: ["service-defaults", "service-intentions"], filter: "Protocol == http" },
    "/v1/config/{kind}/{name}": {
      at: ["service-defaults/a", "service-resolver/B"],
      filter: "Protocol == http",
    },
    "/v1/discovery-chain/{service}": { at: ["a", "b"], queries: ["compile-dc=dc2"] },
    "/v1/internal/federation-state/{datacenter}": { at: ["dc1"] },
    "/v1/connect/intentions": { filter: "Action == allow" },
    "/v1/connect/intentions/exact": { always: "source=a&destination=b" },
    "/v1/connect/intentions/match": {
      always: "name=a&name=b",
      queries: ["by=source", "by=destination&cached"],
    },
    "/v1/connect/intentions/{id}": { at: [ids.intention] },
    "/v1/internal/ui/gateway-intentions/{gateway}": { at: ["gw"] },
    "/v1/connect/ca/roots": { queries: ["pem=true"] },
    "/v1/agent/connect/ca/peer/{name}": { at: ["east"] },
    "/v1/agent/connect/ca/callers/{service}": { at: ["a"] },
    "/v1/peering/{name}": { at: ["east"] },
    "/v1/exported-services": { filter: "Service == a" },
    "/v1/imported-services": { filter: "Service == a" },
    "/v1/internal/ui/nodes": { filter: "Meta.env == prod" },
    "/v1/internal/ui/node/{node}": { at: ["n1"] },
    "/v1/internal/ui/services": { filter: "Node.Meta.env == prod" },
    "/v1/internal/ui/gateway-services-nodes/{gateway}": { at: ["gw"] },
    "/v1/internal/ui/service-topology/{service}": {
      at: ["a", "gw"],
      queries: ["kind=", "kind=ingress-gateway"],
    },
  };
}

/** Throws if a route's path or one of its parameters has no sample. */
export function probesOf(ids: Ids): readonly Probe[] {
  const samples = { ...dataSamples(ids), ...accessAndMeshSamples(ids) };
  return blockingRoutes
    .filter((entry) => !(routeOf(entry) in unprobed))
    .flatMap((entry) => targetsOf(entry, samples[entry.path] ?? {}).map((path) => probeOf(entry, path)));
}

function probeOf(entry: Entry, path: string): Probe {
  const body = entry.method === "GET" ? undefined : '{"OverrideProtocol":"http"}';
  return { route: routeOf(entry), method: entry.method, path, body };
}

function targetsOf({ path, operation }: Entry, { at, always = "", filter, queries = [] }: Sample): string[] {
  if (at === undefined && path.includes("{"))
    throw new Error(`${path} needs a sample of its path in test/wake-ups/probes.ts`);
  const filtered = filter === undefined ? queries : [...queries, `filter=${encodeURIComponent(filter)}`];
  const given = new URLSearchParams([always, ...filtered].join("&"));
  const shared = Object.keys(operation.query ?? {})
    .filter((name) => !neutral.has(name) && !given.has(name))
    .flatMap((name) => {
      const found = sharedQueries[name];
      if (found === undefined)
        throw new Error(`${path} needs a sample of ?${name} in test/wake-ups/probes.ts`);
      return found;
    });
  const plain = given.has("node-meta") ? ["", "node-meta=env:prod"] : [""];
  return (at ?? [""]).flatMap((name, position) =>
    // A route's own queries select different reads, so they apply to each name.
    [...plain, ...filtered, ...(position === 0 ? shared : [])].map(
      (query) => `${path.replace(/\{.*\}/u, name)}?${[always, query].filter(Boolean).join("&")}`,
    ),
  );
}

/** One topic of each kind of the change stream. */
export const streamTopics = {
  kv: "kv:k/",
  key: "key:k/a",
  folder: "folder:k/",
  locks: "locks",
  health: "health:a",
  checks: "checks:not-passing",
  transitions: "transitions:node/n1",
  activity: "activity",
  catalog: "catalog",
  services: "services",
  nodes: "nodes",
  config: "config",
  sessions: "sessions",
} as const satisfies Record<Topic["kind"], string>;
