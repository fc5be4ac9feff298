/** The agent: local registrations, their health checks, and anti-entropy with the catalog. */
import { agentVersionKey } from "../domain/well-known-names.ts";
import { within } from "../lib/async/pause.ts";
import type { Access } from "../acl/access.ts";
import { withPlainIds } from "../domain/local-ids.ts";
import type { Clock } from "../lib/clock.ts";
import type { Log } from "../lib/log.ts";
import type { Metrics } from "../lib/metrics.ts";
import type { Retention } from "../lib/retention/retention.ts";
import { SoloEventPool, type UserEventPool } from "../ports/user-events.ts";
import type { OutageSource } from "../ports/server-outage.ts";
import type { Rpc } from "../wire/rpc/method.ts";
import { AgentTokens } from "./access/tokens.ts";
import { AgentCache } from "./cache/cache.ts";
import { AntiEntropy } from "./anti-entropy.ts";
import type { CheckIo } from "./checks/io.ts";
import {
  EventLog,
  broadcastLocally,
  broadcastViaServer,
  type EventTarget,
  type UserEvent,
} from "./events.ts";
import { buildDeregisterEvent, handleDeregisterEvent, type DeregisterTarget } from "./sticky-deregister.ts";
import type { AgentFiles } from "./files.ts";
import { StaleProxies } from "./mesh/stale-proxies.ts";
import { LeafCertificates, type LeafTools } from "./leaf-certificates/leaf-certificates.ts";
import type { MetricsRegistry } from "./metrics/registry.ts";
import { LocalState } from "./registry/local-state.ts";
import { Registrar } from "./registry/registrar.ts";
import { runRemoteJob, type RunProgram } from "./remote-exec/remote-exec.ts";
import type {
  AgentReload,
  AgentHost,
  AgentMember,
  AgentSettings,
  LogSource,
  PoolChoice,
} from "./settings.ts";

/** Maximum time that shutdown waits for the disk. */
const flushMaxMs = 5_000;

export interface AgentDeps {
  readonly settings: AgentSettings;
  readonly rpc: Rpc;
  /** Sends the writes of anti-entropy; see `UpdateSequencer`. Default: `rpc`, without sequence numbers. */
  readonly updates?: Rpc;
  /** Absent on a server. */
  readonly outages?: OutageSource | undefined;
  /** Default: no tokens. */
  readonly tokens?: AgentTokens;
  /** Resolves tokens. Absent if ACLs are disabled. */
  readonly access?: Access;
  readonly clock: Clock;
  /** Returns a uniform integer below `limit`, for jitter. */
  readonly random: (limit: number) => number;
  readonly uuid: () => string;
  readonly log: Log;
  readonly metrics: Metrics;
  /** Backs `/v1/agent/metrics`. */
  readonly registry: MetricsRegistry;
  readonly files: AgentFiles;
  readonly io: CheckIo;
  readonly host: AgentHost;
  readonly logs: LogSource;
  /** Gossip pool for user events. Without one, the agent receives only its own events. */
  readonly userEvents?: UserEventPool;
  /** Called after each full sync that reached the servers. */
  readonly onFullSync?: () => void;
  /** See `DeniedRowsDeps`. */
  readonly onDenied?: ((isDenied: boolean) => void) | undefined;
  /** Reports after each comparison with the catalog whether the servers lack the agent token. */
  readonly onTokenUnknown?: ((isUnknown: boolean) => void) | undefined;
  /** Tests whether a server would revive this node before its first sync. Default: none would. */
  readonly ignoresUnsynced?: (() => boolean) | undefined;
  /** The agent's budget. Defaults to a separate one. */
  readonly retention?: Retention | undefined;
  /** Runs remote exec jobs. Absent if remote exec is disabled. */
  readonly runProgram?: RunProgram;
  /** Loaded on the first leaf certificate request. */
  readonly leafTools: () => Promise<LeafTools>;
}

export class Agent {
  readonly settings: AgentSettings;
  readonly host: AgentHost;
  readonly clock: Clock;
  readonly logs: LogSource;
  readonly registry: MetricsRegistry;
  readonly tokens: AgentTokens;
  /** Resolves tokens. Absent if ACLs are disabled. */
  readonly access: Access | undefined;
  /** Local services and checks. Treat as read-only. */
  readonly state: LocalState;
  /** Applies all changes to services and checks. */
  readonly registrar: Registrar;
  readonly events: EventLog;
  /** Cache of server responses. */
  readonly cache: AgentCache;
  /** Leaf certificates of local services. */
  readonly leaves: LeafCertificates;
  readonly staleProxies: StaleProxies;
  readonly #sync: AntiEntropy;
  readonly #log: Log;
  readonly #following: Disposable;
  #nodeMeta: Readonly<Record<string, string>>;

  constructor(deps: AgentDeps) {
    const { settings, clock, random, rpc, io, metrics, retention, access } = deps;
    this.settings = settings;
    this.host = deps.host;
    this.clock = clock;
    this.logs = deps.logs;
    this.registry = deps.registry;
    this.tokens = deps.tokens ?? new AgentTokens({});
    this.tokens.onUpdate(() => this.#tokensChanged());
    this.access = deps.access;
    this.#log = deps.log;

    const { cacheRate: rate, queryTimes } = settings;
    this.cache = new AgentCache({ rpc, clock, random, metrics, rate, queryTimes, retention, access });
    this.staleProxies = new StaleProxies({ clock, metrics });
    this.leaves = new LeafCertificates({
      rpc,
      clock,
      random,
      datacenter: settings.datacenter,
      cache: this.cache,
      metrics: deps.metrics,
      tools: deps.leafTools,
    });

    this.#nodeMeta = withBuiltinMeta(settings);
    this.state = new LocalState({
      clock,
      random,
      updateIntervalMs: settings.checks.updateIntervalMs,
      discardOutput: settings.checks.discardOutput,
      changed: () => this.#sync.changed(),
    });

    this.#sync = new AntiEntropy({
      rpc,
      updates: deps.updates ?? rpc,
      clock,
      random,
      log: withPlainIds(deps.log),
      metrics: deps.metrics,
      state: this.state,
      node: { ...ownNode(settings), meta: this.#nodeMeta, locality: settings.locality },
      intervalMs: settings.syncIntervalMs,
      tokens: this.tokens,
      onFullSync: deps.onFullSync,
      onDenied: deps.onDenied,
      onTokenUnknown: (isUnknown) => deps.onTokenUnknown?.(isUnknown && this.tokens.of("agent") !== ""),
      access: deps.access,
      ignoresUnsynced: deps.ignoresUnsynced ?? (() => false),
      resume: (checks, held) => this.registrar.resume(checks, held),
    });

    this.registrar = new Registrar({
      clock,
      random,
      log: withPlainIds(deps.log),
      metrics: deps.metrics,
      rpc,
      io,
      state: this.state,
      datacenter: settings.datacenter,
      settings,
      files: deps.files,
      access: deps.access,
      tokens: this.tokens,
      cache: this.cache,
      outages: deps.outages,
      caughtUp: () => this.#sync.caughtUp(),
    });

    const alone = new SoloEventPool();
    this.events = this.#eventLog(deps, alone);
    this.#following = this.events.follow(deps.userEvents ?? alone);
  }

  #eventLog(deps: AgentDeps, alone: SoloEventPool): EventLog {
    const { nodeName, datacenter } = this.settings;
    return new EventLog({
      nodeName,
      uuid: deps.uuid,
      log: deps.log,
      spread:
        deps.userEvents === undefined ? broadcastLocally(alone, datacenter) : broadcastViaServer(deps.rpc),
      services: () => this.state.servicesIn(""),
      deregister: (event, delay) => void handleDeregisterEvent(this.registrar, deps.log, { ...event, delay }),
      remoteExec: this.#remoteExec(deps),
      newLeader: () => this.serverUp(),
    });
  }

  #remoteExec({ runProgram: run, rpc, clock, log }: AgentDeps): ((event: UserEvent) => void) | undefined {
    if (run === undefined) return undefined;
    const { nodeName, datacenter } = this.settings;
    const execDeps = { run, rpc, clock, log, nodeName, datacenter, token: () => this.tokens.agent };
    return (event) => void runRemoteJob(execDeps, event);
  }

  /**
   * Loads configured and persisted definitions, then starts syncing. Rejects with `RpcError` for invalid definitions.
   */
  async start(): Promise<void> {
    await this.registrar.start();
    // Checks start as critical. Waiting for their first results keeps healthy services in rotation.
    this.#sync.start(this.registrar.firstResults());
  }

  /**
   * Stops syncing before a leave. A sync after the leader has deregistered the node would re-register it permanently.
   */
  leaving(): void {
    this.#sync.stop();
  }

  /**
   * Stops checks and syncing, leaving registrations in the catalog. Resolves when state is persisted, or after
   * `flushMaxMs`.
   */
  async stop(): Promise<void> {
    this.#following[Symbol.dispose]();
    this.#sync.stop();
    this.cache.close();
    this.staleProxies.close();
    // Does not wait for RPCs in flight, which would block shutdown if there is no leader.
    const flushed = this.registrar.stop().then(() => true);
    const isFlushed = await within(this.clock, flushMaxMs, flushed);
    if (isFlushed === undefined) this.#log.error("timed out persisting the latest check states");
  }

  /** Node metadata as registered in the catalog. */
  get nodeMeta(): Readonly<Record<string, string>> {
    return this.#nodeMeta;
  }

  /**
   * Applies a reloaded configuration and keeps API registrations. Reloads apply in call order, and `applied` runs in
   * the same tick. Rejects with `RpcError` before changing anything, or afterwards with a disk error.
   */
  reload(
    { nodeMeta, discardOutput, tokens, ...definitions }: AgentReload,
    applied?: () => void,
  ): Promise<void> {
    return this.registrar.reload(definitions, () => {
      if (discardOutput !== undefined) this.state.discardOutput = discardOutput;
      if (nodeMeta !== undefined) {
        this.#nodeMeta = withBuiltinMeta({ ...this.settings, nodeMeta });
        this.#sync.setNodeMeta(this.#nodeMeta);
      }
      if (tokens !== undefined) this.tokens.reload(tokens);
      applied?.();
    });
  }

  /** Fires an event that asks a node's agent to remove a local registration. Rejects with `RpcError`. */
  async requestDeregister(gone: DeregisterTarget, target: EventTarget): Promise<void> {
    const RequestedAt = Math.floor(this.clock.wallMs());
    await this.events.fire(buildDeregisterEvent({ ...gone, RequestedAt }), target);
  }

  members(pool: PoolChoice = { wan: false }): readonly AgentMember[] {
    return this.host.members(pool);
  }

  leave(): Promise<void> {
    return this.host.leave();
  }

  /** Suspends the catalog writes of anti-entropy, or resumes them with a full sync. */
  suspendSync(isSuspended: boolean): void {
    this.#sync.suspend(isSuspended);
  }

  /** Schedules a full sync after a server or leader change. */
  serverUp(): void {
    this.#sync.serverUp();
    this.cache.serverUp();
  }

  /** Repeats with the current tokens what the previous ones may have been denied. */
  #tokensChanged(): void {
    this.registrar.tokensChanged();
    this.serverUp();
  }

  /** Resolves when no sync is running. */
  synced(): Promise<void> {
    return this.#sync.idle();
  }

  /** Returns the host's statistics plus the `agent` and `build` sections. */
  stats(): Readonly<Record<string, Readonly<Record<string, string>>>> {
    const { monitors, ttls } = this.registrar.counts();
    return {
      ...this.host.stats(),
      agent: {
        check_monitors: String(monitors),
        check_ttls: String(ttls),
        checks: String(this.state.allChecks().length),
        services: String(this.state.allServices().length),
      },
      build: {
        prerelease: "",
        revision: this.settings.revision.slice(0, 8),
        version: this.settings.version,
        version_metadata: "",
      },
    };
  }
}

/** Adds the built-in keys to the configured metadata. */
function withBuiltinMeta({ nodeMeta, version }: AgentSettings): Readonly<Record<string, string>> {
  return { ...nodeMeta, "consul-network-segment": "", [agentVersionKey]: version };
}

function ownNode(settings: AgentSettings): Pick<
  AgentSettings,
  "datacenter" | "nodeName" | "nodeId" | "taggedAddresses"
> & {
  readonly address: string;
} {
  const { datacenter, nodeName, nodeId, advertiseAddress, taggedAddresses } = settings;
  return { datacenter, nodeName, nodeId, address: advertiseAddress, taggedAddresses };
}

/** Nothing runs before `start`. */
export function createAgent(deps: AgentDeps): Agent {
  return new Agent(deps);
}
