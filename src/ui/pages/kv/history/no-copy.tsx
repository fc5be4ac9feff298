/** Warns before a deletion if the history will keep no copy. */
import type { JSX } from "preact";
import { historyRules, versionsOf } from "../../../data/sources/key-history.ts";
import { keepsValues } from "../../../model/kv/history.ts";
import { useLive } from "../../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { messages, renderCount } from "../../../text/language.ts";

const text = messages({
  en: {
    none: (count: number): string =>
      count === 1 ? "The history keeps no copy of this value." : "The history keeps no copy of these values.",
    some: (count: string, total: string) => `The history keeps no copy of ${count} of these ${total} values.`,
    unknown: "The history keeps no copy of these values, unless an operator has asked for it.",
  },
  zh: {
    none: (count: number): string =>
      count === 1 ? "历史记录不会保留此值的副本。" : "历史记录不会保留这些值的副本。",
    some: (count: string, total: string) => `这 ${total} 个值中，有 ${count} 个不会在历史记录中保留副本。`,
    unknown: "除非运维人员已开启保留，否则历史记录不会保留这些值的副本。",
  },
});

export function NoCopy({ keys }: { readonly keys: readonly string[] }): JSX.Element | null {
  const [first] = keys;
  if (first === undefined) return null;
  return <Warning first={first} keys={keys} />;
}

/** Any reader learns how one key is recorded. The rules for the others need `operator:read`. */
function Warning({
  first,
  keys,
}: {
  readonly first: string;
  readonly keys: readonly string[];
}): JSX.Element | null {
  const words = useText(text);
  const recording = useLive(versionsOf(first)).value.value?.recording;
  if (recording === undefined) return null;
  const followsRules = ["on", "changes", "off"].includes(recording);
  if (keys.length > 1 && followsRules) return <ByRules keys={keys} />;
  return recording === "on" ? null : <p class="page-alert">{words.none(keys.length)}</p>;
}

function ByRules({ keys }: { readonly keys: readonly string[] }): JSX.Element | null {
  const words = useText(text);
  const { language } = useUi();
  const { value, freshness } = useLive(historyRules);
  const { value: rules } = value;
  if (rules === undefined) {
    return freshness.value.problem === undefined ? null : <p class="page-alert">{words.unknown}</p>;
  }

  const count = keys.filter((key) => !keepsValues(rules, key)).length;
  if (count === 0) return null;
  const number = (amount: number): string => renderCount(amount, language.value);
  return (
    <p class="page-alert">
      {count === keys.length ? words.none(count) : words.some(number(count), number(keys.length))}
    </p>
  );
}
