/** Tree of folders and keys. It is one Tab stop with arrow key navigation, and each row is a real link. */
import type { ReadonlySignal } from "@preact/signals";
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { markHits } from "../../model/kv/marks.ts";
import { labelOf, parentOf } from "../../model/kv/paths.ts";
import type { TreeRow } from "../../model/kv/tree.ts";
import { renderCount } from "../../text/language.ts";
import { useVirtualRows } from "../../parts/virtual-rows/use-virtual-rows.ts";
import { useText, useUi } from "../../parts/ui.ts";
import type { Selection } from "./selection.ts";
import { text } from "./text.ts";

/** Row provider: the expanded folders, or search results. */
export interface TreeSource {
  readonly rows: ReadonlySignal<readonly TreeRow[]>;
  toggle(folder: string): void;
  /** Loads a folder's next page. */
  more(folder: string): void;
}

export interface TreeProps {
  readonly folders: TreeSource;
  /** Search terms to highlight. If set, rows are flat and show their folder. */
  readonly marked?: readonly string[] | undefined;
  readonly selection: Selection;
  /** Path of the current page. */
  readonly current: string;
}

export function Tree({ folders, selection, current, marked }: TreeProps): JSX.Element {
  const words = useText(text);
  const box = useRef<HTMLDivElement>(null);
  const rows = folders.rows.value;
  const drawn = useVirtualRows(box, { count: rows.length, isBox: true });
  const { active, onKeyDown } = useTreeKeys({ rows, current, show: drawn.show, box, folders, selection });

  const lastIndex = drawn.items.at(-1)?.index ?? 0;
  const last = rows[lastIndex];
  // Auto-loads only at the very end. Loading in the middle would keep the user from scrolling past a large folder.
  const isEnd = last?.kind === "more" && lastIndex === rows.length - 1;
  useEffect(() => {
    if (isEnd) folders.more(last.path);
  }, [isEnd, rows.length]);

  return (
    <div
      ref={box}
      class="tree"
      role="tree"
      aria-label={words.tree}
      aria-multiselectable
      onKeyDown={onKeyDown}
    >
      <div role="none" class="tree-body" style={{ height: `${drawn.heightPx}px` }}>
        {drawn.items.map(({ index, startPx }) => {
          const row = rows[index];
          if (row === undefined) return null;
          const style = { transform: `translateY(${startPx}px)`, "--depth": row.depth };
          const props = { row, style, isActive: index === active, index };
          return row.kind === "folder" || row.kind === "key" ? (
            <PathRow
              key={`${row.kind} ${row.path}`}
              {...props}
              {...{ folders, selection, current, marked }}
            />
          ) : (
            <RestRow key={`${row.kind} ${row.path}`} {...props} onMore={() => folders.more(row.path)} />
          );
        })}
      </div>
    </div>
  );
}

interface RowProps {
  readonly row: TreeRow;
  readonly index: number;
  readonly isActive: boolean;
  readonly style: Readonly<Record<string, string | number>>;
}

/** Folder or key row. A click toggles it in selection mode, and navigates otherwise. */
function PathRow({
  row: { kind, path, name, depth, isOpen },
  folders,
  selection,
  current,
  marked,
  ...row
}: RowProps & TreeProps): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const isFolder = kind === "folder";
  const { value: query } = router.query;
  // Keeps the search in the URL while a result is open.
  const search = marked && { q: query.get("q") ?? undefined, values: query.get("values") ?? undefined };
  const isChosen = selection.has(path);
  const isChoosing = selection.isOn.value;

  const press = (event: MouseEvent): void => {
    const isTwisty = event.target instanceof Element && event.target.closest(".twisty") !== null;
    if (isTwisty && isFolder) folders.toggle(path);
    else if (isChoosing) selection.toggle(path);
    else return;
    event.preventDefault();
  };

  return (
    <a
      role="treeitem"
      class={`tree-row is-${kind}`}
      href={router.href(isFolder ? { page: "folder", prefix: path } : { page: "key", key: path }, search)}
      style={row.style}
      tabIndex={row.isActive ? 0 : -1}
      data-index={row.index}
      aria-level={depth + 1}
      aria-expanded={isFolder ? isOpen : undefined}
      aria-selected={isChoosing ? isChosen : undefined}
      aria-current={path === current ? "page" : undefined}
      onClick={press}
    >
      <span class="twisty" aria-hidden="true">
        {isFolder ? (isOpen ? "▾" : "▸") : ""}
      </span>
      {isChoosing ? (
        <span class="tick" aria-hidden="true">
          {isChosen ? "☑" : "☐"}
        </span>
      ) : null}
      {marked === undefined ? (
        <span class="tree-name">{name === "" ? words.ownKey : name}</span>
      ) : (
        <span class="tree-name" title={path}>
          <Marked text={labelOf(path)} words={marked} />
          <span class="quiet">
            {"  "}
            <Marked text={parentOf(path)} words={marked} />
          </span>
        </span>
      )}
    </a>
  );
}

/** Highlights the search terms. */
function Marked({
  text: raw,
  words,
}: {
  readonly text: string;
  readonly words: readonly string[];
}): JSX.Element {
  return (
    <>
      {markHits(raw, words).map(({ text: part, isHit }, index) =>
        isHit ? <mark key={index}>{part}</mark> : part,
      )}
    </>
  );
}

/** Placeholder for rows that are not loaded yet. */
function RestRow({
  row: { kind, restCount, depth },
  onMore,
  ...row
}: RowProps & { readonly onMore: () => void }): JSX.Element {
  const words = useText(text);
  const { language } = useUi();
  const count = restCount === undefined ? "" : renderCount(restCount, language.value);
  return (
    <button
      type="button"
      role="treeitem"
      class="tree-row is-rest"
      style={row.style}
      tabIndex={row.isActive ? 0 : -1}
      data-index={row.index}
      aria-level={depth + 1}
      onClick={onMore}
    >
      {kind === "waiting" ? "…" : words.more(count)}
    </button>
  );
}

interface TreeKeys {
  readonly active: number;
  readonly onKeyDown: (event: KeyboardEvent) => void;
}

/** Keyboard navigation: up, down, `J` and `K` move; right and left expand and collapse; `X` selects. */
function useTreeKeys({
  rows,
  current,
  show,
  box,
  folders,
  selection,
}: TreeProps & {
  readonly rows: readonly TreeRow[];
  readonly show: (index: number) => void;
  readonly box: { readonly current: HTMLElement | null };
}): TreeKeys {
  const [moved, setMoved] = useState<{ readonly path: string; readonly kind: TreeRow["kind"] }>();
  const wanted = useRef<number>(undefined);
  const indexOf = (path: string, kind?: TreeRow["kind"]): number =>
    rows.findIndex((row) => row.path === path && (kind === undefined || row.kind === kind));
  const movedIndex = moved === undefined ? -1 : indexOf(moved.path, moved.kind);
  const active = Math.max(0, movedIndex === -1 ? indexOf(current) : movedIndex);

  // Moves focus before the next key press, which may be Enter.
  useLayoutEffect(() => {
    if (wanted.current === undefined) return;
    const row = box.current?.querySelector<HTMLElement>(`[data-index="${wanted.current}"]`);
    if (row === null || row === undefined) return;
    row.focus({ preventScroll: true });
    wanted.current = undefined;
  });

  const go = (index: number): void => {
    const next = rows[Math.max(0, Math.min(rows.length - 1, index))];
    if (next === undefined) return;
    wanted.current = rows.indexOf(next);
    setMoved(next);
    show(wanted.current);
  };

  const sideways = (isRight: boolean): void => {
    const row = rows[active];
    if (row?.kind === "folder" && row.isOpen !== isRight) return folders.toggle(row.path);
    if (isRight) return row?.kind === "folder" ? go(active + 1) : undefined;
    const above = rows.findLastIndex((one, index) => index < active && one.depth < (row?.depth ?? 0));
    if (above !== -1) go(above);
  };

  const acts: Readonly<Record<string, () => void>> = {
    ArrowDown: () => go(active + 1),
    j: () => go(active + 1),
    ArrowUp: () => go(active - 1),
    k: () => go(active - 1),
    Home: () => go(0),
    End: () => go(rows.length - 1),
    ArrowRight: () => sideways(true),
    ArrowLeft: () => sideways(false),
    x: () => {
      selection.isOn.value = true;
      const row = rows[active];
      if (row?.kind === "folder" || row?.kind === "key") selection.toggle(row.path);
    },
  };

  return {
    active,
    onKeyDown: (event) => {
      const act = acts[event.key];
      if (act === undefined || event.ctrlKey || event.metaKey || event.altKey) return;
      event.preventDefault();
      act();
    },
  };
}
