/** Parts shared by a key's history and a folder's deleted keys. */
import type { ComponentChildren, JSX } from "preact";
import type { KvChange } from "../../../../client/kv/history.ts";
import { mirrorOfAccessor } from "../../../../domain/mirrors.ts";
import { Age } from "../../../parts/age.tsx";
import { Icon } from "../../../parts/icon.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { historyPurge } from "../../../writers/key-history.ts";
import { WriteDialog } from "../../../writes/write-dialog.tsx";
import { authorOf } from "../last-change.tsx";
import { Absent } from "../../../parts/absent.tsx";
import { text } from "./text.ts";

/** Explains why there is no history: `empty` if it is being recorded. */
export function NoHistory({
  recording,
  empty,
}: {
  readonly recording: string;
  readonly empty: string;
}): JSX.Element {
  const words = useText(text);
  const none = <Absent>{empty}</Absent>;
  const reasons: Readonly<Record<string, ComponentChildren>> = {
    on: none,
    changes: none,
    off: words.off,
    "mixed-cluster": words.mixed,
  };
  return (
    <div class="panel quiet">
      <Icon name="history" /> {reasons[recording] ?? words.unsupported}
    </div>
  );
}

const operations = ["set", "revert", "delete", "expire", "session"] as const;

/** Names an operation. One that a newer server added is shown as it is. */
export function Operation({ name }: { readonly name: string }): JSX.Element {
  const words = useText(text);
  const known = operations.find((one) => one === name);
  return <>{known === undefined ? name : words[known]}</>;
}

/** Table cells with the time and the author of a change. */
export function WhenAndWho({ change }: { readonly change: KvChange }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const { Time, AccessorID, Operation: operation } = change;
  const nobody = operation === "expire" || operation === "session" ? words.byServers : words.noToken;
  return (
    <>
      <td>{Time === undefined ? words.beforeHistory : <Age at={Time} />}</td>
      <td>
        {AccessorID === "" ? (
          Time !== undefined && nobody
        ) : mirrorOfAccessor(AccessorID) !== undefined ? (
          authorOf(change)
        ) : (
          <a href={router.href({ page: "accessItem", tab: "tokens", id: AccessorID })} title={AccessorID}>
            {authorOf(change)}
          </a>
        )}
      </td>
    </>
  );
}

export function PurgeButton({
  target,
  extent,
  disabledReason,
}: {
  readonly target: { readonly key: string; readonly recurse: boolean };
  /** Sentence that precedes the path in the confirmation. */
  readonly extent: string;
  readonly disabledReason: string | undefined;
}): JSX.Element {
  const words = useText(text);
  const { dialogs } = useUi();

  const open = (): void =>
    dialogs.open(
      <WriteDialog
        writer={historyPurge}
        targets={[target]}
        input={undefined}
        title={words.purgeTitle}
        act={words.purgeAct}
        isDangerous
        success={() => words.purged}
      >
        <p>{extent}</p>
        <p class="banner mono">{target.key === "" ? "/" : target.key}</p>
        <p class="quiet">{words.purgeWhy}</p>
      </WriteDialog>,
    );

  return (
    <button
      type="button"
      class="danger"
      disabled={disabledReason !== undefined}
      title={disabledReason}
      onClick={open}
    >
      {words.purge}
    </button>
  );
}
