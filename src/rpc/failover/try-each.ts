import type { Clock } from "../../lib/clock.ts";
import { RpcConnectionError } from "../../wire/rpc/error-text.ts";
import type { RpcServer } from "../service.ts";
import { findNewerServers } from "./newer-servers.ts";
import type { ServerMonitor } from "./server-monitor.ts";
import { retryStep } from "../../wire/rpc/retries/retry-step.ts";
import { eachServerRules } from "../../wire/rpc/retries/retry-rules.ts";

/** Least time for a refusal. A server that takes longer has waited for a leader, so the next must name one. */
const refusalTimeoutMsMin = 1_000;

export interface ServerChoice {
  readonly clock: Clock;
  readonly monitor: Pick<ServerMonitor, "responseTimeoutMs" | "findWithLeader">;
  servers(): readonly RpcServer[];
  /** Throws if there is no candidate. */
  choose(candidates: readonly RpcServer[]): RpcServer;
}

export interface Attempt<T> {
  readonly isIdempotent: boolean;
  readonly signal?: AbortSignal | undefined;
  /** `spentMs` is the duration of the earlier attempts. */
  send(server: RpcServer, spentMs: number): Promise<T>;
}

/** Tries each server once, as far as that is safe. Rejects with the last error. */
export async function tryEach<T>(
  { clock, monitor, servers, choose }: ServerChoice,
  { isIdempotent, signal, send }: Attempt<T>,
): Promise<T> {
  const tried = new Set<string>();
  let spentMs = 0;
  let hasSoughtLeader = false;
  for (let left = servers(); ;) {
    const server = choose(left);
    const refusalTimeoutMs = Math.max(refusalTimeoutMsMin, monitor.responseTimeoutMs(server));
    const startMs = clock.monotonicMs();
    try {
      return await send(server, spentMs);
    } catch (error) {
      if (signal?.aborted === true) throw error;

      const tookMs = clock.monotonicMs() - startMs;
      tried.add(server.name);
      const untried = withoutNames(servers(), tried);
      const newer = findNewerServers(error, server, untried);

      const step = retryStep(eachServerRules, {
        error,
        isIdempotent,
        isWindowOver: !(error instanceof RpcConnectionError) && tookMs > refusalTimeoutMs,
        hasUntriedServer: untried.length > 0,
        hasNewerServer: newer.length > 0,
        maySeekLeader: untried.length > 0 && !hasSoughtLeader,
      });
      if (step === "fail" || step === "time-out") throw error;

      left = step === "try-newer" ? newer : untried;
      if (step === "seek-leader") {
        hasSoughtLeader = true;
        const found = await monitor.findWithLeader(server);
        left = untried.filter(({ name }) => name === found?.name);
        if (left.length === 0) throw error;
      }
      spentMs += tookMs;
    }
  }
}

export function withoutNames(
  servers: readonly RpcServer[],
  names: ReadonlySet<string>,
): readonly RpcServer[] {
  return servers.filter(({ name }) => !names.has(name));
}
