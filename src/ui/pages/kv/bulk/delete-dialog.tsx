/** Bulk delete dialog. */
import type { JSX } from "preact";
import { planDelete, planRestore, type PlannedStep } from "../../../model/kv/plans.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { renderCount } from "../../../text/language.ts";
import { keyBatch, type StepOutcome } from "../../../writers/keys-batch.ts";
import { useWrite } from "../../../writes/use-write.ts";
import { NoCopy } from "../history/no-copy.tsx";
import { usePlan } from "../use-plan.ts";
import { Batch, doneSteps } from "./batch.tsx";
import { Extent, gather } from "./gather.tsx";
import { text } from "./text.ts";

/** Deletes the keys after confirmation, and offers to write them back for ten seconds. */
export function DeleteDialog({ paths }: { readonly paths: readonly string[] }): JSX.Element {
  const words = useText(text);
  const { notices, language } = useUi();
  const undo = useWrite({ errors: "toast" });
  const gathered = usePlan(paths, gather);
  const pairs = gathered.value?.found.map(({ pair }) => pair);
  const number = (count: number): string => renderCount(count, language.value);

  const offerUndo = (done: readonly PlannedStep[]): void => {
    const deleted = new Set(done.map(([{ key }]) => key));
    const steps = planRestore((pairs ?? []).filter(({ Key }) => deleted.has(Key)));
    const outcomes = new Map<PlannedStep, StepOutcome>();
    const offer = { label: words.restore, run: (): void => void restore() };

    const restore = async (): Promise<void> => {
      const isOver = await undo.run((perform) => perform(keyBatch, { steps }, { outcomes }));
      const report = words.manyRestored(number(doneSteps(outcomes).length), number(steps.length));
      notices.notify(report, isOver ? undefined : offer);
    };

    notices.notify(words.manyDeleted(number(done.length), done.length), offer);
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
