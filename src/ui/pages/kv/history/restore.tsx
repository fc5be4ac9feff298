/** Restores an earlier version of a key, after showing how the value changes. */
import { createPortal, type JSX } from "preact";
import { useState } from "preact/hooks";
import { kvRevert } from "../../../../client/kv/history.ts";
import { versionValues } from "../../../data/sources/key-history.ts";
import { oneKey } from "../../../data/sources/keys.ts";
import { ConfirmDialog } from "../../../parts/confirm.tsx";
import { useLive } from "../../../parts/hooks/use-live.ts";
import { Loaded } from "../../../parts/loaded.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { ValueComparison } from "../edit/comparison.tsx";
import { Masked } from "../masked.tsx";
import { text } from "./text.ts";
import { parentOfSequenceKey } from "../../../../domain/sequence-keys.ts";

interface Target {
  readonly key: string;
  readonly version: number;
}

export function RestoreButton({
  target,
  label,
  disabledReason,
}: {
  readonly target: Target;
  readonly label: string;
  readonly disabledReason: string | undefined;
}): JSX.Element {
  const words = useText(text);
  const [isOpen, setOpen] = useState(false);

  return (
    <>
      <button
        type="button"
        aria-label={label}
        disabled={disabledReason !== undefined}
        title={disabledReason}
        onClick={() => setOpen(true)}
      >
        {words.restore}
      </button>
      {/* Outside the table, whose styles the dialog would inherit. */}
      {isOpen
        ? createPortal(<RestoreDialog target={target} onClose={() => setOpen(false)} />, document.body)
        : null}
    </>
  );
}

/** Check-and-set protects a change that the dialog does not show yet. */
function RestoreDialog({
  target,
  onClose,
}: {
  readonly target: Target;
  readonly onClose: () => void;
}): JSX.Element {
  const { key, version } = target;
  const words = useText(text);
  const { live, notices } = useUi();
  const current = useLive(oneKey(key)).value.value;
  const earlier = useLive(versionValues(key, [version]));
  const pair = current?.pair;

  const restore = async (): Promise<void> => {
    if (!(await kvRevert(live.agent, { ...target, cas: pair?.ModifyIndex ?? 0 }))) {
      throw new Error(words.notRestored(key));
    }
    notices.notify(words.restored(key));
  };

  return (
    <ConfirmDialog
      title={words.restoreTitle(key)}
      act={words.restore}
      isPossible={current !== undefined && earlier.value.value?.[0] !== undefined}
      onAct={restore}
      onClose={onClose}
    >
      <Loaded live={earlier}>
        {([found]) =>
          found === undefined ? (
            <p>{words.notRetained}</p>
          ) : (
            <Masked name={key}>
              <ValueComparison
                titles={[pair === undefined ? words.delete : words.currentValue, words.versionTitle(version)]}
                left={pair?.Value}
                right={found.Value}
              />
            </Masked>
          )
        }
      </Loaded>
      <p class="quiet">{words.restoreWhy}</p>
      {pair?.ExpiresAt === undefined ? null : <p class="page-alert">{words.losesTtl}</p>}
      {current !== undefined && pair === undefined && parentOfSequenceKey(key) !== undefined ? (
        <p class="quiet">{words.keepsState}</p>
      ) : null}
    </ConfirmDialog>
  );
}
