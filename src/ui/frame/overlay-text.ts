/** Messages of the dialogs, kept out of the initial bundle. */
import { messages } from "../text/language.ts";

export const overlayText = messages({
  en: {
    findHint: "Search services, nodes, addresses, keys, policies and pages",
    page: "page",
    service: "service",
    node: "node",
    key: "key",
    nothing: "No results.",
    newKey: "New key",
    rows: "Move up or down in a list",
    letters: "Enable single-key shortcuts",
    close: "Close",
    policy: "policy",
    role: "role",
    token: "token",
  },
  zh: {
    findHint: "搜索服务、节点、地址、键、策略和页面",
    page: "页面",
    service: "服务",
    node: "节点",
    key: "键",
    nothing: "没有匹配项。",
    newKey: "新建键",
    rows: "在列表中上下移动",
    letters: "启用单键快捷键",
    close: "关闭",
    policy: "策略",
    role: "角色",
    token: "令牌",
  },
});
