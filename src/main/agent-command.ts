/**
 * The `agent` command: parses the command line, runs the agent and handles signals.
 *
 * Exit codes match Consul: 0 after a graceful leave, 2 after SIGQUIT, 1 otherwise. See also `stopExitCode`.
 */
import type { AgentTokens } from "../agent/access/tokens.ts";
import { metricsText } from "../agent/metrics/metrics-text.ts";
import { flagAdvice } from "../cli/help/guessed-flags.ts";
import type { CliHost } from "../cli/host.ts";
import { agentFlags, parseAgentArgs, type AgentArgs } from "../config/agent-flags.ts";
import type { Config } from "../config/config.ts";
import { reloadedDebugConfig } from "../config/debug-config.ts";
import { scriptCheckWarnings } from "../config/exposure.ts";
import { ignoredKeyWarnings } from "../config/keys/ignored-keys.ts";
import { autoConfigSettings } from "../config/auto-config-settings.ts";
import { loadAgentConfig, type LoadedConfig } from "../config/load.ts";
import { ConfigError } from "../config/problems.ts";
import { restartKeys, restartWarnings } from "../config/reload.ts";
import { leavesAtRestart } from "../config/restart/leave.ts";
import { settingAt, type SettingTree } from "../config/settings.ts";
import { ProconsulError, messageOf } from "../lib/errors.ts";
import { isUnexpected, stackOf, summaryOf } from "../lib/errors/unexpected.ts";
import { FlagError, UnknownFlagError } from "../lib/go/flags.ts";
import type { Log } from "../lib/log.ts";
import { proxyWarnings } from "../lib/proxy-environment.ts";
import { pause } from "../lib/async/pause.ts";
import { Semaphore } from "../lib/async/semaphore.ts";
import { withoutUrlSecrets } from "../lib/text/secret-text.ts";
import { buildInfo, type BuildInfo } from "../runtime/build-info.ts";
import { preloadTls } from "../runtime/tls/material.ts";
import { systemClock } from "../runtime/clock.ts";
import {
  claimDataDir,
  isPidFileInUse,
  loadOrCreateNodeId,
  previousNodeId,
  writePidFile,
} from "../runtime/data/data-dir.ts";
import { hostNodeId, stableHostNodeId } from "../runtime/host/id.ts";
import { releaseMemoryWhenIdle } from "../runtime/host/memory-release.ts";
import { onSignals } from "../runtime/host/signals.ts";
import { exitOnUncaughtError } from "../runtime/logging/uncaught-errors.ts";
import { agentNet } from "../runtime/net/system-net.ts";
import { systemRng, systemUuid } from "../runtime/random.ts";
import { markDataFormat } from "../runtime/data/data-format.ts";
import { cLibraryWarnings } from "../runtime/host/c-library.ts";
import {
  restartsWithInterrupt,
  ServiceNotifier,
  serviceNotifyWarnings,
  startWatchdog,
  stopExitCode,
} from "../runtime/host/service-notify.ts";
import { openTokens } from "./access-control.ts";
import { agentBanner } from "./agent-banner.ts";
import { HostError } from "./agent-host.ts";
import { AgentLogs } from "./agent-logs.ts";
import { startAgentProcess, type AgentProcess } from "./agent-process.ts";
import { AutoReload, secretFilesOf, tlsStanzasOf } from "./auto-reload.ts";
import type { Enrolment } from "./client/auto-config.ts";
import { configHost, preloadConfig } from "./config-host.ts";
import { systemHost } from "./process-host.ts";
import { StoredSettings } from "./stored-settings/stored-settings.ts";
import { requireServerSupport } from "../runtime/windows/system.ts";
import { describeStartFailure } from "./joining/start-failure.ts";

export { agentHelp } from "../config/agent-flags.ts";

const fatalMessage = "fatal error, the agent is stopping";
const changedIdWarning =
  "the node ID has changed: if that is unintended, correct the file node-id and restart";

/** Runs an agent until a signal, a leave or a failure ends it. Returns the exit code. */
export async function runAgent(argv: readonly string[], host: CliHost): Promise<number> {
  host.treatOutputAsLog();

  let args: AgentArgs;
  let loaded: LoadedConfig;
  try {
    args = parseAgentArgs(argv);
    if (args.devClusterServers > 0) {
      requireServerSupport();
      const { runTrialCluster } = await import("./dev-cluster.ts");
      return await runTrialCluster(args.devClusterServers, { argv, host, run: runAgent });
    }
    loaded = loadAgentConfig({ ...configHost(), args });
    if (loaded.config.server) requireServerSupport();
  } catch (error) {
    if (error instanceof UnknownFlagError && error.meant !== undefined) {
      host.stderr.write(`${error.message}\n`);
    } else if (error instanceof FlagError) {
      const { message } = error;
      host.stderr.write(
        `${message}\n${flagAdvice(error, agentFlags)}\n==> error parsing flags: ${message}\n`,
      );
    } else if (error instanceof ProconsulError) host.stderr.write(`==> ${error.message}\n`);
    else throw error;
    if (error instanceof ConfigError && error.advice !== undefined) host.stderr.write(`${error.advice}\n`);
    return 1;
  }

  try {
    using session = new Session(args, loaded, host);
    return await session.run();
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    host.stderr.write(`==> Error starting agent: ${error.message}\n`);
    if (!(error instanceof ProconsulError) && error.stack !== undefined) {
      host.stderr.write(`${error.stack}\n`);
    }
    return 1;
  }
}

/** Maximum wait for the configuration files at a restart. */
const nextConfigMs = 2_000;
const gracefulTimeoutMs = 15_000;

/** An expected failure has a message that says it all. */
function unexpectedStack(error: unknown): string | undefined {
  return error instanceof ProconsulError && !isUnexpected(error) ? undefined : stackOf(error);
}

/** Supported Consul protocol versions. */
const protocols = { min: 2, max: 3 } as const;

class ProtocolError extends ProconsulError {
  readonly code = "protocol";
}

/** Throws `ProtocolError` with Consul's message for an unsupported protocol version. */
function checkProtocol({ rpcProtocol, server }: Config): void {
  const { min, max } = protocols;
  if (rpcProtocol >= min && rpcProtocol <= max) return;
  const way = rpcProtocol < min ? "low" : "high";
  throw new ProtocolError(
    `Failed to start Consul ${server ? "server" : "client"}: Protocol version '${rpcProtocol}' too ${way}. Must be in range: [${min}, ${max}]`,
  );
}

/** Returns the configured or stored node ID, or else creates one. */
function nodeIdOf(config: Config): string {
  const makeId = (): string => (config.hostNodeId ? hostNodeId() : undefined) ?? systemUuid();
  return config.dataDir === undefined
    ? (config.nodeId ?? makeId())
    : loadOrCreateNodeId(config.dataDir, config.nodeId, makeId);
}

async function refuseClone({ config, detected }: LoadedConfig, args: AgentArgs): Promise<void> {
  const { dataDir } = config;
  if (detected === undefined || dataDir === undefined) return;
  const { requireNoOriginal } = await import("./clones/original.ts");
  const hasBindFlag = settingAt(args.values, "bind_addr") !== undefined;
  await requireNoOriginal({ config, dataDir, detected, network: configHost().network, hasBindFlag });
}

class StillStartingError extends ProconsulError {
  readonly code = "still-starting";
  constructor() {
    super("the agent is still starting: reload again in a moment");
  }
}

/** One run of an agent, and the resources to release when it ends. */
class Session implements Disposable {
  readonly #args: AgentArgs;
  #loaded: LoadedConfig;
  #reloaded: Config | undefined;
  /** Cached until the next reload. */
  #debugConfig: SettingTree | undefined;
  /** Settings received from the servers through auto-config. */
  #autoConfigSettings: SettingTree = {};
  readonly #host: CliHost;
  readonly #build: BuildInfo = buildInfo();
  readonly #logs: AgentLogs;
  readonly #log: Log;
  readonly #undo = new DisposableList();
  readonly #notifier = new ServiceNotifier(systemClock);
  readonly #ending = new AbortController();
  /** Reloads run in turn, so that the files that were read last take effect. */
  readonly #reloads = new Semaphore(1);
  #process: AgentProcess | undefined;
  #stored: StoredSettings | undefined;
  #autoReload: AutoReload | undefined;
  #isReloadPending = false;
  #hasJoined = false;
  #hasCrashed = false;
  #end: (code: number) => void = () => undefined;

  constructor(args: AgentArgs, loaded: LoadedConfig, host: CliHost) {
    this.#args = args;
    this.#loaded = loaded;
    this.#host = host;
    this.#logs = new AgentLogs(host);
    this.#log = this.#logs.hub.logger("agent");
  }

  [Symbol.dispose](): void {
    this.#undo[Symbol.dispose]();
    this.#notifier[Symbol.dispose]();
    this.#autoReload?.[Symbol.dispose]();
    this.#logs[Symbol.dispose]();
  }

  /** Resolves with the exit code. Logs the error and rejects if the agent cannot start. */
  async run(): Promise<number> {
    using _ = exitOnUncaughtError((error) => this.#crash(error));
    try {
      const code = await this.#run();
      return this.#hasCrashed ? 1 : code;
    } catch (error) {
      // Log it for the log file and syslog. The caller prints it to the terminal.
      const fields = await describeStartFailure(this.#args, messageOf(error));
      this.#log.error("Error starting agent", { ...fields, stack: unexpectedStack(error) });
      throw error;
    } finally {
      await this.#logs.closeFile();
    }
  }

  /** Reports an uncaught error. The agent stops meanwhile, so that it does not serve for as long as its log hangs. */
  async #crash(error: unknown): Promise<void> {
    this.#hasCrashed = true;
    this.#ending.abort();
    this.#end(1);

    const stack = stackOf(error);
    this.#log.error(fatalMessage, { error: summaryOf(error), stack });
    this.#host.stderr.write(`${withoutUrlSecrets(stack)}\n`);
    await this.#logs.flushed();
  }

  async #run(): Promise<number> {
    const given = this.#loaded.config;
    const ended = new Promise<number>((resolve) => (this.#end = resolve));
    // Installed first and removed last, so they cover the lifetime of the PID file.
    this.#onSignals(given);
    if (given.autoReloadConfig) {
      this.#autoReload = await AutoReload.open({ args: this.#args, config: given }, systemClock);
    }

    checkProtocol(given);
    const noSyslog = await this.#logs.open(given);

    if (given.dataDir !== undefined) {
      this.#undo.add(claimDataDir(given.dataDir));
      markDataFormat(given.dataDir);
    }
    await refuseClone(this.#loaded, this.#args);

    const configured = await this.#runAutoConfig(given, ended);
    if (typeof configured === "number") return configured;

    const { config } = this.#loaded;
    const previousId = config.dataDir === undefined ? undefined : previousNodeId(config.dataDir);
    const nodeId = nodeIdOf(config);
    const takeOverPidFile = this.#writePidFile(config);

    this.#announceStart(nodeId, noSyslog);
    if (previousId !== undefined && previousId !== nodeId) {
      this.#log.warn(changedIdWarning, { previous: previousId });
    }

    this.#process = await startAgentProcess({
      host: systemHost(config, this.#host),
      config,
      tokens: await this.#openTokens(nodeId),
      nodeId,
      build: this.#build,
      debugConfig: () =>
        (this.#debugConfig ??= reloadedDebugConfig(config, this.#reloaded ?? config, { nodeId })),
      logs: this.#logs.hub,
      pendingKeys: (latest) => restartKeys(config, latest, this.#stored?.overriddenKeys(latest)),
      secretFiles: (current) => secretFilesOf({ args: this.#args, config: current }),
      ...(configured === undefined ? {} : { configured }),
      leave: () => this.#leave(),
      reload: () => this.#reload(),
      joined: () => {
        this.#hasJoined = true;
        void this.#notifier.notify("ready");
      },
      ended,
      failed: (error) => {
        this.#log.error(fatalMessage, { error: messageOf(error), stack: unexpectedStack(error) });
        this.#end(1);
      },
    });

    takeOverPidFile?.();
    this.#stored?.attach(this.#process);
    if (this.#isReloadPending) this.#reloadNow();
    this.#undo.add(
      releaseMemoryWhenIdle(systemClock, () => this.#process?.consensus?.status().appliedIndex ?? 0),
    );
    this.#undo.add(startWatchdog(systemClock, this.#notifier));
    await this.#autoReload?.start(() => {
      this.#log.info("auto-reload: configuration files have changed");
      this.#reloadNow();
    });

    await Promise.race([this.#process.serving, ended]);
    // Launchers and test containers for Consul wait for this exact message.
    this.#log.info("Consul agent running!");

    const code = await ended;
    this.#ending.abort();
    await this.#notifier.notify("stopping");
    await this.#process.stop();
    return code;
  }

  /** Also warns of overridden tokens at once, since a wrong one can keep a client from starting. */
  async #openTokens(nodeId: string): Promise<AgentTokens> {
    const { config, tokens: configured } = this.#loaded;
    const tokens = await openTokens(config, configured, this.#log);
    const local = { started: config, tokens, nodeId, hostId: stableHostNodeId() };
    this.#stored = new StoredSettings({ ...local, log: this.#log, clock: systemClock }, this.#loaded);
    this.#undo.add(this.#stored);
    return tokens;
  }

  /** Prints the banner, and logs the warnings about the configuration and the host. */
  #announceStart(nodeId: string, noSyslog: readonly string[]): void {
    const { config, warnings } = this.#loaded;
    this.#logs.flushStdout();
    // No banner with JSON logs: the output must stay parseable.
    if (!config.log.json) this.#host.stdout.write(agentBanner(config, nodeId, this.#build));

    const unusable = [...ignoredKeyWarnings(config), ...proxyWarnings(this.#host.env)];
    const degraded = [...cLibraryWarnings(), ...serviceNotifyWarnings(), ...noSyslog];
    for (const warning of [...warnings, ...scriptCheckWarnings(config), ...unusable, ...degraded]) {
      this.#log.warn(warning);
    }
  }

  /** Returns the write for later if the file is in use: a start that fails on its ports must spare it. */
  #writePidFile({ pidFile }: Config): (() => void) | undefined {
    if (pidFile === undefined) return undefined;
    const write = (): void => this.#undo.add(writePidFile(pidFile));
    if (isPidFileInUse(pidFile)) return write;
    write();
    return undefined;
  }

  /** Runs auto-config if it is enabled. Returns an exit code if the agent was stopped meanwhile. */
  async #runAutoConfig(config: Config, ended: Promise<number>): Promise<Enrolment | undefined | number> {
    if (config.settings.bool("auto_config.enabled") !== true) return undefined;
    const { enrol } = await import("./client/enrol.ts");
    const ending = new AbortController();
    const rng = systemRng();
    const log = this.#log.named("auto_config");
    const random = (limit: number): number => rng.below(limit);
    const deps = { config, net: agentNet, clock: systemClock, log, random };
    const loadWith: Enrolment["loadWith"] = ({ Config }) => this.#load(autoConfigSettings(Config));
    const first = await Promise.race([enrol(deps, loadWith, ending.signal), ended]);
    ending.abort();
    if (typeof first === "number" || first === undefined) return first;
    this.#autoConfigSettings = autoConfigSettings(first.Config);
    this.#loaded = await this.#load();
    return { response: first, loadWith };
  }

  async #load(learned = this.#autoConfigSettings): Promise<LoadedConfig> {
    const host = configHost(await preloadConfig(this.#args));
    return loadAgentConfig({ ...host, args: this.#args, learned });
  }

  /** Handles a leave requested over HTTP. Resolves once the agent has left, and then shuts down. */
  async #leave(): Promise<void> {
    if (this.#process === undefined) throw new StillStartingError();
    if (this.#hasCrashed) throw new HostError(fatalMessage);
    await this.#process.leave();
    this.#end(0);
  }

  async #leavesAtInterrupt(config: Config): Promise<boolean> {
    if (!restartsWithInterrupt(this.#host.env)) return !config.skipLeaveOnInterrupt;
    return leavesAtRestart(this.#loaded.config, async () => {
      const late = pause(systemClock, nextConfigMs, this.#ending.signal).then(() => undefined);
      // The next start reports an invalid configuration.
      return (await Promise.race([this.#load().catch(() => undefined), late]))?.config;
    });
  }

  /** A server keeps serving while its stop would cost the quorum, until `quorum_wait_time` is over. */
  async #stopAfterInterlock(leaves: boolean): Promise<void> {
    const { signal } = this.#ending;
    await this.#process?.quorum.requestStop({ kind: "signal", leaves, signal });
    if (signal.aborted) return;
    if (leaves) return this.#leaveGracefully();
    this.#log.info("Graceful shutdown disabled. Exiting");
    this.#end(stopExitCode(this.#host.env));
  }

  #leaveGracefully(): void {
    this.#log.info("Gracefully shutting down agent...");
    const late = systemClock.after(gracefulTimeoutMs, () => {
      this.#log.info("Timeout on graceful leave. Exiting");
      this.#end(1);
    });
    this.#undo.add(late);
    void (this.#process?.leave() ?? Promise.resolve()).then(() => {
      this.#log.info("Graceful exit completed");
      this.#end(0);
    });
  }

  /** Reloads the configuration. Logs the error and rejects if it is invalid. */
  async #reload(): Promise<void> {
    try {
      const running = this.#process;
      if (running === undefined) throw new StillStartingError();
      // The end of a reload must not report an agent as ready that has yet to join.
      if (this.#hasJoined) await this.#notifier.notify("reloading");
      try {
        await this.#reloads.run(() => this.#applyReload(running));
      } finally {
        if (this.#hasJoined) await this.#notifier.notify("ready");
      }
    } catch (error) {
      this.#log.error("Reload config failed", {
        error: messageOf(error),
      });
      throw error;
    }
  }

  /** Reloads in the background, once the agent has started. The outcome is logged. */
  #reloadNow(): void {
    this.#isReloadPending = this.#process === undefined;
    if (!this.#isReloadPending) void this.#reload().catch(() => undefined);
  }

  async #applyReload(running: AgentProcess): Promise<void> {
    const next = await this.#load();
    const { config } = this.#loaded;
    const warned = ignoredKeyWarnings(config);
    const idle = ignoredKeyWarnings(next.config).filter((warning) => !warned.includes(warning));
    const waiting = restartWarnings(config, next.config, this.#stored?.overriddenKeys(next.config));
    for (const warning of [...next.warnings, ...idle, ...waiting]) this.#log.warn(warning);
    await this.#logs.reopen();
    // Also if the reload fails: a certificate that is missing may be written next.
    await this.#autoReload?.follow(next.config);
    const readTls = await preloadTls(tlsStanzasOf(next.config));
    // The reads may have outlasted the agent.
    if (this.#ending.signal.aborted) return;
    await running.reload({ ...next, readTls }, () => {
      // Only the level is reloadable.
      this.#logs.subscribe(next.config.log.level, config.log);
      this.#reloaded = next.config;
      this.#debugConfig = undefined;
    });
    this.#stored?.reload(next);
    this.#log.info("Configuration reloaded");
  }

  #onSignals(config: Config): void {
    let isEnding = false;
    const end = (signal: string, leaves: () => Promise<boolean>): void => {
      this.#log.info("Caught signal", { signal });
      if (isEnding) {
        this.#log.info("Caught second signal, Exiting", { signal });
        this.#end(1);
        return;
      }
      isEnding = true;
      void leaves().then((graceful) => this.#stopAfterInterlock(graceful));
    };

    const listening = onSignals({
      SIGINT: () => end("interrupt", () => this.#leavesAtInterrupt(config)),
      SIGTERM: () => end("terminated", () => Promise.resolve(config.leaveOnTerminate)),
      SIGQUIT: () => {
        this.#log.warn("Caught signal", { signal: "quit" });
        this.#end(2);
      },
      SIGHUP: () => {
        this.#log.info("Caught signal", { signal: "hangup" });
        this.#reloadNow();
      },
      SIGUSR1: () => {
        if (this.#process !== undefined) this.#host.stderr.write(metricsText(this.#process.agent.registry));
      },
    });
    this.#undo.add(listening);
  }
}

/** Disposes its items in reverse order. */
class DisposableList implements Disposable {
  readonly #items: Disposable[] = [];
  add(item: Disposable): void {
    this.#items.push(item);
  }
  [Symbol.dispose](): void {
    for (const item of this.#items.reverse()) item[Symbol.dispose]();
  }
}
