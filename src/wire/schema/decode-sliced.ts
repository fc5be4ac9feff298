/**
 * Decodes a large value in time slices, although codecs cannot pause.
 *
 * The codec runs until it meets a list or a map with many bytes or elements, at any depth, and is interrupted
 * there. Each element of that collection is decoded in the same way. The codec then runs again from the start, and
 * receives the finished collection in place of reading it.
 */
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import type { Collector, MsgpackReader, ReaderPlace } from "../msgpack/reader.ts";
import type { Codec } from "./codec.ts";

/** Smaller input takes a few milliseconds at most, and needs no slices. */
export const slicedDecodeBytesMin = 256 * 1024;
/** Elements at any depth from which a collection is long. */
const longMin = 256;
/** Each interruption repeats the codec's work before it, so a value's further collections get no pause. */
const interruptionsMax = 8;
const elementsPerStep = 32;

/** A collection that no other one encloses within the value that is being read. */
interface Collection {
  /** Position among those of the value. */
  readonly ordinal: number;
  /** Differs from the value's reader within an embedded value. */
  readonly reader: MsgpackReader;
  readonly start: ReaderPlace;
  readonly count: number;
  readonly collector: Collector<unknown>;
}

type Finished = Map<number, { readonly value: unknown; readonly end: ReaderPlace }>;

class Interruption extends Error {
  readonly collection: Collection;

  constructor(collection: Collection) {
    super("a codec must pass on errors other than DecodeError");
    this.collection = collection;
  }
}

/** Returns and throws like `codec.decode`, which must have no effect beyond the reader. */
export function* decodeSliced<T>(codec: Pick<Codec<T>, "decode">, reader: MsgpackReader): SlicedWork<T> {
  let value: T | undefined;
  yield* new SlicedDecoder().repeat(reader, 1, () => (value = codec.decode(reader)));
  return value as T;
}

class SlicedDecoder {
  /** Elements since the last yield. */
  #stepCount = 0;
  /** State of the running attempt to read one value. */
  #finished: Finished | undefined;
  #ordinal = 0;
  #open: Collection | undefined;
  #openCount = 0;

  /** Calls `read` for each of `count` values, and again after each interruption. */
  *repeat(reader: MsgpackReader, count: number, read: () => void): SlicedWork<void> {
    for (let at = 0, stepStart = reader.position; at < count; at += 1) {
      const start = reader.place;
      let finished: Finished | undefined;
      for (let long; (long = this.#attempt(reader, read, finished)) !== undefined; reader.moveTo(start)) {
        const value = yield* this.#readLong(long);
        (finished ??= new Map()).set(long.ordinal, { value, end: long.reader.place });
      }
      if ((this.#stepCount += 1) < elementsPerStep && reader.position - stepStart < slicedDecodeBytesMin) {
        continue;
      }
      stepStart = reader.position;
      this.#stepCount = 0;
      yield;
    }
  }

  *#readLong({ reader, start, count, collector }: Collection): SlicedWork<unknown> {
    const value = collector.create();
    reader.moveTo(start);
    reader.enter();
    yield* this.repeat(reader, count, () => collector.readNext(reader, value));
    reader.leave();
    return value;
  }

  /** Returns the collection that has interrupted `read`, if any. */
  #attempt(reader: MsgpackReader, read: () => void, finished: Finished | undefined): Collection | undefined {
    this.#finished = finished;
    this.#ordinal = 0;
    this.#open = undefined;
    reader.interceptElements = this.#intercept;
    try {
      read();
      return undefined;
    } catch (error) {
      if (!(error instanceof Interruption)) throw error;
      return error.collection;
    } finally {
      reader.interceptElements = undefined;
    }
  }

  readonly #intercept = <C>(reader: MsgpackReader, count: number, collector: Collector<C>): C | undefined => {
    if (count === 0) return undefined;
    if (this.#open !== undefined) {
      this.#charge(this.#open, count);
      return this.#collect(this.#open, { reader, count, collector }) as C;
    }
    const ordinal = (this.#ordinal += 1);
    const finished = this.#finished?.get(ordinal);
    if (finished !== undefined) {
      reader.moveTo(finished.end);
      return finished.value as C;
    }
    this.#open = { ordinal, reader, start: reader.place, count, collector };
    this.#openCount = 0;
    this.#charge(this.#open, count);
    const value = this.#collect(this.#open) as C;
    this.#open = undefined;
    this.#stepCount += this.#openCount;
    return value;
  };

  /** Reads `open`, or a collection within it. */
  #collect(
    open: Collection,
    { reader, count, collector }: Omit<Collection, "ordinal" | "start"> = open,
  ): unknown {
    const value = collector.create();
    reader.enter();
    for (let at = 0; at < count; at += 1) {
      this.#charge(open, 0);
      collector.readNext(reader, value);
    }
    reader.leave();
    return value;
  }

  #charge(open: Collection, count: number): void {
    this.#openCount += count;
    const isLong =
      this.#openCount >= longMin || open.reader.position - open.start.position >= slicedDecodeBytesMin;
    if (isLong && (this.#finished?.size ?? 0) < interruptionsMax) throw new Interruption(open);
  }
}
