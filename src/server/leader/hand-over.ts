/**
 * Graceful shutdown for a restart: transfers leadership and drains requests, so that clients fail over without loss.
 *
 * Unlike a leave, the server stays in the Raft configuration and in gossip.
 */
import type { Clock } from "../../lib/clock.ts";
import type { Consensus } from "../../ports/consensus.ts";
import type { Log } from "../../lib/log.ts";
import { pause } from "../../lib/async/pause.ts";

/** Short, because an operator is waiting and the others can elect a leader anyway. */
const transferMs = 3_000;
/** Drain timeout for in-flight writes, whose outcome is unknown if the response is lost. */
const writesMs = 5_000;
const pollMs = 20;
/** Time for the last responses to be sent. */
const drainMs = 250;

export interface HandOverDeps {
  readonly consensus: Consensus;
  readonly clock: Clock;
  readonly log: Log;
  readonly server: {
    readonly isHoldingWrites: boolean;
    /** Starts rejecting requests, so that clients fail over. */
    leave(): void;
    /** Ends the waiting blocking queries, and returns their number. */
    releaseQueries(): number;
  };
  /** The RPC port. Once it is closed, new callers fail fast and try another server. */
  readonly listener: { close(): Promise<void> };
  readonly service: {
    /** Number of in-flight writes. */
    readonly writeCount: number;
  };
}

/** Never rejects; afterwards the server can be closed. */
export async function handOver({
  consensus,
  clock,
  log,
  server,
  service,
  listener,
}: HandOverDeps): Promise<void> {
  const { role, servers } = consensus.status();
  // A single server has no one to hand over to, so a retry of its waiting queries would fail.
  if (servers.length < 2) {
    await listener.close();
    return server.releaseQueries() > 0 ? pause(clock, drainMs) : undefined;
  }

  if (role === "leader") {
    const transfer = consensus.transferLeadership().catch((error: unknown) => {
      log.warn("failed to transfer leadership", { error: String(error) });
    });
    await Promise.race([transfer, pause(clock, transferMs)]);
    // The waiting writes go to the successor from here, since their senders would retry them in any order.
    const limitMs = clock.monotonicMs() + writesMs;
    while (server.isHoldingWrites && clock.monotonicMs() < limitMs) await pause(clock, pollMs);
  }

  // Not earlier: this server learns of its successor only when that one connects.
  await listener.close();
  server.leave();
  const endMs = clock.monotonicMs() + writesMs;
  while (service.writeCount > 0 && clock.monotonicMs() < endMs) await pause(clock, pollMs);
  await pause(clock, drainMs);
}
