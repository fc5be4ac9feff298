/** Frame and headline of the page for all sites. */
import type { ReadonlySignal } from "@preact/signals";
import type { JSX } from "preact";
import { useEffect, useMemo } from "preact/hooks";
import { Settings } from "../frame/settings.tsx";
import { SettingsMenu } from "../frame/settings-menu.tsx";
import { text as frameText } from "../frame/text.ts";
import { Icon } from "../parts/icon.tsx";
import { usePageStyle } from "../parts/page-style.ts";
import { renderAgo } from "../text/age.ts";
import { SiteDetails } from "./details.tsx";
import { DriftSummary } from "./drift.tsx";
import type { Feed } from "./feed.ts";
import { Filters } from "./filters.tsx";
import { SiteGrid } from "./grid.tsx";
import { query } from "./query.ts";
import { countIn, rowsOf, type SiteRow } from "./rows.ts";
import { Rollouts } from "./rollouts.tsx";
import style from "./sites.css" with { type: "text" };
import { language, words } from "./text.ts";

const frameWords = frameText[language];

export function SitesPage({ feed }: { readonly feed: ReadonlySignal<Feed> }): JSX.Element {
  usePageStyle(style);
  const { overview, connection, ageMs } = feed.value;
  const rows = useMemo(() => (overview === undefined ? [] : rowsOf(overview)), [overview]);
  const nowMs = (overview?.nowMs ?? 0) + ageMs;

  const isLive = connection === "live";
  const isLost = !isLive && connection !== "connecting";
  const headline = overview === undefined ? frameWords.connecting : headlineOf(rows);
  const status =
    connection === "paused" ? words.paused : isLost ? frameWords.disconnected : frameWords[connection];
  const title = `${isLive ? headline : status} · ${words.sites} · Proconsul`;
  useEffect(() => void (document.title = title), [title]);

  const open = rows.find(({ name }) => name === query.value.get("site"));
  const banner = isLost ? <Outdated feed={feed.value} /> : null;

  return (
    <>
      <header class="top">
        <span class="home">
          <img
            src={document.querySelector<HTMLLinkElement>('link[rel="icon"]')?.href}
            alt=""
            width={26}
            height={26}
          />
          Proconsul
        </span>
        <strong>{words.sites}</strong>
        <span class="gap" />
        <span class={`connection${isLive ? " is-live" : isLost ? " is-lost" : ""}`}>{status}</span>
        <SettingsMenu language={language}>
          <Settings language={language} />
        </SettingsMenu>
      </header>
      <main>
        {banner}
        <div>
          <div class="page-title" aria-live="polite">
            <h1>{isLost && overview !== undefined ? words.lastKnown(headline) : headline}</h1>
          </div>
          {overview === undefined ? null : (
            <>
              <Rollouts rollouts={overview.rollouts} nowMs={nowMs} />
              <DriftSummary overview={overview} nowMs={nowMs} />
              <Filters rows={rows} hasDrift={overview.prefixes.length > 0} />
              <SiteGrid rows={rows} nowMs={nowMs} />
            </>
          )}
        </div>
      </main>
      {open === undefined ? null : (
        <SiteDetails
          key={open.name}
          row={open}
          nowMs={nowMs}
          banner={banner}
          sitesFile={overview?.sitesFile ?? ""}
        />
      )}
    </>
  );
}

function headlineOf(rows: readonly SiteRow[]): string {
  const total = rows.length;
  const problems = countIn(rows, "unreachable", "leaderless", "critical", "warning");
  if (problems > 0) return words.problems(problems, total);
  const [pending, unknown] = [countIn(rows, "pending"), countIn(rows, "unknown")];
  if (pending > 0) return words.checking(pending, total);
  return unknown > 0 ? words.partlyKnown(unknown, total) : words.allHealthy(total);
}

/** While this banner is shown, the stylesheet grays everything after it. */
function Outdated({ feed: { connection, overview, ageMs } }: { readonly feed: Feed }): JSX.Element {
  const reason =
    connection === "replaced" ? words.replaced : connection === "paused" ? words.wasHidden : words.lost;
  return (
    <p class="disconnected">
      <Icon name="alert" /> <strong role="alert">{reason}</strong>{" "}
      {overview === undefined ? null : `${frameWords.lastContact} ${renderAgo(ageMs, language)}`}
    </p>
  );
}
