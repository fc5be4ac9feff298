/** The values of a key before and after one change, from the key history. */
import type { JSX } from "preact";
import type { ActivityEvent } from "../../../client/watch/activity.ts";
import { keyChange } from "../../data/sources/key-history.ts";
import { parentOf } from "../../model/kv/paths.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { Loaded } from "../../parts/loaded.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { messages } from "../../text/language.ts";
import { ValueComparison } from "../kv/edit/comparison.tsx";
import { KeepOffer } from "../kv/history/keep.tsx";
import { Masked } from "../kv/masked.tsx";

const text = messages({
  en: {
    before: "Before",
    after: "After",
    dropped: "Before (no longer kept)",
    gone: "The history no longer has this version.",
    notKept: "Value not kept, so there is no difference to show.",
    history: "All versions",
  },
  zh: {
    before: "变更前",
    after: "变更后",
    dropped: "变更前（已不再保留）",
    gone: "历史记录中已没有此版本。",
    notKept: "未保留值，无法显示差异。",
    history: "查看所有版本",
  },
});

export function KeyDifference({
  event: { Name: key, Index, Operation },
}: {
  readonly event: ActivityEvent;
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();

  return (
    <div class="event-difference">
      <Loaded live={useLive(keyChange(key, Index))}>
        {({ before, after, recording }) => {
          if (after === undefined) return <p class="quiet">{words.gone}</p>;
          if (after.ValueOmitted || before?.ValueOmitted === true) {
            return (
              <>
                <p class="quiet">{words.notKept}</p>
                <KeepOffer prefix={parentOf(key) || key} recording={recording} />
              </>
            );
          }
          return (
            <Masked name={key}>
              <ValueComparison
                titles={[
                  before === undefined && Operation !== "create" ? words.dropped : words.before,
                  words.after,
                ]}
                left={before?.Value}
                right={after.Value}
              />
              {before === undefined || after.Deleted || before.Flags === after.Flags ? null : (
                <p class="mono">{`Flags: ${before.Flags} → ${after.Flags}`}</p>
              )}
            </Masked>
          );
        }}
      </Loaded>
      <a href={router.href({ page: "key", key }, { view: "history", to: String(Index) })}>{words.history}</a>
    </div>
  );
}
