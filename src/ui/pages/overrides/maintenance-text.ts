import { messages } from "../../text/language.ts";

export const text = messages({
  en: {
    maintain: "Maintenance…",
    maintainTitle: (id: string) => `Enable maintenance mode for ${id}?`,
    maintainWhat:
      "The instance is excluded from DNS and healthy-instance queries until maintenance ends, even after an agent restart.",
    reason: "Reason",
    maintainNow: "Start maintenance",
    resume: "End maintenance",
    resumed: (id: string) => `Maintenance ended. ${id} receives traffic again once its checks pass.`,
    maintained: (id: string) => `${id} is in maintenance mode.`,
    maintainElsewhere: (node: string) =>
      `Maintenance mode is set on the instance's own agent. Run this on ${node}:`,
  },
  zh: {
    maintain: "维护…",
    maintainTitle: (id: string) => `为 ${id} 启用维护模式？`,
    maintainWhat: "维护结束前，此实例不会出现在 DNS 和健康实例查询中，Agent 重启后依然如此。",
    reason: "原因",
    maintainNow: "开始维护",
    resume: "结束维护",
    resumed: (id: string) => `维护已结束。检查通过后，${id} 会重新接收流量。`,
    maintained: (id: string) => `${id} 已进入维护模式。`,
    maintainElsewhere: (node: string) => `维护模式需在实例所在的 Agent 上设置。请在 ${node} 上运行：`,
  },
});
