/** Encodes a value of many megabytes in time slices, although codecs cannot pause. */
import { assert } from "../../lib/assert.ts";
import { asSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { MsgpackWriter, type OmittedList } from "../msgpack/writer.ts";

/** Runs `write` without the elements of its lists, and then inserts them one by one. */
export function* encodeSliced(
  writer: MsgpackWriter,
  write: (frame: MsgpackWriter) => void,
): SlicedWork<void> {
  const lists: OmittedList[] = [];
  const frame = Object.assign(new MsgpackWriter(), { omittedLists: lists, omittedLengthMin: 1 });
  write(frame);
  writer.recordAddition(frame.addedField);
  const bytes = frame.take();
  let from = 0;
  for (const { at, isSparse, isEmbedded, elements, codec } of lists) {
    assert(isEmbedded === undefined, "only replies omit an embedded value");
    writer.raw(bytes.subarray(from, at));
    writer.isSparse = isSparse;
    for (const element of yield* asSliced(elements)) {
      codec.encode(writer, element);
      yield;
    }
    from = at;
  }
  writer.raw(bytes.subarray(from));
}
