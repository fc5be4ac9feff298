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

/** Tracks the wait of a blocking query across its attempts. Other calls have none, and pass unchanged. */
export class QueryWait {
  /** Set once the query has lost the server at which it waited, which may be this one. */
  hasMoved: boolean;
  readonly #context: RootContext;
  /** Has the epoch of this server's state at its arrival. */
  readonly #call: RoutedCall & { readonly epoch: number };
  #sinceMs: number | undefined;

  constructor(context: RootContext, call: RoutedCall & { readonly epoch: number }) {
    this.#context = context;
    this.#call = call;
    this.#sinceMs = call.sinceMs;
    this.hasMoved = call.sinceMs !== undefined;
  }

  /** Returns the call for an attempt, with the rest of its wait. A restore leaves a moved query none. */
  callAt(nowMs: number): RoutedCall {
    const { store, settings } = this.#context;
    const call = this.#call;
    const sinceMs = this.#sinceMs;
    this.#sinceMs ??= nowMs;
    if (sinceMs === undefined) return call;

    const rest = { ...call, request: withWaitSpent(call.request, nowMs - sinceMs, settings) };
    if (!this.hasMoved || call.method.kind !== "read") return rest;
    if (store.changes.epoch === call.epoch) return { ...rest, movedEpoch: call.epoch };
    return { ...call, request: withWaitSpent(call.request, Infinity, settings), waitEndMs: this.#endMs() };
  }

  /** Returns `undefined` unless the query has moved. */
  movedLeftMs(nowMs: number): number | undefined {
    return this.hasMoved ? this.#endMs() - nowMs : undefined;
  }

  #endMs(): number {
    return (this.#sinceMs ?? 0) + queryWaitMs(this.#call.request as CommonRequest, this.#context.settings);
  }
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
