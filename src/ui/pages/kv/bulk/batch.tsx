/** Dialog for bulk KV operations: preview, progress, cancellation and report. */
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { kvChange, type KvOutcome, type KvStep } from "../../../../client/kv/changes.ts";
import { ErrorMessage } from "../../../parts/error-message.tsx";
import { useProblemText } from "../../../parts/loaded.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { renderCount } from "../../../text/language.ts";
import { text } from "./text.ts";
import { EnvironmentLabel } from "../../../parts/environment-label.tsx";

export interface BatchProps {
  readonly title: string;
  /** Label of the confirm button. */
  readonly act: string;
  readonly isDangerous?: boolean;
  /** Planned steps; `undefined` while the keys are being counted. */
  readonly steps: readonly KvStep[] | undefined;
  /** True if the preview offers a choice that the user must see before starting. */
  readonly hasChoice?: boolean;
  /** Called after the dialog closes if any step succeeded, even if the run was stopped. */
  readonly onDone?: (done: readonly KvStep[]) => void;
  readonly onClose: () => void;
  /** Preview and options. */
  readonly children: ComponentChildren;
}

interface Run {
  readonly outcomes: readonly KvOutcome[];
  readonly isOver: boolean;
  readonly error: string;
}

export function Batch(props: BatchProps): JSX.Element {
  const { title, steps, isDangerous, act, children, onClose } = props;
  const words = useText(text);
  const dialog = useRef<HTMLDialogElement>(null);
  const { run, start, stop } = useRun(props);
  const submit = useSubmit(props, start);

  const close = (): void => dialog.current?.close();
  const isComplete = run?.isOver === true && doneSteps(run).length === steps?.length;
  // Closes without a report if every step succeeded.
  useEffect(() => {
    if (isComplete) close();
  }, [isComplete]);
  useLayoutEffect(() => dialog.current?.showModal(), []);

  return (
    <dialog
      ref={dialog}
      class="batch"
      aria-labelledby="batch-title"
      onCancel={(event) => {
        // Esc first stops the run: the in-flight result must be known for the report and for undo.
        if (run === undefined || run.isOver) return;
        event.preventDefault();
        stop();
      }}
      onClose={() => {
        onClose();
        const done = doneSteps(run);
        if (done.length > 0) props.onDone?.(done);
      }}
    >
      <form onSubmit={submit}>
        <EnvironmentLabel />
        <h2 id="batch-title">{title}</h2>
        <div class="dialog-body">
          {run === undefined ? children : <Report run={run} count={steps?.length ?? 0} />}
        </div>
        <div class="buttons">
          {run === undefined ? (
            <>
              <button type="button" onClick={close}>
                {words.cancel}
              </button>
              <button
                type="submit"
                class={isDangerous === true ? "danger" : "main"}
                disabled={steps === undefined ? isDangerous : steps.length === 0}
              >
                {steps === undefined ? words.counting : act}
              </button>
            </>
          ) : (
            <button type="button" onClick={run.isOver ? close : stop}>
              {run.isOver ? words.close : words.stop}
            </button>
          )}
        </div>
      </form>
    </dialog>
  );
}

/** Handles the form's submission. Enter right after typing precedes the plan, so it waits for that. */
function useSubmit({ steps, hasChoice }: BatchProps, start: () => void): (event: Event) => void {
  const isWaiting = useRef(false);
  useEffect(() => {
    if (steps === undefined || !isWaiting.current) return;
    isWaiting.current = false;
    if (steps.length > 0 && hasChoice !== true) start();
  });
  return (event) => {
    event.preventDefault();
    isWaiting.current = steps === undefined;
    if (steps !== undefined) start();
    // Further typing withdraws the request.
    event.currentTarget?.addEventListener("input", () => void (isWaiting.current = false), { once: true });
  };
}

function doneSteps(run: Run | undefined): readonly KvStep[] {
  return (run?.outcomes ?? []).filter(({ refusal }) => refusal === undefined).map(({ step }) => step);
}

function useRun({ steps = [] }: BatchProps): {
  readonly run: Run | undefined;
  readonly start: () => void;
  readonly stop: () => void;
} {
  const { live } = useUi();
  const problemText = useProblemText();
  const [run, setRun] = useState<Run>();
  const isStopped = useRef(false);

  const change = async (): Promise<void> => {
    const outcomes: KvOutcome[] = [];
    let error = "";
    setRun({ outcomes, isOver: false, error });
    try {
      for await (const part of kvChange(live.agent, steps)) {
        outcomes.push(...part);
        setRun({ outcomes, isOver: false, error });
        if (isStopped.current) break;
      }
    } catch (thrown) {
      error = problemText(thrown);
    }
    setRun({ outcomes, isOver: true, error });
  };

  return { run, start: () => void change(), stop: () => void (isStopped.current = true) };
}

/** Maximum number of skipped keys listed. */
const refusalsMax = 50;

function Report({ run, count }: { readonly run: Run; readonly count: number }): JSX.Element {
  const words = useText(text);
  const { language } = useUi();
  const { outcomes, isOver, error } = run;
  const refused = outcomes.filter(({ refusal }) => refusal !== undefined);
  const number = (value: number): string => renderCount(value, language.value);

  return (
    <>
      <progress value={outcomes.length} max={count} aria-label={words.progress} />
      <p role="status">{words.doneOf(number(outcomes.length - refused.length), number(count))}</p>
      <ErrorMessage text={error === "" ? "" : `${error} ${words.lastUnknown}`} />
      {isOver && refused.length > 0 ? (
        <>
          <p>{words.refused(number(refused.length))}</p>
          <ul class="mono refusals">
            {refused.slice(0, refusalsMax).map(({ step, refusal }) => (
              <li key={step[0].key}>
                {step[0].key}: {refusal}
              </li>
            ))}
          </ul>
        </>
      ) : null}
    </>
  );
}
