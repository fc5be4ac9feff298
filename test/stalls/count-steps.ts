/**
 * Counts a step for each row that code touches: in an ordered map, a history log, a `Map`, a `Set`, an array's callback
 * or an encoder. A plain copy of an array, such as `slice` or `concat`, is free.
 *
 * It wraps the methods of built-in classes for good, so it runs only in a process of its own.
 */
import { OrderedMap } from "../../src/lib/collections/ordered-map.ts";
import { PeakMap } from "../../src/lib/collections/peak-map.ts";
import { HistoryLog } from "../../src/state/store/history-log.ts";
import { MsgpackReader } from "../../src/wire/msgpack/reader.ts";
import { MsgpackWriter } from "../../src/wire/msgpack/writer.ts";
import { JsonWriter } from "../../src/wire/schema/json-writer.ts";

type Method = (this: unknown, ...args: unknown[]) => unknown;

function wrap(prototype: object, names: string, wrapper: (original: Method) => Method): void {
  for (const name of names.split(" ")) {
    const original: unknown = Reflect.get(prototype, name);
    if (typeof original !== "function") throw new Error(`there is no method ${name} to count`);
    Object.defineProperty(prototype, name, { value: wrapper(original as Method) });
  }
}

export function countSteps(count: (steps: number) => void): void {
  const perCall = (original: Method): Method =>
    function (...args) {
      count(1);
      return original.apply(this, args);
    };
  const perCallback = (original: Method): Method =>
    function (...args) {
      for (let at = 0; at < args.length; at += 1)
        if (typeof args[at] === "function") args[at] = perCall(args[at] as Method);
      return original.apply(this, args);
    };
  const perResult = (original: Method): Method =>
    function (...args) {
      const rows = original.apply(this, args) as readonly unknown[];
      count(rows.length);
      return rows;
    };
  function* counted(items: Iterable<unknown>): Generator {
    for (const item of items) {
      count(1);
      yield item;
    }
  }
  const perItem = (original: Method): Method =>
    function (...args) {
      const items = original.apply(this, args) as Iterable<unknown>;
      // `walk` returns a few rows as an array, which `scanPrefix` has counted.
      return Array.isArray(items) ? items : counted(items);
    };
  wrap(OrderedMap.prototype, "get has set delete firstEntryFrom lastBefore", perCall);
  wrap(OrderedMap.prototype, "scanPrefix", perCallback);
  wrap(OrderedMap.prototype, "valuesWithPrefix", perResult);
  wrap(OrderedMap.prototype, "walk withPrefix entries entriesFrom values", perItem);
  wrap(PeakMap.prototype, "set peak", perCall);
  wrap(PeakMap.prototype, "entries", perItem);
  wrap(HistoryLog.prototype, "at restore", perCall);
  wrap(HistoryLog.prototype, "filter tail", perCallback);
  wrap(MsgpackWriter.prototype, "text byteText", perCall);
  wrap(MsgpackReader.prototype, "text byteText", perCall);
  wrap(JSON, "stringify", perCall);
  wrap(Map.prototype, "get set has delete", perCall);
  wrap(Set.prototype, "add has delete", perCall);
  wrap(
    Array.prototype,
    "map flatMap filter forEach reduce some every find findLast sort toSorted",
    perCallback,
  );
}

/** Makes 128 KiB a millisecond of the `StepLoop`. */
const bytesPerStep = 640;

/** Counts the strings and bytes that are encoded or decoded, until disposed. */
export function countBytes(count: (steps: number) => void): Disposable {
  let isCounting = true;
  const perByte = (original: Method): Method =>
    function (...args) {
      const result = original.apply(this, args);
      const data = args[0] ?? result;
      // An embedded value is a view, whose content counts when it is decoded.
      const isCounted = typeof data === "string" || args[0] instanceof Uint8Array;
      if (isCounting && isCounted) count(Math.floor((data as ArrayLike<unknown>).length / bytesPerStep));
      return result;
    };
  wrap(JsonWriter.prototype, "string raw indented", perByte);
  wrap(MsgpackWriter.prototype, "text bytes", perByte);
  wrap(MsgpackReader.prototype, "text", perByte);
  wrap(TextEncoder.prototype, "encode", perByte);
  return { [Symbol.dispose]: () => void (isCounting = false) };
}
