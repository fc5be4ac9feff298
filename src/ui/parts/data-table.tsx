/**
 * Virtualized table. It is one Tab stop with arrow key navigation, and each row has a real link. On narrow screens,
 * rows wrap to two lines.
 */
import { isValidElement, type ComponentChildren, type JSX } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { stableRows } from "../model/stable-rows.ts";
import { messages, renderCount } from "../text/language.ts";
import { useMemoizedElements } from "./virtual-rows/use-memoized-elements.ts";
import { useText, useUi } from "./ui.ts";
import { useVirtualRows } from "./virtual-rows/use-virtual-rows.ts";
import { useBriefRows } from "./virtual-rows/use-brief-rows.ts";
import { Absent } from "./absent.tsx";
import { NothingFound } from "./search-field.tsx";

const text = messages({
  en: {
    fresh: (count: string) => `Show ${count} new`,
    sortBy: (title: string) => `Sort by ${title}`,
  },
  zh: { fresh: (count: string) => `显示 ${count} 条新内容`, sortBy: (title: string) => `按${title}排序` },
});

export interface Column<Row> {
  /** Value of the `sort` query parameter. */
  readonly name: string;
  readonly title: string;
  /** CSS grid track size, such as `2fr` or `9rem`. */
  readonly width: string;
  readonly cell: (row: Row) => ComponentChildren;
  /** Makes the column sortable. */
  readonly compare?: (one: Row, other: Row) => number;
  readonly isNumber?: boolean;
}

/** `rows` are given in their default order. */
export interface DataTableProps<Row> {
  readonly label: string;
  readonly rows: readonly Row[];
  readonly columns: readonly Column<Row>[];
  readonly idOf: (row: Row) => string;
  readonly hrefOf?: (row: Row) => string;
  /** Total row count, if `rows` is only the loaded part. */
  readonly totalCount?: number;
  /** Called when the last row is rendered. */
  readonly onEnd?: () => void;
  /** States that there are no rows, if that is certain. `NothingFound` is always shown. */
  readonly empty: ComponentChildren;
}

/** Height of the sticky page header and column headers. */
const coveredPx = 88;

/** Keeps the sort column in the URL, as `sort=name` or `sort=-name`. */
export function DataTable<Row>(props: DataTableProps<Row>): JSX.Element {
  const { columns, idOf } = props;
  const words = useText(text);
  const { language } = useUi();
  const list = useRef<HTMLDivElement>(null);
  const [active, setActive] = useState(0);

  const { rows: sorted, sort, sortBy } = useSorted(props);
  const isFree = useRef(true);
  const { seen, waitingCount, letIn } = useStableOrder(sorted, idOf, isFree.current);
  const keep = useMemoizedElements();
  const drawn = useVirtualRows(list, { count: seen.length, coveredPx });
  isFree.current = drawn.isAtTop;

  const lastIndex = drawn.items.at(-1)?.index ?? 0;
  useEffect(() => {
    if (lastIndex >= seen.length - 1) props.onEnd?.();
  }, [lastIndex, seen.length]);

  const isBriefAt = useBriefRows(list, drawn, seen.length);
  const move = useArrows({ count: seen.length, active, setActive, show: drawn.show, list });

  if (sorted.length === 0) return <EmptyPanel>{props.empty}</EmptyPanel>;
  const template = { "--columns": columns.map(({ width }) => width).join(" ") };
  return (
    <div
      class="table"
      role="table"
      aria-label={props.label}
      aria-rowcount={props.totalCount ?? sorted.length}
      style={template}
    >
      <div class="table-head" role="row">
        {columns.map((column) => (
          <Head
            key={column.name}
            column={column}
            sort={sort}
            onSort={sortBy}
            sortText={words.sortBy(column.title)}
          />
        ))}
      </div>
      {waitingCount === 0 ? null : (
        <button type="button" class="fresh-rows" onClick={letIn}>
          {words.fresh(renderCount(waitingCount, language.value))}
        </button>
      )}
      <div
        ref={list}
        class={props.hrefOf === undefined ? "table-body" : "table-body leads"}
        role="rowgroup"
        style={{ minHeight: `${drawn.heightPx}px`, paddingTop: `${drawn.items[0]?.startPx ?? 0}px` }}
        onKeyDown={move}
        onClick={followRow}
        onAuxClick={followRow}
      >
        {drawn.items.map(({ index }) => {
          const row = seen[index];
          const isActive = index === Math.min(active, seen.length - 1);
          const isBrief = isBriefAt(index);
          if (row === undefined) return null;
          return keep(idOf(row), [row, props, index, isActive, isBrief], () => (
            <Row key={idOf(row)} {...{ row, props, index, isActive, isBrief }} />
          ));
        })}
      </div>
    </div>
  );
}

function EmptyPanel({ children }: { readonly children: ComponentChildren }): JSX.Element {
  const isSearch = isValidElement(children) && children.type === NothingFound;
  return <div class="panel">{isSearch ? children : <Absent>{children}</Absent>}</div>;
}

/** One component per row instead of per cell, because scrolling creates many. */
function Row<Item>({
  row,
  props: { columns, hrefOf },
  index,
  isActive,
  isBrief,
}: {
  readonly row: Item;
  readonly props: DataTableProps<Item>;
  readonly index: number;
  readonly isActive: boolean;
  /** Shows only the first cell. */
  readonly isBrief: boolean;
}): JSX.Element {
  return (
    <div class="table-row" role="row" data-index={index} aria-rowindex={index + 1}>
      {(isBrief ? columns.slice(0, 1) : columns).map(({ name, cell, isNumber }, at) => (
        <div key={name} role="cell" class={`cell cell-${name}${isNumber === true ? " is-number" : ""}`}>
          {at === 0 && hrefOf !== undefined ? (
            <a class="row-link" href={hrefOf(row)} tabIndex={isActive ? 0 : -1}>
              {cell(row)}
            </a>
          ) : (
            cell(row)
          )}
        </div>
      ))}
    </div>
  );
}

function Head<Row>({
  column,
  sort,
  onSort,
  sortText,
}: {
  readonly column: Column<Row>;
  readonly sort: string;
  readonly onSort: (name: string) => void;
  readonly sortText: string;
}): JSX.Element {
  const direction = sort === column.name ? "ascending" : sort === `-${column.name}` ? "descending" : "none";
  const shape = `cell${column.isNumber === true ? " is-number" : ""}`;

  if (column.compare === undefined) {
    return (
      <div role="columnheader" class={shape}>
        {column.title}
      </div>
    );
  }

  return (
    <div role="columnheader" aria-sort={direction} class={shape}>
      <button type="button" class="sort" title={sortText} onClick={() => onSort(column.name)}>
        {column.title}
        <span aria-hidden="true">
          {direction === "ascending" ? " ↑" : direction === "descending" ? " ↓" : ""}
        </span>
      </button>
    </div>
  );
}

interface StableList<Row> {
  readonly seen: readonly Row[];
  readonly waitingCount: number;
  /** Shows the rows that were held back. */
  readonly letIn: () => void;
}

/** Cached order and its inputs. */
interface MadeOrder<Row> {
  readonly rows: readonly Row[];
  readonly view: string;
  readonly isFree: boolean;
  readonly ids: readonly string[];
  readonly seen: readonly Row[];
  readonly waitingCount: number;
}

/** Freezes the row order while `isFree` is false, unless the query string changes. */
function useStableOrder<Row>(
  rows: readonly Row[],
  idOf: (row: Row) => string,
  isFree: boolean,
): StableList<Row> {
  const view = useUi().router.query.value.toString();
  const cached = useRef<MadeOrder<Row>>(undefined);
  const before = cached.current;

  // Scrolling re-renders the table constantly, so rows are reordered only when the inputs change.
  if (before?.rows !== rows || before.view !== view || before.isFree !== isFree) {
    const byId = new Map(rows.map((row) => [idOf(row), row]));
    const idsBefore = before?.view === view ? before.ids : [];
    const { shown: ids, waitingCount } = stableRows(idsBefore, [...byId.keys()], isFree);
    const seen = ids.flatMap((id) => byId.get(id) ?? []);
    cached.current = { rows, view, isFree, ids, seen, waitingCount };
  }

  return {
    seen: cached.current?.seen ?? [],
    waitingCount: cached.current?.waitingCount ?? 0,
    letIn: () => {
      cached.current = undefined;
      window.scrollTo({ top: 0 });
    },
  };
}

interface Sorted<Row> {
  readonly rows: readonly Row[];
  readonly sort: string;
  readonly sortBy: (name: string) => void;
}

/** Sorts rows as the URL specifies. Clicking a header cycles through ascending, descending and default order. */
function useSorted<Row>({ rows, columns }: DataTableProps<Row>): Sorted<Row> {
  const { router } = useUi();
  const sort = router.query.value.get("sort") ?? "";
  const name = sort.replace(/^-/u, "");
  const compare = columns.find((column) => column.name === name)?.compare;
  const sign = sort.startsWith("-") ? -1 : 1;
  const sorted = useMemo(
    () => (compare === undefined ? rows : rows.toSorted((one, other) => sign * compare(one, other))),
    [rows, sort],
  );
  const next = (pressed: string): string | undefined =>
    sort === pressed ? `-${pressed}` : sort === `-${pressed}` ? undefined : pressed;
  return {
    rows: sorted,
    sort,
    sortBy: (pressed) => router.setQuery({ sort: next(pressed) }),
  };
}

/** Elements that handle their own clicks. */
const ownClicks = "a, button, input, label, select, summary";

/**
 * Forwards a click anywhere on a row to its link. A link overlay would do the same, but costs a fifth of the scroll
 * time.
 */
function followRow(event: MouseEvent): void {
  const { target, button, ctrlKey, metaKey, shiftKey, altKey } = event;
  if (!(target instanceof Element) || button > 1 || target.closest(ownClicks) !== null) return;
  // Does not navigate while text is selected.
  if (getSelection()?.isCollapsed === false) return;
  const link = target.closest(".table-row")?.querySelector(".row-link");
  const inNewTab = button === 1;
  link?.dispatchEvent(
    new MouseEvent("click", {
      bubbles: true,
      cancelable: true,
      ctrlKey: ctrlKey || inNewTab,
      metaKey: metaKey || inNewTab,
      shiftKey,
      altKey,
    }),
  );
}

/** Moves between rows with the arrow keys, `J` and `K`. */
function useArrows(options: {
  readonly count: number;
  readonly active: number;
  readonly setActive: (index: number) => void;
  readonly show: (index: number) => void;
  readonly list: { readonly current: HTMLElement | null };
}): (event: KeyboardEvent) => void {
  const { count, active, setActive, show, list } = options;
  const wanted = useRef<number>(undefined);
  useEffect(() => {
    if (wanted.current === undefined) return;
    const link = list.current?.querySelector<HTMLElement>(`[data-index="${wanted.current}"] .row-link`);
    if (link === null || link === undefined) return;
    link.focus({ preventScroll: true });
    wanted.current = undefined;
  });

  const steps: Readonly<Record<string, number>> = {
    ArrowDown: active + 1,
    j: active + 1,
    ArrowUp: active - 1,
    k: active - 1,
    Home: 0,
    End: count - 1,
  };

  return (event) => {
    const step = steps[event.key];
    if (step === undefined || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    const index = Math.max(0, Math.min(count - 1, step));
    wanted.current = index;
    setActive(index);
    show(index);
  };
}
