/** Confirms a write, and performs it for each target. */
import type { JSX } from "preact";
import { useMemo, useRef, useState } from "preact/hooks";
import type { Notice } from "../parts/notices.ts";
import { useText, useUi } from "../parts/ui.ts";
import { abbreviate } from "../text/abbreviate.ts";
import { Dialog, type DialogContent } from "./dialog.tsx";
import { text } from "./text.ts";
import { useWrite, type Perform } from "./use-write.ts";
import { RefusedWrite, type Writer, type Identity } from "./writer.ts";
import { scopeKeyOf } from "./scope.ts";

export interface WriteDialogProps<Target, Input, Result> extends DialogContent {
  readonly writer: Writer<Target, Input, Result>;
  /** Undefined while they load. The first list counts. */
  readonly targets: readonly Target[] | undefined;
  /** Number of targets to write at once, if their order does not matter. */
  readonly concurrency?: number;
  /** Current values of the dialog's own fields. */
  readonly input: Input;
  /** Returns the toast, given the results of the targets that still existed. Not called if none did. */
  readonly success: (results: readonly Result[]) => string;
  /** Returns the toast's undo. A target that is gone after an unknown outcome gets it too, without a result. */
  readonly undo?: (results: readonly Result[]) => Notice["act"] | Promise<Notice["act"]>;
  /** Called once every target is written or gone. */
  readonly onDone?: (results: readonly Result[]) => void;
}

/** A failure pauses the batch until the next click. Cancel skips the remaining targets. */
export function WriteDialog<Target, Input, Result>(
  props: WriteDialogProps<Target, Input, Result>,
): JSX.Element {
  const { input, concurrency = 1, success, undo, onDone } = props;
  const words = useText(text);
  const { notices } = useUi();
  const runner = useWrite();
  const [{ writer }] = useState(props);
  const fixedTargets = useRef(props.targets);
  fixedTargets.current ??= props.targets;
  const targets = fixedTargets.current ?? [];
  const [results] = useState<Result[]>([]);
  const [goneNames] = useState<string[]>([]);
  const [finished] = useState(new Set<number>());
  const [doneCount, setDoneCount] = useState(0);

  const writeOne = async (perform: Perform, [at, target]: readonly [number, Target]): Promise<void> => {
    try {
      results.push(await perform(writer, target, input));
    } catch (error) {
      if (!(error instanceof RefusedWrite && error.reason === "gone")) throw error;
      goneNames.push(writer.identify(target).name);
    }
    setDoneCount(finished.add(at).size);
  };

  const writeRemaining = async (perform: Perform, signal: AbortSignal): Promise<void> => {
    const remaining = [...targets.entries()].filter(([at]) => !finished.has(at));
    for (let next = 0; next < remaining.length && !signal.aborted; next += concurrency) {
      const writes = remaining.slice(next, next + concurrency).map((entry) => writeOne(perform, entry));
      // Reports a failure only after the others have ended, so that a retry repeats none of them.
      await Promise.allSettled(writes);
      await Promise.all(writes);
    }

    if (results.length > 0) notices.notify(success(results), await undo?.(results));
    if (goneNames.length > 0) {
      notices.notify(words.gone(abbreviate(goneNames)), runner.mayBeApplied ? await undo?.([]) : undefined);
    }
    if (!signal.aborted) onDone?.(results);
  };

  const identities = useMemo(
    () => distinctScopes(targets.map((target) => writer.identify(target))),
    [targets],
  );
  return (
    <Dialog
      {...props}
      isPossible={targets.length > 0 && props.isPossible !== false}
      identities={identities}
      state={runner}
      onAct={() => runner.run(writeRemaining)}
    >
      {props.children}
      {targets.length > 1 && doneCount > 0 ? <p class="quiet">{`${doneCount} / ${targets.length}`}</p> : null}
    </Dialog>
  );
}

function distinctScopes(identities: readonly Identity[]): readonly Identity[] {
  return [...new Map(identities.map((identity) => [scopeKeyOf(identity), identity])).values()];
}
