/**
 * Lets a record of the registration journal share a sync with the Raft journal (D9).
 *
 * A registration on the leader causes a Raft commit at once, and most of that commit's block is padding. The record
 * goes there, so the call waits for one sync instead of two. Neither journal knows the other's format.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { journalNames, logFolderOf, type PaddingUser } from "../raft-store/journal-file.ts";
import { ignoreMissing } from "./durable-folder.ts";

interface Offer {
  readonly bytes: Uint8Array;
  readonly resolve: (isDurable: boolean) => void;
  readonly reject: (error: unknown) => void;
}

export class Piggyback implements PaddingUser {
  #waiting: Offer | undefined;
  #taken: Offer | undefined;
  #release = (): Promise<void> => Promise.resolve();

  /** Sets the function that copies all piggybacked records to their own journal. */
  onRelease(release: () => Promise<void>): void {
    this.#release = release;
  }

  /**
   * Resolves to true once a commit has made the bytes durable, and to false if none takes them in this iteration of the
   * event loop. Rejects if the commit's write failed, which may still have stored them. Allows one call at a time.
   */
  offer(bytes: Uint8Array): Promise<boolean> {
    return new Promise((resolve, reject) => {
      const offer = (this.#waiting = { bytes, resolve, reject });
      const withdraw = (): void => {
        if (this.#waiting !== offer) return;
        this.#waiting = undefined;
        resolve(false);
      };
      // Raft starts its commit in an immediate that is queued after this one.
      setImmediate(() => setImmediate(withdraw));
    });
  }

  fill(padding: Uint8Array): void {
    const offer = this.#waiting;
    if (offer === undefined || offer.bytes.length > padding.length) return;
    padding.set(offer.bytes);
    this.#waiting = undefined;
    this.#taken = offer;
  }

  written(): void {
    this.#taken?.resolve(true);
    this.#taken = undefined;
  }

  failed(error: unknown): void {
    this.#taken?.reject(error);
    this.#taken = undefined;
  }

  release(): Promise<void> {
    return this.#release();
  }
}

/** Returns the contents of the Raft journal's files, in which an earlier process may have left records. */
export async function readRaftJournal(dataDir: string): Promise<readonly Buffer[]> {
  const read = (name: string): Promise<Buffer | undefined> =>
    readFile(join(logFolderOf(join(dataDir, "raft")), name)).catch(ignoreMissing);
  return (await Promise.all(journalNames.map(read))).filter((content) => content !== undefined);
}
