/** Status badge. It combines shape, label and color, so that it depends on none of them alone. */
import type { JSX } from "preact";
import type { HealthStatus } from "../model/health/health.ts";
import { messages } from "../text/language.ts";
import { useText } from "./ui.ts";

const text = messages({
  en: {
    passing: "passing",
    warning: "warning",
    critical: "failing",
    unreachable: "unreachable",
    maintenance: "in maintenance",
    drained: "drained",
    unknown: "no checks",
  },
  zh: {
    passing: "正常",
    warning: "警告",
    critical: "异常",
    unreachable: "不可达",
    maintenance: "维护中",
    drained: "已摘流",
    unknown: "无检查",
  },
});

/** The shape is drawn in CSS, because long lists have hundreds of badges. */
export function StatusBadge({
  state,
  label,
}: {
  readonly state: HealthStatus;
  /** Replaces the default label, such as "3/40 failing". */
  readonly label?: string | undefined;
}): JSX.Element {
  const words = useText(text);
  return <span class={`state state-${state}`}>{label ?? words[state]}</span>;
}
