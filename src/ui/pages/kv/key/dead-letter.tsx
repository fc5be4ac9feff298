/** Explains on a queue item's page why it is a dead letter. */
import type { JSX } from "preact";
import { exactKey, type WithheldItem } from "../../../../client/kv/kv.ts";
import { kvReadItems } from "../../../../client/kv/withheld-item.ts";
import type { Source } from "../../../data/live.ts";
import { useLive } from "../../../parts/hooks/use-live.ts";
import { useText } from "../../../parts/ui.ts";
import { messages, plural } from "../../../text/language.ts";

const text = messages({
  en: {
    dead: (attempts: number, stalls: number) =>
      `This item is a dead letter after ${plural(attempts, "attempt", "attempts")} and ${plural(stalls, "stall", "stalls")}. No worker gets it until it is retried.`,
    deadUncounted: "This item is a dead letter. No worker gets it until it is retried.",
    reason: "Reason:",
  },
  zh: {
    dead: (attempts: number, stalls: number) =>
      `此任务经过 ${attempts} 次尝试和 ${stalls} 次中断后成为死信。重试之前不会交给任何 Worker。`,
    deadUncounted: "此任务是死信。重试之前不会交给任何 Worker。",
    reason: "原因：",
  },
});

function itemOf(key: string): Source<WithheldItem | null> {
  return {
    key: `item:${key}`,
    topics: [`key:${key}`],
    pollIntervalMs: 30_000,
    read: async (agent, options) => {
      const { found } = await kvReadItems(agent, exactKey(key), { ...options, recurse: false });
      return { value: found[0]?.Item ?? null, index: "0" };
    },
  };
}

export function DeadLetterNotice({ name }: { readonly name: string }): JSX.Element | null {
  const words = useText(text);
  const item = useLive(itemOf(name)).value.value;
  if (item?.state !== "dead") return null;

  return (
    <p class="banner">
      {/* A plain write of the key resets the count. */}
      {item.attempts === undefined ? words.deadUncounted : words.dead(item.attempts, item.stalls ?? 0)}{" "}
      {item.reason === undefined ? "" : `${words.reason} ${item.reason}`}
    </p>
  );
}
