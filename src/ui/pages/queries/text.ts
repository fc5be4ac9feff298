import { messages, plural } from "../../text/language.ts";

export const text = messages({
  en: {
    queries: "Prepared queries",
    hint: "name, service:web",
    none: "No prepared queries. They look up healthy instances over HTTP or DNS, with failover to other datacenters.",
    name: "Name",
    noName: "(no name)",
    service: "Service",
    template: "template",
    create: "New query",
    definition: "Definition (JSON)",
    run: "Run",
    deleteWhy: "HTTP and DNS lookups of this query will fail.",
    result: (count: number, datacenter: string, failovers: number) =>
      `${plural(count, "healthy instance", "healthy instances")} in ${datacenter}${failovers === 0 ? "" : `, after ${plural(failovers, "failover", "failovers")}`}`,
    notJson: (why: string) => `Invalid JSON: ${why}`,
    missing: "Prepared query not found.",
    dns: "DNS",
    tokenKept: "“<hidden>” keeps the stored token.",
    tokenUnreadable:
      "Saving replaces this query's token, which you may not read. Enter a token in place of “<hidden>”, or log in with acl:write.",
    tokenMasked: "Not saved: enter a token in place of “<hidden>”.",
    tokenRemoved:
      "This removes the query's token. Lookups will then use the caller's token, and may find fewer instances.",
  },
  zh: {
    queries: "预定义查询",
    hint: "名称、service:web",
    none: "没有预定义查询。它可以查找本数据中心或其他数据中心的健康实例，也可通过 DNS 使用。",
    name: "名称",
    noName: "（未命名）",
    service: "服务",
    template: "模板",
    create: "新建查询",
    definition: "定义（JSON）",
    run: "运行",
    deleteWhy: "此后通过 HTTP 或 DNS 使用它的请求都会出错。",
    result: (count: number, datacenter: string, failovers: number) =>
      `${datacenter} 中有 ${count} 个健康实例${failovers === 0 ? "" : `（故障转移 ${failovers} 次）`}`,
    notJson: (why: string) => `不是有效的 JSON：${why}`,
    missing: "未找到预定义查询。",
    dns: "DNS",
    tokenKept: "“<hidden>”表示保留已存储的令牌。",
    tokenUnreadable:
      "保存会替换此查询的令牌，而您无权读取它。请将“<hidden>”改为一个令牌，或用具有 acl:write 的令牌登录。",
    tokenMasked: "未保存：请将“<hidden>”改为一个令牌。",
    tokenRemoved: "这将移除此查询的令牌。此后查询会使用调用方的令牌，找到的实例可能变少。",
  },
});
