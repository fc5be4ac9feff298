/** Bulk delete dialog. */
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { kvChange, type KvStep } from "../../../../client/kv/changes.ts";
import type { AgentApi } from "../../../data/live.ts";
import { planDelete, planRestore } from "../../../model/kv/plans.ts";
import { useProblemText } from "../../../parts/loaded.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { renderCount } from "../../../text/language.ts";
import { Batch } from "./batch.tsx";
import { Extent, useGathered } from "./gather.tsx";
import { text } from "./text.ts";

/** Deletes the keys after confirmation, and offers to write them back for ten seconds. */
export function DeleteDialog({
  paths,
  onClose,
}: {
  readonly paths: readonly string[];
  readonly onClose: () => void;
}): JSX.Element {
  const words = useText(text);
  const { live, notices, language } = useUi();
  const problemText = useProblemText();
  const { found, error } = useGathered(paths);
  const pairs = useMemo(() => found?.map(({ pair }) => pair), [found]);
  const steps = useMemo(() => pairs && planDelete(pairs), [pairs]);

  const restore = async (done: readonly KvStep[]): Promise<void> => {
    const gone = new Set(done.map(([{ key }]) => key));
    const wanted = planRestore(
      (pairs ?? []).filter(({ Key }) => gone.has(Key)),
      Date.now(),
    );
    const backCount = await changeAll(live.agent, wanted);
    const number = (count: number): string => renderCount(count, language.value);
    notices.notify(words.manyRestored(number(backCount), number(wanted.length)));
  };

  return (
    <Batch
      title={words.deleteMany}
      act={words.delete}
      isDangerous
      steps={steps}
      onClose={onClose}
      onDone={(done) =>
        notices.notify(words.manyDeleted(renderCount(done.length, language.value), done.length), {
          label: words.restore,
          run: () => void restore(done).catch((thrown: unknown) => notices.fail(problemText(thrown))),
        })
      }
    >
      <Extent found={found} error={error} />
      <p class="quiet destination">{words.deleteWhy}</p>
    </Batch>
  );
}

/** Executes steps without a dialog. Returns the number that succeeded. */
async function changeAll(agent: AgentApi, steps: readonly KvStep[]): Promise<number> {
  let doneCount = 0;
  for await (const part of kvChange(agent, steps)) {
    doneCount += part.filter(({ refusal }) => refusal === undefined).length;
  }
  return doneCount;
}
