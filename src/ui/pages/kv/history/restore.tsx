/** Restores an earlier version of a key, after showing how the value changes. */
import type { JSX } from "preact";
import { kvVersion, type KvVersion } from "../../../../client/kv/history.ts";
import { exactKey, kvGet, type KvPair } from "../../../../client/kv/kv.ts";
import type { AgentApi } from "../../../data/live.ts";
import { versionsOf } from "../../../data/sources/key-history.ts";
import { ErrorMessage } from "../../../parts/error-message.tsx";
import { useLive } from "../../../parts/hooks/use-live.ts";
import { lazy } from "../../../parts/lazy.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { keyRestore, type KeyVersion } from "../../../writers/key-history.ts";
import { WriteDialog } from "../../../writes/write-dialog.tsx";
import { ValueComparison } from "../edit/comparison.tsx";
import { Masked } from "../masked.tsx";
import { usePlan } from "../use-plan.ts";
import { text } from "./text.ts";
import { parentOfSequenceKey } from "../../../../domain/sequence-keys.ts";

const Replacement = lazy(async () => (await import("../edit/replacement.tsx")).Replacement);

export function RestoreButton({
  target,
  label,
  disabledReason,
}: {
  readonly target: KeyVersion;
  readonly label: string;
  readonly disabledReason: string | undefined;
}): JSX.Element {
  const words = useText(text);
  const { dialogs } = useUi();

  return (
    <button
      type="button"
      aria-label={label}
      disabled={disabledReason !== undefined}
      title={disabledReason}
      onClick={() => dialogs.open(<RestoreDialog target={target} />)}
    >
      {words.restore}
    </button>
  );
}

function readVersions(
  agent: AgentApi,
  { key, version }: KeyVersion,
): Promise<readonly [current: KvPair | undefined, earlier: KvVersion | undefined]> {
  const Key = exactKey(key);
  return Promise.all([kvGet(agent, Key), kvVersion(agent, { Key, Version: version })]);
}

function RestoreDialog({ target }: { readonly target: KeyVersion }): JSX.Element {
  const { key, version } = target;
  const words = useText(text);
  const { value: versions, error } = usePlan(target, readVersions);
  const [pair, planned] = versions ?? [];
  const listed = useLive(versionsOf(key)).value.value?.found;
  const isKept = listed?.some(({ Version, ValueOmitted }) => Version === version && !ValueOmitted);
  const earlier = isKept === true ? planned : undefined;
  const title = words.versionTitle(version);
  const isDeleted = versions !== undefined && pair === undefined;

  return (
    <WriteDialog
      writer={keyRestore}
      targets={[target]}
      input={pair}
      title={words.restoreTitle(key)}
      act={words.restore}
      isPossible={earlier !== undefined}
      success={() => words.restored(key)}
    >
      <ErrorMessage text={error} />
      {earlier === undefined ? (
        versions && listed && <p>{words.notRetained}</p>
      ) : (
        <Masked name={key}>
          {pair === undefined ? (
            <ValueComparison
              titles={[words.delete, title]}
              left={undefined}
              right={earlier.Value}
              flags={[undefined, earlier.Flags]}
            />
          ) : (
            <Replacement
              titles={[words.currentValue, title]}
              seen={pair}
              wanted={{ value: earlier.Value, flags: earlier.Flags }}
            />
          )}
        </Masked>
      )}
      <p class="quiet">{words.restoreWhy}</p>
      {isDeleted ? <p>{words.isPermanent}</p> : null}
      {isDeleted && parentOfSequenceKey(key) !== undefined ? <p class="quiet">{words.keepsState}</p> : null}
    </WriteDialog>
  );
}
