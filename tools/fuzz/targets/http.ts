/** Fuzz targets for the HTTP routes of a complete server. An input is a request line, and then the body. */
import type { Agent } from "../../../src/agent/agent.ts";
import { createApp } from "../../../src/http/app.ts";
import { configEntryRoutes } from "../../../src/http/mesh/config-entry-routes.ts";
import { exportResourceRoutes } from "../../../src/http/mesh/export-resource-routes.ts";
import { serverRoutes } from "../../../src/http/server-routes.ts";
import { createStreamRoutes } from "../../../src/http/stream/stream-routes.ts";
import type { HttpResponse, Route } from "../../../src/http/types.ts";
import { assert, must } from "../../../src/lib/assert.ts";
import { silentLog } from "../../../src/lib/log.ts";
import { noMetrics } from "../../../src/lib/metrics.ts";
import { apiSeeds, apiWords } from "../api-requests.ts";
import { ServerRecycler, type FuzzServer } from "../fuzz-server.ts";
import { utf8, type FuzzTargetPlan } from "../target.ts";
import { toError } from "../to-error.ts";

const commonWords = [
  ...`? & wait=1ms near=_agent dc=dc1 pretty %00 %ff .. { } [ ] " : , set YQ== null 1e999 10s`.split(" "),
  "\n",
  'Node == "a"',
];
const serverSeeds = [
  "PUT /v1/kv/a?cas=0&flags=18446744073709551615\nvalue",
  "GET /v1/kv/a?recurse&index=1&wait=1ms\n",
  'PUT /v1/txn\n[{"KV":{"Verb":"set","Key":"a","Value":"YQ=="}},{"Node":{"Verb":"get","Node":{"Node":"n"}}}]',
  'PUT /v1/session/create\n{"Name":"x","TTL":"10s","Behavior":"delete","LockDelay":"15s","NodeChecks":[]}',
  'PUT /v1/catalog/register\n{"Node":"n","Address":"10.0.0.9","Service":{"Service":"web","Port":80,"Tags":["a"],"Weights":{"Passing":1}},"Check":{"Status":"passing","ServiceID":"web","Definition":{"Interval":"10s"}}}',
  "GET /v1/health/service/web?passing&filter=Service.Port%20==%2080&near=n\n",
  'POST /v1/query\n{"Name":"q","Service":{"Service":"web","Failover":{"NearestN":2}},"Template":{"Type":"name_prefix_match","Regexp":"^(.*)$"}}',
];

const exportsPath = "/api/multicluster/v2/exportedservices";
const exportSeeds = [
  `PUT ${exportsPath}/a\n{"data":{"services":["web","db"],"consumers":[{"peer":"east"}]}}`,
  `PUT ${exportsPath}/b\n{"metadata":{"a":"b"},"data":{"services":["*"],"consumers":[{"peer":"east"},{"peer":"west"}]}}`,
  'PUT /v1/config\n{"Kind":"exported-services","Name":"default","Meta":{"resource-a":"{\\"services\\":[\\"web\\"]}"}}',
  "DELETE /v1/config/exported-services/default\n",
];

const topics =
  "kv:a folder:a/ key:a health:web checks:any services nodes catalog sessions locks config events events:a".split(
    " ",
  );
const streamSeeds = topics.flatMap((topic) => [
  `GET /v1/stream?topic=${topic}\n`,
  `GET /v1/stream?topic=${topic}&topic=kv:&index=5&changes\n`,
]);

/** Fuzzes routes that need only the servers. */
function routesTarget(name: string, routes: readonly Route[], seeds: readonly string[]): FuzzTargetPlan {
  const served = routes.map(({ pattern }) => pattern);
  return {
    name,
    form: "text",
    words: [...commonWords, ...apiWords(served)],
    open: () => {
      const worlds = new ServerRecycler();
      return {
        seeds: [...apiSeeds(served), ...seeds].map(utf8),
        run: (input) => worlds.run((server) => startRequest(server, routes, input)()),
      };
    },
  };
}

/** Makes one of the sample writes while the stream is open. */
function streamRequest(server: FuzzServer, input: Uint8Array): void {
  const events = { list: () => [], watch: () => ({ [Symbol.dispose]: () => undefined }) };
  // The route uses only these members of an agent without ACLs.
  const agent = { clock: server.clock, events, access: undefined } as unknown as Agent;
  const end = startRequest(server, createStreamRoutes(agent), input);
  startRequest(server, serverRoutes, utf8(serverSeeds[input.length % serverSeeds.length] ?? ""))();
  end();
}

export const httpTargets: readonly FuzzTargetPlan[] = [
  routesTarget("http", serverRoutes, serverSeeds),
  routesTarget("http-exports", [...exportResourceRoutes, ...configEntryRoutes], exportSeeds),
  {
    name: "http-stream",
    form: "text",
    words: [...commonWords, ...topics, ...apiWords(["/v1/stream"]), "9007199254740993", "-", "."],
    open: () => {
      const worlds = new ServerRecycler();
      return {
        seeds: streamSeeds.map(utf8),
        run: (input) => worlds.run((server) => streamRequest(server, input)),
      };
    },
  },
];

/** Starts a request, and reads its whole response. Returns a function that ends it, and throws if it went wrong. */
function startRequest(server: FuzzServer, routes: readonly Route[], input: Uint8Array): () => void {
  const { rpc } = must(server.host.core, "the server runs");
  let failure: Error | undefined;
  // Rejections are logged too; only unhandled errors say "unexpectedly".
  const error = (message: string, fields?: object): void => {
    if (message.includes("unexpectedly")) failure = new Error(`${message} ${JSON.stringify(fields)}`);
  };
  const log = { ...silentLog, error };
  const app = createApp({
    routes,
    context: {
      rpc,
      clock: server.clock,
      datacenter: "dc1",
      nodeName: "server-1",
      log,
      metrics: noMetrics,
      kvValueBytesMax: 1_024,
      txnBytesMax: 4_096,
    },
    blockedEndpoints: [],
    responseHeaders: {},
    unprintableCharFilter: true,
  });
  const end = input.indexOf(10);
  // Percent-encodes non-ASCII bytes, as the HTTP server does.
  const line = Buffer.from(end < 0 ? input : input.subarray(0, end))
    .toString("latin1")
    .replace(/[^!-~ ]/g, (one) => encodeURIComponent(one));
  const [method = "", target = "/"] = line.split(" ");
  const [path = "", search = ""] = target.split(/\?(.*)/);
  const body = end < 0 ? new Uint8Array(0) : input.slice(end + 1);
  const leave = new AbortController();
  const request = {
    method,
    path,
    search,
    header: () => undefined,
    body: () => Promise.resolve(body),
    signal: leave.signal,
    remoteAddress: "127.0.0.1",
  };
  const rejected = (error: unknown): void => void (failure = toError(error));
  const onResponse = async ({ status, body: sent }: HttpResponse): Promise<void> => {
    assert(status >= 200 && status < 600, "the status is valid");
    if (typeof sent === "object" && sent !== null && Symbol.asyncIterator in sent)
      await Array.fromAsync(sent);
  };
  server.act(() => void Promise.resolve(app(request)).then(onResponse).catch(rejected));
  server.pass(20);
  return () => {
    leave.abort();
    server.pass(10);
    if (failure !== undefined) throw failure;
  };
}
