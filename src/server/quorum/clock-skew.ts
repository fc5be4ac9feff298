/** Compares the servers' wall clocks, which each reports as its offset from the cluster time. Pure. */
import { renderGoDurationMs } from "../../lib/go/duration.ts";
import type { QuorumFinding, SurveyedServer } from "../../wire/structs/quorum.ts";
import { stepMinMs } from "../expiry-clock.ts";
import type { ClusterFacts } from "./cluster-facts.ts";
import { finding } from "./finding.ts";

/** Smallest skew that is reported. It exceeds the error of two readings. */
const skewMinMs = 5_000;

/** Leaves out the servers that do not respond, or do not know the cluster time. */
function clocksOf(servers: readonly SurveyedServer[]): readonly { name: string; offsetMs: number }[] {
  return servers.flatMap(({ Name: name, Report }) => {
    const offsetMs = Report?.ClockOffsetMs ?? null;
    return offsetMs === null ? [] : [{ name, offsetMs }];
  });
}

/** Reports whether at least half of the known wall clocks differ from the one with this offset. */
export function isOutvoted(servers: readonly SurveyedServer[], offsetMs: number): boolean {
  const clocks = clocksOf(servers);
  const differing = clocks.filter((one) => Math.abs(one.offsetMs - offsetMs) >= stepMinMs).length;
  return differing > 0 && 2 * differing >= clocks.length;
}

/** Names each server whose clock differs from the median. Of two medians, the one nearer to the cluster time counts. */
export function clockSkewFindings({ servers }: Pick<ClusterFacts, "servers">): readonly QuorumFinding[] {
  const clocks = clocksOf(servers).toSorted((a, b) => a.offsetMs - b.offsetMs);
  const [median] = clocks
    .slice(Math.floor((clocks.length - 1) / 2), Math.floor(clocks.length / 2) + 1)
    .toSorted((a, b) => Math.abs(a.offsetMs) - Math.abs(b.offsetMs));
  if (median === undefined) return [];
  return clocks.flatMap(({ name, offsetMs }) => {
    const skewMs = offsetMs - median.offsetMs;
    if (Math.abs(skewMs) < skewMinMs) return [];
    const amount = renderGoDurationMs(Math.round(Math.abs(skewMs) / 1_000) * 1_000);
    return finding("warning", "clock-skew", {
      fact: `The clock of ${name} is ${amount} ${skewMs > 0 ? "ahead of" : "behind"} that of ${median.name}.`,
      remedy:
        "Synchronize the clocks, for example with NTP. Tokens and certificates expire by the wall clock, and so do keys after a restart of all servers.",
    });
  });
}
