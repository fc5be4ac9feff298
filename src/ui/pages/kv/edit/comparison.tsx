/** Side-by-side diff of two values. */
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { renderHex } from "../../../model/bytes.ts";
import { formChangesOf } from "../../../model/kv/form-changes.ts";
import { compareTexts, splitChange } from "../../../model/kv/merge.ts";
import { formOf } from "../../../model/kv/value.ts";
import { renderCount } from "../../../text/language.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { text } from "./text.ts";
import { usePageStyle } from "../../../parts/page-style.ts";
import style from "../../../style/comparison.css" with { type: "text" };

/** Limit that keeps the page responsive. */
const linesMax = 400;

function readable(value: Uint8Array): string {
  const form = formOf(value);
  return form.kind === "text" ? form.text : renderHex(value);
}

const empty = new Uint8Array();

/** Highlights changed lines, and lists changed flags, line endings and encodings. A missing value counts as empty. */
export function ValueComparison({
  titles: [leftTitle, rightTitle],
  left = empty,
  right = empty,
  flags: [leftFlags, rightFlags] = [undefined, undefined],
}: {
  readonly titles: readonly [left: string, right: string];
  readonly left: Uint8Array | undefined;
  readonly right: Uint8Array | undefined;
  readonly flags?: readonly [left: bigint | undefined, right: bigint | undefined];
}): JSX.Element {
  usePageStyle(style);
  const words = useText(text);
  const { language } = useUi();
  const lines = useMemo(() => compareTexts(readable(left), readable(right)), [left, right]);
  const rest = lines.length - linesMax;

  const changes = useMemo(() => formChangesOf(left, right), [left, right]);
  const remarks = changes.map(({ name, ...sides }) => [words[name], sides.left, sides.right]);
  if (leftFlags !== undefined && rightFlags !== undefined && leftFlags !== rightFlags) {
    remarks.push(["Flags", String(leftFlags), String(rightFlags)]);
  }

  return (
    <table class="comparison mono">
      <thead>
        <tr>
          <th scope="col">{leftTitle}</th>
          <th scope="col">{rightTitle}</th>
        </tr>
      </thead>
      <tbody>
        {remarks.map(([name, before, after]) => (
          <tr key={name} class="is-changed">
            <td class="is-del">
              <em>{name}:</em> {before}
            </td>
            <td class="is-ins">
              <em>{name}:</em> {after}
            </td>
          </tr>
        ))}
        {lines.slice(0, linesMax).map((line, index) =>
          line.kind === "gap" ? (
            <tr key={index}>
              <td colSpan={2} class="quiet">
                {words.sameLines(line.count)}
              </td>
            </tr>
          ) : (
            <tr key={index} class={`is-${line.kind}`}>
              <Side line={line.left} other={line.right} Tag="del" />
              <Side line={line.right} other={line.left} Tag="ins" />
            </tr>
          ),
        )}
        {rest > 0 ? (
          <tr>
            <td colSpan={2} class="quiet">
              {words.moreLines(renderCount(rest, language.value))}
            </td>
          </tr>
        ) : null}
      </tbody>
    </table>
  );
}

/** One side of a row, with the words that differ from the other side marked. */
function Side({
  line,
  other,
  Tag,
}: {
  readonly line: string | undefined;
  readonly other: string | undefined;
  readonly Tag: "del" | "ins";
}): JSX.Element {
  if (line === undefined || line === other) return <td>{line}</td>;
  const [start, middle, end] = splitChange(line, other ?? "");
  return (
    <td class={`is-${Tag}`}>
      {start}
      <Tag>{middle}</Tag>
      {end}
    </td>
  );
}
