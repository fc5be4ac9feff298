import { statusLeader } from "../operator/status.ts";
import type { SiteCall } from "./ask-all.ts";
import type { Site } from "./site.ts";

/**
 * Returns options for reads from the site's leader, or for stale reads if it has none. Servers hold other reads for
 * seconds while they wait for a leader.
 */
export async function readOptionsOf(
  { client }: Site,
  { signal, setTimeoutReason }: Pick<SiteCall<unknown>, "signal" | "setTimeoutReason">,
): Promise<{ readonly signal: AbortSignal; readonly stale: boolean }> {
  const stale = (await statusLeader(client, { signal })) === "";
  // A server that has had no leader since its start holds stale reads too.
  if (stale) setTimeoutReason("no leader, and a stale read timed out");
  return { signal, stale };
}
