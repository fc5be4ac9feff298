/**
 * Writes standard output asynchronously when it is redirected to a file, so a hung disk cannot block the event loop.
 */
import { fstatSync, write, writeSync, type Stats } from "node:fs";
import type { OutputSink } from "../../cli/host.ts";

/** A slower write means that the disk has hung. */
const hungMs = 30_000;
/** Maximum bytes queued for a hung disk. Further output is dropped. */
const waitingBytesMax = 8 * 1024 * 1024;

/**
 * Returns a sink for each descriptor that is a regular file. If both are the same file they share one sink, to preserve
 * order.
 */
export function openFileSinks(
  stdout: number,
  stderr: number,
): { readonly stdout: FileSink | undefined; readonly stderr: FileSink | undefined } {
  const [out, err] = [regularFile(stdout), regularFile(stderr)];
  const outSink = out === undefined ? undefined : new FileSink(stdout);
  if (out?.dev === err?.dev && out?.ino === err?.ino) return { stdout: outSink, stderr: outSink };
  return { stdout: outSink, stderr: err === undefined ? undefined : new FileSink(stderr) };
}

function regularFile(descriptor: number): Stats | undefined {
  try {
    const found = fstatSync(descriptor);
    return found.isFile() ? found : undefined;
  } catch {
    // On Windows, a standard handle may be absent or reject the query.
    return undefined;
  }
}

/** `write` never blocks. `flush` waits for queued output. */
class FileSink implements OutputSink {
  readonly #descriptor: number;
  #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #isWriting = false;
  #hasHung = false;
  #isExiting = false;
  #onIdle: (() => void)[] = [];
  #problem: Error | undefined;

  constructor(descriptor: number) {
    this.#descriptor = descriptor;
    process.on("exit", () => this.#writeRest());
  }

  write(data: string | Uint8Array): void {
    if (this.#hasHung && this.#waitingBytes > waitingBytesMax) return;
    // Copy, because the caller may reuse its buffer.
    const bytes = Buffer.from(data);
    this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
    // A later exit listener is writing, and the event loop has ended.
    if (this.#isExiting) this.#writeRest();
    else this.#next();
  }

  /** The first write error, if any. */
  get problem(): Error | undefined {
    return this.#problem;
  }

  async flush(): Promise<void> {
    if (!this.#isWriting) return;
    await new Promise<void>((resolve) => this.#onIdle.push(resolve));
  }

  #next(): void {
    if (this.#isWriting) return;
    if (this.#waiting.length === 0) {
      for (const resolve of this.#onIdle.splice(0)) resolve();
      return;
    }
    const bytes = Buffer.concat(this.#waiting);
    this.#waiting = [];
    this.#waitingBytes = 0;
    this.#isWriting = true;
    const hung = setTimeout(() => (this.#hasHung = true), hungMs);
    hung.unref();
    this.#writeAll(bytes, () => {
      clearTimeout(hung);
      this.#hasHung = false;
      this.#isWriting = false;
      this.#next();
    });
  }

  #writeAll(bytes: Uint8Array, done: () => void): void {
    write(this.#descriptor, bytes, 0, bytes.length, null, (error, count) => {
      if (error === null && count < bytes.length) return this.#writeAll(bytes.subarray(count), done);
      // Output that fails to write, as on a full disk, is dropped.
      if (error !== null) this.#problem ??= error;
      done();
    });
  }

  /** Writes the queue synchronously if the process exits without a `flush`. */
  #writeRest(): void {
    this.#isExiting = true;
    if (this.#waiting.length > 0) writeSync(this.#descriptor, Buffer.concat(this.#waiting.splice(0)));
  }
}
