/** The tiles. They are one Tab stop, with arrow keys and `J`/`K` inside. */
import type { JSX, TargetedKeyboardEvent } from "preact";
import { useMemo, useRef, useState } from "preact/hooks";
import { singleKeysEnabled } from "../frame/shortcuts.ts";
import { stableRows } from "../model/stable-rows.ts";
import { renderAgo } from "../text/age.ts";
import { query, setQuery } from "./query.ts";
import { narrowRows, selectRows, type SiteRow } from "./rows.ts";
import { language, words } from "./text.ts";
import { SiteTile } from "./tile.tsx";

/** Below this scroll position, the user is at the top of the page. */
const topPx = 40;

export function SiteGrid({
  rows,
  nowMs,
}: {
  readonly rows: readonly SiteRow[];
  readonly nowMs: number;
}): JSX.Element {
  const [focused, setFocused] = useState("");
  const [, setSortCount] = useState(0);

  // Tiles keep their places while the user is scrolled down or on a tile. Their content stays live.
  const order = useRef<readonly string[]>([]);
  const isAtRest = scrollY < topPx && document.querySelector(".sites :focus-visible, dialog[open]") === null;
  // An order from before the first answers is not worth keeping, as after a reload further down.
  const wasPending = useRef(true);
  const isFree = isAtRest || wasPending.current;
  wasPending.current = rows.some(({ state }) => state === "pending");
  const wanted = rows.map(({ name }) => name);
  order.current = stableRows(order.current, wanted, isFree).shown;

  const places = new Map(order.current.map((name, at) => [name, at]));
  const sorted = narrowRows(selectRows(rows, query.value), query.value);
  const shown = sorted.toSorted((a, b) => (places.get(a.name) ?? 0) - (places.get(b.name) ?? 0));
  const tabStop = shown.find(({ name }) => name === focused) ?? shown[0];

  const sort = (): void => {
    order.current = [];
    scrollTo(0, 0);
    setSortCount((count) => count + 1);
  };

  return (
    <>
      <ul class="sites" aria-label={words.sites} onKeyDown={moveFocus}>
        {shown.map((row) => (
          <CachedTile
            key={row.name}
            row={row}
            lastAnswer={row.lastAnswerMs === undefined ? "" : renderAgo(nowMs - row.lastAnswerMs, language)}
            isTabStop={row === tabStop}
            onFocus={setFocused}
          />
        ))}
      </ul>
      <p class="quiet shown-count">
        <span role="status">
          {shown.length === rows.length ? "" : words.shown(shown.length, rows.length)}
        </span>{" "}
        {shown.length === rows.length ? null : (
          <button type="button" onClick={() => setQuery({ q: [], label: [], status: [], drift: [] })}>
            {words.clear}
          </button>
        )}
      </p>
      {shown.every((row, at) => row === sorted[at]) ? null : (
        <button type="button" class="main sort-again" onClick={sort}>
          {words.sortAgain}
        </button>
      )}
    </>
  );
}

/** Renders a tile only if its data changed: every overview brings new objects for all sites. */
function CachedTile(props: Parameters<typeof SiteTile>[0]): JSX.Element {
  return useMemo(() => <SiteTile {...props} />, [JSON.stringify(props)]);
}

function moveFocus(event: TargetedKeyboardEvent<HTMLElement>): void {
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  const tiles = [...event.currentTarget.children];
  const at = tiles.findIndex((tile) => tile.contains(document.activeElement));
  const columns = getComputedStyle(event.currentTarget).gridTemplateColumns.split(" ").length;
  const targets: Readonly<Record<string, number>> = {
    ArrowLeft: at - 1,
    ArrowRight: at + 1,
    ArrowUp: at - columns,
    ArrowDown: at + columns,
    Home: 0,
    End: tiles.length - 1,
    ...(singleKeysEnabled() ? { k: at - 1, j: at + 1 } : {}),
  };
  const target = targets[event.key];
  if (target === undefined) return;
  event.preventDefault();
  tiles[target]?.querySelector<HTMLElement>(".row-link")?.focus();
}
