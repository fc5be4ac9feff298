/** One site: its state, its worst findings, and a link to its own UI. */
import type { JSX } from "preact";
import { isWebUrl } from "../model/web-links.ts";
import { prefixName } from "./drift.tsx";
import { affectedText, findingText } from "./finding-text.ts";
import { setQuery } from "./query.ts";
import type { SiteRow } from "./rows.ts";
import { StateBadge } from "./state-badge.tsx";
import { language, words } from "./text.ts";

const findingsMax = 2;

interface TileProps {
  readonly row: SiteRow;
  /** Rendered age; "" for none. */
  readonly lastAnswer: string;
  readonly isTabStop: boolean;
  readonly onFocus: (name: string) => void;
}

export function SiteTile({ row, lastAnswer, isTabStop, onFocus }: TileProps): JSX.Element {
  const { name, state, status, drift, labels } = row;
  const tabIndex = isTabStop ? 0 : -1;
  // The badge already says that there is no leader.
  const findings = row.findings.filter(({ severity }) => severity !== "leaderless");
  // Healthy tiles stay small, so that many fit on a screen.
  const servers = state !== "passing" && status?.servers.kind === "known" ? status.servers.value : undefined;

  return (
    <li class={`card site site-${state}`} onFocusIn={() => onFocus(name)}>
      <div class="site-head">
        <h2>
          <button
            type="button"
            class="row-link"
            aria-haspopup="dialog"
            tabIndex={tabIndex}
            onClick={() => setQuery({ site: [name] })}
          >
            {name}
          </button>
        </h2>
        <StateBadge state={state} />
      </div>
      {state === "leaderless" ? <p>{words.noWrites}</p> : null}
      {findings.slice(0, findingsMax).map(({ text }) => (
        <p key={text}>{findingText(text, language)}</p>
      ))}
      {findings.length > findingsMax ? (
        <p class="quiet">{words.moreFindings(findings.length - findingsMax)}</p>
      ) : null}
      {row.maintenance === "" ? null : (
        <p class="quiet">{words.inMaintenance(affectedText(row.maintenance, language))}</p>
      )}
      {lastAnswer === "" ? null : <p class="quiet">{words.lastAnswer(lastAnswer)}</p>}
      {servers === undefined ? null : (
        <p class="quiet">{words.serversOf(servers.count, servers.failureTolerance)}</p>
      )}
      {drift.length === 0 ? null : (
        <p class="drift">{words.driftIn(drift.map(({ prefix }) => prefixName(prefix)).join(", "))}</p>
      )}
      <div class="site-foot">
        <span>
          {Object.entries(labels).map(([key, value]) => (
            <span key={key} class="tag">
              {value}
            </span>
          ))}
        </span>
        <UiLink row={row} tabIndex={tabIndex} />
      </div>
    </li>
  );
}

export function UiLink({
  row: { name, uiUrl },
  ...rest
}: {
  readonly row: SiteRow;
  readonly tabIndex?: number;
  readonly class?: string;
}): JSX.Element | null {
  if (uiUrl === undefined || !isWebUrl(uiUrl)) return null;
  return (
    <a {...rest} href={uiUrl} target="_blank" rel="noreferrer" aria-label={words.openUiOf(name)}>
      {words.openUi}
    </a>
  );
}
