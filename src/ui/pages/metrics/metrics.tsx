/** The last hour of the agent's metrics, the heaviest callers and the slow requests. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { agentMetricsHistory, type TimeSeries } from "../../../client/agent/metrics-history.ts";
import { apiHref } from "../../../client/http/route.ts";
import type { Source } from "../../data/live.ts";
import { thisAgent } from "../../data/sources/agent.ts";
import { lastOf } from "../../model/charts/metric-points.ts";
import { curlCommand } from "../../model/commands.ts";
import { RangePicker, useRange } from "../../parts/charts/range-picker.tsx";
import { TimeChart, type ChartSpec } from "../../parts/charts/time-chart.tsx";
import { CopyCommands } from "../../parts/copy.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { lazy } from "../../parts/lazy.ts";
import { useTarget } from "../../parts/hooks/use-target.ts";
import { Loaded } from "../../parts/loaded.tsx";
import { PageTitle } from "../../parts/page-title.tsx";
import { useText } from "../../parts/ui.ts";
import { text } from "./text.ts";

const Collector = lazy(async () => (await import("./collector.ts")).Collector);
const Load = lazy(async () => (await import("./load.tsx")).Load);

const history: Source<TimeSeries> = { key: "metrics", topics: [], read: agentMetricsHistory };
const ranges = ["5m", "15m", "1h"] as const;

type Spec = ChartSpec<keyof typeof text.en>;

const mainCharts: readonly Spec[] = [
  {
    title: "requests",
    unit: "perSecond",
    lines: [
      ["HTTPRequests", "teal"],
      ["DNSQueries", "violet"],
    ],
  },
  {
    title: "memory",
    unit: "bytes",
    lines: [
      ["Memory", "teal"],
      ["Heap", "violet"],
    ],
  },
];

/** Shown only with data, since they depend on the agent's role. */
const roleCharts: readonly Spec[] = [
  { title: "writes", unit: "perSecond", lines: [["Writes", "blue"]] },
  {
    title: "commit",
    unit: "ms",
    lines: [
      ["CommitTime", "blue"],
      ["CommitTimeMax", "amber"],
    ],
  },
  {
    title: "served",
    unit: "perSecond",
    lines: [
      ["RPCRequests", "teal"],
      ["RPCErrors", "red"],
    ],
  },
  {
    title: "sent",
    unit: "perSecond",
    lines: [
      ["ClientRPCs", "teal"],
      ["ClientRPCErrors", "red"],
    ],
  },
  { title: "blocking", unit: "count", lines: [["BlockingQueries", "violet"]] },
  { title: "gossip", unit: "ms", lines: [["GossipTime", "blue"]] },
];

export function Page(): JSX.Element {
  const target = { ...useTarget(), datacenter: "" };
  const words = useText(text);
  const live = useLive(history);
  return (
    <>
      <PageTitle title={words.metrics}>
        <span class="quiet">{useLive(thisAgent).value.value?.Config.NodeName}</span>
        <span class="gap" />
        <CopyCommands
          commands={{ curl: curlCommand(target, `${apiHref("GET /v1/agent/metrics")}?format=prometheus`) }}
        />
      </PageTitle>
      {["missing", "absent"].includes(live.freshness.value.problem?.kind ?? "") ? (
        <Collected />
      ) : (
        <Loaded live={live}>{(hour) => <Charts hour={hour} note={words.kept} />}</Loaded>
      )}
      <Load />
    </>
  );
}

function Collected(): JSX.Element {
  const { collected } = useText(text);
  const [hour, setHour] = useState<TimeSeries>();
  return (
    <>
      <Collector setHour={setHour} />
      {hour === undefined ? <p class="quiet">{collected}</p> : <Charts hour={hour} note={collected} />}
    </>
  );
}

function Charts({ hour, note }: { readonly hour: TimeSeries; readonly note: string }): JSX.Element {
  const words = useText(text);
  const knownMs = (hour.values["HTTPRequests"] ?? []).filter((value) => value !== null).length * hour.stepMs;
  // The lines of an agent that has just started would be a sliver of the hour.
  const { range, spanMs } = useRange(ranges, knownMs < 300_000 ? "5m" : "1h");
  const data = lastOf(hour, spanMs);
  const hasData = ({ lines }: Spec): boolean => lines.some(([name]) => hour.values[name]?.some(Boolean));
  return (
    <>
      <div class="toolbar">
        <p class="chart-note">{note}</p>
        <RangePicker ranges={ranges} chosen={range} />
      </div>
      <div class="charts">
        {[...mainCharts, ...roleCharts.filter(hasData)].map((spec) => (
          <TimeChart key={spec.title} spec={spec} labels={words} data={data} />
        ))}
      </div>
    </>
  );
}
