/**
 * Follows the log with a watch. A watch can stall without an error, on a paused or partitioned member, so a periodic
 * linearizable read checks its progress.
 */
import { pause } from "../lib/async/pause.ts";
import { watch, type WatchResponse } from "../wire/etcd/api.ts";
import { positionCodec, recordCodec } from "../wire/etcd/layout.ts";
import { readCheckedMeta } from "./catch-up.ts";
import { EtcdError } from "../wire/etcd/errors.ts";
import { decodeValue, type Meta } from "./log-space.ts";
import type { EngineDeps } from "./deps.ts";

/** Above this number of unapplied entries, the follower stops reading its watch. */
const applyBacklogMax = 8_192;

export interface FollowRequest {
  /** The description that the replica has caught up with. */
  readonly from: Meta;
  readonly signals: readonly AbortSignal[];
  /** Called whenever a read confirms that the replica keeps up. */
  confirmed(): void;
}

/**
 * Resolves when the replica must catch up again: the leader key changed, the log has a gap, the watch was compacted, or
 * a signal aborted. Rejects with `EtcdError`.
 */
export async function follow(deps: EngineDeps, request: FollowRequest): Promise<void> {
  const done = new AbortController();
  const stop = (): void => done.abort();
  if (request.signals.some(({ aborted }) => aborted)) return;
  for (const signal of request.signals) signal.addEventListener("abort", stop);
  try {
    await Promise.race([applyEvents(deps, request, done.signal), checkProgress(deps, request, done.signal)]);
  } finally {
    for (const signal of request.signals) signal.removeEventListener("abort", stop);
    stop();
  }
}

async function applyEvents(deps: EngineDeps, { from }: FollowRequest, signal: AbortSignal): Promise<void> {
  const { client, keys } = deps.space;
  const { commands } = deps.replica;
  const wanted = { key: keys.log.key, end: keys.meta.end, startRevision: from.revision + 1 };
  for await (const { canceled, events } of client.stream(watch, wanted, signal)) {
    if (signal.aborted || canceled?.isCompacted === true) return;
    if (canceled !== undefined) {
      throw new EtcdError("unavailable", `etcd ended the watch: ${canceled.reason}`);
    }
    for (const event of events) {
      if (!applyEvent(deps, event)) return;
      if (commands.backlog <= applyBacklogMax) continue;
      await commands.applied();
      if (signal.aborted) return;
    }
  }
}

/** Returns false if the watch cannot continue. A record precedes the head of its transaction. */
function applyEvent(
  { space: { keys }, replica }: EngineDeps,
  event: WatchResponse["events"][number],
): boolean {
  if (event.key === keys.leader) return false;
  if (event.isDelete) return true;
  // A head without a record is a restore.
  if (event.key === keys.head) return decodeValue(positionCodec, event).index === replica.position.index;
  if (!event.key.startsWith(keys.log.key)) return true;
  if (event.key !== keys.record(replica.position.index + 1)) return false;
  replica.apply(decodeValue(recordCodec, event));
  return true;
}

async function checkProgress(deps: EngineDeps, request: FollowRequest, signal: AbortSignal): Promise<void> {
  const { clock, options, replica, space } = deps;
  const { from } = request;
  /** An index that the watch must deliver, and since when it is known. */
  let target = { index: from.head.index, sinceMs: clock.monotonicMs() };
  for (;;) {
    await pause(clock, options.heartbeatMs, signal);
    if (signal.aborted) return;
    const { head, leader } = await readCheckedMeta(deps);
    if (leader?.epoch !== from.leader?.epoch || leader?.successor !== from.leader?.successor) return;
    const nowMs = clock.monotonicMs();
    if (replica.position.index >= target.index) {
      target = { index: head.index, sinceMs: nowMs };
      request.confirmed();
    } else if (nowMs - target.sinceMs > space.options.probeTimeoutMs) return;
  }
}
