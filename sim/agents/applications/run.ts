/**
 * Runs one seed: applications use the HTTP API and DNS of three servers and their client agents, under all faults.
 *
 * Once the faults end, every request ends, every view reaches the final state, and all memory is released.
 */
import { seededRng } from "../../../src/lib/rng.ts";
import { convergenceProblem } from "../../cluster/convergence.ts";
import { Faults } from "../../cluster/faults.ts";
import { managementSecret } from "../../cluster/host-config.ts";
import { drawClusterPlan, healedNetwork } from "../../cluster/plan.ts";
import { SimCluster } from "../cluster.ts";
import { dig } from "../dns.ts";
import { pick, sumCounts, verdictOf, type Counts, type RunOptions, type Verdict } from "../scenario.ts";
import { Context } from "./context.ts";
import { dnsAnswers, dnsProblem, expectedInstances, healthProblem } from "./discovery.ts";
import { Keys, watchedKey } from "./keys.ts";
import { delayReplies, deposeLeader, watchLeases } from "./leaders.ts";
import { Lists } from "./lists.ts";
import { Operator, type ListedOverride } from "./operators.ts";
import { Owner, serviceName } from "./owners.ts";
import { abandonWrite, creations, largeValue, readBurst, writeBurst } from "./pressure.ts";
import { Subscriber } from "./subscriber.ts";

/** `rpc_client_timeout`, and a retry after it. */
const requestMsMax = 90_000;
/** The longest time between two full syncs, on a slow clock. */
const syncMsMax = 150_000;
/** Shorter than the retry of a failed sync, so that no full sync hides a lost change. */
const calmMsMax = 5_000;

export function runApplicationSeed(seed: number, { log }: RunOptions = {}): Verdict {
  const rng = seededRng(seed).fork("applications");
  const drawn = drawClusterPlan(seed, rng);
  const plan = {
    ...drawn,
    serverCount: 3,
    agentCount: pick(rng, [1, 1, 2]),
    raftMultiplier: 1,
    durationMs: 4_000 + rng.below(4_000),
    rollMs: Math.ceil(drawn.rollMs / 2),
    leaveRate: Math.floor(drawn.leaveRate / 2),
  };
  const config = {
    dns_config: { use_cache: rng.chance(1, 3) },
    ...(plan.hasAcls && { acl: { tokens: { default: managementSecret } } }),
  };
  log?.(`plan ${JSON.stringify({ ...plan, config })}`);
  return verdictOf(seed, new World(new SimCluster({ seed, plan, config, log })));
}

class World {
  readonly #cluster: SimCluster;
  readonly #context: Context;
  readonly #faults: Faults;
  readonly #keys: Keys;
  readonly #lists: Lists;
  readonly #subscriber: Subscriber;
  /** Changes only with the aimed fault, or after the faults. */
  readonly #steady: Owner;
  readonly #changing: readonly Owner[];
  readonly #operators: Operator[] = [];
  readonly #hasLargeReads: boolean;

  constructor(cluster: SimCluster) {
    const { scheduler, network, hosts, plan, rng, log, client } = cluster;
    const context = new Context(cluster);
    this.#cluster = cluster;
    this.#context = context;
    this.#faults = new Faults({ scheduler, network, hosts, plan, log, rng: rng.fork("faults") });
    this.#keys = new Keys(context);
    this.#lists = new Lists(context);
    this.#subscriber = new Subscriber(context);
    this.#steady = new Owner(context, client, 8_001);
    this.#changing = [client, pick(rng, hosts)].map(
      (host, at) => new Owner(context, host, 8_002 + 2 * at + rng.below(2)),
    );
    this.#hasLargeReads = rng.chance(1, 3);
  }

  counts(): Counts {
    const { hosts, checkers, scheduler } = this.#cluster;
    const run = {
      leaderships: checkers.leaderCount,
      events: scheduler.eventCount,
      simulatedMs: scheduler.nowMs,
    };
    return sumCounts([run, this.#context.counts, this.#faults.counts, ...hosts.map(({ waits }) => waits)]);
  }

  run(): void {
    const cluster = this.#cluster;
    const { network, plan, hosts } = cluster;
    network.plan = healedNetwork(plan);
    cluster.start().run(() => this.#prepare(), "the preparation");
    network.plan = plan.network;
    this.#startApplications();
    this.#startFaults();
    cluster.pass(plan.durationMs);
    cluster.log("HEAL");
    this.#faults.heal();
    this.#context.isStopping = true;
    cluster.until(() => this.#context.openProblem(), { timeoutMs: requestMsMax });
    cluster.until(() =>
      hosts.some(({ hasLeft }) => hasLeft) ? "a host is leaving" : convergenceProblem(hosts, false),
    );
    const viewProblem = (): string | undefined => cluster.run(() => this.#viewProblem(), "a final read");
    cluster.until(viewProblem, { timeoutMs: syncMsMax, stepMs: 1_000 });
    cluster.log("CALM");
    cluster.run(() => this.#changeCalmly(), "the calm change", calmMsMax);
    cluster.pass(100);
    cluster.until(viewProblem, { timeoutMs: calmMsMax, stepMs: 500 });
    cluster.until(() => cluster.claimProblem(), { timeoutMs: requestMsMax });
  }

  async #prepare(): Promise<void> {
    const context = this.#context;
    const { client, leader, hosts, rng } = this.#cluster;
    await abandonWrite(context, pick(rng, [client, pick(rng, hosts)]), rng);
    await Promise.all([
      context.require(client, `PUT /v1/kv/${watchedKey}`, { body: "0" }),
      context.require(client, "POST /v1/query", {
        body: { Name: serviceName, Service: { Service: serviceName } },
      }),
      ...[this.#steady, ...this.#changing].map((owner) => owner.step(rng)),
    ]);
    if (this.#hasLargeReads) await context.require(leader, "PUT /v1/kv/large", { body: largeValue });
  }

  /** Ends each override's history with an acknowledged change. Then empties the service, or changes one instance. */
  async #changeCalmly(): Promise<void> {
    const { hosts, rng } = this.#cluster;
    const owners = [this.#steady, ...this.#changing];
    await Promise.all([
      ...this.#operators.map((operator) => operator.conclude(pick(rng, hosts))),
      this.#lists.changeTree(pick(rng, hosts), rng),
      this.#keys.write(pick(rng, hosts)),
    ]);
    const registered = owners.filter(({ registration }) => registration !== undefined);
    if (registered.length === 0 || rng.chance(1, 2)) await pick(rng, owners).step(rng);
    else await Promise.all(registered.map((owner) => owner.deregister()));
  }

  #startApplications(): void {
    const [cluster, context] = [this.#cluster, this.#context];
    const { hosts, client } = cluster;
    this.#keys.start();
    this.#lists.start();
    cluster.spawn(() => this.#subscriber.follow());
    for (const owner of this.#changing) {
      const operator = new Operator(context, owner, pick(cluster.rng, ["drain", "weight"]));
      this.#operators.push(operator);
      context.repeat(`the owner of ${owner.id}`, 2_500, (rng) =>
        this.#steady.registration === undefined && rng.chance(2, 3) ? owner.deregister() : owner.step(rng),
      );
      context.repeat(`the operator of ${owner.id}`, 4_000, (rng) =>
        operator.change(pick(rng, hosts), pick(rng, ["PUT", "PUT", "DELETE"])),
      );
    }
    // Fills the caches, which must not outlast a change.
    context.repeat("a resolver", 800, async (rng) => {
      const host = pick(rng, [client, pick(rng, hosts)]);
      const [question] = pick(rng, dnsAnswers(host, []).slice(0, pick(rng, [1, 1, Infinity])));
      if (rng.chance(1, 6)) await context.send(client, `GET /v1/health/service/${serviceName}?cached`);
      else await dig(cluster, host, question);
    });
    context.repeat("a busy application", 5_000, (rng) => {
      const host = pick(rng, [client, pick(rng, hosts)]);
      return Promise.all([
        this.#hasLargeReads ? readBurst(context, host, rng) : writeBurst(context, host),
        ...creations(rng).map(([line, body]) => context.send(host, line, { body })),
      ]);
    });
  }

  #startFaults(): void {
    const [cluster, context] = [this.#cluster, this.#context];
    const operator = new Operator(context, this.#steady, "drain");
    this.#operators.push(operator);
    this.#faults.start();
    cluster.spawn(() => watchLeases(context));
    const aimed = pick(cluster.rng, [
      () => deposeLeader(context, { faults: this.#faults, keys: this.#keys, operator }),
      () => delayReplies(context),
      // The other owners follow, so that the service becomes empty under faults.
      () => context.track("the removal of the steady instance", this.#steady.deregister()),
    ]);
    cluster.spawn(() => cluster.sleep(cluster.rng.below(1_000)).then(aimed));
  }

  async #viewProblem(): Promise<string | undefined> {
    const context = this.#context;
    const { client, hosts } = this.#cluster;
    const [listed, key] = await Promise.all([
      context.send(client, "GET /v1/overrides?consistent"),
      this.#keys.read(client, "&consistent"),
    ]);
    if (listed.status !== 200 || key.status !== 200) return `reads fail: ${listed.text} ${key.text}`;
    const overrides = JSON.parse(listed.text) as ListedOverride[];
    for (const operator of this.#operators) operator.judge(overrides);
    const instances = expectedInstances([this.#steady, ...this.#changing], overrides);
    let problem = this.#keys.watchProblem(key.index) ?? this.#subscriber.problem(key.text, instances);
    problem ??= await this.#lists.problem(instances);
    for (const host of hosts)
      problem ??=
        (await healthProblem(context, host, instances)) ?? (await dnsProblem(context, host, instances));
    if (problem !== undefined) this.#cluster.log(`WAIT ${problem}`);
    else if (instances.length === 0) context.count("emptyServices");
    return problem;
  }
}
