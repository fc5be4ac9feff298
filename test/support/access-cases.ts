/**
 * Test case for each API route: the request to send, and how to tell whether it was authorized.
 *
 * The required permissions are in the tables of `src/wire/api`. A protected route without a case here fails the test.
 */
import { generateKeyPairSync } from "node:crypto";

/** Sends a request with the management token. Returns the parsed JSON, or the text if it is not JSON. */
export type Manage = (method: string, path: string, body?: unknown) => Promise<unknown>;

export interface AccessCase {
  /** Path parameter values in order. Called for each attempt, since a request may consume the resource. */
  readonly names?: (manage: Manage) => Promise<readonly string[]> | readonly string[];
  readonly query?: string;
  readonly body?: (manage: Manage) => unknown;
  /** A string that only authorized callers see. List endpoints filter their results instead of denying. */
  readonly shows?: string;
  /** Permissions that apply to this case, when the table lists several for different kinds of rows. */
  readonly permissions?: readonly string[];
  /** For a streaming response: read until this string, or not at all if "". */
  readonly readTo?: string;
  /** Reason for testing only the unauthorized case. */
  readonly refusedOnly?: string;
}

const publicKey = generateKeyPairSync("ec", { namedCurve: "P-256" })
  .publicKey.export({ type: "spki", format: "pem" })
  .toString();
const text = (value: unknown): string => String(value);
const idOf = (made: unknown): string => text((made as { readonly ID?: unknown }).ID);
const node = "m-node";
const service = { Node: node, Address: "10.9.8.7", Service: { Service: "m-web", ID: "m-web-1", Port: 1 } };
const names = (...given: readonly string[]): { readonly names: () => readonly string[] } => ({
  names: () => given,
});
const session = async (manage: Manage): Promise<readonly string[]> => [
  idOf(await manage("PUT", "/v1/session/create", { Node: node, NodeChecks: [] })),
];
const lockedKey = async (manage: Manage): Promise<readonly string[]> => {
  await manage("PUT", `/v1/kv/m/lock?acquire=${(await session(manage)).join()}`);
  return ["m/lock"];
};
const deadLetter = async (manage: Manage): Promise<readonly string[]> => {
  const id = (await session(manage)).join();
  const writes = [
    "queue/settings/m/failed/?max-attempts=1",
    "kv/m/failed/?sequence",
    `queue/claim/m/failed/?session=${id}`,
  ];
  for (const path of [...writes, `session/destroy/${id}`]) await manage("PUT", `/v1/${path}`);
  return ["m/failed/"];
};
/** Permissions are checked before the session. */
const anySession = "session=00000000-0000-4000-8000-000000000001";
const namespace = async (manage: Manage): Promise<readonly string[]> => {
  const Name = `m-${text(Math.random()).slice(2)}`;
  await manage("PUT", "/v1/namespace", { Name });
  return [Name];
};
/** Nothing can listen on port 0. */
const mirrorBody = { From: ["127.0.0.1:0"], Prefix: "m-copy/" };
const mirror = async (manage: Manage): Promise<readonly string[]> => {
  await manage("PUT", "/v1/mirror/m", mirrorBody);
  return ["m"];
};
const lease = (): unknown => ({ Node: `m-${text(Math.random())}`, TTL: "1h", Service: { Name: "m-leased" } });
const leased = async (manage: Manage): Promise<readonly string[]> => [
  idOf(await manage("PUT", "/v1/lease/register", lease())),
];
const query = async (manage: Manage): Promise<readonly string[]> => [
  idOf(
    await manage("POST", "/v1/query", { Name: `m-${text(Math.random())}`, Service: { Service: "m-web" } }),
  ),
];
const token = async (manage: Manage): Promise<readonly string[]> => [
  text(((await manage("PUT", "/v1/acl/token", {})) as { readonly AccessorID: unknown }).AccessorID),
];
const made =
  (kind: "policy" | "role") =>
  async (manage: Manage): Promise<readonly string[]> => [
    idOf(await manage("PUT", `/v1/acl/${kind}`, { Name: `m-${text(Math.random()).slice(2)}` })),
  ];
/** Gives the instance `m-flap` a transition, and a minimum healthy share that keeps it. */
const failedCheck = async (manage: Manage): Promise<readonly string[]> => {
  for (const Status of ["passing", "critical"]) {
    const instance = {
      Service: { Service: "m-shaky", ID: "m-flap" },
      Check: { Name: "m-c", ServiceID: "m-flap", Status },
    };
    await manage("PUT", "/v1/catalog/register", { Node: "m-shaky", Address: "10.9.8.6", ...instance });
  }
  await manage("PUT", "/v1/health/floor/m-shaky", { MinHealthyPercent: 1 });
  return [];
};
const overridden = async (manage: Manage): Promise<readonly string[]> => {
  await manage("PUT", "/v1/catalog/register", {
    ...service,
    Node: "m-host",
    Service: { Service: "m-drained" },
  });
  await manage("PUT", "/v1/override/drain?service=m-drained&force");
  return ["m-host"];
};
const authMethod = (): { readonly Name: string } & Readonly<Record<string, unknown>> => ({
  Name: `m-${text(Math.random()).slice(2)}`,
  Type: "jwt",
  Config: { JWTValidationPubKeys: [publicKey] },
});
const createAuthMethod = async (manage: Manage): Promise<readonly string[]> => {
  const method = authMethod();
  await manage("PUT", "/v1/acl/auth-method", method);
  return [method.Name];
};
const between = { SourceName: "m-a", DestinationName: "m-legacy" } as const;
/** Creates an intention with an ID, which only the legacy API does. */
const intention = async (manage: Manage): Promise<readonly string[]> => {
  await manage("DELETE", "/v1/connect/intentions/exact?source=m-a&destination=m-legacy");
  return [idOf(await manage("POST", "/v1/connect/intentions", { ...between, Action: "allow" }))];
};
const bindingRule = async (manage: Manage): Promise<unknown> => {
  const [AuthMethod] = await createAuthMethod(manage);
  return { AuthMethod, BindType: "service", BindName: "m-web" };
};
const createBindingRule = async (manage: Manage): Promise<readonly string[]> => [
  idOf(await manage("PUT", "/v1/acl/binding-rule", await bindingRule(manage))),
];
const ownService = async (manage: Manage): Promise<readonly string[]> => {
  await manage("PUT", "/v1/agent/service/register", { Name: "m-own" });
  return ["m-own"];
};
const ownCheck = async (manage: Manage): Promise<readonly string[]> => {
  await manage("PUT", "/v1/agent/check/register", { Name: "m-check", TTL: "1h" });
  return ["m-check"];
};
/** Creates a peering that exports `m-web`. */
const createExports = async (manage: Manage): Promise<readonly string[]> => {
  await manage("POST", "/v1/peering/token", { PeerName: "m-exported" });
  const Services = [{ Name: "m-web", Consumers: [{ Peer: "m-exported" }] }];
  await manage("PUT", "/v1/config", { Kind: "exported-services", Name: "default", Services });
  return [];
};
const exportGroup = { data: { services: ["m-web"], consumers: [{ peer: "m-exported" }] } };
const createExportGroup = async (manage: Manage): Promise<readonly string[]> => {
  await manage("DELETE", "/v1/config/exported-services/default");
  await manage("PUT", "/api/multicluster/v2/exportedservices/m-group", exportGroup);
  return ["m-group"];
};
/** A peering token of this same cluster: an authorized caller gets an error that says so. */
const ownToken = async (manage: Manage): Promise<unknown> => {
  const made = await manage("POST", "/v1/peering/token", { PeerName: "m-own" });
  return { ...(made as object), PeerName: "m-other" };
};
const ofNode = { names: ownCheck, permissions: ["node:write"] } as const;
const sameAsRead = (path: string) => (manage: Manage) => manage("GET", path);

/** Creates the state that the cases rely on. */
export async function prepare(manage: Manage): Promise<void> {
  await manage("PUT", "/v1/catalog/register", {
    ...service,
    Check: { Name: "m-alive", CheckID: "m-alive", ServiceID: "m-web-1", Status: "passing" },
  });
  await manage("PUT", "/v1/catalog/register", {
    Node: node,
    Address: "10.9.8.7",
    Check: { Name: "m-disk", CheckID: "m-disk", Status: "passing" },
  });
  await manage("PUT", "/v1/catalog/register", {
    Node: node,
    Address: "10.9.8.7",
    Service: {
      Kind: "connect-proxy",
      Service: "m-proxy",
      Proxy: { DestinationServiceName: "m-web" },
      Port: 2,
    },
  });
  await manage("PUT", "/v1/config", { Kind: "service-defaults", Name: "m-web" });
  await manage("PUT", "/v1/connect/intentions/exact?source=m-a&destination=m-web", { Action: "allow" });
  await manage("PUT", "/v1/kv/m/key", "value");
  await manage("PUT", "/v1/event/fire/m-event");
  await manage("PUT", "/v1/session/create", { Name: "m-session", Node: node, NodeChecks: [] });
  await manage("POST", "/v1/query", { Name: "m-query", Service: { Service: "m-web" } });
  await manage("PUT", "/v1/coordinate/update", {
    Node: node,
    Coord: { Vec: [0, 0, 0, 0, 0, 0, 0, 0], Error: 1, Adjustment: 0, Height: 0.1 },
  });
  await ownService(manage);
  await ownCheck(manage);
}

export const accessCases: Readonly<Record<string, AccessCase>> = {
  "GET /v1/kv/{key}": { ...names("m/key") },
  "PUT /v1/kv/{key}": { ...names("m/other"), body: () => "x" },
  "DELETE /v1/kv/{key}": { ...names("m/other") },
  "PUT /v1/kv-history/revert": {
    query: "key=m/key&version=1",
    refusedOnly: "needs a version's index; src/http/kv/kv-history.test.ts covers it",
  },
  "PUT /v1/kv-history/purge": { query: "key=m/other" },
  "GET /v1/locks/{key}": { names: lockedKey, shows: "m/lock" },
  "PUT /v1/queue/claim/{key}": { ...names("m/jobs/"), query: anySession },
  "PUT /v1/queue/ack/{key}": { ...names("m/jobs/1"), query: anySession },
  "PUT /v1/queue/release/{key}": { ...names("m/jobs/1"), query: anySession },
  "GET /v1/queue/status/{key}": names("m/jobs/"),
  "PUT /v1/queue/settings/{key}": { ...names("m/jobs/"), query: "max-attempts=1" },
  "DELETE /v1/queue/settings/{key}": names("m/jobs/"),
  "GET /v1/queue/dead/{key}": { names: deadLetter, shows: "m/failed/" },
  "DELETE /v1/queue/dead/{key}": names("m/jobs/1"),
  "PUT /v1/queue/retry/{key}": names("m/jobs/1"),
  "PUT /v1/barrier/{key}": { ...names("m/barrier"), query: `${anySession}&count=1` },
  "GET /v1/health/history": { names: failedCheck, shows: "m-flap" },
  "GET /v1/activity": {
    names: failedCheck,
    query: "kind=health",
    shows: "m-flap",
    permissions: ["node:read", "service:read"],
  },
  "GET /v1/activity/counts": { query: "kind=key", shows: "Count", permissions: ["key:read"] },
  "GET /v1/health/timelines": {
    names: failedCheck,
    query: "until=2100-01-01T00:00:00Z",
    shows: "m-shaky",
  },
  "GET /v1/overrides": { names: overridden, query: "service=m-drained", shows: "m-drained" },
  "PUT /v1/override/drain": { names: overridden, query: "service=m-drained" },
  "DELETE /v1/override/drain": { names: overridden, query: "service=m-drained" },
  "PUT /v1/override/weight": { names: overridden, query: "service=m-drained&weight=2" },
  "DELETE /v1/override/weight": { names: overridden, query: "service=m-drained" },
  "PUT /v1/override/node-drain/{node}": { names: overridden },
  "DELETE /v1/override/node-drain/{node}": { names: overridden },
  "PUT /v1/override/node-weight/{node}": { names: overridden, query: "weight=2" },
  "DELETE /v1/override/node-weight/{node}": { names: overridden },
  "GET /v1/health/floors": { names: failedCheck, shows: "m-flap" },
  "PUT /v1/health/floor/{service}": { ...names("m-web"), body: () => ({ MinHealthyPercent: 1 }) },
  "DELETE /v1/health/floor/{service}": { ...names("m-web") },
  "GET /v1/kv-history/limits": {},
  "PUT /v1/kv-history/limits": { body: () => ({ Rules: [{ Prefix: "" }] }) },
  "PUT /v1/kv-history/rule": { body: () => ({ Prefix: "m/" }) },
  "GET /v1/discovery-chain/{service}": { ...names("m-web") },
  "POST /v1/discovery-chain/{service}": { ...names("m-web"), body: () => ({ OverrideProtocol: "http" }) },
  "PUT /v1/txn": {
    permissions: ["key:write"],
    body: () => [{ KV: { Verb: "set", Key: "m/txn", Value: "eA==" } }],
    shows: "CreateIndex",
  },
  "PUT /v1/kv-batch": { body: () => ({ Verb: "set", Key: "m/batch", Value: "eA==" }) },
  "PUT /v1/session/create": { body: () => ({ Node: node, NodeChecks: [] }) },
  "PUT /v1/session/destroy/{id}": { names: session },
  "PUT /v1/session/renew/{id}": { names: session },
  "GET /v1/session/info/{id}": { names: session, shows: node },
  "GET /v1/session/node/{node}": { ...names(node), shows: node },
  "GET /v1/session/list": { shows: node },
  "GET /v1/namespaces/services": { shows: "m-web" },
  "PUT /v1/namespace": { body: () => ({ Name: "m-team" }) },
  "GET /v1/namespace/{name}": { names: namespace },
  "PUT /v1/namespace/{name}": { names: namespace, body: () => ({}) },
  "DELETE /v1/namespace/{name}": { names: namespace },
  "PUT /v1/lease/register": { body: lease },
  "GET /v1/leases": { names: leased, shows: "m-leased" },
  "PUT /v1/lease/renew/{id}": { names: leased },
  "PUT /v1/lease/update/{id}": { names: leased, body: () => ({ AddTags: ["new"] }) },
  "PUT /v1/lease/revoke/{id}": { names: leased },
  "GET /v1/operator/external-checks": {},
  "GET /v1/agent/services": { shows: "m-own" },
  "GET /v1/agent/service/{id}": { ...names("m-own") },
  "PUT /v1/agent/service/register": { body: () => ({ Name: "m-new" }) },
  "PUT /v1/agent/service-update/{id}": { names: ownService, body: () => ({ AddTags: ["new"] }) },
  "PUT /v1/agent/service/deregister/{id}": { names: ownService },
  "PUT /v1/agent/service/maintenance/{id}": { names: ownService, query: "enable=false" },
  "GET /v1/agent/health/service/id/{id}": { ...names("m-own") },
  "GET /v1/agent/health/service/name/{service}": { ...names("m-own") },
  "GET /v1/agent/checks": { permissions: ["node:read"], shows: "m-check" },
  "PUT /v1/agent/check/register": {
    permissions: ["node:write"],
    body: () => ({ Name: "m-other", TTL: "1h" }),
  },
  "PUT /v1/agent/check/deregister/{id}": ofNode,
  "PUT /v1/agent/check/pass/{id}": ofNode,
  "PUT /v1/agent/check/warn/{id}": ofNode,
  "PUT /v1/agent/check/fail/{id}": ofNode,
  "PUT /v1/agent/check/update/{id}": { ...ofNode, body: () => ({ Status: "passing" }) },
  "PUT /v1/catalog/register": {
    body: () => ({
      Node: `m-${text(Math.random()).slice(2)}`,
      Address: "10.1.1.1",
      Service: { Service: "m-any" },
    }),
  },
  "PUT /v1/catalog/deregister": { permissions: ["node:write"], body: () => ({ Node: "m-gone" }) },
  "GET /v1/catalog/nodes": { shows: node },
  "GET /v1/catalog/services": { shows: "m-web" },
  "GET /v1/catalog/service/{service}": { ...names("m-web"), shows: node },
  "GET /v1/catalog/connect/{service}": { ...names("m-web"), shows: "m-proxy" },
  "GET /v1/catalog/node/{node}": { ...names(node), shows: "m-web" },
  "GET /v1/catalog/node-services/{node}": { ...names(node), shows: "m-web" },
  "GET /v1/catalog/gateway-services/{gateway}": { ...names("m-web") },
  "GET /v1/health/service/{service}": { ...names("m-web"), shows: node },
  "GET /v1/health/connect/{service}": { ...names("m-web"), permissions: ["service:read"] },
  "GET /v1/health/ingress/{service}": { ...names("m-web"), permissions: ["service:read"] },
  "GET /v1/health/checks/{service}": { ...names("m-web"), shows: "m-alive" },
  "GET /v1/health/node/{node}": { ...names(node), shows: "m-alive" },
  "GET /v1/health/state/{state}": { ...names("passing"), shows: "m-alive" },
  "GET /v1/explain/service/{node}/{id}": { ...names(node, "m-web-1"), shows: '"InCatalog": true' },
  "GET /v1/acl/record/{accessor}": { names: token },
  "PUT /v1/acl/record/{accessor}": { names: token },
  "DELETE /v1/acl/record/{accessor}": { names: token },
  "GET /v1/query": { shows: "m-query" },
  "POST /v1/query": {
    body: () => ({ Name: `m-${text(Math.random())}`, Service: { Service: "m-web" } }),
  },
  "GET /v1/query/{id}": { names: query },
  "PUT /v1/query/{id}": {
    names: query,
    body: () => ({ Name: `m-${text(Math.random())}`, Service: { Service: "a" } }),
  },
  "DELETE /v1/query/{id}": { names: query },
  "GET /v1/query/{id}/execute": { ...names("m-query"), shows: node },
  "GET /v1/query/{id}/explain": { ...names("m-query") },
  "PUT /v1/event/fire/{name}": { ...names("m-fire") },
  "GET /v1/event/list": { shows: "m-event" },
  "GET /v1/stream": {
    query: "topic=key:m/key",
    permissions: ["key:read"],
    shows: "m/key",
    readTo: "snapshot-end",
  },
  "GET /v1/agent/self": {},
  "GET /v1/agent/host": {},
  "GET /v1/agent/members": { shows: "Name" },
  "GET /v1/agent/metrics": {},
  "GET /v1/agent/metrics/history": {},
  "GET /v1/agent/metrics/stream": { readTo: "" },
  "GET /v1/agent/monitor": { readTo: "" },
  "PUT /v1/agent/join/{address}": { ...names("127.0.0.1:1") },
  "PUT /v1/agent/force-leave/{node}": { ...names("m-nobody") },
  "PUT /v1/agent/leave": { refusedOnly: "the agent would end" },
  "GET /v1/agent/diagnose": {},
  "GET /v1/agent/dns/explain": { query: "name=service.consul" },
  "GET /v1/agent/load": {},
  "GET /v1/operator/load": {},
  "GET /v1/agent/may-stop": {},
  "PUT /v1/agent/may-stop": { query: "hold=1ms" },
  "PUT /v1/agent/reload": {},
  "PUT /v1/agent/maintenance": { query: "enable=false" },
  "PUT /v1/agent/token/{kind}": { ...names("replication"), body: () => ({ Token: "" }) },
  "GET /v1/operator/raft/configuration": {},
  "DELETE /v1/operator/raft/peer": { query: "id=00000000-1111-4222-8333-444444444444" },
  "POST /v1/operator/raft/transfer-leader": {},
  "GET /v1/operator/autopilot/configuration": {},
  "PUT /v1/operator/autopilot/configuration": { body: sameAsRead("/v1/operator/autopilot/configuration") },
  "GET /v1/operator/autopilot/health": {},
  "GET /v1/operator/autopilot/state": {},
  "GET /v1/operator/usage": {},
  "GET /v1/operator/rollback": {},
  "GET /v1/operator/invitations": {},
  "POST /v1/operator/invitations": { refusedOnly: "it needs the CA's key" },
  "DELETE /v1/operator/invitation/{id}": { ...names("0123456789ab"), refusedOnly: "no invitation exists" },
  "DELETE /v1/operator/machine/{node}": names("retired"),
  "PUT /v1/operator/verify": {},
  "GET /v1/mirrors": {},
  "GET /v1/mirrors/feeds": { query: "folder=m/" },
  "GET /v1/mirror/{name}": { names: mirror },
  "PUT /v1/mirror/{name}": { ...names("m"), body: () => mirrorBody },
  "DELETE /v1/mirror/{name}": { names: mirror },
  "PUT /v1/mirror/{name}/pause": { names: mirror },
  "PUT /v1/mirror/{name}/resume": { names: mirror },
  "GET /v1/operator/backup": {},
  "PUT /v1/operator/backup": { body: () => ({ MaxAge: "2h" }) },
  "GET /v1/operator/replication": {},
  "PUT /v1/operator/replication": {},
  "GET /v1/operator/features": {},
  "GET /v1/operator/feature/{name}": { ...names("consul-ai") },
  "PUT /v1/operator/feature/{name}": { ...names("consul-ai"), body: () => ({ Enabled: true }) },
  "GET /v1/operator/keyring": {},
  "POST /v1/operator/keyring": { body: () => ({ Key: "bm90IGEga2V5IGF0IGFsbA==" }) },
  "PUT /v1/operator/keyring": { body: () => ({ Key: "bm90IGEga2V5IGF0IGFsbA==" }) },
  "DELETE /v1/operator/keyring": { body: () => ({ Key: "bm90IGEga2V5IGF0IGFsbA==" }) },
  "GET /v1/snapshot": {},
  "PUT /v1/snapshot": { body: () => "no archive" },
  "GET /v1/coordinate/nodes": { shows: node },
  "GET /v1/coordinate/node/{node}": { ...names(node) },
  "PUT /v1/coordinate/update": {
    body: () => ({
      Node: node,
      Coord: { Vec: [0, 0, 0, 0, 0, 0, 0, 0], Error: 1, Adjustment: 0, Height: 0.1 },
    }),
  },
  "GET /v1/acl/tokens": {},
  "PUT /v1/acl/token": { body: () => ({}) },
  "GET /v1/acl/token/{accessor}": { names: token },
  "PUT /v1/acl/token/{accessor}": { names: token, body: () => ({ Description: "changed" }) },
  "DELETE /v1/acl/token/{accessor}": { names: token },
  "PUT /v1/acl/token/{accessor}/clone": { names: token, body: () => ({}) },
  "GET /v1/acl/policies": {},
  "PUT /v1/acl/policy": { body: () => ({ Name: `m-${text(Math.random()).slice(2)}` }) },
  "GET /v1/acl/policy/{id}": { names: made("policy") },
  "PUT /v1/acl/policy/{id}": {
    names: made("policy"),
    body: () => ({ Name: `m-${text(Math.random()).slice(2)}` }),
  },
  "DELETE /v1/acl/policy/{id}": { names: made("policy") },
  "GET /v1/acl/policy/name/{name}": { ...names("global-management") },
  "GET /v1/acl/roles": {},
  "PUT /v1/acl/role": { body: () => ({ Name: `m-${text(Math.random()).slice(2)}` }) },
  "GET /v1/acl/role/{id}": { names: made("role") },
  "PUT /v1/acl/role/{id}": {
    names: made("role"),
    body: () => ({ Name: `m-${text(Math.random()).slice(2)}` }),
  },
  "DELETE /v1/acl/role/{id}": { names: made("role") },
  "GET /v1/acl/role/name/{name}": { ...names("m-nobody") },
  "GET /v1/acl/templated-policies": {},
  "GET /v1/acl/templated-policy/name/{name}": { ...names("builtin/dns") },
  "POST /v1/acl/templated-policy/preview/{name}": {
    ...names("builtin/service"),
    body: () => ({ Name: "web" }),
  },
  "GET /v1/acl/auth-methods": {},
  "PUT /v1/acl/auth-method": { body: authMethod },
  "GET /v1/acl/auth-method/{name}": { names: createAuthMethod },
  "PUT /v1/acl/auth-method/{name}": { names: createAuthMethod, body: () => ({ Type: "jwt" }) },
  "DELETE /v1/acl/auth-method/{name}": { names: createAuthMethod },
  "GET /v1/acl/binding-rules": {},
  "PUT /v1/acl/binding-rule": { body: bindingRule },
  "GET /v1/acl/binding-rule/{id}": { names: createBindingRule },
  "PUT /v1/acl/binding-rule/{id}": { names: createBindingRule, body: bindingRule },
  "DELETE /v1/acl/binding-rule/{id}": { names: createBindingRule },
  "PUT /v1/config": {
    permissions: ["service:write"],
    body: () => ({ Kind: "service-defaults", Name: "m-web" }),
  },
  "GET /v1/config/{kind}": { ...names("service-defaults"), permissions: ["service:read"], shows: "m-web" },
  "GET /v1/config/{kind}/{name}": { ...names("service-defaults", "m-web"), permissions: ["service:read"] },
  "DELETE /v1/config/{kind}/{name}": {
    ...names("service-defaults", "m-gone"),
    permissions: ["service:write"],
  },
  "GET /v1/connect/intentions": { shows: "m-web" },
  "POST /v1/connect/intentions": {
    body: () => ({ ...between, DestinationName: `m-${text(Math.random()).slice(2)}`, Action: "allow" }),
  },
  "GET /v1/connect/intentions/exact": { query: "source=m-a&destination=m-web" },
  "PUT /v1/connect/intentions/exact": {
    query: "source=m-b&destination=m-web",
    body: () => ({ Action: "deny" }),
  },
  "DELETE /v1/connect/intentions/exact": { query: "source=m-gone&destination=m-web" },
  "GET /v1/connect/intentions/match": { query: "by=destination&name=m-web" },
  "GET /v1/connect/intentions/check": { query: "source=m-a&destination=m-web" },
  "GET /v1/connect/intentions/{id}": { names: intention },
  "PUT /v1/connect/intentions/{id}": { names: intention, body: () => ({ ...between, Action: "deny" }) },
  "DELETE /v1/connect/intentions/{id}": { names: intention },
  "GET /v1/internal/ui/gateway-intentions/{gateway}": { ...names("m-web") },
  "POST /v1/agent/connect/authorize": {
    body: () => ({ Target: "m-web", ClientCertURI: "spiffe://m.consul/ns/default/dc/dc1/svc/m-a" }),
  },
  "PUT /v1/internal/service-virtual-ip": { body: () => ({ Service: "m-gone" }) },
  "GET /v1/connect/ca/configuration": {},
  "PUT /v1/connect/ca/configuration": { body: sameAsRead("/v1/connect/ca/configuration") },
  "GET /v1/agent/connect/ca/leaf/{service}": { ...names("m-web") },
  "GET /v1/agent/connect/ca/callers/{service}": { ...names("m-web") },
  "GET /v1/agent/connect/ca/peer/{name}": { ...names("m-nobody") },
  "POST /v1/peering/token": { body: () => ({ PeerName: "m-token" }) },
  "POST /v1/peering/establish": { body: ownToken },
  "GET /v1/peering/{name}": { ...names("m-nobody") },
  "DELETE /v1/peering/{name}": { ...names("m-nobody") },
  "GET /v1/peerings": {},
  "GET /v1/exported-services": {},
  "GET /v1/imported-services": {},
  "GET /api/multicluster/v2/exportedservices/{name}": { names: createExportGroup },
  "PUT /api/multicluster/v2/exportedservices/{name}": { names: createExportGroup, body: () => exportGroup },
  "DELETE /api/multicluster/v2/exportedservices/{name}": { names: createExportGroup },
  "GET /v1/internal/ui/nodes": { shows: "m-web" },
  "GET /v1/internal/ui/node/{node}": { ...names(node), shows: "m-web" },
  "GET /v1/internal/ui/services": { shows: "m-web" },
  "GET /v1/internal/federation-states": {},
  "GET /v1/internal/federation-state/{datacenter}": { ...names("dc1") },
  "GET /v1/internal/ui/exported-services": { names: createExports, query: "peer=m-exported", shows: "m-web" },
  "GET /v1/internal/ui/gateway-services-nodes/{gateway}": { ...names("m-web") },
  "GET /v1/internal/ui/service-topology/{service}": { ...names("m-web"), query: "kind=" },
  "GET /v1/internal/ui/catalog-overview": {},
  "GET /v1/internal/ui/metrics-proxy/{path}": { ...names("api/v1/query") },
  "GET /v1/agent/security": {},
  "GET /debug/pprof/{profile}": { ...names("cmdline") },
};
