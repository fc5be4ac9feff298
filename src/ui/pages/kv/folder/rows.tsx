/** Rows of a folder's table. */
import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import type { KvPair } from "../../../../client/kv/kv.ts";
import type { KeyValues } from "../../../data/sources/key-values.ts";
import { conflictOf, inlineFormOf, type InlineEdit } from "../../../model/kv/inline-edits.ts";
import { isFolder, labelOf } from "../../../model/kv/paths.ts";
import { formOf, syntaxOf } from "../../../model/kv/value.ts";
import { Icon } from "../../../parts/icon.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { renderSize } from "../../../text/size.ts";
import { LastChange } from "../last-change.tsx";
import { Masked } from "../masked.tsx";
import { ActionButtons, ActionMenu, type PathActions } from "../bulk/path-actions.tsx";
import { text } from "./text.ts";
import type { InlineEditing } from "./use-inline-edits.ts";

interface RowProps {
  readonly path: string;
  readonly actions: PathActions;
  readonly disabledReason: string | undefined;
}

export function FolderRow(props: RowProps): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  return (
    <tr class="is-folder">
      <th scope="row">
        <a href={router.href({ page: "folder", prefix: props.path })}>
          <Icon name="folder" />
          {labelOf(props.path)}
        </a>
      </th>
      <td />
      <td>{words.folder}</td>
      <td />
      <td class="changed" />
      <td>
        <RowMenu {...props} />
      </td>
    </tr>
  );
}

function RowMenu({ path, ...rest }: RowProps): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  return (
    <ActionMenu label={words.actionsFor(labelOf(path))} isCompact>
      {isFolder(path) ? null : (
        <a class="button" href={router.href({ page: "key", key: path }, { view: "history" })}>
          {words.history}
        </a>
      )}
      <ActionButtons acts={["rename", "duplicate", "copy", "delete"]} paths={[path]} {...rest} />
    </ActionMenu>
  );
}

/** Collapses a text to the start of one line. */
function previewOf(fullText: string): string {
  return fullText.slice(0, 1_000).replaceAll(/\s+/gu, " ").slice(0, 200);
}

export function KeyRow({
  values,
  editing,
  onReview,
  ...row
}: RowProps & {
  readonly values: KeyValues | undefined;
  readonly editing: InlineEditing;
  readonly onReview: () => void;
}): JSX.Element {
  const { path, disabledReason } = row;
  const words = useText(text);
  const { router, language } = useUi();

  const pair = values?.pairs.get(path);
  const { form, stored } = useMemo(() => {
    const inline = pair && inlineFormOf(pair);
    const readable = pair === undefined || inline === "large" ? undefined : formOf(pair.Value);
    return { form: inline, stored: readable?.kind === "text" ? readable.text : undefined };
  }, [pair]);

  const size = sizeOf(values, path);
  const obstacle = typeof form === "string" ? form : skipReasonOf(values, path, size);
  const storedText = stored ?? "";
  const edit = editing.edits.value.get(path);
  const name = isFolder(path) ? words.ownKey : labelOf(path);
  const isEditable = typeof form === "object" && disabledReason === undefined;

  return (
    <tr class={edit === undefined ? undefined : "is-edited"}>
      <th scope="row">
        <a href={router.href({ page: "key", key: path })}>
          <Icon name="file" />
          {name}
        </a>
      </th>
      <td>
        <Masked name={path}>
          {isEditable || edit !== undefined ? (
            <ValueField
              // A new field has nothing to undo.
              key={edit?.isPurged}
              label={words.valueLabel(name)}
              value={edit?.text ?? storedText}
              onChange={(typed) =>
                editing.set(path, { base: storedText, index: pair?.ModifyIndex, ...edit, text: typed })
              }
              onRevert={() => editing.set(path, undefined)}
              onReview={onReview}
            />
          ) : (
            <div class="fixed-value" title={obstacle === undefined ? disabledReason : words.openKey}>
              {obstacle === undefined ? null : <span class="tag">{words[obstacle]}</span>}
              {previewOf(storedText)}
            </div>
          )}
        </Masked>
        <ConflictNote edit={edit} pair={pair} />
      </td>
      <td>{stored === undefined ? "" : words[`syntax_${syntaxOf(stored, path)}`]}</td>
      <td>{size === undefined ? "" : renderSize(size, language.value)}</td>
      <td class="changed">{pair === undefined ? null : <LastChange pair={pair} isBrief />}</td>
      {/* The actions would treat a key that ends in a slash as its whole folder. */}
      <td>{isFolder(path) ? null : <RowMenu {...row} />}</td>
    </tr>
  );
}

function sizeOf(values: KeyValues | undefined, path: string): number | undefined {
  return values?.pairs.get(path)?.Value.length ?? values?.skipped.get(path);
}

function skipReasonOf(
  values: KeyValues | undefined,
  path: string,
  size: number | undefined,
): "notLoaded" | "large" | undefined {
  if (values?.skipped.has(path) !== true) return undefined;
  return size === undefined ? "notLoaded" : "large";
}

function ConflictNote({
  edit,
  pair,
}: {
  readonly edit: InlineEdit | undefined;
  readonly pair: KvPair | undefined;
}): JSX.Element | null {
  const words = useText(text);
  if (edit === undefined || pair === undefined || conflictOf(edit, pair) === undefined) return null;
  return (
    <p class="row-conflict" role="alert">
      <Icon name="alert" /> {words.conflict}
    </p>
  );
}

const linesMax = 12;

/** Shows one line until it is focused. It then stays expanded, so that no row moves between press and release. */
function ValueField({
  label,
  value,
  onChange,
  onRevert,
  onReview,
}: {
  readonly label: string;
  readonly value: string;
  readonly onChange: (value: string) => void;
  readonly onRevert: () => void;
  readonly onReview: () => void;
}): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  const lineCount = value.split("\n").length;

  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.isComposing) return;
    if (event.key === "Escape") onRevert();
    else if (event.key === "Enter" && !event.shiftKey && lineCount === 1) onReview();
    else return;
    event.preventDefault();
  };

  return (
    <div class={isOpen ? "value-field is-open" : "value-field"}>
      <textarea
        aria-label={label}
        rows={isOpen ? Math.min(lineCount, linesMax) : 1}
        value={value}
        spellcheck={false}
        autocapitalize="off"
        autocomplete="off"
        onFocus={() => setOpen(true)}
        onInput={(event) => onChange(event.currentTarget.value)}
        onKeyDown={onKeyDown}
      />
      {isOpen ? null : (
        <div class="fixed-value" aria-hidden="true">
          {previewOf(value)}
        </div>
      )}
    </div>
  );
}
