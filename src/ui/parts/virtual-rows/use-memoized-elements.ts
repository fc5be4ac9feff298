/** Memoizes elements, so that scrolling renders only newly visible rows. */
import type { JSX } from "preact";
import { useRef } from "preact/hooks";

interface Cached {
  readonly inputs: readonly unknown[];
  readonly element: JSX.Element;
}

/**
 * Returns the previous element for an ID while `inputs` are unchanged, which lets Preact skip it. `inputs` must list
 * everything that `draw` uses.
 */
export type KeepElement = (id: string, inputs: readonly unknown[], draw: () => JSX.Element) => JSX.Element;

/** Evicts elements that the last render did not use. */
export function useMemoizedElements(): KeepElement {
  const before = useRef<ReadonlyMap<string, Cached>>(new Map());
  const known = before.current;
  const requested = new Map<string, Cached>();
  before.current = requested;
  return (id, inputs, draw) => {
    const last = known.get(id);
    const isSame = last !== undefined && last.inputs.every((input, at) => Object.is(input, inputs[at]));
    const cached = isSame ? last : { inputs, element: draw() };
    requested.set(id, cached);
    return cached.element;
  };
}
