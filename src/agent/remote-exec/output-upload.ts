/** Uploads a job's output to numbered keys in chunks, with heartbeats while it is silent. */
import type { Clock } from "../../lib/clock.ts";
import { joinBytes } from "../../lib/bytes/join-bytes.ts";

const pieceBytes = 4 * 1024;
/** Maximum delay of a partial chunk. */
const idleMs = 500;
const numberDigits = 5;

export interface UploadDeps {
  readonly clock: Clock;
  readonly heartbeatMs: number;
  /** Resolves to false if no further writes are possible. */
  readonly write: (name: string, value: Uint8Array) => Promise<boolean>;
}

export class OutputUpload {
  readonly #deps: UploadDeps;
  #buffered: Uint8Array[] = [];
  #bufferedBytes = 0;
  #count = 0;
  #isComplete = true;
  /** Resolves when all queued chunks are written, in order. */
  #written: Promise<void> = Promise.resolve();
  #timer: Disposable | undefined;

  constructor(deps: UploadDeps) {
    this.#deps = deps;
    this.#scheduleFlush();
  }

  /** Resolves when the queued chunks are written, for backpressure. */
  async print(bytes: Uint8Array): Promise<void> {
    this.#buffered.push(bytes);
    this.#bufferedBytes += bytes.length;
    if (this.#bufferedBytes >= pieceBytes) this.#flush();
    this.#scheduleFlush();
    await this.#written;
  }

  /** Flushes the remaining output. Returns false if any was lost. */
  async end(): Promise<boolean> {
    this.#timer?.[Symbol.dispose]();
    if (this.#bufferedBytes > 0) this.#flush();
    await this.#written;
    return this.#isComplete;
  }

  /** Schedules a flush of buffered output, or a heartbeat if there is none. */
  #scheduleFlush(): void {
    const { clock, heartbeatMs: lifeSignMs } = this.#deps;
    this.#timer?.[Symbol.dispose]();
    this.#timer = clock.after(this.#bufferedBytes > 0 ? idleMs : lifeSignMs, () => {
      this.#flush();
      this.#scheduleFlush();
    });
  }

  #flush(): void {
    const bytes = joinBytes(this.#buffered);
    this.#buffered = [];
    this.#bufferedBytes = 0;
    for (let at = 0; at === 0 || at < bytes.length; at += pieceBytes) {
      this.#send(bytes.subarray(at, at + pieceBytes));
    }
  }

  #send(piece: Uint8Array): void {
    const name = `out/${this.#count.toString(16).padStart(numberDigits, "0")}`;
    this.#count += 1;
    this.#written = this.#written.then(async () => {
      // After a failed write, further output is dropped.
      if (this.#isComplete) this.#isComplete = await this.#deps.write(name, piece);
    });
  }
}
