/** Notes on the events that the list does not show. */
import type { JSX } from "preact";
import type { ActivityView } from "../../model/activity/view.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { messages, plural, renderCount } from "../../text/language.ts";
import { Absent } from "../../parts/absent.tsx";

const text = messages({
  en: {
    none: "No changes are recorded in this time range.",
    noMatch: "No events match.",
    reset: "Clear filters",
    hidden: (count: number) =>
      `Hiding ${plural(count, "event", "events")} of sequence keys, such as queue items.`,
    shown: "Sequence keys, such as queue items, are included.",
    show: "Show them",
    hide: "Hide them",
    logins: (count: number) => `Hiding ${plural(count, "login", "logins")}.`,
    showAcl: "Show access events",
  },
  zh: {
    none: "此时间范围内没有变更记录。",
    noMatch: "没有匹配的事件。",
    reset: "清除筛选",
    hidden: (count: number) => `已隐藏顺序键（如队列项）的 ${renderCount(count, "zh")} 个事件。`,
    shown: "已包含顺序键（如队列项）。",
    show: "显示",
    hide: "隐藏",
    logins: (count: number) => `已隐藏 ${renderCount(count, "zh")} 次登录。`,
    showAcl: "显示访问控制事件",
  },
});

/** Links to the view with or without sequence keys. `hiddenCount` is 0 if they are included. */
export function SequenceKeysNote({ hiddenCount }: { readonly hiddenCount: number }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const isHiding = hiddenCount > 0;
  const query = { ...Object.fromEntries(router.query.value), after: "", sequences: isHiding ? "shown" : "" };
  return (
    <p class="toolbar quiet">
      {isHiding ? words.hidden(hiddenCount) : words.shown}
      <a href={router.href({ page: "activity" }, query)}>{isHiding ? words.show : words.hide}</a>
    </p>
  );
}

export function LoginsNote({ hiddenCount }: { readonly hiddenCount: number }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const query = { ...Object.fromEntries(router.query.value), after: "", kind: "acl" };
  return (
    <p class="toolbar quiet">
      {words.logins(hiddenCount)}
      <a href={router.href({ page: "activity" }, query)}>{words.showAcl}</a>
    </p>
  );
}

export function Empty({ view: { search, kinds } }: { readonly view: ActivityView }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  if (search === "" && kinds.length === 0) {
    return (
      <div class="panel">
        <Absent>{words.none}</Absent>
      </div>
    );
  }
  return (
    <div class="panel">
      <p>{words.noMatch}</p>
      <p>
        <button type="button" onClick={() => router.setQuery({ q: "", kind: "", after: "" })}>
          {words.reset}
        </button>
      </p>
    </div>
  );
}
