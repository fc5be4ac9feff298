/** Text editor for config entries. The servers validate, and every write is a compare-and-set. */
import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { ClientUseError } from "../../../client/http/errors.ts";
import { numberField, type JsonRecord } from "../../../client/json/shape.ts";
import { entryKeyOf, writeEntry, type EntryKey } from "../../../client/mesh/config-entries.ts";
import { parseEntry } from "../../../client/mesh/entry-parser.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import { renderEntry, withSecretsOf } from "../../model/mesh/entry-text.ts";
import { ErrorMessage } from "../../parts/error-message.tsx";
import { useServerErrorText } from "../../parts/rows/use-disabled-reason.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { messages } from "../../text/language.ts";
import { examples } from "./examples.ts";
import { LineDifference } from "../../parts/line-difference.tsx";
import { EntryTargets } from "../service/mesh/target-health.tsx";

const text = messages({
  en: {
    entry: "Entry (JSON or HCL)",
    example: "Start from an example",
    save: "Save",
    create: "Create",
    cancel: "Cancel",
    saved: (name: string) => `Saved ${name}.`,
    changes: "Your changes",
    theirs: "Someone else changed this entry while you were editing:",
    discard: "Discard mine",
    keep: "Keep mine",
    conflict: "Not saved: someone else changed or deleted this entry.",
    exists: (name: string) => `Not created: ${name} already exists.`,
    renamed: "Kind and Name cannot change. Create a new entry instead.",
  },
  zh: {
    entry: "条目（JSON 或 HCL）",
    example: "从示例开始",
    save: "保存",
    create: "创建",
    cancel: "取消",
    saved: (name: string) => `已保存 ${name}。`,
    changes: "您的修改",
    theirs: "在您编辑期间，其他人修改了此条目：",
    discard: "放弃我的修改",
    keep: "保留我的修改",
    conflict: "未保存：其他人已修改或删除了此条目。",
    exists: (name: string) => `未创建：${name} 已存在。`,
    renamed: "Kind 和 Name 不能更改。请新建一个条目。",
  },
});

const titleOf = ({ kind, name }: EntryKey): string => `${kind}/${name}`;
const exampleOf = (Kind: string): string => renderEntry({ Kind, ...examples[Kind] });

/** Treats the parser's warnings as errors, since each means that some of the text would be dropped or changed. */
function parseStrictly(source: string): JsonRecord {
  return parseEntry(source, (warning) => {
    throw new ClientUseError(warning);
  });
}

/** Returns undefined for text that is still being typed. Saving reports the error. */
function parsedOrNothing(source: string): JsonRecord | undefined {
  try {
    return parseStrictly(source);
  } catch (error) {
    if (error instanceof ProconsulError) return undefined;
    throw error;
  }
}

export function NewEntry(): JSX.Element {
  const words = useText(text);
  const { live, router } = useUi();
  const [source, setSource] = useState(() => exampleOf("service-defaults"));

  const create = async (): Promise<EntryKey> => {
    const entry = parseStrictly(source);
    const key = entryKeyOf(entry);
    if (!(await writeEntry(live.agent, entry, 0))) throw new ClientUseError(words.exists(titleOf(key)));
    return key;
  };

  return (
    <>
      <label class="choice">
        {words.example}
        <select onChange={({ currentTarget }) => setSource(exampleOf(currentTarget.value))}>
          {Object.keys(examples).map((kind) => (
            <option key={kind}>{kind}</option>
          ))}
        </select>
      </label>
      <Form
        source={source}
        onChange={setSource}
        act={words.create}
        write={create}
        cancelHref={router.href({ page: "config" })}
      />
    </>
  );
}

/** `stored` is the live entry. The text follows it until the user types. */
export function EntryEditor({ stored }: { readonly stored: JsonRecord }): JSX.Element {
  const words = useText(text);
  const { live, router } = useUi();
  const [draft, setDraft] = useState<{ readonly base: JsonRecord; readonly source: string }>();

  const { base, source } = draft ?? { base: stored, source: renderEntry(stored) };
  const key = entryKeyOf(stored);
  const [before, theirs] = [renderEntry(base), renderEntry(stored)];
  // Rewrites that change nothing visible are no conflict.
  const isOutdated = before !== theirs;

  const save = async (): Promise<EntryKey> => {
    const entry = withSecretsOf(stored, parseStrictly(source));
    if (titleOf(entryKeyOf(entry)) !== titleOf(key)) throw new ClientUseError(words.renamed);
    const index = numberField(isOutdated ? base : stored, "ModifyIndex");
    if (!(await writeEntry(live.agent, entry, index))) throw new ClientUseError(words.conflict);
    return key;
  };

  return (
    <Form
      source={source}
      onChange={(typed) => setDraft({ base, source: typed })}
      act={words.save}
      write={save}
      cancelHref={router.href({ page: "configEntry", ...key })}
    >
      {isOutdated ? (
        <div class="banner" role="status">
          <LineDifference title={words.theirs} before={before} after={theirs} />
          <div class="toolbar">
            <button type="button" onClick={() => setDraft(undefined)}>
              {words.discard}
            </button>
            <button type="button" onClick={() => setDraft({ base: stored, source })}>
              {words.keep}
            </button>
          </div>
        </div>
      ) : null}
      {source === before ? null : <LineDifference title={words.changes} before={before} after={source} />}
    </Form>
  );
}

function Form({
  source,
  onChange,
  act,
  write,
  cancelHref,
  children,
}: {
  readonly source: string;
  readonly onChange: (source: string) => void;
  readonly act: string;
  /** Resolves to the written entry, whose page opens then. */
  readonly write: () => Promise<EntryKey>;
  readonly cancelHref: string;
  /** Shown beside the text. */
  readonly children?: ComponentChildren;
}): JSX.Element {
  const words = useText(text);
  const { notices, router } = useUi();
  const errorText = useServerErrorText();
  const [state, setState] = useState({ isBusy: false, fault: "" });

  const submit = (event: Event): void => {
    event.preventDefault();
    setState({ isBusy: true, fault: "" });
    write().then(
      (key) => {
        notices.notify(words.saved(titleOf(key)));
        router.go({ page: "configEntry", ...key });
      },
      (error: unknown) => setState({ isBusy: false, fault: errorText(error) }),
    );
  };

  return (
    <form class="entry-form" onSubmit={submit}>
      <div>
        <label class="field">
          {words.entry}
          <textarea
            class="code mono"
            rows={Math.min(24, Math.max(10, source.split("\n").length + 1))}
            spellcheck={false}
            autocapitalize="off"
            value={source}
            onInput={({ currentTarget }) => onChange(currentTarget.value)}
          />
        </label>
        <ErrorMessage text={state.fault} />
        <div class="toolbar">
          <button type="submit" class="main" data-keys="ctrl+s" disabled={state.isBusy}>
            {act}
          </button>
          <a class="button" href={cancelHref}>
            {words.cancel}
          </a>
        </div>
      </div>
      <div>
        {children}
        <EntryTargets entry={parsedOrNothing(source)} />
      </div>
    </form>
  );
}
