/** Time of the last verified backup, and the download of a snapshot. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { snapshotSave } from "../../../client/operator/snapshot.ts";
import { millisecondNs, parseDuration } from "../../../lib/duration.ts";
import { lastBackup } from "../../data/sources/safeguards.ts";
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
  const { language, nowMs } = useUi();
  const live = useLive(lastBackup);
  const [isOpen, setOpen] = useState(false);
  const problem = live.freshness.value.problem?.kind;
  const backup = problem === "denied" ? undefined : live.value.value;

  const action = (
    <>
      <button type="button" onClick={() => setOpen(true)}>
        {words.download}
      </button>
      {isOpen ? <Download onClose={() => setOpen(false)} /> : null}
    </>
  );
  const card = { title: words.backup, action };

  if (backup === undefined) {
    return (
      <Stat {...card} value="–" health="unknown">
        {problem === "denied"
          ? words.needsOperatorRead
          : problem === undefined
            ? words.loading
            : words.backupUnknown}
      </Stat>
    );
  }

  const { VerifiedAt: atMs, MaxAge } = backup;
  if (atMs === undefined) {
    return (
      <Stat {...card} value={words.none} health="warning">
        {words.neverBackedUp}
      </Stat>
    );
  }

  const maxAgeMs = (parseDuration(MaxAge) ?? 0) / millisecondNs;
  const isOverdue = nowMs.value - atMs > maxAgeMs;
  return (
    <Stat {...card} value={<Age at={atMs} />} health={isOverdue ? "critical" : "passing"}>
      {isOverdue
        ? words.overdue(renderSpan(maxAgeMs, language.value))
        : words.verified(renderMoment(atMs, { nowMs: nowMs.value, language: language.value }))}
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
