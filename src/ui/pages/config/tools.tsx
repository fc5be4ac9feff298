/** Edit and delete buttons of a config entry. */
import type { JSX } from "preact";
import { useRef } from "preact/hooks";
import { ClientUseError } from "../../../client/http/errors.ts";
import { numberField, type JsonRecord } from "../../../client/json/shape.ts";
import { deleteEntry, type EntryKey } from "../../../client/mesh/config-entries.ts";
import { writePermission } from "../../model/mesh/entry-text.ts";
import { DeleteButton } from "../../parts/rows/delete-button.tsx";
import { useDisabledReason } from "../../parts/rows/use-disabled-reason.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { text } from "./text.ts";

export function EntryTools({
  entryKey,
  entry,
}: {
  readonly entryKey: EntryKey;
  readonly entry: JsonRecord;
}): JSX.Element {
  const words = useText(text);
  const { router, live } = useUi();
  const right = writePermission(entryKey);
  const disabledReason = useDisabledReason(right);

  // The version that the user saw when the dialog opened.
  const seen = useRef(entry);
  const remove = async (): Promise<void> => {
    const isDeleted = await deleteEntry(live.agent, entryKey, numberField(seen.current, "ModifyIndex"));
    if (!isDeleted) throw new ClientUseError(words.changedMeanwhile);
  };

  return (
    <>
      <button
        type="button"
        data-keys="e"
        disabled={disabledReason !== undefined}
        title={disabledReason}
        onClick={() => router.go({ page: "configEntry", ...entryKey }, { edit: "1" })}
      >
        {words.edit}
      </button>
      <DeleteButton
        name={`${entryKey.kind}/${entryKey.name}`}
        permission={right}
        onAsk={() => (seen.current = entry)}
        remove={remove}
        next={{ page: "config" }}
      >
        {words.deleteWhy}
      </DeleteButton>
    </>
  );
}
