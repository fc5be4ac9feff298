/** Edit and delete buttons of a config entry. */
import type { JSX } from "preact";
import { type JsonRecord, toRecord } from "../../../client/json/shape.ts";
import type { EntryKey } from "../../../client/mesh/config-entries.ts";
import { writePermission } from "../../model/mesh/entry-text.ts";
import { DeleteButton } from "../../writes/delete-button.tsx";
import { useDisabledReason } from "../../parts/rows/use-disabled-reason.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { text } from "./text.ts";
import { deletionOf } from "../../writes/resource.ts";
import { configEntry } from "../../writers/config-entries.ts";
import { ManagedWarning } from "../../parts/external-source.tsx";

export function EntryTools({
  entryKey,
  entry,
}: {
  readonly entryKey: EntryKey;
  readonly entry: JsonRecord;
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const right = writePermission(entryKey);
  const disabledReason = useDisabledReason(right);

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
        writer={deletionOf(configEntry)}
        target={entry}
        permission={right}
        next={{ page: "config" }}
      >
        <p>{words.deleteWhy}</p>
        {entryKey.kind === "service-intentions" ? <p class="page-alert">{words.deleteWidens}</p> : null}
        <ManagedWarning meta={toRecord(entry["Meta"])} />
      </DeleteButton>
    </>
  );
}
