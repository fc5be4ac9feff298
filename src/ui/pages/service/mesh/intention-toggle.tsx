/** Shows if a connection is allowed. The mark is also the button that changes it. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Neighbour } from "../../../../client/mesh/rows.ts";
import { intentionId, renderEndpoints, type Endpoints } from "../../../model/mesh/intentions.ts";
import { ConfirmDialog } from "../../../parts/confirm.tsx";
import { ActionBadge } from "../../../parts/action-badge.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { findIntention, writeIntention } from "../../intentions/write.ts";
import { text } from "./topology-text.ts";

export function IntentionToggle({
  ends,
  intention: { Allowed, HasPermissions, HasExact },
  disabledReason,
}: {
  readonly ends: Endpoints;
  readonly intention: Neighbour["Intention"];
  /** Reason why the token cannot change the intention. */
  readonly disabledReason: string | undefined;
}): JSX.Element {
  const words = useText(text);
  const { live, notices, router } = useUi();
  const { source, destination } = ends;
  const [isPending, setPending] = useState(false);

  const act = Allowed ? "deny" : "allow";
  const write = async (): Promise<void> => {
    const existing = await findIntention(live.agent, ends);
    await writeIntention(live.agent, ends, { ...existing?.raw, Action: act });
    notices.notify(words.written(renderEndpoints(ends)));
  };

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
        title={disabledReason ?? words[act]}
        aria-haspopup="dialog"
        onClick={() => setPending(true)}
      >
        {health}
      </button>
      {isPending ? (
        <ConfirmDialog
          title={words[`${act}Title`](source, destination)}
          act={words[`${act}Act`]}
          isDangerous={act === "deny"}
          onAct={write}
          onClose={() => setPending(false)}
        >
          <p>{words[`${act}Why`]}</p>
          {HasExact ? (
            <p>
              <a href={href}>{words.change}</a>
            </p>
          ) : null}
        </ConfirmDialog>
      ) : null}
    </div>
  );
}
