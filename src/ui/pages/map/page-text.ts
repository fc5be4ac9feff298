import { messages, plural } from "../../text/language.ts";

export const text = messages({
  en: {
    map: "Mesh map",
    hint: "name, web|api for either, tag:v2, status:critical",
    size: (services: number, calls: number) =>
      `${plural(services, "service", "services")}, ${plural(calls, "call", "calls")}`,
    none: "No service is in the mesh. Register one with a sidecar proxy:",
    views: "Filter and view",
    all: "All",
    problems: "Problems",
    noProblems: "No service is failing and no call is denied.",
    table: "Table",
    noRates: "Rates are unavailable: the metrics provider did not answer, or this token may not query it.",
    noIntentions: "Intentions are unavailable, so no call is marked as allowed or denied.",
    closeGroups: "Close groups",
  },
  zh: {
    map: "网格地图",
    hint: "名称、web|api（任一）、tag:v2、status:critical",
    size: (services: number, calls: number) => `${services} 个服务，${calls} 条调用`,
    none: "网格中还没有服务。注册一个带 sidecar 代理的服务：",
    views: "筛选和视图",
    all: "全部",
    problems: "问题",
    noProblems: "没有异常的服务，也没有被拒绝的调用。",
    table: "表格",
    noRates: "无法获取速率：指标服务没有响应，或此令牌无权查询。",
    noIntentions: "无法读取意图，因此调用未标记为允许或拒绝。",
    closeGroups: "收起分组",
  },
});
