/**
 * Ends lock delays, and times out the waiters whose agent failed to or whose token was revoked. Runs on the leader.
 *
 * A timeout counts on the monotonic clock from when this leader first sees the row. It can therefore be late after an
 * election, but never early.
 */
import { coordinationCommand } from "../../fsm/locks/command.ts";
import { pauseOrChange } from "../../lib/async/pause.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { activeContenders, contenders, isWaiting } from "../../state/locks/contenders.ts";
import type { Scope } from "../../state/store/scope.ts";
import { WatchSet } from "../../state/store/watch.ts";
import { CoordinationRequest, type Contender } from "../../wire/locks/structs.ts";
import type { RootContext } from "../context.ts";
import { LeaderRoutine } from "../leader/leader-routine.ts";
import { revokedWaiters } from "./revoked.ts";
import { leaderAuthor, proposeKeyWrite } from "../kv/key-write.ts";
import { flatMapSliced } from "../../lib/async/sliced-work.ts";

/** Waiters change with every handover, so they are polled while there are any. */
const pollMs = 1000;
const batchMax = 256;

export function contenderTimeouts(context: RootContext, log: Log): LeaderRoutine {
  const { clock, store } = context;
  return new LeaderRoutine(async (signal) => {
    const deadlines = new WeakMap<Contender, number>();
    while (!signal.aborted) {
      const watch = new WatchSet();
      const nowMs = clock.monotonicMs();
      const expiring: Promise<unknown>[] = [];
      let delayMs: number | undefined;
      const scope = store.recording(watch);
      const rows = timedRows(scope);
      const revoked = revokedWaiters(context.access, scope, rows);

      for (const row of rows) {
        const deadlineMs = deadlines.get(row) ?? nowMs + row.TimeoutMs;
        deadlines.set(row, deadlineMs);
        if (deadlineMs > nowMs && !revoked.has(row)) {
          delayMs = Math.min(delayMs ?? pollMs, deadlineMs - nowMs);
        } else if (expiring.length < batchMax) expiring.push(expire(context, store, row));
      }

      if (expiring.length > 0) {
        const failed = (await Promise.allSettled(expiring)).find((one) => one.status === "rejected");
        if (failed === undefined) continue;
        log.warn("failed to end a lock delay or a wait", { error: messageOf(failed.reason) });
        delayMs = pollMs;
      }

      await pauseOrChange((wake) => store.watches.watch(watch, wake), { clock, delayMs, signal });
    }
  });
}

/** Depends on each lock delay, and on the first waiter. */
function timedRows(scope: Scope): readonly Contender[] {
  const waiters = ["waiting", "paused"].flatMap((state) =>
    contenders.list(scope.unwatched("waiters are swept periodically"), "byState", state),
  );
  if (waiters.length === 0) scope.dependOn(contenders.indexTopic("byState", "waiting"));
  return [...contenders.list(scope, "byState", "delaying"), ...waiters];
}

/** Ends the waits for the keys, so that their agents apply again. Rejects like `proposeKeyWrite`. */
export async function pauseWaiters(context: RootContext, keys: readonly string[]): Promise<void> {
  const { store, clock } = context;
  const waitersOf = (key: string): Contender[] => activeContenders(store, key).filter(isWaiting);
  const waiters = await clock.slicer.run(flatMapSliced(keys, waitersOf));
  for (let at = 0; at < waiters.length; at += batchMax) {
    await Promise.all(waiters.slice(at, at + batchMax).map((row) => expire(context, store, row)));
  }
}

function expire(
  context: RootContext,
  scope: Scope,
  { Key, Session, ModifyIndex: Index }: Contender,
): Promise<unknown> {
  const body = CoordinationRequest.make({ Op: "expire", Key, Session, Index });
  return proposeKeyWrite(
    { server: context, scope },
    { command: coordinationCommand, body, author: leaderAuthor },
  );
}
