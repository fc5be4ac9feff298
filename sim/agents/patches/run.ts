/**
 * Runs one seed: readers follow long lists through client agents, followers and a second datacenter, while rows and
 * permissions change under all faults. Each patched reply equals the full one, and all bases are released at the end.
 */
import { must } from "../../../src/lib/assert.ts";
import { seededRng } from "../../../src/lib/rng.ts";
import type { Consensus } from "../../../src/ports/consensus.ts";
import { leaderOf } from "../../cluster/convergence.ts";
import { Faults } from "../../cluster/faults.ts";
import { managementSecret } from "../../cluster/host-config.ts";
import { drawClusterPlan, healedNetwork } from "../../cluster/plan.ts";
import { Context } from "../applications/context.ts";
import { SimCluster } from "../cluster.ts";
import { pick, sumCounts, verdictOf, type Counts, type RunOptions, type Verdict } from "../scenario.ts";
import { checkMethods, checkQuietMinutes } from "./calm.ts";
import { Data } from "./data.ts";
import { Oracle } from "./oracle.ts";
import { routes, startReaders, type Route } from "./readers.ts";
import { checkResponses } from "./responses.ts";

const datacenters = ["dc1", "dc1", "dc1", "dc2"];
/** One in this many seeds starts with the calm checks. */
const calmEvery = 8;
/** Servers store coordinates in batches. */
const coordinateMs = 6_000;
/** A blocking query of a vanished caller ends within eleven minutes. */
const releaseMsMax = 720_000;

export function runPatchSeed(seed: number, { log }: RunOptions = {}): Verdict {
  const rng = seededRng(seed).fork("patches");
  const isCalm = seed % calmEvery === 0;
  const drawn = drawClusterPlan(seed, rng);
  const plan = {
    ...drawn,
    datacenters,
    serverCount: datacenters.length,
    agentCount: 2,
    hasAcls: true,
    raftMultiplier: 1,
    durationMs: 5_000 + rng.below(3_000),
    leaveRate: 0,
    disk: isCalm ? { ...drawn.disk, slowSyncRate: 0 } : drawn.disk,
    memoryLimitBytes: (isCalm ? 256 : pick(rng, [4, 8, 16, 64])) * 1024 * 1024,
  };
  const dns = { allow_stale: !isCalm && rng.chance(1, 2) };
  const config = {
    primary_datacenter: "dc1",
    acl: { tokens: { replication: managementSecret } },
    dns_config: dns,
  };
  log?.(`plan ${JSON.stringify({ ...plan, config })}`);
  const cluster = new SimCluster({ seed, plan, config, log });
  for (const server of cluster.servers)
    server.setup = { config: { ...config, retry_join_wan: ["10.0.0.1"] } };
  cluster.client.setup = {
    config: { ...config, dns_config: { ...dns, use_cache: !isCalm && rng.chance(1, 3) } },
  };
  return verdictOf(seed, new World(cluster, isCalm));
}

class World {
  readonly #cluster: SimCluster;
  readonly #context: Context;
  readonly #faults: Faults;
  readonly #data: Data;
  readonly #followed: readonly Route[];
  readonly #isCalm: boolean;

  constructor(cluster: SimCluster, isCalm: boolean) {
    const { scheduler, network, hosts, plan, rng, log } = cluster;
    this.#cluster = cluster;
    this.#context = new Context(cluster);
    this.#faults = new Faults({ scheduler, network, hosts, plan, log, rng: rng.fork("faults") });
    const all = Object.values(routes);
    this.#followed = [...all.slice(0, 1), pick(rng, all), pick(rng, all)];
    this.#data = new Data(
      this.#context,
      (isCalm ? all : this.#followed).map(([path]) => path),
    );
    this.#isCalm = isCalm;
  }

  counts(): Counts {
    return sumCounts([
      { rereads: 0, simulatedMs: this.#cluster.scheduler.nowMs },
      this.#context.counts,
      this.#faults.counts,
    ]);
  }

  run(): void {
    const [cluster, context, data] = [this.#cluster, this.#context, this.#data];
    const { network, plan, client, servers } = cluster;
    const oracle = new Oracle(context);
    using _hooks = oracle.install();
    network.plan = healedNetwork(plan);
    cluster.start().run(() => data.create(must(servers[0], "dc1 has a server")), "the preparation");
    cluster.pass(coordinateMs);
    if (this.#isCalm) {
      cluster.run(() => checkMethods({ context, oracle, data }));
      cluster.run(() => checkQuietMinutes({ context, oracle, data }), "the calm change");
      cluster.run(() => checkResponses(context, data), "the responses");
    }
    network.plan = plan.network;
    oracle.damagesPatches = true;
    startReaders(context, this.#followed);
    this.#startWriters();
    this.#faults.start();
    cluster.pass(plan.durationMs);
    cluster.log("HEAL");
    this.#faults.heal();
    cluster.pass(1_500);
    context.isStopping = true;
    cluster.until(() => context.openProblem());
    // Its cache would follow the lists for days.
    client.crash(false);
    cluster.until(() => oracle.baseProblem() ?? cluster.claimProblem(), {
      timeoutMs: releaseMsMax,
      stepMs: 1_000,
    });
  }

  #startWriters(): void {
    const [cluster, context, data] = [this.#cluster, this.#context, this.#data];
    const { rng, plan } = cluster;
    const hosts = cluster.hosts.filter(({ index }) => datacenters[index] !== "dc2");
    for (const name of ["a writer", "another writer"])
      context.repeat(name, 1_200, (own) => data.change(pick(own, hosts)));
    context.repeat("an administrator", 2_500, (own) => data.changePermissions(pick(own, hosts)));
    const aimed = pick(rng, [
      () => this.#restore(),
      () => context.track("the shrinking", data.shrinkAndGrow(pick(rng, hosts))),
    ]);
    cluster.spawn(() => cluster.sleep(rng.below(plan.durationMs - 3_000)).then(aimed));
  }

  /** Calls the consensus layer, since the HTTP route needs the real machine. Never ends if the leader crashes. */
  async #restore(): Promise<void> {
    const cluster = this.#cluster;
    const consensus = (): Consensus | undefined => leaderOf(cluster.servers.slice(0, -1))?.core?.consensus;
    const snapshot = await consensus()
      ?.snapshot()
      .catch(() => undefined);
    if (snapshot === undefined) return;
    await cluster.sleep(2_000);
    await consensus()
      ?.restore(snapshot.state)
      .then(
        () => this.#context.count("restores"),
        () => undefined,
      );
  }
}
