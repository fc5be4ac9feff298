/** Edits a stored object, or a new one, while others may change it. */
import { useRef, useState } from "preact/hooks";
import { ClientUseError } from "../../client/http/errors.ts";
import { stringifyExact } from "../../lib/text/stringify-exact.ts";
import { useText, useUi } from "../parts/ui.ts";
import { text } from "./edit-text.ts";
import { creationOf, updateOf, type Resource, type SaveResult } from "./resource.ts";
import { isSameValue, type Draft } from "./use-draft.ts";
import { useWrite, type Perform, type WriteRunner } from "./use-write.ts";
import type { Identity } from "./writer.ts";

export interface EditOptions<Row, Fields> {
  readonly resource: Resource<Row>;
  /** Names the form, if its page can show several. */
  readonly form?: string;
  /** The live row, or the blank one of a new object. */
  readonly row: Row;
  readonly isNew: boolean;
  /** Returns the form's fields, as plain JSON. */
  readonly toFields: (row: Row) => Fields;
  /** Returns `row` with the fields applied, and all else as it is. A thrown error is shown in the form. */
  readonly apply: (row: Row, fields: Fields) => Row;
  readonly onSaved?: (row: Row) => void;
  /** Called instead of `onSaved` for a new object. */
  readonly onCreated?: (row: Row) => void;
}

/** Texts of the version that a draft is based on, and of the one that was stored since. */
export interface Conflict {
  readonly before: string;
  readonly after: string;
  /** True if both changed one field. */
  readonly overlaps: boolean;
  /** True if the change may be an earlier save of this form, whose response was lost. */
  readonly mayBeOwn: boolean;
}

export interface Edit<Row, Fields> extends Draft<Fields>, Pick<WriteRunner, "isBusy" | "error"> {
  readonly isNew: boolean;
  /** Version that the draft is based on. */
  readonly base: Row;
  readonly identity: Identity;
  readonly conflict: Conflict | undefined;
  /** Bases the draft on the concurrent change. Fields that the operator did not change take its values. */
  readonly keepMine: () => void;
  /** Saves the fields of this render. Resolves to true if they were stored. */
  readonly save: () => Promise<boolean>;
}

interface BasedDraft<Row, Fields> {
  readonly base: Row;
  readonly value: Fields;
}

export function useEdit<Row, Fields extends object>(options: EditOptions<Row, Fields>): Edit<Row, Fields> {
  const { resource, form = "", isNew, toFields, apply, onSaved, onCreated = onSaved } = options;
  const words = useText(text);
  const { drafts, notices } = useUi();
  const { isBusy, error, mayBeApplied, run, clearError } = useWrite();
  const newId = useRef("");
  const [latest, setLatest] = useLatest(options.row);

  // The form follows the stored row until the operator types.
  const slot = drafts.slot<BasedDraft<Row, Fields>>(form);
  const { base, value } = slot.get() ?? { base: latest, value: toFields(latest) };
  const setDraft = (row: Row, fields: Fields): void =>
    slot.set(isSameValue(fields, toFields(row)) ? undefined : { base: row, value: fields });

  const create = (perform: Perform): Promise<SaveResult<Row>> => {
    if (!mayBeApplied) newId.current = randomUuid();
    const row = apply(base, value);
    return perform(
      creationOf(resource, { mayBeApplied }),
      resource.withId?.(row, newId.current) ?? row,
      undefined,
    );
  };

  const save = async (perform: Perform, signal: AbortSignal): Promise<void> => {
    const { isSaved, current } = await (isNew
      ? create(perform)
      : perform(updateOf(resource), base, (stored) => apply(stored, value)));
    if (!isNew) setLatest(current);
    if (!isSaved) throw new ClientUseError(mayBeApplied ? words.conflictOrOwn : words.conflict);

    // Keeps what was typed during the request.
    const typed = isNew ? value : (slot.get()?.value ?? value);
    setDraft(current, { ...toFields(current), ...changedFields(value, typed) });
    notices.notify((isNew ? words.created : words.saved)(resource.identify(current).name));
    if (!signal.aborted) (isNew ? onCreated : onSaved)?.(current);
  };

  const [before, after] = [resource.render(base), resource.render(latest)];
  const mine = changedFields(toFields(base), value);
  const overlaps = Object.keys(changedFields(toFields(base), toFields(latest))).some((name) => name in mine);

  return {
    isNew,
    isBusy,
    error,
    base,
    value,
    identity: resource.identify(base),
    isChanged: slot.get() !== undefined,
    // The operator's own save can arrive as a live update before its response.
    conflict:
      isNew || isBusy || before === after ? undefined : { before, after, overlaps, mayBeOwn: mayBeApplied },
    change: (changes) => setDraft(base, { ...(slot.get()?.value ?? value), ...changes }),
    discard: () => {
      slot.set(undefined);
      clearError();
    },
    keepMine: () => {
      setDraft(latest, { ...toFields(latest), ...mine });
      clearError();
    },
    save: () => run(save),
  };
}

/** `crypto.randomUUID` is missing on pages without HTTPS. */
function randomUuid(): string {
  const digits = Array.from(crypto.getRandomValues(new Uint8Array(32)), (byte) => (byte % 16).toString(16));
  return digits.join("").replace(/(.{8})(.{4})(.{4})(.{4})/u, "$1-$2-$3-$4-");
}

function changedFields<Fields extends object>(before: Fields, after: Fields): Partial<Fields> {
  const changed = Object.entries(after).filter(
    ([name, value]) => !isSameValue(value, Reflect.get(before, name)),
  );
  return Object.fromEntries(changed) as Partial<Fields>;
}

/**
 * Prefers the row that a save returned, until the live one changes. Their indexes cannot be compared, since a
 * secondary datacenter has its own.
 */
function useLatest<Row>(live: Row): readonly [Row, (row: Row) => void] {
  const liveVersion = stringifyExact(live);
  const [newer, setNewer] = useState<{ readonly row: Row; readonly replaces: string }>();
  return [
    newer?.replaces === liveVersion ? newer.row : live,
    (row) => setNewer({ row, replaces: liveVersion }),
  ];
}
