/**
 * Log file with rotation by size and age. As in Consul, rotated files are named `consul-{unix nanoseconds}.log`, and
 * the oldest are pruned.
 *
 * Writes are asynchronous, so a hung disk at worst loses lines.
 */
import { appendFileSync, mkdirSync, statSync } from "node:fs";
import { appendFile, readdir, rename, rm } from "node:fs/promises";
import { basename, dirname, extname, join } from "node:path";
import { ProconsulError } from "../../lib/errors.ts";
import { goFileErrorMessage } from "../data/go-file-errors.ts";
import { isDiskFull } from "../data/disk-full.ts";
import { isSpecialFile } from "../data/special-file.ts";

export interface LogFileOptions {
  /** A file, or a directory if it ends in "/". */
  readonly path: string;
  /** `undefined` means no limit. */
  readonly rotateBytes: number | undefined;
  readonly rotateDurationMs: number;
  /** Number of rotated files to keep. `undefined` keeps all. */
  readonly retainedMax: number | undefined;
}

/** Appends a line. */
export interface LogFile {
  (line: string): void;
  /** Resolves when all queued lines are written or dropped. */
  flushed(): Promise<void>;
  /** Creates the file again if it was moved away, and keeps the queue and the file's age. Throws `LogFileError`. */
  reopen(): void;
}

/** As in Consul. */
const logMode = 0o640;
/** Maximum bytes queued for the disk. Further lines are dropped. */
const waitingBytesMax = 8 * 1024 * 1024;

/** A log file that cannot be opened. */
export class LogFileError extends ProconsulError {
  readonly code = "log-file";
}

/** Creates missing directories. Throws `LogFileError`. Later failures are reported once on stderr. */
export function openLogFile(options: LogFileOptions): LogFile {
  const writer = new LogWriter(options);
  return Object.assign((line: string) => writer.append(`${line}\n`), {
    flushed: () => writer.flushed(),
    reopen: () => writer.reopen(),
  });
}

class LogWriter {
  readonly #options: LogFileOptions;
  readonly #file: string;
  #bytes: number;
  #openedMs = Date.now();
  #lastMicroseconds = 0;
  #waiting: string[] = [];
  #waitingBytes = 0;
  /** The text of the write in flight. */
  #current = "";
  #writing: Promise<void> | undefined;
  readonly #reportedErrors = new Set<string>();

  constructor(options: LogFileOptions) {
    const file = options.path.endsWith("/") ? join(options.path, "consul.log") : options.path;
    this.#file = extname(file) === "" ? `${file}.log` : file;
    // Containers link the log file to /dev/stdout. Rotation would move the link away.
    const unrotated = { rotateBytes: undefined, rotateDurationMs: Number.POSITIVE_INFINITY };
    this.#options = isSpecialFile(this.#file) ? { ...options, ...unrotated } : options;
    this.#bytes = firstSize(this.#file);
  }

  append(text: string): void {
    if (this.#waitingBytes > waitingBytesMax) {
      this.#reportError("log lines are lost", "the disk is too slow");
      return;
    }
    this.#waiting.push(text);
    this.#waitingBytes += text.length;
    this.#writing ??= this.#writeAll();
  }

  async flushed(): Promise<void> {
    while (this.#writing !== undefined) await this.#writing;
  }

  reopen(): void {
    // A larger size may include the write in flight, which is counted when it ends.
    this.#bytes = Math.min(this.#bytes, firstSize(this.#file));
  }

  async #writeAll(): Promise<void> {
    const atExit = (): void => this.#writeNow();
    process.on("exit", atExit);
    try {
      // Batches the lines of one tick.
      await Promise.resolve();
      while (this.#waiting.length > 0) await this.#writeSome();
    } catch (error) {
      this.#reportError("cannot write the log file", String(error));
      this.#waiting = [];
      this.#waitingBytes = 0;
      this.#current = "";
    } finally {
      process.off("exit", atExit);
      // Cleared in the tick that saw the empty queue, so that the next line starts a new loop.
      this.#writing = undefined;
    }
  }

  /** Writes as many lines as fit in one file. */
  async #writeSome(): Promise<void> {
    const { rotateBytes = Number.POSITIVE_INFINITY, rotateDurationMs } = this.#options;
    const isFull = (bytes: number, line: string): boolean =>
      bytes > 0 && bytes + Buffer.byteLength(line) > rotateBytes;
    const isOld = Date.now() - this.#openedMs > rotateDurationMs;
    if (isOld || isFull(this.#bytes, this.#waiting[0] ?? "")) await this.#rotate();
    let bytes = this.#bytes;
    let count = 0;
    for (const line of this.#waiting) {
      if (isFull(bytes, line)) break;
      bytes += Buffer.byteLength(line);
      count += 1;
    }
    this.#current = this.#waiting.splice(0, count).join("");
    this.#waitingBytes -= this.#current.length;
    await appendFile(this.#file, this.#current, { mode: logMode });
    this.#bytes += Buffer.byteLength(this.#current);
    this.#current = "";
  }

  /** Writes the remaining lines synchronously at exit. */
  #writeNow(): void {
    try {
      const isWritten = statSync(this.#file).size >= this.#bytes + Buffer.byteLength(this.#current);
      appendFileSync(this.#file, `${isWritten ? "" : this.#current}${this.#waiting.join("")}`);
    } catch (error) {
      this.#reportError("cannot write the log file", String(error));
    }
  }

  #reportError(what: string, reason: string): void {
    if (!this.#reportedErrors.has(what)) process.stderr.write(`${what}: ${reason}\n`);
    this.#reportedErrors.add(what);
  }

  async #rotate(): Promise<void> {
    // Keeps names unique within one millisecond.
    this.#lastMicroseconds = Math.max(this.#lastMicroseconds + 1, Date.now() * 1000);
    const ending = extname(this.#file);
    const stem = basename(this.#file, ending);
    const folder = dirname(this.#file);
    await rename(this.#file, join(folder, `${stem}-${this.#lastMicroseconds}000${ending}`));
    this.#bytes = 0;
    this.#openedMs = Date.now();
    const { retainedMax: keptMax } = this.#options;
    if (keptMax === undefined) return;
    const old = (await readdir(folder))
      .filter((name) => name.startsWith(`${stem}-`) && name.endsWith(ending))
      .sort();
    for (const one of old.slice(0, Math.max(0, old.length - keptMax)))
      await rm(join(folder, one), { force: true });
  }
}

/** Returns the file's size, creating it if absent. */
function firstSize(file: string): number {
  try {
    mkdirSync(dirname(file), { recursive: true });
    appendFileSync(file, "", { mode: logMode });
    return statSync(file).size;
  } catch (cause) {
    // The first successful write will create it.
    if (isDiskFull(cause)) return 0;
    throw new LogFileError(`Failed to setup logging: ${goFileErrorMessage("open", file, cause)}`, { cause });
  }
}
