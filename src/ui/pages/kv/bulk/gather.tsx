/** Loads all keys of a selection before a bulk operation. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { KvPair } from "../../../../client/kv/kv.ts";
import { kvReadItems } from "../../../../client/kv/withheld-item.ts";
import type { AgentApi } from "../../../data/live.ts";
import { isFolder } from "../../../model/kv/paths.ts";
import { outermost } from "../../../model/kv/plans.ts";
import { ErrorMessage } from "../../../parts/error-message.tsx";
import { useProblemText } from "../../../parts/loaded.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { renderCount } from "../../../text/language.ts";
import { renderSize } from "../../../text/size.ts";
import { text } from "./text.ts";

/** A key and the selected path that contains it. */
export interface Gathered {
  readonly chosen: string;
  readonly pair: KvPair;
}

/** Reads all keys at and under `paths`, in key order. */
export async function gather(agent: AgentApi, paths: Iterable<string>): Promise<readonly Gathered[]> {
  const found: Gathered[] = [];
  for (const chosen of outermost(paths)) {
    const { found: pairs } = await kvReadItems(agent, chosen, { recurse: isFolder(chosen) });
    for (const one of pairs) found.push({ chosen, pair: one });
  }
  return found;
}

/** Runs `gather` once on mount. */
export function useGathered(paths: readonly string[]): {
  readonly found: readonly Gathered[] | undefined;
  readonly error: string;
} {
  const { live } = useUi();
  const problemText = useProblemText();
  const [found, setFound] = useState<readonly Gathered[]>();
  const [error, setError] = useState("");
  useEffect(() => {
    let isWanted = true;
    gather(live.agent, paths).then(
      (all) => {
        if (isWanted) setFound(all);
      },
      (thrown: unknown) => setError(problemText(thrown)),
    );
    return () => void (isWanted = false);
  }, []);
  return { found, error };
}

/** Maximum number of names listed. */
const namesMax = 6;

/** Shows the count and size of the keys, and the first names. */
export function Extent({
  found,
  error,
}: {
  readonly found: readonly Gathered[] | undefined;
  readonly error: string;
}): JSX.Element {
  const words = useText(text);
  const { language } = useUi();
  if (error !== "") return <ErrorMessage text={error} />;
  if (found === undefined) return <p role="status">{words.counting}</p>;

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
      {lockedCount === 0 ? null : <p class="banner">{words.someLocked(lockedCount)}</p>}
    </>
  );
}
