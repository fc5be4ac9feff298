/** Formats status counts, such as "3/40 failing". */
import type { HealthStatus } from "../model/health/health.ts";
import { messages, renderCount, type Language } from "./language.ts";

const text = messages({
  en: {
    critical: "failing",
    warning: "warning",
    unreachable: "unreachable",
    maintenance: "in maintenance",
    drained: "drained",
    passing: "passing",
    unknown: "without checks",
  },
  zh: {
    critical: "异常",
    warning: "警告",
    unreachable: "不可达",
    maintenance: "维护中",
    drained: "已摘流",
    passing: "正常",
    unknown: "无检查",
  },
});

export function renderShare(
  { count, total, health }: { readonly count: number; readonly total: number; readonly health: HealthStatus },
  language: Language,
): string {
  const share = [Math.min(count, total), total].map((part) => renderCount(part, language)).join("/");
  return `${share} ${text[language][health]}`;
}
