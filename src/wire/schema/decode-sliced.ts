/**
 * Decodes a value with long lists in time slices, although codecs cannot pause.
 *
 * The codec runs until it meets a long list, and is interrupted there. The list's elements are decoded in steps. The
 * codec then runs again from the start, and receives the finished list in place of reading it.
 */
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import type { MsgpackReader, ReaderPlace } from "../msgpack/reader.ts";
import type { Codec } from "./codec.ts";

type Decoder<T> = Pick<Codec<T>, "decode">;

/** Smaller input takes a few milliseconds at most, and needs no slices. */
export const slicedDecodeBytesMin = 256 * 1024;
/** Each list repeats the codec's work before it, so further ones are read without a pause. */
const listsMax = 4;
const elementsPerStep = 32;

/** Interrupts the codec. The reader is at the list's first element. */
class LongListFound extends Error {
  readonly count: number;
  readonly item: Decoder<unknown>;

  constructor(count: number, item: Decoder<unknown>) {
    super("a codec must pass on errors other than DecodeError");
    this.count = count;
    this.item = item;
  }
}

/** Returns and throws like `codec.decode`, which must have no effect beyond the reader. */
export function* decodeSliced<T>(codec: Decoder<T>, reader: MsgpackReader): SlicedWork<T> {
  const start = reader.place;
  const lists = new Map<number, { readonly items: readonly unknown[]; readonly end: ReaderPlace }>();
  const readLongList = (count: number, item: Decoder<unknown>): readonly unknown[] | undefined => {
    const list = lists.get(reader.position);
    if (list === undefined && lists.size < listsMax) throw new LongListFound(count, item);
    if (list !== undefined) reader.moveTo(list.end);
    return list?.items;
  };
  for (;;) {
    let found: LongListFound;
    reader.readLongList = readLongList;
    try {
      return codec.decode(reader);
    } catch (error) {
      if (!(error instanceof LongListFound)) throw error;
      found = error;
    } finally {
      reader.readLongList = undefined;
    }
    const { position } = reader;
    const items: unknown[] = [];
    reader.enter();
    while (items.length < found.count)
      if (items.push(found.item.decode(reader)) % elementsPerStep === 0) yield;
    reader.leave();
    lists.set(position, { items, end: reader.place });
    reader.moveTo(start);
  }
}
