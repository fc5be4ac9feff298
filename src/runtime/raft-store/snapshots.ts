/**
 * On-disk snapshots in the layout of HashiCorp's FileSnapshotStore: `<term>-<index>-<ms>/{meta.json,state.bin}`.
 *
 * A snapshot is written to `….tmp`, synced, and renamed durably, so a name without `.tmp` was complete. Every
 * read verifies the checksum.
 */
import { mkdir, open, readdir, rename, rm, type FileHandle } from "node:fs/promises";
import { join } from "node:path";
import type { Clock } from "../../lib/clock.ts";
import { sameBytes } from "../../lib/bytes/same-bytes.ts";
import { Crc64 } from "../../lib/bytes/crc64.ts";
import { DecodeError, errnoOf, messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { isDamage, StorageError, type StorageFailure } from "../../lib/errors/storage-error.ts";
import type { SnapshotMetadata } from "../../raft/core/entry.ts";
import type { Integrity } from "../../raft/node/integrity.ts";
import type {
  Chunks,
  FileSnapshotMeta,
  OpenSnapshot,
  SnapshotMeta,
  SnapshotMetaCodec,
  SnapshotStore,
  StagedSnapshot,
} from "../../raft/node/snapshot-store.ts";
import { ignoreMissing } from "../data/missing-file.ts";
import { syncAll, syncDirectory } from "../data/sync.ts";
import { requireDamage } from "./error.ts";
import { evictFromCache } from "./reread.ts";
import { setSnapshotAside } from "./set-aside.ts";
import { SnapshotMetadataFiles } from "./snapshot-metadata.ts";
import { asGarbage } from "../../lib/bytes/sized-chunks.ts";

const retainedMax = 2;
const removedMax = 256;
/**
 * Write buffer size, since one system call per record would dominate. Writing a large state yields to the event loop
 * after each buffer, about every 2 ms.
 */
const bufferBytes = 131_072;
const directoryName = /^\d+-\d+-\d+$/;
const temporaryName = /^\d+-\d+-\d+\.tmp$/;

type WrittenState = Pick<FileSnapshotMeta, "sizeBytes" | "crc">;

export interface SnapshotStoreOptions {
  /** `…/raft/snapshots`, created if absent. */
  readonly path: string;
  readonly codec: SnapshotMetaCodec;
  readonly clock: Clock;
  readonly log: Log;
}

/** Opens a store and removes partial snapshots. Rejects with `StorageError`. */
export async function openSnapshotStore(options: SnapshotStoreOptions): Promise<SnapshotStore> {
  const { path } = options;
  try {
    await mkdir(path, { recursive: true, mode: 0o700 });
    for (const name of await readdir(path)) {
      if (temporaryName.test(name)) await rm(join(path, name), { recursive: true });
    }
    // Log compaction relies on the snapshots found here, and a kill may have left a rename unsynced.
    await syncDirectory(path);
  } catch (error) {
    throw toStorageError(error, `cannot use ${path} for snapshots`);
  }
  return new FileSnapshotStore(options);
}

class FileSnapshotStore implements SnapshotStore {
  readonly integrity: Integrity = {
    onDamage: (listener) => void (this.#onDamage = listener),
    scrub: () => this.#scrub(),
  };
  #onDamage: ((damage: StorageError) => void) | undefined;
  /** IDs of the last snapshots that this store deleted or set aside. A concurrent read finds their files missing. */
  #removed: readonly string[] = [];
  /** The last repair of metadata, which must not create a file in a directory that is being deleted. */
  #repairing: Promise<void> | undefined;
  readonly #path: string;
  readonly #metadata: SnapshotMetadataFiles;
  readonly #clock: Clock;
  readonly #log: Log;

  constructor(options: SnapshotStoreOptions) {
    this.#path = options.path;
    this.#metadata = new SnapshotMetadataFiles(options);
    this.#clock = options.clock;
    this.#log = options.log;
  }

  async newest(
    skipped?: (damage: StorageError) => void,
    accepts?: (meta: SnapshotMeta) => boolean,
  ): Promise<SnapshotMeta | undefined> {
    const skip = (id: string, damage: StorageError): void => {
      this.#log.error("skipping a damaged snapshot", { id, problem: damage.message });
      skipped?.(damage);
    };
    for (const meta of await this.#list(skip)) {
      if (accepts?.(meta) === false) continue;
      try {
        await using handle = await open(this.#statePath(meta), "r");
        for await (const chunk of readState(handle, meta)) void chunk;
        return meta;
      } catch (error) {
        skip(meta.id, requireDamage(error, this.#statePath(meta)));
      }
    }
    return undefined;
  }

  async write(metadata: SnapshotMetadata, chunks: Chunks, crc?: Uint8Array): Promise<SnapshotMeta> {
    const id = await this.#freeId(metadata);
    return this.#inTemporary(id, async (temporary) => {
      const state = await this.#writeState(temporary, chunks);
      if (crc !== undefined && !sameBytes(crc, state.crc)) {
        throw new StorageError(
          "failed",
          `snapshot ${id} was damaged in transit: its checksum does not match`,
        );
      }
      return this.#publish(temporary, { ...metadata, id, ...state });
    });
  }

  async stage(chunks: Chunks): Promise<StagedSnapshot> {
    const name = await this.#freeId({ term: 0, index: 0 });
    const state = await this.#inTemporary(name, (temporary) => this.#writeState(temporary, chunks));
    return {
      sizeBytes: state.sizeBytes,
      commit: (metadata) =>
        this.#inTemporary(name, async (temporary) =>
          this.#publish(temporary, { ...metadata, id: await this.#freeId(metadata), ...state }),
        ),
      // The next start removes what is left.
      [Symbol.asyncDispose]: () =>
        this.#removeTemporary(name).catch((error: unknown) =>
          this.#log.warn("failed to remove a partial snapshot", { error: messageOf(error) }),
        ),
    };
  }

  /** Passes `work` the path of a temporary directory, and removes that if `work` fails. */
  async #inTemporary<T>(name: string, work: (temporary: string) => Promise<T>): Promise<T> {
    try {
      return await work(join(this.#path, `${name}.tmp`));
    } catch (error) {
      await this.#removeTemporary(name);
      if (!(error instanceof Error) || !("syscall" in error)) throw error;
      throw toStorageError(error, `cannot write snapshot ${name} in ${this.#path}`);
    }
  }

  #removeTemporary(name: string): Promise<void> {
    return rm(join(this.#path, `${name}.tmp`), { recursive: true, force: true });
  }

  async #writeState(temporary: string, chunks: Chunks): Promise<WrittenState> {
    await mkdir(temporary, { recursive: true, mode: 0o700 });
    return writeState(join(temporary, "state.bin"), asGarbage(chunks, this.#clock.heap));
  }

  async #publish(temporary: string, meta: FileSnapshotMeta): Promise<SnapshotMeta> {
    await this.#metadata.write(temporary, meta);
    await syncDirectory(temporary);

    await rename(temporary, join(this.#path, meta.id));
    await syncDirectory(this.#path);
    await this.#reap();
    return meta;
  }

  async remove(end: { readonly index: number; readonly term: number }): Promise<void> {
    try {
      for (const meta of await this.#list()) {
        if (meta.index !== end.index || meta.term !== end.term) continue;
        await this.#delete(meta);
        await syncDirectory(this.#path);
      }
    } catch (error) {
      throw toStorageError(error, `cannot remove a snapshot in ${this.#path}`);
    }
  }

  async removeBefore(end: { readonly index: number; readonly term: number }): Promise<void> {
    try {
      const all = await this.#list();
      const repeated = all.filter(({ index, term }) => index === end.index && term === end.term).slice(1);
      const older = [...repeated, ...all.filter(({ index }) => index < end.index)];
      if (older.length === 0) return;
      await using retained = await this.open(end);
      if (retained === undefined) return;
      for await (const chunk of retained.chunks) void chunk;
      for (const meta of older) await this.#delete(meta);
    } catch (error) {
      // The read has reported the damage.
      if (!isDamage(error)) throw toStorageError(error, `cannot remove a snapshot in ${this.#path}`);
    }
  }

  async open(end: { readonly index: number; readonly term: number }): Promise<OpenSnapshot | undefined> {
    const meta = (await this.#list()).find((one) => one.index === end.index && one.term === end.term);
    if (meta === undefined) return undefined;
    try {
      const handle = await open(this.#statePath(meta), "r");
      return { meta, chunks: this.#verified(handle, meta), [Symbol.asyncDispose]: () => handle.close() };
    } catch (error) {
      await this.#damaged(meta.id, requireDamage(error, this.#statePath(meta)));
      return undefined;
    }
  }

  async *#verified(handle: FileHandle, meta: FileSnapshotMeta): AsyncGenerator<Uint8Array> {
    try {
      yield* asGarbage(readState(handle, meta), this.#clock.heap);
    } catch (error) {
      const damage = requireDamage(error, this.#statePath(meta));
      await this.#damaged(meta.id, damage);
      throw damage;
    }
  }

  async *#scrub(): AsyncGenerator<number> {
    for (const meta of await this.#list((id, damage) => this.#damaged(id, damage))) {
      if (this.#removed.includes(meta.id)) continue;
      await (this.#repairing = this.#metadata.repair(join(this.#path, meta.id), meta));
      try {
        await using handle = await open(this.#statePath(meta), "r");
        evictFromCache(handle);
        for await (const chunk of readState(handle, meta)) yield chunk.length;
      } catch (error) {
        await this.#damaged(meta.id, requireDamage(error, this.#statePath(meta)));
      }
    }
  }

  async #damaged(id: string, damage: StorageError): Promise<void> {
    if (this.#removed.includes(id)) return;
    this.#recordRemoval(id);
    await setSnapshotAside(this.#path, id);
    this.#onDamage?.(damage);
  }

  /** Lists the snapshots with readable metadata, newest first. Passes the others to `skip`. */
  async #list(
    skip?: (id: string, damage: StorageError) => void | Promise<void>,
  ): Promise<readonly FileSnapshotMeta[]> {
    const found: FileSnapshotMeta[] = [];
    for (const name of await this.#names()) {
      if (!directoryName.test(name)) continue;
      const meta = await this.#metadata.read(join(this.#path, name));
      if (isDamage(meta)) await skip?.(name, meta);
      else found.push(meta);
    }
    return found.sort(newestFirst);
  }

  async #names(): Promise<readonly string[]> {
    return (await readdir(this.#path).catch(ignoreMissing)) ?? [];
  }

  #statePath({ id }: SnapshotMeta): string {
    return join(this.#path, id, "state.bin");
  }

  /** Returns a unique ID, even for the same index within one millisecond. */
  async #freeId(metadata: { readonly index: number; readonly term: number }): Promise<string> {
    const taken = new Set([...(await this.#names()), ...this.#removed]);
    for (let ms: number = this.#clock.wallMs(); ; ms += 1) {
      const id = `${metadata.term}-${metadata.index}-${Math.trunc(ms)}`;
      if (!taken.has(id)) return id;
    }
  }

  async #reap(): Promise<void> {
    for (const meta of (await this.#list()).slice(retainedMax)) await this.#delete(meta);
  }

  async #delete({ id }: SnapshotMeta): Promise<void> {
    this.#recordRemoval(id);
    await this.#repairing;
    await rm(join(this.#path, id), { recursive: true, force: true });
  }

  #recordRemoval(id: string): void {
    this.#removed = [...this.#removed.slice(1 - removedMax), id];
  }
}

async function writeState(path: string, chunks: Chunks): Promise<WrittenState> {
  await using handle = await open(path, "wx", 0o600);
  const sum = new Crc64();
  const buffer = new Uint8Array(bufferBytes);
  let filled = 0;
  let sizeBytes = 0;
  const put = async (bytes: Uint8Array): Promise<void> => {
    sum.update(bytes);
    sizeBytes += bytes.length;
    await handle.writeFile(bytes);
  };

  for await (const chunk of chunks) {
    if (filled + chunk.length > bufferBytes) {
      await put(buffer.subarray(0, filled));
      filled = 0;
    }
    if (chunk.length > bufferBytes) await put(chunk);
    else {
      buffer.set(chunk, filled);
      filled += chunk.length;
    }
  }

  await put(buffer.subarray(0, filled));
  await syncAll(handle.fd);
  return { sizeBytes, crc: sum.digest() };
}

/** Yields the last chunk only if the whole state is intact, so that no reader gets a complete damaged copy. */
async function* readState(
  handle: FileHandle,
  { sizeBytes, crc }: FileSnapshotMeta,
): AsyncGenerator<Uint8Array> {
  const { size } = await handle.stat();
  if (size !== sizeBytes) throw new DecodeError(`it has ${size} bytes instead of ${sizeBytes}`);
  const sum = new Crc64();
  const buffer = new Uint8Array(Math.min(bufferBytes, sizeBytes));
  for (let at = 0; at < sizeBytes;) {
    const { bytesRead } = await handle.read(buffer, 0, Math.min(bufferBytes, sizeBytes - at), at);
    if (bytesRead === 0) throw new DecodeError(`it ends after ${at} of ${sizeBytes} bytes`);
    const chunk = buffer.subarray(0, bytesRead);
    sum.update(chunk);
    at += bytesRead;
    if (at === sizeBytes && !sameBytes(sum.digest(), crc)) {
      throw new DecodeError("its checksum does not match");
    }
    yield chunk;
  }
}

/** Orders snapshots newest first: by term, index, then name. */
function newestFirst(a: SnapshotMeta, b: SnapshotMeta): number {
  if (a.term !== b.term) return b.term - a.term;
  if (a.index !== b.index) return b.index - a.index;
  return a.id < b.id ? 1 : -1;
}

const reasons: Readonly<Record<string, StorageFailure>> = {
  ENOSPC: "full",
  EDQUOT: "full",
  EROFS: "read-only",
  EACCES: "read-only",
  EPERM: "read-only",
};

function toStorageError(error: unknown, what: string): StorageError {
  const code = errnoOf(error);
  return new StorageError(reasons[code] ?? "failed", `${what}: ${String(error)}`, { cause: error });
}
