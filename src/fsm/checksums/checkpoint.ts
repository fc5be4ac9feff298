/** Log command 52, at which every server captures its state. It is one byte, which Consul skips. */
import type { Consensus } from "../../ports/consensus.ts";
import { commandType, ignoreUnknownTypeFlag, type SnapshotRecord } from "../command.ts";

export const checkpointTypeByte: number = commandType.stateCheckpoint | ignoreUnknownTypeFlag;

export interface CheckpointListener {
  /** Receives the state at a log index. The records can be read once, at any later time. */
  captured(index: number, records: Iterable<SnapshotRecord>): void;
  /** Called when a snapshot has replaced the state. */
  restored(): void;
}

/** Resolves with the checkpoint's log index once this server has captured its state. */
export function proposeCheckpoint(consensus: Pick<Consensus, "propose">): Promise<number> {
  return consensus.propose(Uint8Array.of(checkpointTypeByte)) as Promise<number>;
}
