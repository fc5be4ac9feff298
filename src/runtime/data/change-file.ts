/**
 * One file of the registration journal: records that are durable when their write completes.
 *
 * A record (`change-record.ts`) fills whole pages, so no write touches an acknowledged one. The file is overwritten
 * from its start for each generation, because writing an allocated page changes no metadata. Reading ends at the first
 * record that is stale or torn.
 */
import { randomUUID } from "node:crypto";
import { constants } from "node:fs";
import { open, readFile, unlink, type FileHandle } from "node:fs/promises";
import { dirname, join } from "node:path";
import { journalNames } from "../raft-store/lmdb/stub.ts";
import { logFolderOf } from "../raft-store/log-folder.ts";
import { decodeRecord, encodeRecord, findPiggybacked, hasRecordFrom, type Change } from "./change-record.ts";
import { isDiskFull } from "./disk-full.ts";
import { pageBytes } from "./durable-folder.ts";
import { ignoreMissing } from "./missing-file.ts";
import { finishWrite, syncData, syncDirectory, writeThroughFlag } from "./sync.ts";
import type { PendingWrites } from "./write-batcher.ts";

/** Methods reject with the system's error. `append` and `clear` run in the order of their calls. */
export class ChangeFile {
  readonly #path: string;
  #handle: FileHandle | undefined;
  #run = "";
  #generation = 0;
  #end = 0;
  readonly #names = new Set<string>();
  /** The last operation. Never rejects. */
  #running: Promise<unknown> = Promise.resolve();
  /** Reused by every record that fits. */
  readonly #page = Buffer.allocUnsafe(pageBytes);

  constructor(path: string) {
    this.#path = path;
  }

  /** Orders the two files of a journal. */
  get generation(): number {
    return this.#generation;
  }

  /** Size of the records; 0 if there are none. */
  get bytes(): number {
    return this.#end;
  }

  /** Reports whether a recovery could find a change of `name`. */
  mayHold(name: string): boolean {
    return this.#names.has(name);
  }

  /**
   * Returns the changes that an earlier process left, oldest first. New records follow them. Calls `damaged` if an
   * unreadable record has a successor, and so was acknowledged rather than torn.
   */
  async recover(damaged: () => void): Promise<readonly Change[]> {
    const content = await readFile(this.#path).catch(ignoreMissing);
    if (content === undefined) return [];

    const changes: (readonly Change[])[] = [];
    let lastId: string | undefined;
    for (;;) {
      const found = decodeRecord(content, this.#end);
      if (found === undefined || (this.#end > 0 && found.record.Run !== this.#run)) break;
      this.#run = found.record.Run;
      this.#generation = found.record.Generation;
      this.#end = found.end;
      lastId = found.record.Id;
      changes.push(found.record.Changes);
    }
    if (this.#end > 0 && hasRecordFrom(content, this.#run, this.#end + pageBytes)) damaged();

    const handle = await this.#open();
    // Records behind a damaged one must not follow a new one.
    await this.#cutTail(handle)
      // Linux keeps the pages of a failed write in its cache as clean, where no sync reaches them.
      .then(() => write(handle, content.subarray(0, this.#end), 0))
      .catch((error: unknown) => {
        // Both steps may need space, but the agent must start with a full disk.
        if (!isDiskFull(error)) throw error;
        return syncData(handle.fd);
      });

    const piggybacked =
      lastId === undefined ? [] : findPiggybacked(await readRaftJournal(dirname(this.#path)), lastId);
    if (piggybacked.length > 0) await this.#writeRecord(piggybacked);

    const all = [...changes, piggybacked].flat();
    for (const [name] of all) this.#names.add(name);
    return all;
  }

  /** Starts a generation in an empty file. */
  begin(generation: number): void {
    this.#run = randomUUID();
    this.#generation = generation;
  }

  /** Resolves when the changes are durable. */
  append(changes: PendingWrites): Promise<void> {
    const list: Change[] = [];
    changes.forEach((text, name) => list.push([name, text ?? null]));
    return this.#inTurn(() => this.#writeRecord(list));
  }

  /** Discards all records durably. */
  clear(): Promise<void> {
    return this.#inTurn(async () => {
      await write(this.#handle ?? (await this.#open()), Buffer.alloc(pageBytes, " "), 0);
      this.#end = 0;
      this.#names.clear();
    });
  }

  /** Closes the file, and removes it if it has no records. */
  async close(): Promise<void> {
    const handle = this.#handle;
    this.#handle = undefined;
    await handle?.close();
    if (handle !== undefined && this.#end === 0) await unlink(this.#path).catch(ignoreMissing);
  }

  #inTurn(operation: () => Promise<void>): Promise<void> {
    const done = this.#running.then(operation);
    this.#running = done.catch(() => undefined);
    return done;
  }

  /** After a failure, the next record takes the place of this one. */
  async #writeRecord(changes: readonly Change[]): Promise<void> {
    const bytes = encodeRecord(
      { Run: this.#run, Generation: this.#generation, Changes: changes },
      this.#page,
    );
    const handle = this.#handle ?? (await this.#open());
    const added = changes.map(([name]) => name).filter((name) => !this.#names.has(name));
    for (const name of added) this.#names.add(name);
    try {
      await write(handle, bytes, this.#end);
    } catch (error) {
      // A failed write may still have left the whole record.
      await this.#cutTail(handle).then(
        () => added.forEach((name) => this.#names.delete(name)),
        () => undefined,
      );
      throw error;
    }
    this.#end += bytes.length;
  }

  /** Durably removes everything after the last record. O_DSYNC covers only writes. */
  async #cutTail(handle: FileHandle): Promise<void> {
    await handle.truncate(this.#end);
    await syncData(handle.fd);
  }

  async #open(): Promise<FileHandle> {
    const handle = await open(this.#path, constants.O_WRONLY | constants.O_CREAT | writeThroughFlag, 0o600);
    try {
      await syncDirectory(dirname(this.#path));
    } catch (error) {
      await handle.close();
      throw error;
    }
    this.#handle = handle;
    return handle;
  }
}

async function write(handle: FileHandle, bytes: Buffer, at: number): Promise<void> {
  // A nearly full disk causes short writes.
  for (let done = 0; done < bytes.length;) {
    done += (await handle.write(bytes, done, bytes.length - done, at + done)).bytesWritten;
  }
  await finishWrite(handle.fd);
}

/** Returns the contents of the Raft journal's files, in which data format 6 may have left records. */
async function readRaftJournal(dataDir: string): Promise<readonly Buffer[]> {
  const read = (name: string): Promise<Buffer | undefined> =>
    readFile(join(logFolderOf(join(dataDir, "raft")), name)).catch(ignoreMissing);
  return (await Promise.all(journalNames.map(read))).filter((content) => content !== undefined);
}
