/** Compares the entry that a dialog has read with the value that would replace it. */
import type { JSX } from "preact";
import type { KvPair } from "../../../../client/kv/kv.ts";
import type { Content } from "../../../model/kv/draft.ts";
import { useText } from "../../../parts/ui.ts";
import { messages } from "../../../text/language.ts";
import { useWithdrawn } from "../use-withdrawn.ts";
import { ValueComparison } from "./comparison.tsx";

const text = messages({
  en: { withdrawn: "This key has changed meanwhile, and its earlier value was removed." },
  zh: { withdrawn: "此键在此期间已变更，其旧值已被移除。" },
});

export function Replacement({
  titles,
  seen,
  namespace,
  wanted,
}: {
  readonly titles: readonly [string, string];
  readonly seen: KvPair;
  /** Namespace of `seen`; the page's if absent or "". */
  readonly namespace?: string;
  readonly wanted: Content;
}): JSX.Element | null {
  const words = useText(text);
  const isWithdrawn = useWithdrawn(seen, namespace);
  if (isWithdrawn === undefined) return null;
  if (isWithdrawn) return <p class="banner">{words.withdrawn}</p>;
  return (
    <ValueComparison
      titles={titles}
      left={seen.Value}
      right={wanted.value}
      flags={[seen.Flags, wanted.flags]}
    />
  );
}
