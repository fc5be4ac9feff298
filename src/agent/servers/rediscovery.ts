/**
 * Rediscovers servers while a client knows none, or a server without a leader misses peers.
 *
 * Gossip only retries the old addresses. If the servers were replaced, the `retry_join` names resolve to the new ones,
 * so they are joined again. A server's first join also succeeds if it reaches only itself. One success informs the
 * whole pool, so members of a larger pool retry less often, which bounds the DNS load.
 */
import { Backoff } from "../../lib/async/backoff.ts";
import type { Clock } from "../../lib/clock.ts";
import type { ConsensusStatus } from "../../ports/consensus.ts";
import { pause, waitForWake } from "../../lib/async/pause.ts";

export interface RediscoveryOptions {
  /** As configured. Names are resolved on each attempt. */
  readonly addresses: readonly string[];
  /** Maximum backoff in a small pool. */
  readonly intervalMs: number;
  /** Reports whether the agent needs servers that it does not know. */
  lacksServers(): boolean;
  /** Returns the number of alive members. */
  poolSize(): number;
  /** Calls `lost` whenever a server is removed, until disposed. */
  onServerLost(lost: () => void): Disposable;
  /** Returns the number of nodes joined. Logs and rejects if there were none. */
  join(addresses: readonly string[]): Promise<number>;
  /** Uniform integer below `limit`. */
  random(limit: number): number;
}

const pauseMinMs = 1_000;
/** Pool size above which the delay grows proportionally. */
const requestersMax = 32;

/** Reports whether joining could give a server a leader. With all peers present, it would only add load. */
export function missesPeers(
  { leaderId, servers }: Pick<ConsensusStatus, "leaderId" | "servers">,
  { aliveCount, bootstrapExpect }: { readonly aliveCount: number; readonly bootstrapExpect: number },
): boolean {
  const expected = servers.length || bootstrapExpect;
  return leaderId === undefined && (expected === 0 || aliveCount < expected);
}

/** Rejoins whenever the agent lacks servers. Resolves when aborted. */
export async function rediscoverServers(
  clock: Clock,
  options: RediscoveryOptions,
  signal: AbortSignal,
): Promise<void> {
  if (options.addresses.length === 0) return;
  // The initial join may not have found a server either.
  while (!signal.aborted) {
    await findServers(clock, options, signal);
    await waitForWake(options.onServerLost, signal);
  }
}

async function findServers(clock: Clock, options: RediscoveryOptions, signal: AbortSignal): Promise<void> {
  const backoff = new Backoff({ firstMs: pauseMinMs, maxMs: Math.max(options.intervalMs, pauseMinMs) });
  for (;;) {
    await pause(clock, spread(backoff.nextMs(), options), signal);
    if (signal.aborted || !options.lacksServers()) return;
    // A failed attempt is retried.
    await options.join(options.addresses).catch(() => 0);
  }
}

/** Applies ±50 % jitter and scales by pool size, so that agents do not retry together. */
function spread(pauseMs: number, { poolSize, random }: RediscoveryOptions): number {
  const share = Math.max(1, poolSize() / requestersMax);
  return share * (pauseMs / 2 + random(pauseMs));
}
