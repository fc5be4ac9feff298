/** Encodes the omitted lists and maps of RPC replies in time slices: once for all callers, or as the peer reads. */
import { sizeLimits, sizeProblem, type SizeLimit } from "../../domain/size-limits.ts";
import {
  asSliced,
  isSliced,
  type SlicedWork,
  forEachSliced,
  type SlicedItems,
} from "../../lib/async/sliced-work.ts";
import { joinBytesSliced, joinBytes } from "../../lib/bytes/join-bytes.ts";
import type { Retention } from "../../lib/retention/retention.ts";
import { MsgpackWriter, type OmittedList } from "../../wire/msgpack/writer.ts";
import { estimateBytes } from "../../lib/retention/reply-size.ts";
import { smallReplyBytesMax } from "../../lib/scheduling/job.ts";
import type { Job } from "../../lib/scheduling/slicer.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { frameHeaderBytes } from "../../wire/yamux/frame.ts";

const chunkBytes = 48 * 1024;

/** A message whose lists are omitted. */
interface Outline {
  readonly message: Uint8Array;
  readonly lists: readonly OmittedList[];
}

interface Progress {
  bytes: number;
  /** Rows may repeat what the store holds once, such as a node for each instance, so a reply can outgrow any memory. */
  readonly limit: SizeLimit;
}

/** A message, without headroom, that is sent in frames. */
export class LongReply {
  /** Bytes that it holds besides the job's source. */
  readonly heldBytes: number;
  readonly #parts: Iterator<Uint8Array | undefined>;
  #rest: Uint8Array | undefined = new Uint8Array();

  constructor(parts: Iterator<Uint8Array | undefined>, heldBytes: number) {
    this.#parts = parts;
    this.heldBytes = heldBytes;
  }

  get isComplete(): boolean {
    return this.#rest === undefined;
  }

  /** Returns the next bytes, with headroom. */
  *nextFrame(): SlicedWork<Uint8Array> {
    const taken: Uint8Array[] = [new Uint8Array(frameHeaderBytes)];
    for (let left = smallReplyBytesMax; this.#rest !== undefined;) {
      taken.push(this.#rest.subarray(0, left));
      if (this.#rest.length > left) {
        this.#rest = this.#rest.subarray(left);
        break;
      }
      left -= this.#rest.length;
      let step = this.#parts.next();
      for (; step.done !== true && step.value === undefined; step = this.#parts.next()) yield;
      this.#rest = step.done === true ? undefined : step.value;
    }
    return joinBytes(taken);
  }
}

/**
 * `outline.message` starts with headroom. Large rows are encoded as the peer reads them. So is the reply to a write,
 * which nobody shares.
 */
export async function prepareLongReply(
  retention: Retention,
  job: Job,
  outline: Outline & { readonly isRead: boolean },
): Promise<LongReply> {
  const message = outline.message.subarray(frameHeaderBytes);
  const lists = outline.lists.map((list) => ({ ...list, at: list.at - frameHeaderBytes }));
  if (outline.isRead && outline.message.length < smallReplyBytesMax) {
    return encodeShared(retention, job, { message, lists });
  }
  await job.checkpoint("renderings");
  return new LongReply(outlineParts({ message, lists }), message.length + smallReplyBytesMax);
}

/** Encodes each list once for all callers. Waits for memory once the encoding is large. */
async function encodeShared(retention: Retention, job: Job, outline: Outline): Promise<LongReply> {
  // An embedded list shows its size only at its end.
  if (
    outline.lists.some(
      ({ isEmbedded, elements }) => isEmbedded === true && estimateBytes(elements) > 4 * smallReplyBytesMax,
    )
  ) {
    await job.reserve();
  }

  const progress = { bytes: 0, limit: sizeLimits.rpcReply };
  const work = insertLists(retention, outline, progress);
  let parts = await job.run(whileSmall(work, progress), "renderings");
  if (parts === undefined) {
    await job.reserve();
    parts = await job.run(work, "renderings");
  }

  const bytes = parts.reduce((sum, { length }) => sum + length, 0);
  await job.reserve(bytes);
  job.source = undefined;
  if (bytes <= smallReplyBytesMax) return new LongReply(parts.values(), bytes);

  await job.checkpoint("renderings");
  const largest = parts.reduce((one, other) => (other.length > one.length ? other : one));
  job.source = retention.derive(largest, "size", () => ({ bytes: largest.length }));
  return new LongReply(parts.values(), bytes - largest.length + smallReplyBytesMax);
}

function* whileSmall<T>(
  work: SlicedWork<T>,
  progress: { readonly bytes: number },
): SlicedWork<T | undefined> {
  while (progress.bytes <= smallReplyBytesMax) {
    const step = work.next();
    if (step.done === true) return step.value;
    yield;
  }
  return undefined;
}

function checkSize(limit: SizeLimit, bytes: number): void {
  const problem = sizeProblem(limit, bytes);
  if (problem !== undefined) throw new RpcError(problem);
}

/** Returns the parts of the whole message. Throws `RpcError` as soon as it exceeds the limit. */
export function* insertLists(
  retention: Retention,
  { message, lists }: Outline,
  progress: Progress,
): SlicedWork<readonly Uint8Array[]> {
  const parts: Uint8Array[] = [];
  let from = 0;
  for (const list of lists) {
    const encode = (): SlicedWork<Uint8Array> => joinParts(listParts(list), progress);
    // One variant for each pair of a codec and its sparseness.
    const form = retention.derive(list.codec, list.isSparse, () => Symbol("form"));
    const encoding = isSliced(list.elements) ? encode() : retention.deriveWork(list.elements, form, encode);
    parts.push(message.subarray(from, list.at), yield* asSliced(encoding));
    checkSize(progress.limit, progress.bytes);
    from = list.at;
  }
  return [...parts, message.subarray(from)];
}

function* joinParts(parts: SlicedItems<Uint8Array>, progress: Progress): SlicedWork<Uint8Array> {
  const chunks: Uint8Array[] = [];
  const startBytes = progress.bytes;
  yield* forEachSliced(parts, (part) => {
    chunks.push(part);
    progress.bytes += part.length;
    // Other replies share this list's failure, so only its own size counts here.
    checkSize(progress.limit, progress.bytes - startBytes);
  });
  return yield* joinBytesSliced(chunks);
}

function* outlineParts({ message, lists }: Outline): SlicedItems<Uint8Array> {
  let from = 0;
  for (const list of lists) {
    yield message.subarray(from, list.at);
    yield* listParts(list);
    from = list.at;
  }
  yield message.subarray(from);
}

function* listParts(list: OmittedList): SlicedItems<Uint8Array> {
  if (list.isEmbedded !== true) return yield* elementParts(list);
  const chunks: Uint8Array[] = [];
  yield* forEachSliced(elementParts(list), (part) => chunks.push(part));
  const writer = new MsgpackWriter();
  writer.rawHeader(chunks.reduce((sum, { length }) => sum + length, 0));
  yield writer.take();
  yield* chunks;
}

/** Includes the lists that the elements omit in turn. */
function* elementParts({ elements, codec, isSparse }: OmittedList): SlicedItems<Uint8Array> {
  const inner: OmittedList[] = [];
  const writer = new MsgpackWriter();
  writer.isSparse = isSparse;
  writer.omittedLists = inner;
  for (const element of yield* asSliced(elements)) {
    codec.encode(writer, element);
    if (writer.length < chunkBytes && inner.length === 0) continue;
    yield;
    yield* outlineParts({ message: writer.take(), lists: inner.splice(0) });
  }
  yield writer.take();
}
