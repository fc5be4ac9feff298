/**
 * Gives equal blocking queries one run of their read for each change, and one watch.
 *
 *     commit ─▶ each query waits for its turn ─▶ checks its token ─▶ takes the run, or makes it ─▶ builds its reply
 *
 * A run knows no token. A query gets here through its own dispatch and endpoint, and replies when `blockingRead` would.
 * Thousands wake together, and their allocations are most of their cost, so nothing synchronous is awaited.
 */
import type { Authorizer } from "../../acl/authorizer.ts";
import type { Scope } from "../../state/store/scope.ts";
import {
  blockingRead,
  deadlineOf,
  pauseBeforeMove,
  readMeta,
  verifyLeader,
  type ReadMeta,
  type ReadOptions,
  type ReadResult,
} from "../blocking.ts";
import type { Tenant } from "../context.ts";
import { QueryMovedError } from "../waiting-queries.ts";
import type { SharedRead } from "./shared-reads.ts";

/** Disposed when the query ends. */
export interface WaitingRead<T, R> extends Tenant, Disposable {
  readonly request: ReadOptions;
  /** See `SharedReads.join`. */
  readonly name: string;
  /** Must not depend on the caller. */
  readonly read: (scope: Scope) => ReadResult<T>;
  /** Applies the caller's permissions and options. */
  reply(value: T, meta: ReadMeta): R | Promise<R>;
}

/** Runs a query with an index. Passes each change to `Caller.onChange`, if there is one, until the deadline. */
export async function sharedWait<T, R extends ReadMeta>(query: WaitingRead<T, R>): Promise<R> {
  const { server, caller, request, read } = query;
  let waiter: Waiter<ReadResult<T>> | undefined;
  try {
    if (request.RequireConsistent) await verifyLeader(query);
    const { scope, job } = caller;
    const { epoch } = scope.changes;
    waiter = new Waiter(query, scope);

    let known = request.MinQueryIndex;
    if (Math.max(1, waiter.shared.result(scope, read).index) < known) {
      // The index is from another server or state.
      waiter.leave();
      waiter = undefined;
      const { value, meta } = await blockingRead(query, request, read);
      return await query.reply(value, meta);
    }

    for (;;) {
      const result = waiter.shared.result(scope, read);
      const index = Math.max(1, result.index);
      const isLast = waiter.isOver || scope.changes.epoch !== epoch;
      waiter.isWoken = false;
      if (index === known && !isLast) caller.assertToken?.();
      else {
        const replying = query.reply(result.value, readMeta(server, request, index));
        const reply = replying instanceof Promise ? await replying : replying;
        // A new query holds the new check of the hidden rows.
        if (isLast || caller.onChange === undefined || reply.ResultsFilteredByACLs) return reply;
        if (!(await caller.onChange(reply))) return reply;
        known = index;
      }

      job.release();
      await waiter.woken();
      await job.checkpoint("queries");
      if (waiter.isMoved) break;

      const refreshing = caller.refresh?.();
      if (refreshing !== undefined) await refreshing;
      caller.assertToken?.();
      waiter.watchToken(query);
    }

    await pauseBeforeMove(query);
    throw new QueryMovedError();
  } finally {
    waiter?.leave();
    query[Symbol.dispose]();
  }
}

/** The registrations of one query. It keeps no reference to the request: see `InFlightMap` for the reason. */
class Waiter<T> {
  readonly shared: SharedRead<T>;
  isWoken = false;
  isMoved = false;
  /** The deadline has passed, the caller has gone, or the server has released its queries. */
  isOver: boolean;
  readonly #signal: AbortSignal | undefined;
  readonly #timer: Disposable;
  readonly #releasing: Disposable;
  #authorizer: Authorizer | undefined;
  #token: SharedRead<void> | undefined;
  #resolve: (() => void) | undefined;
  readonly #end = (cause?: unknown): void => {
    if (cause === "moved") this.isMoved = true;
    else this.isOver = true;
    this.wake();
  };

  constructor(query: Tenant & { readonly request: ReadOptions; readonly name: string }, scope: Scope) {
    const { server, caller } = query;
    // First, since it throws for an unknown token.
    this.watchToken(query);
    const leftMs = deadlineOf({ server, scope }, query.request) - server.clock.monotonicMs();
    this.isOver = leftMs <= 0 || caller.signal?.aborted === true;
    this.shared = server.sharedReads.join(this, scope, query.name);
    this.#timer = server.clock.after(Math.max(0, leftMs), this.#end);
    this.#releasing = server.waitingQueries.add(query.request, this.#end);
    this.#signal = caller.signal;
    this.#signal?.addEventListener("abort", this.#end);
  }

  watchToken({ server, caller }: Tenant): void {
    const { authorizer, scope } = caller;
    if (authorizer !== this.#authorizer) {
      this.#token?.leave(this);
      this.#authorizer = authorizer;
      this.#token = server.sharedReads.joinToken(this, authorizer);
    }
    this.#token?.result(scope.cluster, (recording) => caller.watchToken?.(recording));
  }

  /** Returns no promise after a wake-up during the last reply. */
  woken(): Promise<void> | undefined {
    if (this.isWoken || this.isMoved) return undefined;
    return new Promise((resolve) => {
      this.#resolve = resolve;
    });
  }

  wake(): void {
    this.isWoken = true;
    this.#resolve?.();
    this.#resolve = undefined;
  }

  leave(): void {
    this.shared.leave(this);
    this.#token?.leave(this);
    this.#timer[Symbol.dispose]();
    this.#releasing[Symbol.dispose]();
    this.#signal?.removeEventListener("abort", this.#end);
  }
}
