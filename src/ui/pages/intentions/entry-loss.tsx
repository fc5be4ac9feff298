import type { JSX } from "preact";
import { configEntryOf } from "../../data/sources/mesh.ts";
import { settingsLostWith } from "../../model/mesh/intention-entry.ts";
import type { IntentionKey } from "../../model/mesh/intention-key.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText } from "../../parts/ui.ts";
import { messages } from "../../text/language.ts";

const text = messages({
  en: {
    lost: (destination: string, fields: readonly string[]) =>
      `This is the last intention to ${destination}. Its config entry is deleted too, with these settings: ${fields.join(", ")}.`,
    opens: "Requests will then no longer need that JWT.",
  },
  zh: {
    lost: (destination: string, fields: readonly string[]) =>
      `这是指向 ${destination} 的最后一条意图。其配置条目也将被删除，包括以下设置：${fields.join("、")}。`,
    opens: "之后请求将不再需要该 JWT。",
  },
});

/** Warns if deleting an intention also deletes settings of its destination's entry. */
export function EntryLoss({ intentionKey }: { readonly intentionKey: IntentionKey }): JSX.Element | null {
  const words = useText(text);
  const name = intentionKey.DestinationName;
  const entry = useLive(configEntryOf({ kind: "service-intentions", name })).value.value;
  const lost = settingsLostWith(entry, intentionKey);
  return lost.length === 0 ? null : (
    <p class="page-alert">
      {words.lost(name, lost)} {lost.includes("JWT") ? words.opens : null}
    </p>
  );
}
