/** Loads all keys of a selection before a bulk operation. */
import type { JSX } from "preact";
import { exactKey, type KvPair } from "../../../../client/kv/kv.ts";
import { kvReadItems } from "../../../../client/kv/withheld-item.ts";
import type { AgentApi } from "../../../data/live.ts";
import { isFolder } from "../../../model/kv/paths.ts";
import { outermost } from "../../../model/kv/plans.ts";
import { ErrorMessage } from "../../../parts/error-message.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { renderCount } from "../../../text/language.ts";
import { renderSize } from "../../../text/size.ts";
import type { Plan } from "../use-plan.ts";
import { text } from "./text.ts";

/** A key and the selected path that contains it. */
export interface Gathered {
  readonly chosen: string;
  readonly pair: KvPair;
}

export interface GatheredKeys {
  readonly found: readonly Gathered[];
  /** Selected folders in which ACLs may hide keys. */
  readonly filtered: readonly string[];
}

/** Reads all keys at and under `paths`, in key order. */
export async function gather(agent: AgentApi, paths: readonly string[]): Promise<GatheredKeys> {
  const found: Gathered[] = [];
  const filtered: string[] = [];

  for (const chosen of outermost(paths)) {
    const recurse = isFolder(chosen);
    const listing = await kvReadItems(agent, exactKey(chosen), { recurse });
    // A proxy that cleans paths returns the keys of `a/b` for `a//b`.
    for (const pair of listing.found) if (pair.Key.startsWith(chosen)) found.push({ chosen, pair });
    if (recurse && listing.isFiltered) filtered.push(chosen || "/");
  }
  return { found, filtered };
}

/** Maximum number of names listed. */
const namesMax = 6;

/** Shows the count and size of the keys, and the first names. */
export function Extent({ value, error }: Plan<GatheredKeys>): JSX.Element {
  const words = useText(text);
  const { language } = useUi();
  if (error !== "") return <ErrorMessage text={error} />;
  if (value === undefined) return <p role="status">{words.counting}</p>;

  const { found, filtered } = value;
  const bytes = found.reduce((sum, { pair }) => sum + pair.Value.length, 0);
  const lockedCount = found.filter(({ pair }) => pair.Session !== "").length;
  const rest = found.length - namesMax;

  return (
    <>
      <p>
        {words.extent(renderCount(found.length, language.value), found.length)},{" "}
        {renderSize(bytes, language.value)}
      </p>
      <ul class="mono refusals">
        {found.slice(0, namesMax).map(({ pair }) => (
          <li key={pair.Key}>{pair.Key}</li>
        ))}
        {rest > 0 ? <li class="quiet">{words.andMore(renderCount(rest, language.value))}</li> : null}
      </ul>
      {filtered.length === 0 ? null : <p class="banner">{words.someHidden(filtered.join(", "))}</p>}
      {lockedCount === 0 ? null : <p class="banner">{words.someLocked(lockedCount)}</p>}
    </>
  );
}
