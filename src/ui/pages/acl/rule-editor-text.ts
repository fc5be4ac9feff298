import { messages, plural } from "../../text/language.ts";

const block = (head: string, level: string): string => `${head} {\n  policy = "${level}"\n}`;

/** Rules for common tasks, by the name of their message. */
export const templates = [
  ["readKeys", block('key_prefix "app/"', "read")],
  ["writeKeys", block('key_prefix "app/"', "write")],
  ["lock", [block('key_prefix "locks/app/"', "write"), block('session_prefix ""', "write")].join("\n")],
  ["discover", [block('service_prefix ""', "read"), block('node_prefix ""', "read")].join("\n")],
  ["register", [block('service "web"', "write"), block('service "web-sidecar-proxy"', "write")].join("\n")],
  [
    "onCall",
    [
      'operator = "read"',
      ...["agent", "node", "service"].map((name) => block(`${name}_prefix ""`, "read")),
    ].join("\n"),
  ],
] as const;

export const text = messages({
  en: {
    rules: "Rules",
    template: "Insert a template…",
    readKeys: "Read keys under a prefix",
    writeKeys: "Write keys under a prefix",
    lock: "Hold locks",
    discover: "Discover services",
    register: "Register a service and its sidecar",
    onCall: "See health and the cluster",
    valid: (count: number) => (count === 0 ? "Empty" : `Valid: ${plural(count, "rule", "rules")}`),
    wildcard: (name: string) =>
      `“*” is no wildcard: “${name}” matches only a literal star. For a prefix, write`,
    test: "Test a permission",
    testWhy: "Tests the text above, before you save it.",
    permission: "Permission",
    resource: "Key, service or node",
    allowed: "Allowed by",
    denied: "Denied by",
    notGranted: "Not granted:",
    noRule: "no rule matches, so other policies or the default policy decide.",
  },
  zh: {
    rules: "规则",
    template: "插入模板…",
    readKeys: "读取某前缀下的键",
    writeKeys: "写入某前缀下的键",
    lock: "持有锁",
    discover: "发现服务",
    register: "注册服务及其 sidecar",
    onCall: "查看健康状态和集群",
    valid: (count: number) => (count === 0 ? "空" : `有效：${count} 条规则`),
    wildcard: (name: string) => `“*”不是通配符：“${name}”只匹配星号本身。要匹配前缀，请写`,
    test: "测试权限",
    testWhy: "在保存之前测试上面的文本。",
    permission: "权限",
    resource: "键、服务或节点",
    allowed: "允许，依据",
    denied: "拒绝，依据",
    notGranted: "未授予：",
    noRule: "没有匹配的规则，由其他策略或默认策略决定。",
  },
});
