/** Decides how many threads an agent may use for its connections. */
import type { Config } from "../config/config.ts";
import { usableCores } from "../runtime/host/cores.ts";
import type { ThreadGroupOptions } from "../runtime/http/threads/thread-group.ts";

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
export function threadBudget(config: Config): Pick<ThreadGroupOptions, "threadsMax" | "isOnDemand"> {
  const configured = config.settings.number("http_config.threads") ?? -1;
  const isOnDemand = configured < 0;
  return { threadsMax: isOnDemand ? automaticThreads(config, usableCores) : configured, isOnDemand };
}
