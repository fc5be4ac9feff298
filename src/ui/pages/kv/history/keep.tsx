/** Turns on the keeping of earlier values for a prefix. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { historyRules } from "../../../data/sources/key-history.ts";
import { keepsValues } from "../../../model/kv/history.ts";
import { typedPath } from "../../../model/kv/paths.ts";
import { useLive } from "../../../parts/hooks/use-live.ts";
import { Loaded } from "../../../parts/loaded.tsx";
import { usePageStyle } from "../../../parts/page-style.ts";
import { TextField } from "../../../parts/rows/text-field.tsx";
import { useDisabledReason } from "../../../parts/rows/use-disabled-reason.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import style from "../../../style/keys-table.css" with { type: "text" };
import { valueKeeping } from "../../../writers/key-history.ts";
import { WriteDialog } from "../../../writes/write-dialog.tsx";
import { text } from "./text.ts";

/** Renders nothing unless the history only lists changes. The dialog starts with `prefix`. */
export function KeepOffer({
  prefix,
  recording,
}: {
  readonly prefix: string;
  readonly recording: string;
}): JSX.Element | null {
  usePageStyle(style);
  const words = useText(text);
  const { dialogs } = useUi();
  const disabledReason = useDisabledReason({ Resource: "operator", Access: "write" });
  if (recording !== "changes") return null;

  return (
    <div class="banner toolbar">
      <span class="keep-why">
        {words.listsOnly} {disabledReason === undefined ? "" : words.needsOperator}
      </span>
      <button
        type="button"
        disabled={disabledReason !== undefined}
        title={disabledReason}
        onClick={() => dialogs.open(<KeepDialog initial={prefix} />)}
      >
        {words.keep}
      </button>
    </div>
  );
}

function KeepDialog({ initial }: { readonly initial: string }): JSX.Element {
  const words = useText(text);
  const [typed, setTyped] = useState(initial);
  const prefix = typedPath(typed, initial);
  const live = useLive(historyRules);
  const { value: rules } = live.value;
  // A new rule would replace the limits that an operator has chosen.
  const isKept = rules !== undefined && keepsValues(rules, prefix);

  return (
    <WriteDialog
      writer={valueKeeping}
      targets={[initial]}
      input={prefix}
      title={words.keepTitle}
      act={words.keepAct}
      isPossible={rules !== undefined && !isKept}
      success={() => words.kept}
    >
      <TextField label={words.prefix} value={typed} hint={words.allKeys} onChange={setTyped} />
      <Loaded live={live}>
        {() => <p class="keep-extent">{isKept ? words.alreadyKept : words.keepExtent(prefix)}</p>}
      </Loaded>
      <p class="page-alert">{words.keepWarning}</p>
      <p class="quiet">{words.keepWhy}</p>
    </WriteDialog>
  );
}
