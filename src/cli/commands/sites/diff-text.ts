/** Renders the groups of `sites diff`. The lines hold text from the sites, and are not yet escaped. */
import type { DriftDetail, DriftGroup } from "../../../client/sites/drift.ts";
import type { Difference } from "../../../client/snapshot/diff.ts";
import { fromBase64 } from "../../../lib/bytes/base64.ts";
import { diffValues } from "../kv/diff.ts";
import { differenceLines, showDifference, type Disclosure } from "../snapshot/diff-text.ts";
import { countOf, namesOf } from "./report.ts";

export function groupLine({ sites, itemCount }: DriftGroup, title: string): string {
  return `${title} (${countOf(sites.length, "site")}, ${countOf(itemCount, "item")}): ${namesOf(sites)}`;
}

export function driftLines(
  { group, differences, count, problem }: DriftDetail,
  disclosure: Disclosure,
): readonly string[] {
  const lines = differences.flatMap((difference) => linesOf(difference, disclosure));
  if (count > differences.length) lines.push(`and ${count - differences.length} more; -limit=0 shows all`);
  if (problem !== undefined) lines.push(`The differences could not be read: ${problem}`);
  return [groupLine(group, "Different"), ...lines.map((line) => `  ${line}`)];
}

/** Shows a changed value or changed rules as a unified diff, and all else as `snapshot diff` does. */
export function linesOf(difference: Difference, disclosure: Disclosure): readonly string[] {
  const shown = showDifference(difference, disclosure);
  const isKey = shown.Kind === "kv";
  const long = shown.Fields.find(({ Path }) => Path === (isKey ? "Value" : "Rules"));
  if (disclosure === "names" || shown.Change !== "changed" || long === undefined) {
    return differenceLines(shown);
  }
  const bytesOf = (value: unknown): Uint8Array => {
    const text = typeof value === "string" ? value : "";
    return isKey ? fromBase64(text) : new TextEncoder().encode(text);
  };
  return [
    ...differenceLines({ ...shown, Fields: shown.Fields.filter((field) => field !== long) }),
    ...diffValues(bytesOf(long.Before), bytesOf(long.After)).map((line) => `    ${line}`),
  ];
}
