/** Import dialog: previews the changes in a file, then applies them. */
import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import { kvGetMany } from "../../../../client/kv/changes.ts";
import { DecodeError } from "../../../../lib/errors.ts";
import type { AgentApi } from "../../../data/live.ts";
import { readKeyFile } from "../../../model/kv/key-file.ts";
import { compareEntries, planImport, type ImportRow } from "../../../model/kv/plans.ts";
import { ErrorMessage } from "../../../parts/error-message.tsx";
import { useProblemText } from "../../../parts/loaded.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { renderCount } from "../../../text/language.ts";
import { Batch } from "./batch.tsx";
import { ValueComparison } from "../edit/comparison.tsx";
import { text } from "./text.ts";

async function readRows(agent: AgentApi, file: File, prefix: string): Promise<readonly ImportRow[]> {
  const entries = await readKeyFile(new Uint8Array(await file.arrayBuffer()));
  const placed = entries.map((entry) => ({ ...entry, key: prefix + entry.key }));
  return compareEntries(placed, await kvGetMany(agent, [...new Set(placed.map(({ key }) => key))]));
}

/** Maximum rows listed per category. */
const rowsMax = 100;

/** Imports keys at the paths in the file, or optionally under `prefix`. */
export function ImportDialog({
  prefix,
  onClose,
}: {
  readonly prefix: string;
  readonly onClose: () => void;
}): JSX.Element {
  const words = useText(text);
  const { live, notices, language } = useUi();
  const problemText = useProblemText();
  const [file, setFile] = useState<File>();
  const [isBelow, setBelow] = useState(false);
  const [rows, setRows] = useState<readonly ImportRow[]>();
  const [error, setError] = useState("");
  const steps = useMemo(() => (rows === undefined ? [] : planImport(rows)), [rows]);

  const read = (chosen: File | undefined, below: boolean): void => {
    setFile(chosen);
    setBelow(below);
    setRows(undefined);
    setError("");
    if (chosen === undefined) return;
    readRows(live.agent, chosen, below ? prefix : "").then(setRows, (thrown: unknown) => {
      setError(thrown instanceof DecodeError ? thrown.message : problemText(thrown));
    });
  };

  return (
    <Batch
      title={words.importKeys}
      act={words.write(renderCount(steps.length, language.value), steps.length)}
      steps={steps}
      onClose={onClose}
      onDone={(done) =>
        notices.notify(words.manyWritten(renderCount(done.length, language.value), done.length))
      }
    >
      <p>
        <input
          type="file"
          accept=".json,.yaml,.yml,.txt,application/json"
          aria-label={words.file}
          onChange={(event) => read(event.currentTarget.files?.[0], isBelow)}
        />
      </p>
      <p class="quiet">{words.fileWhy}</p>
      {prefix === "" ? null : (
        <label>
          <input
            type="checkbox"
            checked={isBelow}
            onChange={(event) => read(file, event.currentTarget.checked)}
          />{" "}
          {words.importBelow(prefix)}
        </label>
      )}
      <ErrorMessage text={error} />
      {rows === undefined ? null : <Preview rows={rows} />}
    </Batch>
  );
}

/** Lists the new, changed and unchanged keys. */
function Preview({ rows }: { readonly rows: readonly ImportRow[] }): JSX.Element {
  const words = useText(text);
  const { language } = useUi();

  return (
    <div role="status">
      {(["new", "changed", "equal"] as const).map((kind) => {
        const some = rows.filter((row) => row.kind === kind);
        const rest = some.length - rowsMax;
        if (some.length === 0) return null;
        return (
          <details key={kind} class="preview" open={kind !== "equal" && some.length <= 10}>
            <summary>{words[`import_${kind}`](renderCount(some.length, language.value))}</summary>
            <ul class="mono refusals">
              {some.slice(0, rowsMax).map(({ entry, present }) => (
                <li key={entry.key}>
                  {kind === "changed" ? (
                    <Change name={entry.key} before={present?.Value} after={entry.value} />
                  ) : (
                    entry.key
                  )}
                </li>
              ))}
              {rest > 0 ? <li class="quiet">{words.andMore(renderCount(rest, language.value))}</li> : null}
            </ul>
          </details>
        );
      })}
    </div>
  );
}

/** Diff of one key, computed when expanded. */
function Change({
  name,
  before,
  after,
}: {
  readonly name: string;
  readonly before: Uint8Array | undefined;
  readonly after: Uint8Array;
}): JSX.Element {
  const words = useText(text);
  const [isOpen, setOpen] = useState(false);
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{name}</summary>
      {isOpen ? <ValueComparison titles={[words.present, words.inFile]} left={before} right={after} /> : null}
    </details>
  );
}
