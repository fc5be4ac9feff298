/** Every way to read data: the routes of the route table, the stream's topics and the CLI's commands. */
import type { Topic } from "../../src/state/events/change-topics.ts";
import { nothing } from "../../src/wire/api/operation.ts";
import { consistency } from "../../src/wire/api/parameters.ts";
import { areas, entriesOf, type Entry } from "../../src/wire/api/table.ts";
import { bool } from "../../src/wire/schema/scalars.ts";
import type { Ids } from "./secrets.ts";

export interface Read {
  /** The route, topic or command that it covers. */
  readonly covers: string;
  readonly method: string;
  /** The path with its query. */
  readonly path: string;
  readonly body?: string | undefined;
  /** The route accepts `index`. */
  readonly blocks?: boolean;
}

const entries = areas.flatMap(entriesOf);
const routeOf = ({ method, path }: Entry): string => `${method} ${path}`;
const words = (text: string): readonly string[] => text.trim().split(/\s*,\s*/u);

/** Responses without an end. They are only read while permissions change. */
export const endlessPaths = ["/v1/agent/monitor", "/v1/agent/metrics/stream"];

/** Routes other than GET that change nothing. */
const readingPosts = words(`PUT /v1/txn, POST /v1/discovery-chain/{service}, PUT /v1/session/renew/{id},
  POST /v1/agent/connect/authorize, POST /v1/internal/acl/authorize, POST /v1/acl/explain,
  POST /v1/acl/templated-policy/preview/{name}, PUT /v1/queue/claim/{key}, PUT /v1/operator/verify`);

/** Writes whose response is more than a boolean, but holds only what the caller sent or created. */
const echoingWrites = words(`
  PUT /v1/namespace, PUT /v1/namespace/{name}, PUT /v1/kv-batch,
  PUT /v1/queue/settings/{key}, PUT /v1/queue/retry/{key}, DELETE /v1/queue/dead/{key},
  PUT /v1/override/drain, DELETE /v1/override/drain, PUT /v1/override/weight, DELETE /v1/override/weight,
  PUT /v1/override/node-drain/{node}, DELETE /v1/override/node-drain/{node},
  PUT /v1/override/node-weight/{node}, DELETE /v1/override/node-weight/{node},
  POST /v1/operator/invitations, DELETE /v1/operator/invitation/{id}, DELETE /v1/operator/machine/{node},
  PUT /v1/mirror/{name}, PUT /v1/mirror/{name}/pause, PUT /v1/mirror/{name}/resume,
  PUT /v1/session/create, PUT /v1/lease/register, PUT /v1/lease/renew/{id}, POST /v1/query,
  PUT /v1/lease/update/{id}, PUT /v1/agent/service-update/{id},
  PUT /v1/event/fire/{name}, POST /v1/operator/raft/transfer-leader, PUT /v1/operator/feature/{name},
  PUT /v1/agent/may-stop, PUT /v1/acl/bootstrap, PUT /v1/acl/token, PUT /v1/acl/token/{accessor},
  PUT /v1/acl/token/{accessor}/clone, PUT /v1/acl/policy, PUT /v1/acl/policy/{id}, PUT /v1/acl/role,
  PUT /v1/acl/role/{id}, POST /v1/acl/login, POST /v1/acl/oidc/auth-url, POST /v1/acl/oidc/callback,
  PUT /v1/acl/auth-method, PUT /v1/acl/auth-method/{name}, PUT /v1/acl/binding-rule,
  PUT /v1/acl/binding-rule/{id}, DELETE /v1/config/{kind}/{name}, PUT /v1/internal/service-virtual-ip,
  POST /v1/connect/intentions, PUT /v1/connect/intentions/{id}, POST /v1/peering/token,
  POST /v1/peering/establish, PUT /api/multicluster/v2/exportedservices/{name},
  DELETE /api/multicluster/v2/exportedservices/{name}
`);

/** Returns the routes that are neither read by this test nor known to return no stored data. */
export function unclassifiedRoutes(): readonly string[] {
  const known = new Set([...readingPosts, ...echoingWrites]);
  const mayReturnData = ({ operation: { response } }: Entry): boolean =>
    response !== bool && response !== nothing;
  return entries
    .filter((one) => one.method !== "GET" && mayReturnData(one))
    .map(routeOf)
    .filter((one) => !known.has(one));
}

/** Routes, topics and commands that are read too, but show no field that holds the secret. */
export const withoutSecret = words(`
  GET /api/multicluster/v2/exportedservices/{name}, GET /debug/pprof/{profile}, GET /v1/acl/explain,
  GET /v1/acl/record/{accessor}, GET /v1/acl/replication, GET /v1/acl/templated-policies,
  GET /v1/acl/templated-policy/name/{name}, GET /v1/acl/token/self,
  GET /v1/agent/connect/ca/callers/{service}, GET /v1/agent/connect/ca/leaf/{service},
  GET /v1/agent/connect/ca/peer/{name}, GET /v1/agent/connect/ca/roots, GET /v1/agent/diagnose,
  GET /v1/agent/host, GET /v1/agent/may-stop, GET /v1/agent/members, GET /v1/agent/metrics,
  GET /v1/agent/ready, GET /v1/agent/load, GET /v1/operator/load, top,
  GET /v1/agent/security, GET /v1/agent/self, GET /v1/agent/version, GET /v1/catalog/datacenters,
  GET /v1/connect/ca/configuration, GET /v1/connect/ca/roots, GET /v1/connect/intentions/check,
  GET /v1/coordinate/datacenters, GET /v1/coordinate/node/{node}, GET /v1/coordinate/nodes,
  GET /v1/exported-services, GET /v1/health/floors,
  GET /v1/imported-services, GET /v1/internal/federation-state/{datacenter},
  GET /v1/internal/federation-states, GET /v1/internal/federation-states/mesh-gateways,
  GET /v1/internal/ui/catalog-overview, GET /v1/internal/ui/exported-services,
  GET /v1/internal/ui/metrics-proxy/{path}, GET /v1/internal/ui/oidc-auth-methods,
  GET /v1/kv-history/limits, GET /v1/openapi.json, GET /v1/operator/autopilot/configuration,
  GET /v1/operator/autopilot/health, GET /v1/operator/autopilot/state,
  GET /v1/operator/backup, GET /v1/activity/counts, GET /v1/agent/metrics/history, GET /v1/health/timelines,
  GET /v1/mirrors/feeds, GET /v1/queue/status/{key}, queue status, kv keep, sites find, sites status,
  GET /v1/leases, GET /v1/operator/rollback, PUT /v1/operator/verify, GET /v1/operator/replication,
  GET /v1/operator/invitations,
  GET /v1/operator/external-checks, GET /v1/operator/feature/{name}, GET /v1/operator/features,
  GET /v1/operator/keyring, GET /v1/operator/raft/configuration, GET /v1/operator/usage,
  GET /v1/status/coordination, GET /v1/status/leader, GET /v1/status/peers, PUT /v1/queue/claim/{key},
  GET /v1/status/queue-restore, POST /v1/acl/explain,
  POST /v1/acl/templated-policy/preview/{name}, POST /v1/agent/connect/authorize,
  POST /v1/internal/acl/authorize, acl explain, acl record show, catalog datacenters, config list,
  connect ca get-config, health min-healthy, info, intention check, intention list, intention match, maint,
  members, namespace usage,
  operator external-checks, operator usage instances, peering exported-services,
  services exported-services, services imported-services
`);

interface Sample {
  /** Values of the path's parameters; by default the name of the rows. */
  readonly at?: string;
  readonly queries?: readonly string[];
  readonly body?: unknown;
}

function samplesOf(ids: Ids, name: string): Readonly<Record<string, Sample>> {
  const intention = `source=${name}&destination=${name}`;
  const operations = ["get", "get-or-empty"].map((Verb) => ({ KV: { Verb, Key: `${name}/password` } }));
  const catalog = [
    { Node: { Verb: "get", Node: { Node: name } } },
    { Service: { Verb: "get", Node: name, Service: { ID: name } } },
    { Check: { Verb: "get", Check: { Node: name, CheckID: name } } },
  ];
  const tree = { KV: { Verb: "get-tree", Key: `${name}/` } };
  return {
    "/v1/txn": { body: [[tree], ...[...operations, ...catalog].map((one) => [one])] },
    "/v1/queue/claim/{key}": { at: `${name}/`, queries: [`session=${ids.session}`] },
    "/v1/queue/status/{key}": { at: `${name}-jobs/`, queries: ["", "recurse"] },
    "/v1/queue/dead/{key}": { at: `${name}-jobs/` },
    "/v1/session/info/{id}": { at: ids.session },
    "/v1/session/renew/{id}": { at: ids.session },
    "/v1/catalog/gateway-services/{gateway}": { at: `${name}-out` },
    "/v1/health/state/{state}": { at: "any" },
    "/v1/mirrors/feeds": { queries: [`folder=${name}-copy/`] },
    "/v1/overrides": { queries: [`service=${name}`, `node=${name}`] },
    "/v1/leases": { queries: [`search=${name}`] },
    "/v1/activity": { queries: [`search=${name}`] },
    "/v1/activity/counts": { queries: [`search=${name}`] },
    "/v1/health/timelines": { queries: ["until=2100-01-01T00:00:00Z", "until=2100-01-01T00:00:00Z&nodes"] },
    "/v1/health/history": { queries: [`service=${name}`, `node=${name}`] },
    "/v1/health/floors": { queries: [`service=${name}`] },
    "/v1/explain/service/{node}/{id}": { at: `${name}/${name}` },
    "/v1/agent/dns/explain": {
      queries: [`name=${name}`, `name=x.${name}.service.consul`, `name=${name}.node.consul&type=ANY`],
    },
    "/v1/acl/explain": { queries: [`right=key:read&name=${name}&accessor=${ids.token}`] },
    "/v1/acl/record/{accessor}": { at: ids.token },
    "/v1/query/{id}": { at: ids.query },
    "/v1/acl/token/{accessor}": { at: ids.token, queries: ["expanded=true"] },
    "/v1/acl/policy/{id}": { at: ids.policy },
    "/v1/acl/role/{id}": { at: ids.role },
    "/v1/acl/binding-rule/{id}": { at: ids.rule },
    "/v1/config/{kind}": { at: "service-defaults" },
    "/v1/config/{kind}/{name}": { at: `service-defaults/${name}` },
    "/v1/connect/intentions/exact": { queries: [intention] },
    "/v1/connect/intentions/check": { queries: [intention] },
    "/v1/connect/intentions/match": {
      queries: ["source", "destination", "destination&cached"].map((by) => `name=${name}&by=${by}`),
    },
    "/v1/connect/intentions/{id}": { at: ids.intention },
    "/v1/internal/ui/gateway-intentions/{gateway}": { at: `${name}-out` },
    "/v1/internal/ui/gateway-services-nodes/{gateway}": { at: `${name}-out` },
    "/v1/internal/ui/service-topology/{service}": { at: `${name}-in`, queries: ["kind=ingress-gateway"] },
    "/debug/pprof/{profile}": { at: "cmdline" },
  };
}

/** Returns the requests for rows that are spelled `name`: each route alone, and with each of its flags. */
export function routeReads(ids: Ids, name: string): readonly Read[] {
  const samples = samplesOf(ids, name);
  const isRead = (entry: Entry): boolean =>
    entry.method === "GET"
      ? ![...endlessPaths, "/v1/stream"].includes(entry.path)
      : readingPosts.includes(routeOf(entry));
  return entries.filter(isRead).flatMap((entry) => {
    const { method, path, operation } = entry;
    const { at = name, queries = [], body } = samples[path] ?? {};
    const flags = Object.entries(operation.query ?? {})
      .filter(([flag, { kind }]) => kind === "flag" && !(flag in consistency))
      .map(([flag]) => flag);
    const isKey = path === "/v1/kv/{key}";
    const names = isKey ? [`${name}/password`, `${name}/`, ""] : [at];
    const all = ["", ...flags, ...queries, ...(isKey ? ["match=s&values&recurse", "keys&separator=/"] : [])];
    const bodies =
      method === "GET" ? [undefined] : ((body ?? [{}]) as unknown[]).map((one) => JSON.stringify(one));
    const shared = { covers: routeOf(entry), method, blocks: operation.query?.["index"] !== undefined };
    return names.flatMap((one) =>
      all.flatMap((query) =>
        bodies.map((text) => ({ ...shared, path: `${path.replace(/\{.*\}/u, one)}?${query}`, body: text })),
      ),
    );
  });
}

/** Returns one or more topics of each kind. */
export function topicsOf(name: string): Readonly<Record<Topic["kind"] | "events", readonly string[]>> {
  return {
    kv: [`kv:${name}/`, "kv:"],
    key: [`key:${name}/password`],
    folder: [`folder:${name}/`],
    locks: ["locks"],
    health: [`health:${name}`],
    checks: ["checks:any"],
    activity: ["activity"],
    transitions: ["transitions", `transitions:service/${name}`, `transitions:node/${name}`],
    catalog: ["catalog"],
    services: ["services"],
    nodes: ["nodes"],
    config: ["config"],
    sessions: ["sessions"],
    events: ["events", `events:${name}`],
  };
}

/** Returns the arguments of each command that prints stored data. */
export function commandReads(ids: Ids, name: string): Readonly<Record<string, readonly string[]>> {
  const watches = ["services", "nodes", "checks", `key -key=${name}/password`, `keyprefix -prefix=${name}/`];
  return {
    "kv get": [`${name}/password`, `-recurse ${name}/`, `-keys ${name}/`, `-detailed -recurse`],
    "kv export": [`${name}/`, ""],
    "kv keep": [""],
    "kv locks": [`${name}/`],
    "kv history": [`${name}/password`, `-diff ${name}/password`, `-deleted ${name}/`],
    "queue dead": [`${name}-jobs`, `-format=json ${name}-jobs`],
    "queue status": ["", "-format=json"],
    "catalog datacenters": [""],
    "catalog nodes": ["-detailed", `-detailed -service=${name}`],
    "catalog services": ["-tags", `-tags -node=${name}`],
    "config list": ["-kind=service-defaults"],
    "config read": [`-kind=service-defaults -name=${name}`],
    activity: ["-limit=1000"],
    "health history": [`-detailed -service=${name}`, `-detailed -node=${name}`],
    "health service": [`-detailed ${name}`],
    "health min-healthy": [name],
    "intention check": [`${name} ${name}`],
    "intention get": [`${name} ${name}`],
    "intention list": [""],
    "intention match": [name],
    "mirror list": ["", "-format=json"],
    "mirror read": [`-name=${name}`, `-name=${name} -format=json`],
    "sites diff": [`${name}/`, `-format=json ${name}/`],
    "sites each": [`-- kv get -recurse ${name}/`, `-format=json -- kv export ${name}/`],
    "sites find": [name, `-format=json ${name}`],
    "sites status": ["", "-format=json"],
    "namespace list": [""],
    "namespace read": [name],
    "namespace services": [""],
    "namespace usage": [""],
    "peering list": [""],
    "peering read": [`-name=${name}`],
    "peering exported-services": [`-name=${name}`],
    "services explain": [`-node=${name} -id=${name}`],
    "services overrides": [""],
    "services exported-services": [""],
    "services imported-services": [""],
    "acl auth-method list": [""],
    "acl auth-method read": [`-name=${name}`],
    "acl binding-rule list": [""],
    "acl binding-rule read": [`-id=${ids.rule}`],
    "acl policy list": [""],
    "acl policy read": [`-name=${name}`],
    "acl role list": [""],
    "acl role read": [`-name=${name}`],
    "acl token list": [""],
    "acl token read": [`-accessor-id=${ids.token}`],
    "acl explain": [`-accessor-id=${ids.token} key:read ${name}`],
    "acl record show": [`-accessor-id=${ids.token}`],
    "connect ca get-config": [""],
    "operator external-checks": [""],
    "operator usage instances": [""],
    members: ["-detailed"],
    info: [""],
    top: [""],
    "troubleshoot dns": [name, `x.${name}.service.consul`],
    maint: [""],
    watch: [...watches, `service -service=${name}`, "event"].map((one) => `-type=${one}`),
  };
}

/** Commands that write, run programs, work on files, or print only the state of agents and Raft. */
export const otherCommands = words(`
  cluster init, cluster join,
  acl auth-method create, acl auth-method delete, acl auth-method update, acl binding-rule create,
  acl binding-rule delete, acl binding-rule update, acl bootstrap, acl policy create,
  acl policy delete, acl policy update, acl record start, acl record stop, acl role create,
  acl role delete, acl role update, acl set-agent-token, acl templated-policy list,
  acl templated-policy preview, acl templated-policy read, acl token clone, acl token create,
  acl token delete, acl token update, agent, config delete, config write, connect ca set-config,
  config export, config sync,
  connect envoy pipe-bootstrap, connect expose, connect proxy, connect redirect-traffic, debug, event,
  exec, force-leave, intention create, intention delete, join, keygen, keyring, kv delete, kv import,
  barrier, queue configure, queue discard, queue push, queue retry, queue run, kv add, kv renew,
  kv purge, kv put, kv revert, kv sync, sites rollout, leave, lock, login, logout, monitor,
  migrate check, migrate tokens,
  mirror create, mirror delete, mirror pause, mirror resume, mirror update, sites ui,
  namespace create, namespace delete, namespace update, namespace write, operator autopilot get-config,
  operator autopilot set-config, operator autopilot state, operator diagnose, operator feature get,
  operator feature list, operator feature set, operator may-stop, operator raft list-peers,
  operator raft remove-peer, operator raft transfer-leader, operator recover apply,
  operator recover inspect, operator recover plan, operator resume-replication,
  operator recover salvage, operator rollback check, operator security, operator upgrade check, operator verify,
  cluster invite, cluster remove,
  peering delete, peering establish, peering generate-token, reload, rtt, services deregister,
  services export, services register, services update, services drain, services undrain, services weight,
  snapshot agent, snapshot decode, snapshot diff, snapshot inspect,
  snapshot restore, snapshot save, tls ca create, tls cert create, troubleshoot ports,
  troubleshoot proxy, troubleshoot route, troubleshoot upstreams, validate, version
`);
