/**
 * The files of a log, and the order in which they change.
 *
 *     sealed segments …  active  next        a checkpoint: pack sparse segments ─▶ write the manifest ─▶ remove files
 *
 * A file is removed or reused only once a durable manifest no longer lists it. That manifest also holds the term and
 * the vote. A commit fills whole blocks, so a segment of small commits is mostly padding. A checkpoint copies its
 * entries into a packed segment, and reuses its file as the next one, which then needs no preallocation.
 */
import { sameBytes } from "../../../lib/bytes/same-bytes.ts";
import { DecodeError, messageOf } from "../../../lib/errors.ts";
import { isDamage, StorageError } from "../../../lib/errors/storage-error.ts";
import type { Entry } from "../../../raft/core/entry.ts";
import { isDiskFull } from "../../data/disk-full.ts";
import { damageOf } from "../error.ts";
import { publishFile, stageFile } from "../log-folder.ts";
import { Journal } from "./journal.ts";
import { LogLayout, stateAfter, type LogState, type RecordRange } from "./layout.ts";
import {
  encodeManifest,
  listedSegments,
  manifestCopyName,
  manifestName,
  readManifestFile,
  stagedManifestName,
  verifyManifestFile,
  type Manifest,
} from "./manifest.ts";
import { RecentEntries } from "./recent-entries.ts";
import type { LoggedCommit } from "./record.ts";
import { replayJournal } from "./scan.ts";
import type { SegmentFiles } from "./segment-files.ts";

export class SegmentedLog {
  readonly files: SegmentFiles;
  readonly recent: RecentEntries;
  layout: LogLayout;
  journal: Journal;
  /** The newest manifest that is known to be durable. */
  #manifest: Manifest;
  #hasManifestCopy = false;

  constructor(files: SegmentFiles, manifest: Manifest) {
    this.files = files;
    this.recent = new RecentEntries(files.options.segmentBytes);
    this.layout = new LogLayout(manifest.state, manifest.extents);
    this.journal = new Journal(files, manifest);
    this.#manifest = manifest;
  }

  /** True if the manifest covers every commit, so that a start has nothing to replay. */
  get isCheckpointed(): boolean {
    return this.#manifest.state.sequence === this.layout.state.sequence;
  }

  /** False if the disk had no space for it. Each checkpoint tries again. */
  get hasManifestCopy(): boolean {
    return this.#hasManifestCopy;
  }

  /** Brings the copy up to date, before a start changes any segment. Returns its damage, unless it was missing. */
  async ensureManifestCopy(): Promise<StorageError | undefined> {
    const { folder } = this.files.options;
    const copy = readManifestFile(folder, manifestCopyName);
    const damage = isDamage(copy) && folder.list().includes(manifestCopyName) ? copy : undefined;
    this.#hasManifestCopy =
      !isDamage(copy) && sameBytes(encodeManifest(copy), encodeManifest(this.#manifest));
    if (!this.#hasManifestCopy) await this.#writeManifestCopy(this.#manifest);
    return damage;
  }

  /** Applies the commits after the manifest, up to the first damage, which it returns. Changes no file. */
  replay(acknowledged: number): StorageError | undefined {
    const { active, offset, next, state } = this.#manifest;
    const [first, second] = [active, next].map((segment) => this.files.all.get(segment));
    return replayJournal({
      ...this.files.options,
      from: [
        ...(first ? [{ file: first, start: offset }] : []),
        ...(second ? [{ file: second, start: 0 }] : []),
      ],
      after: state.sequence,
      acknowledged,
      apply: (commit, { file, start, end, head }) => {
        const after = stateAfter(this.layout.state, commit);
        if (after === undefined) throw new DecodeError(`commit ${head.sequence} does not continue the log`);
        this.add(commit, { segment: file === first ? active : next, start, end }, after);
      },
    });
  }

  /**
   * Makes the replayed records durable before the server relies on them. A sync would not do: after a failed write,
   * Linux keeps the pages in its cache as clean. A sealed segment needs none of this, since its last write succeeded.
   */
  rewriteReplayed(): void {
    const { active, offset: end } = this.journal;
    const start = active === this.#manifest.active ? this.#manifest.offset : 0;
    const file = this.files.get(active);
    try {
      if (end > start) file.writeNow(start, file.read(start, end - start));
    } catch (error) {
      // Only copy-on-write file systems need space for this, and the server must start with a full disk.
      if (!isDiskFull(error)) throw error;
    }
  }

  /** Records a durable commit. `after` comes from `stateAfter`. */
  add(commit: LoggedCommit, record: RecordRange, after: LogState): void {
    this.journal.advance(record);
    this.layout.add(commit, record, after);
    this.recent.add(commit);
  }

  /** Runs beside commits, but not beside itself or `rewrite`. Rejects with damage or the system's error. */
  async checkpoint(): Promise<void> {
    const { files } = this;
    const { folder, nonce } = files.options;
    for (const segment of this.#sparseSegments()) await this.#pack(segment);
    // Without a next segment, no rotation can come between here and the end.
    const { next: listed } = this.journal;
    const next = listed ?? this.#reusableSegment() ?? (await files.atomically(() => files.createEmpty()));
    const { active, offset } = this.journal;
    const manifest = {
      nonce,
      state: this.layout.state,
      extents: [...this.layout.extents],
      active,
      offset,
      next,
    };
    await stageFile(folder, stagedManifestName, encodeManifest(manifest));
    await this.#publish(manifest);
    if (listed === undefined) this.journal.next = next;
    await this.#adopt(manifest);
  }

  /**
   * Replaces all files by new ones with these entries, which end with the log. No commit may run meanwhile, and none
   * after a rejection with `StorageError` "failed".
   */
  async rewrite(state: LogState, entries: Iterable<Entry>): Promise<void> {
    const { folder } = this.files.options;
    const manifest = await stageLog(this.files, state, entries);
    await this.#publish(manifest).catch((cause: unknown) => {
      // It is unknown which files a start would read.
      throw new StorageError("failed", `the raft log in ${folder.path} failed: ${messageOf(cause)}`, {
        cause,
      });
    });
    this.layout = new LogLayout(state, manifest.extents);
    this.journal = new Journal(this.files, manifest);
    await this.#adopt(manifest);
  }

  /** Verifies all that a start needs, except the entries. Throws `StorageError` "corrupt" or the system's error. */
  verify(): void {
    const { state, active, offset } = this.#manifest;
    const { folder } = this.files.options;
    verifyManifestFile(folder, manifestName, state.sequence);
    if (this.#hasManifestCopy) verifyManifestFile(folder, manifestCopyName, state.sequence);
    for (const file of this.files.all.values()) {
      if (!file.isPresent) throw damageOf("it was removed, replaced or cut short", file.path);
    }
    this.journal.verifyFrom(this.journal.active === active ? offset : 0);
  }

  /** Publishes the staged manifest, and then its copy. */
  async #publish(manifest: Manifest): Promise<void> {
    await publishFile(this.files.options.folder, stagedManifestName, manifestName);
    await this.#writeManifestCopy(manifest);
  }

  /** Removes the outdated copy if the disk is full, so that a start or a compaction needs no space for it. */
  async #writeManifestCopy(manifest: Manifest): Promise<void> {
    const { folder } = this.files.options;
    try {
      await stageFile(folder, stagedManifestName, encodeManifest(manifest));
      await publishFile(folder, stagedManifestName, manifestCopyName);
      this.#hasManifestCopy = true;
    } catch (error) {
      if (!isDiskFull(error)) throw error;
      this.#hasManifestCopy = false;
      for (const name of [manifestCopyName, stagedManifestName]) await folder.remove(name);
      await folder.sync();
    }
  }

  /** Removes the files that a durable manifest does not list. */
  async #adopt(manifest: Manifest): Promise<void> {
    this.#manifest = manifest;
    const listed = listedSegments(manifest);
    for (const segment of this.files.all.keys()) if (!listed.has(segment)) await this.files.remove(segment);
  }

  async #pack(segment: number): Promise<void> {
    const { files, layout } = this;
    const { firstIndex, sequence } = layout.state;
    const extents = layout.extents.filter((one) => one.segment === segment);
    const first = Math.max(firstIndex, extents[0]?.first ?? 0);
    const entries = this.recent.range(first, extents.at(-1)?.last ?? 0) ?? files.entriesOf(extents, first);
    try {
      layout.replace(segment, await files.atomically(() => files.writePacked(entries, sequence)));
    } catch (error) {
      // The rest of the checkpoint may free space.
      if (!isDiskFull(error)) throw error;
    }
  }

  /** Lists the sealed segments of which at least a third, and a quarter of a full segment, holds no entries. */
  #sparseSegments(): readonly number[] {
    const used = new Map<number, number>();
    for (const { segment, bytes } of this.layout.extents) used.set(segment, (used.get(segment) ?? 0) + bytes);
    used.delete(this.journal.active);
    return [...used].flatMap(([segment, bytes]) => {
      const { size } = this.files.get(segment);
      return size - bytes >= Math.max(size / 3, this.files.options.segmentBytes / 4) ? [segment] : [];
    });
  }

  /** Returns the largest segment that the log no longer uses, unless a large commit has extended it. */
  #reusableSegment(): number | undefined {
    const used = new Set([this.journal.active, ...this.layout.extents.map(({ segment }) => segment)]);
    return [...this.files.all]
      .filter(([segment, { size }]) => !used.has(segment) && size <= 1.5 * this.files.options.segmentBytes)
      .toSorted(([, a], [, b]) => b.size - a.size)[0]?.[0];
  }
}

/** Writes the segments of a new log and stages its manifest, which the caller publishes. */
export function stageLog(files: SegmentFiles, state: LogState, entries: Iterable<Entry>): Promise<Manifest> {
  return files.atomically(async () => {
    const { folder, nonce } = files.options;
    const extents = await files.writePacked(entries, state.sequence);
    const [active, next] = [await files.createEmpty(), await files.createEmpty()];
    const manifest = { nonce, state, extents, active, offset: 0, next };
    await stageFile(folder, stagedManifestName, encodeManifest(manifest));
    return manifest;
  });
}
