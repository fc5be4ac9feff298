/** Decides how many HTTP threads an agent may use. */
import type { Config } from "../../config/config.ts";
import type { Log } from "../../lib/log.ts";
import { usableCores } from "../../runtime/host/cores.ts";
import { HttpThreads, type PoolOptions } from "../../runtime/http/threads/pool.ts";
import { canHandOffSockets } from "../../runtime/net/socket-handoff.ts";

/** The main thread cannot feed more. */
const automaticMax = 8;
/** On two cores, a thread makes requests that need the main thread up to a third slower. */
const coresMin = 4;

/** Leaves half of the cores to the main thread, the disk, the garbage collector and the kernel. */
export function automaticThreads(
  { server, devMode }: Pick<Config, "server" | "devMode">,
  cores: () => number,
): number {
  const count = server && !devMode ? cores() : 0;
  return count < coresMin ? 0 : Math.min(automaticMax, Math.floor(count / 2));
}

/** Interprets `http_config.threads`. */
export function threadBudget(config: Config): Pick<PoolOptions, "threadsMax" | "isOnDemand"> {
  const configured = config.settings.number("http_config.threads") ?? -1;
  const isOnDemand = configured < 0;
  return { threadsMax: isOnDemand ? automaticThreads(config, usableCores) : configured, isOnDemand };
}

/** Starts no thread yet. Returns `undefined` if the agent uses none. */
export function openHttpThreads(
  { config, log }: { readonly config: Config; readonly log: Log },
  options: Omit<PoolOptions, "threadsMax" | "isOnDemand" | "crashed">,
): HttpThreads | undefined {
  const { threadsMax, isOnDemand } = threadBudget(config);
  if (threadsMax === 0) return undefined;
  if (!isOnDemand && !canHandOffSockets())
    log.warn("http_config.threads has no effect: HTTP threads need the Bun runtime on Linux");
  const crashed = (error: string): void =>
    log.named("http").error("an HTTP thread failed, and its connections were closed", { error });
  return new HttpThreads({ ...options, threadsMax, isOnDemand, crashed });
}
