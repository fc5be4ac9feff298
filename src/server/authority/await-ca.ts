/** Holds requests that arrive between the first election and the creation of the CA. */
import { pauseOrChange } from "../../lib/async/pause.ts";
import { readCaConfig, readCaRoots } from "../../state/mesh/ca.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { Caller, ServerContext } from "../context.ts";
import { WatchSet } from "../../state/store/watch.ts";

/** Resolves when the CA has a root and `isReady` holds, or after the hold timeout. Never rejects. */
export async function awaitCa(
  { clock, settings }: ServerContext,
  { scope, signal }: Pick<Caller, "scope" | "signal">,
  isReady: (scope: Scope) => boolean = () => true,
): Promise<void> {
  const endMs = clock.monotonicMs() + settings.rpcHoldTimeoutMs;
  while (clock.monotonicMs() < endMs) {
    const watch = new WatchSet();
    const recording = scope.recording(watch);
    if (signal?.aborted === true || (hasRoot(recording) && isReady(recording))) return;
    const delayMs = endMs - clock.monotonicMs();
    await pauseOrChange((wake) => scope.watches.watch(watch, wake), { clock, delayMs, signal });
  }
}

function hasRoot(scope: Scope): boolean {
  return (readCaConfig(scope)?.ClusterID ?? "") !== "" && readCaRoots(scope).roots.length > 0;
}
