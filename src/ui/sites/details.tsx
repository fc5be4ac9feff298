/** Dialog with all that is known of one site. It stays live. */
import type { JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { Fact, MirrorSummary } from "../../client/sites/status.ts";
import { renderAgo, renderSpan } from "../text/age.ts";
import { languageTags } from "../text/language.ts";
import { SiteDrift } from "./drift.tsx";
import { findingText } from "./finding-text.ts";
import { setQuery } from "./query.ts";
import { affectedOf, labelsOf, type SiteRow } from "./rows.ts";
import { StateBadge } from "./state-badge.tsx";
import { language, words } from "./text.ts";
import { UiLink } from "./tile.tsx";

interface DetailsProps {
  readonly row: SiteRow;
  readonly nowMs: number;
  readonly sitesFile: string;
  /** Says that the page is out of date. The dialog would cover the page's own. */
  readonly banner: JSX.Element | null;
}

export function SiteDetails({ row, nowMs, banner, sitesFile }: DetailsProps): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const { name, state, findings, lastAnswerMs } = row;

  return (
    <dialog
      ref={dialog}
      class="site-details"
      aria-labelledby="site-name"
      onClose={() => setQuery({ site: [] })}
    >
      {banner}
      <div>
        <div class="site-head">
          <h2 id="site-name" tabIndex={-1} autofocus>
            {name}
          </h2>
          <StateBadge state={state} />
        </div>
        <ul>
          {findings.map(({ severity, text }) => (
            <li key={text}>
              <StateBadge state={severity} label={findingText(text, language)} />
            </li>
          ))}
        </ul>
        {lastAnswerMs === undefined ? null : (
          <p>{words.lastAnswer(renderAgo(nowMs - lastAnswerMs, language))}</p>
        )}
        <dl class="facts">
          {factsOf(row, nowMs).map(([term, value]) => (
            <div key={term}>
              <dt>{term}</dt>
              <dd>{value}</dd>
            </div>
          ))}
        </dl>
        <SiteDrift row={row} sitesFile={sitesFile} />
        <div class="buttons">
          <button type="button" onClick={() => dialog.current?.close()}>
            {words.close}
          </button>
          <UiLink row={row} class="button main" />
        </div>
      </div>
    </dialog>
  );
}

function factsOf(row: SiteRow, nowMs: number): readonly (readonly [term: string, value: string])[] {
  const fromFile = [
    [words.address, row.address],
    [words.wave, String(row.wave)],
    [words.labels, labelsOf(row).join(", ") || words.none],
  ] as const;
  if (row.status === undefined) return fromFile;
  const { leader, servers, version, checks, mirrors, certificate, backup } = row.status;
  const leaderName = servers.kind === "known" ? servers.value.leaderName : "";
  return [
    [words.leader, leaderName || leader || words.none],
    [
      words.servers,
      factText(servers, ({ count, failureTolerance }) => words.serversOf(count, failureTolerance)),
    ],
    [words.checks, factText(checks, ({ critical, warning }) => words.checksOf(critical, warning))],
    ...affectedFacts(row),
    [words.mirrors, factText(mirrors, (all) => all.map(mirrorText).join("\n") || words.none)],
    [words.version, factText(version, (text) => text)],
    [words.certificate, factText(certificate, ({ endMs }) => dateText(endMs))],
    [words.backup, factText(backup, ({ atMs }) => renderAgo(nowMs - atMs, language))],
    ...fromFile,
  ];
}

function affectedFacts(row: SiteRow): readonly (readonly [term: string, value: string])[] {
  return (["critical", "warning", "maintenance"] as const).flatMap((status) => {
    const lines = affectedOf(row)
      .filter((one) => one.status === status)
      .map(({ kind, name, count }) => (kind === "node" ? words.nodeOf(name) : words.serviceOf(name, count)));
    return lines.length === 0 ? [] : [[words[`${status}List`], lines.join("\n")] as const];
  });
}

function factText<Value>(fact: Fact<Value | undefined>, render: (value: Value) => string): string {
  if (fact.kind === "unsupported") return words.unsupported;
  if (fact.kind === "unknown") return words.unknownBecause(findingText(fact.reason, language));
  return fact.value === undefined ? words.none : render(fact.value);
}

function mirrorText({ name, state, lagMs }: MirrorSummary): string {
  return words.mirrorOf(name, state, renderSpan(lagMs, language));
}

function dateText(atMs: number): string {
  return new Date(atMs).toLocaleString(languageTags[language], {
    dateStyle: "medium",
    timeStyle: "short",
    hourCycle: "h23",
  });
}
