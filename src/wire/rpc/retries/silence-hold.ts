/** Decides which unsent calls wait for a silent hop, and for how long. See docs/internals/rpc.md#silent-hops. */
import { isIdempotent, type RpcMethod } from "../method.ts";

/** The last sixteenth of the hold timeout remains for the write and its retries. */
const heldShare = 15 / 16;

export function silenceHoldMs(rpcHoldTimeoutMs: number): number {
  return rpcHoldTimeoutMs * heldShare;
}

/** Other calls can be repeated elsewhere. A new TTL must reach a stalled leader before the key's timer fires. */
export function waitsForSilentHop<Q, R>(method: RpcMethod<Q, R>, request: Q): boolean {
  if (isIdempotent(method)) return false;
  return (method.writeTargets?.(request as never) ?? []).every(({ renewal }) => renewal === undefined);
}
