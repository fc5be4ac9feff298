/** Unified diff of two texts. */
import type { JSX } from "preact";
import { diffLines } from "../model/kv/line-diff.ts";
import { useLinesStyle } from "./line-box.tsx";

const contextLineCount = 2;

/** Shows the changed lines with some context. */
export function LineDifference({
  title,
  before,
  after,
}: {
  readonly title: string;
  readonly before: string;
  readonly after: string;
}): JSX.Element {
  useLinesStyle();

  const lines = diffLines(before.split("\n"), after.split("\n")).flatMap(({ added, removed, value }) => {
    if (added || removed) {
      return value.map((line) => ({
        kind: added ? "added" : "removed",
        line: `${added ? "+" : "−"} ${line}`,
      }));
    }

    const isLong = value.length > 2 * contextLineCount + 1;
    const shown = isLong
      ? [...value.slice(0, contextLineCount), "…", ...value.slice(-contextLineCount)]
      : value;
    return shown.map((line) => ({ kind: "same", line: `  ${line}` }));
  });

  return (
    <section class="entry-difference" aria-label={title}>
      <p>{title}</p>
      <div class="mono">
        {lines.map(({ kind, line }, at) => (
          <div key={at} class={`line line-${kind}`}>
            {line}
          </div>
        ))}
      </div>
    </section>
  );
}
