/**
 * Crosses the mesh's paths with outages, under steady calls through real Envoys. The events build on each other.
 * No allowed call may fail, and a new deny must take effect within 5 s.
 *
 * Runs a sample without time limits, unless PROCONSUL_TEST_OUTAGES is `all`.
 */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "../../src/runtime/testing/until.ts";
import { runCommand } from "../../tools/harness/cluster.ts";
import { haveEnvoy } from "../../tools/harness/envoy.ts";
import { program } from "../../tools/harness/program.ts";
import {
  managementToken,
  OutageTopology,
  registrationToken,
  type Path,
  type Site,
} from "./outage-topology.ts";

const envoy = haveEnvoy();
const isFull = process.env["PROCONSUL_TEST_OUTAGES"] === "all";
const denyLimitMs = isFull ? 5_000 : Infinity;
const callIntervalMs = 200;
/** Outlasts the 15 s of Envoy's `initial_fetch_timeout`. */
const afterRestartMs = 17_000;
const timeoutMs = 400_000;

/** Reasons why a cell expects no deny. No exception permits a failed call. */
const exceptions = {
  "no leader": "intentions of both datacenters are written in the primary, which has no leader",
  "no servers": "the destination's proxy gets its intentions from the servers that are down",
};

type Exception = (world: OutageTopology, path: Path) => keyof typeof exceptions | undefined;

interface OutageEvent {
  readonly name: string;
  readonly isSampled?: boolean;
  /** Time for which the full run keeps calling after the deny. */
  readonly holdMs?: number;
  readonly apply: (world: OutageTopology) => Promise<unknown>;
  readonly except?: Exception;
}

const withoutLeader: Exception = ({ peer }, { site }) => (site === peer ? undefined : "no leader");
const withoutServers: Exception = ({ home }, { site }) => (site === home ? undefined : "no servers");

const events: readonly OutageEvent[] = [
  { name: "one of two gateways in maintenance", apply: startMaintenance },
  { name: "no local leader", apply: loseLeader, except: withoutLeader, holdMs: 8_000 },
  {
    name: "agents restart without a leader",
    apply: restartAgents,
    except: withoutLeader,
    holdMs: afterRestartMs,
  },
  { name: "the leader returns", apply: restoreLeader },
  { name: "far servers down", apply: stopFarServers, except: withoutServers, isSampled: true },
  {
    name: "agents restart without far servers",
    apply: restartAgents,
    except: withoutServers,
    holdMs: afterRestartMs,
    isSampled: true,
  },
  { name: "the stale proxy is reported", apply: checkReports, except: withoutServers, isSampled: true },
  { name: "a new Envoy starts", apply: startNewEnvoy, except: withoutServers, isSampled: true },
  { name: "the far servers return", apply: restoreFarServers },
  {
    name: "registration token deleted",
    apply: deleteToken,
    except: (world, path) => (isFull ? undefined : withoutServers(world, path)),
    isSampled: true,
  },
];

/** Covers the gateways that a proxy chooses. Callers choose an ingress or API gateway themselves. */
async function startMaintenance({ home, far, peer }: OutageTopology): Promise<void> {
  const pairs = [
    { site: home, gateway: "terminating-2", caller: "web", cluster: "legacy" },
    { site: far, gateway: "mesh-2", caller: "mesh-1", cluster: "dc2" },
    { site: peer, gateway: "mesh-2", caller: "web", cluster: "shop" },
  ];
  for (const { site, gateway, caller, cluster } of pairs) {
    const gauge = new RegExp(String.raw`^cluster\.${cluster}\..*\.membership_healthy$`, "u");
    await until(`two gateways to ${cluster}`, async () => (await home.client.counter(caller, gauge)) === 2);
    await site.client.api(`/agent/service/maintenance/${gateway}?enable=true`, {});
    await until(`one gateway to ${cluster}`, async () => (await home.client.counter(caller, gauge)) === 1);
  }
}

async function loseLeader({ home: { server, voter } }: OutageTopology): Promise<void> {
  await until("two voters", async () => {
    const configuration = await server.api("/operator/raft/configuration");
    return configuration.match(/"Voter":\s*true/gu)?.length === 2;
  });
  await voter.killAgent();
  await until("no leader", async () => !/\d/u.test(await server.api("/status/leader")));
}

async function restoreLeader({ home }: OutageTopology): Promise<void> {
  await home.join("voter");
  await until("a leader", () => home.server.api("/catalog/nodes?consistent"));
}

async function stopFarServers({ remotes }: OutageTopology): Promise<void> {
  for (const { server } of remotes) await server.killAgent();
}

async function restoreFarServers({ remotes }: OutageTopology): Promise<void> {
  await Promise.all(remotes.map(({ server }) => server.startAgent()));
  // A new leader is named before it serves.
  for (const { server } of remotes) await until("a leader", () => server.api("/catalog/nodes?consistent"));
}

/** Kills and restarts the client agents at both ends of each path. */
async function restartAgents({ home, remotes }: OutageTopology): Promise<void> {
  const restart = async (site: Site): Promise<void> => {
    await site.client.killAgent();
    await site.join("client");
  };
  await Promise.all([home, ...remotes].map(restart));
}

/** Waits out Envoy's own backoff. */
async function awaitStreams({ client }: Site): Promise<void> {
  for (const id of client.proxyIds)
    await until(
      `the stream of ${id}`,
      async () => (await client.counter(id, /^control_plane\.connected_state$/u)) === 1,
    );
}

async function checkReports({ home: { client } }: OutageTopology): Promise<void> {
  await until("the log line", () =>
    /cannot refresh a proxy's configuration.*web-proxy/u.test(client.agentLog),
  );
  expect(await client.api("/agent/metrics?format=prometheus")).toContain(
    'consul_xds_server_stale_proxy{proxy="web-proxy"} 1',
  );
  const env = { CONSUL_HTTP_ADDR: client.httpUrl, CONSUL_HTTP_TOKEN: managementToken };
  const { stdout } = await runCommand(program, ["operator", "diagnose"], env);
  expect(stdout).toMatch(/cannot refresh[^:]*web-proxy/u);
}

async function startNewEnvoy(world: OutageTopology): Promise<void> {
  const { client } = world.home;
  await world.addCaller("new");
  for (const upstream of isFull ? ["db", "legacy", "shop"] : ["db"])
    await client.until(
      () => client.call("new", upstream),
      (reply) => typeof reply !== "string",
    );
}

/** Leaves each proxy with only the token of its Envoy. */
async function deleteToken(world: OutageTopology): Promise<void> {
  const { home, far, peer, paths } = world;
  const { AccessorID } = registrationToken;
  for (const { server } of isFull ? [home, peer] : [home])
    await server.api(`/acl/token/${AccessorID}`, undefined, "DELETE");
  if (isFull)
    await until(
      "the replicated deletion",
      async () => !(await far.server.api("/acl/tokens")).includes(AccessorID),
    );
  // Ends the blocking queries that began with the token.
  for (const path of paths) await world.deny(path, "/nothing");
}

/** Returns the milliseconds from a new deny's commit to its first refused call. */
async function measureDeny(world: OutageTopology, path: Path, url: string): Promise<number> {
  await awaitStreams(path.site);
  await world.deny(path, url);
  const startMs = performance.now();
  await until(`the deny on the path "${path.name}"`, async () => {
    const reply = await path.call(url);
    return typeof reply === "string" && reply.startsWith("403");
  });
  return performance.now() - startMs;
}

async function callSteadily(path: Path, signal: AbortSignal): Promise<{ count: number; failures: string[] }> {
  const failures: string[] = [];
  let count = 0;
  for (; !signal.aborted || count < 5; count += 1) {
    const reply = await path.call("/");
    if (typeof reply === "string" || reply.id !== path.service) failures.push(JSON.stringify(reply));
    await sleep(callIntervalMs);
  }
  return { count, failures };
}

interface Cell {
  readonly path: string;
  readonly text: string;
  readonly faults: readonly string[];
}

async function runEvent(world: OutageTopology, event: OutageEvent): Promise<readonly Cell[]> {
  const ending = new AbortController();
  const url = `/${randomUUID()}`;
  const deniesMs = new Map<Path, number>();
  const cells = world.paths.map(async (path): Promise<Cell> => {
    const { count, failures } = await callSteadily(path, ending.signal);
    const denyMs = deniesMs.get(path) ?? 0;
    const deny = event.except?.(world, path) ?? `${(denyMs / 1_000).toFixed(1)} s`;
    const faults = [...new Set(failures), ...(denyMs > denyLimitMs ? ["late deny"] : [])];
    return { path: path.name, text: `${failures.length}/${count}, ${deny}`, faults };
  });
  try {
    await event.apply(world);
    await awaitStreams(world.home);
    const denied = world.paths.filter((path) => event.except?.(world, path) === undefined);
    await Promise.all(denied.map(async (path) => deniesMs.set(path, await measureDeny(world, path, url))));
    await sleep(isFull ? (event.holdMs ?? 5_000) : 0);
  } finally {
    ending.abort();
  }
  return Promise.all(cells);
}

describe.skipIf(envoy === undefined)("allowed calls succeed, and a new deny takes effect", () => {
  let world: OutageTopology;
  const table: Record<string, Record<string, string>> = {};

  beforeAll(async () => {
    world = new OutageTopology([envoy ?? ""], isFull);
    await world.start();
  }, timeoutMs);
  afterAll(async () => {
    await world[Symbol.asyncDispose]();
    if (!isFull) return;
    console.log("Each cell has failed calls/all calls, and the time until a new deny took effect.");
    console.table(table);
    for (const [name, reason] of Object.entries(exceptions)) console.log(`${name}: ${reason}`);
  }, timeoutMs);

  for (const event of events.filter(({ isSampled = false }) => isFull || isSampled))
    test(
      event.name,
      async () => {
        const cells = await runEvent(world, event);
        table[event.name] = Object.fromEntries(cells.map(({ path, text }) => [path, text]));
        expect(cells.filter(({ faults }) => faults.length > 0)).toEqual([]);
      },
      timeoutMs,
    );
});
