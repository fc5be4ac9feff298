import type { JSX } from "preact";
import type { SiteState } from "../../client/sites/overview.ts";
import { words } from "./text.ts";

/** Shows a state as shape, word and color. */
export function StateBadge({
  state,
  label,
}: {
  readonly state: SiteState;
  readonly label?: string;
}): JSX.Element {
  return <span class={`state state-${state}`}>{label ?? words[state]}</span>;
}
