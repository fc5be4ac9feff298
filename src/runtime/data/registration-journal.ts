/**
 * Write-ahead journal in front of the files of services and checks (D3, D6).
 *
 *     changes ─▶ active file (durable: acknowledged) ─▶ pending in memory ──(checkpoint)──▶ one file for each name
 *
 * Replacing a file durably takes two syncs and three trips to the thread pool; a record takes one of each. A checkpoint
 * seals the active file, writes the pending changes to their files and clears the sealed file. The older file is always
 * cleared first, so the journal holds a suffix of all changes, and replaying it is idempotent.
 *
 * A change that the journal cannot take goes straight to its file, so that a deregistration needs no free space.
 */
import { join } from "node:path";
import { messageOf } from "../../lib/errors.ts";
import { FileError } from "../../lib/errors/file-error.ts";
import type { Clock } from "../../lib/clock.ts";
import type { Log } from "../../lib/log.ts";
import { ChangeFile } from "./change-file.ts";
import type { Change } from "./change-record.ts";
import { goFileErrorMessage } from "./go-file-errors.ts";
import type { PendingWrites } from "./write-batcher.ts";

/** Delay from a change to its checkpoint, in which later changes can join or replace it. */
const checkpointMs = 50;
/** Delay if changes arrived during the last checkpoint. Its syncs compete with theirs for the disk. */
const busyCheckpointMs = 250;
const retryMs = 5_000;
/** Beyond this size of the active file, changes wait for a checkpoint, and bypass the journal if that fails. */
const fullBytes = 4_194_304;
const noFailures: ReadonlyMap<string, unknown> = new Map();

export interface RegistrationJournalDeps {
  readonly dataDir: string;
  /** Makes the changes durable in their files. Resolves to the errors by name. Gets one call at a time. */
  readonly store: (changes: PendingWrites) => Promise<ReadonlyMap<string, unknown>>;
  readonly clock: Clock;
  readonly log: Log;
}

interface Recovered {
  readonly file: ChangeFile;
  readonly changes: readonly Change[];
}

/** Reads what an earlier process left. Creates no file before the first change. */
export async function openRegistrationJournal(deps: RegistrationJournalDeps): Promise<RegistrationJournal> {
  const recover = async (name: string): Promise<Recovered> => {
    const path = join(deps.dataDir, name);
    const file = new ChangeFile(path);
    const damaged = (): void =>
      deps.log.error("the registration journal is damaged: its latest changes are lost", { path });
    try {
      return { file, changes: await file.recover(damaged) };
    } catch (cause) {
      throw new FileError(goFileErrorMessage("open", path, cause), { cause });
    }
  };
  const [a, b] = await Promise.all([recover("registrations-a.journal"), recover("registrations-b.journal")]);
  const isAOlder = a.file.generation < b.file.generation;
  return isAOlder ? new RegistrationJournal(deps, a, b) : new RegistrationJournal(deps, b, a);
}

export class RegistrationJournal {
  readonly #deps: RegistrationJournalDeps;
  #active: ChangeFile;
  #sealed: ChangeFile;
  readonly #pending = new Map<string, string | undefined>();
  /** Never rejects. */
  #appending: Promise<unknown> = Promise.resolve();
  #checkpointing: Promise<void> | undefined;
  /** The last call of `store`. Never rejects. */
  #storing: Promise<unknown> = Promise.resolve();
  #timer: Disposable | undefined;
  #isClosed = false;

  /** Made by `openRegistrationJournal`. */
  constructor(deps: RegistrationJournalDeps, older: Recovered, newer: Recovered) {
    this.#deps = deps;
    this.#sealed = older.file;
    this.#active = newer.file;
    for (const [name, text] of [...older.changes, ...newer.changes]) {
      this.#pending.set(name, text ?? undefined);
    }
    if (this.#hasRecords()) this.#schedule(checkpointMs);
    else this.#active.begin(1);
  }

  /** Durable changes that their files may still lack. */
  get pending(): PendingWrites {
    return this.#pending;
  }

  /** Makes the changes durable. Resolves to the errors by name. Allows one call at a time. */
  async append(changes: PendingWrites): Promise<ReadonlyMap<string, unknown>> {
    try {
      while (this.#active.bytes >= fullBytes) await this.#checkpoint();
      const appended = this.#active.append(changes).then(() => {
        for (const [name, text] of changes) this.#pending.set(name, text);
        this.#schedule(checkpointMs);
      });
      this.#appending = appended.catch(() => undefined);
      await appended;
      return noFailures;
    } catch (error) {
      return this.#bypass(changes, error);
    }
  }

  /** Writes all files and removes the journal. If the disk fails, the journal stays for the next start. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.[Symbol.dispose]();
    await this.#appending;
    try {
      await this.#drain();
    } catch (error) {
      this.#report(error);
    }
    await Promise.allSettled([this.#sealed.close(), this.#active.close()]);
  }

  /** Writes changes to their files. Those that a replay would undo fail with `error`. */
  async #bypass(changes: PendingWrites, error: unknown): Promise<ReadonlyMap<string, unknown>> {
    const isHeld = (name: string): boolean => this.#active.mayHold(name) || this.#sealed.mayHold(name);
    // The background checkpoint reports a failure.
    if ([...changes.keys()].some(isHeld)) await this.#drain().catch(() => undefined);
    const refused = [...changes.keys()].filter(isHeld).map((name) => [name, error] as const);
    const failures = await this.#store(new Map([...changes].filter(([name]) => !isHeld(name))));
    return new Map([...refused, ...failures]);
  }

  #store(changes: PendingWrites): Promise<ReadonlyMap<string, unknown>> {
    const stored = this.#storing.then(() => this.#deps.store(changes));
    this.#storing = stored.catch(() => undefined);
    return stored;
  }

  async #drain(): Promise<void> {
    while (this.#hasRecords()) await this.#checkpoint();
  }

  #hasRecords(): boolean {
    return this.#active.bytes > 0 || this.#sealed.bytes > 0;
  }

  #schedule(delayMs: number): void {
    if (this.#isClosed) return;
    this.#timer ??= this.#deps.clock.after(delayMs, () => void this.#checkpointInBackground());
  }

  async #checkpointInBackground(): Promise<void> {
    let delayMs = busyCheckpointMs;
    try {
      if (this.#hasRecords()) await this.#checkpoint();
    } catch (error) {
      this.#report(error);
      delayMs = retryMs;
    }
    this.#timer = undefined;
    if (this.#hasRecords()) this.#schedule(delayMs);
  }

  /** Starts a checkpoint, or joins the one in progress. */
  #checkpoint(): Promise<void> {
    return (this.#checkpointing ??= this.#storePending().finally(() => (this.#checkpointing = undefined)));
  }

  async #storePending(): Promise<void> {
    // After a failed checkpoint the sealed file still has records, and the active one stays.
    if (this.#sealed.bytes === 0) {
      [this.#active, this.#sealed] = [this.#sealed, this.#active];
      this.#active.begin(this.#sealed.generation + 1);
      await this.#appending;
    }
    const changes = new Map(this.#pending);
    const failures = await this.#store(changes);
    for (const [name, text] of changes) {
      if (!failures.has(name) && this.#pending.get(name) === text) this.#pending.delete(name);
    }
    for (const error of failures.values()) throw error;
    await this.#sealed.clear();
  }

  #report(error: unknown): void {
    this.#deps.log.error("failed to write registration files: the journal keeps the registrations", {
      files: this.#pending.size,
      error: messageOf(error),
    });
  }
}
