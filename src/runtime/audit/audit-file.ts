/**
 * Audit log file sink: writes whole lines asynchronously and rotates by size or age.
 *
 * Rotated files are named by their start time: `audit-{unix nanoseconds}.json`. A restart continues the newest one. The
 * file is reopened for each write, so external tools may move or remove it. A partial write is truncated, so the file
 * stays parseable on a full disk. A special file, such as `/dev/stdout`, is neither rotated nor truncated.
 */
import { closeSync, constants, mkdirSync, openSync, statSync, unlinkSync } from "node:fs";
import { lstat, mkdir, open, type FileHandle } from "node:fs/promises";
import { dirname } from "node:path";
import type { AuditSinkConfig } from "../../config/config.ts";
import { AuditError } from "../../ports/audit.ts";
import { within } from "../../lib/async/pause.ts";
import type { Clock } from "../../lib/clock.ts";
import { ProconsulError, errnoOf, messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import type { MetricLabel, Metrics } from "../../lib/metrics.ts";
import { isDiskFull } from "../data/disk-full.ts";
import { goFileErrorMessage } from "../data/go-file-errors.ts";
import { inspectSpecialFile } from "../data/special-file.ts";
import { RotatedFiles } from "../logging/rotated-files.ts";
import { LineBatch, type LineListener } from "./line-batch.ts";

export type AuditFileOptions = Omit<AuditSinkConfig, "endpoints" | "methods" | "statuses">;

export interface AuditFileDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  /**
   * Returns the writer of stdout or stderr. It shares a queue with the agent's log, so their lines do not mix. Opening
   * the path instead fails for a socket, such as systemd's journal.
   */
  readonly writerOf?: ((descriptor: number) => LineWriter | undefined) | undefined;
}

type LineWriter = (bytes: Uint8Array) => Promise<void>;

/** Maximum bytes queued for the disk. Further lines are dropped. */
const waitingBytesMax = 8 * 1024 * 1024;
/** Write timeout. A slower disk counts as unwritable. */
const writeTimeoutMs = 5_000;
/** After a write, a best-effort sink collects lines for this long: a write costs as much as some hundred lines. */
const batchMs = 50;
const batchBytes = 1024 * 1024;
const folderMode = 0o700;

/** The audit file cannot be opened at startup. */
export class AuditFileError extends ProconsulError {
  readonly code = "audit-file";
}

export class AuditFile {
  readonly #options: AuditFileOptions;
  readonly #deps: AuditFileDeps;
  readonly #labels: readonly MetricLabel[];
  readonly #rotated: RotatedFiles;
  readonly #isSpecial: boolean;
  readonly #writer: LineWriter | undefined;
  #file = "";
  /** True until the first write to a new file. */
  #isNew = true;
  #bytes = 0;
  #begunMs = 0;
  #waiting = new LineBatch();
  #writing: Promise<void> | undefined;
  /** Lines dropped since the last successful write. */
  #lost = 0;
  #failure: AuditError | undefined;
  #isStuck = false;
  #isClosing = false;
  #endBatch: (() => void) | undefined;

  /** Checks that the file can be created. Throws `AuditFileError`, except for a full disk, which may recover. */
  constructor(options: AuditFileOptions, deps: AuditFileDeps) {
    const special = inspectSpecialFile(options.path);
    this.#isSpecial = special !== undefined;
    this.#writer = special?.descriptor === undefined ? undefined : deps.writerOf?.(special.descriptor);
    this.#options = this.#isSpecial
      ? { ...options, rotateBytes: undefined, rotateDurationMs: undefined }
      : options;
    this.#deps = deps;
    this.#rotated = new RotatedFiles(options.path);
    this.#labels = [{ name: "sink", value: options.name }];
    deps.metrics.declareCounter?.("audit.lost", this.#labels);
    this.#rotate();
    if (this.#writer !== undefined) return;

    try {
      mkdirSync(dirname(this.#file), { recursive: true, mode: folderMode });
      closeSync(openSync(this.#file, "a", options.mode));
      // Avoids leaving an empty file behind on every restart. After a step of the clock, the name may be in use.
      if (this.#isRotated && statSync(this.#file).size === 0) unlinkSync(this.#file);
    } catch (cause) {
      if (!isDiskFull(cause)) {
        throw new AuditFileError(
          `audit.sink[${JSON.stringify(options.name)}]: ${goFileErrorMessage("open", this.#file, cause)}`,
          { cause },
        );
      }
    }
    if (this.#isRotated) this.#writing = this.#writeAll(this.#resume());
  }

  /** Queues a newline-terminated line, best effort. */
  add(text: string): void {
    this.#enqueue(text, undefined);
  }

  /** Resolves when the line is written. Rejects with `AuditError` otherwise. */
  addEnforced(text: string): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#enqueue(text, (error) => (error === undefined ? resolve() : reject(error)));
    });
  }

  /** Resolves when all queued lines are written or dropped, or at the write timeout. */
  async flushed(): Promise<void> {
    this.#isClosing = true;
    this.#endBatch?.();
    await within(this.#deps.clock, writeTimeoutMs, this.#writing);
  }

  get #isRotated(): boolean {
    return this.#options.rotateBytes !== undefined || this.#options.rotateDurationMs !== undefined;
  }

  /** Continues the newest file if it is intact. The first write then rotates it if it is beyond its limits. */
  async #resume(): Promise<void> {
    await this.#prune(0);
    // A file that cannot be listed, read or written is left alone.
    const newest = await this.#rotated.newest().catch(() => undefined);
    const bytes = newest && (await wholeLinesSize(newest.path, this.#options.mode).catch(() => undefined));
    if (newest === undefined || bytes === undefined) return this.#rotate();

    const { clock } = this.#deps;
    this.#file = newest.path;
    this.#bytes = bytes;
    this.#begunMs = clock.monotonicMs() - Math.max(0, clock.wallMs() - newest.wallMs);
    this.#isNew = false;
  }

  #enqueue(text: string, listener: LineListener | undefined): void {
    if (this.#waiting.byteLength() > waitingBytesMax || (this.#isStuck && listener !== undefined)) {
      const error = this.#drop(1, "the disk is too slow");
      return listener?.(error);
    }
    this.#waiting.add(text, listener);
    if (this.#waiting.byteLength() >= batchBytes) this.#endBatch?.();
    this.#writing ??= this.#writeAll();
  }

  async #writeAll(after = Promise.resolve()): Promise<void> {
    // Batches the lines of one tick.
    await after;
    try {
      for (let spare = new LineBatch(); this.#waiting.count > 0; spare.clear()) {
        const lines = this.#waiting;
        this.#waiting = spare;
        await this.#write(lines);
        this.#isStuck = false;
        spare = lines;
        const isUrgent =
          this.#options.isEnforced || this.#isClosing || this.#waiting.byteLength() >= batchBytes;
        if (!isUrgent) await this.#collect();
      }
      // An idle sink holds no buffer.
      this.#waiting = new LineBatch();
    } finally {
      // Cleared in the tick that saw the empty queue, so that the next line starts a new loop.
      this.#writing = undefined;
    }
  }

  async #collect(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    using _ = this.#deps.clock.after(batchMs, resolve);
    this.#endBatch = resolve;
    await promise;
  }

  /** Fails all waiters, including those still queued. Their lines may yet be written. */
  #stuck(lines: LineBatch): void {
    this.#isStuck = true;
    const error = this.#failed("the disk is too slow");
    for (const batch of [lines, this.#waiting]) batch.settle(error);
  }

  /** Writes the lines, rotating as needed. */
  async #write(lines: LineBatch): Promise<void> {
    const { rotateBytes = Infinity, rotateDurationMs = Infinity } = this.#options;
    const { clock } = this.#deps;
    using _ = clock.after(writeTimeoutMs, () => this.#stuck(lines));
    let at = 0;
    const fits = (end: number): boolean => this.#bytes + lines.byteLength(at, end) <= rotateBytes;
    try {
      while (at < lines.count) {
        const isOld = clock.monotonicMs() - this.#begunMs >= rotateDurationMs;
        if (isOld || (this.#bytes > 0 && !fits(at + 1))) this.#rotate();
        if (this.#isNew) await this.#prune(1);
        this.#isNew = false;
        let end = at + 1;
        while (end < lines.count && fits(end + 1)) end += 1;
        await this.#append(lines.bytes(at, end));
        lines.settle(undefined, end);
        at = end;
      }
      this.#recovered();
    } catch (error) {
      lines.settle(this.#drop(lines.count - at, messageOf(error)));
    }
  }

  async #append(bytes: Buffer): Promise<void> {
    if (this.#writer !== undefined) return this.#writer(bytes);

    await using file = await this.#open();
    const before = (await file.stat()).size;
    try {
      let written = 0;
      while (written < bytes.length) written += (await file.write(bytes, written)).bytesWritten;
    } catch (error) {
      // Report the write error, not a failed truncate.
      if (!this.#isSpecial) await file.truncate(before).catch(() => undefined);
      throw error;
    }
    this.#bytes = before + bytes.length;
  }

  /** Creates the directory again if it was removed. */
  async #open(): Promise<FileHandle> {
    try {
      return await open(this.#file, "a", this.#options.mode);
    } catch (error) {
      if (errnoOf(error) !== "ENOENT") throw error;
      await mkdir(dirname(this.#file), { recursive: true, mode: folderMode });
      return open(this.#file, "a", this.#options.mode);
    }
  }

  /** Rotates to a new file name. The file is created by its first write. */
  #rotate(): void {
    const { clock } = this.#deps;
    this.#begunMs = clock.monotonicMs();
    this.#bytes = 0;
    this.#isNew = true;
    this.#file = this.#isRotated ? this.#rotated.nextPath(clock.wallMs()) : this.#options.path;
  }

  /** Removes the oldest files, leaving room for `newCount` more. A failure does not stop the log. */
  async #prune(newCount: number): Promise<void> {
    const { name: sink, filesMax } = this.#options;
    if (filesMax === undefined || !this.#isRotated) return;
    try {
      await this.#rotated.prune(filesMax - newCount);
    } catch (error) {
      if (errnoOf(error) !== "ENOENT") {
        this.#deps.log.warn("old audit files cannot be removed", { sink, error: messageOf(error) });
      }
    }
  }

  #drop(lineCount: number, reason: string): AuditError {
    this.#lost += lineCount;
    this.#deps.metrics.count("audit.lost", lineCount, this.#labels);
    return this.#failed(reason);
  }

  /** Logs the failure once per outage. */
  #failed(reason: string): AuditError {
    if (this.#failure === undefined) {
      this.#deps.log.error("the audit log cannot be written", { sink: this.#options.name, error: reason });
    }
    return (this.#failure ??= new AuditError(`the audit log cannot be written: ${reason}`));
  }

  #recovered(): void {
    if (this.#failure === undefined) return;
    this.#deps.log.warn("audit log writes have resumed", { sink: this.#options.name, lost: this.#lost });
    this.#failure = undefined;
    this.#lost = 0;
  }
}

/**
 * Returns the size of a regular file that is empty or ends in a newline, and grants no more than `mode`. Rejects unless
 * it can be opened.
 */
async function wholeLinesSize(path: string, mode: number): Promise<number | undefined> {
  const found = await lstat(path);
  if (!found.isFile() || (found.mode & 0o777 & ~mode) !== 0) return undefined;
  await using file = await open(path, constants.O_RDWR | constants.O_APPEND);
  const { size } = await file.stat();
  if (size === 0) return 0;
  const { buffer } = await file.read(Buffer.alloc(1), 0, 1, size - 1);
  return buffer.toString("latin1") === "\n" ? size : undefined;
}
