/** Follower side of InstallSnapshot: tracks the transfers, and installs or drops each snapshot once it is stored. */
import { assert, must } from "../../../lib/assert.ts";
import type { SnapshotMetadata } from "../entry.ts";
import { receivedSnapshotProblem } from "../message-problem.ts";
import type { InstallSnapshotRequest, InstallSnapshotResponse } from "../messages.ts";
import type { RaftState } from "../state.ts";

interface Transfer {
  readonly message: InstallSnapshotRequest;
  readonly from: string | undefined;
}

export class SnapshotReceiver {
  readonly #state: RaftState;
  readonly #transfers = new Map<number, Transfer>();

  constructor(state: RaftState) {
    this.#state = state;
  }

  /** Asks the driver for the data, unless the sender is deposed or the snapshot would roll back applied state. */
  begin(inboundId: number, transfer: Transfer): void {
    const state = this.#state;
    const { message } = transfer;
    if (message.term < state.term) return state.outbox.reply(inboundId, this.#response(false));

    state.recordLeaderCommit(message.lastLogIndex);
    if (message.lastLogIndex <= state.commitIndex) {
      return state.outbox.replyAfterWrite(inboundId, this.#response(true));
    }

    state.adoptClusterId(message.header.clusterId);
    this.#transfers.set(inboundId, transfer);
    state.outbox.receiveSnapshot({ inboundId, ...transfer });
  }

  /** Decides on a snapshot that the driver has stored or lost. Returns true if it is acknowledged. */
  end(inboundId: number, isStored: boolean): boolean {
    const state = this.#state;
    const { message, from } = must(this.#transfers.get(inboundId), "a received snapshot was requested");
    this.#transfers.delete(inboundId);

    if (!isStored || !state.rules.mayInstallSnapshot(message.term, state.term)) {
      if (isStored) this.#drop(message);
      state.outbox.replyAfterWrite(inboundId, this.#response(false));
      return false;
    }

    const problem = receivedSnapshotProblem(state, message);
    if (problem !== undefined) {
      this.#drop(message);
      state.outbox.refuseRequest(inboundId, { message, from, problem });
      return false;
    }

    if (message.lastLogIndex > state.commitIndex) this.#install(snapshotMetadataOf(message));
    else if (message.lastLogIndex < (state.snapshot?.index ?? 0)) this.#drop(message);
    state.outbox.replyAfterWrite(inboundId, this.#response(true));
    return true;
  }

  /**
   * Retains the entries after the snapshot if the log contains its last one, because this server may have acknowledged
   * them. Otherwise the log conflicts or is too short, and is discarded (§5.1).
   */
  #install(metadata: SnapshotMetadata): void {
    const state = this.#state;
    assert(state.leader?.id !== state.id, "a leader installs no snapshot of a peer (R25)");

    const { index, configuration, configurationIndex } = metadata;
    const end = { index, term: state.rules.snapshotTerm(metadata.term) };
    if (state.log.termAt(index) === metadata.term) {
      state.log.setSnapshotEnd(end);
      state.commitThrough(index);
    } else {
      state.log.restart(end);
      state.membership.restart({ configuration, index: configurationIndex });
    }

    state.jumpTo(metadata);
    state.divergence = undefined;
  }

  /** Deletes a snapshot, so that no restart loads it. That would also delete a current one with the same end. */
  #drop({ lastLogIndex: index, lastLogTerm: term }: InstallSnapshotRequest): void {
    const { snapshot, outbox } = this.#state;
    if (snapshot?.index !== index || snapshot.term !== term) outbox.dropSnapshot({ index, term });
  }

  #response(success: boolean): InstallSnapshotResponse {
    const { header, term } = this.#state;
    return { kind: "installSnapshotResponse", header, term, success };
  }
}

export function snapshotMetadataOf(message: InstallSnapshotRequest): SnapshotMetadata {
  const { lastLogIndex: index, lastLogTerm: term, configuration, configurationIndex, checksums } = message;
  return { index, term, configuration, configurationIndex, checksums };
}
