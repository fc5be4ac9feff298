/** Reviews the edits of a folder's table, and saves all of them or none. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { ClientUseError } from "../../../../client/http/errors.ts";
import type { KvPair } from "../../../../client/kv/kv.ts";
import { valuesOf } from "../../../data/sources/key-values.ts";
import {
  conflictOf,
  inlineFormOf,
  planInlineEdit,
  type InlineEdit,
  type InlineEdits,
} from "../../../model/kv/inline-edits.ts";
import { labelOf } from "../../../model/kv/paths.ts";
import { bytesOfText } from "../../../model/kv/text-bytes.ts";
import { findSyntaxProblem, type SyntaxProblem } from "../../../model/kv/validate.ts";
import { syntaxOfEdit } from "../../../model/kv/value.ts";
import { reloadWhenServed } from "../../../parts/lazy.ts";
import { ProblemPanel } from "../../../parts/loaded.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { useLive } from "../../../parts/hooks/use-live.ts";
import { folderSave } from "../../../writers/keys.ts";
import type { Perform } from "../../../writes/use-write.ts";
import type { InlineEditing } from "./use-inline-edits.ts";
import { ValueComparison } from "../edit/comparison.tsx";
import { ReviewDialog, SyntaxNotice } from "../edit/review.tsx";
import { text } from "../edit/text.ts";

/** Encodes an edit in the encoding and line endings of the current value. */
function encodeEdit({ text: typed }: InlineEdit, now: KvPair | undefined): Uint8Array {
  const form = now && inlineFormOf(now);
  return typeof form === "object" ? bytesOfText(typed, form) : new TextEncoder().encode(typed);
}

export function InlineReview({
  prefix,
  editing,
  onSaved,
}: {
  readonly prefix: string;
  readonly editing: InlineEditing;
  readonly onSaved: () => void;
}): JSX.Element | null {
  const words = useText(text);
  const { notices } = useUi();
  const [opened] = useState(editing.edits.peek());
  const problems = useSyntaxProblems(opened);
  const current = useLive(valuesOf(prefix, [...opened.keys()]));

  const pairs = current.value.value?.pairs;
  const { problem } = current.freshness.value;
  if (problems === undefined || (pairs === undefined && problem === undefined)) return null;

  const rows = [...editing.edits.value].map(([name, edit]) => ({ name, edit, now: pairs?.get(name) }));
  const save = async (perform: Perform): Promise<void> => {
    const changes = rows.flatMap(({ edit, now }) => (now ? planInlineEdit(now, encodeEdit(edit, now)) : []));
    const [refusal] = await perform(folderSave, prefix, changes);
    if (refusal !== undefined) throw new ClientUseError(`${words.nothingSaved} ${refusal}`);

    editing.clear();
    notices.notify(words.savedValues(changes.length));
    onSaved();
  };

  const isBlocked = rows.length === 0 || rows.some(({ edit, now }) => conflictOf(edit, now) !== undefined);
  const isValid = rows.every(({ name }) => problems.get(name) === undefined);

  return (
    <ReviewDialog
      title={words.saveValues(rows.length)}
      state={isBlocked ? "blocked" : isValid ? "valid" : "invalid"}
      onSave={save}
      identity={folderSave.identify(prefix)}
    >
      {rows.length > 1 ? <p class="quiet">{words.atomic}</p> : null}
      {pairs === undefined && problem !== undefined ? (
        <ProblemPanel problem={problem} />
      ) : (
        rows.map((row) => (
          <Change key={row.name} {...row} problem={problems.get(row.name)} editing={editing} />
        ))
      )}
    </ReviewDialog>
  );
}

type Problems = ReadonlyMap<string, SyntaxProblem | undefined>;

/** Validates the edits; `undefined` while the parser loads. */
function useSyntaxProblems(edits: InlineEdits): Problems | undefined {
  const [problems, setProblems] = useState<Problems>();
  useEffect(() => {
    const checks = [...edits].map(
      async ([key, edit]) => [key, await findSyntaxProblem(edit.text, syntaxOfEdit(edit, key))] as const,
    );
    Promise.all(checks).then((found) => setProblems(new Map(found)), reloadWhenServed);
  }, [edits]);
  return problems;
}

function Change({
  name,
  edit,
  now,
  problem,
  editing,
}: {
  readonly name: string;
  readonly edit: InlineEdit;
  readonly now: KvPair | undefined;
  readonly problem: SyntaxProblem | undefined;
  readonly editing: InlineEditing;
}): JSX.Element {
  const words = useText(text);
  const conflict = conflictOf(edit, now);
  const form = now && inlineFormOf(now);
  const why =
    conflict === "changed" ? "savedMeanwhile" : conflict === "deleted" ? "deletedMeanwhile" : "needsEditor";

  return (
    <section>
      <h3 class="mono">{labelOf(name)}</h3>
      {conflict === undefined ? null : (
        <div class="conflict">
          <p role="alert">{words[why]}</p>
          <div class="toolbar">
            <button type="button" onClick={() => editing.set(name, undefined)}>
              {words.discardMine}
            </button>
            {typeof form === "object" ? (
              <button type="button" onClick={() => editing.set(name, { ...edit, base: form.text })}>
                {words.keepMine}
              </button>
            ) : null}
          </div>
        </div>
      )}
      <SyntaxNotice problem={problem} />
      <ValueComparison titles={[words.before, words.after]} left={now?.Value} right={encodeEdit(edit, now)} />
    </section>
  );
}
