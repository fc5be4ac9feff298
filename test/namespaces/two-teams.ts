/**
 * Rows of two teams, and writes that name both.
 *
 * The caller's team has the names that begin with `own`. The other team has the rest, including the rows of
 * `writes.ts`. Its `private` names and values occur in no request of the caller, so no response may have that word.
 */
import type { Ids } from "../wake-ups/probes.ts";
import { Neighbors, writesOf } from "./neighbors.ts";
import type { Write } from "./writes.ts";

/** Rules of the caller's team in a shared namespace. */
export const prefixRules = `
  ${["key", "node", "session", "query", "event"].map((kind) => `${kind}_prefix "own" { policy = "write" }`).join("\n")}
  service_prefix "own" { policy = "write" intentions = "write" }
  node "n1" { policy = "read" }`;

const theirNodeId = "eeeeeeee-0000-4000-8000-000000000001";

/** Both teams have an instance on each. The agent runs on `n1`. */
const nodes = ["n1", "own-node", "their-node"];

const sharedNodes: readonly Write[] = nodes.map((Node, at) => [
  "PUT catalog/register",
  { Node, Address: `192.0.2.${at + 1}`, ...(Node === "their-node" && { ID: theirNodeId }) },
]);

const register = (Node: string, rows: object): Write => [
  "PUT catalog/register",
  { Node, SkipNodeUpdate: true, ...rows },
];
const registerLocally = (definition: object): Write => ["PUT agent/service/register", definition];
const txn = (...ops: readonly object[]): Write => ["PUT txn", ops];
const proxyOf = (Proxy: object): object => ({ Kind: "connect-proxy", Port: 1, Proxy });

export const ownRows: readonly Write[] = [
  ["PUT kv/own/key", "1"],
  ...nodes.map((Node) => register(Node, { Service: { Service: "own" } })),
  registerLocally({ Name: "own", Port: 80 }),
  ["PUT config", { Kind: "service-defaults", Name: "own", Protocol: "http" }],
];

const details = { Port: 80, Tags: ["private"], Meta: { key: "private" } };

const privateRows: readonly Write[] = [
  ["PUT kv/k/private", "private"],
  ["PUT kv/k/value", "private"],
  ["PUT kv/k/jobs/?sequence", "private"],
  ["PUT session/create", { Name: "private", Node: "their-node", NodeChecks: [] }],
  ...nodes.flatMap((Node): Write[] => [
    register(Node, {
      Service: { ID: "i1", Service: "private-db", ...details },
      Check: { CheckID: "ready", ServiceID: "i1", Status: "passing", Output: "private" },
    }),
    [
      "PUT lease/register",
      { Node, TTL: "1h", Output: "private", Service: { ID: "i2", Name: "private-job", ...details } },
    ],
  ]),
  register("n1", { Service: { Service: "b", ...details } }),
  registerLocally({
    ID: "i3",
    Name: "private-api",
    ...details,
    Check: { CheckID: "beat", TTL: "1h", Notes: "private" },
    Connect: { SidecarService: { Port: 81, Checks: [{ TTL: "1h" }] } },
  }),
  ["PUT agent/check/pass/beat?note=private"],
  ["PUT override/weight?service=private-db&weight=3&reason=private"],
  ["PUT health/floor/private-db", { MinHealthyPercent: 50 }],
  ["PUT config", { Kind: "service-defaults", Name: "b", Protocol: "http", Meta: { key: "private" } }],
  [
    "PUT config",
    { Kind: "api-gateway", Name: "gw", Listeners: [{ Name: "private", Port: 80, Protocol: "http" }] },
  ],
  ["PUT connect/intentions/exact?source=private-api&destination=private-db", { Action: "allow" }],
];

/** Starts a server with the nodes of both teams. */
export async function startShared(): Promise<Neighbors> {
  const world = new Neighbors();
  await world.start();
  for (const write of sharedNodes) await world.apply(write, "");
  return world;
}

/** Stores all rows of the other team. */
export async function fill(world: Neighbors, ids: Ids, namespace: string): Promise<void> {
  for (const write of [...writesOf(ids, namespace), ...privateRows]) await world.apply(write, namespace);
}

export const labelOf = ([line, body]: Write): string => `${line} ${JSON.stringify(body) ?? ""}`;

const keyVerbs =
  `set cas lock unlock get get-or-empty get-tree delete delete-cas delete-tree check-index check-session
  check-not-exists check-exists check-value sequence`.split(/\s+/u);
const catalogVerbs = ["get", "set", "cas", "delete", "delete-cas"];
const setOwnKey = { KV: { Verb: "set", Key: "own/key" } };

function keyWrites({ session }: Ids): readonly Write[] {
  const theirs = { KV: { Verb: "get", Key: "k/value" } };
  const isAbsent = { KV: { Verb: "check-not-exists", Key: "own/key" } };
  return [
    ...["?recurse", "k?recurse", "k/value"].map((path): Write => [`DELETE kv/${path}`]),
    ["PUT kv/?sequence"],
    ["PUT kv-history/purge?key=&recurse"],
    ["PUT kv-history/revert?key=own/key&version={version}"],
    [`PUT kv/k/a?release=${session}`],
    [`PUT session/renew/${session}`],
    ...["claim/", "claim/k/jobs/"].map((path): Write => [`PUT queue/${path}?session=${session}`]),
    ["PUT queue/settings/?max-attempts=9"],
    ...keyVerbs.flatMap((Verb) =>
      ["k/value", ""].map((Key) => txn(setOwnKey, { KV: { Verb, Key, Session: session, Index: 1 } })),
    ),
    ["PUT txn", { If: [{ KV: { Verb: "check-exists", Key: "k/value" } }], Then: [setOwnKey] }],
    ["PUT txn", { If: [isAbsent], Then: [setOwnKey], Else: [theirs] }],
    ["PUT session/create", { Node: "own-node", NodeChecks: [], ID: session }],
    ["PUT session/create", { Node: "own-node", NodeChecks: ["ready"] }],
  ];
}

/** Names the other team's instances and checks by their IDs, under the caller's service name. */
function catalogWrites(Node: string): readonly Write[] {
  const planted = { CheckID: "own-check", ServiceID: "i1", ServiceName: "own", Status: "critical" };
  const taken = { CheckID: "ready", ServiceID: "own", ServiceName: "own", Status: "critical" };
  const proxy = { ID: "own-proxy", Service: "own-proxy", ...proxyOf({ DestinationServiceName: "a" }) };
  // A node's writer may remove everything on it.
  const removals = Node === "own-node" ? [] : [{}, { ServiceID: "i1" }, { CheckID: "ready" }];
  return [
    ...["i1", "I1", "i2"].flatMap((ID): Write[] => [
      register(Node, { Service: { ID, Service: "own" } }),
      ["PUT lease/register", { Node, TTL: "1h", Service: { ID, Name: "own" } }],
    ]),
    register(Node, { Service: proxy }),
    txn({ Service: { Verb: "set", Node, Service: proxy } }),
    ...[planted, taken].map((Check) => register(Node, { Check })),
    ...catalogVerbs.flatMap((Verb) => [
      txn({ Service: { Verb, Node, Service: { ID: "i1", Service: "own" } } }),
      ...[planted, taken].map((Check) => txn({ Check: { Verb, Check: { Node, ...Check } } })),
    ]),
    ...removals.map((rest): Write => ["PUT catalog/deregister", { Node, ...rest }]),
    [`PUT lease/renew/${Node}/i2`, { Status: "critical" }],
    [`PUT lease/update/${Node}/i2`, { AddTags: ["own"] }],
    [`PUT lease/revoke/${Node}/i2`],
    [`PUT override/drain?node=${Node}&service-id=i1&force`],
    [`DELETE override/weight?node=${Node}&service-id=i1`],
  ];
}

const renamed = { Node: "own-renamed", ID: theirNodeId, Address: "192.0.2.8" };
const nodeWrites: readonly Write[] = [
  ["PUT catalog/register", renamed],
  ["PUT lease/register", { Node: "their-node", Address: "192.0.2.8", TTL: "1h", Service: { Name: "own" } }],
  txn({ Node: { Verb: "set", Node: renamed } }),
  ...[
    ...["get", "get-or-empty", "get-tree", "check-exists"].map((Verb) => ({ KV: { Verb, Key: "k/value" } })),
    { Service: { Verb: "get", Node: "own-node", Service: { ID: "i1" } } },
    { Check: { Verb: "get", Check: { Node: "own-node", CheckID: "ready" } } },
  ].map((read) => txn({ Node: { Verb: "set", Node: { Node: "own-spare", Address: "192.0.2.7" } } }, read)),
  txn({ Node: { Verb: "delete", Node: { Node: "their-node" } } }),
];

const withSidecar = (SidecarService: object): Write =>
  registerLocally({ Name: "own-app", Port: 1, Connect: { SidecarService: { Port: 2, ...SidecarService } } });
const agentWrites: readonly Write[] = [
  ...["i3", "I3", "i3-sidecar-proxy"].map((ID) => registerLocally({ ID, Name: "own" })),
  ...["beat", "BEAT", "_service_maintenance:i3"].flatMap((CheckID): Write[] => [
    registerLocally({ Name: "own-app", Check: { CheckID, TTL: "1h" } }),
    withSidecar({ Checks: [{ CheckID, TTL: "1h" }] }),
    ["PUT agent/check/register", { ID: CheckID, Name: "own", ServiceID: "own", TTL: "1h" }],
  ]),
  registerLocally({ ID: "i3", Name: "own", Port: 1, Connect: { SidecarService: { Port: 2 } } }),
  withSidecar({ Proxy: { DestinationServiceName: "a" } }),
  registerLocally({ Name: "own-proxy", ...proxyOf({ DestinationServiceName: "a" }) }),
  registerLocally({
    Name: "own-proxy",
    ...proxyOf({ DestinationServiceName: "own", DestinationServiceID: "i3", Expose: { Checks: true } }),
  }),
  registerLocally({
    Name: "own-alias",
    Checks: [{ AliasService: "i3" }, { AliasNode: "their-node", AliasService: "i1" }],
  }),
  ["PUT agent/check/register", { Name: "own-check", ServiceID: "i3", TTL: "1h" }],
  ["PUT agent/service-update/i3", { AddTags: ["own"] }],
  ...["maintenance/i3?enable=true", "deregister/i3", "deregister/i3-sidecar-proxy"].map((path): Write => [
    `PUT agent/service/${path}`,
  ]),
  ...["fail", "deregister"].map((verb): Write => [`PUT agent/check/${verb}/beat`]),
];

function meshAndAccessWrites(ids: Ids, Namespace: string): readonly Write[] {
  const target = { Service: "b", Namespace };
  const services = [{ Name: "b", Namespace }];
  const entries = [
    { Kind: "service-resolver", Name: "own", Redirect: target },
    { Kind: "service-resolver", Name: "own", Failover: { "*": { Targets: [target] } } },
    { Kind: "service-router", Name: "own", Routes: [{ Destination: target }] },
    { Kind: "service-splitter", Name: "own", Splits: [{ Weight: 100, ...target }] },
    { Kind: "terminating-gateway", Name: "own-out", Services: services },
    {
      Kind: "ingress-gateway",
      Name: "own-in",
      Listeners: [{ Port: 1, Protocol: "http", Services: services }],
    },
    {
      Kind: "http-route",
      Name: "own",
      Parents: [{ Name: "gw", Namespace }],
      Rules: [{ Services: [{ Name: "own" }] }],
    },
    { Kind: "service-intentions", Name: "b", Sources: [{ Name: "own", Action: "allow" }] },
    {
      Kind: "service-intentions",
      Name: "own",
      Sources: [{ Name: "x", Action: "allow", LegacyID: ids.intention }],
    },
  ];
  return [
    ...entries.map((entry): Write => ["PUT config", entry]),
    [
      `PUT connect/intentions/${ids.intention}`,
      { SourceName: "own", DestinationName: "own", Action: "deny" },
    ],
    ...["b", `${Namespace}/b`, "*/*"].flatMap((destination): Write[] => [
      [`PUT connect/intentions/exact?source=own&destination=${destination}`, { Action: "allow" }],
      [`DELETE connect/intentions/exact?source=${Namespace}/a&destination=${destination}`],
    ]),
    ["PUT acl/token", { AccessorID: ids.token }],
    ["PUT acl/token", { Policies: [{ ID: ids.policy }] }],
    ["PUT acl/token", { Roles: [{ ID: ids.role }] }],
    ["PUT acl/role", { Name: "own", Policies: [{ ID: ids.policy }] }],
    ["PUT acl/policy", { Name: "own", Rules: 'namespace_prefix "" { key_prefix "" { policy = "write" } }' }],
  ];
}

/** Returns writes that name a row of the other team in `namespace`, most of them beside one of the caller's. */
export function crossWrites(ids: Ids, namespace: string): readonly Write[] {
  return [
    ...keyWrites(ids),
    ...nodes.flatMap(catalogWrites),
    ...nodeWrites,
    ...agentWrites,
    ...meshAndAccessWrites(ids, namespace),
  ];
}

const lines = (text: string): readonly string[] => text.trim().split(/\s*,\s*/u);
const Coord = { Vec: [1, 0, 0, 0, 0, 0, 0, 0], Error: 1, Height: 1 };
const Key = btoa("0123456789abcdef");
const query = { Name: "a", Service: { Service: "own" } };

/** Routes of the whole cluster that need a real agent. `access-matrix.test.ts` tries them. */
export const needingAgent = lines("PUT /v1/agent/may-stop, PUT /v1/event/fire/{name}, PUT /v1/snapshot");

/** A request for each other route that changes the whole cluster. A team's token must be refused. */
export const clusterWrites: readonly Write[] = [
  ...lines(`
    PUT override/node-drain/n1?force, DELETE override/node-drain/n1, PUT override/node-weight/n1?weight=9,
    DELETE override/node-weight/n1, DELETE operator/machine/n1, DELETE operator/invitation/a,
    PUT agent/join/127.0.0.1, PUT agent/force-leave/n1, PUT agent/leave, PUT agent/reload,
    PUT agent/maintenance?enable=true, DELETE operator/raft/peer?id=a, POST operator/raft/transfer-leader,
    PUT operator/replication, PUT acl/bootstrap,
    DELETE namespace/red, DELETE peering/east, DELETE query/{query}, DELETE /api/multicluster/v2/exportedservices/a
  `).map((line): Write => [line]),
  ["PUT kv-history/limits", { Rules: [{ MaxVersions: 0 }] }],
  ["PUT kv-history/rule", { Prefix: "" }],
  ["POST operator/invitations", {}],
  ["PUT operator/backup", { MaxAge: "2h" }],
  ["POST query", { ...query, Name: "b" }],
  ["POST query", { ...query, Name: "", Template: { Type: "name_prefix_match" } }],
  ["PUT query/{query}", { ...query, Name: "own" }],
  ["PUT agent/token/default", { Token: "" }],
  ["PUT operator/autopilot/configuration", {}],
  ["PUT operator/feature/consul-ai", { Enabled: true }],
  ...["POST", "PUT", "DELETE"].map((method): Write => [`${method} operator/keyring`, { Key }]),
  ["PUT coordinate/update", { Node: "their-node", Coord }],
  ["PUT namespace", { Name: "own" }],
  ["PUT namespace/red", { Description: "own" }],
  ["PUT connect/ca/configuration", { Provider: "consul" }],
  ["POST peering/token", { PeerName: "own" }],
  [
    "POST peering/establish",
    {
      PeerName: "own",
      PeeringToken: btoa(JSON.stringify({ ServerAddresses: ["127.0.0.1:1"], PeerID: "a" })),
    },
  ],
  [
    "PUT /api/multicluster/v2/exportedservices/a",
    { data: { services: ["a"], consumers: [{ peer: "east" }] } },
  ],
];
