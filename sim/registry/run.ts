/**
 * Runs one seed: an agent under overlapping calls, reloads, crashes, disk errors, lagging servers and late updates.
 *
 * The last acknowledged call must win: in memory at each answer, in the catalog at its own answer, and after each
 * restart. In the end the faults stop, and memory, catalog and disk must agree. See docs/internals/registry.md.
 */
import type { Agent } from "../../src/agent/agent.ts";
import type { AgentReload } from "../../src/agent/settings.ts";
import { UpdateSequencer } from "../../src/agent/update-sequencer.ts";
import { silentLog, type Log } from "../../src/lib/log.ts";
import { seededRng, type Rng } from "../../src/lib/rng.ts";
import type { Rpc } from "../../src/wire/rpc/method.ts";
import { Scheduler } from "../cluster/scheduler.ts";
import { Violation } from "../raft/checkers.ts";
import { SimDisk } from "./disk.ts";
import { absent, History, settle, type Values, type Write } from "./history.ts";
import { drawPlan, lateMsMax, losesSyncs, pick, type Plan } from "./plan.ts";
import { createProcess, slowToken, type SimProcess } from "./process.ts";
import { SimServers } from "./servers.ts";
import {
  drawCall,
  drawReload,
  removalOf,
  serviceIds,
  sharedId,
  ttlId,
  ttlStatus,
  valuesOf,
} from "./workload.ts";

export interface RunOptions {
  readonly log?: (line: string) => void;
  /** Wraps each agent's RPC client. */
  readonly rpc?: (rpc: Rpc, agent: () => Agent) => Rpc;
}

export type Counts = Record<
  "acknowledged" | "hungUp" | "reloads" | "restarts" | "diskErrors" | "staleReads" | "lateUpdates",
  number
>;

export interface Verdict<C = Counts> {
  readonly seed: number;
  readonly plan: Plan;
  readonly failure: string | undefined;
  readonly counts: Readonly<C>;
}

/** Long enough for in-flight calls and one disk retry. */
const drainMs = 7_000;
/** Long enough for the reaper and its disk writes. */
const reapMs = 1_000;
/** Long enough for the retry of a failed sync. */
const syncRetryMs = 32_000;

export function runRegistrySeed(seed: number, options: RunOptions = {}): Verdict {
  const rng = seededRng(seed);
  const plan = drawPlan(rng.fork("plan"));
  const world = new World(rng, plan, options);
  try {
    world.run();
    return { seed, plan, failure: undefined, counts: world.counts() };
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    return { seed, plan, failure: error.message, counts: world.counts() };
  }
}

class World {
  readonly #scheduler = new Scheduler();
  readonly #history = new History({ [ttlStatus]: "critical" });
  readonly #counts = { acknowledged: 0, hungUp: 0, reloads: 0, restarts: 0 };
  readonly #rng: Rng;
  readonly #plan: Plan;
  readonly #options: RunOptions;
  readonly #disk: SimDisk;
  readonly #servers: SimServers;
  #config: AgentReload = { services: [], checks: [] };
  #life = { isOver: false, stalledUntilMs: 0 };
  #process!: SimProcess;
  /** True once the first sync of this process has ended. */
  #hasSynced = false;
  #callCount = 0;
  #openCount = 0;
  /** An asynchronous failure, rethrown by the main loop. */
  #failure: { readonly error: unknown } | undefined;

  constructor(rng: Rng, plan: Plan, options: RunOptions) {
    this.#rng = rng;
    this.#plan = plan;
    this.#options = options;
    this.#disk = new SimDisk(rng.fork("disk"), plan);
    this.#servers = new SimServers(this.#scheduler, rng.fork("servers"), plan);
  }

  counts(): Counts {
    const { staleReadCount: staleReads, lateCount: lateUpdates } = this.#servers;
    return { ...this.#counts, diskErrors: this.#disk.errorCount, staleReads, lateUpdates };
  }

  run(): void {
    const rng = this.#rng;
    const plan = this.#plan;
    this.#boot();
    for (let step = 0; step < plan.callCount; step += 1) {
      const kind = rng.below(40);
      this.#act(() => (kind < 4 ? this.#reload() : kind < 5 ? this.#stickyDeregister() : this.#call()));
      this.#pass(rng.below(plan.pauseMsMax));
      if (rng.chance(plan.restartPercent, 100)) this.#restart({ isGraceful: rng.chance(1, 4) });
    }
    this.#disk.isHealthy = true;
    this.#servers.isHealthy = true;
    this.#passUntil(drainMs, () => this.#openCount === 0);
    if (this.#openCount > 0) throw new Violation(`${this.#openCount} calls are never answered`);
    this.#pass(plan.diskErrorPercent > 0 ? drainMs : Math.max(reapMs, lateMsMax));
    const isSynced = (): boolean => differenceOf(this.#catalog(), this.#memory()) === undefined;
    this.#passUntil(losesSyncs(plan) ? syncRetryMs : drainMs, isSynced);
    const memory = this.#memory();
    assertSame("in the catalog in the end", this.#catalog(), memory);
    const hasShared = this.#config.services.some(({ Name }) => Name === sharedId);
    this.#restart({ isGraceful: false });
    // The configuration takes precedence at startup.
    const configured = hasShared ? { [`service ${sharedId}`]: this.#config.nodeMeta?.["version"] ?? "" } : {};
    assertSame("after the last restart", this.#memory(), { ...memory, ...configured });
  }

  /** Runs an action as an event, so that its microtasks finish before the next event. */
  #act(action: () => Promise<void>): void {
    this.#scheduler.after(0, undefined, () => {
      action().catch((error: unknown) => (this.#failure ??= { error }));
    });
  }

  #pass(ms: number): void {
    this.#scheduler.run(this.#scheduler.nowMs + ms);
    if (this.#failure !== undefined) throw this.#failure.error;
    if (this.#servers.overwrite !== undefined) throw new Violation(this.#servers.overwrite);
  }

  #passUntil(maxMs: number, isDone: () => boolean, stepMs = 50): void {
    const deadlineMs = this.#scheduler.nowMs + maxMs;
    while (!isDone() && this.#scheduler.nowMs < deadlineMs) this.#pass(stepMs);
  }

  /** Advances time just until the action completes. */
  #finish(what: string, action: () => Promise<void>): void {
    const progress = { isDone: false };
    this.#act(() => action().then(() => void (progress.isDone = true)));
    this.#passUntil(drainMs, () => progress.isDone, 1);
    if (!progress.isDone) throw new Violation(`the ${what} never ends`);
  }

  #record(text: string): void {
    this.#options.log?.(`${String(this.#scheduler.nowMs).padStart(6)} ${text}`);
  }

  #boot(): void {
    this.#life = { isOver: false, stalledUntilMs: 0 };
    this.#openCount = 0;
    const clock = this.#scheduler.clockOf(this.#life, { rate: 1_000, offsetMs: 0 });
    const direct = this.#servers.connect(clock);
    const log: Log = {
      ...silentLog,
      info: (message, fields) => {
        if (message.includes("critical for too long"))
          this.#mayBeRemoved("the reaper", String(fields?.["service"]));
      },
    };
    const rpc = this.#options.rpc?.(direct, () => this.#process.agent) ?? direct;
    this.#process = createProcess({
      plan: this.#plan,
      config: this.#config,
      clock,
      log,
      rng: this.#rng.fork(`process ${this.#counts.restarts}`),
      rpc,
      updates: this.#openSequencer(rpc),
      files: this.#disk.open(clock),
    });
    const configured = this.#config.services.map(
      ({ Name, Tags }) => [`service ${Name}`, Tags?.[0] ?? ""] as const,
    );
    this.#history.begin("the start", Object.fromEntries(configured));
    const { agent } = this.#process;
    this.#finish("start", () => agent.start());
    this.#hasSynced = false;
    this.#act(() => agent.synced().then(() => void (this.#hasSynced ||= agent === this.#process.agent)));
  }

  #openSequencer(rpc: Rpc): Rpc {
    const uuid = (): string => String(this.#counts.restarts).padStart(36, "0");
    const deps = { rpc, uuid, log: silentLog, file: this.#disk.sequenceFile, isSupported: () => true };
    let opened = rpc;
    this.#finish("start", async () => void (opened = await UpdateSequencer.open(deps)));
    return opened;
  }

  #restart({ isGraceful }: { readonly isGraceful: boolean }): void {
    this.#record(isGraceful ? "shutdown" : "crash");
    this.#counts.restarts += 1;
    if (isGraceful) this.#finish("shutdown", () => this.#process.agent.stop());
    this.#life.isOver = true;
    this.#pass(this.#plan.networkMsMax);
    this.#boot();
    const memory = this.#memory();
    // A status does not outlive its check.
    if (memory[ttlStatus] === undefined)
      settle(this.#history.begin("the start", { [ttlStatus]: "critical" }), "acknowledged");
    this.#verify("after a restart", memory);
    for (const id of serviceIds) {
      if (memory[`service ${id}`] !== undefined && memory[`check service:${id}`] === undefined) {
        throw new Violation(`after a restart: service ${id} has lost its check`);
      }
    }
  }

  async #call(): Promise<void> {
    const rng = this.#rng;
    const call = drawCall(rng, this.#plan);
    const token = pick(rng, ["", "", slowToken]);
    const label = this.#label(`${call.path} ${JSON.stringify(call.writes)} ${token}`);
    const meanwhile = this.#history.begin(label, call.meanwhile ?? {});
    const writes = this.#history.begin(label, call.writes);
    const ifFound = this.#history.begin(label, call.ifFound ?? {});
    this.#history.begin(label, call.mayWrite ?? {});
    // A TTL update does not wait for the sync that follows a start or a registration.
    const isAhead = !this.#hasSynced || this.#history.isOpen(`check ${ttlId}`);
    const isInCatalog = !losesSyncs(this.#plan) && !(isAhead && ttlStatus in call.writes);
    const hangUp = new AbortController();
    if (rng.chance(1, 10)) this.#scheduler.after(rng.below(20), undefined, () => hangUp.abort());
    const status = await this.#awaitResponse(label, this.#process.send(call, token, hangUp.signal));
    if (hangUp.signal.aborted) this.#counts.hungUp += 1;
    if (hangUp.signal.aborted || status === undefined || (status === 500 && this.#plan.diskErrorPercent > 0))
      return;
    if (status !== 200 && status !== 404) throw new Violation(`${label} is answered with ${status}`);
    this.#counts.acknowledged += 1;
    settle(meanwhile, "refused");
    settle(ifFound, status === 200 ? "acknowledged" : "refused");
    settle(writes, status === 200 || call.isRemoval === true ? "acknowledged" : "refused");
    this.#verify(`in memory after ${label}`, this.#memory());
    if (status === 200 && isInCatalog) this.#verifyCatalog(label, [...writes, ...ifFound]);
  }

  async #reload(): Promise<void> {
    const { config, ...effects } = drawReload(this.#rng);
    const label = this.#label(`reload ${JSON.stringify(effects.writes)}`);
    const writes = this.#history.begin(label, effects.writes);
    this.#history.begin(label, effects.mayWrite ?? {});
    this.#config = config;
    this.#counts.reloads += 1;
    const reloading = this.#process.agent.reload(config).then(
      () => 200,
      () => 500,
    );
    const status = await this.#awaitResponse(label, reloading);
    if (status === 500 && this.#plan.diskErrorPercent === 0) throw new Violation(`${label} fails`);
    if (status !== 200) return;
    settle(writes, "acknowledged");
    this.#verify(`in memory after ${label}`, this.#memory());
  }

  async #stickyDeregister(): Promise<void> {
    const id = pick(this.#rng, serviceIds);
    this.#mayBeRemoved("an event", id);
    const gone = { Node: "n1", ServiceID: id, CheckID: "" };
    await this.#process.agent.requestDeregister(gone, { datacenter: "dc1", token: "" });
  }

  #mayBeRemoved(by: string, id: string): void {
    const { writes, ifFound, mayWrite } = removalOf(id);
    this.#history.begin(this.#label(`${by} removes ${id}`), { ...writes, ...ifFound, ...mayWrite });
  }

  /** Numbers a call and logs it. */
  #label(text: string): string {
    this.#callCount += 1;
    this.#record(`call ${this.#callCount}: ${text}`);
    return `call ${this.#callCount}`;
  }

  /** Resolves with `undefined` if the process began to stop meanwhile, which closes its connections. */
  async #awaitResponse(label: string, response: Promise<number>): Promise<number | undefined> {
    const { restarts } = this.#counts;
    this.#openCount += 1;
    const status = await response;
    if (restarts !== this.#counts.restarts) return undefined;
    this.#openCount -= 1;
    this.#record(`${label}: ${status}`);
    return status;
  }

  #verify(where: string, seen: Values): void {
    this.#history.judge(
      where,
      seen,
      this.#history.entities().filter((entity) => isVerifiable(entity, seen)),
    );
  }

  /** Checks only entities that no later call has written, since the sync may skip a superseded value. */
  #verifyCatalog(label: string, writes: readonly Write[]): void {
    const seen = this.#catalog();
    const entities = writes.filter((write) => this.#history.isLast(write)).map(({ entity }) => entity);
    this.#history.judge(
      `in the catalog after ${label}`,
      seen,
      entities.filter((entity) => isVerifiable(entity, seen)),
    );
  }

  #memory(): Values {
    const { state, nodeMeta } = this.#process.agent;
    return valuesOf(state.allServices(), state.allChecks(), nodeMeta);
  }

  #catalog(): Values {
    const { services, checks, node } = this.#servers.leader;
    return valuesOf(services.values(), checks.values(), node?.Meta);
  }
}

/** A TTL status is checked only if its check exists. */
function isVerifiable(entity: string, seen: Values): boolean {
  return entity !== ttlStatus || seen[ttlStatus] !== undefined;
}

/** Returns an entity whose values differ. */
export function differenceOf(seen: Values, wanted: Values): string | undefined {
  return Object.keys({ ...seen, ...wanted }).find((entity) => seen[entity] !== wanted[entity]);
}

function assertSame(where: string, seen: Values, wanted: Values): void {
  const entity = differenceOf(seen, wanted);
  if (entity === undefined) return;
  throw new Violation(
    `${where}: ${entity} is ${seen[entity] ?? absent}, but ${wanted[entity] ?? absent} in memory`,
  );
}
