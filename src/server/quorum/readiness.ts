/** Decides whether an agent should get traffic, and whether a rolling restart may go on after it. */
import { pause } from "../../lib/async/pause.ts";
import type { Clock } from "../../lib/clock.ts";
import { serversFormQuorum, type Consensus } from "../../ports/consensus.ts";
import type { ReadyVerdict } from "../../wire/structs/quorum.ts";
import type { FreshnessTracker } from "../freshness/tracker.ts";

/** Returns `undefined` if no leader responds. Never rejects. */
export type ReadyCheck = () => Promise<ReadyVerdict | undefined>;

/**
 * Returns a function that runs `check`, once for concurrent callers. Without a leader the last verdict holds: an agent
 * that was ready keeps serving DNS and stale reads, and one that has just started has nothing current to serve.
 */
export function withLastVerdict(check: ReadyCheck): () => Promise<ReadyVerdict> {
  let wasReady = false;
  let running: Promise<ReadyVerdict> | undefined;
  const run = async (): Promise<ReadyVerdict> => {
    const verdict = await check();
    wasReady = verdict?.Ready ?? wasReady;
    const Reason = wasReady ? "no leader responds; DNS and stale reads still work" : "no leader responds";
    return verdict ?? { Ready: wasReady, Reason };
  };
  return () => {
    running ??= run().finally(() => {
      running = undefined;
    });
    return running;
  };
}

export interface ServerReadinessDeps {
  readonly ownId: string;
  readonly consensus: Pick<Consensus, "status">;
  readonly clock: Clock;
  readonly freshness: FreshnessTracker;
  /** Asks the server at `address` for its last log index. Returns `undefined` if it does not respond. */
  lastIndexAt(address: string): Promise<number | undefined>;
  /** Compares this server's data with a peer's. Never rejects. */
  differsFrom(id: string): Promise<boolean>;
  /** Reports whether this server may stay a non-voter: as a read replica, or as a standby. */
  mayStandBy(): boolean;
}

/** Time to apply the entries that the leader had when it was asked. */
const catchUpMs = 1_500;
const pollMs = 50;

/** Compares with the leader's own index, because a follower's commit index ends at the entries that it has. */
export async function checkServer(deps: ServerReadinessDeps): Promise<ReadyVerdict | undefined> {
  const { ownId, consensus, clock } = deps;
  const { role, lastIndex, leaderId = "", leaderAddress, isDiverged } = consensus.status();
  if (isDiverged === true) {
    return { Ready: false, Reason: "this server's snapshot contradicts the leader's log" };
  }
  if (leaderAddress === undefined) return undefined;

  const [target, hasOtherData] =
    role === "leader"
      ? [lastIndex, false]
      : await Promise.all([deps.lastIndexAt(leaderAddress), deps.differsFrom(leaderId)]);
  if (hasOtherData) return { Ready: false, Reason: "this server's data differs from the leader's" };
  if (target === undefined) return undefined;
  for (
    let waitedMs = 0;
    consensus.status().appliedIndex < target && waitedMs < catchUpMs;
    waitedMs += pollMs
  ) {
    await pause(clock, pollMs, new AbortController().signal);
  }

  const status = consensus.status();
  // A leader that has lost its quorum cannot commit.
  if (status.leaderAddress === undefined || status.isCutOff === true) return undefined;
  if (status.appliedIndex < target) {
    return {
      Ready: false,
      Reason: `this server is ${target - status.appliedIndex} entries behind the leader`,
    };
  }
  if (status.repairFromIndex !== undefined) {
    return { Ready: false, Reason: "this server's log is not complete yet" };
  }

  // A leader with a full disk has found no successor, and may be the last server that serves reads.
  if (status.role !== "leader" && deps.freshness.assess(status, clock.monotonicMs()) === "lagging") {
    const cause =
      status.diskProblem === undefined
        ? "it has lagged behind the leader"
        : `its disk is ${status.diskProblem}`;
    return { Ready: false, Reason: `this server is not current: ${cause}` };
  }

  const isVoter = status.servers.some(({ id, voter }) => id === ownId && voter);
  return isVoter || !serversFormQuorum(status) || deps.mayStandBy()
    ? { Ready: true, Reason: "this server has caught up with the leader" }
    : { Ready: false, Reason: "this server is not a voter yet" };
}
