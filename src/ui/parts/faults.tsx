/** Failure reasons of health checks, with troubleshooting advice. */
import type { JSX } from "preact";
import type { Fault } from "../model/health/faults.ts";
import type { HealthStatus } from "../model/health/health.ts";
import type { Failure } from "../model/health/reason.ts";
import { messages, plural, type Language } from "../text/language.ts";
import { Since } from "./age.tsx";
import { useText } from "./ui.ts";

const text = messages({
  en: {
    refused: "Nothing is listening on this address. Start the service or fix the check's port.",
    late: "The check timed out. The service may be overloaded, hung or blocked by a firewall.",
    expired: "The TTL expired without an update. Check that the service is running.",
    name: "The check's hostname does not resolve. Check DNS or fix the hostname.",
    certificate: "The TLS handshake failed. The certificate may be expired or issued for another name.",
    unhealthy: "The service is running but reports itself unhealthy. Check its logs.",
    path: "The health endpoint was not found. Fix the check's path.",
    login: "The service rejected the check as unauthorized. Check its credentials.",
    busy: "The service is rate limiting requests.",
    full: "A disk is full. Free up space or move the service's data.",
    other: "",
    unreachable: "The node's agent is unreachable. Check that the host and its network are up.",
    maintenance: "No traffic is routed here until maintenance ends.",
    drained: "No traffic is routed here until the drain ends.",
    silent: "No check output.",
    same: (count: number) => `${plural(count, "instance", "instances")} affected`,
    more: (count: number) => `and ${plural(count, "more reason", "more reasons")}`,
  },
  zh: {
    refused: "该地址没有进程在监听。请启动服务，或更正检查的端口。",
    late: "检查超时。服务可能过载、卡死，或被防火墙阻挡。",
    expired: "TTL 已过期且未收到更新。请确认服务正在运行。",
    name: "检查地址中的名称无法解析。请检查 DNS 或更正名称。",
    certificate: "TLS 失败。证书可能已过期，或名称不符。",
    unhealthy: "服务在运行，但报告自身不健康。请查看其日志。",
    path: "未找到健康检查端点。请更正检查的路径。",
    login: "服务以未授权为由拒绝了检查。请确认检查的凭据。",
    busy: "服务正在限流。",
    full: "磁盘已满。请清理空间，或让服务写到别处。",
    other: "",
    unreachable: "节点的 Agent 不可达。请确认主机和网络正常。",
    maintenance: "维护结束前不会接收流量。",
    drained: "摘流结束前不会接收流量。",
    silent: "检查没有输出。",
    same: (count: number) => `影响 ${count} 个实例`,
    more: (count: number) => `另有 ${count} 个原因`,
  },
});

/** Returns the advice for a failure; "" if it is unclassified. */
export function adviceFor(health: HealthStatus, failure: Failure, words: (typeof text)[Language]): string {
  return health === "unreachable" || health === "maintenance" || health === "drained"
    ? words[health]
    : words[failure];
}

export function Advice({
  health,
  failure,
}: {
  readonly health: HealthStatus;
  readonly failure: Failure;
}): JSX.Element | null {
  const caption = adviceFor(health, failure, useText(text));
  return caption === "" ? null : <p class="advice">{caption}</p>;
}

/** Lists the first `limit` reasons with their affected instance counts. */
export function FaultList({
  faults,
  limit,
  hasAges = false,
}: {
  readonly faults: readonly Fault[];
  readonly limit: number;
  /** True to show a duration for each reason. */
  readonly hasAges?: boolean;
}): JSX.Element {
  const words = useText(text);
  const hiddenCount = faults.length - limit;

  return (
    <ul class="faults">
      {faults.slice(0, limit).map(({ health, failure, gist, target, names, count, sinceMs }) => (
        <li key={`${health} ${names.join()} ${gist}`}>
          <p class="fault">
            <span class="fault-gist">{gist === "" ? words.silent : gist}</span>
            <span class="quiet">
              {target === "" ? "" : `${target} · `}
              {names.slice(0, 3).join(", ")}
              {count > 1 ? ` · ${words.same(count)}` : ""}
              {hasAges && sinceMs !== undefined ? (
                <>
                  {" · "}
                  <Since at={sinceMs} />
                </>
              ) : null}
            </span>
          </p>
          <Advice health={health} failure={failure} />
        </li>
      ))}
      {hiddenCount > 0 ? <li class="quiet">{words.more(hiddenCount)}</li> : null}
    </ul>
  );
}
