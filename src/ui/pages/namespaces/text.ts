import { messages } from "../../text/language.ts";

export const text = messages({
  en: {
    namespaces: "Namespaces",
    hint: "name, description",
    name: "Name",
    Keys: "Keys",
    Bytes: "Key/Value size",
    Instances: "Instances",
    Checks: "Checks",
    Sessions: "Sessions",
    Objects: "ACL & config",
    rate: "Rate limit",
    full: "quota reached",
    near: "near quota",
    deleting: "being deleted",
    hidden: "Usage needs operator:read, or read access to the whole namespace.",
    none: "This token has no access to any namespace.",
    unsupported: "This agent does not support namespaces.",
  },
  zh: {
    namespaces: "命名空间",
    hint: "名称、描述",
    name: "名称",
    Keys: "键",
    Bytes: "键值大小",
    Instances: "实例",
    Checks: "检查",
    Sessions: "会话",
    Objects: "ACL 与配置",
    rate: "速率限制",
    full: "已达配额",
    near: "接近配额",
    deleting: "正在删除",
    hidden: "查看用量需要 operator:read，或整个命名空间的读取权限。",
    none: "此令牌无权访问任何命名空间。",
    unsupported: "此 Agent 不支持命名空间。",
  },
});

/** The resources that a quota counts, each with a label above. */
export const resources = ["Keys", "Bytes", "Instances", "Checks", "Sessions", "Objects"] as const;
