import { messages } from "../../text/language.ts";

export const text = messages({
  en: {
    entries: "Config entries",
    name: "Name",
    kind: "Kind",
    hint: "web, kind:service-resolver",
    none: "No config entries. They hold cluster-wide settings, such as a service's protocol. Create one:",
    missing: "Config entry not found. It may have been deleted.",
    service: "View service",
    create: "New config entry",
    edit: "Edit",
    deleteWhy:
      "Proxies and gateways apply the change within a second. The servers refuse it if it would leave routes, splits or HTTP rules invalid.",
    deleteWidens:
      "This deletes every intention of this destination. Traffic that they deny may become allowed.",
  },
  zh: {
    entries: "配置条目",
    name: "名称",
    kind: "类型",
    hint: "web、kind:service-resolver",
    none: "没有配置条目。配置条目保存集群级设置，例如服务的协议。用以下命令创建：",
    missing: "未找到配置条目，可能已被删除。",
    service: "查看服务",
    create: "新建配置条目",
    edit: "编辑",
    deleteWhy: "代理和网关会在一秒内应用此更改。如果删除会使路由、分流或 HTTP 规则失效，服务器会拒绝。",
    deleteWidens: "这会删除此目标的所有意图。它们所拒绝的流量可能因此被放行。",
  },
});
