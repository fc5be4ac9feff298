/**
 * The replicated state machine (FSM): applies log commands, and takes and restores snapshots.
 *
 * Deterministic: the same log gives the same state and a byte-identical snapshot. A command type without a handler is
 * skipped and recorded as a gap. A Consul leader may write commands that this version does not know, and a server that
 * lacks them is more useful than one that halts.
 * Source: protocol reference, FSM sections 1 and 3.
 */
import { decodeSliced, slicedDecodeBytesMin } from "../wire/schema/decode-sliced.ts";
import { assert } from "../lib/assert.ts";
import {
  PausedCommand,
  applyAfter,
  type StateMachine,
  type LoadedState,
  type StateLoader,
} from "../ports/consensus.ts";
import { markLogResumed } from "../state/kv/revisions.ts";
import { namespaceScopes } from "../state/namespaces/table.ts";
import { StateStore } from "../state/store/store.ts";
import { MsgpackReader } from "../wire/msgpack/reader.ts";
import { MsgpackWriter } from "../wire/msgpack/writer.ts";
import { SnapshotHeader } from "../wire/structs/operator.ts";
import {
  commandType,
  ignoreUnknownTypeFlag,
  notUnderstood,
  type AnyCommand,
  type RestoreRecord,
  type SnapshotPart,
  type SnapshotRecord,
} from "./command.ts";
import { checkpointTypeByte, type CheckpointListener } from "./checksums/checkpoint.ts";
import { indexPart } from "./index-records.ts";
import { handOverLocks } from "../state/locks/handover.ts";
import { resumeLockDelays } from "../state/locks/lock-delays.ts";
import { type SlicedWork, completeWork, isSliced, stepsPerYield } from "../lib/async/sliced-work.ts";
import { StateDecoder } from "./state-decoder.ts";
import type { EncodedChunks } from "../lib/bytes/sized-chunks.ts";

/** Approximate size of snapshot chunks. */
const chunkBytes = 64 * 1024;

export class Fsm implements StateMachine {
  readonly #store: StateStore;
  readonly #commands = new Map<number, AnyCommand>();
  readonly #restores = new Map<number, RestoreRecord<never>>();
  readonly #parts: readonly SnapshotPart[];
  readonly #gaps = new Map<number, number>();
  #gapListener: (type: number, index: number) => void = () => undefined;
  #restoreListener: () => void = () => undefined;
  #checkpointListener: CheckpointListener | undefined;
  #appliedIndex = 0;
  /** True from a restore until the next command. */
  #isRestored = false;
  #paused: SlicedWork<unknown> | undefined;
  #stepsPerTurn = stepsPerYield;

  constructor(store: StateStore, commands: readonly AnyCommand[], parts: readonly SnapshotPart[]) {
    this.#store = store;
    for (const command of commands) {
      assert(!this.#commands.has(command.type), `command ${command.type} has one handler`);
      this.#commands.set(command.type, command);
    }
    this.#parts = [...parts, indexPart];
    for (const record of this.#parts.flatMap((part) => part.restore)) {
      assert(!this.#restores.has(record.type), `record type ${record.type} has one reader`);
      this.#restores.set(record.type, record);
    }
  }

  /**
   * Applies one command, fires the affected watches and returns the command's result. A long command that does not end
   * within a turn returns a `PausedCommand` instead.
   *
   * A user-restored snapshot may come from a log that is ahead of ours. Row indexes then continue from the snapshot's
   * index, identically on every server, until the log catches up. So an index that a client has seen is never reused.
   */
  apply(logIndex: number, bytes: Uint8Array, decoded?: unknown): unknown {
    assert(this.#paused === undefined, "a paused command ends before the next begins");
    const index = Math.max(logIndex, this.#appliedIndex + 1);
    this.#appliedIndex = index;
    if (this.#isRestored) for (const scope of namespaceScopes(this.#store)) markLogResumed(scope, index);
    this.#isRestored = false;
    const type = bytes[0] ?? 0;
    const command = this.#commands.get(type & ~ignoreUnknownTypeFlag);
    if (command === undefined) {
      if (type === checkpointTypeByte) return this.#checkpoint(logIndex);
      if ((type & ignoreUnknownTypeFlag) === 0) this.#addGap(type);
      return undefined;
    }
    if (decoded !== undefined || bytes.length < slicedDecodeBytesMin) {
      return this.#begin(command, index, (decoded ?? this.decode(bytes)) as never);
    }
    const decoding = decodeSliced(command.codec, new MsgpackReader(bytes, 1));
    return applyAfter(decoding, (body) => this.#begin(command, index, body as never));
  }

  #begin(command: AnyCommand, index: number, body: never): unknown {
    const store = this.#store;
    if (command.isLong?.(store, body) === true) {
      store.beginLong();
      return this.#turn(command, this.#runLong(command, index, body));
    }
    // A generator would add to the cost of every plain write. The commit settles the store.
    const result = completeWork(command.apply(store, index, body));
    completeWork(handOverLocks(store, index));
    return this.#commit(command, result);
  }

  *#runLong(command: AnyCommand, index: number, body: never): SlicedWork<unknown> {
    const store = this.#store;
    const outcome = command.apply(store, index, body);
    const result = isSliced(outcome) ? yield* outcome : outcome;
    const handover = handOverLocks(store, index);
    if (isSliced(handover)) yield* handover;
    const rest = store.settle();
    if (isSliced(rest)) yield* rest;
    return result;
  }

  #turn(command: AnyCommand, work: SlicedWork<unknown>): unknown {
    for (let steps = 0; steps < this.#stepsPerTurn; steps += 1) {
      const step = work.next();
      if (step.done === true) return this.#commit(command, step.value);
    }
    this.#store.pause();
    this.#paused = work;
    return new PausedCommand(() => {
      assert(this.#paused === work, "a restore ends a paused command for good");
      this.#paused = undefined;
      this.#store.resume();
      return this.#turn(command, work);
    });
  }

  #commit({ type }: AnyCommand, result: unknown): unknown {
    this.#store.commit();
    if (result === notUnderstood) this.#addGap(type);
    return result;
  }

  /** Unwinds a paused command. The caller replaces the whole state. */
  #abandon(): void {
    if (this.#paused === undefined) return;
    this.#store.resume();
    this.#paused.return(undefined);
    this.#paused = undefined;
  }

  decode(bytes: Uint8Array): unknown {
    const command = this.#commands.get((bytes[0] ?? 0) & ~ignoreUnknownTypeFlag);
    return command?.codec.decode(new MsgpackReader(bytes, 1));
  }

  /**
   * Counts of skipped or unsupported commands since the last restore, by type. If there are any, this server's
   * snapshots are incomplete.
   */
  get gaps(): ReadonlyMap<number, number> {
    return this.#gaps;
  }

  /** Sets the number of yields after which a long command pauses. A simulation pauses at each. */
  pauseEvery(steps: number): this {
    this.#stepsPerTurn = steps;
    return this;
  }

  /** Calls `listener` the first time that each command type is skipped. */
  onGap(listener: (type: number, index: number) => void): void {
    this.#gapListener = listener;
  }

  /** Calls `listener` after a snapshot has replaced the state. */
  onRestore(listener: () => void): void {
    this.#restoreListener = listener;
  }

  snapshot(): EncodedChunks {
    return snapshotOf(this.#parts, this.#capture(), this.#appliedIndex);
  }

  /** Notifies `listener` of each checkpoint command and each restore. */
  onCheckpoint(listener: CheckpointListener): void {
    this.#checkpointListener = listener;
  }

  /** Returns the present state, unaffected by later commands. */
  #capture(): StateStore {
    assert(this.#paused === undefined, "a snapshot waits for a paused command");
    return StateStore.copyOf(this.#store);
  }

  /** Changes no state, as on the servers that skip the command. */
  #checkpoint(logIndex: number): number {
    this.#checkpointListener?.captured(logIndex, recordsOf(this.#parts, this.#capture(), this.#appliedIndex));
    return logIndex;
  }

  #addGap(type: number): void {
    const count = this.#gaps.get(type) ?? 0;
    this.#gaps.set(type, count + 1);
    if (count === 0) this.#gapListener(type, this.#appliedIndex);
  }

  /** Passes the decoded state to `check` as a `StateStore`. */
  load(): StateLoader {
    const { fresh, replace } = this.#store.prepare();
    const decoder = new StateDecoder(fresh, this.#restores);
    const loadedAt = (lastIndex: number): LoadedState => ({
      install: () => this.#install(replace, lastIndex),
      encode: () => snapshotOf(this.#parts, StateStore.copyOf(fresh), lastIndex),
    });

    return {
      write: (chunk) => decoder.write(chunk),
      *end(check) {
        const loaded = loadedAt(yield* decoder.end());
        if (check !== undefined) yield* check(fresh, loaded.encode);
        return loaded;
      },
    };
  }

  #install(replace: () => void, lastIndex: number): void {
    this.#abandon();
    replace();
    for (const scope of namespaceScopes(this.#store)) resumeLockDelays(scope);
    this.#appliedIndex = lastIndex;
    this.#isRestored = true;
    this.#gaps.clear();

    this.#checkpointListener?.restored();
    this.#restoreListener();
  }

  /** Replaces all state without a pause. On `DecodeError` the state is unchanged. */
  restore(state: Uint8Array): void {
    const loader = this.load();
    completeWork(loader.write(state));
    completeWork(loader.end()).install();
  }
}

function snapshotOf(parts: readonly SnapshotPart[], view: StateStore, lastIndex: number): EncodedChunks {
  const inPlace = (): Iterable<Uint8Array> => snapshotStream(recordsOf(parts, view, lastIndex), lastIndex);
  return {
    inPlace,
    *[Symbol.iterator]() {
      for (const chunk of inPlace()) yield chunk.slice();
    },
  };
}

function* recordsOf(
  parts: readonly SnapshotPart[],
  view: StateStore,
  lastIndex: number,
): Generator<SnapshotRecord> {
  for (const part of parts) yield* part.records(view, lastIndex);
}

function* snapshotStream(records: Iterable<SnapshotRecord>, lastIndex: number): Generator<Uint8Array> {
  const writer = new MsgpackWriter(chunkBytes + 4096);
  SnapshotHeader.encode(writer, { LastIndex: lastIndex });
  for (const { kind, value } of records) {
    writer.byte(kind.type);
    kind.codec.encode(writer, value as never);
    if (writer.length < chunkBytes) continue;
    yield writer.view();
    writer.rewind();
  }

  // Consul always ends a snapshot with the state of chunked commands. We never have one in progress.
  writer.byte(commandType.chunkingState);
  writer.mapHeader(1);
  writer.text("ChunkMap");
  writer.mapHeader(0);
  yield writer.take();
}
