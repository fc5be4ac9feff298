/** Index of the pages that do not fit in a phone's navigation bar. */
import type { JSX } from "preact";
import { PageTitle } from "../../parts/page-title.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { messages } from "../../text/language.ts";
import { apiHref } from "../../../client/http/route.ts";

const text = messages({
  en: {
    more: "More",
    activity: "Activity",
    activityWhat: "What changed, when, and who changed it.",
    sessions: "Sessions & locks",
    sessionsWhat: "Sessions, locks and their waiters, work queues and leases.",
    intentions: "Intentions",
    intentionsWhat: "Allow or deny connections between mesh services.",
    map: "Mesh map",
    mapWhat: "Services and their calls, with health and denied requests.",
    access: "Access control",
    accessWhat: "ACL tokens, policies, roles and auth methods.",
    config: "Config entries",
    configWhat: "Cluster-wide settings: protocols, routing, gateways.",
    peers: "Cluster peering",
    peersWhat: "Peering status, imported and exported services.",
    queries: "Prepared queries",
    queriesWhat: "Service lookups with failover to other datacenters.",
    namespaces: "Namespaces",
    namespacesWhat: "Namespaces with their quotas and usage.",
    backups: "Backups",
    callers: "Top callers",
    slow: "Slow requests",
    backupsWhat: "The last verified backup, and a snapshot to download.",
    callersWhat: "The tokens, nodes and operations that cause the most load.",
    slowWhat: "The latest slow requests, and where each spent its time.",
    events: "Events",
    eventsWhat: "View and fire user events.",
    logs: "Logs",
    logsWhat: "Live log stream of this agent.",
    metrics: "Metrics",
    metricsWhat: "Requests, commit time, memory and gossip over the last hour.",
    watch: "API watch",
    watchWhat: "Watch any GET endpoint and see each change as a diff.",
    api: "HTTP API",
    apiWhat: "OpenAPI specification of this agent.",
    cluster: "Cluster",
    clusterWhat: "Servers, failure tolerance, backups, certificates and security.",
  },
  zh: {
    more: "更多",
    activity: "动态",
    activityWhat: "何时发生了什么变更，由谁操作。",
    sessions: "会话与锁",
    sessionsWhat: "会话、锁及其等待者、工作队列和租约。",
    intentions: "意图",
    intentionsWhat: "允许或拒绝网格服务之间的连接。",
    map: "网格地图",
    mapWhat: "服务及其调用，以及健康状态和被拒绝的请求。",
    access: "访问控制",
    accessWhat: "ACL 令牌、策略、角色和认证方法。",
    config: "配置条目",
    configWhat: "集群级设置：协议、路由、网关。",
    peers: "集群对等连接",
    peersWhat: "对等连接状态，以及导入和导出的服务。",
    queries: "预定义查询",
    queriesWhat: "可故障转移到其他数据中心的服务查询。",
    namespaces: "命名空间",
    namespacesWhat: "命名空间及其配额与用量。",
    backups: "备份",
    callers: "调用方",
    slow: "慢请求",
    backupsWhat: "上次验证的备份，以及快照下载。",
    callersWhat: "负载最高的令牌、节点和操作。",
    slowWhat: "最近的慢请求及其耗时分布。",
    events: "事件",
    eventsWhat: "查看和发送用户事件。",
    logs: "日志",
    logsWhat: "此 Agent 的实时日志。",
    metrics: "指标",
    metricsWhat: "最近一小时的请求、写入、内存和 gossip。",
    watch: "API 监视",
    watchWhat: "监视任意 GET 接口，以差异形式显示每次变化。",
    api: "HTTP API",
    apiWhat: "此 Agent 的接口说明（OpenAPI）。",
    cluster: "集群",
    clusterWhat: "服务器、容错数、备份、证书和安全。",
  },
});

const pageNames = [
  "activity",
  "cluster",
  "backups",
  "callers",
  "slow",
  "sessions",
  "map",
  "intentions",
  "access",
  "config",
  "peers",
  "queries",
  "namespaces",
  "events",
  "logs",
  "metrics",
  "watch",
] as const;

export function Page(): JSX.Element {
  const words = useText(text);
  const { router, hiddenSections } = useUi();
  const shown = pageNames.filter(
    (name) => !hiddenSections.value.includes(name === "access" ? "tokens" : name),
  );

  return (
    <>
      <PageTitle title={words.more} />
      <dl class="facts places">
        {shown.map((name) => (
          <div key={name}>
            <dt>
              <a href={router.href({ page: name })}>{words[name]}</a>
            </dt>
            <dd>{words[`${name}What`]}</dd>
          </div>
        ))}
        <div>
          <dt>
            <a href={apiHref("GET /v1/openapi.json")}>{words.api}</a>
          </dt>
          <dd>{words.apiWhat}</dd>
        </div>
      </dl>
    </>
  );
}
