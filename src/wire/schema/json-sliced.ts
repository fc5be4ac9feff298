/** Renders a value with long lists or maps as JSON in time slices, although codecs cannot pause. */
import { stepsPerYield, type MaybeSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { sortSliced } from "../../lib/collections/sort-sliced.ts";
import { writeJson, type Codec } from "./codec.ts";
import { byBytes } from "./json-text.ts";
import { jsonText, JsonWriter, type WriteJson } from "./json-writer.ts";

const decoder = new TextDecoder();

type Omitted = NonNullable<JsonWriter["omitted"]>;

/** Returns the same text as `codec.json`. Writes the value without its long collections, and then inserts them. */
export function jsonSliced<T>(codec: Codec<T>, value: T): MaybeSliced<string> {
  const omitted: Omitted = [];
  const writeFrame = (writer: JsonWriter): void => {
    writer.omitted = omitted;
    writeJson(writer, codec, value);
    writer.omitted = undefined;
  };
  return JsonWriter.render(writeFrame, undefined, (frame) =>
    omitted.length === 0 ? decoder.decode(frame) : fill(frame.slice(), omitted),
  );
}

function* fill(frame: Uint8Array, omitted: Omitted): SlicedWork<string> {
  let text = "";
  let from = 0;
  for (const { at, json } of omitted) {
    text += decoder.decode(frame.subarray(from, at)) + (yield* json);
    from = at;
  }
  return text + decoder.decode(frame.subarray(from));
}

export function* listJson<T>(items: readonly T[], write: WriteJson<T>): SlicedWork<string> {
  return `[${yield* membersJson(items, write)}]`;
}

export function* mapJson(keys: readonly string[], writeEntry: WriteJson<string>): SlicedWork<string> {
  return `{${yield* membersJson(yield* sortKeys(keys), writeEntry)}}`;
}

/** Returns the keys of a map in the order of `sortedKeys`. Most maps have that order already. */
export function* sortKeys(keys: readonly string[]): SlicedWork<readonly string[]> {
  for (let at = 1; at < keys.length; at += 1) {
    if (byBytes(keys[at - 1] as string, keys[at] as string) > 0) return yield* sortSliced(keys, byBytes);
    if (at % stepsPerYield === 0) yield;
  }
  return keys;
}

function* membersJson<T>(items: readonly T[], write: WriteJson<T>): SlicedWork<string> {
  const writeFrom: WriteJson<number> = (writer, start) => {
    for (let at = start; at < Math.min(start + stepsPerYield, items.length); at += 1) {
      if (at > 0) writer.punctuation(",");
      write(writer, items[at] as T);
    }
  };
  let text = "";
  for (let start = 0; start < items.length; start += stepsPerYield) {
    text += jsonText(writeFrom, start);
    yield;
  }
  return text;
}
