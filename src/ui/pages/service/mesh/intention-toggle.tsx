/** Shows if a connection is allowed. The mark is also the button that changes it. */
import type { JSX } from "preact";
import type { Neighbour } from "../../../../client/mesh/rows.ts";
import { intentionId, type Endpoints } from "../../../model/mesh/intentions.ts";
import { ActionBadge } from "../../../parts/action-badge.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { lazy } from "../../../parts/lazy.ts";
import { text } from "./topology-text.ts";

const ToggleDialog = lazy(async () => (await import("./toggle-dialog.tsx")).ToggleDialog);

export function IntentionToggle({
  ends,
  intention,
  disabledReason,
}: {
  readonly ends: Endpoints;
  readonly intention: Neighbour["Intention"];
  /** Reason why the token cannot change the intention. */
  readonly disabledReason: string | undefined;
}): JSX.Element {
  const words = useText(text);
  const { dialogs, router } = useUi();
  const { Allowed, HasPermissions, HasExact } = intention;

  const href = router.href({ page: "intention", id: intentionId(ends) });
  const health = <ActionBadge outcome={HasPermissions ? "requests" : Allowed ? "allow" : "deny"} />;
  if (HasPermissions) {
    return <div class="neighbour-action">{HasExact ? <a href={href}>{health}</a> : health}</div>;
  }

  return (
    <div class="neighbour-action">
      <button
        type="button"
        disabled={disabledReason !== undefined}
        title={disabledReason ?? (Allowed ? words.deny : words.allow)}
        aria-haspopup="dialog"
        onClick={() => dialogs.open(<ToggleDialog ends={ends} seen={intention} />)}
      >
        {health}
      </button>
    </div>
  );
}
