import { statusLeader } from "../operator/status.ts";
import type { Site } from "./site.ts";

/**
 * Returns options for reads from the site's leader, or for stale reads if it has none. Servers hold other reads for
 * seconds while they wait for a leader.
 */
export async function readOptionsOf(
  { client }: Site,
  signal: AbortSignal,
): Promise<{ readonly signal: AbortSignal; readonly stale: boolean }> {
  return { signal, stale: (await statusLeader(client, { signal })) === "" };
}
