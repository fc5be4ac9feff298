import { messages, plural } from "../../text/language.ts";

export const text = messages({
  en: {
    removeTitle: (id: string) => `Deregister ${id}?`,
    removeNow: "Deregister",
    checking: "Checking how this instance is registered…",
    removed: (id: string) => `Deregistered ${id}.`,
    server:
      "This instance is a cluster server. The leader keeps it registered while it is a member. Run “proconsul leave” on its node instead.",
    nobody:
      "The instance will be removed from the catalog and DNS. No agent manages it, so it returns only if it is registered again.",
    going:
      "Its agent no longer has this instance. Anti-entropy will remove it within a minute, or you can deregister it now.",
    unreachable:
      "Its agent is unreachable and would register it again on recovery. When the agent rejoins, it drops the instance, unless that was registered anew or the cluster no longer has this request.",
    remote:
      "An instance still returns if it is in its agent's configuration files, or if that agent runs Consul.",
    configuration:
      "The instance is defined in its agent's configuration. It is removed now, but returns on the next restart or reload unless you delete it there.",
    agent:
      "The instance will also be deregistered from its agent, which would otherwise register it again within a minute.",
    unknowable:
      "The source of this registration is unknown. If an agent manages the instance, it returns within a minute.",
    instances: (count: number) => plural(count, "instance", "instances"),
    each: (count: number) => `For ${count} of them:`,
    sidecars: (names: string) => `Also deregister the sidecar proxy ${names}`,
    sidecarsStay: "A sidecar that stays registered keeps receiving traffic from the mesh.",
    nestedSidecars: "An agent still removes a sidecar that is part of the instance's own definition.",
  },
  zh: {
    removeTitle: (id: string) => `注销 ${id}？`,
    removeNow: "注销",
    checking: "正在检查此实例的注册来源…",
    removed: (id: string) => `已注销 ${id}。`,
    server:
      "此实例是集群的服务器。只要它还是成员，Leader 就会保留其注册。请改为在该节点上运行“proconsul leave”。",
    nobody: "此实例将从目录和 DNS 中移除。它不由任何 Agent 管理，只有重新注册才会再次出现。",
    going: "其 Agent 上已没有此实例。反熵同步会在一分钟内移除它，也可以立即注销。",
    unreachable:
      "其 Agent 不可达，恢复后会重新注册它。该 Agent 重新加入集群时会移除此实例，除非它已被重新注册，或集群已不再保留此请求。",
    remote: "如果实例写在其 Agent 的配置文件中，或该 Agent 运行的是 Consul，它仍会再次出现。",
    configuration:
      "此实例定义在其 Agent 的配置中。注销立即生效，但若不从配置中删除，重启或重新加载后会再次出现。",
    agent: "也会从其 Agent 上注销此实例，否则它会在一分钟内被重新注册。",
    unknowable: "无法确定注册来源。如果此实例由某个 Agent 管理，它会在一分钟内重新出现。",
    instances: (count: number) => `${count} 个实例`,
    each: (count: number) => `其中 ${count} 个：`,
    sidecars: (names: string) => `同时注销 sidecar 代理 ${names}`,
    sidecarsStay: "未注销的 sidecar 会继续接收来自网格的流量。",
    nestedSidecars: "如果 sidecar 写在实例自身的定义中，Agent 仍会将其一并注销。",
  },
});
