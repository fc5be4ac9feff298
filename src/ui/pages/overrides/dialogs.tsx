/** Dialogs that set and end a drain or a weight. */
import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import { StatusError } from "../../../client/http/errors.ts";
import {
  drain,
  resetWeight,
  setWeight,
  undrain,
  type OverrideTarget,
} from "../../../client/overrides/overrides.ts";
import * as codes from "../../../domain/errors/codes.ts";
import { hasCode } from "../../../domain/errors/match.ts";
import type { InstanceRow } from "../../model/health/instances.ts";
import {
  invalidField,
  selectionFilter,
  type Draft,
  type Entry,
  type SettingKind,
  type Subject,
} from "../../model/overrides.ts";
import { ConfirmDialog } from "../../parts/confirm.tsx";
import { usePageStyle } from "../../parts/page-style.ts";
import { useText, useUi } from "../../parts/ui.ts";
import style from "../../style/overrides.css" with { type: "text" };
import { cleanServerMessage } from "../../text/server-message.ts";
import { MaintenanceCommand } from "./maintenance.tsx";
import { Terms, useSubjectName } from "./terms.tsx";
import { invalidText, settingText, text } from "./text.ts";

/** Captured at the click, so that a live update cannot turn an open dialog into its opposite. */
export interface Action {
  readonly verb: "set" | "end";
  readonly kind: SettingKind;
  readonly subject: Subject;
  /** Replaces `subject` with several instances of its service. */
  readonly selection?: readonly Subject[] | undefined;
  readonly current: Entry | undefined;
  readonly row?: InstanceRow | undefined;
}

interface DialogProps {
  readonly action: Action;
  readonly onClose: () => void;
  /** Called after an override has ended. */
  readonly onEnded?: () => void;
}

export function OverrideDialog(props: DialogProps): JSX.Element {
  usePageStyle(style);
  return props.action.verb === "set" ? <SetDialog {...props} /> : <EndDialog {...props} />;
}

export function useActionName({ subject, selection }: Action): string {
  const words = useText(text);
  const name = useSubjectName(subject);
  return selection === undefined ? name : words.selected(selection.length);
}

function Selection({ action: { selection } }: { readonly action: Action }): JSX.Element | null {
  const words = useText(text);
  return selection === undefined ? null : (
    <p class="mono">{selection.map(({ ServiceID, Node }) => words.instance(ServiceID, Node)).join(", ")}</p>
  );
}

function targetOf({ subject, selection }: Action): OverrideTarget {
  const { Node: node, ServiceID: serviceId, ServiceName: service } = subject;
  if (selection !== undefined) return { service, filter: selectionFilter(selection) };
  return serviceId === "" ? { node, all: true } : { node, serviceId, service };
}

function EndDialog({ action, onClose, onEnded }: DialogProps): JSX.Element {
  const { kind, current } = action;
  const words = useText(settingText[kind]);
  const { live, notices } = useUi();
  const name = useActionName(action);
  const end = async (): Promise<void> => {
    await (kind === "Drain" ? undrain : resetWeight)(live.agent, targetOf(action));
    notices.notify(words.endDone(name));
    onEnded?.();
  };
  return (
    <ConfirmDialog title={words.endTitle(name)} act={words.end} onAct={end} onClose={onClose}>
      <Selection action={action} />
      <p>{words.endWhat}</p>
      {current === undefined ? null : (
        <div class="banner">
          <Terms entry={current} />
        </div>
      )}
    </ConfirmDialog>
  );
}

function draftOf({ row, current }: Action): Draft {
  const weight = String(row?.instance.Service.Weights.Passing ?? 1);
  return { weight, reason: current?.setting.Reason ?? "", duration: "" };
}

function SetDialog({ action, onClose }: DialogProps): JSX.Element {
  const { kind, subject, current, row } = action;
  const words = useText(text);
  const labels = useText(settingText[kind]);
  const problems = useText(invalidText);
  const { live, notices } = useUi();
  const name = useActionName(action);
  const [draft, setDraft] = useState(draftOf(action));
  const [hasOlderServer, setOlderServer] = useState(false);
  const [isForcing, setForcing] = useState(false);
  const refusal = useRef("");

  const write = async (force: boolean): Promise<void> => {
    const terms = { reason: draft.reason || undefined, duration: draft.duration.trim() || undefined };
    if (kind === "Drain") await drain(live.agent, targetOf(action), { ...terms, force });
    else await setWeight(live.agent, targetOf(action), { ...terms, weight: Number(draft.weight) });
    notices.notify(labels.setDone(name));
  };

  const submit = async (): Promise<void> => {
    const field = invalidField(draft, kind);
    if (field !== undefined) throw new Error(problems[field]);
    await write(false).catch((error: unknown) => {
      const body = error instanceof StatusError ? error.body : "";
      setOlderServer(hasCode(body, codes.olderServer));
      if (!hasCode(body, codes.lastPassingInstance)) throw error;
      refusal.current = body;
    });
  };

  // The second confirmation is a new dialog with the focus on Cancel, so a repeated Enter does not force the drain.
  if (isForcing) {
    return <ForceDialog name={name} refusal={refusal.current} onAct={() => write(true)} onClose={onClose} />;
  }

  return (
    <ConfirmDialog
      title={labels.setTitle(name)}
      act={labels.set}
      onAct={submit}
      onClose={() => (refusal.current === "" ? onClose() : setForcing(true))}
    >
      <Selection action={action} />
      <p>{labels.setWhat}</p>
      {subject.ServiceID === "" ? <p>{words.wholeNode}</p> : null}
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
    </ConfirmDialog>
  );
}

function ForceDialog({
  name,
  refusal,
  ...handlers
}: {
  readonly name: string;
  /** The server's message, which names the services. */
  readonly refusal: string;
  readonly onAct: () => Promise<void>;
  readonly onClose: () => void;
}): JSX.Element {
  const words = useText(text);
  return (
    <ConfirmDialog title={words.forceTitle} act={words.force} isDangerous {...handlers}>
      <p class="page-alert is-critical">{cleanServerMessage(refusal)}</p>
      <p>{words.forceWhat(name)}</p>
    </ConfirmDialog>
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
