/** Checks that the writes of every kind of object are linearizable, on whole simulated agents. */
import { must } from "../../../src/lib/assert.ts";
import type { AnyEndpoint, CaService, Endpoint } from "../../../src/server/context.ts";
import { intentionApply } from "../../../src/server/mesh/config/intention-apply.ts";
import { intentionEndpoints } from "../../../src/server/mesh/config/intention.ts";
import { intentionGet } from "../../../src/wire/rpc/intention-methods.ts";
import { managementSecret } from "../../cluster/host-config.ts";
import { leaderOf } from "../../cluster/convergence.ts";
import { correctionWorldOf } from "../../cluster/writes/corrections.ts";
import { defaultTiming } from "../../cluster/plan.ts";
import type { SimHost } from "../../cluster/host.ts";
import { countResults, ObjectClients } from "../../histories/objects/clients.ts";
import {
  earlyElectionFaults,
  faults,
  runRound,
  type FaultName,
  type FaultWorld,
} from "../../histories/objects/faults.ts";
import { kinds } from "../../histories/objects/kinds.ts";
import { ShortOutages } from "../../histories/short-outages.ts";
import { Violation } from "../../raft/violation.ts";
import { SimCluster } from "../cluster.ts";
import { http } from "../http.ts";
import { patched, pick, verdictOf, type RunOptions, type Verdict } from "../scenario.ts";
import { seededRng } from "../../../src/lib/rng.ts";

const pauseMsMax = 600_000;

interface ObjectOptions extends RunOptions {
  /** By default, the seed selects one. */
  readonly fault?: FaultName;
  readonly roundCount?: number;
}

export function runObjectSeed(seed: number, { log, fault, roundCount = 3 }: ObjectOptions = {}): Verdict {
  const rng = seededRng(seed).fork("objects");
  const names = Object.keys(faults) as FaultName[];
  const chosen = fault ?? must(names[seed % names.length], "there are faults");
  const network = {
    delayMs: pick(rng, [1, 2, 5]),
    longDelayMs: 0,
    longDelayRate: 0,
    lossRate: 0,
    copyRate: 0,
  };
  const disk = { syncMs: pick(rng, [1, 3, 10]), slowSyncRate: 0, lies: false, servesDamage: false };
  const needsDefault = chosen.startsWith("pauses-") || earlyElectionFaults.includes(chosen);
  const raftMultiplier = pick(rng, needsDefault ? [defaultTiming] : [1, defaultTiming]);
  const cluster = new SimCluster({
    seed,
    log,
    plan: { serverCount: 3, hasAcls: true, stepMs: 0, network, disk, raftMultiplier },
    config: { autopilot: { cleanup_dead_servers: false } },
  });
  cluster.network.hasTcpBackoff = chosen === "outages-of-leader" && rng.chance(3, 4);
  const world = worldOf(cluster);
  const clients = new ObjectClients(world, kinds);
  using _writes = withoutCa(intentionApply);
  using _reads = withoutCa(
    must(
      intentionEndpoints.find(({ method }) => method === intentionGet),
      "it is served",
    ),
  );
  let counts = {};

  const run = (): void => {
    cluster.start().run(() => clients.setUp());
    for (let round = 0; round < roundCount; round += 1) {
      cluster.run(() => runRound(world, clients, chosen));
      cluster.start();
    }
    const anomalies = clients.anomalies();
    counts = countResults(clients, anomalies);
    for (const [text, count] of clients.failures) log?.(`no outcome, ${count} times: ${text}`);
    const first = anomalies.find(({ name }) => name === "stale answer") ?? anomalies[0];
    if (first !== undefined) {
      const found = new Set(anomalies.map(({ name, history }) => `${name} (${history.kind})`));
      throw new Violation(`${chosen}: ${[...found].join(", ")}\n${first.excerpt}`);
    }

    const [problem = world.outages.findCoverageGap()] = cluster.run(() => world.outages.corrections.judge(0));
    counts = { ...counts, ...world.outages.counts };
    if (problem !== undefined) throw new Violation(`${chosen}: ${problem}`);
    // After a single short outage, the deposed leader returns these writes too.
    const { lateCount } = world.outages.corrections;
    if (lateCount > 0)
      throw new Violation(`${chosen}: a late arrival has undone its correction, ${lateCount} times`);
  };
  return verdictOf(seed, { run, counts: () => counts });
}

/** Simulated servers have no CA. An endpoint of intentions only tests for one, to see that the mesh is enabled. */
function withoutCa(endpoint: AnyEndpoint): Disposable {
  const authority = {} as CaService;
  return patched(
    endpoint as unknown as Endpoint<unknown, unknown>,
    "handle",
    (handle) => (server, request, caller) => handle({ ...server, authority }, request, caller),
  );
}

function worldOf(cluster: SimCluster): FaultWorld {
  const host = (at: number): SimHost => must(cluster.hosts[at], "the agent exists");
  const headers = { "x-consul-token": managementSecret };
  const until = async (holds: () => boolean): Promise<void> => {
    while (!holds()) await cluster.sleep(1);
  };
  const faulting = {
    pause: (server: number) => host(server).stall(pauseMsMax),
    resume: (server: number) => host(server).stall(0),
    cut: (from: number, to: number) => cluster.network.cut(host(from).address, host(to).address),
    heal: () => cluster.network.heal(),
  };
  const logs = new EventTarget();
  for (const one of cluster.servers)
    one.setup = {
      ...one.setup,
      onLog: ({ message }) => logs.dispatchEvent(new Event(`${one.index} ${message}`)),
    };

  let eventCount = 0;
  return {
    ...faulting,
    outages: new ShortOutages({ ...correctionWorldOf(cluster), ...faulting }),
    logs: (server, text) =>
      new Promise((resolve) => logs.addEventListener(`${server} ${text}`, () => resolve(), { once: true })),
    agentCount: cluster.hosts.length,
    rng: cluster.rng.fork("clients"),
    // The fraction keeps the order of the events within a millisecond.
    nowUs: () => cluster.scheduler.nowMs * 1000 + (eventCount += 1) / 1e6,
    sleep: (ms) => cluster.sleep(ms),
    send: (agent, line, body) => http(host(agent), line, { body, headers }),
    leaderAmong: async (servers) => {
      await until(() => leaderOf(servers.map(host)) !== undefined);
      return must(leaderOf(servers.map(host)), "it has just been found").index;
    },
    idOf: (server) => host(server).id,
    save: async (server) => {
      const parts: Uint8Array[] = [];
      await http(host(server), "GET /v1/snapshot", {
        headers,
        read: (part) => void parts.push(Buffer.from(part)),
      });
      return async () => {
        const { status, text } = await http(host(server), "PUT /v1/snapshot", {
          headers,
          body: Buffer.concat(parts),
        });
        if (status !== 200) throw new Error(`the restore has failed: ${text}`);
      };
    },
    stop: async (server, how) => {
      if (how === "kill") host(server).crash(false);
      else host(server).stop();
      await until(() => !host(server).isUp);
    },
    start: async (server) => host(server).start(),
  };
}
