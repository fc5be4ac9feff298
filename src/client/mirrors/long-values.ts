/** Removes long values from the JSON of keys before it is parsed, so that the rest of a response stays usable. */
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import { DecodeError } from "../../lib/errors.ts";

/** A row has this field if its value was removed. */
export const removedField = "IsValueRemoved";

const quote = 0x22;
/** No string can contain this, since its quotes would be escaped. */
const valueStart = /"Value": ?"$/u;
const valueStartBytes = 10;
/** Ends the empty value, and opens a string that the value's own closing quote ends. */
const replacement = new TextEncoder().encode(`","${removedField}":"true`);
const noBytes = new Uint8Array();

interface Limits {
  /** Longest value that is kept, in Base64. */
  readonly keptBytesMax: number;
  /** A longer value rejects with `DecodeError`. */
  readonly skippedBytesMax: number;
}

/** Holds back at most `keptBytesMax`. Yields a chunk, which may be empty, for each that it receives. */
export async function* withoutLongValues(
  body: AsyncIterable<Uint8Array>,
  { keptBytesMax, skippedBytesMax }: Limits,
): AsyncGenerator<Uint8Array> {
  let value: { parts: Uint8Array[]; bytes: number } | undefined;
  let tail = "";

  for await (const chunk of body) {
    // A value that begins and ends within one piece is short enough.
    for (let at = 0; at < chunk.length; at += keptBytesMax) {
      let piece = chunk.subarray(at, at + keptBytesMax);
      if (value !== undefined) {
        const end = piece.indexOf(quote);
        const part = end < 0 ? piece : piece.subarray(0, end);
        value.bytes += part.length;
        if (value.bytes > skippedBytesMax) {
          throw new DecodeError(`a value is longer than ${skippedBytesMax} bytes`);
        }

        if (value.bytes > keptBytesMax) value.parts = [replacement];
        else value.parts.push(part);
        yield end < 0 ? noBytes : joinBytes(value.parts);
        if (end < 0) continue;
        [value, piece] = [undefined, piece.subarray(end)];
      }

      const afterQuote = piece.lastIndexOf(quote) + 1;
      if (afterQuote > 0 && valueStart.test(extendTail(tail, piece.subarray(0, afterQuote)))) {
        value = { parts: [piece.subarray(afterQuote)], bytes: piece.length - afterQuote };
        piece = piece.subarray(0, afterQuote);
      }

      tail = extendTail(tail, piece);
      yield piece;
    }
  }
}

function extendTail(tail: string, bytes: Uint8Array): string {
  return (tail + String.fromCharCode(...bytes.subarray(-valueStartBytes))).slice(-valueStartBytes);
}
