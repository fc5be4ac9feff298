/** The holders or the waiters of a lock. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { ListedLock } from "../../../client/locks/lock-list.ts";
import { Since } from "../../parts/age.tsx";
import { usePageStyle } from "../../parts/page-style.ts";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import style from "../../style/locks.css" with { type: "text" };
import { text } from "./text.ts";

const foldedMax = 4;

/** Each links to its session, which can be destroyed there. */
export function Parties({
  parties,
  isQueue = false,
}: {
  readonly parties: ListedLock["Holders"];
  readonly isQueue?: boolean;
}): JSX.Element {
  usePageStyle(style);
  const words = useText(text);
  const { router } = useUi();
  const [isOpen, setOpen] = useState(false);
  if (parties.length === 0) return <span class="quiet">{words.nobody}</span>;

  const shown = isOpen ? parties : parties.slice(0, foldedMax);
  return (
    <div>
      <ol class={isQueue ? "parties is-queue" : "parties"}>
        {shown.map(({ Session, Name, Node, Mode, Limit, Index, Since: sinceMs, LockDelay }) => (
          <li key={`${Session} ${Index}`}>
            {LockDelay === "" ? (
              <a href={router.href({ page: "sessions" }, { q: Session })} title={Session}>
                {Name || Session.slice(0, 8)}
              </a>
            ) : (
              <StatusBadge state="warning" label={words.delayed(LockDelay)} />
            )}{" "}
            {Mode === "shared" && Limit === 0 ? <span class="tag">{words.shared}</span> : null}
            <span class="quiet">{Node}</span> <Since at={sinceMs} />
          </li>
        ))}
      </ol>
      {shown.length < parties.length ? (
        <button type="button" class="quiet-button" onClick={() => setOpen(true)}>
          {words.more(parties.length - foldedMax)}
        </button>
      ) : null}
    </div>
  );
}
