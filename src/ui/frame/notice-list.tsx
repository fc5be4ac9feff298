import type { JSX } from "preact";
import { lazy } from "../parts/lazy.ts";
import { MissingRule } from "../parts/missing-rule.tsx";
import { usePageStyle } from "../parts/page-style.ts";
import style from "../style/notices.css" with { type: "text" };
import { useUi } from "../parts/ui.ts";
import { cleanServerMessage } from "../text/server-message.ts";

const PurgedDrafts = lazy(async () => (await import("../pages/kv/edit/purged-drafts.ts")).PurgedDrafts);

/** Renders the toasts and the live region for screen readers. */
export function NoticeList(): JSX.Element {
  usePageStyle(style);
  const { drafts, notices } = useUi();
  return (
    <>
      {drafts.storedNames.value.length > 0 ? <PurgedDrafts /> : null}
      <div class="notices" role="status">
        {notices.shown.value.map(({ id, text: message, isError, act }) => (
          <div key={id} class={isError ? "notice is-error" : "notice"}>
            <div>
              <span>{isError ? cleanServerMessage(message) : message}</span>
              {isError ? <MissingRule text={message} /> : null}
            </div>
            {act === undefined ? null : (
              <button
                type="button"
                onClick={() => {
                  notices.dismiss(id);
                  act.run();
                }}
              >
                {act.label}
              </button>
            )}
            <button type="button" class="quiet-button" aria-label="×" onClick={() => notices.dismiss(id)}>
              ×
            </button>
          </div>
        ))}
      </div>
      <div class="sr-only" aria-live="polite">
        {notices.announced.value}
      </div>
    </>
  );
}
