/**
 * Waits for a lock, a barrier or a queue item on behalf of an HTTP request.
 *
 * One write joins the queue, and blocking queries follow it. They are retried during a change of leader. A last
 * write pauses the waiter, so the log decides between the grant and the timeout.
 */
import { isNamespaceGone } from "../../domain/errors/match.ts";
import { waitJitterShare } from "../../domain/wait-jitter.ts";
import type { Clock } from "../../lib/clock.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { coordinationApply, coordinationProgress } from "../../wire/locks/methods.ts";
import { PermissionDeniedError, type Rpc } from "../../wire/rpc/method.ts";
import {
  applyAgain,
  ProgressRequest,
  type CoordinationReply,
  type CoordinationRequest,
} from "../../wire/locks/structs.ts";
import { pause } from "../../lib/async/pause.ts";

/** Bounds the time that a query stays at a server that was cut off from the others. */
const queryMsMax = 5000;
const retryMs = 250;
const withoutJitter = 1 / (1 + waitJitterShare);

export interface WaitDeps {
  readonly rpc: Rpc;
  readonly clock: Clock;
  /** Aborts when the client disconnects. */
  readonly signal: AbortSignal | undefined;
  /** Runs when the waiter is in the queue, where its write can no longer overtake a later one. */
  readonly onQueued?: () => void;
}

/**
 * Returns a status other than `done` after a timeout. After a rejection, the request may still be served. So it may if
 * `respondMs` ends before its wait: the waiter then stays in the queue until the leader times it out.
 */
export async function applyAndWait(
  deps: WaitDeps,
  request: CoordinationRequest,
  respondMs = Infinity,
): Promise<CoordinationReply> {
  const { rpc, clock, signal } = deps;
  const stayMs = Math.max(0, request.WaitMs - respondMs);
  const endMs = clock.monotonicMs() + request.WaitMs - stayMs;
  const leftMs = (): number => (signal?.aborted === true ? 0 : Math.ceil(endMs - clock.monotonicMs()));
  let joined = await rpc.call(coordinationApply, request);
  while (joined.Status === "waiting" && leftMs() > 0) {
    deps.onQueued?.();
    const found = await awaitProgress(deps, request, { index: joined.StatusIndex, waitMs: leftMs() });
    if (found?.Status === "done" || found?.Status === "failed") return found;
    const WaitMs = Math.min(request.WaitMs, leftMs() + stayMs);
    if (found?.Status === applyAgain && WaitMs > stayMs) {
      joined = await rpc.call(coordinationApply, { ...request, WaitMs });
    }
  }
  if (joined.Status !== "waiting" || request.Op === "claim") return joined;
  if (stayMs > 0 && signal?.aborted !== true) return joined;
  return rpc.call(coordinationApply, { ...request, Op: "pause", Value: null, Index: joined.StatusIndex });
}

/** Returns `undefined` if the client has disconnected, or the servers are unavailable. */
async function awaitProgress(
  { rpc, clock, signal }: WaitDeps,
  { Datacenter, Token, Op, Key, Session, Round }: CoordinationRequest,
  { index, waitMs }: { readonly index: number; readonly waitMs: number },
): Promise<CoordinationReply | undefined> {
  const query = ProgressRequest.make({ Datacenter, Token, Op, Key, Session, Round });
  const MaxQueryTime = Math.max(1, Math.floor(Math.min(waitMs, queryMsMax) * withoutJitter)) * millisecondNs;

  try {
    let found = await rpc.call(
      coordinationProgress,
      { ...query, MinQueryIndex: index, MaxQueryTime },
      signal,
    );
    // The state predates the write: either a deposed leader has responded, or a snapshot was restored.
    if (found.Status !== "waiting" && found.StatusIndex <= index) {
      found = await rpc.call(coordinationProgress, { ...query, RequireConsistent: true }, signal);
    }
    return { Status: found.Status, StatusIndex: found.StatusIndex, Item: null, Limits: null };
  } catch (error) {
    // An election can outlast the hold timeout of an RPC. A failure that persists also fails the last write.
    if (!(error instanceof ProconsulError) || error instanceof PermissionDeniedError) throw error;
    if (isNamespaceGone(error)) throw error;
    await pause(clock, Math.min(waitMs, retryMs), signal);
    return undefined;
  }
}
