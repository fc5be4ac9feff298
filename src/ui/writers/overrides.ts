/** Sets and ends drains and weights. One request changes all selected instances, or none. */
import {
  drain,
  listOverrides,
  resetWeight,
  setWeight,
  undrain,
  type Override,
  type OverrideTarget,
} from "../../client/overrides/overrides.ts";
import {
  entriesOf,
  recordsOf,
  selectionFilter,
  subjectKey,
  type Draft,
  type Entry,
  type SettingKind,
  type Subject,
} from "../model/overrides.ts";
import {
  RefusedWrite,
  requirePresent,
  type Identity,
  type WriteAgent,
  type Writer,
} from "../writes/writer.ts";

export interface SettingTarget {
  readonly kind: SettingKind;
  readonly subject: Subject;
  /** Replaces `subject` with several instances of its service. */
  readonly selection?: readonly Subject[] | undefined;
  /** Records that the page showed. */
  readonly seen: readonly Override[];
}

/** Returns the selected instances that are gone. */
export const overrideStart: Writer<SettingTarget, Draft & { readonly force: boolean }, readonly Subject[]> = {
  identify,
  async write(agent, target, { reason, duration, weight, force }) {
    await requireUnchanged(agent, target);

    const terms = { reason: reason || undefined, duration: duration.trim() || undefined };
    const request =
      target.kind === "Drain"
        ? drain(agent, selectorOf(target), { ...terms, force })
        : setWeight(agent, selectorOf(target), { ...terms, weight: Number(weight) });
    return skippedSubjects(target, await requirePresent(request));
  },
};

/** Returns the selected instances whose override is gone. */
export const overrideEnd: Writer<SettingTarget, undefined, readonly Subject[]> = {
  identify,
  async write(agent, target) {
    await requireUnchanged(agent, target);

    const changed = await (target.kind === "Drain" ? undrain : resetWeight)(agent, selectorOf(target));
    if (changed.length === 0) throw new RefusedWrite("gone");
    return skippedSubjects(target, changed);
  },
};

function identify({ subject: { Node, ServiceID, ServiceName }, selection }: SettingTarget): Identity {
  if (ServiceID === "") return { name: Node, reach: "datacenter", namespace: null };
  return { name: selection === undefined ? ServiceID : ServiceName, reach: "datacenter" };
}

function selectorOf({ subject, selection }: SettingTarget): OverrideTarget {
  const { Node: node, ServiceID: serviceId, ServiceName: service } = subject;
  if (selection !== undefined) return { service, filter: selectionFilter(selection) };
  return serviceId === "" ? { node, all: true } : { node, serviceId, service };
}

/** Rejects if the write would replace or end a setting that the operator has not seen. */
async function requireUnchanged(
  agent: WriteAgent,
  { kind, subject, selection, seen }: SettingTarget,
): Promise<void> {
  const { value } = await listOverrides(
    agent,
    selection === undefined ? { node: subject.Node } : { service: subject.ServiceName },
  );

  const known = new Set(entriesOf(seen).map(versionOf));
  const current = entriesOf(recordsOf(value, selection ?? [subject]));
  if (current.some((entry) => entry.kind === kind && !known.has(versionOf(entry)))) {
    throw new RefusedWrite("changed");
  }
}

function versionOf({ record, kind, setting }: Entry): string {
  return `${subjectKey(record)} ${kind} ${setting.Time}`;
}

function skippedSubjects(
  { selection = [] }: SettingTarget,
  changed: readonly Override[],
): readonly Subject[] {
  const keys = new Set(changed.map(subjectKey));
  return selection.filter((subject) => !keys.has(subjectKey(subject)));
}
