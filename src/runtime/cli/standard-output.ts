/**
 * This process's stdout and stderr. A stalled reader blocks neither the event loop nor a requested stop, and no flag of
 * the descriptors changes.
 */
import type { OutputSink } from "../../cli/host.ts";
import { pause, waitForWake, whenResolved } from "../../lib/async/pause.ts";
import { afterIo, systemClock } from "../clock.ts";
import { goFileErrorMessage } from "../data/go-file-errors.ts";
import { backlogBytesMax, OutputQueue } from "./output-queue.ts";
import { openOutputTarget, type OutputTarget } from "./output-target.ts";
import { sleepNow } from "./pipe-state.ts";

const flushTimeoutMs = 2_000;

interface StandardSink extends Required<Omit<OutputSink, "deliver">>, Pick<OutputSink, "deliver"> {
  flush(): Promise<void>;
  flushUnlessStalled(): Promise<void>;
}

export class StandardOutput {
  readonly stdout: StandardSink;
  readonly stderr: StandardSink;
  readonly #limited = new AbortController();
  /** By the identity of their targets. */
  readonly #queues = new Map<string, OutputQueue>();
  readonly #stdoutQueue: OutputQueue | undefined;
  #isLog = false;
  #loopUsers = 0;

  constructor(stdoutFd = 1, stderrFd = 2) {
    const [out, err] = [openOutputTarget(stdoutFd), openOutputTarget(stderrFd)];
    // After `>log 2>log`, the two descriptors would overwrite each other.
    const isOneFile = out?.kind === "file" && out.identity === err?.identity;
    this.stdout = this.#sinkOf("stdout", out);
    this.stderr = this.#sinkOf("stderr", isOneFile ? out : err);
    this.#stdoutQueue = out && this.#queueOf(out);
  }

  /** See `CliHost.treatOutputAsLog`. */
  treatAsLog(): void {
    this.#isLog = true;
    this.limitFlush();
  }

  /**
   * Keeps a stopped terminal from blocking the event loop until disposed. Otherwise a command writes to a terminal
   * synchronously, which shows its progress during synchronous work.
   */
  keepLoopRunning(): Disposable {
    let isHeld = true;
    this.#loopUsers += 1;
    return {
      [Symbol.dispose]: () => {
        if (isHeld) this.#loopUsers -= 1;
        isHeld = false;
      },
    };
  }

  /** Gives a pending `flush` and all later ones a timeout. */
  limitFlush(): void {
    this.#limited.abort();
  }

  /** See `CliHost.flush`. */
  async flush(): Promise<string | undefined> {
    const done = new AbortController();
    const flushed = Promise.all([this.stdout.flush(), this.stderr.flush()]).then(() => done.abort());
    await waitForWake(whenResolved(flushed), this.#limited.signal);
    await pause(systemClock, flushTimeoutMs, done.signal);
    if (!done.signal.aborted) this.#exitWithoutThreads();

    const problem = this.#stdoutQueue?.problem;
    return problem === undefined ? undefined : goFileErrorMessage("write", "/dev/stdout", problem);
  }

  /** Lets the output so far precede that of a child, unless its reader has stalled. */
  async flushUnlessStalled(): Promise<void> {
    await Promise.all([this.stdout.flushUnlessStalled(), this.stderr.flushUnlessStalled()]);
  }

  /** Node joins its pool threads at exit, and would wait for the reader. The listener runs after the existing ones. */
  #exitWithoutThreads(): void {
    if (process.versions["bun"] !== undefined) return;
    process.once("exit", () => {
      if ([...this.#queues.values()].some((queue) => queue.holdsThread)) process.kill(process.pid, "SIGKILL");
    });
  }

  #sinkOf(name: "stdout" | "stderr", target: OutputTarget | undefined): StandardSink {
    if (target === undefined) {
      return new StreamSink(process[name], () => (this.#isLog ? backlogBytesMax : Number.POSITIVE_INFINITY));
    }
    const queue = this.#queueOf(target);
    return {
      isTerminal: target.kind === "terminal",
      write: (data) => queue.write(target, data),
      relay: (bytes) => queue.relay(target, bytes),
      deliver: (bytes) => queue.deliver(target, bytes),
      flush: () => queue.flush(),
      flushUnlessStalled: () => queue.flushUnlessStalled(),
    };
  }

  #queueOf({ identity }: OutputTarget): OutputQueue {
    const existing = this.#queues.get(identity);
    if (existing !== undefined) return existing;

    const queue = new OutputQueue({
      clock: systemClock,
      afterIo,
      sleepNow,
      isLog: () => this.#isLog,
      mayBlock: () => !this.#isLog && this.#loopUsers === 0,
    });
    this.#queues.set(identity, queue);
    process.on("exit", () => queue.writeAtExit());
    return queue;
  }
}

/** Sink for the runtime's stream, on Windows. */
class StreamSink implements StandardSink {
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

  relay(bytes: Uint8Array): Promise<void> {
    this.write(bytes);
    return this.flush();
  }

  flushUnlessStalled(): Promise<void> {
    return this.flush();
  }

  async flush(): Promise<void> {
    if (!this.#open || this.#pendingBytes === 0) return;
    await new Promise<void>((resolve) => void this.#flushes.push(resolve));
  }

  #onIdle(): void {
    for (const resolve of this.#flushes.splice(0)) resolve();
  }
}
