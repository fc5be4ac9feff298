import { messages } from "../../text/language.ts";

export const text = messages({
  en: {
    leases: "Leases",
    leaseHint: "service, instance or node",
    noLeases: "No leases that you can see. A service without an agent registers with one:",
    instance: "Instance",
    node: "Node",
    status: "Status",
    ttl: "TTL",
    renewed: "Last renewal",
    unknown: "unknown",
  },
  zh: {
    leases: "租约",
    leaseHint: "服务、实例或节点",
    noLeases: "没有您可见的租约。没有 Agent 的服务可以这样注册：",
    instance: "实例",
    node: "节点",
    status: "状态",
    ttl: "TTL",
    renewed: "上次续约",
    unknown: "未知",
  },
});
