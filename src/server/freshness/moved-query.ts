/**
 * Lets a restore at this server end the wait of a query that has moved to another.
 *
 * The destination may have installed the snapshot long before the query arrived, and cannot tell from an equal index
 * that the result has changed. Consul also overlooks a lower one.
 */
import { queryWaitMs, withWaitSpent } from "../../domain/wait-spent.ts";
import { isRpcTimeout } from "../../wire/rpc/shortened-read.ts";
import { pauseBeforeMove } from "../blocking.ts";
import type { Caller, RootContext } from "../context.ts";
import type { CommonRequest, RoutedCall } from "../routing.ts";
import { QueryMovedError } from "../waiting-queries.ts";

interface Progress {
  readonly spentMs: number;
  readonly hasMoved: boolean;
  /** The epoch of this server's state at the call's arrival. */
  readonly epoch: number;
}

/** Returns the call for a further attempt, with the rest of its wait. A restore leaves a moved query none. */
export function restOfCall(
  { clock, store, settings }: RootContext,
  call: RoutedCall,
  { spentMs, hasMoved, epoch }: Progress,
): RoutedCall {
  const rest = { ...call, request: withWaitSpent(call.request, spentMs, settings) };
  if (!hasMoved || call.method.kind !== "read") return rest;
  if (store.changes.epoch === epoch) return { ...rest, movedEpoch: epoch };

  const waitEndMs = clock.monotonicMs() - spentMs + queryWaitMs(call.request as CommonRequest, settings);
  return { ...call, request: withWaitSpent(call.request, Infinity, settings), waitEndMs };
}

interface Forwarding {
  readonly server: RootContext;
  readonly caller: Caller;
}

type Send = (signal: AbortSignal | undefined) => Promise<unknown>;

/** Runs `send`. Cancels a moved query, and rejects with `QueryMovedError`, once a snapshot replaces the state. */
export function untilRestore(
  forwarding: Forwarding,
  { movedEpoch, waitEndMs }: RoutedCall,
  send: Send,
): Promise<unknown> {
  if (waitEndMs !== undefined) return sendRestored(forwarding, waitEndMs, send);
  return movedEpoch === undefined ? send(forwarding.caller.signal) : sendMoved(forwarding, movedEpoch, send);
}

/** Moves the query again after a timeout while its caller waits, since the leader may have changed. */
async function sendRestored({ server, caller }: Forwarding, endMs: number, send: Send): Promise<unknown> {
  try {
    return await send(caller.signal);
  } catch (error) {
    throw isRpcTimeout(error) && server.clock.monotonicMs() < endMs ? new QueryMovedError() : error;
  }
}

async function sendMoved({ server, caller }: Forwarding, epoch: number, send: Send): Promise<unknown> {
  const { changes, watches } = server.store;
  const { signal } = caller;
  const aborting = new AbortController();
  const abort = (): void => aborting.abort();
  using _ = watches.onReplaced(abort);
  if (signal?.aborted === true) abort();
  signal?.addEventListener("abort", abort);

  try {
    if (changes.epoch === epoch) return await send(aborting.signal);
  } catch (error) {
    if (changes.epoch === epoch) throw error;
  } finally {
    signal?.removeEventListener("abort", abort);
  }

  await pauseBeforeMove({ server, caller });
  throw new QueryMovedError();
}
