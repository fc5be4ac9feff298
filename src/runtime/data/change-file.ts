/**
 * One file of the registration journal: records that are durable when their write completes.
 *
 * A record (`change-record.ts`) fills whole pages, so no write touches an acknowledged one. The file is overwritten
 * from its start for each generation, because writing an allocated page changes no metadata. Reading ends at the first
 * record that is stale or torn.
 *
 * Records that follow the file's last one may be in the Raft journal instead (`piggyback.ts`). The file's next record
 * repeats their changes, and so supersedes them.
 */
import { randomUUID } from "node:crypto";
import { constants } from "node:fs";
import { open, readFile, unlink, type FileHandle } from "node:fs/promises";
import { dirname } from "node:path";
import {
  decodeRecord,
  encodePiggybacked,
  encodeRecord,
  findPiggybacked,
  hasRecordFrom,
  type Change,
} from "./change-record.ts";
import { isDiskFull } from "./disk-full.ts";
import { ignoreMissing, pageBytes, syncDirectory } from "./durable-folder.ts";
import { readRaftJournal, type Piggyback } from "./piggyback.ts";
import type { PendingWrites } from "./write-batcher.ts";

/** Elsewhere O_DSYNC is missing, or weaker than `datasync`. */
const syncsOnWrite = process.platform === "linux";

/** Methods reject with the system's error. `append`, `absorb` and `clear` run in the order of their calls. */
export class ChangeFile {
  readonly #path: string;
  readonly #piggyback: Piggyback | undefined;
  #handle: FileHandle | undefined;
  #run = "";
  #generation = 0;
  #end = 0;
  readonly #names = new Set<string>();
  /** ID of the last record, while others may follow it in the Raft journal. */
  #lastId: string | undefined;
  #piggybackCount = 0;
  /** Changes that are durable only in the Raft journal. */
  readonly #piggybacked = new Map<string, string | null>();
  /** The last operation. Never rejects. */
  #running: Promise<unknown> = Promise.resolve();
  /** Reused by every record that fits. */
  readonly #page = Buffer.allocUnsafe(pageBytes);

  constructor(path: string, piggyback: Piggyback | undefined) {
    this.#piggyback = piggyback;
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
    const piggybacked =
      lastId === undefined ? [] : findPiggybacked(await readRaftJournal(dirname(this.#path)), lastId);
    for (const [name, text] of piggybacked) this.#piggybacked.set(name, text);
    const all = [...changes, piggybacked].flat();
    for (const [name] of all) this.#names.add(name);
    // Records behind a damaged one must not follow a new one. A killed process's last write may be unsynced.
    const handle = await this.#open();
    // A record needs space, as may truncating, but the agent must start with a full disk.
    await this.#cutTail(handle)
      .then(() => this.absorb())
      .catch((error: unknown) => {
        if (!isDiskFull(error)) throw error;
        return handle.datasync();
      });
    return all;
  }

  /** Starts a generation in an empty file. */
  begin(generation: number): void {
    this.#run = randomUUID();
    this.#generation = generation;
  }

  /** Resolves when the changes are durable, in this file or, with `mayPiggyback`, in the Raft journal. */
  append(changes: PendingWrites, mayPiggyback = true): Promise<void> {
    const list: Change[] = [];
    changes.forEach((text, name) => list.push([name, text ?? null]));
    return this.#inTurn(async () => {
      if (!mayPiggyback || !(await this.#tryPiggyback(list))) await this.#writeRecord(list);
    });
  }

  /** Copies the changes that are only in the Raft journal to this file. */
  absorb(): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#piggybacked.size > 0) await this.#writeRecord([]);
    });
  }

  /** Discards all records durably, including those in the Raft journal. */
  clear(): Promise<void> {
    return this.#inTurn(async () => {
      await write(this.#handle ?? (await this.#open()), Buffer.alloc(pageBytes, " "), 0);
      this.#end = 0;
      this.#lastId = undefined;
      this.#names.clear();
      this.#piggybacked.clear();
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

  /** Resolves to true if the changes became durable with a commit of the Raft journal. */
  async #tryPiggyback(Changes: readonly Change[]): Promise<boolean> {
    if (this.#piggyback === undefined || this.#lastId === undefined) return false;
    this.#piggybackCount += 1;
    const bytes = encodePiggybacked(
      { After: this.#lastId, Count: this.#piggybackCount, Changes },
      this.#page,
    );
    if (bytes === undefined) return false;
    try {
      if (!(await this.#piggyback.offer(bytes))) return false;
    } catch {
      // Raft reports its own error. A recovery may find the record nevertheless.
      for (const [name] of Changes) this.#names.add(name);
      return false;
    }
    for (const [name, text] of Changes) {
      this.#names.add(name);
      this.#piggybacked.set(name, text);
    }
    return true;
  }

  /** After a failure, the next record takes the place of this one. */
  async #writeRecord(changes: readonly Change[]): Promise<void> {
    const Id = randomUUID();
    const Changes = [...this.#piggybacked, ...changes];
    const bytes = encodeRecord({ Run: this.#run, Generation: this.#generation, Id, Changes }, this.#page);
    const handle = this.#handle ?? (await this.#open());
    const added = changes.map(([name]) => name).filter((name) => !this.#names.has(name));
    for (const name of added) this.#names.add(name);
    // After a failure it is unknown which record is the last.
    this.#lastId = undefined;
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
    this.#lastId = Id;
    this.#piggybackCount = 0;
    this.#piggybacked.clear();
  }

  /** Durably removes everything after the last record. O_DSYNC covers only writes. */
  async #cutTail(handle: FileHandle): Promise<void> {
    await handle.truncate(this.#end);
    await handle.datasync();
  }

  async #open(): Promise<FileHandle> {
    const { O_WRONLY, O_CREAT, O_DSYNC } = constants;
    const handle = await open(this.#path, O_WRONLY | O_CREAT | (syncsOnWrite ? O_DSYNC : 0), 0o600);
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
  if (!syncsOnWrite) await handle.datasync();
}
