/** In-process cost of one KV read, from request to response. Uses no sockets, which keeps the noise low. */
import { AclRecorder } from "../src/acl/recorder.ts";
import { RecordedAccess } from "../src/acl/recorded-access.ts";
import { createApp, type App } from "../src/http/app.ts";
import { kvRoutes } from "../src/http/kv/kv-routes.ts";
import type { HttpContext, HttpRequest } from "../src/http/types.ts";
import { silentLog } from "../src/lib/log.ts";
import { must } from "../src/lib/assert.ts";
import { noMetrics } from "../src/lib/metrics.ts";
import { AclWorld } from "../src/server/acl/testing/kit.ts";
import { kvEndpoints } from "../src/server/kv/kv.ts";
import { Server } from "../src/server/server.ts";

const requestsPerRound = 200_000;
const warmRounds = 3;

function appOf(server: Server): App {
  const context: Omit<HttpContext, "renderings" | "slicer"> = {
    rpc: server,
    datacenter: "dc1",
    nodeName: "n1",
    log: silentLog,
    metrics: noMetrics,
    kvValueBytesMax: 512 * 1024,
    txnBytesMax: 512 * 1024,
  };
  return createApp({
    routes: kvRoutes,
    context,
    blockedEndpoints: [],
    responseHeaders: {},
    unprintableCharFilter: true,
  });
}

/** Returns CPU microseconds per request for each round: without ACLs, and with a token that has `rules`. */
export async function kvPathMicros(rules: string, rounds: number): Promise<readonly [number[], number[]]> {
  const world = await AclWorld.open();
  await world.policy({ Name: "bench", Rules: rules });
  const { SecretID } = await world.token({ Policies: [{ ID: "", Name: "bench" }] });
  const { access: plain, ...open } = world.context;
  const access = new RecordedAccess(must(plain, "the world has ACLs"), new AclRecorder(world.clock));
  const apps = [new Server(open, kvEndpoints), new Server({ ...open, access }, kvEndpoints)].map(appOf);
  const request: HttpRequest = {
    method: "GET",
    path: "/v1/kv/bench/first",
    search: "",
    header: (name) => (name === "x-consul-token" ? SecretID : undefined),
    body: () => Promise.resolve(new Uint8Array()),
    signal: new AbortController().signal,
    remoteAddress: "127.0.0.1",
  };
  const micros: readonly [number[], number[]] = [[], []];
  for (let round = 0; round < rounds + warmRounds; round += 1) {
    for (const at of round % 2 === 0 ? ([0, 1] as const) : ([1, 0] as const)) {
      const app = must(apps[at], "there are two");
      const before = process.cpuUsage();
      for (let count = 0; count < requestsPerRound; count += 1) await app(request);
      const { user, system } = process.cpuUsage(before);
      if (round >= warmRounds) micros[at].push((user + system) / requestsPerRound);
    }
  }
  return micros;
}
