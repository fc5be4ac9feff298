/** Encodes the long lists and maps of RPC replies in time slices, and a list once for all callers that get it. */
import { asSliced, isSliced, type SlicedWork } from "../lib/async/sliced-work.ts";
import { joinBytesSliced } from "../lib/bytes/join-bytes.ts";
import type { Retention } from "../lib/retention/retention.ts";
import { MsgpackWriter, type OmittedList } from "../wire/msgpack/writer.ts";

const chunkBytes = 48 * 1024;

/** Returns the parts of `message` with the elements of the omitted lists between them. */
export function* insertLists(
  retention: Retention,
  message: Uint8Array,
  lists: readonly OmittedList[],
): SlicedWork<readonly Uint8Array[]> {
  const parts: Uint8Array[] = [];
  let from = 0;
  for (const list of lists) {
    const encode = (): SlicedWork<Uint8Array> => encodeList(list);
    // One variant for each pair of a codec and its sparseness.
    const form = retention.derive(list.codec, list.isSparse, () => Symbol("form"));
    const encoding = isSliced(list.elements) ? encode() : retention.deriveWork(list.elements, form, encode);
    parts.push(message.subarray(from, list.at), yield* asSliced(encoding));
    from = list.at;
  }
  return [...parts, message.subarray(from)];
}

function* encodeList(list: OmittedList): SlicedWork<Uint8Array> {
  const chunks: Uint8Array[] = [];
  yield* appendElements(chunks, list);
  return yield* joinBytesSliced(chunks);
}

/** Includes the lists that the elements omit in turn. */
function* appendElements(
  chunks: Uint8Array[],
  { elements, codec, isSparse, isEmbedded }: OmittedList,
): SlicedWork<void> {
  const first = chunks.length;
  const inner: OmittedList[] = [];
  const writer = new MsgpackWriter();
  writer.isSparse = isSparse;
  writer.omittedLists = inner;
  for (const element of yield* asSliced(elements)) {
    codec.encode(writer, element);
    if (writer.length < chunkBytes && inner.length === 0) continue;
    const bytes = writer.take();
    let from = 0;
    yield;
    for (const list of inner.splice(0)) {
      chunks.push(bytes.subarray(from, list.at));
      yield* appendElements(chunks, list);
      from = list.at;
    }
    chunks.push(bytes.subarray(from));
  }
  chunks.push(writer.take());
  if (isEmbedded !== true) return;
  writer.rawHeader(chunks.slice(first).reduce((sum, { length }) => sum + length, 0));
  chunks.splice(first, 0, writer.take());
}
