/** Starts and ends the maintenance of an instance of the serving agent. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { InstanceRow } from "../../model/health/instances.ts";
import { managedMetaOf } from "../../model/health/removal.ts";
import { ManagedWarning } from "../../parts/external-source.tsx";
import { LastInstanceWarning } from "../../parts/health/last-instance.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { instanceMaintenance } from "../../writers/instances.ts";
import { useWrite, type Perform } from "../../writes/use-write.ts";
import { WriteButton } from "../../writes/write-button.tsx";
import { WriteDialog } from "../../writes/write-dialog.tsx";
import { text } from "./maintenance-text.ts";

export function MaintenanceButton({
  row,
  isOn,
}: {
  readonly row: InstanceRow;
  readonly isOn: boolean;
}): JSX.Element {
  const words = useText(text);
  const { dialogs, notices } = useUi();
  const { run } = useWrite({ errors: "toast" });

  const resume = async (perform: Perform): Promise<void> => {
    await perform(instanceMaintenance, row.instance, { enable: false });
    notices.notify(words.resumed(row.id));
  };

  return (
    <WriteButton
      data-keys="m"
      onClick={() => (isOn ? void run(resume) : dialogs.open(<MaintenanceDialog row={row} />))}
    >
      {isOn ? words.resume : words.maintain}
    </WriteButton>
  );
}

function MaintenanceDialog({ row }: { readonly row: InstanceRow }): JSX.Element {
  const words = useText(text);
  const [reason, setReason] = useState("");

  return (
    <WriteDialog
      writer={instanceMaintenance}
      targets={[row.instance]}
      input={{ enable: true, reason }}
      title={words.maintainTitle(row.id)}
      act={words.maintainNow}
      success={() => words.maintained(row.id)}
    >
      <p>{words.maintainWhat}</p>
      <LastInstanceWarning service={row.instance.Service.Service} leaving={[row]} staysRegistered />
      <ManagedWarning meta={managedMetaOf([row])} />
      <label class="field">
        {words.reason}
        <input value={reason} onInput={(event) => setReason(event.currentTarget.value)} />
      </label>
    </WriteDialog>
  );
}
