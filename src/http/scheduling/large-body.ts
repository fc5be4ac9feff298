/** Builds a body in turns, and decides by its bytes whether it needs memory and whether it is streamed. */
import type { SlicedItems, SlicedWork } from "../../lib/async/sliced-work.ts";
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import { smallReplyBytesMax } from "../../lib/scheduling/job.ts";
import type { Job } from "../../lib/scheduling/slicer.ts";
import type { HttpBody } from "../types.ts";

/** A larger body is rendered as its client reads it. */
export const wholeBodyBytesMax = 1024 * 1024;
/** A part counts against an HTTP/2 connection's budget, which resets a stream that exceeds it. */
const partBytesMax = 160 * 1024;

type Parts = SlicedItems<Uint8Array>;

/** Waits for memory, and then for the caller's turn. The reply to a plain write waits only for the turn. */
export async function admitLarge(job: Job, bytes = wholeBodyBytesMax): Promise<void> {
  await job.reserve(bytes);
  await job.checkpoint("renderings");
}

/** Adds to `taken`, and returns it joined. Returns `undefined`, and leaves `parts` open, beyond `bytesMax`. */
export function* collect(
  parts: Parts,
  bytesMax: number,
  taken: Uint8Array[] = [],
): SlicedWork<Uint8Array | undefined> {
  for (let bytes = taken.reduce((sum, { length }) => sum + length, 0); bytes <= bytesMax;) {
    const { done, value } = parts.next();
    if (done === true) return joinBytes(taken);
    if (value === undefined) yield;
    else taken.push(value);
    bytes += value?.length ?? 0;
  }
  return undefined;
}

/** Builds a body that no other reader shares. */
export async function buildBody(job: Job, parts: Parts): Promise<HttpBody> {
  const taken: Uint8Array[] = [];
  const small = await job.run(collect(parts, smallReplyBytesMax, taken), "renderings");
  if (small !== undefined) return small;
  await admitLarge(job);
  return (
    (await job.run(collect(parts, wholeBodyBytesMax, taken), "renderings")) ?? streamBody(job, parts, taken)
  );
}

/** Requires an admitted job. Sends `taken` first. */
export function streamBody(job: Job, parts: Parts, taken: Uint8Array[] = []): AsyncIterable<Uint8Array> {
  job.hold(wholeBodyBytesMax);
  return inTurns(job, parts, taken);
}

async function* inTurns(job: Job, parts: Parts, taken: Uint8Array[]): AsyncGenerator<Uint8Array> {
  try {
    for (let part; (part = taken.shift()) !== undefined;) yield* split(part);
    for (const part of parts) {
      if (part === undefined) await job.checkpoint("renderings");
      else if (part.length <= partBytesMax) yield part;
      else yield* split(part);
    }
  } finally {
    parts.return();
  }
}

/** Copies, since a view would take its whole buffer to an HTTP thread. */
function* split(part: Uint8Array): Generator<Uint8Array> {
  for (let at = 0; at < part.length; at += partBytesMax) yield part.slice(at, at + partBytesMax);
}
