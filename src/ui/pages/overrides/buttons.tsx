/** Buttons that drain, undrain and reweight. They appear once the servers have listed their overrides. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Override } from "../../../client/overrides/overrides.ts";
import { overridesOf } from "../../data/sources/overrides.ts";
import type { InstanceRow } from "../../model/health/instances.ts";
import { findEntry, nodeSubject, selectionMax, subjectOf, type Subject } from "../../model/overrides.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useDisabledReason } from "../../parts/rows/use-disabled-reason.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { Maintenance } from "./maintenance.tsx";
import { OverrideDialog, useActionName, type Action } from "./dialogs.tsx";
import { settingText, text } from "./text.ts";

/** Opens the dialog of an action, or is disabled with the reason. */
export function ActionButton({
  action,
  keys,
  isInTable = false,
  onOpen,
}: {
  readonly action: Action;
  /** Shortcut of a button in the page's title. Other buttons name their subject to screen readers. */
  readonly keys?: string;
  /** A table is one Tab stop, and the page of each row has the same button. */
  readonly isInTable?: boolean;
  readonly onOpen: (action: Action) => void;
}): JSX.Element {
  const words = useText(text);
  const { verb, kind, subject, selection } = action;
  const name = useActionName(action);

  const denial = useDisabledReason(
    subject.ServiceID === ""
      ? { Resource: "node", Access: "write", Segment: subject.Node }
      : { Resource: "service", Access: "write", Segment: subject.ServiceName },
  );
  const excess = (selection?.length ?? 0) > selectionMax ? words.tooMany(selectionMax) : undefined;
  const reason = useUi().live.connection.value.isStale ? words.leaderless : (denial ?? excess);
  const label = useText(settingText[kind])[verb];

  return (
    <button
      type="button"
      class={isInTable ? "quiet-button" : undefined}
      tabIndex={isInTable ? -1 : 0}
      data-keys={keys}
      aria-label={keys === undefined ? `${label} ${name}` : undefined}
      disabled={reason !== undefined}
      title={reason}
      onClick={() => onOpen(action)}
    >
      {selection === undefined ? label : `${label} ${name}`}…
    </button>
  );
}

function toggleDrain(records: readonly Override[], subject: Subject, row?: InstanceRow): Action {
  const current = findEntry(records, subject, "Drain");
  return { verb: current === undefined ? "set" : "end", kind: "Drain", subject, current, row };
}

export function InstanceButtons({ row }: { readonly row: InstanceRow }): JSX.Element | null {
  const live = useLive(overridesOf({ node: row.node }));
  const [action, setAction] = useState<Action>();
  const records = live.value.value;
  if (records === undefined) {
    return live.freshness.value.problem === undefined ? null : <Maintenance row={row} canDrain={false} />;
  }
  const subject = subjectOf(row.instance);
  const current = findEntry(records, subject, "Weight");
  return (
    <>
      <ActionButton action={toggleDrain(records, subject, row)} keys="d" onOpen={setAction} />
      <ActionButton
        action={{ verb: "set", kind: "Weight", subject, current, row }}
        keys="w"
        onOpen={setAction}
      />
      <Maintenance row={row} canDrain />
      {action === undefined ? null : <OverrideDialog action={action} onClose={() => setAction(undefined)} />}
    </>
  );
}

export function NodeButton({ node }: { readonly node: string }): JSX.Element | null {
  const records = useLive(overridesOf({ node })).value.value;
  const [action, setAction] = useState<Action>();
  return records === undefined ? null : (
    <>
      <ActionButton action={toggleDrain(records, nodeSubject(node))} keys="d" onOpen={setAction} />
      {action === undefined ? null : <OverrideDialog action={action} onClose={() => setAction(undefined)} />}
    </>
  );
}

/** Leaves the dialog to the table, whose rows unmount as they move out of sight. */
export function RowButton({
  row,
  onOpen,
}: {
  readonly row: InstanceRow;
  readonly onOpen: (action: Action) => void;
}): JSX.Element | null {
  const subject = subjectOf(row.instance);
  const records = useLive(overridesOf({ service: subject.ServiceName })).value.value;
  return records === undefined ? null : (
    <ActionButton action={toggleDrain(records, subject, row)} isInTable onOpen={onOpen} />
  );
}

/** Drains the selected instances that have no drain of their own, and undrains the others. */
export function SelectionButtons({
  service,
  rows,
  onOpen,
}: {
  readonly service: string;
  readonly rows: readonly InstanceRow[];
  readonly onOpen: (action: Action) => void;
}): JSX.Element | null {
  const records = useLive(overridesOf({ service })).value.value;
  if (records === undefined) return null;

  const byVerb = Map.groupBy(
    rows.map(({ instance }) => subjectOf(instance)),
    (subject) => toggleDrain(records, subject).verb,
  );

  return (
    <>
      {(["set", "end"] as const).map((verb) => {
        const selection = byVerb.get(verb);
        const subject = selection?.[0];
        return subject === undefined ? null : (
          <ActionButton
            key={verb}
            action={{ verb, kind: "Drain", subject, selection, current: undefined }}
            onOpen={onOpen}
          />
        );
      })}
    </>
  );
}
