/**
 * List virtualization: renders only the visible rows. Written here, because the libraries are as large as all other
 * components together.
 *
 * The stylesheet sets the default row height in `--row`. Taller rows are measured by their `data-index` after
 * rendering, which causes a second render, so `--row` must fit most rows.
 */
import { useLayoutEffect, useReducer, useRef } from "preact/hooks";
import { RowHeights } from "../../model/row-heights.ts";

/** Rows to render, and the total height. */
export interface VirtualRows {
  readonly items: readonly VirtualRow[];
  readonly heightPx: number;
  /** Scrolls a row into view. */
  show(index: number): void;
  /** True if the top of the list is visible. */
  readonly isAtTop: boolean;
  /** True if every row measured so far has the default height. */
  readonly isUniform: boolean;
}

/** Rendered row. `startPx` is its offset from the top of the list. */
export interface VirtualRow {
  readonly index: number;
  readonly startPx: number;
}

export interface VirtualRowsOptions {
  readonly count: number;
  /** True if the list is its own scroll container; otherwise the page scrolls. */
  readonly isBox?: boolean;
  /** Height of the sticky content at the top of the viewport. */
  readonly coveredPx?: number;
}

/**
 * Overscan in rows. It is larger in the scroll direction, because each frame that adds rows has a fixed cost of about
 * twenty rows.
 */
const spareCounts = { atTop: 16, ahead: 72, behind: 16 } as const;
/** Remaining overscan that triggers the next render, so that no gap appears. */
const spareLeastCount = 8;

/** Default row height until the stylesheet can be read. */
const defaultRowPx = 32;

interface View {
  readonly topPx: number;
  readonly heightPx: number;
}

/** Tracks the viewport of `list`. */
export function useVirtualRows(
  list: { readonly current: HTMLElement | null },
  { count, isBox = false, coveredPx = 0 }: VirtualRowsOptions,
): VirtualRows {
  const [, redraw] = useReducer((turn: number) => turn + 1, 0);
  const cached = useRef<RowHeights>(undefined);
  const heights = (cached.current ??= new RowHeights(defaultRowPx));
  heights.resize(count);

  const view = viewOf(list.current, isBox);
  const seen = seenRows(heights, view);
  const way = useRef({ topPx: 0, isUp: false });
  if (view.topPx !== way.current.topPx) {
    way.current = { topPx: view.topPx, isUp: view.topPx < way.current.topPx };
  }

  const { atTop, ahead, behind } = spareCounts;
  const [above, below] = view.topPx <= 0 ? [0, atTop] : way.current.isUp ? [ahead, behind] : [behind, ahead];
  const first = Math.max(0, seen.first - above);
  const last = Math.min(count - 1, seen.last + below);
  const drawn = useRef({ first, last });
  drawn.current = { first, last };

  const firstSeen = useRef(0);
  useLayoutEffect(() => {
    const onScroll = (): void => {
      const known = cached.current ?? heights;
      // During a rotation, a scroll event can precede the resize event. The heights then do not match the layout.
      if (rowPxOf(list.current) !== known.rowPx) return;
      const now = seenRows(known, viewOf(list.current, isBox));
      firstSeen.current = now.first;
      const isShortAbove = now.first - spareLeastCount < drawn.current.first && drawn.current.first > 0;
      const isShortBelow = now.last + spareLeastCount > drawn.current.last && drawn.current.last < count - 1;
      if (isShortAbove || isShortBelow) redraw(undefined);
    };

    const target = isBox ? list.current : window;
    target?.addEventListener("scroll", onScroll, { passive: true });
    // A resize can change every row's height.
    window.addEventListener("resize", redraw);
    return () => {
      target?.removeEventListener("scroll", onScroll);
      window.removeEventListener("resize", redraw);
    };
  }, [list.current, isBox, count]);

  const anchorOffset = useRef(0);
  useLayoutEffect(() => {
    const rowPx = rowPxOf(list.current);
    if (rowPx !== heights.rowPx) {
      // The row height changed, as on device rotation, so keep the same rows in view.
      anchorOffset.current = firstSeen.current;
      cached.current = new RowHeights(rowPx);
      return redraw(undefined);
    }

    if (measureRows(list.current, heights)) redraw(undefined);
    firstSeen.current = anchorOffset.current || seen.first;
    if (anchorOffset.current === 0) return;
    const byPx = heights.startOf(anchorOffset.current) - viewOf(list.current, isBox).topPx;
    anchorOffset.current = 0;
    (isBox ? list.current : window)?.scrollBy({ top: byPx });
  });

  return {
    items: Array.from({ length: Math.max(0, last - first + 1) }, (_, at) => ({
      index: first + at,
      startPx: heights.startOf(first + at),
    })),
    heightPx: heights.startOf(count),
    isUniform: heights.startOf(count) === count * heights.rowPx,
    isAtTop: view.topPx <= 0,
    show: (index) => {
      const byPx = distanceToRow(heights, index, { ...viewOf(list.current, isBox), coveredPx });
      (isBox ? list.current : window)?.scrollBy({ top: byPx });
    },
  };
}

/** Returns the scroll distance that brings a row into view; 0 if it is visible. */
function distanceToRow(
  heights: RowHeights,
  index: number,
  view: View & { readonly coveredPx: number },
): number {
  const above = heights.startOf(index) - view.coveredPx - view.topPx;
  return above < 0 ? above : Math.max(0, heights.startOf(index + 1) - view.topPx - view.heightPx);
}

/** Before the list is mounted, assumes that its first screen is visible. */
function viewOf(list: HTMLElement | null, isBox: boolean): View {
  if (list === null) return { topPx: 0, heightPx: window.innerHeight };
  if (isBox) return { topPx: list.scrollTop, heightPx: list.clientHeight };
  return { topPx: -list.getBoundingClientRect().top, heightPx: window.innerHeight };
}

function seenRows(
  heights: RowHeights,
  { topPx, heightPx }: View,
): { readonly first: number; readonly last: number } {
  return { first: heights.indexAt(topPx), last: heights.indexAt(topPx + heightPx) };
}

function rowPxOf(list: HTMLElement | null): number {
  const text = list === null ? "" : getComputedStyle(list).getPropertyValue("--row");
  return Number.parseInt(text, 10) || defaultRowPx;
}

/** Measures the rendered rows. Returns true if any height changed. */
function measureRows(list: HTMLElement | null, heights: RowHeights): boolean {
  let isChanged = false;
  const rows = list?.querySelectorAll<HTMLElement>("[data-index]") ?? [];
  const [top, end] = [rows[0], rows[rows.length - 1]];
  if (top === undefined || end === undefined) return false;
  const from = heights.startOf(Number(top.dataset["index"]));
  const to = heights.startOf(Number(end.dataset["index"]) + 1);
  // Fast path: the total height usually matches, and measuring each row is slower than rendering a few.
  if (end.getBoundingClientRect().bottom - top.getBoundingClientRect().top === to - from) return false;
  for (const row of rows) {
    const height = row.getBoundingClientRect().height;
    isChanged = heights.measure(Number(row.dataset["index"]), height) || isChanged;
  }
  return isChanged;
}
