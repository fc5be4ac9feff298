/** Indents a long JSON text in time slices. */
import { type SlicedWork, forEachSliced, type SlicedItems } from "../../lib/async/sliced-work.ts";
import { JsonWriter } from "./json-writer.ts";

/** Takes about a millisecond to indent. */
export const indentedAtOnceBytesMax = 128 * 1024;

const [comma, quote] = [0x2c, 0x22];
/** The bytes that may follow the end of a string. */
const afterString = new Set(new TextEncoder().encode(",:]}"));

/** Returns the parts of the text that `JsonWriter.indented` writes. */
export function* indentSliced(
  json: Uint8Array,
  startDepth = 0,
  partBytes = indentedAtOnceBytesMax,
): SlicedWork<Uint8Array[]> {
  const parts: Uint8Array[] = [];
  yield* forEachSliced(indentParts([json], startDepth, partBytes), (part) => parts.push(part));
  return parts;
}

/** Indents a text whose parts end outside its strings and its empty brackets. */
export function* indentParts(
  parts: Iterable<Uint8Array | undefined>,
  startDepth = 0,
  partBytes = indentedAtOnceBytesMax,
): SlicedItems<Uint8Array> {
  let depth = startDepth;
  const write = (writer: JsonWriter, part: Uint8Array): void => void (depth = writer.indented(part, depth));
  for (const json of parts) {
    if (json === undefined) yield;
    else {
      for (let start = 0; start < json.length;) {
        const end = nextSeparator(json, start + partBytes);
        yield JsonWriter.render(write, json.subarray(start, end), (indented) => indented.slice());
        start = end;
        yield;
      }
    }
  }
}

/** Finds a comma outside all strings without a scan from the start: one before a quote that cannot end a string. */
function nextSeparator(json: Uint8Array, from: number): number {
  for (
    let at = json.indexOf(comma, from);
    at >= 0 && at + 2 < json.length;
    at = json.indexOf(comma, at + 1)
  ) {
    if (json[at + 1] === quote && !afterString.has(json[at + 2] as number)) return at;
  }
  return json.length;
}
