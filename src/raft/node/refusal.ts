/** Raft errors beyond those in `ports/consensus.ts`. */
import * as codes from "../../domain/errors/codes.ts";
import { unreachable } from "../../lib/assert.ts";
import { LeadershipLostError, NotLeaderError } from "../../ports/consensus.ts";
import { ProconsulError } from "../../lib/errors.ts";
import type { RefusalReason } from "../core/effects.ts";

/** The leader accepted a write but its disk is full. The write may still commit once there is space. */
export class DiskFullPendingError extends ProconsulError {
  readonly code = "waits-for-room";
  constructor() {
    super("no space left on device: the write may still be applied once the leader has disk space");
  }
}

/** Like `DiskFullPendingError`, for a stalled disk. */
export class DiskStalledPendingError extends ProconsulError {
  readonly code = "waits-for-disk";
  constructor() {
    super("the disk is unresponsive: the write may still be applied once it recovers");
  }
}

/** The core refused; nothing was appended. */
export class RaftRefusedError extends ProconsulError {
  readonly code = "raft-refused";
  readonly reason: RefusalReason;
  constructor(reason: RefusalReason, message: string) {
    super(message);
    this.reason = reason;
  }
}

/** The node was closed, or stopped after a failure. */
export class RaftShutdownError extends ProconsulError {
  readonly code = "raft-shutdown";
  constructor() {
    super("raft is already shutdown");
  }
}

/** Nothing has been applied yet, so there is no state to snapshot. */
export class NothingToSnapshotError extends ProconsulError {
  readonly code = "nothing-to-snapshot";
  constructor() {
    super("nothing new to snapshot");
  }
}

/** A snapshot restore superseded the proposal, which may or may not have been committed before it. */
export class AbortedByRestoreError extends ProconsulError {
  readonly code = "aborted-by-restore";
  constructor() {
    super("snapshot restored while committing log");
  }
}

/** The stored state is inconsistent, so the node cannot start. */
export class RaftDataError extends ProconsulError {
  readonly code = "raft-data";
}

/** Maps a refusal to an error, with Consul's message where one exists. */
export function refusalError(reason: RefusalReason): ProconsulError {
  switch (reason) {
    case "notLeader":
      return new NotLeaderError();
    case "leadershipLost":
      return new LeadershipLostError();
    case "transferInProgress":
      return new RaftRefusedError(reason, codes.transferInProgress.text);
    case "restoreInProgress":
      return new RaftRefusedError(reason, codes.restoreInProgress.text);
    case "diskFull":
      return new RaftRefusedError(
        reason,
        "no space left on device: the leader rejects writes until space is available",
      );
    case "diskHangs":
      return new RaftRefusedError(
        reason,
        "the disk is unresponsive: the leader rejects writes until it recovers",
      );
    case "overloaded":
      return new RaftRefusedError(reason, "timed out enqueuing operation");
    case "changePending":
      return new RaftRefusedError(reason, "a configuration change is not committed yet");
    case "changeInvalid":
      return new RaftRefusedError(reason, "configuration change conflicts with the current configuration");
    case "targetInvalid":
      return new RaftRefusedError(reason, "cannot find peer");
    case "transferTimedOut":
      return new RaftRefusedError(reason, "leadership transfer timeout");
    default:
      return unreachable(reason);
  }
}
