/** Clicks as a person does. Playwright's own click first scrolls clipped boxes, and so hides what nobody can reach. */
import type { Locator } from "playwright-core";
import { eventually } from "../../tools/harness/programs.ts";

interface Point {
  readonly x: number;
  readonly y: number;
}

/** The part of an element that the test uses; the tests are compiled without the DOM's types. */
interface Target {
  getBoundingClientRect(): Point & { readonly width: number; readonly height: number };
  contains(other: unknown): boolean;
  matches(selector: string): boolean;
  readonly ownerDocument: { elementFromPoint(x: number, y: number): unknown };
}

/** Waits until the element is enabled and under the pointer at `share` of its width, then presses the mouse there. */
export async function realClick(locator: Locator, share = 0.5): Promise<void> {
  const find = (element: Target, at: number): Point | undefined => {
    const box = element.getBoundingClientRect();
    const [x, y] = [box.x + box.width * at, box.y + box.height / 2];
    const isHit = element.contains(element.ownerDocument.elementFromPoint(x, y));
    return isHit && !element.matches(":disabled") ? { x: x - box.x, y: y - box.y } : undefined;
  };
  const point = await eventually(
    () => locator.evaluate(find, share),
    (found) => found !== undefined,
  );
  // Late data may move the element. This click is then withheld and repeated, unlike one at fixed coordinates.
  await locator.click({ position: point ?? { x: 0, y: 0 } });
}
