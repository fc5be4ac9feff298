/** Time and author of a key's last change. */
import type { JSX } from "preact";
import type { KvChange } from "../../../client/kv/history.ts";
import type { KvPair } from "../../../client/kv/kv.ts";
import { lastChangeOf } from "../../data/sources/key-history.ts";
import { Age } from "../../parts/age.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText } from "../../parts/ui.ts";
import { messages } from "../../text/language.ts";

const text = messages({
  en: { changed: "changed", by: (author: string) => `by ${author}` },
  zh: { changed: "修改于", by: (author: string) => `（${author}）` },
});

/** Returns the name of the token, or else the start of its accessor ID; "" if no token made the change. */
export function authorOf({ Author, AccessorID }: KvChange): string {
  return Author || AccessorID.slice(0, 8);
}

/** Renders nothing if the history does not know the change. `isBrief` omits the verb. */
export function LastChange({
  pair,
  isBrief = false,
}: {
  readonly pair: KvPair;
  readonly isBrief?: boolean;
}): JSX.Element | null {
  const words = useText(text);
  const change = useLive(lastChangeOf(pair)).value.value;
  if (change?.Time === undefined) return null;
  const author = authorOf(change);
  return (
    <span class="last-change" title={author}>
      {isBrief ? "" : `${words.changed} `}
      <Age at={change.Time} /> {author === "" ? "" : words.by(author)}
    </span>
  );
}
