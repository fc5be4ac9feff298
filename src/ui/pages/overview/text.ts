import type { Summary } from "../../model/health/totals.ts";
import { messages, plural } from "../../text/language.ts";

function englishSentence(summary: Summary): string {
  const { serviceCount, warnedCount } = summary;
  if (warnedCount > 0) return `No failures, ${plural(warnedCount, "warning", "warnings")}`;
  if (summary.maintenanceCount > 0) return `No failures, ${summary.maintenanceCount} in maintenance`;
  if (summary.drainedCount > 0) return `No failures, ${summary.drainedCount} drained`;
  if (summary.isPartial) return seenByToken(serviceCount);
  if (serviceCount === 0) return "No services registered yet";
  return serviceCount === 1
    ? "1 service, healthy"
    : `All ${plural(serviceCount, "", "services")} are healthy`;
}

function seenByToken(serviceCount: number): string {
  return serviceCount === 0
    ? "No services are visible to this token"
    : `${plural(serviceCount, "service", "services")} visible to this token, none failing`;
}

function chineseSentence(summary: Summary): string {
  const { serviceCount, warnedCount } = summary;
  if (warnedCount > 0) return `没有异常，${warnedCount} 个警告`;
  if (summary.maintenanceCount > 0) return `没有异常，${summary.maintenanceCount} 项维护中`;
  if (summary.drainedCount > 0) return `没有异常，${summary.drainedCount} 个实例已摘流`;
  if (summary.isPartial) {
    return serviceCount === 0 ? "此令牌看不到任何服务" : `此令牌可见的 ${serviceCount} 个服务均无异常`;
  }
  return serviceCount === 0 ? "尚未注册服务" : `全部 ${serviceCount} 个服务正常`;
}

export const text = messages({
  en: {
    overview: "Overview",
    sentence: englishSentence,
    issues: "Health issues",
    others: (count: number) => `and ${plural(count, "other", "others")}`,
    instancesOn: (count: number) => plural(count, "instance", "instances"),
    server: "server",
    node: "node",
    lost: "No healthy instances left for",
    more: (count: number) =>
      `${plural(count, "more service or node", "more services and nodes")} in the list`,
    affected: "Affects",
    totals: "Totals",
    servicesTitle: "Services",
    instancesTitle: "Instances",
    nodesTitle: "Nodes",
    critical: "failing",
    warning: "warning",
    maintenance: "in maintenance",
    drained: "drained",
    noneFailing: "none failing",
    services: (count: number) => plural(count, "service", "services"),

    leaderless: "No cluster leader",
    separator: ", ",
    lastKnown: "Last known: ",
    down: "down",
    degraded: "degraded",
    serversLost: (count: number) => `${plural(count, "server", "servers")} unreachable`,
    servicesDown: (count: number) => `${plural(count, "service", "services")} down`,
    servicesDegraded: (count: number) => `${plural(count, "service", "services")} degraded`,
    alsoDegraded: (count: number) => `${count} degraded`,
    nodesFailing: (count: number) => `${plural(count, "node", "nodes")} failing`,
    nodesLost: (count: number) => `${plural(count, "node", "nodes")} unreachable`,
    cause: "What changed?",
  },
  zh: {
    overview: "概览",
    sentence: chineseSentence,
    issues: "健康问题",
    instancesOn: (count: number) => `${count} 个实例`,
    server: "服务器",
    node: "节点",
    lost: "以下服务已没有健康实例：",
    others: (count: number) => `及另外 ${count} 个`,
    more: (count: number) => `列表中还有 ${count} 个服务或节点`,
    affected: "影响",
    totals: "总数",
    servicesTitle: "服务",
    instancesTitle: "实例",
    nodesTitle: "节点",
    critical: "异常",
    warning: "警告",
    maintenance: "维护中",
    drained: "已摘流",
    noneFailing: "无异常",
    services: (count: number) => `${count} 个服务`,

    leaderless: "集群没有 Leader",
    separator: "，",
    lastKnown: "最后已知：",
    down: "不可用",
    degraded: "降级",
    serversLost: (count: number) => `${count} 台服务器不可达`,
    servicesDown: (count: number) => `${count} 个服务不可用`,
    servicesDegraded: (count: number) => `${count} 个服务降级`,
    alsoDegraded: (count: number) => `${count} 个降级`,
    nodesFailing: (count: number) => `${count} 个节点异常`,
    nodesLost: (count: number) => `${count} 个节点不可达`,
    cause: "有何变更？",
  },
});
