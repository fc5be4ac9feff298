/** Drift: a line for each compared prefix, and the differing keys of one site. */
import type { JSX } from "preact";
import type { Overview, PrefixDrift } from "../../client/sites/overview.ts";
import { shellWord } from "../../lib/text/shell-word.ts";
import { renderAgo } from "../text/age.ts";
import { findingText } from "./finding-text.ts";
import type { SiteRow } from "./rows.ts";
import { language, words } from "./text.ts";

/** The empty prefix, which is all keys, is shown as a slash. */
export function prefixName(prefix: string): string {
  return prefix === "" ? "/" : prefix;
}

export function DriftSummary({
  overview,
  nowMs,
}: {
  readonly overview: Overview;
  readonly nowMs: number;
}): JSX.Element | null {
  const { prefixes, comparison } = overview;
  if (prefixes.length === 0) return null;

  return (
    <ul class="drift-summary">
      {prefixes.map((prefix, at) => {
        const compared = comparison?.prefixes[at];
        return (
          <li key={prefix}>
            <code class="tag">{prefixName(prefix)}</code>{" "}
            {compared === undefined ? words.comparing : summaryOf(compared)}{" "}
            {comparison === undefined ? null : (
              <span class="quiet">{words.compared(renderAgo(nowMs - comparison.atMs, language))}</span>
            )}
          </li>
        );
      })}
    </ul>
  );
}

function summaryOf({ groups, keyCount, failures }: PrefixDrift): string {
  const [largest = 0, ...others] = groups.map(({ sites }) => sites.length);
  const differing = others.reduce((sum, count) => sum + count, 0);
  const equal = keyCount === 0 ? words.noKeys(largest) : words.same(keyCount, largest);
  return [
    differing > 0 ? words.differing(differing, largest) : largest > 0 ? equal : "",
    failures.length > 0 ? words.notCompared(failures.length) : "",
  ].join(" ");
}

export function SiteDrift({
  row,
  sitesFile,
}: {
  readonly row: SiteRow;
  readonly sitesFile: string;
}): JSX.Element {
  const flags = sitesFile === "" ? [] : [`-sites=${sitesFile}`];
  return (
    <>
      {row.drift.map(({ prefix, differences, differenceCount }) => (
        <section key={prefix}>
          <h3 class="drift">{words.driftIn(prefixName(prefix))}</h3>
          <p class="quiet">{words.reference}</p>
          <ul class="differences">
            {differences.map(({ key, change }) => (
              <li key={key}>
                <span class="quiet">{words[change]}</span> <code>{key}</code>
              </li>
            ))}
          </ul>
          {differenceCount > differences.length ? (
            <p>{words.more(differenceCount - differences.length)}</p>
          ) : null}
          <code class="output">
            proconsul sites diff {[...flags, prefixName(prefix)].map(shellWord).join(" ")}
          </code>
        </section>
      ))}
      {row.uncompared.map(({ prefix, reason }) => (
        <p key={prefix} class="quiet">
          {words.uncompared(prefixName(prefix), findingText(reason, language))}
        </p>
      ))}
    </>
  );
}
