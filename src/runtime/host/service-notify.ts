/** Notifies systemd of the agent's state. Source: sd_notify(3). */
import { Backoff } from "../../lib/async/backoff.ts";
import { coalesce } from "../../lib/async/coalesce.ts";
import { every } from "../../lib/async/pause.ts";
import type { Clock } from "../../lib/clock.ts";
import { environmentValue, type Environment } from "../../lib/environment.ts";
import { openUnixDatagrams, systemMonotonicUs } from "../net/unix-datagram.ts";
import { hasCLibrary } from "./c-library.ts";

export type ServiceState = "ready" | "reloading" | "stopping" | "alive";

const helperTimeoutMs = 10_000;
const retryPolicy = { firstMs: 50, maxMs: 2_000 };

/** Returns a warning if systemd may ignore the notifications. By default it accepts only those of the main process. */
export function serviceNotifyWarnings(): readonly string[] {
  if ((process.env["NOTIFY_SOCKET"] ?? "") === "" || hasCLibrary()) return [];
  return [
    "cannot notify systemd directly, and will run systemd-notify instead: " +
      "the unit needs NotifyAccess=all and that program on its PATH, or it may never become ready",
  ];
}

/** Delivers states in order, and repeats those that find the manager's socket full. sd_notify(3) would block. */
export class ServiceNotifier implements Disposable {
  readonly #clock: Clock;
  readonly #socketPath: string;
  readonly #backoff = new Backoff(retryPolicy);
  readonly #flush = coalesce(() => this.#sendPending());
  /** Oldest first, and at most one of each state. */
  #pending: readonly { readonly state: ServiceState }[] = [];
  #timer: Disposable | undefined;

  /** Does nothing if `socketPath` is "". */
  constructor(clock: Clock, socketPath = process.env["NOTIFY_SOCKET"] ?? "") {
    this.#clock = clock;
    this.#socketPath = socketPath;
  }

  /** Resolves after the first attempt, so that a busy manager delays no reload or stop. Never rejects. */
  async notify(state: ServiceState): Promise<void> {
    if (this.#socketPath === "") return;
    this.#pending = [...this.#pending.filter((one) => one.state !== state), { state }];
    await this.#flush();
  }

  /** Drops the states that are still pending. */
  [Symbol.dispose](): void {
    this.#pending = [];
    this.#timer?.[Symbol.dispose]();
  }

  async #sendPending(): Promise<void> {
    this.#timer?.[Symbol.dispose]();
    for (const next of this.#pending) {
      if (!(await send(await messageOf(next.state), this.#socketPath))) break;
      this.#pending = this.#pending.filter((one) => one !== next);
      this.#backoff.reset();
    }

    if (this.#pending.length === 0) return;
    this.#timer = this.#clock.after(this.#backoff.nextMs(), () => void this.#flush());
  }
}

/** Returns false if the message should be sent again. */
async function send(message: string, socketPath: string): Promise<boolean> {
  if (!hasCLibrary()) {
    await runHelper(message, socketPath);
    return true;
  }

  using socket = await openUnixDatagrams(socketPath);
  return socket?.send(message) === true;
}

/** Sends a message with systemd-notify(1), and waits for it to exit. `serviceNotifyWarnings` covers its failures. */
async function runHelper(message: string, socketPath: string): Promise<void> {
  const options = { env: { ...process.env, NOTIFY_SOCKET: socketPath }, timeout: helperTimeoutMs };
  // Loading may fail, and some failures to spawn throw instead of calling back.
  await new Promise((resolve) => {
    const { execFile } = process.getBuiltinModule("node:child_process");
    execFile("systemd-notify", message.split("\n"), options, resolve);
  }).catch(() => undefined);
}

/** Sends systemd watchdog pings every WATCHDOG_USEC / 2 until disposed, if the watchdog is enabled for this process. */
export function startWatchdog(
  clock: Clock,
  notifier: ServiceNotifier,
  env: Readonly<NodeJS.ProcessEnv> = process.env,
): Disposable {
  const watchdogMs = Number(env["WATCHDOG_USEC"] ?? "") / 1000;
  const isSelected = (env["WATCHDOG_PID"] ?? String(process.pid)) === String(process.pid);
  if (!isSelected || !(watchdogMs > 0)) return { [Symbol.dispose]: () => undefined };
  const ping = (): void => void notifier.notify("alive");
  ping();
  return every(clock, watchdogMs / 2, ping);
}

/** Returns the exit code for a requested stop without a leave. A supervisor cannot tell Consul's 1 from a failure. */
export function stopExitCode(env: Environment): number {
  const text = environmentValue(env, "PROCONSUL_STOP_EXIT_CODE");
  return /^\d+$/u.test(text) && Number(text) <= 255 ? Number(text) : 1;
}

/** Reports whether the supervisor reserves SIGINT for restarts. */
export function restartsWithInterrupt(env: Environment): boolean {
  return environmentValue(env, "PROCONSUL_RESTART_SIGNAL") === "SIGINT";
}

async function messageOf(state: ServiceState): Promise<string> {
  switch (state) {
    case "ready":
      return "READY=1";
    case "reloading": {
      // systemd compares this with the time of its reload request.
      const nowUs = await systemMonotonicUs();
      return nowUs === undefined ? "RELOADING=1" : `RELOADING=1\nMONOTONIC_USEC=${nowUs}`;
    }
    case "stopping":
      return "STOPPING=1";
    case "alive":
      return "WATCHDOG=1";
    default:
      return state satisfies never;
  }
}
