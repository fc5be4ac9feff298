/** Requests and routines that touch many rows. The scenarios of a group run in order, on one server. */
import { proposeCoordinates } from "../../src/server/catalog/coordinate-batch.ts";
import { Coordinate, CoordinatePoint } from "../../src/wire/structs/operator.ts";
import type { ByteString } from "../../src/lib/bytes/byte-string.ts";
import { kvHistoryLog, kvs } from "../../src/state/kv/tables.ts";
import { tombstones } from "../../src/state/kv/tombstones.ts";
import { mirrors } from "../../src/state/mirrors/mirrors.ts";
import { namespaces } from "../../src/state/namespaces/table.ts";
import { dns } from "./dns-scenarios.ts";
import { largeRows } from "./large-rows.ts";
import { meshGroups } from "./mesh-scenarios.ts";
import { replies } from "./reply-scenarios.ts";
import { sliceSteps, type Group, type Scenario } from "./scenario.ts";
import type { World } from "./world.ts";

const range = (count: number): number[] => Array.from({ length: count }, (_, at) => at);
const padded = (at: number): string => String(at).padStart(6, "0");
const requests = (...names: string[]): Scenario[] => names.map((name) => ({ name }));
const withBody = (name: string, body: unknown): Scenario => ({
  name,
  run: (world) => world.send(name.replace(/, .*/u, ""), body),
});

/** Runs `size` operations, in transactions. */
async function transact(world: World, opOf: (id: string) => unknown, query = ""): Promise<void> {
  const send = (batch: number): Promise<unknown> =>
    world.send(
      `PUT txn${query}`,
      range(100).map((at) => opOf(padded(100 * batch + at))),
    );
  await Promise.all(range(world.size / 100).map(send));
}

function setKeys(world: World, prefix: string, fields: object = {}): Promise<void> {
  return transact(world, (id) => ({ KV: { Verb: "set", Key: prefix + id, Value: "dg==", ...fields } }));
}

function batchOf({ size }: World, prefix: string): string {
  return range(size)
    .map((at) => `{"Verb":"set","Key":"${prefix}${padded(at)}"}`)
    .join("\n");
}

function sendEach(world: World, line: string, bodyOf: (id: string) => unknown): Promise<unknown> {
  return Promise.all(range(world.size).map((at) => world.send(line, bodyOf(padded(at)))));
}

/** Reads a stream until its snapshot ends. */
function stream(topic: string): Scenario {
  const name = `GET stream?topic=${topic}`;
  const run = async (world: World): Promise<void> => {
    const ending = new AbortController();
    const { body } = await world.open(name, "", ending.signal);
    for await (const part of body as AsyncIterable<Uint8Array | string>)
      if (/^id:/mu.test(Buffer.from(part).toString())) break;
    ending.abort();
  };
  return { name, run };
}

/** Reads the events of one check's change, from a stream that resumes before it. */
function streamedChange(topic: string, registration: { Node: string; Check: object }): Scenario {
  const made = { id: "" };
  const readToId = async (world: World, query: string): Promise<string> => {
    const ending = new AbortController();
    const { body } = await world.open(`GET stream?topic=${topic}${query}`, "", ending.signal);
    let text = "";
    for await (const part of body as AsyncIterable<Uint8Array | string>)
      if (/^id:/mu.test((text += Buffer.from(part).toString()))) break;
    ending.abort();
    return text;
  };
  return {
    name: `GET stream?topic=${topic}, a change on the node ${registration.Node}`,
    prepare: async (world) => {
      made.id = /^id: (.*)/mu.exec(await readToId(world, ""))?.[1] ?? "";
      await world.send("PUT catalog/register", { ...registration, SkipNodeUpdate: true });
    },
    run: async (world) => {
      const text = await readToId(world, `&index=${made.id}`);
      if (!/"op":"put".*"snapshot":false/u.test(text)) throw new Error(`no change in ${text.slice(0, 300)}`);
    },
  };
}

const countKeys = ({ store }: World, prefix: string): number => kvs.scan(store).countWithPrefix(prefix);
const session = { Node: "server", NodeChecks: [], LockDelay: "0s" };

const keyReads: readonly Scenario[] = [
  { name: "GET kv/a/?recurse", prepare: (world) => world.send("PUT kv-batch", batchOf(world, "a/")) },
  ...requests("GET kv/a/?keys", "GET kv/?keys&separator=/", "GET kv/a/?recurse&limit=100&reverse"),
  ...requests("GET kv/a/?keys&match=nothing", "GET kv/a/?keys&summary", "GET locks/?recurse"),
  withBody("PUT txn, get-tree", [{ KV: { Verb: "get-tree", Key: "a/" } }]),
  { name: "GET kv/a/?recurse&limit=10" },
  stream("kv:a/"),
  stream("folder:a/"),
  ...requests(
    "GET queue/status/?recurse",
    "GET operator/usage",
    "GET operator/rollback",
    "PUT operator/verify",
  ),
];

/** One full batch of a history trim, which the smaller size does not reach. */
const trimSteps = 4_120;

function keyWrites(): readonly Scenario[] {
  const made = { batch: "", session: "", index: "", archive: "" as unknown };
  const limits = (MaxAge: string): object => ({
    MaxTotalBytes: 64 << 20,
    Rules: [{ Prefix: "", MaxVersions: 5, MaxAge }],
  });
  return [
    {
      name: "PUT kv-batch",
      prepare: async (world) => {
        await world.send("PUT kv-history/rule", { Prefix: "a/" });
        await world.send("PUT kv-history/rule", { Prefix: "large" });
        made.batch = batchOf(world, "a/");
        await setKeys(world, "a/");
        made.index = (await world.open("GET kv/a/000000?keys")).headers["X-Consul-Index"] ?? "";
      },
      run: (world) => world.send("PUT kv-batch", made.batch),
    },
    { name: "GET snapshot", run: async (world) => (made.archive = await world.send("GET snapshot")) },
    { name: "GET kv/a/000001?versions" },
    {
      name: "PUT kv-history/revert",
      run: (world) => world.send(`PUT kv-history/revert?key=a/000001&version=${made.index}`),
    },
    {
      name: "PUT kv/large, which compacts the history",
      run: async (world) => {
        const { compactAtBytes } = kvHistoryLog.read(world.store);
        while (kvHistoryLog.read(world.store).compactAtBytes === compactAtBytes)
          await world.send("PUT kv/large", String(kvHistoryLog.read(world.store).length).repeat(100_000));
      },
    },
    { name: "DELETE kv/a/?recurse" },
    { name: "GET kv/a/?at", run: (world) => world.send(`GET kv/a/?recurse&limit=10&at=${made.index}`) },
    ...requests("GET kv/a/?deleted", "GET activity?search=nothing", "GET activity/counts"),
    ...requests("PUT kv-history/purge?key=a/000001", "PUT kv-history/purge?key=a/&recurse"),
    {
      ...withBody("PUT txn, delete-tree", [{ KV: { Verb: "delete-tree", Key: "b/" } }]),
      prepare: (world) => setKeys(world, "b/"),
    },
    withBody("PUT kv-history/rule", { Prefix: "b/", MaxAge: "5m", ListsChanges: true }),
    withBody("PUT kv-history/limits", limits("5m")),
    {
      name: "the history trim",
      batchSteps: trimSteps,
      run: (world) => world.until(() => kvHistoryLog.read(world.store).length === 0),
    },
    {
      name: "PUT session/destroy/id",
      prepare: async (world) => {
        made.session = await world.create("PUT session/create", { ...session, Behavior: "delete" });
        await setKeys(world, "s/", { Verb: "lock", Session: made.session });
      },
      run: (world) => world.send(`PUT session/destroy/${made.session}`),
    },
    {
      name: "the reaping of tombstones",
      batchSteps: trimSteps,
      run: (world) => world.until(() => tombstones.read(world.store).peak("s/") === 0),
    },
    { name: "PUT snapshot", run: (world) => world.send("PUT snapshot", made.archive) },
  ];
}

function mirrorScenarios(): readonly Scenario[] {
  const mirror = { From: ["http://127.0.0.1:1"], Prefix: "m/", MaxDeletePercent: 100 };
  const offer = (world: World, prefix: string): Promise<void> => {
    const entry = { value: Uint8Array.of(1), flags: 0n };
    const keys = ["m/kept", ...range(world.size).map((at) => prefix + padded(at))] as ByteString[];
    world.source = {
      kind: "state",
      entries: new Map(keys.map((key) => [key, entry])),
      index: 2,
      position: prefix,
    };
    return Promise.resolve();
  };
  const copy = (line: string, prefix: string) => async (world: World) => {
    await world.send(line, mirror);
    await world.until(() => mirrors.get(world.store, "m")?.Progress.Position === prefix);
  };
  return [
    { name: "PUT mirror/m", prepare: (world) => offer(world, "m/a/"), run: copy("PUT mirror/m", "m/a/") },
    ...requests("PUT mirror/m/pause", "GET mirrors", "GET mirror/m"),
    {
      name: "PUT mirror/m/resume",
      prepare: (world) => offer(world, "m/b/"),
      run: copy("PUT mirror/m/resume", "m/b/"),
    },
    { name: "DELETE mirror/m" },
  ];
}

const routines: readonly Scenario[] = [
  {
    name: "a clock step",
    prepare: (world) => setKeys(world, "t/", { TTL: "10m" }),
    run: (world) => {
      const expiresAt = (): number | undefined => kvs.get(world.store, "t/000000")?.ExpiresAt;
      const before = expiresAt();
      world.loop.wallOffsetMs += 3_600_000;
      return world.until(() => expiresAt() !== before);
    },
  },
  { name: "the expiry of keys", run: (world) => world.until(() => countKeys(world, "t/") === 0) },
  {
    name: "PUT namespace/team, a quota that shrinks the histories",
    prepare: async (world) => {
      await world.send("PUT namespace", { Name: "team" });
      for (const Value of [btoa("a".repeat(600)), "dg=="])
        await transact(world, (Key) => ({ KV: { Verb: "set", Key, Value } }), "?ns=team");
    },
    run: async (world) => {
      await world.send("PUT namespace/team", { Quota: { Bytes: 1 } });
      await world.until(() => kvHistoryLog.read(world.store.in("team")).bytes <= 1 << 20);
    },
  },
  ...requests("GET namespaces?usage", "GET namespace/team?usage"),
  {
    name: "DELETE namespace/team",
    run: async (world) => {
      await world.send("DELETE namespace/team");
      await world.until(() => !namespaces.has(world.store, "team"));
    },
  },
  ...mirrorScenarios(),
];

async function registerFleet(world: World): Promise<void> {
  await sendEach(world, "PUT catalog/register", (id) => ({
    Node: `n${id}`,
    Address: "10.0.0.1",
    Service: { Service: "web", Port: 80, Connect: { Native: true } },
    Check: { CheckID: "c", Name: "c", ServiceID: "web", Status: "passing" },
  }));
  await sendEach(world, "PUT catalog/register", (id) => ({
    Node: "big",
    Address: "10.0.0.2",
    Service: { Service: `s${id}` },
    Check: { CheckID: id, Name: "c", ServiceID: `s${id}`, Status: "critical" },
  }));
}

const overrides: readonly Scenario[] = [
  {
    name: "PUT override/node-drain/n?force",
    prepare: (world) =>
      sendEach(world, "PUT catalog/register", (ID) => ({
        Node: "n",
        Address: "10.0.0.1",
        Service: { ID, Service: "w" },
      })),
  },
  ...requests("DELETE override/node-drain/n", "PUT override/node-weight/n?weight=2"),
  ...requests("PUT override/drain?service=w&filter=Service.ID!=`000001`"),
  // This one compacts the activity log, in one turn that the size limit of the log bounds.
  { name: "PUT override/weight?service=w&weight=3", batchSteps: 20_000 },
  ...requests("GET overrides", "DELETE override/drain?service=w", "DELETE override/weight?service=w"),
  { name: "DELETE override/node-weight/n" },
];

const catalog: readonly Scenario[] = [
  { name: "GET catalog/nodes", prepare: registerFleet },
  ...requests("GET catalog/services", "GET catalog/service/web", "GET catalog/connect/web"),
  ...requests("GET catalog/node/big", "GET catalog/node-services/big", "GET namespaces/services"),
  ...requests(
    "GET health/service/web",
    "GET health/service/web?passing&filter=Node.Node!=a",
    "GET health/connect/web",
  ),
  ...requests("GET health/checks/web", "GET health/node/big", "GET health/state/any"),
  ...requests(
    "GET health/history?check=none",
    "GET health/timelines?until=2025-06-15T16:00:00Z",
    "GET explain/service/big/s000001",
  ),
  ...requests("GET internal/ui/nodes", "GET internal/ui/node/big", "GET internal/ui/services"),
  ...requests("GET internal/ui/catalog-overview", "GET internal/ui/service-topology/web?kind="),
  ...["health:web", "checks:any", "services", "nodes", "catalog"].map(stream),
  {
    name: "GET query/web/execute",
    prepare: (world) => world.send("POST query", { Name: "web", Service: { Service: "web" } }),
  },
  withBody("PUT health/floor/web", { MinHealthyPercent: 50 }),
  ...requests("GET health/floors", "DELETE health/floor/web"),
  {
    name: "GET coordinate/nodes",
    prepare: ({ context, size }) => {
      const rows = range(size).map((at) => {
        const Coord = CoordinatePoint.make({ Vec: range(8), Error: 1, Height: 1 + ((7 * at) % size) });
        return Coordinate.make({ Node: `n${padded(at)}`, Coord });
      });
      return proposeCoordinates(context.consensus, rows);
    },
  },
  ...requests("GET catalog/nodes?near=n000001", "GET catalog/service/web?near=n000001"),
  ...requests("GET health/service/web?near=n000001", "GET health/state/any?near=n000001"),
  ...requests("GET query/web/execute?near=n000001", "GET health/state/any?limit=10"),
  streamedChange("services", { Node: "n000001", Check: { CheckID: "c", Name: "c", ServiceID: "web" } }),
  streamedChange("services", { Node: "big", Check: { CheckID: "up", Name: "c" } }),
  withBody("PUT config, a gateway for all services", {
    Kind: "terminating-gateway",
    Name: "gate",
    Services: [{ Name: "*" }],
  }),
  ...requests(
    "GET catalog/gateway-services/gate",
    "GET internal/ui/gateway-services-nodes/gate",
    "GET internal/ui/gateway-intentions/gate",
  ),
  ...requests("GET health/ingress/web", "DELETE config/terminating-gateway/gate"),
  withBody("PUT /api/multicluster/v2/exportedservices/one", {
    data: { services: ["web"], consumers: [{ peer: "other" }] },
  }),
  { name: "DELETE /api/multicluster/v2/exportedservices/one" },
  withBody("PUT config, an export of all services", {
    Kind: "exported-services",
    Name: "default",
    Services: [{ Name: "*", Consumers: [{ Peer: "other" }] }],
  }),
  ...requests("GET exported-services", "GET imported-services"),
  { name: "the leader's periodic routines", run: (world) => world.loop.pass(61_000) },
  withBody("PUT catalog/register, a node's address", { Node: "big", Address: "10.0.0.3" }),
  withBody("PUT catalog/register, a node's check", {
    Node: "big",
    SkipNodeUpdate: true,
    Check: { CheckID: "node", Name: "c" },
  }),
  withBody("PUT catalog/deregister", { Node: "big" }),
  {
    name: "GET health/service/proxy?merge-central-config",
    prepare: (world) => {
      const proxy = {
        Service: "proxy",
        Kind: "connect-proxy",
        Port: 1,
        Proxy: { DestinationServiceName: "db" },
      };
      return transact(world, (ID) => ({
        Service: { Verb: "set", Node: "n000001", Service: { ...proxy, ID } },
      }));
    },
  },
  ...requests(
    "GET catalog/service/proxy?merge-central-config",
    "GET catalog/node-services/n000001?merge-central-config",
  ),
];

function lists(): readonly Scenario[] {
  const made = { session: "" };
  const list = (name: string, line: string, bodyOf: (id: string) => unknown): Scenario => ({
    name,
    prepare: (world) => sendEach(world, line, bodyOf),
  });
  return [
    list("GET session/list", "PUT session/create", () => session),
    ...requests("GET session/node/server"),
    stream("sessions"),
    list("GET query", "POST query", (id) => ({ Name: `q${id}`, Service: { Service: "web" } })),
    list("GET acl/tokens", "PUT acl/token", () => ({})),
    list("GET acl/policies", "PUT acl/policy", (id) => ({ Name: `p${id}` })),
    list("GET acl/roles", "PUT acl/role", (id) => ({ Name: `r${id}` })),
    {
      name: "GET leases",
      // Fewer rows would not fill one chunk of the ACL filter.
      prepare: async (world) => {
        for (const Node of ["leased-1", "leased-2", "leased-3"])
          await sendEach(world, "PUT lease/register", (ID) => ({
            Node,
            TTL: "1h",
            Service: { Name: "web", ID },
          }));
      },
    },
    list("GET acl/auth-methods", "PUT acl/auth-method", (id) => ({
      Name: `m${id}`,
      Type: "aws-iam",
      Config: { BoundIAMPrincipalARNs: ["arn:aws:iam::1:role/a"] },
    })),
    { name: "GET internal/ui/oidc-auth-methods" },
    list("GET acl/binding-rules", "PUT acl/binding-rule", () => ({
      AuthMethod: "m000000",
      BindType: "role",
      BindName: "r",
    })),
    // This one compacts the log of ACL changes, in one turn that the size limit of the log bounds.
    { name: "DELETE acl/auth-method/m000000", batchSteps: 50_000 },
    list("GET config/service-resolver", "PUT config", (id) => ({ Kind: "service-resolver", Name: `s${id}` })),
    withBody("PUT config, the proxy defaults", { Kind: "proxy-defaults", Name: "global" }),
    list("GET connect/intentions", "PUT config", (id) => ({
      Kind: "service-intentions",
      Name: `s${id}`,
      Sources: [{ Name: "web", Action: "allow" }],
    })),
    ...requests(
      "GET connect/intentions/match?by=source&name=web",
      "GET connect/intentions/check?source=web&destination=s000001",
    ),
    {
      name: "GET queue/status/q/",
      prepare: async (world) => {
        made.session = await world.create("PUT session/create", session);
        await sendEach(world, "PUT kv/q/?sequence", () => "v");
      },
    },
    { name: "PUT queue/claim/q/", run: (world) => world.send(`PUT queue/claim/q/?session=${made.session}`) },
    ...requests("GET queue/dead/q/", "PUT queue/retry/q/?recurse", "DELETE queue/dead/q/?recurse"),
  ];
}

export const sizeFactor = 3;

export const groups: Readonly<Record<string, Group>> = {
  keyReads: { size: 3_400, batchSteps: 9_000, scenarios: keyReads },
  keyWrites: { size: 1_400, scenarios: keyWrites() },
  routines: { size: 1_400, batchSteps: sliceSteps, scenarios: routines },
  catalog: { size: 600, batchSteps: sliceSteps, scenarios: catalog },
  overrides: { size: 600, batchSteps: sliceSteps, scenarios: overrides },
  // The batches of config entries are longer.
  lists: { size: 640, batchSteps: 1_900, scenarios: lists() },
  ...meshGroups,
  replies,
  largeRows,
  dns,
};
