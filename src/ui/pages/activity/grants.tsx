/** The grants that an ACL change added and removed, and on request those that stayed. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { ActivityEvent } from "../../../client/watch/activity.ts";
import { diffGrants, renderGrant } from "../../../domain/acl-grants.ts";
import { useText } from "../../parts/ui.ts";
import { messages } from "../../text/language.ts";

const text = messages({
  en: {
    all: (count: number) => `Show all ${count}`,
    fewer: "Show fewer",
    cut: "Some grants were not recorded.",
    expired: "The token expired.",
    replicated: "Deleted in the primary datacenter.",
  },
  zh: {
    all: (count: number) => `显示全部 ${count} 项`,
    fewer: "收起",
    cut: "部分授权未被记录。",
    expired: "令牌已过期。",
    replicated: "已在主数据中心删除。",
  },
});

const shownMax = 6;

export function Grants({ event }: { readonly event: ActivityEvent }): JSX.Element {
  const words = useText(text);
  const [isOpen, setOpen] = useState(false);
  const { Before, After, Cause, IsCut } = event;
  const { Added, Removed, Kept } = diffGrants(Before, After);
  const changed = [
    ...Added.map((one) => `+ ${renderGrant(one)}`),
    ...Removed.map((one) => `− ${renderGrant(one)}`),
  ];
  const all = [...changed, ...Kept.map((one) => `= ${renderGrant(one)}`)];
  const first = changed.slice(0, shownMax);

  return (
    <ul class="event-grants">
      {Cause === "expired" || Cause === "replicated" ? <li class="quiet">{words[Cause]}</li> : null}
      {(isOpen ? all : first).map((line) => (
        <li key={line}>{line}</li>
      ))}
      {IsCut ? <li class="quiet">{words.cut}</li> : null}
      {all.length === first.length ? null : (
        <li>
          <button type="button" class="quiet-button" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
            {isOpen ? words.fewer : words.all(all.length)}
          </button>
        </li>
      )}
    </ul>
  );
}
