/**
 * Ends the wait of a blocking query whose caller may hold a diverged server's data.
 *
 * The caller's index then belongs to another history. The leader would wait for its own next change, and leave the
 * caller with data that the cluster never had.
 */
import { queryWaitMs, withWaitSpent } from "../../domain/wait-spent.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { sendShortened } from "../../wire/rpc/shortened-read.ts";
import { streamRead } from "../../wire/rpc/stream-methods.ts";
import type { RootContext } from "../context.ts";
import type { CommonRequest, RoutedCall } from "../routing.ts";

/** Not 0, so that a caller that never lowers its index does not spin. */
const firstWaitMs = 1_000;

/** Sends a call of a diverged server to the leader. */
export async function sendDiverged(
  { clock, consensus, settings }: RootContext,
  call: RoutedCall,
  send: (call: RoutedCall) => Promise<unknown>,
): Promise<unknown> {
  const request = call.request as CommonRequest;
  const { MinQueryIndex: index = 0 } = request;
  if (index === 0 || call.method.kind !== "read") return send(call);

  const waitMs = queryWaitMs(request, settings);
  const endMs = clock.monotonicMs() + waitMs;

  // The query has waited on this server's state, so even an equal index proves nothing.
  if (call.sinceMs !== undefined) {
    const restarted = call.method.name === streamRead.name ? { ...request, Resume: false } : request;
    const immediate = { ...call, request: withWaitSpent(restarted, Infinity, settings) };
    return sendShortened({ clock, endMs }, () => send(immediate));
  }

  if (index > consensus.status().appliedIndex || waitMs <= firstWaitMs) return send(call);

  const wait = (ms: number): Promise<unknown> =>
    send({ ...call, request: { ...request, MaxQueryTime: Math.ceil(ms * millisecondNs) } });
  const reply = (await sendShortened({ clock, endMs }, () => wait(firstWaitMs))) as {
    readonly Index?: number;
  };
  return reply.Index === index ? wait(Math.max(1, endMs - clock.monotonicMs())) : reply;
}
