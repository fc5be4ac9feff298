/** Banner on every page while a server is lost or there is no leader. */
import type { JSX } from "preact";
import { serverMembers } from "../data/sources/cluster.ts";
import { failedNames, healthOfCluster } from "../model/cluster/servers.ts";
import { useCluster, useIsLocalDatacenter } from "../parts/hooks/use-cluster.ts";
import { useLive } from "../parts/hooks/use-live.ts";
import { Icon } from "../parts/icon.tsx";
import { useIsDisconnected, useText, useUi } from "../parts/ui.ts";
import { messages } from "../text/language.ts";
import { itemOf } from "./navigation-items.ts";

const text = messages({
  en: {
    leaderless: "The agent finds no leader.",
    frozen: "Health statuses are not updated.",
    lost: (names: readonly string[]) =>
      names.length === 1
        ? `Server ${names[0]} is unreachable.`
        : `Servers ${names.join(", ")} are unreachable.`,
    twoVoters: "The cluster has no spare server.",
    tolerance: (count: number) =>
      count === 0 ? "One more failure loses the quorum." : `The quorum survives ${count} more.`,
    open: "Show servers",
  },
  zh: {
    leaderless: "Agent 找不到 Leader。",
    frozen: "健康状态不再更新。",
    lost: (names: readonly string[]) => `服务器 ${names.join("、")} 不可达。`,
    twoVoters: "集群没有冗余的服务器。",
    tolerance: (count: number) =>
      count === 0 ? "再有一台故障将失去法定人数。" : `还可容忍 ${count} 台故障。`,
    open: "查看服务器",
  },
});

/** Without `operator:read`, it names the failed servers that gossip shows to the token. */
export function ClusterBanner(): JSX.Element | null {
  const words = useText(text);
  const { live, router } = useUi();
  const view = useCluster();
  const members = useLive(serverMembers).value.value ?? [];
  const isLocal = useIsLocalDatacenter();
  const isDisconnected = useIsDisconnected();

  const isLeaderless = live.connection.value.isStale;
  const lost = view?.lost ?? (isLocal ? failedNames(members) : []);
  const health = view === undefined ? (lost.length > 0 ? "warning" : "passing") : healthOfCluster(view);
  // The Cluster page says the same in its heading.
  const isRedundant = itemOf(router.address.value.route) === "cluster";
  if (isDisconnected || isRedundant || (!isLeaderless && health === "passing")) return null;

  const loss = lost.length > 0 ? words.lost(lost) : "";
  const [title, detail] = isLeaderless
    ? [words.leaderless, `${loss} ${words.frozen}`]
    : [loss || words.twoVoters, view === undefined ? "" : words.tolerance(view.failureTolerance)];

  return (
    <p class={isLeaderless || health === "critical" ? "page-alert is-critical" : "page-alert"}>
      <span role="alert">
        <Icon name="alert" /> <strong>{title}</strong> {detail}
      </span>{" "}
      <ClusterLink />
    </p>
  );
}

/** Renders nothing on the Cluster page, or if the token cannot use it. */
export function ClusterLink(): JSX.Element | null {
  const words = useText(text);
  const { router, hiddenSections } = useUi();
  if (hiddenSections.value.includes("cluster") || router.address.value.route.page === "cluster") return null;
  return <a href={router.href({ page: "cluster" })}>{words.open}</a>;
}
