import type { AuditError } from "../../ports/audit.ts";

/** Receives the outcome of a line's write. */
export type LineListener = (error: AuditError | undefined) => void;

/** Lines that wait for one write. Each is encoded at once, so that its many string parts die young. */
export class LineBatch {
  #buffer = Buffer.alloc(0);
  /** The offset of each line, and then the end of the last. */
  readonly #offsets = [0];
  /** By line number. */
  readonly #listeners = new Map<number, LineListener>();

  get count(): number {
    return this.#offsets.length - 1;
  }

  add(text: string, listener: LineListener | undefined): void {
    const used = this.byteLength();
    // A UTF-16 code unit takes at most three bytes.
    const needed = used + 3 * text.length;
    if (needed > this.#buffer.length) this.#buffer = Buffer.concat([this.bytes(0, this.count)], 2 * needed);
    if (listener !== undefined) this.#listeners.set(this.count, listener);
    this.#offsets.push(used + this.#buffer.write(text, used));
  }

  /** Measures the lines from `from` up to, but without, `to`. */
  byteLength(from = 0, to = this.count): number {
    return (this.#offsets[to] ?? 0) - (this.#offsets[from] ?? 0);
  }

  bytes(from: number, to: number): Buffer {
    return this.#buffer.subarray(this.#offsets[from], this.#offsets[to]);
  }

  /** Gives an outcome to the listeners of the lines before `to` that have had none. */
  settle(error: AuditError | undefined, to = this.count): void {
    for (const [line, listener] of this.#listeners) {
      if (line >= to) return;
      this.#listeners.delete(line);
      listener(error);
    }
  }

  /** Keeps the buffer for the next lines. */
  clear(): void {
    this.#offsets.length = 1;
  }
}
