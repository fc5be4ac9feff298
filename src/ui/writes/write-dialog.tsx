/** Confirms a write, and performs it for each target in order. */
import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import { useText, useUi } from "../parts/ui.ts";
import { Dialog, type DialogContent } from "./dialog.tsx";
import { text } from "./text.ts";
import { useWrite, type Perform } from "./use-write.ts";
import { RefusedWrite, type Writer } from "./writer.ts";

export interface WriteDialogProps<Target, Input, Result> extends DialogContent {
  readonly writer: Writer<Target, Input, Result>;
  /** Undefined while they load. The first list counts. */
  readonly targets: readonly Target[] | undefined;
  /** Current values of the dialog's own fields. */
  readonly input: Input;
  /** Returns the toast, given the results of the targets that still existed. Not called if none did. */
  readonly success: (results: readonly Result[]) => string;
  /** Called once every target is written or gone. */
  readonly onDone?: (results: readonly Result[]) => void;
}

const goneNamesMax = 8;

/** A failure pauses the batch until the next click. Cancel skips the remaining targets. */
export function WriteDialog<Target, Input, Result>(
  props: WriteDialogProps<Target, Input, Result>,
): JSX.Element {
  const { input, success, onDone } = props;
  const words = useText(text);
  const { notices } = useUi();
  const runner = useWrite();
  const [{ writer }] = useState(props);
  const fixedTargets = useRef(props.targets);
  fixedTargets.current ??= props.targets;
  const targets = fixedTargets.current ?? [];
  const [results] = useState<Result[]>([]);
  const [goneNames] = useState<string[]>([]);

  const writeRemaining = async (perform: Perform, signal: AbortSignal): Promise<void> => {
    for (const target of targets.slice(results.length + goneNames.length)) {
      if (signal.aborted) break;
      try {
        results.push(await perform(writer, target, input));
      } catch (error) {
        if (!(error instanceof RefusedWrite && error.reason === "gone")) throw error;
        goneNames.push(writer.identify(target).name);
      }
    }

    if (results.length > 0) notices.notify(success(results));
    if (goneNames.length > 0) notices.notify(words.gone(abbreviate(goneNames)));
    if (!signal.aborted) onDone?.(results);
  };

  const identities = targets.map((target) => writer.identify(target));
  return (
    <Dialog
      {...props}
      isPossible={targets.length > 0 && props.isPossible !== false}
      identities={identities}
      state={runner}
      onAct={() => runner.run(writeRemaining)}
    />
  );
}

function abbreviate(names: readonly string[]): string {
  return names.slice(0, goneNamesMax).join(", ") + (names.length > goneNamesMax ? ", …" : "");
}
