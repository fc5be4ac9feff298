/** Unfinished roll-outs, each with the command that ends it, and the recent ones. */
import type { JSX } from "preact";
import type { ListedRollout } from "../../client/sites/rollout/list.ts";
import type { OpenRollout, RolloutSummary } from "../../client/sites/rollout/summary.ts";
import { renderAgo } from "../text/age.ts";
import { findingText } from "./finding-text.ts";
import { language, words } from "./text.ts";

const namesMax = 5;
const shownByTile = "no leader";

export function Rollouts({
  rollouts: { unfinished, recent, unknown },
  nowMs,
}: {
  readonly rollouts: RolloutSummary;
  readonly nowMs: number;
}): JSX.Element {
  const [last] = recent;
  return (
    <div class="rollouts">
      {unfinished.map((rollout) => (
        <Unfinished key={rollout.Prefix + rollout.Run} rollout={rollout} nowMs={nowMs} />
      ))}
      {last === undefined ? null : (
        <details>
          <summary>
            {words.recentRollouts}{" "}
            <span class="quiet">
              {last.Prefix} · {words.outcomeOf(last.Outcome)} · {agoOf(last.EndedAt, nowMs)}
            </span>
          </summary>
          <ul>
            {recent.map((one) => (
              <li key={one.Prefix + one.Run}>
                <code class="tag">{one.Prefix}</code> <strong>{words.outcomeOf(one.Outcome)}</strong>{" "}
                {joined([agoOf(one.EndedAt, nowMs), one.By, one.Directory, changedOf(one), one.Reason])}
              </li>
            ))}
          </ul>
        </details>
      )}
      {unknown
        .filter(({ reason }) => reason !== shownByTile)
        .map(({ sites, reason }) => (
          <p key={reason} class="quiet">
            {words.rolloutsUnknown(someOf(sites), findingText(reason, language))}
          </p>
        ))}
    </div>
  );
}

function Unfinished({
  rollout,
  nowMs,
}: {
  readonly rollout: OpenRollout;
  readonly nowMs: number;
}): JSX.Element {
  const { Prefix, By, Directory, StartedAt, Outcome, Reason, Stage, Changed, Remedy } = rollout;
  const mayRun = Outcome === "unfinished" && Stage !== "";
  const state = mayRun
    ? []
    : [words.outcomeOf(rollout.Outcome), words.recordRemains(someOf(rollout.Unfinished))];

  return (
    <section class="card rollout">
      <h2>{words.unfinishedRollout(Prefix)}</h2>
      <p>
        {joined([
          StartedAt && words.started(agoOf(StartedAt, nowMs)),
          By,
          Directory,
          ...state,
          findingText(Reason, language),
        ])}
      </p>
      {mayRun ? (
        <details>
          <summary>{changedOf(rollout)}</summary>
          <p>{Changed.join(", ") || words.none}</p>
        </details>
      ) : null}
      <p class="quiet">{words.remedy(mayRun, Remedy === "revert")}</p>
      <code class="output">
        {rollout.Command.split(/( )/u).map((word, at) =>
          word === " " ? word : <span key={at}>{word}</span>,
        )}
      </code>
    </section>
  );
}

const joined = (parts: readonly string[]): string => parts.filter((part) => part !== "").join(" · ");

function changedOf({ Changed, SiteCount, IsPartial }: ListedRollout): string {
  return words.changedSites(Changed.length, SiteCount, IsPartial);
}

function agoOf(time: string, nowMs: number): string {
  const atMs = Date.parse(time);
  return Number.isNaN(atMs) ? time : renderAgo(nowMs - atMs, language);
}

function someOf(sites: readonly string[]): string {
  const names = sites.slice(0, namesMax).join(", ");
  return sites.length > namesMax ? words.andMoreSites(names, sites.length - namesMax) : names;
}
