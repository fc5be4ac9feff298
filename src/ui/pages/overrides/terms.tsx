/** Describes an override: its subject, reason, author, start and end. */
import type { JSX } from "preact";
import type { ActivityEvent } from "../../../client/watch/activity.ts";
import { overridesOf } from "../../data/sources/overrides.ts";
import { findEntry, type Entry, type Setting, type Subject } from "../../model/overrides.ts";
import { Age } from "../../parts/age.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { renderMoment } from "../../text/age.ts";
import { text } from "./text.ts";

export function useSubjectName({ Node, ServiceID }: Subject): string {
  const words = useText(text);
  return ServiceID === "" ? words.node(Node) : words.instance(ServiceID, Node);
}

function useMoment(): (atMs: number) => string {
  const { nowMs, language } = useUi();
  return (atMs) => renderMoment(atMs, { nowMs: nowMs.peek(), language: language.value });
}

function End({ setting: { ExpiresAt } }: { readonly setting: Setting }): JSX.Element {
  const words = useText(text);
  const moment = useMoment();
  return <>{ExpiresAt === undefined ? words.noEnd : words.until(moment(ExpiresAt))}</>;
}

export function Terms({ entry: { record, kind, setting } }: { readonly entry: Entry }): JSX.Element {
  const words = useText(text);
  const moment = useMoment();
  const { Reason, Author, AccessorID, Time } = setting;
  const { IsAbsent, RetainedUntil, OwnerWeights } = record;
  return (
    <>
      {Reason === "" ? null : <p>{Reason}</p>}
      <p class="quiet">
        {AccessorID === "" ? null : (
          <span title={AccessorID}>{words.by(Author || AccessorID.slice(0, 8))} · </span>
        )}
        <Age at={Time} /> · <End setting={setting} />
        {kind === "Weight" && OwnerWeights.Passing > 0
          ? ` · ${words.registered(OwnerWeights.Passing)}`
          : null}
      </p>
      {IsAbsent ? (
        <p>{RetainedUntil === undefined ? words.absent : words.absentUntil(moment(RetainedUntil))}</p>
      ) : null}
    </>
  );
}

/** Shows the planned end of the override that an event set, while it applies. Its actual end is another event. */
export function EventEnd({ event }: { readonly event: ActivityEvent }): JSX.Element | null {
  // One list serves all rows of the timeline.
  const records = useLive(overridesOf({})).value.value ?? [];
  const setting = findEntry(records, event, event.Operation === "drain" ? "Drain" : "Weight")?.setting;
  return setting === undefined || setting.Time !== event.Time ? null : (
    <span class="tag">
      <End setting={setting} />
    </span>
  );
}
