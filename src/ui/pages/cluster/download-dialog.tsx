/** Confirms the download of a snapshot, which holds all secrets. */
import type { JSX } from "preact";
import { snapshotSave } from "../../../client/operator/snapshot.ts";
import { saveFile } from "../../parts/save-file.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { Dialog } from "../../writes/dialog.tsx";
import { useWrite } from "../../writes/use-write.ts";
import { text } from "./text.ts";

export function DownloadDialog(): JSX.Element {
  const words = useText(text);
  const { live, router } = useUi();
  const runner = useWrite();
  const { datacenter } = router.address.value;
  const stale = live.connection.value.isStale;

  const download = async (): Promise<void> => {
    const { index, archive } = await snapshotSave(live.agent, { stale });
    const parts: BlobPart[] = [];
    for await (const chunk of archive) parts.push(chunk.slice());
    saveFile(`${datacenter}-${index}.snap`, parts);
  };

  return (
    <Dialog
      title={words.downloadTitle}
      act={words.downloadAct}
      identities={[{ name: datacenter, reach: "datacenter", namespace: null }]}
      state={runner}
      onAct={() => runner.run(download)}
    >
      <p>{words.downloadWhy}</p>
      {stale ? <p class="page-alert">{words.downloadStale}</p> : null}
    </Dialog>
  );
}
