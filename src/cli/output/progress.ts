/**
 * Single-line progress display on stderr, erased when the operation ends.
 *
 * Shows nothing if stderr is not a terminal or the operation finishes quickly. Never writes to stdout.
 */
import type { CliHost } from "../host.ts";
import { renderProgress, type ProgressUnit } from "./progress-text.ts";

/** Delay before the first draw, so fast operations show nothing. */
const firstMs = 500;
const everyMs = 200;
/** Sliding window of the rate, so it reflects a slowing connection. */
const rateMs = 5_000;
const eraseToEnd = "\u001B[K";

interface Sample {
  readonly atMs: number;
  readonly done: number;
}

/** One line that follows the steps of a command. */
export class Progress implements Disposable {
  readonly #host: Pick<CliHost, "clock" | "stderr" | "screenWidth">;
  #doing = "";
  #unit: ProgressUnit = "time";
  #done = 0;
  #total: number | undefined;
  #startMs = 0;
  #samples: Sample[] = [];
  #isShown = false;
  /** Earliest time of the next draw by `add`. */
  #dueMs = Infinity;
  #timer: Disposable | undefined;

  constructor(host: Pick<CliHost, "clock" | "stderr" | "screenWidth">) {
    this.#host = host;
    if (host.screenWidth() !== undefined) this.#drawIn(firstMs);
  }

  /** Starts a new step with the count at 0. */
  begin(doing: string, unit: ProgressUnit, total?: number): void {
    const startMs = this.#host.clock.monotonicMs();
    this.#doing = doing;
    this.#unit = unit;
    this.#done = 0;
    this.#total = total;
    this.#startMs = startMs;
    this.#samples = [{ atMs: startMs, done: 0 }];
  }

  /** Adds `count` to the progress. Pass `total` if it has become known. */
  add(count: number, total = this.#total): void {
    // Excludes the wait for the first data from the rate.
    if (this.#done === 0) this.#samples = [{ atMs: this.#host.clock.monotonicMs(), done: count }];
    this.#done += count;
    this.#total = total;
    // Synchronous work keeps the timer from firing.
    if (this.#timer !== undefined && this.#host.clock.monotonicMs() >= this.#dueMs) this.#draw();
  }

  /** Starts a synchronous step that cannot be counted. Shows it immediately, since no timer fires until it ends. */
  announce(doing: string): void {
    this.begin(doing, "none");
    this.#draw();
  }

  /** Counts bytes as they are consumed, until `stop` aborts. */
  async *through(chunks: AsyncIterable<Uint8Array>, stop?: AbortSignal): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      stop?.throwIfAborted();
      yield chunk;
      this.add(chunk.length);
    }
  }

  /** Erases the progress line so that `print` can write to the terminal. */
  beside(print: () => void): void {
    this.#erase();
    print();
  }

  [Symbol.dispose](): void {
    this.#timer?.[Symbol.dispose]();
    this.#erase();
  }

  #drawIn(delayMs: number): void {
    this.#dueMs = this.#host.clock.monotonicMs() + delayMs;
    this.#timer = this.#host.clock.after(delayMs, () => {
      this.#draw();
      this.#drawIn(everyMs);
    });
  }

  #draw(): void {
    const width = this.#host.screenWidth();
    if (width === undefined || this.#doing === "") return;

    const atMs = this.#host.clock.monotonicMs();
    this.#dueMs = Math.max(this.#dueMs, atMs + everyMs);
    this.#samples.push({ atMs, done: this.#done });
    while (this.#samples.length > 2 && atMs - (this.#samples[1]?.atMs ?? atMs) >= rateMs) {
      this.#samples.shift();
    }

    const [first = { atMs, done: 0 }] = this.#samples;
    const line = renderProgress(
      {
        doing: this.#doing,
        unit: this.#unit,
        done: this.#done,
        total: this.#total,
        perSecond: atMs === first.atMs ? 0 : (1_000 * (this.#done - first.done)) / (atMs - first.atMs),
        elapsedMs: atMs - this.#startMs,
      },
      // Some terminals wrap at the last column.
      width - 1,
    );
    this.#replaceLine(line);
    this.#isShown = true;
  }

  /** Writes bytes: control characters in strings are escaped for a terminal. */
  #replaceLine(line: string): void {
    this.#host.stderr.write(new TextEncoder().encode(`\r${line}${eraseToEnd}`));
  }

  #erase(): void {
    if (this.#isShown) this.#replaceLine("");
    this.#isShown = false;
  }
}

/**
 * Runs `work` with a progress line that begins as `doing`. Unlike `longWork` it leaves interrupts alone, so Ctrl-C ends
 * even synchronous work immediately.
 */
export async function withProgress<Value>(
  host: Pick<CliHost, "clock" | "stderr" | "screenWidth">,
  doing: string,
  work: (progress: Progress) => Promise<Value>,
): Promise<Value> {
  using progress = new Progress(host);
  progress.begin(doing, "time");
  return await work(progress);
}

/** Runs synchronous `work` while the progress line shows `doing`. `work` may announce further steps. */
export function announced<Value>(
  host: Pick<CliHost, "clock" | "stderr" | "screenWidth">,
  doing: string,
  work: (progress: Progress) => Value,
): Value {
  using progress = new Progress(host);
  progress.announce(doing);
  return work(progress);
}
