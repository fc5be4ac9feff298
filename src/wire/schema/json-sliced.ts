/**
 * Renders a value with long or large lists or maps as JSON in time slices, although codecs cannot pause.
 *
 * A codec runs once, but skips the members of such collections. The text that it does write is the frame. Each run of
 * skipped members is omitted: the writer records its offset in the frame, and a generator that renders it later.
 *
 *     frame      {"Nodes":[],"Index":7}
 *     omitted              ▲ at 10: {"Node":"a"},{"Node":"b"},…
 *
 * The generator renders a few members at a time, each batch as a frame of its own, so collections may nest.
 */
import {
  stepsPerYield,
  type MaybeSliced,
  type SlicedWork,
  asSliced,
  forEachSliced,
  type SlicedItems,
  bytesPerYield,
} from "../../lib/async/sliced-work.ts";
import { sortSliced } from "../../lib/collections/sort-sliced.ts";
import { writeJson, type Codec } from "./codec.ts";
import { byBytes } from "./json-text.ts";
import { JsonWriter, type WriteJson } from "./json-writer.ts";
import { joinBytesSliced } from "../../lib/bytes/join-bytes.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder();

type Omitted = NonNullable<JsonWriter["omitted"]>;

/** Returns the text of `codec.json` in UTF-8. */
export function jsonSliced<T>(codec: Codec<T>, value: T): MaybeSliced<Uint8Array> {
  const parts = jsonParts(codec, value);
  return typeof parts === "string" ? encoder.encode(parts) : joinParts(parts);
}

function* joinParts(parts: SlicedItems<Uint8Array>): SlicedWork<Uint8Array> {
  const all: Uint8Array[] = [];
  yield* forEachSliced(parts, (part) => all.push(part));
  return yield* joinBytesSliced(all);
}

/** Returns the text of `codec.json`, or its parts if it is long or large. No part ends within a string. */
export function jsonParts<T>(codec: Codec<T>, value: T): string | SlicedItems<Uint8Array> {
  return renderFrame(
    (writer) => writeJson(writer, codec, value),
    (frame, omitted) =>
      omitted.length === 0 && frame.length < bytesPerYield
        ? decoder.decode(frame)
        : fill(frame.slice(), omitted),
  );
}

/** Passes the frame to `finish` as a view of a reused buffer, which it must copy to keep. */
function renderFrame<T>(
  write: (writer: JsonWriter) => void,
  finish: (frame: Uint8Array, omitted: Omitted) => T,
): T {
  const omitted: Omitted = [];
  const writeFrame = (writer: JsonWriter): void => {
    writer.omitted = omitted;
    write(writer);
    writer.omitted = undefined;
  };
  return JsonWriter.render(writeFrame, undefined, (frame) => finish(frame, omitted));
}

/** Yields the frame in pieces, with the omitted members at their offsets. */
function* fill(frame: Uint8Array, omitted: Omitted): SlicedItems<Uint8Array> {
  let from = 0;
  for (const { at, json } of omitted) {
    yield frame.subarray(from, at);
    yield* json;
    from = at;
  }
  yield frame.subarray(from);
}

/** Writes members with commas between them. Omits those beyond a part's size, if the writer asks for that. */
export function writeMembers<T>(writer: JsonWriter, items: readonly T[], write: WriteJson<T>): void {
  for (let at = 0; at < items.length; at += 1) {
    if (writer.omitted !== undefined && writer.length >= bytesPerYield) {
      return void writer.omitted.push({ at: writer.length, json: membersJson(items, write, at) });
    }
    if (at > 0) writer.punctuation(",");
    write(writer, items[at] as T);
  }
}

/** Returns the keys of a map in the order of `sortedKeys`. Most maps have that order already. */
export function* sortKeys(keys: readonly string[]): SlicedWork<readonly string[]> {
  for (let at = 1; at < keys.length; at += 1) {
    if (byBytes(keys[at - 1] as string, keys[at] as string) > 0) return yield* sortSliced(keys, byBytes);
    if (at % stepsPerYield === 0) yield;
  }
  return keys;
}

export function* membersJson<T>(
  source: MaybeSliced<readonly T[]>,
  write: WriteJson<T>,
  start = 0,
): SlicedItems<Uint8Array> {
  const items = yield* asSliced(source);
  let at = start;
  const writePart = (writer: JsonWriter): void => {
    for (
      const end = Math.min(at + stepsPerYield, items.length);
      at < end && writer.length < bytesPerYield;
      at += 1
    ) {
      if (at > 0) writer.punctuation(",");
      write(writer, items[at] as T);
    }
  };
  while (at < items.length) {
    yield;
    yield* renderFrame(writePart, (frame, omitted) => fill(frame.slice(), omitted));
  }
}
