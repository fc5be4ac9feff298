/** Banner while the connection to the agent is lost. */
import type { JSX } from "preact";
import { isTokenRejection } from "../data/token.ts";
import { Age } from "../parts/age.tsx";
import { Icon } from "../parts/icon.tsx";
import { useIsDisconnected, useText, useUi } from "../parts/ui.ts";
import { messages } from "../text/language.ts";
import { useIsLocalDatacenter } from "../parts/hooks/use-cluster.ts";
import { ClusterLink } from "./cluster-banner.tsx";
import { text as frameText } from "./text.ts";

const text = messages({
  en: {
    noData: "The agent gets no data from this datacenter. This page may be out of date.",
    outdated: "No connection to the agent. This page may be out of date.",
    rejectedWhy: "Your token has expired or was deleted. This page is out of date.",
  },
  zh: {
    noData: "Agent 无法获取此数据中心的数据。页面内容可能已过时。",
    outdated: "无法连接 Agent，本页内容可能已过时。",
    rejectedWhy: "您的令牌已过期或已被删除，本页内容已过时。",
  },
});

/** While the banner is shown, the stylesheet grays the headline and the statuses. */
export function DisconnectedBanner(): JSX.Element | null {
  const words = useText(text);
  const { lastContact } = useText(frameText);
  const { asOfMs, problem } = useUi().live.connection.value;
  const isLocal = useIsLocalDatacenter();
  if (!useIsDisconnected()) return null;
  // The agent answers 500 if it cannot reach the servers. A reverse proxy in front of a dead agent answers 502.
  const hasResponse = problem?.kind === "refused" && problem.status === 500;
  const reason = isTokenRejection(problem) ? words.rejectedWhy : hasResponse ? words.noData : words.outdated;
  return (
    <p class="disconnected">
      <Icon name="alert" /> <strong role="alert">{reason}</strong>{" "}
      {/* Outside the alert, which a screen reader would repeat every second. */}
      {asOfMs === undefined ? null : (
        <span>
          {lastContact} <Age at={asOfMs} />
        </span>
      )}{" "}
      {hasResponse && isLocal ? <ClusterLink /> : null}
    </p>
  );
}
