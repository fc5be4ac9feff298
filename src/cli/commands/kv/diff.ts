/** Renders the difference between two versions of a key. */
import { structuredPatch } from "diff";
import type { KvVersion } from "../../../client/kv/history.ts";
import { sameBytes } from "../../../lib/bytes/same-bytes.ts";
import { printable } from "../health/check-output.ts";

/** Maximum edit distance in lines: diffing takes quadratic time. */
const editLengthMax = 2_000;
const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Returns `undefined` for binary data. */
function textOf(value: Uint8Array): string | undefined {
  if (value.includes(0)) return undefined;
  try {
    return utf8.decode(value);
  } catch {
    return undefined;
  }
}

export function versionTime({ Time }: Pick<KvVersion, "Time">): string {
  return Time === undefined ? "-" : `${new Date(Time).toISOString().slice(0, 19)}Z`;
}

function label(version: KvVersion | undefined): string {
  if (version === undefined) return "/dev/null";
  const { Version, Operation, Time, Author, AccessorID } = version;
  const by = printable(Author || AccessorID);
  const when = Time === undefined ? "" : ` at ${versionTime(version)}`;
  return `version ${Version}: ${Operation}${when}${by === "" ? "" : ` by ${by}`}`;
}

/** Returns the lines of a unified diff. Without `before`, the key did not exist. */
export function diffVersions(before: KvVersion | undefined, after: KvVersion): readonly string[] {
  const lines = [`--- ${label(before)}`, `+++ ${label(after)}`];
  if (before?.ValueOmitted === true || after.ValueOmitted) return [...lines, "Value not kept"];
  const flags = before?.Flags ?? 0n;
  if (flags !== after.Flags && !after.Deleted) lines.push(`Flags changed from ${flags} to ${after.Flags}`);
  return [...lines, ...diffValues(before?.Value ?? new Uint8Array(), after.Value)];
}

/** Returns the hunks of a unified diff, or one line for values that are binary or too different. */
export function diffValues(before: Uint8Array, after: Uint8Array): readonly string[] {
  if (sameBytes(before, after)) return [];
  const sizes = `${before.length} and ${after.length} bytes`;
  const [from, to] = [textOf(before), textOf(after)];
  if (from === undefined || to === undefined) return [`Binary values differ (${sizes})`];
  const patch = structuredPatch("", "", from, to, "", "", { context: 3, maxEditLength: editLengthMax });
  if (patch === undefined) return [`Values differ in more than ${editLengthMax} lines (${sizes})`];
  // Most values have no final newline, so its absence matters only if the other value has one.
  const showsNewline = from.endsWith("\n") || to.endsWith("\n");
  return patch.hunks.flatMap(({ oldStart, oldLines, newStart, newLines, lines }) => [
    `@@ -${range(oldStart, oldLines)} +${range(newStart, newLines)} @@`,
    ...lines.filter((line) => showsNewline || !line.startsWith("\\")),
  ]);
}

/** An empty range names the line before it. */
function range(start: number, count: number): string {
  return `${count === 0 ? start - 1 : start},${count}`;
}
