/**
 * Graceful leave of a server, preserving quorum.
 *
 * A leader first transfers leadership, or removes itself from the Raft configuration if that fails. The server then
 * leaves gossip, and the leader removes it. Source: Consul's Server.Leave.
 */
import type { Clock } from "../../lib/clock.ts";
import type { Consensus } from "../../ports/consensus.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { pause } from "../../lib/async/pause.ts";
import { transferToAnyVoter } from "./transfer.ts";

/** Time to wait for the leader to remove this server. */
const removalGraceMs = 5_000;
const removalPollMs = 50;

export interface LeaveDeps {
  readonly consensus: Consensus;
  readonly clock: Clock;
  readonly log: Log;
  readonly nodeId: string;
  /** Leave the gossip pools; `leaveWan` is absent without a WAN pool. */
  readonly leaveWan?: () => Promise<void>;
  leaveLan(): Promise<void>;
  /** Starts rejecting requests, so that clients fail over. */
  refuseRequests(): void;
  /** Time allowed for in-flight requests to finish. */
  readonly drainMs: number;
}

/** Leaves the cluster; the server can then be closed. Never rejects: failures are logged. */
export async function leaveServer(deps: LeaveDeps): Promise<void> {
  const { consensus, clock, log } = deps;
  log.info("server starting leave");
  const removedItself = await stepDown(deps);
  if (deps.leaveWan !== undefined) {
    await attempt(log, "failed to leave WAN Serf cluster", deps.leaveWan);
  }
  await attempt(log, "failed to leave LAN Serf cluster", () => deps.leaveLan());
  // Only after leaving gossip, so that rejected clients already see that this server has left.
  log.info("Waiting to drain RPC traffic", { drain_time: `${deps.drainMs}ms` });
  deps.refuseRequests();
  await pause(clock, deps.drainMs);
  // If this server is still the leader, no other can remove it.
  if (removedItself || consensus.status().role === "leader") return;
  if (!(await waitForRemoval(deps))) {
    log.warn("failed to leave raft configuration gracefully, timeout");
  }
}

/** Gives up leadership if there are other voters. Returns true if it removed itself from the configuration. */
async function stepDown(deps: LeaveDeps): Promise<boolean> {
  const { consensus, log, nodeId } = deps;
  const { role, servers } = consensus.status();
  if (role !== "leader" || servers.filter(({ voter }) => voter).length < 2) return false;
  if (await transferToAnyVoter(deps)) return false;
  return attempt(log, "failed to remove ourself as raft peer", () => consensus.removeServer(nodeId));
}

/** Waits for this server's removal from the Raft configuration. Returns false on timeout. */
async function waitForRemoval({ consensus, clock, nodeId }: LeaveDeps): Promise<boolean> {
  const endMs = clock.monotonicMs() + removalGraceMs;
  const isMember = (): boolean => consensus.status().servers.some(({ id }) => id === nodeId);
  while (isMember() && clock.monotonicMs() < endMs) await pause(clock, removalPollMs);
  return !isMember();
}

async function attempt(log: Log, failure: string, call: () => Promise<void>): Promise<boolean> {
  try {
    await call();
    return true;
  } catch (error) {
    log.error(failure, { error: messageOf(error) });
    return false;
  }
}
