/**
 * One file of the registration journal: records that are durable when their write completes.
 *
 *     CRC-32 (8 hex digits)  space  {"Run":…,"Generation":…,"Changes":[[name, text or null], …]}  newline  spaces
 *
 * A record fills whole pages, so no write touches an acknowledged one. The file is overwritten from its start for each
 * generation, because writing an allocated page changes no metadata. `Run` is random, and tells this generation's
 * records from stale ones. Reading ends at the first record that is stale or torn.
 */
import { randomUUID } from "node:crypto";
import { constants } from "node:fs";
import { open, readFile, unlink, type FileHandle } from "node:fs/promises";
import { dirname } from "node:path";
import { crc32 } from "../crc32.ts";
import { isDiskFull } from "./disk-full.ts";
import { ignoreMissing, pageBytes, syncDirectory } from "./durable-folder.ts";
import type { PendingWrites } from "./write-batcher.ts";

const sumLength = 8;
const newline = 0x0a;
/** Elsewhere O_DSYNC is missing, or weaker than `datasync`. */
const syncsOnWrite = process.platform === "linux";

/** `null` removes the file. */
export type Change = readonly [name: string, text: string | null];

interface JournalRecord {
  readonly Run: string;
  readonly Generation: number;
  readonly Changes: readonly Change[];
}

/** Allows one operation at a time. Methods reject with the system's error. */
export class ChangeFile {
  readonly #path: string;
  #handle: FileHandle | undefined;
  #run = "";
  #generation = 0;
  #end = 0;
  readonly #names = new Set<string>();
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

  /** Returns the changes that an earlier process left, oldest first. New records follow them. */
  async recover(): Promise<readonly Change[]> {
    const content = await readFile(this.#path).catch(ignoreMissing);
    if (content === undefined) return [];
    const changes: (readonly Change[])[] = [];
    for (;;) {
      const line = content.subarray(this.#end, Math.max(0, content.indexOf(newline, this.#end)));
      const record = decodeRecord(line);
      if (record === undefined || (this.#end > 0 && record.Run !== this.#run)) break;
      this.#run = record.Run;
      this.#generation = record.Generation;
      this.#end += inWholePages(line.length + 1);
      changes.push(record.Changes);
      for (const [name] of record.Changes) this.#names.add(name);
    }
    // Records behind a damaged one must not follow a new one. A killed process's last write may be unsynced.
    const handle = await this.#open();
    // A copy-on-write file system needs space to truncate, and the agent must start with a full disk.
    await this.#cutTail(handle).catch((error: unknown) => {
      if (!isDiskFull(error)) throw error;
      return handle.datasync();
    });
    return changes.flat();
  }

  /** Starts a generation in an empty file. */
  begin(generation: number): void {
    this.#run = randomUUID();
    this.#generation = generation;
  }

  /** After a failure, the next record takes the place of this one. */
  async append(changes: PendingWrites): Promise<void> {
    const Changes: Change[] = [];
    changes.forEach((text, name) => Changes.push([name, text ?? null]));
    const bytes = encodeRecord({ Run: this.#run, Generation: this.#generation, Changes }, this.#page);
    const handle = this.#handle ?? (await this.#open());
    const added = Changes.map(([name]) => name).filter((name) => !this.#names.has(name));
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

  /** Discards all records durably. */
  async clear(): Promise<void> {
    await write(this.#handle ?? (await this.#open()), Buffer.alloc(pageBytes, " "), 0);
    this.#end = 0;
    this.#names.clear();
  }

  /** Closes the file, and removes it if it has no records. */
  async close(): Promise<void> {
    const handle = this.#handle;
    this.#handle = undefined;
    await handle?.close();
    if (handle !== undefined && this.#end === 0) await unlink(this.#path).catch(ignoreMissing);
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

function encodeRecord(record: JournalRecord, page: Buffer): Buffer {
  const json = JSON.stringify(record);
  const end = sumLength + 1 + Buffer.byteLength(json);
  const bytes = (end < pageBytes ? page : Buffer.allocUnsafe(inWholePages(end + 1))).fill(0x20);
  bytes.write(json, sumLength + 1);
  bytes.write(checksum(bytes.subarray(sumLength + 1, end)), 0, "latin1");
  bytes[end] = newline;
  return bytes;
}

function decodeRecord(line: Buffer): JournalRecord | undefined {
  const json = line.subarray(sumLength + 1);
  if (json.length === 0 || line.toString("latin1", 0, sumLength) !== checksum(json)) return undefined;
  return JSON.parse(json.toString()) as JournalRecord;
}

function checksum(bytes: Uint8Array): string {
  return crc32(bytes).toString(16).padStart(sumLength, "0");
}

function inWholePages(bytes: number): number {
  return Math.ceil(bytes / pageBytes) * pageBytes;
}
