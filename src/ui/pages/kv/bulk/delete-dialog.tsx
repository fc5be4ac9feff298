/** Bulk delete dialog. */
import type { JSX } from "preact";
import { planDelete, type PlannedStep } from "../../../model/kv/plans.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { renderCount } from "../../../text/language.ts";
import { NoCopy } from "../history/no-copy.tsx";
import { usePlan } from "../use-plan.ts";
import { Batch } from "./batch.tsx";
import { Extent, gather } from "./gather.tsx";
import { text } from "./text.ts";
import { useUndo } from "./use-undo.ts";

/** Deletes the keys after confirmation, and offers to write them back for ten seconds. */
export function DeleteDialog({ paths }: { readonly paths: readonly string[] }): JSX.Element {
  const words = useText(text);
  const { notices, language } = useUi();
  const undo = useUndo();
  const gathered = usePlan(paths, gather);
  const pairs = gathered.value?.found.map(({ pair }) => pair);
  const number = (count: number): string => renderCount(count, language.value);

  // Restoring skips a key that an unknown outcome has left in place.
  const offerUndo = (done: readonly PlannedStep[], unknown: readonly PlannedStep[]): void => {
    const deleted = new Set([...done, ...unknown].map(([{ key }]) => key));
    const report =
      unknown.length === 0
        ? words.manyDeleted(number(done.length), done.length)
        : words.mayBeDeleted(deleted.size);
    notices.notify(report, undo((pairs ?? []).filter(({ Key }) => deleted.has(Key))));
  };

  return (
    <Batch
      title={words.deleteMany}
      act={words.delete}
      isDangerous
      batches={pairs && [{ steps: planDelete(pairs) }]}
      onDone={offerUndo}
    >
      <Extent {...gathered} />
      <p class="quiet destination">{words.deleteWhy}</p>
      <NoCopy keys={pairs?.map(({ Key }) => Key) ?? []} />
    </Batch>
  );
}
