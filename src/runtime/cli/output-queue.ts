/** Orders the output for one file, pipe, socket or terminal, and holds what its reader has not taken yet. */
import { pauseOrChange } from "../../lib/async/pause.ts";
import type { BaseClock } from "../../lib/clock.ts";
import { Fifo } from "../../lib/collections/fifo.ts";
import type { OutputTarget } from "./output-target.ts";

/** Maximum bytes that are queued where output may be dropped. */
export const backlogBytesMax = 8 * 1024 * 1024;
/** A reader that takes nothing for this long no longer delays a child. */
const stalledMs = 1_000;
/** A reader or a disk that takes nothing for this long has hung. */
const hungMs = 30_000;
/** Maximum size of one write, so that a slow reader shows progress. */
const writeBytesMax = 256 * 1024;
/** After the reader's last progress, a command polls for this long. Timers would limit a pipe to 64 MB/s. */
const pollingMs = 5;
const retryMsMax = 100;
/** Time that a pool thread gets for a write after the event loop has ended. */
const exitWriteMs = 25;

export interface OutputQueueDeps {
  readonly clock: BaseClock;
  afterIo(run: () => void): void;
  /** Blocks the thread. */
  sleepNow(delayMs: number): void;
  /** True for a daemon, which drops what exceeds `backlogBytesMax`, and never polls. */
  isLog(): boolean;
  /** True while nothing depends on the event loop, so that a terminal may be written synchronously. */
  mayBlock(): boolean;
}

interface Chunk {
  readonly target: OutputTarget;
  readonly bytes: Uint8Array;
}

export class OutputQueue {
  readonly #deps: OutputQueueDeps;
  readonly #chunks = new Fifo<Chunk>();
  /** The unwritten rest of the chunks that have left `#chunks`. */
  #batch: Chunk | undefined;
  #waitsFor: "nothing" | "thread" | "room" = "nothing";
  #queuedBytes = 0;
  /** Bytes that were written, or lost to an error. */
  #doneBytes = 0;
  #progressAtMs = 0;
  #hasLoopEnded = false;
  #problem: Error | undefined;
  /** The last write error, and the end of the bytes that it lost. */
  #loss: { readonly error: Error; readonly endBytes: number } | undefined;
  readonly #watchers = new Set<() => void>();

  constructor(deps: OutputQueueDeps) {
    this.#deps = deps;
  }

  /** The first write error of a regular file. A pipe's reader may exit early, like `head`, which is no error. */
  get problem(): Error | undefined {
    return this.#problem;
  }

  /** True while a pool thread waits for the reader. */
  get holdsThread(): boolean {
    return this.#waitsFor === "thread" && this.#batch?.target.kind !== "file";
  }

  write(target: OutputTarget, data: string | Uint8Array): void {
    if (data.length === 0) return;
    if (this.#isOverfull && (target.kind === "file" ? this.#hasHung : this.#deps.isLog())) return;
    this.#enqueue(target, data);
  }

  /** See `OutputSink.deliver`. */
  async deliver(target: OutputTarget, bytes: Uint8Array): Promise<void> {
    const startBytes = this.#queuedBytes;
    this.#enqueue(target, bytes);
    await this.flush();
    if (this.#loss !== undefined && this.#loss.endBytes > startBytes) throw this.#loss.error;
  }

  #enqueue(target: OutputTarget, data: string | Uint8Array): void {
    if (this.#queuedBytes === this.#doneBytes) this.#progressAtMs = this.#deps.clock.monotonicMs();

    // Copies, because the caller may reuse its buffer.
    const bytes = Buffer.from(data);
    this.#chunks.push({ target, bytes });
    this.#queuedBytes += bytes.length;
    if (this.#hasLoopEnded) this.writeAtExit();
    else this.#pump();
  }

  /** See `OutputSink.relay`. */
  relay(target: OutputTarget, bytes: Uint8Array): Promise<void> {
    if (!this.#isOverfull || !this.#hasHung) this.write(target, bytes);
    return this.flush(this.#isOverfull ? hungMs : stalledMs);
  }

  /** Like `flush`, but gives up on a stalled reader. */
  flushUnlessStalled(): Promise<void> {
    return this.flush(stalledMs);
  }

  /** Resolves once the output so far is written, or the reader has taken nothing for `timeoutMs`. */
  async flush(timeoutMs?: number): Promise<void> {
    const { clock } = this.#deps;
    const end = this.#queuedBytes;
    while (this.#doneBytes < end) {
      const delayMs = timeoutMs === undefined ? undefined : timeoutMs - this.#idleMs;
      if (delayMs !== undefined && delayMs <= 0) return;
      await pauseOrChange((wake) => this.#watch(wake), { clock, delayMs, signal: undefined });
    }
  }

  /** Writes the queue after the event loop has ended without a `flush`. Waits for a disk, but not for a reader. */
  writeAtExit(): void {
    this.#hasLoopEnded = true;
    if (this.#waitsFor === "thread") {
      // The end of that write cannot be observed any more.
      if (this.#chunks.first === undefined || (this.holdsThread && this.#idleMs >= stalledMs)) return;
      this.#deps.sleepNow(exitWriteMs);
      this.#advance(this.#batch?.bytes.length ?? 0);
    }
    this.#waitsFor = "nothing";

    for (let batch = this.#nextBatch(); batch !== undefined; batch = this.#nextBatch()) {
      const count = this.#tryWrite(batch, batch.target.kind === "file");
      if (count === undefined) {
        this.#writeOnThread(batch);
        return this.#deps.sleepNow(exitWriteMs);
      }
      if (count === 0) return;
      this.#advance(count);
    }
  }

  get #idleMs(): number {
    return this.#deps.clock.monotonicMs() - this.#progressAtMs;
  }

  get #hasHung(): boolean {
    return this.#idleMs >= hungMs;
  }

  get #isOverfull(): boolean {
    return this.#queuedBytes - this.#doneBytes > backlogBytesMax;
  }

  #watch(wake: () => void): Disposable {
    this.#watchers.add(wake);
    return { [Symbol.dispose]: () => void this.#watchers.delete(wake) };
  }

  #pump(): void {
    while (this.#waitsFor === "nothing") {
      const batch = this.#nextBatch();
      if (batch === undefined) return;
      const count = this.#tryWrite(batch, false);
      if (count === undefined) this.#writeOnThread(batch);
      else if (count === 0) this.#awaitRoom(batch.target);
      else this.#advance(count);
    }
  }

  /** Joins the leading chunks of one target. A chunk stays whole, so the lines of a shared file do too. */
  #nextBatch(): Chunk | undefined {
    const target = this.#chunks.first?.target;
    if (this.#batch !== undefined || target === undefined) return this.#batch;

    const parts: Uint8Array[] = [];
    let length = 0;
    for (let next = this.#chunks.first; next?.target === target; next = this.#chunks.first) {
      if (length > 0 && length + next.bytes.length > writeBytesMax && target.kind !== "file") break;
      parts.push(next.bytes);
      length += next.bytes.length;
      this.#chunks.shift();
    }
    const [first] = parts;
    this.#batch = { target, bytes: first?.length === length ? first : Buffer.concat(parts) };
    return this.#batch;
  }

  /** Returns the bytes that are done, or `undefined` if the write needs a thread. */
  #tryWrite({ target, bytes }: Chunk, waitsForDisk: boolean): number | undefined {
    try {
      return waitsForDisk ? target.writeBlocking(bytes) : target.writeNow(bytes, this.#deps.mayBlock());
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      // A full disk, or a reader that has gone. A later write may succeed.
      this.#loss = { error, endBytes: this.#doneBytes + bytes.length };
      return bytes.length;
    }
  }

  #writeOnThread({ target, bytes }: Chunk): void {
    this.#waitsFor = "thread";
    target.writeOnThread(
      target.kind === "file" ? bytes : bytes.subarray(0, writeBytesMax),
      (error, count) => {
        if (error === undefined && count === 0) return this.#awaitRoom(target);
        if (target.kind === "file") this.#problem ??= error;
        if (error !== undefined) this.#loss = { error, endBytes: this.#doneBytes + bytes.length };
        this.#advance(error === undefined ? count : bytes.length);
        this.#resume();
      },
    );
  }

  /** Neither runtime can watch a descriptor without changing its flags, so this retries with a backoff. */
  #awaitRoom(target: OutputTarget): void {
    this.#waitsFor = "room";
    const idleMs = this.#idleMs;
    if (idleMs >= pollingMs || this.#deps.isLog()) {
      this.#deps.clock.after(Math.min(1 + idleMs / 4, retryMsMax), () => this.#resume());
      return;
    }
    this.#deps.afterIo(() => {
      target.awaitRoom();
      this.#resume();
    });
  }

  #resume(): void {
    this.#waitsFor = "nothing";
    this.#pump();
  }

  #advance(count: number): void {
    if (this.#batch === undefined) return;
    const { target, bytes } = this.#batch;
    this.#batch = count < bytes.length ? { target, bytes: bytes.subarray(count) } : undefined;
    this.#doneBytes += count;
    this.#progressAtMs = this.#deps.clock.monotonicMs();
    for (const wake of this.#watchers) wake();
  }
}
