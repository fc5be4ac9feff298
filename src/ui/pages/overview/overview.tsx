/** Overview page: totals, health issues with causes and advice, first steps, then servers and recent changes. */
import type { JSX } from "preact";
import { useEffect, useMemo, useRef } from "preact/hooks";
import type { Live } from "../../data/live.ts";
import { nodes, services, nonPassingChecks } from "../../data/sources/health.ts";
import { healthIssuesOf, type Facts } from "../../model/health/health-issues.ts";
import { summaryOf, totalsOf, type Summary } from "../../model/health/totals.ts";
import { lazy } from "../../parts/lazy.ts";
import { Loaded } from "../../parts/loaded.tsx";
import { usePageStyle } from "../../parts/page-style.ts";
import { PageTitle } from "../../parts/page-title.tsx";
import { useIsDisconnected, useText, useUi } from "../../parts/ui.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import style from "../../style/overview.css" with { type: "text" };
import { IssueList } from "./issue-list.tsx";
import { text } from "./text.ts";
import { Tiles } from "./tiles.tsx";
import type { Language } from "../../text/language.ts";

/** Loaded lazily, because these sections are rare or less urgent. */
const Leaderless = lazy(async () => (await import("../cluster/leaderless.tsx")).Leaderless);
const FailingPeerings = lazy(async () => (await import("../peering/failing-peerings.tsx")).FailingPeerings);
const FailingQueues = lazy(async () => (await import("../queues/failing-queues.tsx")).FailingQueues);
const ServerTile = lazy(async () => (await import("./server-summary.tsx")).ServerTile);
const ServerList = lazy(async () => (await import("./server-summary.tsx")).ServerList);
const Changes = lazy(async () => (await import("./changes.tsx")).Changes);
const FirstSteps = lazy(async () => (await import("./first-steps.tsx")).FirstSteps);

/** Includes the servers' own service and the one that the first step registers. */
const newClusterServicesMax = 2;

export function Page(): JSX.Element {
  usePageStyle(style);
  const words = useText(text);
  const { live } = useUi();
  const all = useLive(services);
  const checks = useLive(nonPassingChecks);
  const nodeList = useLive(nodes);

  const facts = useFacts(all.value.value, checks.value.value, nodeList.value.value);
  const issues = useMemo(() => (facts === undefined ? [] : healthIssuesOf(facts)), [facts]);
  const isLeaderless = live.connection.value.problem?.kind === "leaderless";
  const isDisconnected = useIsDisconnected();
  const totals = useMemo(() => facts && totalsOf(facts), [facts]);
  const summary = totals && summaryOf(issues, totals, all.freshness.value.isFiltered);
  const isNew = summary?.isPartial === false && summary.serviceCount <= newClusterServicesMax;

  const failures = summary === undefined ? [] : failuresOf(summary, words);
  const calm = summary === undefined ? words.overview : words.sentence(summary);
  const sentence = failures.map(([phrase]) => phrase).join(words.separator) || calm;

  const lists = [all, checks, nodeList];
  const stopped = lists.find(({ freshness }) => freshness.value.problem !== undefined);
  const prefix = summary !== undefined && (isDisconnected || stopped !== undefined) ? words.lastKnown : "";
  const isPlain = isLeaderless || prefix !== "" || failures.length === 0;
  useAnnounced(summary === undefined ? undefined : sentence);

  // The first list that has not loaded provides the loading or error state.
  const slowest: Live<readonly unknown[]> =
    lists.find(({ value }) => value.value === undefined) ?? stopped ?? all;

  return (
    <>
      <PageTitle
        title={isLeaderless ? words.leaderless : prefix + sentence}
        heading={isPlain ? undefined : <Headline failures={failures} />}
      />
      {isLeaderless ? <Leaderless /> : null}
      <Loaded live={slowest}>
        {() =>
          facts === undefined || totals === undefined ? null : (
            <>
              {isLeaderless ? <h2 class="section-title">{words.lastKnown + sentence}</h2> : null}
              <Tiles totals={totals} isOld={isLeaderless || prefix !== ""}>
                <ServerTile />
              </Tiles>
              <IssueList issues={issues} />
              <FailingPeerings />
              <FailingQueues />
              {isNew && !isLeaderless ? <FirstSteps /> : null}
              <div class="overview-rest">
                {isLeaderless ? null : <ServerList />}
                <Changes facts={facts} issues={issues} />
              </div>
            </>
          )
        }
      </Loaded>
    </>
  );
}

/** Part of the headline, with the status that colors it. */
type Phrase = readonly [text: string, health: "critical" | "warning"];

function failuresOf(summary: Summary, words: (typeof text)[Language]): readonly Phrase[] {
  const { downCount, failingNodeCount, unreachableNodeCount } = summary;
  const counted = [
    [summary.unreachableServerCount, words.serversLost, "critical"],
    [downCount, words.servicesDown, "critical"],
    [summary.degradedCount, downCount > 0 ? words.alsoDegraded : words.servicesDegraded, "warning"],
    [
      failingNodeCount + unreachableNodeCount,
      failingNodeCount > 0 ? words.nodesFailing : words.nodesLost,
      "critical",
    ],
  ] as const;
  return counted.filter(([count]) => count > 0).map(([count, render, health]) => [render(count), health]);
}

function Headline({ failures }: { readonly failures: readonly Phrase[] }): JSX.Element {
  const { separator } = useText(text);
  return (
    <>
      {failures.map(([phrase, health], at) => (
        <span key={phrase} class={`state-${health}`}>
          {phrase}
          {at < failures.length - 1 ? separator : ""}
        </span>
      ))}
    </>
  );
}

/** Combines the three lists once all have loaded. */
function useFacts(
  all: Facts["services"] | undefined,
  checks: Facts["checks"] | undefined,
  nodeList: Facts["nodes"] | undefined,
): Facts | undefined {
  return useMemo(
    () =>
      all === undefined || checks === undefined || nodeList === undefined
        ? undefined
        : { services: all, checks, nodes: nodeList },
    [all, checks, nodeList],
  );
}

/** Announces headline changes to screen readers. */
function useAnnounced(sentence: string | undefined): void {
  const { notices } = useUi();
  const before = useRef(sentence);
  useEffect(() => {
    if (before.current !== undefined && sentence !== undefined && before.current !== sentence) {
      notices.announce(sentence);
    }
    before.current = sentence ?? before.current;
  }, [sentence]);
}
