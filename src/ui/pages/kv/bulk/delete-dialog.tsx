/** Bulk delete dialog. */
import type { JSX } from "preact";
import { useMemo, useRef, useState } from "preact/hooks";
import { problemOf } from "../../../../client/http/problem.ts";
import { supportsBatches } from "../../../../client/kv/batch.ts";
import type { AgentApi } from "../../../data/live.ts";
import { planDelete, type PlannedStep } from "../../../model/kv/plans.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { renderCount } from "../../../text/language.ts";
import { partStepsMax } from "../../../writers/keys-batch.ts";
import { NoCopy, readCopyRisk, type CopyRisk } from "../history/no-copy.tsx";
import { usePlan } from "../use-plan.ts";
import { Batch } from "./batch.tsx";
import { Extent, gather, type GatheredKeys } from "./gather.tsx";
import { readHistoryIndex } from "./purged-keys.ts";
import { text } from "./text.ts";
import { useUndo } from "./use-undo.ts";

interface DeletionPlan extends GatheredKeys {
  readonly isAtomic: boolean;
  readonly risk: CopyRisk;
}

async function planDeletion(agent: AgentApi, paths: readonly string[]): Promise<DeletionPlan> {
  const gathered = await gather(agent, paths);
  const pairs = gathered.found.map(({ pair }) => pair);
  const [isAtomic, risk] = await Promise.all([
    pairs.length > partStepsMax(false) && mayUseBatch(agent),
    readCopyRisk(agent, pairs),
  ]);
  return { ...gathered, isAtomic, risk };
}

async function mayUseBatch(agent: AgentApi): Promise<boolean> {
  try {
    return await supportsBatches(agent);
  } catch (error) {
    // A proxy or `block_endpoints` may refuse the route, with any status.
    if (problemOf(error) !== undefined) return false;
    throw error;
  }
}

/** Deletes the keys after confirmation, and offers to write them back for ten seconds. */
export function DeleteDialog({ paths }: { readonly paths: readonly string[] }): JSX.Element {
  const words = useText(text);
  const { live, notices, language } = useUi();
  const undo = useUndo();
  const gathered = usePlan(paths, planDeletion);
  const [isTooLarge, setIsTooLarge] = useState(false);
  const isAtomic = gathered.value?.isAtomic === true && !isTooLarge;
  const pairs = gathered.value?.found.map(({ pair }) => pair);
  const steps = useMemo(() => pairs && planDelete(pairs), [gathered.value]);
  const number = (count: number): string => renderCount(count, language.value);
  const partCount = Math.ceil((pairs?.length ?? 0) / partStepsMax(isAtomic));

  // The report may stay open for long, and a purge in that time counts.
  const startIndex = useRef<Promise<number | undefined>>(undefined);
  const noteStart = (): void => {
    startIndex.current ??= readHistoryIndex(live.agent, pairs?.[0]?.Key ?? "");
  };

  // Restoring skips a key that an unknown outcome has left in place.
  const offerUndo = async (done: readonly PlannedStep[], unknown: readonly PlannedStep[]): Promise<void> => {
    const deleted = new Set([...done, ...unknown].map(([{ key }]) => key));
    const report =
      unknown.length === 0
        ? words.manyDeleted(number(done.length), done.length)
        : words.mayBeDeleted(deleted.size);
    const restorable = (pairs ?? []).filter(({ Key }) => deleted.has(Key));
    notices.notify(report, await undo(restorable, await startIndex.current));
  };

  return (
    <Batch
      title={words.deleteMany}
      act={words.delete}
      isDangerous
      batches={steps && [{ steps, isAtomic }]}
      onStart={noteStart}
      onTooLarge={() => setIsTooLarge(true)}
      onDone={(done, unknown) => void offerUndo(done, unknown)}
    >
      <Extent {...gathered} />
      <p class="quiet destination">{words.deleteWhy}</p>
      {partCount > 1 ? <p class="page-alert">{words.inParts(number(partCount))}</p> : null}
      <NoCopy risk={gathered.value?.risk} />
    </Batch>
  );
}
