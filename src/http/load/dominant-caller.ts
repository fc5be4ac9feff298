/** The finding about a caller that causes most of a saturated server's load. */
import { callerName } from "../../domain/caller-name.ts";
import { within } from "../../lib/async/pause.ts";
import type { Clock } from "../../lib/clock.ts";
import { loadTimeoutMs } from "../../wire/load/methods.ts";
import { callerWeight } from "../../wire/load/ranking.ts";
import type { LoadReport } from "../../wire/load/structs.ts";
import type { QuorumFinding } from "../../wire/structs/quorum.ts";
import type { HttpContext, RoutedRequest } from "../types.ts";
import { fetchLoad } from "./load-routes.ts";

/** Share of one core that the main thread has used. A server that is throttled below it gets no finding. */
const saturatedShare = 0.8;
/** Below this, something other than requests keeps the server busy. */
const weightMsMin = 1_000;
/** Also bounds the resolution of the token, which may hang during an outage. */
const waitMsMax = loadTimeoutMs + 250;

/** Finds nothing for a token without `operator:read`. Never rejects. */
export async function findDominantCallers(
  request: RoutedRequest,
  context: HttpContext,
  clock: Clock,
): Promise<readonly QuorumFinding[]> {
  const fetching = fetchLoad(request, context, { by: ["token", "node"], datacenter: context.datacenter });
  const reply = await within(clock, waitMsMax, fetching).catch(() => undefined);
  return (reply?.Reports ?? []).flatMap((report) => dominantCaller(report) ?? []);
}

/** Requires one server's report, grouped by token and node. */
export function dominantCaller({ Agents, Callers }: LoadReport): QuorumFinding | undefined {
  const server = Agents?.[0];
  const first = Callers?.[0];
  if (server === undefined || first === undefined || server.Busy < saturatedShare) return undefined;
  const share = callerWeight(first) / (Callers ?? []).reduce((sum, row) => sum + callerWeight(row), 0);
  if (share <= 0.5 || callerWeight(first) < weightMsMin) return undefined;
  const description = first.Description === "" ? "" : ` (${JSON.stringify(first.Description)})`;
  const caller = first.AccessorID === "" ? "A caller" : `The token ${first.AccessorID}${description}`;
  return {
    Kind: "dominant-caller",
    Severity: "warning",
    Fact: `${server.Name} is ${Math.round(server.Busy * 100)}% busy. ${caller} at ${callerName(first)} causes ${Math.round(share * 100)}% of its request load.`,
    Remedy: 'Run "proconsul top" to see its operations, then fix or limit that application.',
  };
}
