/** One host of a simulated cluster: its disk, its clock and its successive agent processes. */
import { AgentTokens } from "../../src/agent/access/tokens.ts";
import type { StateMachine } from "../../src/ports/consensus.ts";
import type { Clock } from "../../src/lib/clock.ts";
import type { OpenMirrorSource } from "../../src/ports/mirror-source.ts";
import type { Log, LogFields, LogLevel } from "../../src/lib/log.ts";
import type { MemberPool } from "../../src/ports/members.ts";
import { noMetrics } from "../../src/lib/metrics.ts";
import type { Rng } from "../../src/lib/rng.ts";
import type { AgentCore } from "../../src/main/agent-core.ts";
import { RepeatedReads } from "./repeated-reads.ts";
import { startClientCore } from "../../src/main/client/client-core.ts";
import { startServerCore } from "../../src/main/server/server-core.ts";
import type { Rules } from "../../src/raft/core/rules.ts";
import type { StateStore } from "../../src/state/store/store.ts";
import { Violation } from "../raft/checkers.ts";
import { SimDisk } from "./disk.ts";
import { managementSecret, simConfig } from "./host-config.ts";
import type { SimNetwork } from "./network.ts";
import type { ClusterPlan } from "./plan.ts";
import type { ProcessLifetime, Scheduler } from "./scheduler.ts";
import { WallClock } from "./wall-clock.ts";
import { checkPauses, pauseMs } from "./pauses/check.ts";

const version = "1.16.4";
const joinRetryMs = 1_000;

/** The simulation's services and hooks for a host. */
export interface HostWorld {
  readonly scheduler: Scheduler;
  readonly network: SimNetwork;
  readonly plan: ClusterPlan;
  readonly rng: Rng;
  /** Addresses to join through. */
  readonly joinAddresses: readonly string[];
  readonly log: (line: string) => void;
  readonly isLogged: boolean;
  /** No Byzantine peers: rejecting a message as invalid indicates a bug. */
  readonly peersAreCorrect: boolean;
  readonly raftRules: Rules | undefined;
  watch(host: SimHost, machine: StateMachine, store: StateStore): StateMachine;
  pool(host: SimHost, pool: MemberPool): MemberPool;
  leadership(host: SimHost, leading: boolean, term: number): void;
  failed(host: SimHost, error: unknown): void;
  mirrorSources?(host: SimHost, clock: Clock): OpenMirrorSource;
}

/** One process lifetime. */
class Process implements ProcessLifetime {
  readonly address: string;
  isOver = false;
  stalledUntilMs = 0;
  core: AgentCore | undefined;
  store: StateStore | undefined;
  reads: RepeatedReads | undefined;

  constructor(address: string) {
    this.address = address;
  }
}

export class SimHost {
  readonly index: number;
  readonly name: string;
  readonly id: string;
  readonly address: string;
  readonly isServer: boolean;
  readonly disk: SimDisk;
  readonly wallClock: WallClock;
  readonly #world: HostWorld;
  readonly #rng: Rng;
  #process: Process | undefined;
  #incarnation = 0;
  /** Left gracefully, and stays down until restarted. */
  hasLeft = false;
  /** Has been the leader since the last start. */
  hasLed = false;
  /** Pauses of long commands in all its processes. */
  pauseCount = 0;

  constructor(world: HostWorld, index: number, isServer: boolean) {
    this.#world = world;
    this.index = index;
    this.isServer = isServer;
    this.name = `${isServer ? "server" : "agent"}-${index + 1}`;
    this.address = `10.0.0.${index + 1}`;
    this.id = `00000000-0000-4000-8000-${String(index + 1).padStart(12, "0")}`;
    this.#rng = world.rng.fork(`host ${index}`);
    this.wallClock = new WallClock({
      scheduler: world.scheduler,
      plan: world.plan.wallClocks,
      rng: this.#rng.fork("wall clock"),
      log: (line) => world.log(`FAULT the clock of ${this.name} ${line}`),
    });
    const never: ProcessLifetime = { isOver: false, stalledUntilMs: 0 };
    this.disk = new SimDisk({
      scheduler: world.scheduler,
      plan: world.plan.disk,
      rng: this.#rng.fork("disk"),
      clock: world.scheduler.clockOf(never, { rate: 1_000, offsetMs: 0 }),
    });
  }

  get plan(): ClusterPlan {
    return this.#world.plan;
  }
  get incarnation(): number {
    return this.#incarnation;
  }
  get isUp(): boolean {
    return this.#process !== undefined;
  }
  get stalledUntilMs(): number {
    return this.#process?.stalledUntilMs ?? 0;
  }
  /** The agent, once it has started. */
  get core(): AgentCore | undefined {
    return this.#process?.core;
  }
  get store(): StateStore | undefined {
    return this.#process?.store;
  }
  /** Repeats reads as an HTTP thread does. */
  get reads(): RepeatedReads | undefined {
    return this.#process?.reads;
  }
  /** The current process lifetime, for events that are cancelled by a crash. */
  get life(): ProcessLifetime | undefined {
    return this.#process;
  }

  start(): void {
    const { scheduler, network, plan } = this.#world;
    this.#incarnation += 1;
    this.hasLeft = false;
    this.hasLed = false;
    network.light(this.address);
    const process = new Process(this.address);
    this.#process = process;
    const rng = this.#rng.fork(`life ${this.#incarnation}`);
    const rate = 1_000 - plan.skew + rng.below(2 * plan.skew + 1);
    const clock = scheduler.clockOf(process, { rate, offsetMs: rng.below(1_000_000), wall: this.wallClock });
    const deps = {
      config: simConfig(this, plan),
      tokens: new AgentTokens({ initial_management: managementSecret }),
      nodeId: this.id,
      version,
      net: network.netOf(process),
      clock,
      rng: rng.fork("agent"),
      log: this.#world.isLogged ? this.#log("") : this.#quietLog(),
      metrics: noMetrics,
    };
    const failed = (error: unknown): void => {
      if (!process.isOver) this.#world.failed(this, error);
    };
    const starting = this.isServer
      ? startServerCore({ ...deps, failed, host: this.#serverHost(process, rng.fork("ids"), clock) })
      : startClientCore(deps, (run) => scheduler.after(0, process, run));
    starting.then(
      (core) => {
        process.reads = new RepeatedReads(clock, core.rpc);
        this.#started(process, core);
      },
      (error: unknown) => failed(error),
    );
  }

  /** Kills the process. With `dark`, the host loses power too. */
  crash(dark: boolean): void {
    const process = this.#process;
    if (process === undefined) return;
    process.isOver = true;
    this.#process = undefined;
    this.disk.crash();
    if (dark) this.#world.network.powerOff(this.address);
    else this.#world.network.abandon(process);
  }

  stall(ms: number): void {
    const process = this.#process;
    if (process !== undefined) process.stalledUntilMs = this.#world.scheduler.nowMs + ms;
  }

  /** Leaves the cluster gracefully, then shuts down. */
  leave(): void {
    const process = this.#process;
    const core = process?.core;
    if (process === undefined || core === undefined) return;
    this.hasLeft = true;
    core
      .leave()
      .then(() => core.close())
      .then(
        () => {
          process.isOver = true;
          if (this.#process === process) this.#process = undefined;
        },
        (error: unknown) => this.#world.failed(this, error),
      );
  }

  #started(process: Process, core: AgentCore): void {
    process.core = core;
    if (process.isOver) return;
    core.consensus?.onLeadership((leading, term) => {
      if (!process.isOver) this.#world.leadership(this, leading, term);
    });
    this.#join(process, core);
  }

  /** Retries until the first success, like `retry_join`. */
  #join(process: Process, core: AgentCore): void {
    const others = this.#world.joinAddresses.filter((address) => !address.startsWith(`${this.address}:`));
    core.pools.lan.join(others, true).catch(() => {
      this.#world.scheduler.after(joinRetryMs, process, () => this.#join(process, core));
    });
  }

  #serverHost(
    process: Process,
    ids: Rng,
    clock: Clock,
  ): NonNullable<Parameters<typeof startServerCore>[0]["host"]> {
    const { scheduler, raftRules } = this.#world;
    const mirrorSources = this.#world.mirrorSources?.(this, clock);
    let isPaused = false;
    const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");
    return {
      stores: this.disk.storesOf(process),
      raftOptions: this.plan.raftOptions,
      knownVoters: this.disk.knownVoters,
      // Lets reads, messages and faults arrive within a pause.
      defer: (run) => scheduler.after(isPaused ? pauseMs : 0, process, run),
      // The other servers show what the same log gives without pauses.
      pausesAtEachYield: this.plan.pausesCommands === true && this.index % 3 !== 2,
      uuid: () => hex(ids.bytes(16)).replace(/^(.{8})(.{4})(.{4})(.{4})/u, "$1-$2-$3-$4-"),
      watch: (machine, store) => {
        process.store = store;
        const watched = this.#world.watch(this, machine, store);
        const onPause = (now: boolean): void => {
          isPaused = now;
          this.pauseCount += Number(now);
        };
        return this.plan.pausesCommands === true ? checkPauses(watched, { store, onPause }) : watched;
      },
      pool: (pool) => this.#world.pool(this, pool),
      ...(raftRules === undefined ? {} : { raftRules }),
      ...(mirrorSources === undefined ? {} : { mirrorSources }),
    };
  }

  #log(component: string): Log {
    const line = (level: LogLevel, message: string, fields: LogFields = {}): void => {
      const words = Object.entries(fields).map(([name, value]) => `${name}=${String(value)}`);
      const text = [component === "" ? "" : `${component}:`, message, ...words].join(" ");
      this.#world.log(`${this.name} [${level}]${text}`);
      if (level === "error") this.#detectBug(message, fields);
    };
    return {
      trace: (message, fields) => line("trace", message, fields),
      debug: (message, fields) => line("debug", message, fields),
      info: (message, fields) => line("info", message, fields),
      warn: (message, fields) => line("warn", message, fields),
      error: (message, fields) => line("error", message, fields),
      wants: () => true,
      named: (name) => this.#log(component === "" ? ` ${name}` : `${component}.${name}`),
    };
  }

  /** Returns a logger that scans errors for bugs and discards all output. */
  #quietLog(): Log {
    const nothing = (): void => undefined;
    const log: Log = {
      trace: nothing,
      debug: nothing,
      info: nothing,
      warn: nothing,
      error: (message, fields) => this.#detectBug(message, fields ?? {}),
      wants: (level) => level === "error",
      named: () => log,
    };
    return log;
  }

  /** Failed assertions and JavaScript runtime errors are bugs, even if they are caught and logged. */
  #detectBug(message: string, fields: LogFields): void {
    const text = [message, ...Object.values(fields).map(String)].join(" ");
    const isRefusal = this.#world.peersAreCorrect && refusalText.test(text);
    if (bugText.test(text) || isRefusal) this.#world.failed(this, new Violation(`it logs a bug: ${text}`));
  }
}

const refusalText = /rejected an invalid message from a peer/u;
const bugText =
  /broken claim|unreachable value|(?:Type|Range|Reference|Syntax)Error|is not a function|unexpectedly/u;
