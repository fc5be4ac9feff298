/** Deletes the old backups that a new one supersedes. */
import { readSnapshotBytes } from "../../client/operator/snapshot-archive.ts";
import { originOf, unknownOrigin, unrelatedReason, type Origin } from "../../client/snapshot/origin.ts";
import { backupName, isBackupName, SnapshottedBackup, UnavailableBackup } from "../../ports/backup-store.ts";
import { ProconsulError } from "../../lib/errors.ts";
import type { TakenSnapshot, Target } from "./backup.ts";
import { attempt } from "./deps.ts";

export interface RotationOutcome {
  readonly deleted: readonly string[];
  /** Backups that neither count nor get deleted, by reason. */
  readonly spared: ReadonlyMap<string, readonly string[]>;
  /** One message for each backup that could not be read or deleted. */
  readonly failures: readonly string[];
}

export class Rotation {
  readonly #target: Target;
  readonly #retain: number;
  /** Spares a download in each round for the backups that stay. */
  #origins = new Map<string, Origin>();

  constructor(target: Target, retain: number) {
    this.#target = target;
    this.#retain = retain;
  }

  /** Deletes the oldest backups until `retain` remain. Rejects with a `ProconsulError` if it cannot list them. */
  async run({ id, origin }: Pick<TakenSnapshot, "id" | "origin">): Promise<RotationOutcome> {
    const { store, staticName } = this.#target;
    const [deleted, failures]: [string[], string[]] = [[], []];
    const spared = new Map<string, string[]>();
    if (this.#retain === 0 || staticName !== "") return { deleted, spared, failures };

    const spare = (name: string, reason: string): void =>
      void spared.set(reason, [...(spared.get(reason) ?? []), name]);

    const newest = backupName(id);
    const names = [...new Set(await store.list("consul-"))].filter(isBackupName).sort();
    this.#origins = new Map([...this.#origins].filter(([name]) => names.includes(name))).set(newest, origin);
    // If these counted, a clock that was set back would make each backup delete the one before it.
    for (const name of names.filter((one) => one > newest)) spare(name, "their time is ahead of this clock");

    const older = new Set(names.filter((name) => name < newest));
    const surplus = (): readonly string[] =>
      [...older].slice(0, Math.max(0, older.size - (this.#retain - 1)));

    let isShared = false;
    const inspect = async (some: readonly string[]): Promise<void> => {
      for (const name of some) {
        const found = await attempt(this.#originOf(name));
        if (found instanceof ProconsulError) {
          if (!(found instanceof UnavailableBackup)) {
            failures.push(`${name} cannot be read: ${found.message}`);
          } else if (found.reason === "archived") spare(name, "they are in an archive tier");
          older.delete(name);
          continue;
        }

        const reason = unrelatedReason(found, origin);
        if (reason === undefined) continue;
        spare(name, reason);
        older.delete(name);
        isShared = true;
      }
    };

    await inspect(surplus());
    // The newer backups may be another cluster's too, and must not displace ours.
    if (isShared || surplus().length > 0) await inspect([...older]);

    for (const name of surplus()) {
      // A hold on one object must not stop the rotation of the others.
      const failure = await attempt(store.remove(name));
      if (failure instanceof SnapshottedBackup) spare(name, "they have blob snapshots");
      else if (failure instanceof ProconsulError) failures.push(`${name}: ${failure.message}`);
      else deleted.push(name);
    }
    return { deleted, spared, failures };
  }

  async #originOf(name: string): Promise<Origin> {
    const known = this.#origins.get(name);
    if (known !== undefined) return known;
    const archive = await this.#target.store.read(name);
    const found = await attempt(readSnapshotBytes(archive).then(originOf));
    // A damaged backup is rotated by its name alone.
    const origin = found instanceof ProconsulError ? unknownOrigin : found;
    this.#origins.set(name, origin);
    return origin;
  }
}
