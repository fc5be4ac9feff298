/**
 * Runs one seed: operators drain and reweight the instances of a real agent, and of an agent that reverts as Consul's.
 *
 * After each step, the catalog must equal the acknowledged registrations plus the overrides. In the end it must equal
 * the owners' registrations plus the overrides, and full syncs must add nothing to the log.
 */
import type { Clock } from "../../../src/lib/clock.ts";
import { messageOf } from "../../../src/lib/errors.ts";
import { silentLog } from "../../../src/lib/log.ts";
import { seededRng, type Rng } from "../../../src/lib/rng.ts";
import type { Rpc } from "../../../src/wire/rpc/method.ts";
import type { DeregisterRequest, RegisterRequest } from "../../../src/wire/structs/catalog.ts";
import { Scheduler } from "../../cluster/scheduler.ts";
import { Violation } from "../../raft/checkers.ts";
import { SimDisk } from "../disk.ts";
import { absent } from "../history.ts";
import { delay, drawPlan, pick, type Plan } from "../plan.ts";
import { createProcess, type SimProcess } from "../process.ts";
import { differenceOf, type RunOptions, type Verdict } from "../run.ts";
import { consulNode, fullSync } from "./consul-agent.ts";
import { Model, Registrations, retentionMs, type Instance } from "./model.ts";
import { Servers, valuesAt } from "./servers.ts";
import { drawChange, drawOwnerCall, ownNode, recordUpdate } from "./workload.ts";

type Counts = Record<
  | "drains"
  | "weights"
  | "wholeNodes"
  | "ends"
  | "guarded"
  | "expired"
  | "outlived"
  | "reverts"
  | "crashes"
  | "snapshots"
  | "comparisons",
  number
>;

const stepCount = 120;
/** Long enough for the last expiry, the follower's lag and several full syncs. */
const settleMs = 8_000;
const hourMs = 3_600_000;
const exactClock = { rate: 1_000, offsetMs: 0 };

export function runOverrideSeed(seed: number, { log }: Pick<RunOptions, "log"> = {}): Verdict<Counts> {
  const rng = seededRng(seed);
  const plan = {
    ...drawPlan(rng.fork("plan")),
    diskErrorPercent: 0,
    syncIntervalMs: 400,
    lagMs: pick(rng, [5, 300]),
  };
  const scheduler = new Scheduler();
  const world = new World(scheduler, { rng, plan, log });
  scheduler.after(0, undefined, () => world.start());
  while (world.outcome === undefined && scheduler.nowMs < 2 * retentionMs)
    scheduler.run(2 * scheduler.nowMs + 1_000);
  const { error } = world.outcome ?? { error: new Violation("the run never ends") };
  if (error !== undefined && !(error instanceof Violation))
    throw new Error(`seed ${seed} crashed`, { cause: error });
  return { seed, plan, failure: error?.message, counts: world.counts };
}

class World {
  readonly counts: Counts = {
    drains: 0,
    weights: 0,
    wholeNodes: 0,
    ends: 0,
    guarded: 0,
    expired: 0,
    outlived: 0,
    reverts: 0,
    crashes: 0,
    snapshots: 0,
    comparisons: 0,
  };
  outcome: { readonly error?: unknown } | undefined;
  readonly #model = new Model();
  /** The registrations as the owners made them at their agents. */
  readonly #owned = new Registrations();
  readonly #life = { isOver: false, stalledUntilMs: 0 };
  readonly #scheduler: Scheduler;
  readonly #clock: Clock;
  readonly #rng: Rng;
  readonly #plan: Plan;
  readonly #log: RunOptions["log"];
  readonly #disk: SimDisk;
  readonly #servers: Servers;
  #agentsLife = { isOver: true, stalledUntilMs: 0 };
  #process!: SimProcess;
  #ownerCall: Promise<void> | undefined;
  #phase: "faults" | "settling" | "settled" = "faults";

  constructor(
    scheduler: Scheduler,
    deps: { readonly rng: Rng; readonly plan: Plan; readonly log: RunOptions["log"] },
  ) {
    this.#scheduler = scheduler;
    this.#clock = scheduler.clockOf(this.#life, exactClock);
    this.#rng = deps.rng;
    this.#plan = deps.plan;
    this.#log = deps.log;
    this.#disk = new SimDisk(deps.rng.fork("disk"), deps.plan);
    this.#servers = new Servers(this.#clock, deps.plan);
  }

  start(): void {
    this.#run().then(() => this.#end(undefined), this.#end);
  }

  readonly #end = (error: unknown): void => {
    this.outcome ??= { error };
    this.counts.expired = this.#model.expiredCount;
    this.#life.isOver = true;
    this.#agentsLife.isOver = true;
  };

  async #run(): Promise<void> {
    await this.#startAgents();
    await delay(this.#clock, 2_000);
    for (let step = 0; step < stepCount; step += 1) {
      await this.#step();
      await delay(this.#clock, this.#rng.below(2 * this.#plan.pauseMsMax));
      await this.#compare("after a step", this.#model.acknowledged);
    }
    this.#phase = "settling";
    await delay(this.#clock, settleMs);
    await this.#compare("in the end", this.#owned);
    await this.#compare("at the follower", this.#owned, this.#servers.follower);

    this.#phase = "settled";
    const { lastIndex } = this.#servers;
    await delay(this.#clock, 4 * this.#plan.syncIntervalMs);
    if (this.#servers.lastIndex !== lastIndex) throw new Violation("full syncs add log entries");

    this.#agentsLife.isOver = true;
    await delay(this.#clock, retentionMs - hourMs);
    await this.#compare("before the retention ends", this.#owned);
    await delay(this.#clock, 2 * hourMs);
    this.counts.outlived = this.#model.dropAbsent();
    await this.#compare("after the retention", this.#owned);
  }

  async #step(): Promise<void> {
    const kind = this.#rng.below(60);
    if (kind < 30) this.#override().catch(this.#end);
    else if (kind < 42) this.#record(consulNode, drawOwnerCall(this.#rng, consulNode, this.#owned));
    else if (kind < 57) this.#ownerCall ??= this.#callAgent().catch(this.#end);
    else if (kind < 59) {
      this.#record("snapshot");
      this.counts.snapshots += 1;
      this.#servers.reloadSnapshot();
    } else {
      await this.#ownerCall;
      this.#record("crash");
      this.counts.crashes += 1;
      this.#agentsLife.isOver = true;
      await this.#startAgents();
    }
  }

  async #startAgents(): Promise<void> {
    this.#agentsLife = { isOver: false, stalledUntilMs: 0 };
    const clock = this.#scheduler.clockOf(this.#agentsLife, exactClock);
    const rpc = this.#connect(clock);
    this.#process = createProcess({
      plan: this.#plan,
      config: { services: [], checks: [] },
      clock,
      log: silentLog,
      rng: this.#rng.fork(`process ${this.counts.crashes}`),
      rpc,
      updates: rpc,
      files: this.#disk.open(clock),
    });
    this.#runConsulAgent(rpc, clock).catch(this.#end);
    await this.#process.agent.start();
  }

  /** Runs until its clock stops. */
  async #runConsulAgent(rpc: Rpc, clock: Clock): Promise<void> {
    const sent = new WeakSet<Instance>();
    for (;;) {
      await fullSync(rpc, this.#owned, sent);
      await delay(
        clock,
        this.#phase === "faults" ? this.#rng.below(4 * this.#plan.pauseMsMax) : this.#plan.syncIntervalMs,
      );
    }
  }

  #connect(clock: Clock): Rpc {
    const { leader, follower } = this.#servers;
    return {
      call: async (method, request, signal) => {
        await delay(clock, this.#rng.below(this.#plan.networkMsMax));
        const server = (request as { readonly AllowStale?: boolean }).AllowStale === true ? follower : leader;
        const reply = await server.call(method, request, signal).catch((error: unknown) => {
          if (method.kind === "write") this.#end(new Violation(`${method.name} fails: ${messageOf(error)}`));
          throw error;
        });
        if (method.kind === "write") this.#acknowledge(request as RegisterRequest | DeregisterRequest);
        await delay(clock, this.#rng.below(this.#plan.networkMsMax));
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
    if (update.Node === ownNode) this.#end(new Violation("the agent keeps sending updates"));
    else this.counts.reverts += 1;
  }

  async #callAgent(): Promise<void> {
    const call = drawOwnerCall(this.#rng, ownNode, this.#owned);
    this.#record(ownNode, call);
    const status = await this.#process.send(call, "", new AbortController().signal);
    if (status !== 200 && status !== 404) throw new Violation(`${call.path} is answered with ${status}`);
    this.#ownerCall = undefined;
  }

  async #override(): Promise<void> {
    const change = drawChange(this.#rng, this.#scheduler.nowMs);
    const { status, text } = await this.#servers.send(change.line);
    this.#record(change.line, status);
    const isCertain = this.#model.advance(this.#scheduler.nowMs);
    const wanted = this.#model.statusOf(change);
    if (isCertain && status !== wanted)
      throw new Violation(`${change.line} is answered with ${status} instead of ${wanted}: ${text}`);
    if (status === 409) this.counts.guarded += 1;
    if (status !== 200) return;
    this.#model.apply(change);
    this.counts[change.value === undefined ? "ends" : (`${change.kind}s` as const)] += 1;
    if (change.target.id === "") this.counts.wholeNodes += 1;
  }

  async #compare(when: string, registrations: Registrations, server = this.#servers.leader): Promise<void> {
    if (!this.#model.advance(this.#scheduler.nowMs) && this.#phase === "faults") return;
    this.counts.comparisons += 1;
    const [wanted, seen] = [this.#model.values(registrations), await valuesAt(server)];
    const entity = differenceOf(seen, wanted);
    if (entity === undefined) return;
    throw new Violation(
      `${when}: ${entity} is ${seen[entity] ?? absent}, but ${wanted[entity] ?? absent} in the model`,
    );
  }

  #record(text: string, details?: unknown): void {
    this.#log?.(`${String(this.#scheduler.nowMs).padStart(6)} ${text} ${JSON.stringify(details) ?? ""}`);
  }
}
