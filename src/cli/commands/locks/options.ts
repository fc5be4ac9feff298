/** Flags and options that the coordination commands share. */
import type { HttpClient } from "../../../client/http/http-client.ts";
import { requireCoordination } from "../../../client/locks/support.ts";
import type { LockOptions, OutagePolicy } from "../../../client/locks/shared-lock.ts";
import { millisecondNs } from "../../../lib/duration.ts";
import { durationFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, connect, serverFlags, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure, orFail, type CommandContext } from "../../command.ts";
import { graceMs } from "../../../lib/async/terminate.ts";

export const keyFlags = { ...clientFlags, ...serverFlags, ...tenancyFlags };
export const waitFlags = {
  ...keyFlags,
  timeout: durationFlag("Give up after this time; 0 waits forever.", 0n),
};

/** After `releaseMs`, the session expires by itself. */
export const outagePolicy: OutagePolicy = {
  stopMs: graceMs,
  releaseMs: 6_000,
  hasFailover: false,
  retryMs: () => 500,
};

/** Like `connect`, but fails unless the cluster has the coordination API. */
export async function connectForCoordination(context: CommandContext<typeof keyFlags>): Promise<HttpClient> {
  const client = await connect(context);
  await orFail(requireCoordination(client), (reason) => `Error querying the agent: ${reason}`);
  return client;
}

export function optionalMs(durationNs: bigint | undefined): number | undefined {
  return durationNs === undefined ? undefined : Number(durationNs) / millisecondNs;
}

export async function waitOptions(
  context: CommandContext<typeof waitFlags>,
  sessionName: string,
): Promise<LockOptions> {
  const { timeout } = context.flags;
  if (timeout < 0n) throw new CommandFailure("Timeout must be positive");
  return {
    client: await connectForCoordination(context),
    clock: context.host.clock,
    sessionName,
    tryMs: timeout === 0n ? undefined : optionalMs(timeout),
    monitorRetryCount: undefined,
    outages: outagePolicy,
  };
}
