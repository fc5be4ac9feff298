/** Read-only view of a value. */
import type { ComponentChildren, JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import { foldBase64, renderHexTable } from "../../../model/bytes.ts";
import { formatJson } from "../../../model/kv/format-json.ts";
import { formOf, syntaxOf } from "../../../model/kv/value.ts";
import { CopyButton } from "../../../parts/copy.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { renderCount } from "../../../text/language.ts";
import { Masked } from "../masked.tsx";
import { text } from "./text.ts";

/** Display mode. The first available one is the default, so text is copied as stored. */
type View = "text" | "formatted" | "hex" | "base64";

function viewsOf(value: Uint8Array, key: string): Readonly<Partial<Record<View, () => string>>> {
  const form = formOf(value);
  if (form.kind === "bytes") {
    return { hex: () => renderHexTable(value), base64: () => foldBase64(value.toBase64()) };
  }
  const { text: stored } = form;
  const formatted = syntaxOf(stored, key) === "json" ? formatJson(stored) : undefined;
  if (formatted === undefined || formatted === stored) return { text: () => stored };
  return { text: () => stored, formatted: () => formatted };
}

/** Characters rendered initially. A browser takes a second to lay out a line of half a million. */
const shownMax = 100_000;

/** Shows the value as text, or as hex if it is binary. */
export function ValueView({
  value,
  name,
  children,
}: {
  readonly value: Uint8Array;
  readonly name: string;
  /** Summary shown above the value. */
  readonly children: ComponentChildren;
}): JSX.Element {
  const words = useText(text);
  const { router, language } = useUi();
  const views = useMemo(() => viewsOf(value, name), [value, name]);
  const [isExpanded, setExpanded] = useState(false);

  const names = Object.keys(views) as View[];
  const requested = router.query.value.get("as") ?? "";
  const view = names.find((one) => one === requested) ?? names[0] ?? "text";
  const shown = useMemo(() => views[view]?.() ?? "", [views, view]);
  const isCut = !isExpanded && shown.length > shownMax;

  return (
    <div class="value">
      <div class="value-tools">
        {children}
        <span class="gap" />
        {names.length < 2
          ? null
          : names.map((one) => (
              <button
                key={one}
                type="button"
                class="quiet-button"
                aria-pressed={one === view}
                onClick={() => router.setQuery({ as: one === names[0] ? undefined : one })}
              >
                {words[`view_${one}`]}
              </button>
            ))}
        <CopyButton value={shown} />
      </div>
      {value.length === 0 ? (
        <p class="panel quiet">{words.emptyValue}</p>
      ) : (
        <Masked name={name}>
          <pre class={`output is-${view}`} tabIndex={0} aria-label={words.value}>
            {isCut ? shown.slice(0, shownMax) : shown}
          </pre>
        </Masked>
      )}
      {isCut ? (
        <button type="button" onClick={() => setExpanded(true)}>
          {words.showRest(renderCount(shown.length - shownMax, language.value))}
        </button>
      ) : null}
    </div>
  );
}
