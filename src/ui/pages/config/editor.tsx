/** Text editor for config entries. The servers validate, and every write is a compare-and-set. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { ClientUseError } from "../../../client/http/errors.ts";
import { type JsonRecord, toRecord, textField } from "../../../client/json/shape.ts";
import { entryKeyOf } from "../../../client/mesh/config-entries.ts";
import { parseEntry } from "../../../client/mesh/entry-parser.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import {
  renderEntry,
  unknownProtocols,
  withSecretsOf,
  unknownGatewayModes,
  withMarkOf,
} from "../../model/mesh/entry-text.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { messages } from "../../text/language.ts";
import { examples } from "./examples.ts";
import { LineDifference } from "../../parts/line-difference.tsx";
import { EntryTargets } from "../service/mesh/target-health.tsx";
import type { Route } from "../../model/address.ts";
import { configEntry } from "../../writers/config-entries.ts";
import { EditForm } from "../../writes/edit-form.tsx";
import { useEdit, type Edit } from "../../writes/use-edit.ts";
import { ManagedWarning } from "../../parts/external-source.tsx";
import { useOpenSaved } from "../../writes/use-open-saved.ts";
import { ownerOf } from "../../model/external-source.ts";
import { truncatedFields } from "../../model/mesh/entry-fractions.ts";

const text = messages({
  en: {
    entry: "Entry (JSON or HCL)",
    example: "Start from an example",
    replace: "Replace your text with this example?",
    protocol: (name: string) =>
      `“${name}” is not a known protocol, so proxies treat it as tcp. Use tcp, http, http2 or grpc.`,
    mode: (name: string) => `“${name}” is not a mesh gateway mode. Use none, local or remote.`,
    fraction: (field: string) =>
      `Saving drops the fraction of ${field}. Use a whole number, or for a duration a unit, as in "1.5s".`,
    release: 'Removing the mark has no effect. To release the entry, set "managed-by" to "" in Meta.',
    cancel: "Cancel",
    changes: "Your changes",
    renamed: "Kind, Name and Namespace cannot change. Create a new entry instead.",
  },
  zh: {
    entry: "条目（JSON 或 HCL）",
    example: "从示例开始",
    replace: "用此示例替换您输入的内容？",
    protocol: (name: string) =>
      `“${name}”不是已知的协议，代理会将其视为 tcp。请使用 tcp、http、http2 或 grpc。`,
    mode: (name: string) => `“${name}” 不是网格网关模式。请使用 none、local 或 remote。`,
    fraction: (field: string) => `保存时会舍去 ${field} 的小数部分。请使用整数；时长请带单位，如 "1.5s"。`,
    release: '删除该标记不起作用。要解除管理，请在 Meta 中将 "managed-by" 设为 ""。',
    cancel: "取消",
    changes: "您的修改",
    renamed: "Kind、Name 和 Namespace 不能更改。请新建一个条目。",
  },
});

const exampleOf = (Kind: string): JsonRecord => ({ Kind, ...examples[Kind] });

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

interface EntryFields {
  readonly source: string;
}

const toFields = (entry: JsonRecord): EntryFields => ({ source: renderEntry(entry) });

export function NewEntry(): JSX.Element {
  const words = useText(text);
  const openSaved = useOpenSaved();
  const edit = useEdit({
    resource: configEntry,
    row: exampleOf("service-defaults"),
    isNew: true,
    toFields,
    apply: (_, { source }) => parseStrictly(source),
    onSaved: (entry) =>
      openSaved({ page: "configEntry", ...entryKeyOf(entry) }, textField(entry, "Namespace")),
  });

  const [kind, setKind] = useState("service-defaults");
  const choose = (select: HTMLSelectElement): void => {
    const isTyped = edit.value.source.trim() !== "" && edit.value.source !== toFields(exampleOf(kind)).source;
    if (isTyped && !confirm(words.replace)) {
      select.value = kind;
      return;
    }
    setKind(select.value);
    edit.change(toFields(exampleOf(select.value)));
  };

  return (
    <>
      <label class="choice">
        {words.example}
        <select value={kind} onChange={({ currentTarget }) => choose(currentTarget)}>
          {Object.keys(examples).map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </label>
      <Form edit={edit} cancelTo={{ page: "config" }} />
    </>
  );
}

/** `stored` is the live entry. */
export function EntryEditor({ stored }: { readonly stored: JsonRecord }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const route = { page: "configEntry", ...entryKeyOf(stored) } as const;

  const apply = (current: JsonRecord, { source }: EntryFields): JsonRecord => {
    const entry = withMarkOf(current, withSecretsOf(current, parseStrictly(source)));
    const [before, after] = [configEntry.identify(current), configEntry.identify(entry)];
    const isMoved = after.namespace && after.namespace !== (before.namespace || "default");
    if (after.name !== before.name || isMoved) throw new ClientUseError(words.renamed);
    return entry;
  };
  const edit = useEdit({
    resource: configEntry,
    row: stored,
    isNew: false,
    toFields,
    apply,
    onSaved: () => router.go(route),
  });

  return <Form edit={edit} cancelTo={route} />;
}

function Form({
  edit,
  cancelTo,
}: {
  readonly edit: Edit<JsonRecord, EntryFields>;
  readonly cancelTo: Route;
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const { source } = edit.value;
  const entry = parsedOrNothing(source);
  const marked = entry && withMarkOf(edit.base, entry);
  const written = marked === undefined || marked === entry ? source : renderEntry(marked);
  const meta = toRecord(edit.base["Meta"]);
  const cancel = (
    <a class="button" href={router.href(cancelTo)} onClick={edit.discard}>
      {words.cancel}
    </a>
  );
  const aside = (
    <>
      {edit.isNew || !edit.isChanged ? null : (
        <LineDifference title={words.changes} before={renderEntry(edit.base)} after={written} />
      )}
      <EntryTargets entry={entry} />
    </>
  );

  return (
    <EditForm edit={edit} permission={undefined} tools={cancel} aside={aside}>
      <ManagedWarning meta={meta} />
      <label class="field">
        {words.entry}
        <textarea
          class="code mono"
          rows={Math.min(24, Math.max(10, source.split("\n").length + 1))}
          spellcheck={false}
          autocapitalize="off"
          value={source}
          onInput={({ currentTarget }) => edit.change({ source: currentTarget.value })}
        />
      </label>
      {ownerOf(meta) === "" ? null : <p class={marked === entry ? "quiet" : "page-alert"}>{words.release}</p>}
      <Warnings entry={entry ?? {}} />
    </EditForm>
  );
}

/** Names the values that the servers accept, but that do not take effect as written. */
function Warnings({ entry }: { readonly entry: JsonRecord }): JSX.Element {
  const words = useText(text);

  const warnings = [
    ...unknownProtocols(entry).map(words.protocol),
    ...unknownGatewayModes(entry).map(words.mode),
    ...truncatedFields(entry).map(words.fraction),
  ];
  return (
    <>
      {warnings.map((warning) => (
        <p key={warning} class="page-alert" role="status">
          {warning}
        </p>
      ))}
    </>
  );
}
