/** Confirmation for deleting one key. */
import type { JSX } from "preact";
import type { KvPair } from "../../../../client/kv/kv.ts";
import { useText } from "../../../parts/ui.ts";
import { keyDeletion } from "../../../writers/keys.ts";
import { WriteDialog } from "../../../writes/write-dialog.tsx";
import { useUndo } from "../bulk/use-undo.ts";
import { NoCopy } from "../history/no-copy.tsx";
import { text } from "./text.ts";

export function DeleteKeyDialog({ pair }: { readonly pair: KvPair }): JSX.Element {
  const words = useText(text);
  const undo = useUndo();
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
      <NoCopy keys={[pair.Key]} />
      {pair.Session === "" ? null : <p class="banner">{words.deleteLocked}</p>}
    </WriteDialog>
  );
}
