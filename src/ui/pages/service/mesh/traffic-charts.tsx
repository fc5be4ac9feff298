/** Metrics tab of a service: rate, errors and latency, as its sidecars report them to Prometheus. */
import type { JSX } from "preact";
import { trafficHistoryOf } from "../../../data/sources/traffic-history.ts";
import { RangePicker, useRange } from "../../../parts/charts/range-picker.tsx";
import { TimeChart, type ChartSpec } from "../../../parts/charts/time-chart.tsx";
import { useLive } from "../../../parts/hooks/use-live.ts";
import { Loaded, useExplained } from "../../../parts/loaded.tsx";
import { usePageStyle } from "../../../parts/page-style.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import style from "../../../style/chart.css" with { type: "text" };
import { messages } from "../../../text/language.ts";

const text = messages({
  en: {
    source: "Inbound traffic of the service's sidecars, averaged over 5 minutes.",
    none: "Prometheus has no traffic of this service in this time range.",
    silent: "The metrics provider is not responding.",
    rate: "Request rate",
    requests: "Requests",
    errorRate: "Error rate",
    errors: "5xx",
    latency: "Latency",
    median: "p50",
    slowest: "p99",
    connectionRate: "Connection rate",
    connections: "Connections",
    throughput: "Throughput",
    received: "Received",
    sent: "Sent",
  },
  zh: {
    source: "此服务 Sidecar 的入站流量，按 5 分钟取平均。",
    none: "Prometheus 在此时间范围内没有此服务的流量。",
    silent: "指标服务没有响应。",
    rate: "请求速率",
    requests: "请求",
    errorRate: "错误率",
    errors: "5xx",
    latency: "延迟",
    median: "P50",
    slowest: "P99",
    connectionRate: "连接速率",
    connections: "连接",
    throughput: "吞吐量",
    received: "接收",
    sent: "发送",
  },
});

const ranges = ["15m", "1h", "6h", "24h"] as const;

const charts: readonly ChartSpec<keyof typeof text.en>[] = [
  { title: "rate", unit: "perSecond", lines: [["requests", "teal"]] },
  { title: "errorRate", unit: "percent", lines: [["errors", "red"]] },
  {
    title: "latency",
    unit: "ms",
    lines: [
      ["median", "blue"],
      ["slowest", "amber"],
    ],
  },
  { title: "connectionRate", unit: "perSecond", lines: [["connections", "teal"]] },
  {
    title: "throughput",
    unit: "bytesPerSecond",
    lines: [
      ["received", "blue"],
      ["sent", "violet"],
    ],
  },
];

export function TrafficCharts({ service }: { readonly service: string }): JSX.Element {
  usePageStyle(style);
  const words = useText(text);
  const { datacenter } = useUi().router.address.value;
  const { range, spanMs } = useRange(ranges, "1h");
  const live = useLive(trafficHistoryOf({ service, datacenter }, spanMs));
  const { problem } = live.freshness.value;
  useExplained(problem);

  return (
    <>
      <div class="toolbar">
        <p class="chart-note">{words.source}</p>
        <RangePicker ranges={ranges} chosen={range} />
      </div>
      {problem !== undefined && problem.kind !== "denied" ? (
        <p class="panel">{words.silent}</p>
      ) : (
        <Loaded live={live}>
          {(data) => {
            const shown = charts.filter(({ lines }) => lines.some(([name]) => name in data.values));
            if (shown.length === 0) return <p class="panel">{words.none}</p>;
            return (
              <div class="charts">
                {shown.map((spec) => (
                  <TimeChart key={spec.title} spec={spec} labels={words} data={data} />
                ))}
              </div>
            );
          }}
        </Loaded>
      )}
    </>
  );
}
