/**
 * Blocking queries: run the read, compare the index, wait on its watch set, repeat.
 *
 * As in Consul, the wait is `MaxQueryTime` (default 5 minutes, maximum 10) plus up to 1/16 of jitter, and the returned
 * index is never 0. A snapshot restore ends the wait regardless of indexes. A query that arrives after it, as from a
 * slower server, waits only briefly if its result's index has fallen. An index beyond the leader's log, as from before
 * a rebuild, waits for the next change.
 */
import { waitJitterShare } from "../domain/wait-jitter.ts";
import { queryWaitMs } from "../domain/wait-spent.ts";
import { millisecondNs } from "../lib/duration.ts";
import { pause, pauseOrChange } from "../lib/async/pause.ts";
import { isSkippedIndex } from "../state/cluster/skipped-indexes.ts";
import { type WatchExtent, WatchSet } from "../state/store/watch.ts";
import type { Caller, ServerContext, ScopedContext } from "./context.ts";
import type { Scope } from "../state/store/scope.ts";
import { afterWork, type MaybeSliced } from "../lib/async/sliced-work.ts";
import { currentAgeMsMax, moveJitterMs } from "../wire/rpc/freshness.ts";
import { knowsLeader } from "./freshness/tracker.ts";
import { QueryMovedError, type WaitEnd } from "./waiting-queries.ts";

const afterRestoreMs = 2000;
/** Wait for an index that a restore has discarded or skipped. With 0, a client that keeps its index would spin. */
const undoneWaitMs = 100;
/** Wait for an index that a restore may have lowered. Longer, since a client may also have it from another query. */
const loweredWaitMs = 1000;

/** The QueryOptions fields that affect reads. */
export interface ReadOptions {
  readonly MinQueryIndex: number;
  readonly MaxQueryTime: number;
  readonly RequireConsistent: boolean;
  readonly AllowStale: boolean;
  /** Marks a default read that a follower serves. Not part of the protocol. */
  readonly hasReadIndex?: true;
}

/** The value and index from one run of a read. */
export interface ReadResult<T> {
  readonly index: number;
  readonly value: T;
}

/** One run of a read. It records all its dependencies before its first yield. */
export type SlicedRead<T> = (scope: Scope) => MaybeSliced<ReadResult<T>>;

/** A read that returns a promise must have used `scope` for all that it reads by then. */
export type Read<T> = (scope: Scope) => MaybeSliced<ReadResult<T>> | Promise<ReadResult<T>>;

/** Returns the result of a read whose work has taken its rows already, as from `OrderedMap.walk`. */
export function withIndex<T>(index: number, work: MaybeSliced<T>): MaybeSliced<ReadResult<T>> {
  return afterWork(work, (value: T) => ({ index, value }));
}

function runRead<T>(caller: Caller, found: ReturnType<Read<T>>): ReadResult<T> | Promise<ReadResult<T>> {
  return "index" in found || found instanceof Promise ? found : caller.job.run(found);
}

/** The QueryMeta of a reply. */
export interface ReadMeta {
  readonly Index: number;
  readonly KnownLeader: boolean;
  readonly LastContact: number;
  readonly ConsistencyLevel: string;
  readonly ResultsFilteredByACLs: boolean;
}

interface Reader extends Pick<Wait, "interrupt"> {
  readonly server: ServerContext;
  readonly caller: Caller;
  /** The changes that wake the query; by default, those of its content. */
  readonly extent?: WatchExtent;
}

/**
 * Runs a read with the requested consistency and blocking. `read` runs once per wake-up. Rejects with `NoLeaderError`
 * if a leader is required.
 */
export async function blockingRead<T>(
  reader: Reader,
  options: ReadOptions,
  read: Read<T>,
): Promise<{ readonly value: T; readonly meta: ReadMeta }> {
  const { server, caller } = reader;
  if (options.RequireConsistent) await verifyLeader(reader);
  if (options.MinQueryIndex > 0) return waitAndRead(reader, options, read);
  // Not repeated after a restore: the endpoint has checked the permissions in the state that this run reads.
  const found = runRead(caller, read(caller.scope));
  const { index, value } = found instanceof Promise ? await found : found;
  return { value, meta: readMeta(server, options, Math.max(1, index)) };
}

/** Precedes a consistent read. */
export function verifyLeader({ server, caller }: Reader): Promise<void> {
  return server.consensus.verifyLeader().then(() => caller.refresh?.());
}

async function waitAndRead<T>(
  { server, caller, interrupt, extent }: Reader,
  options: ReadOptions,
  read: Read<T>,
): Promise<{ readonly value: T; readonly meta: ReadMeta }> {
  let deadlineMs = deadlineOf({ server, scope: caller.scope }, options);
  const { epoch } = caller.scope.changes;
  let seenIndex = 0;
  let awaitedIndex = options.MinQueryIndex;

  for (;;) {
    const watch = new WatchSet(extent);
    const found = runRead(caller, read(caller.scope.recording(watch)));
    let isOvertaken = false;
    let result: ReadResult<T>;
    if (found instanceof Promise) {
      const earlyWatch = caller.scope.watches.watch(watch, () => {
        isOvertaken = true;
      });
      try {
        result = await found;
        const refreshing = caller.refresh?.();
        if (refreshing !== undefined) {
          caller.job.release();
          await refreshing;
        }
      } finally {
        earlyWatch[Symbol.dispose]();
      }
    } else {
      // Never await a synchronous result: a change during that gap would be missed.
      result = found;
    }

    const index = Math.max(1, result.index);
    if (index < awaitedIndex && mayBeLowered({ server, scope: caller.scope }, awaitedIndex)) {
      deadlineMs = Math.min(deadlineMs, server.clock.monotonicMs() + loweredWaitMs);
    }
    const leftMs = deadlineMs - server.clock.monotonicMs();

    const isRestored = caller.scope.changes.epoch !== epoch;
    // A read in progress during the restore may have seen the old state.
    if (isRestored && isOvertaken) {
      caller.assertToken?.();
      continue;
    }

    awaitedIndex = reachableIndex(server, awaitedIndex, index);
    const changed = index > awaitedIndex || result.index < seenIndex || isRestored;
    seenIndex = result.index;
    if (changed || isWaitOver(caller, leftMs)) {
      return { value: result.value, meta: readMeta(server, options, index) };
    }

    // The next run sees a later state, which the token may have lost the right to read.
    caller.assertToken?.();
    caller.job.release();
    if (isOvertaken) continue;

    const { end } = await waitForChange({ server, caller }, watch, { options, leftMs, interrupt });
    if (end === "moved") throw new QueryMovedError();
    if (end === "released") deadlineMs = 0;
    caller.assertToken?.();
  }
}

/** Returns the index to wait for: the result's own, if the awaited one is beyond the leader's log. */
function reachableIndex({ consensus }: ServerContext, awaitedIndex: number, resultIndex: number): number {
  if (resultIndex >= awaitedIndex) return awaitedIndex;
  const { role, lastIndex } = consensus.status();
  return role === "leader" && awaitedIndex > lastIndex ? resultIndex : awaitedIndex;
}

function isWaitOver(caller: Reader["caller"], leftMs: number): boolean {
  return leftMs <= 0 || caller.signal?.aborted === true;
}

export interface Wait {
  readonly options: ReadOptions;
  readonly leftMs: number;
  /** Subscribes to a further reason to end the wait. */
  readonly interrupt?: ((end: () => void) => Disposable) | undefined;
}

export interface Woken {
  /** Set if the wait was cut short, and must not continue here. */
  readonly end: WaitEnd | undefined;
  /** No row in the watch set changed up to this index of the change log. */
  readonly unchangedThrough: number;
}

/** Waits for a commit that touches `watch` or the caller's permissions, the timeout, or cancellation. */
export async function waitForChange(
  { server, caller }: { readonly server: ServerContext; readonly caller: Caller },
  watch: WatchSet,
  { options, leftMs, interrupt }: Wait,
): Promise<Woken> {
  const { clock, waitingQueries } = server;
  const { scope } = caller;
  const woken = { end: undefined as WaitEnd | undefined, unchangedThrough: 0 };
  caller.watchToken?.(scope.cluster.recording(watch));

  const subscribe = (wake: () => void): Disposable => {
    let hasFired = false;
    const release = (end: WaitEnd = "released"): void => {
      woken.end = end;
      wake();
    };
    const watching = scope.watches.watch(watch, () => {
      hasFired = true;
      wake();
    });
    const releasing = waitingQueries.add(options, release);
    const interrupting = interrupt?.(release);
    return {
      [Symbol.dispose]: () => {
        woken.unchangedThrough = scope.changes.lastIndex - (hasFired ? 1 : 0);
        watching[Symbol.dispose]();
        releasing[Symbol.dispose]();
        interrupting?.[Symbol.dispose]();
      },
    };
  };

  caller.job.release();
  await pauseOrChange(subscribe, { clock, delayMs: leftMs, signal: caller.signal });
  if (woken.end === "moved") await pauseBeforeMove({ server, caller });

  await caller.job.checkpoint("queries");
  const refreshing = caller.refresh?.();
  if (refreshing !== undefined) await refreshing;
  return woken;
}

/** Spreads the arrivals of moved queries at their next server. */
export function pauseBeforeMove({ server, caller }: Reader): Promise<void> {
  return pause(server.clock, server.random(moveJitterMs), caller.signal);
}

/**
 * Computes the deadline, shortened just after a restore. A client that was between two requests sends an index of the
 * old state, which the new state may share.
 */
export function deadlineOf({ server, scope }: ScopedContext, options: ReadOptions): number {
  const nowMs = server.clock.monotonicMs();
  const { MinQueryIndex: index } = options;
  if (scope.changes.isUndone(index) || isSkippedIndex(scope, index)) return nowMs + undoneWaitMs;
  const settledMs = server.restores.lastMs(scope, server.clock) + afterRestoreMs;
  return Math.min(nowMs + waitMs(server, options), settledMs > nowMs ? settledMs : Infinity);
}

/** Tests whether an index may be from before a snapshot, for as long as a query of that time can still be waiting. */
function mayBeLowered({ server, scope }: ScopedContext, index: number): boolean {
  const { clock, restores, settings } = server;
  return (
    scope.changes.predatesRestore(index) &&
    clock.monotonicMs() < restores.latestPossibleMs(scope, clock) + settings.maxQueryTimeMs
  );
}

function waitMs(server: ServerContext, options: ReadOptions): number {
  const wait = queryWaitMs(options, server.settings);
  return wait + server.random(Math.max(1, Math.floor(wait * waitJitterShare)));
}

/** Returns whether the server knows a leader, and the age of its data. */
export function contactMeta({
  consensus,
  clock,
  freshness,
}: ServerContext): Pick<ReadMeta, "KnownLeader" | "LastContact"> {
  const status = consensus.status();
  return {
    KnownLeader: knowsLeader(status),
    LastContact: freshness.updateAgeMs(status, clock.monotonicMs()) * millisecondNs,
  };
}

/** Builds the QueryMeta for an index. */
export function readMeta(server: ServerContext, options: ReadOptions, index: number): ReadMeta {
  const { KnownLeader, LastContact: ageNs } = contactMeta(server);
  // Whole milliseconds let the watchers of one change share an encoding. Rounding down would understate the age.
  const LastContact = options.MinQueryIndex > 0 ? Math.ceil(ageNs / millisecondNs) * millisecondNs : ageNs;

  return {
    Index: index,
    KnownLeader,
    LastContact:
      options.hasReadIndex && KnownLeader && LastContact <= currentAgeMsMax * millisecondNs ? 0 : LastContact,
    ResultsFilteredByACLs: false,
    ConsistencyLevel: consistencyLevelOf(options),
  };
}

function consistencyLevelOf(options: ReadOptions): ReadMeta["ConsistencyLevel"] {
  if (options.RequireConsistent) return "consistent";
  return options.AllowStale ? "stale" : "leader";
}
