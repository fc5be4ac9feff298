/**
 * Input buffer of one connection.
 *
 *     buffer  [ consumed | start … pending … end | spare ]
 *
 * Usually one packet holds whole requests and is used without copying. Fragments are gathered in a doubling buffer, so
 * the cost stays linear. Consumed bytes are never overwritten, because bodies are views of them.
 */
import { HttpSyntaxError } from "../../wire/http/syntax-error.ts";

const emptyInput: Buffer = Buffer.alloc(0);

export class HttpInput {
  #buffer: Buffer = emptyInput;
  #start = 0;
  #end = 0;
  /** Offset at which the search for the head's terminator resumes. */
  #searched = 0;
  /** True if an empty line before the next head was already skipped. */
  #hasSkipped = false;

  /** Line ending of the next head, once its request line is complete. */
  #lineEnd: "\r\n" | "\n" | undefined;

  get length(): number {
    return this.#end - this.#start;
  }

  append(bytes: Buffer): void {
    if (this.#start === this.#end) {
      this.#buffer = bytes;
      this.#start = 0;
      this.#end = bytes.length;
      this.#searched = 0;
      return;
    }
    const length = this.#end - this.#start;
    if (this.#end + bytes.length > this.#buffer.length) {
      const larger = Buffer.allocUnsafe(Math.max(2 * length, length + bytes.length, 4096));
      larger.set(this.#buffer.subarray(this.#start, this.#end));
      this.#searched -= this.#start;
      this.#buffer = larger;
      this.#start = 0;
      this.#end = length;
    }
    this.#buffer.set(bytes, this.#end);
    this.#end += bytes.length;
  }

  /**
   * Consumes a head and returns it as Latin-1 without the empty line, or `undefined` if it is incomplete. Throws
   * `HttpSyntaxError` for mixed line endings, since the terminator might never be found.
   *
   * Scripts end all lines in a bare LF. Such a request closes its connection, because a proxy may frame it differently.
   */
  takeHead(): string | undefined {
    this.#skipEmptyLine();
    const from = Math.max(this.#start, this.#searched);
    this.#lineEnd ??= this.#firstLineEnd(from);
    const isBare = this.#lineEnd === "\n";
    const terminator = isBare ? "\n\n" : "\r\n\r\n";
    const at = this.#indexOf(terminator, from);
    if (at < 0) {
      const isMixed = isBare
        ? this.#buffer.subarray(from, this.#end).includes(0x0d)
        : this.#hasBareLineFeed(from);
      if (isMixed) throw new HttpSyntaxError(400, "a line ends in a bare LF");
      this.#searched = Math.max(this.#start, this.#end - 3);
      return undefined;
    }
    const head = this.#buffer.toString("latin1", this.#start, at);
    this.consume(at + terminator.length - this.#start);
    this.#hasSkipped = false;
    this.#lineEnd = undefined;
    return isBare ? head.split("\n").toSpliced(1, 0, "Connection: close").join("\r\n") : head;
  }

  /** Returns a view of the pending bytes. Call `consume` for those used. */
  pending(): Buffer {
    return this.#buffer.subarray(this.#start, this.#end);
  }

  consume(count: number): void {
    this.#start += count;
    this.#searched = this.#start;
    // Releases the buffer, because a client may block for hours.
    if (this.#start === this.#end) {
      this.#buffer = emptyInput;
      this.#start = this.#end = this.#searched = 0;
    }
  }

  /** Tolerates one empty line before a request. Old clients sent one after a body. */
  #skipEmptyLine(): void {
    const isEmptyLine = this.#buffer[this.#start] === 0x0d && this.#buffer[this.#start + 1] === 0x0a;
    if (this.#hasSkipped || this.length < 2 || !isEmptyLine) return;
    this.#start += 2;
    this.#hasSkipped = true;
  }

  #firstLineEnd(from: number): "\r\n" | "\n" | undefined {
    const at = this.#indexOf("\n", from);
    if (at < 0) return undefined;
    return at === this.#start || this.#buffer[at - 1] === 0x0d ? "\r\n" : "\n";
  }

  #hasBareLineFeed(from: number): boolean {
    for (let at = this.#indexOf("\n", from); at >= 0; at = this.#indexOf("\n", at + 1)) {
      if (at === this.#start || this.#buffer[at - 1] !== 0x0d) return true;
    }
    return false;
  }

  /** Finds a sequence of CR and LF, or returns -1. For a usual head, this costs less than `Buffer.indexOf`. */
  #indexOf(lineEnds: string, from: number): number {
    const buffer = this.#buffer;
    const { length } = lineEnds;
    for (let at = from; at + length <= this.#end; at += (buffer[at + length - 1] ?? 0) > 0x0d ? length : 1) {
      let left = length;
      while (left > 0 && buffer[at + left - 1] === lineEnds.charCodeAt(left - 1)) left -= 1;
      if (left === 0) return at;
    }
    return -1;
  }
}
