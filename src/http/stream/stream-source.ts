/**
 * Reads one subscriber's changes and snapshots from the servers.
 * See docs/internals/retention.md#snapshots-of-change-streams.
 */
import { shortestWaitNs } from "../../domain/wait-spent.ts";
import * as codes from "../../domain/errors/codes.ts";
import { hasCode, isUnknownMethod } from "../../domain/errors/match.ts";
import { streamProgressTimeoutMs } from "../../domain/watches/stream-limits.ts";
import { pause } from "../../lib/async/pause.ts";
import type { Clock } from "../../lib/clock.ts";
import { features } from "../../wire/gossip/features.ts";
import { RateExceededError } from "../../wire/rpc/error-text.ts";
import { streamRead, streamSnapshot } from "../../wire/rpc/stream-methods.ts";
import {
  isOutdated,
  type StreamChunk,
  type StreamChunkRequest,
  type StreamReply,
  type StreamRequest,
} from "../../wire/structs/stream.ts";
import type { HttpContext } from "../types.ts";

/** Delay before asking again for a chunk that a rate limit has refused. */
const rateRetryMs = 250;

export interface SourceReply extends StreamReply {
  /** Present if more rows of this snapshot follow. */
  readonly rest?: {
    /** Resolves with `undefined` if the snapshot cannot be completed. */
    next(): Promise<SourceReply | undefined>;
    /** Begins a new snapshot in the same consistency mode. */
    restart(): Promise<SourceReply>;
    cancel(): void;
  };
}

interface SourceDeps {
  readonly context: Pick<HttpContext, "rpc" | "datacenter" | "serversSupport">;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** Returns the next changes, or the beginning of a snapshot. */
export async function readStream(deps: SourceDeps, request: StreamRequest): Promise<SourceReply> {
  const reply = await readOnce(deps, request);
  if (!isOutdated(reply, request)) return reply;
  reply.rest?.cancel();
  // Waits for an election like any read, and fails without a leader.
  return readOnce(deps, { ...request, AllowStale: false, MaxQueryTime: shortestWaitNs });
}

async function readOnce(deps: SourceDeps, request: StreamRequest): Promise<SourceReply> {
  const { context, signal } = deps;
  // Successive calls to another datacenter reach different servers.
  const isChunked =
    !request.ChangesOnly &&
    request.Datacenter === context.datacenter &&
    context.serversSupport?.(features.streamChunks) === true;
  if (!isChunked) return context.rpc.call(streamRead, request, signal);
  if (!request.Resume) return startSnapshot(deps, request);
  // The timeout of a blocking query leaves no time for the rows of a reset.
  const reply = await context.rpc.call(streamRead, { ...request, ChangesOnly: true }, signal);
  return reply.Snapshot ? { ...(await startSnapshot(deps, request)), IsLate: reply.IsLate } : reply;
}

async function startSnapshot(deps: SourceDeps, resuming: StreamRequest): Promise<SourceReply> {
  const { context, signal } = deps;
  const request = { ...resuming, Resume: false, MinQueryIndex: 0, MaxQueryTime: 0 };
  const first = { ...request, Transfer: "", Chunk: 0, Cancel: false };
  try {
    return replyOf(deps, first, await context.rpc.call(streamSnapshot, first, signal));
  } catch (error) {
    // Gossip may not yet have reported an older server.
    if (!isUnknownMethod(error)) throw error;
    return context.rpc.call(streamRead, request, signal);
  }
}

function replyOf(
  deps: SourceDeps,
  request: StreamRequest & StreamChunkRequest,
  chunk: StreamChunk,
): SourceReply {
  const reply = { ...chunk, Snapshot: true, IsLate: false };
  if (chunk.Transfer === "") return reply;
  const following = { ...request, Transfer: chunk.Transfer, Chunk: request.Chunk + 1 };
  const next = async (): Promise<SourceReply | undefined> => {
    const later = await readChunk(deps, following);
    return later === undefined || later.IsLost ? undefined : replyOf(deps, following, later);
  };
  // If this fails, the server's deadline ends the transfer.
  const cancel = (): void =>
    void deps.context.rpc.call(streamSnapshot, { ...following, Cancel: true }).catch(() => undefined);
  return { ...reply, rest: { next, cancel, restart: () => readStream(deps, request) } };
}

/** Waits out rate limits, since a snapshot may have more chunks than their burst allows. */
async function readChunk(
  { context, clock, signal }: SourceDeps,
  request: StreamChunkRequest,
): Promise<StreamChunk | undefined> {
  const deadlineMs = clock.monotonicMs() + streamProgressTimeoutMs;
  for (;;) {
    try {
      return await context.rpc.call(streamSnapshot, request, signal);
    } catch (error) {
      if (isUnknownMethod(error)) return undefined;
      const isLimited =
        error instanceof RateExceededError || hasCode(error, codes.tryLater, codes.tryOtherServer);
      if (!isLimited || signal.aborted || clock.monotonicMs() >= deadlineMs) throw error;
    }
    await pause(clock, rateRetryMs, signal);
  }
}
