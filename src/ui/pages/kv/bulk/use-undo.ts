/** Undo of a deletion. It writes back the values that the tab has read, so it needs no history. A purge ends it. */
import type { KvPair } from "../../../../client/kv/kv.ts";
import { planRestore, type PlannedStep } from "../../../model/kv/plans.ts";
import type { Notice } from "../../../parts/notices.ts";
import { useText, useUi, type Ui } from "../../../parts/ui.ts";
import { renderCount } from "../../../text/language.ts";
import { keyBatch, type StepOutcome } from "../../../writers/keys-batch.ts";
import { useWrite } from "../../../writes/use-write.ts";
import { reasonOf, stepsWith } from "./batch.tsx";
import { PurgedKeys } from "./purged-keys.ts";
import { text } from "./text.ts";

/** Maximum number of keys named for each reason. */
const namesMax = 12;

const purgePollMs = 1_000;

type Offer = NonNullable<Notice["act"]>;

/** Removes the toast with `offer` once all its keys are purged. Ends with that toast. */
async function followPurges({ live, notices }: Ui, offer: Offer, purged: PurgedKeys): Promise<void> {
  const findToast = (): Notice | undefined => notices.shown.peek().find(({ act }) => act === offer);
  do {
    await new Promise((resolve) => setTimeout(resolve, purgePollMs));
    if (findToast() === undefined) return;
    await purged.refresh(live.agent);
  } while (!purged.isTotal);
  notices.dismiss(findToast()?.id ?? 0);
}

/**
 * Returns a function that builds the toast's button. The report of an incomplete undo stays until it is dismissed.
 * A deletion that did not just happen passes the `readHistoryIndex` of its start.
 */
export function useUndo(): (pairs: readonly KvPair[], startIndex?: number) => Promise<Offer | undefined> {
  const words = useText(text);
  const ui = useUi();
  const { live, notices, language } = ui;
  const runner = useWrite({ errors: "toast" });
  const number = (count: number): string => renderCount(count, language.value);

  const nameKeys = (steps: readonly PlannedStep[]): string => {
    const names = steps
      .slice(0, namesMax)
      .map(([{ key }]) => key)
      .join(", ");
    return steps.length > namesMax ? `${names} ${words.andMore(number(steps.length - namesMax))}` : names;
  };

  return async (pairs, startIndex) => {
    const purged = new PurgedKeys(
      pairs.map(({ Key }) => Key),
      startIndex,
    );
    const steps = planRestore(pairs);
    const outcomes = new Map<PlannedStep, StepOutcome>();
    const offerRestore = (): Offer | undefined => {
      if (purged.isTotal) return undefined;
      const offer = { label: words.restore, run: (): void => void restore() };
      void followPurges(ui, offer, purged);
      return offer;
    };

    let failures: readonly Notice[] = [];

    const restore = async (): Promise<void> => {
      // The failure of an earlier attempt no longer holds.
      for (const { id } of failures) notices.dismiss(id);
      const earlier = notices.shown.peek();
      await purged.refresh(live.agent);
      for (const step of steps) {
        if (purged.has(step[0].key) && outcomes.get(step)?.kind !== "done") {
          outcomes.set(step, { kind: "purged" });
        }
      }
      const isOver = await runner.run((perform) => perform(keyBatch, { steps }, { outcomes }));
      failures = notices.shown.peek().filter((notice) => notice.isError && !earlier.includes(notice));

      const report = words.manyRestored(number(stepsWith(outcomes, "done").length), number(steps.length));
      const missing = steps.filter((step) => outcomes.get(step)?.kind !== "done");
      if (missing.length === 0) {
        return notices.notify(steps.length === 1 ? words.restored(nameKeys(steps)) : report);
      }

      const byReason = Map.groupBy(missing, (step) => {
        const outcome = outcomes.get(step);
        return outcome === undefined ? words.notSent : reasonOf(outcome, words);
      });
      const lines = [...byReason].slice(0, namesMax).map(([reason, some]) => `${reason}: ${nameKeys(some)}`);
      const mayRepeat = !isOver || stepsWith(outcomes, "refused").length > 0;
      notices.fail([report, ...lines].join("\n"), mayRepeat ? offerRestore() : undefined);
    };

    await purged.refresh(live.agent);
    return offerRestore();
  };
}
