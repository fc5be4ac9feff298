/** Confirmation for deleting one key. */
import type { JSX } from "preact";
import type { KvPair } from "../../../../client/kv/kv.ts";
import { useText } from "../../../parts/ui.ts";
import { messages } from "../../../text/language.ts";
import { keyDeletion } from "../../../writers/keys.ts";
import { WriteDialog } from "../../../writes/write-dialog.tsx";
import { useUndo } from "../bulk/use-undo.ts";
import { NoCopy, readCopyRisk } from "../history/no-copy.tsx";
import { usePlan } from "../use-plan.ts";

const text = messages({
  en: {
    delete: "Delete",
    deleted: (key: string) => `Deleted ${key}.`,
    deleteKey: "Delete this key?",
    deleteWhy: "Applications that watch it see the deletion at once.",
    deleteLocked: "A session holds a lock on this key.",
  },
  zh: {
    delete: "删除",
    deleted: (key: string) => `${key} 已删除。`,
    deleteKey: "删除此键？",
    deleteWhy: "监听此键的应用会立即看到删除。",
    deleteLocked: "此键正被会话锁定。",
  },
});

export function DeleteKeyDialog({ pair }: { readonly pair: KvPair }): JSX.Element {
  const words = useText(text);
  const undo = useUndo();
  const { value: risk } = usePlan(pair, (agent) => readCopyRisk(agent, [pair]));
  return (
    <WriteDialog
      writer={keyDeletion}
      targets={[pair]}
      input={undefined}
      title={words.deleteKey}
      act={words.delete}
      isDangerous
      success={() => words.deleted(pair.Key)}
      undo={([deleted = pair]) => undo([deleted])}
    >
      <p class="mono">{pair.Key}</p>
      <p class="quiet">{words.deleteWhy}</p>
      <NoCopy risk={risk} />
      {pair.Session === "" ? null : <p class="banner">{words.deleteLocked}</p>}
    </WriteDialog>
  );
}
