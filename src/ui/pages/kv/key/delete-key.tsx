/** Confirmation for deleting one key. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { kvDelete, type KvPair } from "../../../../client/kv/kv.ts";
import { ConfirmDialog } from "../../../parts/confirm.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { text } from "./text.ts";

/** Uses check-and-set, so a key modified since the dialog opened is not deleted. */
export function DeleteKey({
  pair,
  disabledReason,
}: {
  readonly pair: KvPair;
  /** Reason why deleting is disabled, if any. */
  readonly disabledReason: string | undefined;
}): JSX.Element {
  const words = useText(text);
  const { live, notices } = useUi();
  const [requested, setConfirming] = useState<KvPair>();

  const remove = async ({ Key: key, ModifyIndex }: KvPair): Promise<void> => {
    const isGone = await kvDelete(live.agent, { kind: "cas", key, modifyIndex: BigInt(ModifyIndex) });
    if (isGone) notices.notify(words.deleted(key));
    else notices.fail(words.changedBeforeDelete);
  };

  return (
    <>
      <button
        type="button"
        class="danger"
        disabled={disabledReason !== undefined}
        title={disabledReason}
        onClick={() => setConfirming(pair)}
      >
        {words.delete}…
      </button>
      {requested === undefined ? null : (
        <ConfirmDialog
          title={words.deleteKey}
          act={words.delete}
          isDangerous
          onAct={() => remove(requested)}
          onClose={() => setConfirming(undefined)}
        >
          <p class="mono">{requested.Key}</p>
          <p class="quiet">{words.deleteWhy}</p>
          {requested.Session === "" ? null : <p class="banner">{words.deleteLocked}</p>}
        </ConfirmDialog>
      )}
    </>
  );
}
