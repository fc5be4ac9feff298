/** Follows the target of a remote alias check through the servers. */
import { noServers } from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { splitQualifiedId } from "../../domain/qualified-name.ts";
import { backoffMs } from "../../lib/async/backoff.ts";
import { nextIndex, runBlockingQueries } from "../../lib/async/blocking-queries.ts";
import { pause } from "../../lib/async/pause.ts";
import { isUnexpected } from "../../lib/errors/unexpected.ts";
import { catalogNodeServices, healthNodeChecks } from "../../wire/rpc/methods.ts";
import { namespacedRpc } from "../../wire/rpc/namespaces.ts";
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import { NodeSpecificRequest } from "../../wire/structs/common.ts";
import type { RunnerDeps } from "./runner.ts";

const staleMaxNs = 15e9;
const waitNs = 60e9;
const backoff = { firstMs: 1_000, maxMs: 60_000 };

interface TargetListener {
  /** Aborting ends the queries. No callback runs afterwards. */
  readonly signal: AbortSignal;
  /** Receives all checks of the node that the token may read. */
  onChecks(checks: readonly HealthCheck[], exists: boolean): void;
  /** Receives each failure from the second in a row. */
  onOutage(error: unknown): void;
  onBug(error: unknown): void;
}

/** Queries in the namespace of `checkId`. Rejects only if `onOutage` or `onBug` throws. */
export async function followRemoteTarget(
  { clock, datacenter, rpc: anyRpc }: RunnerDeps,
  { checkId, node, serviceId, token }: Readonly<Record<"checkId" | "node" | "serviceId" | "token", string>>,
  listener: TargetListener,
): Promise<void> {
  const { signal } = listener;
  const rpc = namespacedRpc(anyRpc, splitQualifiedId(checkId).Namespace);
  const request = NodeSpecificRequest.make({
    Datacenter: datacenter,
    Node: node,
    Token: token,
    AllowStale: true,
    MaxStaleDuration: staleMaxNs,
  });
  // At least 1 after the first reply, since a query with 0 does not block.
  let index = 0;

  const query = async (): Promise<void> => {
    const reply = await rpc.call(
      healthNodeChecks,
      { ...request, MinQueryIndex: index, MaxQueryTime: waitNs },
      signal,
    );
    index = Math.max(1, nextIndex(index, reply.Index));
    const checks = reply.HealthChecks ?? [];

    let exists = checks.some((check) => check.ServiceID === serviceId);
    if (!exists && !signal.aborted) {
      exists = await rpc
        .call(catalogNodeServices, request, signal)
        .then(
          ({ NodeServices }) =>
            Object.values(NodeServices?.Services ?? {}).some((one) => one?.ID === serviceId),
          assumeRegistered,
        );
    }
    if (!signal.aborted) listener.onChecks(checks, exists);
  };

  const failed = (error: unknown, retry: number): number => {
    // An agent that has yet to join knows nothing better than its result from before the restart.
    const isJoining = index === 0 && hasCode(error, noServers);
    if (isUnexpected(error)) listener.onBug(error);
    else if (isJoining) return backoff.firstMs;
    else if (retry > 0) listener.onOutage(error);
    return backoffMs(backoff, retry);
  };

  await pause(clock, 0, signal);
  await runBlockingQueries({ clock, signal, query, failed, restMs: () => 0 });
}

/** A failed lookup is no evidence that the service is gone. */
function assumeRegistered(error: unknown): true {
  if (isUnexpected(error)) throw error;
  return true;
}
