/** Snapshots in memory: for `-dev`, tests and the simulator. */
import type { Clock } from "../../lib/clock.ts";
import type { SnapshotMetadata } from "../core/entry.ts";
import type { Chunks, OpenSnapshot, SnapshotMeta, SnapshotStore, StagedSnapshot } from "./snapshot-store.ts";

const retainedMax = 2;

interface StoredSnapshot {
  readonly meta: SnapshotMeta;
  readonly chunks: readonly Uint8Array[];
}

interface CopiedState {
  readonly sizeBytes: number;
  readonly copies: readonly Uint8Array[];
}

export class MemorySnapshotStore implements SnapshotStore {
  readonly #clock: Clock;
  #snapshots: StoredSnapshot[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  newest(_skipped?: unknown, accepts?: (meta: SnapshotMeta) => boolean): Promise<SnapshotMeta | undefined> {
    return Promise.resolve(this.#snapshots.find(({ meta }) => accepts?.(meta) !== false)?.meta);
  }

  async write(metadata: SnapshotMetadata, chunks: Chunks): Promise<SnapshotMeta> {
    return this.#add(metadata, await copyOf(chunks));
  }

  async stage(chunks: Chunks): Promise<StagedSnapshot> {
    const state = await copyOf(chunks);
    return {
      sizeBytes: state.sizeBytes,
      commit: async (metadata) => this.#add(metadata, state),
      [Symbol.asyncDispose]: () => Promise.resolve(),
    };
  }

  #add(metadata: SnapshotMetadata, { sizeBytes, copies }: CopiedState): SnapshotMeta {
    const meta = {
      ...metadata,
      id: `${metadata.term}-${metadata.index}-${this.#clock.wallMs()}`,
      sizeBytes,
    };
    this.#snapshots.unshift({ meta, chunks: copies });
    this.#snapshots.sort((a, b) => b.meta.term - a.meta.term || b.meta.index - a.meta.index);
    this.#snapshots.length = Math.min(this.#snapshots.length, retainedMax);
    return meta;
  }

  remove(end: { readonly index: number; readonly term: number }): Promise<void> {
    this.#snapshots = this.#snapshots.filter(
      ({ meta }) => meta.index !== end.index || meta.term !== end.term,
    );
    return Promise.resolve();
  }

  removeBefore(end: { readonly index: number; readonly term: number }): Promise<void> {
    if (this.#snapshots.some(({ meta }) => meta.index === end.index && meta.term === end.term)) {
      this.#snapshots = this.#snapshots.filter(({ meta }) => meta.index >= end.index);
    }
    return Promise.resolve();
  }

  open(end: { readonly index: number; readonly term: number }): Promise<OpenSnapshot | undefined> {
    const found = this.#snapshots.find(({ meta }) => meta.index === end.index && meta.term === end.term);
    if (found === undefined) return Promise.resolve(undefined);
    return Promise.resolve({
      meta: found.meta,
      chunks: asyncOf(found.chunks),
      [Symbol.asyncDispose]: () => Promise.resolve(),
    });
  }
}

async function copyOf(chunks: Chunks): Promise<CopiedState> {
  const copies: Uint8Array[] = [];
  let sizeBytes = 0;
  for await (const chunk of chunks) {
    copies.push(chunk.slice());
    sizeBytes += chunk.length;
  }
  return { sizeBytes, copies };
}

async function* asyncOf(chunks: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* chunks;
}
