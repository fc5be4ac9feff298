/**
 * Runs one seed: operators drain and reweight the instances of a real agent, and of an agent that reverts as Consul's.
 *
 * After each step, the catalog must equal the acknowledged registrations plus the overrides. In the end it must equal
 * the owners' registrations plus the overrides, and full syncs must add nothing to the log.
 */
import { messageOf } from "../../../src/lib/errors.ts";
import { must } from "../../../src/lib/assert.ts";
import { pause } from "../../../src/lib/async/pause.ts";
import type { Rng } from "../../../src/lib/rng.ts";
import type { Rpc } from "../../../src/wire/rpc/method.ts";
import type { DeregisterRequest, RegisterRequest } from "../../../src/wire/structs/catalog.ts";
import { Violation } from "../../raft/violation.ts";
import { SimCluster } from "../cluster.ts";
import { http } from "../http.ts";
import { prepareClient, startClient } from "../registry/client.ts";
import { absent } from "../registry/history.ts";
import { FaultyLink, updateMethods } from "../registry/link.ts";
import { drawPlan, type Plan } from "../registry/plan.ts";
import { differenceOf } from "../registry/run.ts";
import { pick, verdictOf, type Counts, type RunOptions, type Verdict } from "../scenario.ts";
import { consulNode, fullSync } from "./consul-agent.ts";
import { Model, Registrations, retentionMs, type Instance } from "./model.ts";
import { paceCommits, reloadSnapshot, valuesAt } from "./servers.ts";
import { drawChange, drawOwnerCall, ownNode, recordUpdate } from "./workload.ts";

const stepCount = 120;
/** Long enough for the last expiry, the follower's lag and several full syncs. */
const settleMs = 8_000;
const hourMs = 3_600_000;

export function runOverrideSeed(seed: number, { log }: RunOptions = {}): Verdict {
  // Coordinates would add log entries. Without pauses, a write is answered in the event that commits it.
  const config = { disable_coordinates: true };
  return verdictOf(
    seed,
    new World(new SimCluster({ seed, plan: { stepMs: 0 }, replicaCount: 1, config, log })),
  );
}

class World {
  readonly #counts = {
    drains: 0,
    weights: 0,
    wholeNodes: 0,
    ends: 0,
    guarded: 0,
    outlived: 0,
    reverts: 0,
    crashes: 0,
    snapshots: 0,
    comparisons: 0,
  };
  readonly #model = new Model();
  /** The registrations as the owners made them at their agents. */
  readonly #owned = new Registrations();
  readonly #cluster: SimCluster;
  readonly #rng: Rng;
  readonly #plan: Plan;
  readonly #link: FaultyLink;
  #isOwnerCalling = false;
  #phase: "faults" | "settling" | "settled" = "faults";

  constructor(cluster: SimCluster) {
    const { rng, client } = cluster;
    this.#cluster = cluster;
    this.#rng = rng;
    this.#plan = {
      ...drawPlan(rng.fork("plan")),
      diskErrorPercent: 0,
      syncIntervalMs: 400,
      lagMs: pick(rng, [5, 300]),
    };
    this.#link = new FaultyLink(cluster, this.#plan);
    this.#link.isHealthy = true;
    const connect: FaultyLink["connect"] = (rpc, clock) => this.#link.connect(this.#observed(rpc), clock);
    client.setup = { ...client.setup, ...prepareClient(cluster, this.#plan, { connect }) };
  }

  counts(): Counts {
    return { ...this.#counts, expired: this.#model.expiredCount };
  }

  run(): void {
    const cluster = this.#cluster;
    for (const server of cluster.servers) server.start();
    cluster.pass(100);
    this.#startAgents();
    paceCommits(cluster.start(), this.#plan.diskMsMax);
    cluster.pass(2_000);
    for (let step = 0; step < stepCount; step += 1) {
      this.#step();
      cluster.pass(this.#rng.below(2 * this.#plan.pauseMsMax));
      this.#compare("after a step", this.#model.acknowledged);
    }
    this.#phase = "settling";
    cluster.pass(settleMs);
    this.#compare("in the end", this.#owned);
    this.#compare("at the follower", this.#owned, cluster.servers[1]);

    this.#phase = "settled";
    const lastIndex = (): number =>
      must(cluster.leader.core?.consensus, "the leader runs").status().lastIndex;
    const settledIndex = lastIndex();
    cluster.pass(4 * this.#plan.syncIntervalMs);
    if (lastIndex() !== settledIndex) throw new Violation("full syncs add log entries");

    this.#skip(retentionMs - hourMs);
    this.#compare("before the retention ends", this.#owned);
    this.#skip(2 * hourMs);
    this.#counts.outlived = this.#model.dropAbsent();
    this.#compare("after the retention", this.#owned);
  }

  /** Pauses all hosts, which spares days of heartbeats. */
  #skip(ms: number): void {
    for (const host of this.#cluster.hosts) host.stall(host.isServer ? ms : 2 * retentionMs);
    this.#cluster.pass(ms + 1_000);
  }

  #step(): void {
    const cluster = this.#cluster;
    const kind = this.#rng.below(60);
    if (kind < 30) cluster.spawn(() => this.#override());
    else if (kind < 42) this.#record(consulNode, drawOwnerCall(this.#rng, consulNode, this.#owned));
    else if (kind < 57) cluster.spawn(() => this.#callAgent());
    else if (kind < 59) {
      this.#record("snapshot");
      this.#counts.snapshots += 1;
      // The follower keeps the state that it built from the log.
      cluster.scheduler.runNow(() => reloadSnapshot(cluster.leader));
    } else {
      cluster.until(() => (this.#isOwnerCalling ? "an owner's call has no answer" : undefined), {
        stepMs: 1,
      });
      this.#record("crash");
      this.#counts.crashes += 1;
      cluster.client.crash(false);
      this.#startAgents();
    }
  }

  #startAgents(): void {
    startClient(this.#cluster);
    this.#cluster.spawn(() => this.#runConsulAgent());
  }

  /** Runs until the client agent's clock stops. */
  async #runConsulAgent(): Promise<void> {
    const { client, leader } = this.#cluster;
    const { clock } = must(client.life, "the agent runs");
    const rpc = this.#link.connect(this.#observed(must(leader.core, "the leader runs").rpc), clock);
    const sent = new WeakSet<Instance>();
    for (;;) {
      await fullSync(rpc, this.#owned, sent);
      await pause(
        clock,
        this.#phase === "faults" ? this.#rng.below(4 * this.#plan.pauseMsMax) : this.#plan.syncIntervalMs,
      );
    }
  }

  /** Hands catalog updates to the leader directly, so that the model learns of each in the event that commits it. */
  #observed(rpc: Rpc): Rpc {
    const cluster = this.#cluster;
    return {
      call: async (method, request, signal) => {
        if (!updateMethods.has(method.name)) return rpc.call(method, request, signal);
        const leader = must(cluster.leader.core, "the leader runs").rpc;
        const reply = await leader.call(method, request, signal).catch((error: unknown) => {
          cluster.fail(new Violation(`${method.name} fails: ${messageOf(error)}`));
          throw error;
        });
        this.#acknowledge(request as RegisterRequest | DeregisterRequest);
        return reply;
      },
    };
  }

  #acknowledge(update: RegisterRequest | DeregisterRequest): void {
    this.#record(
      `update of ${update.Node}`,
      "CheckID" in update ? update : [update.Service?.ID, update.Service?.Service, update.Service?.Weights],
    );
    recordUpdate(this.#model.acknowledged, update);
    if (this.#phase !== "settled") return;
    if (update.Node === ownNode) this.#cluster.fail(new Violation("the agent keeps sending updates"));
    else this.#counts.reverts += 1;
  }

  async #callAgent(): Promise<void> {
    if (this.#isOwnerCalling) return;
    this.#isOwnerCalling = true;
    const call = drawOwnerCall(this.#rng, ownNode, this.#owned);
    this.#record(ownNode, call);
    const { status } = await http(this.#cluster.client, `PUT /v1/agent/${call.path}`, { body: call.body });
    if (status !== 200 && status !== 404) throw new Violation(`${call.path} is answered with ${status}`);
    this.#isOwnerCalling = false;
  }

  async #override(): Promise<void> {
    const change = drawChange(this.#rng, this.#cluster.scheduler.nowMs);
    const { status, text } = await http(this.#cluster.leader, change.line);
    this.#record(change.line, status);
    const isCertain = this.#model.advance(this.#cluster.scheduler.nowMs);
    const wanted = this.#model.statusOf(change);
    if (isCertain && status !== wanted)
      throw new Violation(`${change.line} is answered with ${status} instead of ${wanted}: ${text}`);
    if (status === 409) this.#counts.guarded += 1;
    if (status !== 200) return;
    this.#model.apply(change);
    this.#counts[change.value === undefined ? "ends" : (`${change.kind}s` as const)] += 1;
    if (change.target.id === "") this.#counts.wholeNodes += 1;
  }

  #compare(when: string, registrations: Registrations, server = this.#cluster.leader): void {
    if (!this.#model.advance(this.#cluster.scheduler.nowMs) && this.#phase === "faults") return;
    this.#counts.comparisons += 1;
    const [wanted, seen] = this.#cluster.run(
      async () => [this.#model.values(registrations), await valuesAt(server)] as const,
    );
    const entity = differenceOf(seen, wanted);
    if (entity === undefined) return;
    throw new Violation(
      `${when}: ${entity} is ${seen[entity] ?? absent}, but ${wanted[entity] ?? absent} in the model`,
    );
  }

  #record(text: string, details?: unknown): void {
    this.#cluster.log(`${text} ${JSON.stringify(details) ?? ""}`);
  }
}
