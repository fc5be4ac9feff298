/** Dialogs that set and end a drain or a weight. */
import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import { StatusError } from "../../../client/http/errors.ts";
import * as codes from "../../../domain/errors/codes.ts";
import { hasCode } from "../../../domain/errors/match.ts";
import {
  findEntry,
  invalidField,
  type Draft,
  type Entry,
  type SettingKind,
  type Subject,
} from "../../model/overrides.ts";
import { managedMetaOf, managedMetaOfNode } from "../../model/health/removal.ts";
import { ManagedWarning } from "../../parts/external-source.tsx";
import { usePageStyle } from "../../parts/page-style.ts";
import { useText, useUi } from "../../parts/ui.ts";
import style from "../../style/overrides.css" with { type: "text" };
import { cleanServerMessage } from "../../text/server-message.ts";
import { overrideEnd, overrideStart } from "../../writers/overrides.ts";
import { Dialog } from "../../writes/dialog.tsx";
import { text as writeText } from "../../writes/text.ts";
import { useWrite, type Perform } from "../../writes/use-write.ts";
import { WriteDialog } from "../../writes/write-dialog.tsx";
import { useActionName, type Action } from "./action.ts";
import { MaintenanceCommand } from "./maintenance.tsx";
import { Terms } from "./terms.tsx";
import { invalidText, settingText, text } from "./text.ts";

interface DialogProps {
  readonly action: Action;
  /** Called after an override has ended and the dialog has closed. */
  readonly onEnded?: (() => void) | undefined;
}

export function OverrideDialog(props: DialogProps): JSX.Element {
  usePageStyle(style);
  return props.action.verb === "set" ? <SetDialog {...props} /> : <EndDialog {...props} />;
}

function Selection({ action: { selection } }: { readonly action: Action }): JSX.Element | null {
  const words = useText(text);
  return selection === undefined ? null : (
    <p class="mono">{selection.map(({ ServiceID, Node }) => words.instance(ServiceID, Node)).join(", ")}</p>
  );
}

function currentOf({ seen, subject, selection, kind }: Action): Entry | undefined {
  return selection === undefined ? findEntry(seen, subject, kind) : undefined;
}

/** Returns a formatter of the toast, given the selected instances that were gone. */
function useSuccessText(action: Action): (gone: readonly Subject[]) => string {
  const words = useText(text);
  const done = useText(settingText[action.kind])[`${action.verb}Done`];
  const writeWords = useText(writeText);
  const name = useActionName(action);

  return (gone) => {
    if (action.selection === undefined || gone.length === 0) return done(name);
    const names = gone.map(({ ServiceID, Node }) => words.instance(ServiceID, Node)).join(", ");
    return `${done(words.selected(action.selection.length - gone.length))} ${writeWords.gone(names)}`;
  };
}

function EndDialog({ action, onEnded }: DialogProps): JSX.Element {
  const words = useText(settingText[action.kind]);
  const name = useActionName(action);
  const successText = useSuccessText(action);
  const hasEnded = useRef(false);
  const current = currentOf(action);

  return (
    <WriteDialog
      writer={overrideEnd}
      targets={[action]}
      input={undefined}
      title={words.endTitle(name)}
      act={words.end}
      success={(gone) => successText(gone.flat())}
      onDone={() => void (hasEnded.current = true)}
      onClose={() => {
        if (hasEnded.current) onEnded?.();
      }}
    >
      <Selection action={action} />
      <p>{words.endWhat}</p>
      {current === undefined ? null : (
        <div class="banner">
          <Terms entry={current} />
        </div>
      )}
    </WriteDialog>
  );
}

function draftOf(action: Action): Draft {
  const weight = String(action.rows?.[0]?.instance.Service.Weights.Passing ?? 1);
  return { weight, reason: currentOf(action)?.setting.Reason ?? "", duration: "" };
}

function SetDialog({ action }: DialogProps): JSX.Element {
  const { kind, subject, selection, rows = [], node } = action;
  const words = useText(text);
  const labels = useText(settingText[kind]);
  const problems = useText(invalidText);
  const { dialogs, notices } = useUi();
  const name = useActionName(action);
  const successText = useSuccessText(action);
  const runner = useWrite();
  const [draft, setDraft] = useState(draftOf(action));
  const [hasOlderServer, setOlderServer] = useState(false);
  const nextDialog = useRef<JSX.Element>(undefined);

  const submit = async (perform: Perform): Promise<void> => {
    const field = invalidField(draft, kind);
    if (field !== undefined) throw new Error(problems[field]);

    try {
      notices.notify(successText(await perform(overrideStart, action, { ...draft, force: false })));
    } catch (error) {
      const body = error instanceof StatusError ? error.body : "";
      setOlderServer(hasCode(body, codes.olderServer));
      if (!hasCode(body, codes.lastPassingInstance)) throw error;
      // A new dialog has the focus on Cancel, so a repeated Enter does not force the drain.
      nextDialog.current = <ForceDialog action={action} draft={draft} refusal={body} />;
    }
  };

  const current = currentOf(action);
  const row = selection === undefined ? rows[0] : undefined;
  return (
    <Dialog
      title={labels.setTitle(name)}
      act={labels.set}
      identities={[overrideStart.identify(action)]}
      state={runner}
      onAct={() => runner.run(submit)}
      onClose={() => {
        if (nextDialog.current !== undefined) dialogs.open(nextDialog.current);
      }}
    >
      <Selection action={action} />
      <p>{labels.setWhat}</p>
      {subject.ServiceID === "" ? <p>{words.wholeNode}</p> : null}
      <ManagedWarning meta={node === undefined ? managedMetaOf(rows) : managedMetaOfNode(node)} />
      {current === undefined ? null : (
        <div class="banner">
          {words.replaces}
          <Terms entry={current} />
        </div>
      )}
      <Fields kind={kind} draft={draft} onChange={setDraft} />
      {hasOlderServer && kind === "Drain" && row !== undefined ? (
        <MaintenanceCommand row={row} isOn={false} />
      ) : null}
    </Dialog>
  );
}

function ForceDialog({
  action,
  draft,
  refusal,
}: {
  readonly action: Action;
  readonly draft: Draft;
  /** The server's message, which names the services. */
  readonly refusal: string;
}): JSX.Element {
  const words = useText(text);
  const name = useActionName(action);
  const successText = useSuccessText(action);

  return (
    <WriteDialog
      writer={overrideStart}
      targets={[action]}
      input={{ ...draft, force: true }}
      title={words.forceTitle}
      act={words.force}
      isDangerous
      success={(gone) => successText(gone.flat())}
    >
      <p class="page-alert is-critical">{cleanServerMessage(refusal)}</p>
      <p>{words.forceWhat(name)}</p>
    </WriteDialog>
  );
}

function Fields({
  kind,
  draft,
  onChange,
}: {
  readonly kind: SettingKind;
  readonly draft: Draft;
  readonly onChange: (draft: Draft) => void;
}): JSX.Element {
  const words = useText(text);
  const field = (name: keyof Draft): JSX.Element => (
    <label class="field">
      {words[name]}
      <input
        value={draft[name]}
        inputMode={name === "weight" ? "numeric" : "text"}
        placeholder={name === "duration" ? words.durationHint : undefined}
        autocomplete="off"
        onInput={({ currentTarget }) => onChange({ ...draft, [name]: currentTarget.value })}
        onKeyDown={(event) => {
          if (event.key !== "Enter" || event.isComposing) return;
          event.currentTarget.closest("dialog")?.querySelector<HTMLElement>("button.main")?.click();
        }}
      />
    </label>
  );

  return (
    <div class="override-fields">
      {kind === "Weight" ? field("weight") : null}
      {field("reason")}
      {field("duration")}
    </div>
  );
}
