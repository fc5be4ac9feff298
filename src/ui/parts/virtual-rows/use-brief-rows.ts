import { useEffect, useRef, useState } from "preact/hooks";
import type { VirtualRows } from "./use-virtual-rows.ts";

/** Distance between two frames at which rows pass too fast to be read. */
const flingPx = 160;
const restMs = 200;
/** A shorter list ends before a fling costs much. */
const rowsMin = 200;

/** Returns a test for the rows that appear during a fling, which need only their name until it slows down. */
export function useBriefRows(
  list: { readonly current: HTMLElement | null },
  { items, isUniform }: VirtualRows,
  count: number,
): (index: number) => boolean {
  const complete = useRef(items);
  // Completing a taller row would move the others.
  if (!useIsFlinging(list) || !isUniform || count < rowsMin) complete.current = items;
  return (index) => complete.current[index - (complete.current[0]?.index ?? 0)] === undefined;
}

/** Reports whether the page scrolls too fast to read. Sets the class `is-moving` on `list` during any scroll. */
function useIsFlinging(list: { readonly current: HTMLElement | null }): boolean {
  const [isFlinging, setFlinging] = useState(false);
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    // Undefined at rest, so that a single jump is no fling.
    let lastPx: number | undefined;
    const update = (px?: number): void => {
      list.current?.classList.toggle("is-moving", px !== undefined);
      setFlinging(px !== undefined && Math.abs(px - (lastPx ?? px)) > flingPx);
      lastPx = px;
    };
    const onScroll = (): void => {
      clearTimeout(timer);
      update(scrollY);
      timer = setTimeout(update, restMs);
    };
    addEventListener("scroll", onScroll);
    return () => {
      clearTimeout(timer);
      removeEventListener("scroll", onScroll);
    };
  }, []);
  return isFlinging;
}
