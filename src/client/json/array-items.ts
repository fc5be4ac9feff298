import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import { DecodeError } from "../../lib/errors.ts";
import { parseExactJson } from "../../lib/text/exact-json.ts";

const defaultItemBytesMax = 64 * 1024 * 1024;
const [space, quote, comma, backslash] = [0x20, 0x22, 0x2c, 0x5c];
const [openList, closeList, openObject, closeObject] = [0x5b, 0x5d, 0x7b, 0x7d];
const decoder = new TextDecoder();

/**
 * Parses a JSON array of objects as it arrives, and holds only one of them. Integers beyond 53 bits are `bigint`.
 * Rejects with `DecodeError`, also if the array is incomplete.
 */
export async function forEachArrayItem(
  body: AsyncIterable<Uint8Array>,
  visit: (item: unknown) => void,
  itemBytesMax = defaultItemBytesMax,
): Promise<void> {
  const splitter = new ArraySplitter(visit, itemBytesMax);
  for await (const chunk of body) splitter.push(chunk);
  if (!splitter.isComplete) throw malformed("the list is incomplete");
}

/** Returns the offset of the next quote or backslash, or of the last byte. Values are most of a reply. */
function skipPlainText(chunk: Uint8Array, from: number): number {
  let at = from;
  while (at < chunk.length - 1 && chunk[at] !== quote && chunk[at] !== backslash) at += 1;
  return at;
}

function malformed(problem: string): DecodeError {
  return new DecodeError(`failed to decode the agent's reply: ${problem}`);
}

class ArraySplitter {
  readonly #visit: (item: unknown) => void;
  readonly #itemBytesMax: number;
  #position: "before" | "inside" | "after" = "before";
  /** Open brackets of the current item; 0 between items. */
  #depth = 0;
  #isInString = false;
  #isEscaped = false;
  #parts: Uint8Array[] = [];
  #partsBytes = 0;

  constructor(visit: (item: unknown) => void, itemBytesMax: number) {
    this.#visit = visit;
    this.#itemBytesMax = itemBytesMax;
  }

  get isComplete(): boolean {
    return this.#position === "after";
  }

  push(chunk: Uint8Array): void {
    let start = 0;
    for (let at = 0; at < chunk.length; at += 1) {
      if (this.#isInString && !this.#isEscaped) at = skipPlainText(chunk, at);
      const byte = chunk[at] ?? 0;
      if (this.#depth === 0) {
        this.#scanBetweenItems(byte);
        start = at;
      } else if (this.#endsItem(byte)) {
        const text = decoder.decode(joinBytes([...this.#parts, chunk.subarray(start, at + 1)]));
        this.#parts = [];
        this.#partsBytes = 0;
        this.#visit(parseExactJson(text));
      }
    }
    if (this.#depth === 0) return;
    this.#parts.push(chunk.subarray(start));
    this.#partsBytes += chunk.length - start;
    if (this.#partsBytes > this.#itemBytesMax) {
      throw malformed(`an item is longer than ${this.#itemBytesMax} bytes`);
    }
  }

  #scanBetweenItems(byte: number): void {
    const isInside = this.#position === "inside";
    if (byte <= space || (isInside && byte === comma)) return;
    if (this.#position === "before" && byte === openList) this.#position = "inside";
    else if (isInside && byte === closeList) this.#position = "after";
    else if (isInside && byte === openObject) this.#depth = 1;
    else throw malformed("it is not a list of objects");
  }

  #endsItem(byte: number): boolean {
    if (this.#isEscaped) this.#isEscaped = false;
    else if (byte === quote) this.#isInString = !this.#isInString;
    else if (this.#isInString) this.#isEscaped = byte === backslash;
    else if (byte === openObject || byte === openList) this.#depth += 1;
    else if (byte === closeObject || byte === closeList) this.#depth -= 1;
    return this.#depth === 0;
  }
}
