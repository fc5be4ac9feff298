/** One host of a simulated cluster: its disk, its clock and its successive agent processes. */
import { AgentTokens } from "../../src/agent/access/tokens.ts";
import type { StateMachine } from "../../src/ports/consensus.ts";
import type { Clock } from "../../src/lib/clock.ts";
import type { OpenMirrorSource } from "../../src/ports/mirror-source.ts";
import type { MemberPool } from "../../src/ports/members.ts";
import type { Rng } from "../../src/lib/rng.ts";
import type { AgentCore } from "../../src/main/agent-core.ts";
import { RepeatedReads } from "./repeated-reads.ts";
import { startClientCore } from "../../src/main/client/client-core.ts";
import { startServerCore } from "../../src/main/server/server-core.ts";
import type { Rules } from "../../src/raft/core/rules.ts";
import type { StateStore } from "../../src/state/store/store.ts";
import type { Config } from "../../src/config/config.ts";
import { debugConfig } from "../../src/config/debug-config.ts";
import type { LoadedConfig } from "../../src/config/load.ts";
import { must } from "../../src/lib/assert.ts";
import { every } from "../../src/lib/async/pause.ts";
import { startAgentProcess, type AgentProcess } from "../../src/main/agent-process.ts";
import type { ProcessHost } from "../../src/main/process-host.ts";
import type { ServerHost } from "../../src/main/server/server-deps.ts";
import { buildInfo } from "../../src/runtime/build-info.ts";
import { readTlsMaterial } from "../../src/runtime/tls/material.ts";
import { LogHub, type LogRecord } from "../../src/runtime/logging/text-log.ts";
import { simArchiveTools } from "./process/archives.ts";
import { simCheckIo } from "./process/checks.ts";
import { SimFiles } from "./process/files.ts";
import { SimProcess } from "./process/process.ts";
import { chargeWork, type WaitCounts } from "./process/work.ts";
import { Violation } from "../raft/violation.ts";
import { SimDisk } from "./disk.ts";
import { simConfig } from "./host-config.ts";
import type { SimNetwork } from "./network.ts";
import type { ClusterPlan } from "./plan.ts";
import type { ProcessLifetime, Scheduler } from "./scheduler.ts";
import { WallClock } from "./wall-clock.ts";
import { checkPauses, pauseMs } from "./pauses/check.ts";
import { unexpectedErrorMessage } from "../../src/lib/log.ts";

/** A scenario's changes to one host. They take effect at its next start or reload. */
export interface HostSetup {
  /** The contents of a JSON configuration file. */
  readonly config?: object | undefined;
  /** Changes the loaded configuration, also where no file can. */
  readonly adjust?: (config: Config) => Config;
  /** Puts faults between the agent and its core. */
  readonly wrapCore?: (core: AgentCore, clock: Clock) => AgentCore;
  /** Replaces the rules of the simulation. */
  readonly raftRules?: Rules;
  /** Receives the log from level info up. */
  readonly onLog?: (record: LogRecord) => void;
}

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
  /** No recovery or old disk splits the log: with correct peers, a logged data mismatch indicates a bug. */
  readonly hasOneHistory: boolean;
  readonly raftRules: Rules | undefined;
  watch(host: SimHost, machine: StateMachine, store: StateStore): StateMachine;
  pool(host: SimHost, pool: MemberPool): MemberPool;
  leadership(host: SimHost, leading: boolean, term: number): void;
  failed(host: SimHost, error: unknown): void;
  mirrorSources?(host: SimHost, clock: Clock): OpenMirrorSource;
  /** Wraps the environment of a server's process. */
  serverHost?(host: SimHost, plain: ServerHost): ServerHost;
}

export class SimHost {
  readonly index: number;
  readonly name: string;
  /** The node ID. A scenario changes it to replace the machine. */
  id: string;
  readonly address: string;
  readonly isServer: boolean;
  readonly disk: SimDisk;
  readonly files: SimFiles;
  readonly wallClock: WallClock;
  /** Ports at which TCP and HTTP checks of this host succeed. */
  readonly healthyPorts = new Set<number>();
  readonly waits: WaitCounts = { pausedWork: 0, waitingReplies: 0, waitingWrites: 0 };
  setup: HostSetup = {};
  readonly #world: HostWorld;
  readonly #rng: Rng;
  #process: SimProcess | undefined;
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
    this.files = new SimFiles(this.#rng.fork("files"));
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
  get agent(): AgentProcess | undefined {
    return this.#process?.agent;
  }
  get core(): AgentCore | undefined {
    return this.agent && this.#process?.core;
  }
  get store(): StateStore | undefined {
    return this.#process?.store;
  }
  /** Repeats reads as an HTTP thread does. */
  get reads(): RepeatedReads | undefined {
    return this.#process?.reads;
  }
  /** The current process lifetime, for events that are cancelled by a crash. */
  get life(): SimProcess | undefined {
    return this.#process;
  }

  start(): void {
    const { scheduler, network, plan } = this.#world;
    this.#incarnation += 1;
    this.hasLeft = false;
    this.hasLed = false;
    network.light(this.address);
    const rng = this.#rng.fork(`life ${this.#incarnation}`);
    const process = new SimProcess(scheduler, this.address, {
      rate: 1_000 - plan.skew + rng.below(2 * plan.skew + 1),
      offsetMs: rng.below(1_000_000),
      wall: this.wallClock,
      memoryLimitBytes: plan.memoryLimitBytes,
    });
    this.#process = process;
    chargeWork(process.slicer, { step: () => process.spend(plan.stepMs), counts: this.waits });
    const failed = (error: unknown): void => {
      if (!process.isOver) this.#world.failed(this, error);
    };
    const { config, tokens } = this.#load();
    startAgentProcess({
      host: this.#processHost(process, rng),
      config,
      tokens: new AgentTokens(tokens),
      nodeId: this.id,
      build: buildInfo(),
      debugConfig: () => debugConfig(config, { nodeId: this.id }),
      logs: this.#openLogs(process.clock),
      secretFiles: () => Promise.resolve([]),
      pendingKeys: () => [],
      leave: () => Promise.resolve(this.leave()),
      reload: () => this.reload(),
      joined: () => undefined,
      failed,
    }).then((agent) => (process.agent = agent), failed);
    // Only an event runs microtasks.
    scheduler.after(0, process, () => undefined);
  }

  /** Applies `setup` to the running agent. */
  reload(): Promise<void> {
    const loaded = { ...this.#load(), readTls: readTlsMaterial };
    return must(this.agent, "only a running agent reloads").reload(loaded, () => undefined);
  }

  /** Kills the process. With `dark`, the host loses power too. */
  crash(dark: boolean): void {
    const process = this.#process;
    if (process === undefined) return;
    process.end();
    this.#process = undefined;
    this.disk.crash();
    if (dark) this.#world.network.powerOff(this.address);
    else this.#world.network.abandon(process);
  }

  stall(ms: number): void {
    const process = this.#process;
    if (process !== undefined) this.#world.scheduler.stall(process, ms);
  }

  /** Leaves the cluster gracefully, then shuts down. */
  leave(): void {
    this.#shutDown((agent) => {
      this.hasLeft = true;
      return agent.leave().then(() => agent.stop());
    });
  }

  /** Shuts down for a restart, and stays a member. */
  stop(): void {
    this.#shutDown((agent) => agent.stop());
  }

  #shutDown(end: (agent: AgentProcess) => Promise<void>): void {
    const process = this.#process;
    const agent = process?.agent;
    if (process === undefined || agent === undefined) return;
    end(agent).then(
      () => {
        process.end();
        if (this.#process === process) this.#process = undefined;
      },
      (error: unknown) => this.#world.failed(this, error),
    );
  }

  #load(): LoadedConfig {
    const loaded = simConfig(this, this.plan);
    const retryLan = this.#world.joinAddresses.filter((address) => !address.startsWith(`${this.address}:`));
    const config = { ...loaded.config, join: { ...loaded.config.join, retryLan } };
    return { ...loaded, config: this.setup.adjust?.(config) ?? config };
  }

  #processHost(process: SimProcess, rng: Rng): ProcessHost {
    const { scheduler, network, plan } = this.#world;
    const { clock } = process;
    const ids = rng.fork("ids");
    const uuid = (): string =>
      Buffer.from(ids.bytes(16))
        .toString("hex")
        .replace(/^(.{8})(.{4})(.{4})(.{4})/u, "$1-$2-$3-$4-");
    const opened = (core: AgentCore): AgentCore => {
      process.core = core;
      process.reads = new RepeatedReads(clock, core.rpc);
      core.consensus?.onLeadership((leading, term) => {
        if (!process.isOver) this.#world.leadership(this, leading, term);
      });
      return this.setup.wrapCore?.(core, clock) ?? core;
    };
    return {
      clock,
      net: network.netOf(process),
      rng: rng.fork("agent"),
      uuid,
      memoryLimitBytes: plan.memoryLimitBytes,
      checkIo: () => simCheckIo(clock, this.healthyPorts),
      listenHttp: (app) => Promise.resolve(process.listen(app)),
      reportProcess: ({ metrics }) => every(clock, 10_000, () => metrics.collect()),
      openFiles: () => this.files.open(clock),
      openPrivateFile: (name) => this.files.privateFile(name),
      startServerCore: (deps) =>
        startServerCore({ ...deps, host: this.#serverHost(process, uuid) }).then(opened),
      startClientCore: (deps) =>
        startClientCore(deps, (run) => scheduler.after(0, process, run)).then(opened),
    };
  }

  #serverHost(process: SimProcess, uuid: () => string): ServerHost {
    const { scheduler } = this.#world;
    const raftRules = this.setup.raftRules ?? this.#world.raftRules;
    const mirrorSources = this.#world.mirrorSources?.(this, process.clock);
    let isPaused = false;
    const plain: ServerHost = {
      peersFile: this.disk.data.peersFile,
      indexFloor: this.disk.data.indexFloor,
      stores: this.disk.storesOf(process),
      raftOptions: this.plan.raftOptions,
      archiveTools: simArchiveTools,
      knownVoters: this.disk.knownVoters,
      // Lets reads, messages and faults arrive within a pause.
      defer: (run) => scheduler.after(isPaused ? pauseMs : 0, process, run),
      // The other servers show what the same log gives without pauses.
      pausesAtEachYield: this.plan.pausesCommands === true && this.index % 3 !== 2,
      uuid,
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
    return this.#world.serverHost?.(this, plain) ?? plain;
  }

  #openLogs(clock: Clock): LogHub {
    const logs = new LogHub(clock);
    // A stack trace would name the caller of the run, so a replay would differ.
    if (this.#world.isLogged)
      logs.subscribe("trace", (record) =>
        this.#world.log(`${this.name} [${record.level}] ${textOf(record).split("\n    at ", 1)[0]}`),
      );
    logs.subscribe("error", (record) => this.#detectBug(textOf(record)));
    if (this.setup.onLog !== undefined) logs.subscribe("info", this.setup.onLog);
    return logs;
  }

  /** Failed assertions and JavaScript runtime errors are bugs, even if they are caught and logged. */
  #detectBug(text: string): void {
    const { peersAreCorrect, hasOneHistory } = this.#world;
    const isDisagreement = refusalText.test(text) || (hasOneHistory && mismatchText.test(text));
    const isBug = bugText.test(text) || text.includes(unexpectedErrorMessage);
    if (isBug || (peersAreCorrect && isDisagreement)) {
      this.#world.failed(this, new Violation(`it logs a bug: ${text}`));
    }
  }
}

function textOf({ component, message, fields }: LogRecord): string {
  const words = Object.entries(fields).map(([name, value]) => `${name}=${String(value)}`);
  return [`${component}:`, message, ...words].join(" ");
}

const refusalText = /rejected an invalid message from a peer/u;
const mismatchText = /data mismatch/u;
const bugText =
  /broken claim|unreachable value|(?:Type|Range|Reference|Syntax)Error|is not a function|unexpectedly/u;
