/** Dialog for bulk KV operations: preview, progress, cancellation and report. */
import type { ComponentChildren, JSX, Ref } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { StatusError } from "../../../../client/http/errors.ts";
import type { PlannedStep } from "../../../model/kv/plans.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { renderCount, type Language } from "../../../text/language.ts";
import { abbreviate } from "../../../text/abbreviate.ts";
import { keyBatch, type KeyBatch, type StepOutcome } from "../../../writers/keys-batch.ts";
import { Dialog } from "../../../writes/dialog.tsx";
import { useWrite, type Perform, type WriteRunner } from "../../../writes/use-write.ts";
import { text } from "./text.ts";

export interface BatchProps {
  readonly title: string;
  /** Label of the confirm button. */
  readonly act: string;
  readonly isDangerous?: boolean;
  /** Steps by namespace, fixed by the first attempt; `undefined` while the keys are being counted. */
  readonly batches: readonly KeyBatch[] | undefined;
  /** True if the preview has a choice or a warning that the user must see before starting. */
  readonly needsReview?: boolean;
  /** Called at the start of each attempt. */
  readonly onStart?: () => void;
  /** Called if an atomic batch is refused for its size. The dialog returns to the preview. Keep the same steps. */
  readonly onTooLarge?: () => void;
  /** Called after the dialog closes if any step succeeded or may have, even if the run was stopped. */
  readonly onDone: (done: readonly PlannedStep[], unknown: readonly PlannedStep[]) => void;
  /** Preview and options. */
  readonly children: ComponentChildren;
}

export function Batch(props: BatchProps): JSX.Element {
  const { title, isDangerous = false, act, children } = props;
  const words = useText(text);
  const { runner, started, outcomes, start } = useRun(props);
  const batches = started ?? props.batches;
  const count = countSteps(batches ?? []);
  const { form, submit } = useSubmit(props);

  const mayRepeat = [...outcomes.values()].some(({ kind }) => kind === "refused" || kind === "unknown");
  const identities = (batches?.length ? batches : [{ steps: [] }]).map((batch) => keyBatch.identify(batch));
  return (
    <Dialog
      class="batch"
      title={title}
      act={batches === undefined ? words.counting : act}
      cancel={started && (runner.isBusy ? words.stop : words.close)}
      isDangerous={isDangerous}
      isPossible={outcomes.size < count || mayRepeat}
      identities={identities}
      state={runner}
      onAct={start}
    >
      {started === undefined ? (
        <form ref={form} onSubmit={submit}>
          {children}
        </form>
      ) : (
        <Report outcomes={[...outcomes]} count={count} />
      )}
    </Dialog>
  );
}

export function countSteps(batches: readonly KeyBatch[]): number {
  return batches.reduce((sum, { steps }) => sum + steps.length, 0);
}

/** Makes Enter press the confirm button. Enter right after typing precedes the plan, so it waits for that. */
function useSubmit({ batches, needsReview }: BatchProps): {
  readonly form: Ref<HTMLFormElement>;
  readonly submit: (event: Event) => void;
} {
  const form = useRef<HTMLFormElement>(null);
  const isWaiting = useRef(false);
  const press = (): void =>
    form.current?.closest("dialog")?.querySelector<HTMLElement>(".buttons .main")?.click();

  useEffect(() => {
    if (batches === undefined || !isWaiting.current) return;
    isWaiting.current = false;
    if (needsReview !== true) press();
  });

  const submit = (event: Event): void => {
    event.preventDefault();
    isWaiting.current = batches === undefined;
    press();
    // Further typing withdraws the request.
    form.current?.addEventListener("input", () => void (isWaiting.current = false), { once: true });
  };
  return { form, submit };
}

type Outcomes = ReadonlyMap<PlannedStep, StepOutcome>;

export function stepsWith(outcomes: Outcomes, wanted: StepOutcome["kind"]): readonly PlannedStep[] {
  return [...outcomes].filter(([, { kind }]) => kind === wanted).map(([step]) => step);
}

export function reasonOf(outcome: StepOutcome, words: (typeof text)[Language]): string {
  if (outcome.kind === "done") return "";
  return outcome.kind === "refused" ? outcome.reason : words[`skipped_${outcome.kind}`];
}

interface Run {
  readonly runner: WriteRunner;
  readonly started: readonly KeyBatch[] | undefined;
  readonly outcomes: Outcomes;
  /** Starts or resumes. Resolves to true if every step succeeded, so that no report is needed. */
  readonly start: () => Promise<boolean>;
}

function useRun({ batches = [], onStart, onTooLarge, onDone }: BatchProps): Run {
  const words = useText(text);
  const { notices } = useUi();
  const runner = useWrite();
  const [started, setStarted] = useState<readonly KeyBatch[]>();
  const [outcomes] = useState(() => new Map<PlannedStep, StepOutcome>());
  const [, setProgress] = useState(0);
  const finish = useRef<() => Promise<void>>(undefined);
  useEffect(() => () => void finish.current?.(), []);

  /** Resolves to false if the user must confirm again. */
  const write = async (perform: Perform, signal: AbortSignal): Promise<boolean> => {
    setStarted(started ?? batches);
    onStart?.();
    for (const batch of started ?? batches) {
      try {
        await perform(keyBatch, batch, { outcomes, signal, onProgress: () => setProgress(outcomes.size) });
      } catch (error) {
        const isTooLarge = batch.isAtomic === true && error instanceof StatusError && error.status === 413;
        if (!isTooLarge || onTooLarge === undefined || signal.aborted) throw error;
        setStarted(undefined);
        onTooLarge();
        return false;
      }
    }
    return true;
  };

  const start = async (): Promise<boolean> => {
    let isOver = false;
    await runner.run(async (perform, signal) => {
      const writing = write(perform, signal);
      // Closing stops the run, but the toast and its undo must include the request in flight.
      finish.current = async () => {
        await Promise.allSettled([writing]);
        const [done, unknown] = [stepsWith(outcomes, "done"), stepsWith(outcomes, "unknown")];
        if (done.length + unknown.length > 0) onDone(done, unknown);
        if (unknown.length > 0) {
          notices.fail(`${words.unknown(unknown.length)} ${abbreviate(unknown.map(keyOf))}`);
        }
      };
      isOver = await writing;
    });
    return isOver && stepsWith(outcomes, "done").length === outcomes.size;
  };

  return { runner, started, outcomes, start };
}

function keyOf(step: PlannedStep): string {
  return step.at(-1)?.key ?? "";
}

/** Maximum number of keys in each list. */
const linesMax = 50;

interface ReportProps {
  /** A copy, since a map that changes in place would not cause a render. */
  readonly outcomes: readonly (readonly [PlannedStep, StepOutcome])[];
  readonly count: number;
}

function Report({ outcomes, count }: ReportProps): JSX.Element {
  const words = useText(text);
  const { language } = useUi();
  const number = (value: number): string => renderCount(value, language.value);

  const skipped: string[] = [];
  const unknown: string[] = [];
  for (const [step, outcome] of outcomes) {
    if (outcome.kind === "unknown") unknown.push(keyOf(step));
    else if (outcome.kind !== "done") skipped.push(`${keyOf(step)}: ${reasonOf(outcome, words)}`);
  }
  const done = number(outcomes.length - skipped.length - unknown.length);

  const list = (title: string, lines: readonly string[]): JSX.Element | null =>
    lines.length === 0 ? null : (
      <>
        <p>{title}</p>
        <ul class="mono refusals">
          {lines.slice(0, linesMax).map((line, at) => (
            <li key={at}>{line}</li>
          ))}
          {lines.length > linesMax ? (
            <li class="quiet">{words.andMore(number(lines.length - linesMax))}</li>
          ) : null}
        </ul>
      </>
    );

  return (
    <>
      <progress value={outcomes.length - unknown.length} max={count} aria-label={words.progress} />
      <p role="status">{words[unknown.length === 0 ? "doneOf" : "confirmedOf"](done, number(count))}</p>
      {list(words.unknown(unknown.length), unknown)}
      {list(words.refused(number(skipped.length)), skipped)}
    </>
  );
}
