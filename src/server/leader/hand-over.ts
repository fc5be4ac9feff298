/**
 * Graceful shutdown for a restart: transfers leadership and drains requests, so that clients fail over without loss.
 *
 * Unlike a leave, the server stays in the Raft configuration and in gossip. See docs/internals/rpc.md#stopping-servers.
 */
import type { Clock } from "../../lib/clock.ts";
import type { Consensus } from "../../ports/consensus.ts";
import type { Log } from "../../lib/log.ts";
import { pause, pauseOrChange, whenResolved } from "../../lib/async/pause.ts";
import { stepDownMs, transferToAnyVoter } from "./transfer.ts";

/** Time for the transfer of a leader that hears no quorum. Short, because an operator is waiting. */
const cutOffTransferMs = 3_000;
/** Drain timeout for in-flight writes, whose outcome is unknown if the response is lost. */
const writesMs = 5_000;
/** Time for the agents to acknowledge the go-away, within `writesMs`. Covers the round trip to a distant datacenter. */
const goAwayMs = 1_000;
const pollMs = 20;
/** Time for the last responses to be sent. */
const drainMs = 250;

export interface HandOverDeps {
  readonly consensus: Consensus;
  readonly clock: Clock;
  readonly log: Log;
  readonly nodeId: string;
  readonly server: {
    readonly isHoldingWrites: boolean;
    /** Starts rejecting requests, so that clients fail over. */
    leave(): void;
    /** Ends the waiting blocking queries, and returns their number. */
    releaseQueries(): number;
  };
  /** The RPC port. Once it is closed, new callers fail fast and try another server. */
  readonly listener: { close(): Promise<void> };
  /** The connections that the port has accepted. */
  readonly rpcListener: { goAway(): void; readonly isGoAwayPending: boolean };
  readonly service: {
    /** Number of in-flight writes. */
    readonly writeCount: number;
    /** Also covers the writes that `server.leave` lets through: those of a leader, and those for other datacenters. */
    refuseWrites(): void;
  };
}

/** Never rejects; afterwards the server can be closed. */
export async function handOver(deps: HandOverDeps): Promise<void> {
  const { consensus, clock, nodeId, server, service, listener, rpcListener } = deps;
  const { role, servers } = consensus.status();
  // A single server has no one to hand over to, so a retry of its waiting queries would fail.
  if (servers.every(({ id }) => id === nodeId)) {
    await listener.close();
    return server.releaseQueries() > 0 ? pause(clock, drainMs) : undefined;
  }

  const hasSuccessor = role === "leader" && (await stepDown(deps));

  // Not earlier: this server learns of its successor only when that one connects.
  await listener.close();
  server.leave();
  service.refuseWrites();
  const endMs = clock.monotonicMs() + writesMs;
  await waitWhile(clock, () => service.writeCount > 0, endMs);

  // Not earlier: a caller stops watching this connection, and would abandon a slow write on it.
  rpcListener.goAway();
  const { leaderId = nodeId } = consensus.status();
  // Without another leader, the wait would save no write, and only delay the election.
  if (hasSuccessor || leaderId !== nodeId) {
    const limitMs = Math.min(endMs, clock.monotonicMs() + goAwayMs);
    await waitWhile(clock, () => rpcListener.isGoAwayPending, limitMs);
  }
  await pause(clock, drainMs);
}

/** Transfers leadership, and passes the waiting writes on. Returns true if another server has taken over. */
async function stepDown(deps: HandOverDeps): Promise<boolean> {
  const { consensus, clock, server } = deps;
  const endMs = clock.monotonicMs() + stepDownMs;
  let hasSuccessor = false;
  const settled = transferToAnyVoter(deps).then((outcome) => {
    hasSuccessor = outcome;
  });
  const wait = (delayMs: number): Promise<void> =>
    pauseOrChange(whenResolved(settled), { clock, delayMs, signal: undefined });

  await wait(cutOffTransferMs);
  if (consensus.status().isCutOff !== true) await wait(Math.max(0, endMs - clock.monotonicMs()));

  // The waiting writes go to the successor from here, since their senders would retry them in any order.
  // A transfer ends with the successor's higher term, before its request for this server's vote, which it may need.
  const isNeeded = (): boolean =>
    server.isHoldingWrites || (hasSuccessor && consensus.status().leaderId === undefined);
  await waitWhile(clock, isNeeded, Math.min(endMs, clock.monotonicMs() + writesMs));
  return hasSuccessor;
}

async function waitWhile(clock: Clock, condition: () => boolean, endMs: number): Promise<void> {
  while (condition() && clock.monotonicMs() < endMs) await pause(clock, pollMs);
}
