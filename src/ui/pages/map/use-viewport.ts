/** Zoom and pan of a scrolling box. Panning is native scrolling, so touch, scrollbars and focus work by themselves. */
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Viewport {
  readonly scale: number;
  /** Zooms around a point of the window, by default the middle of the box. */
  readonly zoom: (factor: number, around?: Point) => void;
  readonly fit: () => void;
  /** Properties of the box, whose first child is the scaled content. */
  readonly box: JSX.IntrinsicElements["div"];
}

/** Labels are 12 pixels high at the scale `readable`. */
const scales = { least: 0.1, readable: 12 / 14, natural: 1.1, most: 2 } as const;

/**
 * Fits the content when `view` changes, but keeps it readable and shows its marked part. Live changes of its size leave
 * the zoom alone.
 */
export function useViewport(size: Point, view: string): Viewport {
  const ref = useRef<HTMLDivElement>(null);
  const [scale, setScale] = useState(1);
  /** Position in the window at which a point of the content stays during a zoom. */
  const anchor = useRef<{ readonly content: Point; readonly window: Point }>(undefined);
  const origin = (): Point => ref.current?.firstElementChild?.getBoundingClientRect() ?? { x: 0, y: 0 };

  const fitTo = (least: number): void => {
    const { offsetWidth = 0, offsetHeight = 0 } = ref.current ?? {};
    setScale(
      Math.max(least, Math.min(scales.natural, (offsetWidth - 2) / size.x, (offsetHeight - 2) / size.y)),
    );
  };
  useLayoutEffect(() => fitTo(scales.readable), [view]);
  useEffect(() => {
    ref.current?.querySelector(".is-marked")?.scrollIntoView({ block: "nearest", inline: "center" });
  }, [view]);

  useLayoutEffect(() => {
    if (anchor.current === undefined) return;
    const { content, window } = anchor.current;
    const { x, y } = origin();
    ref.current?.scrollBy(x + content.x * scale - window.x, y + content.y * scale - window.y);
    anchor.current = undefined;
  }, [scale]);

  const zoom = (factor: number, around?: Point): void => {
    const { x = 0, y = 0, width = 0, height = 0 } = ref.current?.getBoundingClientRect() ?? {};
    const window = around ?? { x: x + width / 2, y: y + height / 2 };
    anchor.current = {
      window,
      content: { x: (window.x - origin().x) / scale, y: (window.y - origin().y) / scale },
    };
    setScale(Math.max(scales.least, Math.min(scales.most, scale * factor)));
  };

  const box: Viewport["box"] = {
    ref,
    onWheel: (event) => {
      // Browsers report a pinch on a touchpad as a wheel event with Ctrl.
      if (!event.ctrlKey && !event.metaKey) return;
      event.preventDefault();
      zoom(Math.exp(-Math.max(-25, Math.min(25, event.deltaY)) / 100), event);
    },
    onPointerDown: ({ pointerType, pointerId, button, target, currentTarget }) => {
      const isOnLink = target instanceof Element && target.closest("a") !== null;
      if (pointerType === "mouse" && button === 0 && !isOnLink) currentTarget.setPointerCapture(pointerId);
    },
    onPointerMove: ({ pointerId, movementX, movementY, currentTarget }) => {
      if (currentTarget.hasPointerCapture(pointerId)) currentTarget.scrollBy(-movementX, -movementY);
    },
  };

  return { scale, zoom, fit: () => fitTo(scales.least), box };
}
