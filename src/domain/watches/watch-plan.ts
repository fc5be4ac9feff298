/**
 * The watch loop: runs blocking queries and passes each changed result to a handler.
 *
 * A failed read is retried after 5 s, 20 s, 45 s … up to 3 minutes. The next result then goes to the handler even if
 * unchanged, since updates may have been missed. Handlers run sequentially, and changes during a run are coalesced.
 * Source: Consul's watch plan; the intervals were measured.
 */
import type { Clock } from "../../lib/clock.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { pause } from "../../lib/async/pause.ts";

/** The index or content hash that the next read blocks on. `index` is a decimal uint64. */
export type WatchCursor =
  | { readonly kind: "index"; readonly index: string }
  | { readonly kind: "hash"; readonly hash: string };

/** Result of one read. */
export interface WatchView {
  readonly cursor: WatchCursor;
  /** The result as single-line JSON, compared to detect changes. */
  readonly json: string;
  /** Set for an event watch that found no new event. */
  readonly hasNoEvents?: boolean;
  /** Renders the result as indented JSON. */
  pretty(): string;
}

/** The data source of a watch. */
export interface WatchSource {
  /**
   * Returns immediately without `last`. Otherwise blocks until the result differs from it, or for a few minutes.
   * Rejects with a `ProconsulError`, also when `signal` aborts.
   */
  read(last: WatchCursor | undefined, signal: AbortSignal): Promise<WatchView>;
}

/** Dependencies and callbacks of the watch loop. */
export interface WatchPlan {
  readonly source: WatchSource;
  readonly clock: Clock;
  /** Aborting ends the loop, even during a read. */
  readonly signal: AbortSignal;
  /** Called once for each changed result. */
  handle(view: WatchView): Promise<void>;
  /** Calls `handle` with an empty list of events too; by default it runs for events only. */
  readonly handlesNoEvents?: boolean;
  /** A read failed with `reason` and will be tried again. */
  failed(reason: string, retryMs: number): void;
  /**
   * Overrides the wait before a retry. Must return when `signal` aborts. Returning "news" means that conditions
   * improved early, which resets the backoff.
   */
  pauseRetry?(retryMs: number, signal: AbortSignal): Promise<"time" | "news">;
}

const retryBaseMs = 5_000;
const retryMaxMs = 180_000;
/** Poll interval when the agent returns index 0, which disables blocking. */
const idleMs = 1_000;

/** Runs until the signal aborts. Rejects only if the handler does, or on a bug. */
export async function runWatch(plan: WatchPlan): Promise<void> {
  const { source, clock, signal } = plan;
  let last: WatchCursor | undefined;
  let handledJson: string | undefined;
  let failureCount = 0;
  while (!signal.aborted) {
    const reading = await readOnce(source, last, signal);
    if (signal.aborted) return;
    if (reading.kind === "failure") {
      failureCount += 1;
      last = undefined;
      const retryMs = Math.min(retryMaxMs, retryBaseMs * failureCount ** 2);
      plan.failed(reading.reason, retryMs);
      if (plan.pauseRetry === undefined) await pause(clock, retryMs, signal);
      else if ((await plan.pauseRetry(retryMs, signal)) === "news") failureCount = 0;
      continue;
    }
    failureCount = 0;
    const { view } = reading;
    // A restored snapshot may have other content at the same index.
    const hasIndex = view.cursor.kind === "index" && view.cursor.index !== "0";
    const isReplaced = hasIndex && view.json !== handledJson && view.hasNoEvents !== true;
    if (last !== undefined && isSame(last, view.cursor) && !isReplaced) {
      if (view.cursor.kind === "index" && view.cursor.index === "0") await pause(clock, idleMs, signal);
      continue;
    }
    const isFirst = last === undefined;
    last = view.cursor;
    if (view.hasNoEvents === true && plan.handlesNoEvents !== true) continue;
    if (!isFirst && view.json === handledJson) continue;
    handledJson = view.json;
    await plan.handle(view);
  }
}

type Reading =
  | { readonly kind: "view"; readonly view: WatchView }
  | { readonly kind: "failure"; readonly reason: string };

async function readOnce(
  source: WatchSource,
  last: WatchCursor | undefined,
  signal: AbortSignal,
): Promise<Reading> {
  try {
    return { kind: "view", view: await source.read(last, signal) };
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    return { kind: "failure", reason: error.message };
  }
}

function isSame(a: WatchCursor, b: WatchCursor): boolean {
  if (a.kind === "index") return b.kind === "index" && a.index === b.index;
  return b.kind === "hash" && a.hash === b.hash;
}
