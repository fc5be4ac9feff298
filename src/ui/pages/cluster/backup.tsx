/** Time of the last verified backup, and the download of a snapshot. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { snapshotSave } from "../../../client/operator/snapshot.ts";
import { gauges } from "../../data/sources/safeguards.ts";
import { backupOf } from "../../model/cluster/safeguards.ts";
import { Age } from "../../parts/age.tsx";
import { ConfirmDialog } from "../../parts/confirm.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { saveFile } from "../../parts/save-file.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { renderMoment, renderSpan } from "../../text/age.ts";
import { Stat } from "./cards.tsx";
import { text } from "./text.ts";

export function BackupCard(): JSX.Element {
  const words = useText(text);
  const language = useUi().language.value;
  const live = useLive(gauges);
  const [isOpen, setOpen] = useState(false);
  const isDenied = live.freshness.value.problem?.kind === "denied";
  const backup = live.value.value === undefined || isDenied ? undefined : backupOf(live.value.value);
  const action = (
    <>
      <button type="button" onClick={() => setOpen(true)}>
        {words.download}
      </button>
      {isOpen ? <Download onClose={() => setOpen(false)} /> : null}
    </>
  );
  const card = { title: words.backup, action };
  if (backup === undefined || backup.kind === "unknown") {
    return (
      <Stat {...card} value="–" health="unknown">
        {isDenied ? words.needsAgentRead : backup === undefined ? words.loading : words.backupUnknown}
      </Stat>
    );
  }
  if (backup.kind === "never") {
    return (
      <Stat {...card} value={words.none} health="warning">
        {words.neverBackedUp}
      </Stat>
    );
  }
  const moment = renderMoment(backup.atMs, { nowMs: Date.now(), language });
  return (
    <Stat
      {...card}
      value={<Age at={backup.atMs} />}
      health={backup.kind === "overdue" ? "critical" : "passing"}
    >
      {words[backup.kind](moment, renderSpan(backup.maxAgeMs, language))}
    </Stat>
  );
}

function Download({ onClose }: { readonly onClose: () => void }): JSX.Element {
  const words = useText(text);
  const { live, router } = useUi();
  const stale = live.connection.value.isStale;
  const download = async (): Promise<void> => {
    const { index, archive } = await snapshotSave(live.agent, { stale });
    const parts: BlobPart[] = [];
    for await (const chunk of archive) parts.push(chunk.slice());
    saveFile(`${router.address.value.datacenter}-${index}.snap`, parts);
  };
  return (
    <ConfirmDialog title={words.downloadTitle} act={words.downloadAct} onAct={download} onClose={onClose}>
      <p>{words.downloadWhy}</p>
      {stale ? <p class="page-alert">{words.downloadStale}</p> : null}
    </ConfirmDialog>
  );
}
