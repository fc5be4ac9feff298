/** A destination in memory, with faults. */
import {
  BackupError,
  SnapshottedBackup,
  UnavailableBackup,
  type BackupStore,
} from "../../../ports/backup-store.ts";

export class MemoryStore implements BackupStore {
  readonly objects = new Map<string, Uint8Array>();
  /** Names that cannot be deleted. */
  readonly held = new Set<string>();
  /** Names that have blob snapshots. */
  readonly snapshotted = new Set<string>();
  /** Names that are listed, but cannot be read. */
  readonly unavailable = new Map<string, UnavailableBackup["reason"]>();
  fault: "none" | "write" | "read" | "damage" = "none";
  writeCount = 0;

  async write(name: string, bytes: Uint8Array): Promise<void> {
    this.writeCount += 1;
    if (this.fault === "write") throw new BackupError("disk full");
    this.objects.set(name, this.fault === "damage" ? bytes.with(20, (bytes[20] ?? 0) ^ 1) : bytes);
  }
  async read(name: string): Promise<Uint8Array> {
    if (this.fault === "read") throw new BackupError("denied");
    const reason = this.unavailable.get(name);
    if (reason !== undefined) throw new UnavailableBackup(reason, reason);
    return this.objects.get(name) ?? new Uint8Array(0);
  }
  async list(): Promise<readonly string[]> {
    return [...this.objects.keys()];
  }
  async remove(name: string): Promise<void> {
    if (this.held.has(name)) throw new BackupError("legal hold");
    if (this.snapshotted.has(name)) throw new SnapshottedBackup("SnapshotsPresent");
    this.objects.delete(name);
  }
}
