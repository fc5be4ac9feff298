/** This process's stdout and stderr. A stalled reader blocks neither the event loop nor a requested stop. */
import type { OutputSink } from "../../cli/host.ts";
import { pause, waitForWake } from "../../lib/async/pause.ts";
import { systemClock } from "../clock.ts";
import { goFileErrorMessage } from "../data/go-file-errors.ts";
import { openFileSinks } from "./file-sink.ts";

const flushTimeoutMs = 2_000;
/** Maximum bytes of a log that are queued for its reader. Further lines are dropped. */
const logBytesMax = 8 * 1024 * 1024;

export class StandardOutput {
  readonly #files = openFileSinks(1, 2);
  readonly #limited = new AbortController();
  #pendingBytesMax = Number.POSITIVE_INFINITY;
  readonly stdout = this.#files.stdout ?? new StreamSink(process.stdout, () => this.#pendingBytesMax);
  readonly stderr = this.#files.stderr ?? new StreamSink(process.stderr, () => this.#pendingBytesMax);

  /** See `CliHost.treatOutputAsLog`. */
  treatAsLog(): void {
    this.#pendingBytesMax = logBytesMax;
    this.limitFlush();
  }

  /** Gives a pending `flush` and all later ones a timeout. */
  limitFlush(): void {
    this.#limited.abort();
  }

  /** See `CliHost.flush`. */
  async flush(): Promise<string | undefined> {
    const done = new AbortController();
    const flushed = Promise.all([this.stdout.flush(), this.stderr.flush()]).then(() => done.abort());
    await waitForWake((wake) => {
      void flushed.then(wake);
      return { [Symbol.dispose]: () => undefined };
    }, this.#limited.signal);
    await pause(systemClock, flushTimeoutMs, done.signal);
    const problem = this.#files.stdout?.problem;
    return problem === undefined ? undefined : goFileErrorMessage("write", "/dev/stdout", problem);
  }
}

/** Sink for a standard stream. `write` never blocks. `flush` waits for queued output. */
class StreamSink implements OutputSink {
  readonly #stream: NodeJS.WriteStream;
  readonly #pendingBytesMax: () => number;
  #open = true;
  #pendingBytes = 0;
  readonly #flushes: (() => void)[] = [];

  constructor(stream: NodeJS.WriteStream, pendingBytesMax: () => number) {
    this.#pendingBytesMax = pendingBytesMax;
    this.#stream = stream;
    // A pipe's reader may exit early, like `head`. Further output is discarded.
    stream.on("error", () => {
      this.#open = false;
      this.#onIdle();
    });
  }

  get isTerminal(): boolean {
    return this.#stream.isTTY;
  }

  write(data: string | Uint8Array): void {
    const { length } = data;
    // Counted rather than probed: Bun calls back at once for an empty write behind a full pipe.
    if (!this.#open || length === 0 || this.#pendingBytes > this.#pendingBytesMax()) return;
    this.#pendingBytes += length;
    this.#stream.write(data, () => {
      this.#pendingBytes -= length;
      if (this.#pendingBytes === 0) this.#onIdle();
    });
  }

  async flush(): Promise<void> {
    if (!this.#open || this.#pendingBytes === 0) return;
    await new Promise<void>((resolve) => void this.#flushes.push(resolve));
  }

  #onIdle(): void {
    for (const resolve of this.#flushes.splice(0)) resolve();
  }
}
