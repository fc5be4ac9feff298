/** Buttons that drain, undrain and reweight. They appear once the servers have listed their overrides. */
import type { JSX } from "preact";
import type { Override } from "../../../client/overrides/overrides.ts";
import { overridesOf } from "../../data/sources/overrides.ts";
import type { InstanceRow } from "../../model/health/instances.ts";
import { findEntry, nodeSubject, selectionMax, subjectOf, type Subject } from "../../model/overrides.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useDisabledReason } from "../../parts/rows/use-disabled-reason.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { Maintenance } from "./maintenance.tsx";
import { useActionName, type Action } from "./action.ts";
import { settingText, text } from "./text.ts";
import type { NodeInfo } from "../../../client/catalog/rows.ts";
import { lazy } from "../../parts/lazy.ts";

const OverrideDialog = lazy(async () => (await import("./dialogs.tsx")).OverrideDialog);

/** Opens the dialog of an action, or is disabled with the reason. */
export function ActionButton({
  action,
  keys,
  isInTable = false,
  onEnded,
}: {
  readonly action: Action;
  /** Shortcut of a button in the page's title. Other buttons name their subject to screen readers. */
  readonly keys?: string;
  /** A table is one Tab stop, and the page of each row has the same button. */
  readonly isInTable?: boolean;
  readonly onEnded?: () => void;
}): JSX.Element {
  const words = useText(text);
  const { dialogs, live } = useUi();
  const { verb, kind, subject, selection } = action;
  const name = useActionName(action);

  const denial = useDisabledReason(
    subject.ServiceID === ""
      ? { Resource: "node", Access: "write", Segment: subject.Node }
      : { Resource: "service", Access: "write", Segment: subject.ServiceName },
  );
  const excess = (selection?.length ?? 0) > selectionMax ? words.tooMany(selectionMax) : undefined;
  const reason = live.connection.value.isStale ? words.leaderless : (denial ?? excess);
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
      onClick={() => dialogs.open(<OverrideDialog action={action} onEnded={onEnded} />)}
    >
      {selection === undefined ? label : `${label} ${name}`}…
    </button>
  );
}

function toggleDrain(seen: readonly Override[], subject: Subject): Action {
  return {
    verb: findEntry(seen, subject, "Drain") === undefined ? "set" : "end",
    kind: "Drain",
    subject,
    seen,
  };
}

export function InstanceButtons({ row }: { readonly row: InstanceRow }): JSX.Element | null {
  const live = useLive(overridesOf({ node: row.node }));
  const records = live.value.value;
  if (records === undefined) {
    return live.freshness.value.problem === undefined ? null : <Maintenance row={row} canDrain={false} />;
  }

  const toggle = { ...toggleDrain(records, subjectOf(row.instance)), rows: [row] };
  return (
    <>
      <ActionButton action={toggle} keys="d" />
      <ActionButton action={{ ...toggle, verb: "set", kind: "Weight" }} keys="w" />
      <Maintenance row={row} canDrain />
    </>
  );
}

export function NodeButton({ node }: { readonly node: NodeInfo }): JSX.Element | null {
  const records = useLive(overridesOf({ node: node.Node })).value.value;
  return records === undefined ? null : (
    <ActionButton action={{ ...toggleDrain(records, nodeSubject(node.Node)), node }} keys="d" />
  );
}

export function RowButton({ row }: { readonly row: InstanceRow }): JSX.Element | null {
  const subject = subjectOf(row.instance);
  const records = useLive(overridesOf({ service: subject.ServiceName })).value.value;
  return records === undefined ? null : (
    <ActionButton action={{ ...toggleDrain(records, subject), rows: [row] }} isInTable />
  );
}

/** Drains the selected instances that have no drain of their own, and undrains the others. */
export function SelectionButtons({
  service,
  rows,
}: {
  readonly service: string;
  readonly rows: readonly InstanceRow[];
}): JSX.Element | null {
  const seen = useLive(overridesOf({ service })).value.value;
  if (seen === undefined) return null;

  const byVerb = Map.groupBy(rows, ({ instance }) => toggleDrain(seen, subjectOf(instance)).verb);
  return (
    <>
      {(["set", "end"] as const).map((verb) => {
        const group = byVerb.get(verb) ?? [];
        const selection = group.map(({ instance }) => subjectOf(instance));
        const [subject] = selection;
        return subject === undefined ? null : (
          <ActionButton key={verb} action={{ verb, kind: "Drain", subject, selection, seen, rows: group }} />
        );
      })}
    </>
  );
}
