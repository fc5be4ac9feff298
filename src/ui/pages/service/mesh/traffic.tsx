/** Traffic metrics of a service. */
import type { JSX } from "preact";
import { trafficOf } from "../../../data/sources/traffic.ts";
import type { Figure } from "../../../model/mesh/traffic.ts";
import { useLive } from "../../../parts/hooks/use-live.ts";
import { useExplained } from "../../../parts/loaded.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { languageTags, messages, type Language } from "../../../text/language.ts";
import { renderSize } from "../../../text/size.ts";

const text = messages({
  en: {
    requests: "Requests/s",
    errors: "Error rate (5xx)",
    median: "Latency p50",
    slowest: "Latency p99",
    connections: "Connections/s",
    received: "Received/s",
    sent: "Sent/s",
    silent: "The metrics provider is not responding.",
    none: "No traffic in Prometheus for the last 5 minutes.",
  },
  zh: {
    requests: "每秒请求数",
    errors: "错误率（5xx）",
    median: "P50 延迟",
    slowest: "P99 延迟",
    connections: "每秒连接数",
    received: "每秒接收",
    sent: "每秒发送",
    silent: "指标服务没有响应。",
    none: "Prometheus 在最近 5 分钟内没有测到流量。",
  },
});

const perCent: Intl.NumberFormatOptions = { maximumFractionDigits: 1 };
const milliseconds: Intl.NumberFormatOptions = {
  style: "unit",
  unit: "millisecond",
  maximumSignificantDigits: 3,
};
const count: Intl.NumberFormatOptions = { maximumSignificantDigits: 3 };
/** Number formats. Metrics without one are byte sizes. */
const formats: Readonly<Partial<Record<Figure, Intl.NumberFormatOptions>>> = {
  requests: count,
  errors: perCent,
  median: milliseconds,
  slowest: milliseconds,
  connections: count,
};

function renderFigure(name: Figure, value: number, language: Language): string {
  const format = formats[name];
  if (format === undefined) return renderSize(Math.round(value), language);
  return (
    new Intl.NumberFormat(languageTags[language], format).format(value) + (name === "errors" ? " %" : "")
  );
}

export function Traffic({
  service,
  protocol,
}: {
  readonly service: string;
  readonly protocol: string;
}): JSX.Element | null {
  const words = useText(text);
  const { language, router } = useUi();
  const { datacenter } = router.address.value;
  const live = useLive(trafficOf({ service, datacenter, protocol }));
  const { problem } = live.freshness.value;
  useExplained(problem);

  const traffic = live.value.value;
  if (problem !== undefined) return <p class="quiet">{words.silent}</p>;
  if (traffic === undefined) return null;
  const figures = Object.entries(traffic) as [Figure, number][];
  if (figures.length === 0) return <p class="quiet">{words.none}</p>;

  return (
    <dl class="traffic">
      {figures.map(([name, value]) => (
        <div key={name}>
          <dt>{words[name]}</dt>
          <dd>{renderFigure(name, value, language.value)}</dd>
        </div>
      ))}
    </dl>
  );
}
