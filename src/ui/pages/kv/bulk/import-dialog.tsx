/** Import dialog: previews the changes in a file, then applies them. */
import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import { openWebClient } from "../../../../client/http/web-client.ts";
import { planImport, type ImportRow } from "../../../model/kv/plans.ts";
import { ErrorMessage } from "../../../parts/error-message.tsx";
import { lazy } from "../../../parts/lazy.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { renderCount } from "../../../text/language.ts";
import { Batch, countSteps } from "./batch.tsx";
import { Masked } from "../masked.tsx";
import { usePlan } from "../use-plan.ts";
import { Checkbox } from "./checkbox.tsx";
import { readImportPlan, type ImportChoice, type ImportPlan } from "./import-plan.ts";
import { text } from "./text.ts";

const Replacement = lazy(async () => (await import("../edit/replacement.tsx")).Replacement);

/** Maximum rows listed per category. */
const rowsMax = 100;

const noChoice: ImportChoice = { file: undefined, prefix: "", replaced: "", keepsNamespace: false };

/** Imports keys at the paths in the file, or optionally under `prefix`. */
export function ImportDialog({ prefix }: { readonly prefix: string }): JSX.Element {
  const words = useText(text);
  const { access, notices, language, router } = useUi();
  const [choice, setChoice] = useState(noChoice);
  const { value: plan, error } = usePlan(choice, (agent) => {
    const page = { address: location.origin, token: access.token.peek(), datacenter: agent.datacenter };
    return readImportPlan(agent, choice, (namespace) => openWebClient({ ...page, namespace }));
  });

  // Keeps the options while their own change reloads the plan, or fails to.
  const lastPlan = useRef(plan);
  lastPlan.current = plan ?? lastPlan.current;
  const fileNamespace = lastPlan.current?.fileNamespace;

  const groups = plan?.groups ?? [];
  const batches = groups
    .map(({ namespace, rows }) => ({ namespace, steps: planImport(rows) }))
    .filter(({ steps }) => steps.length > 0);
  const count = countSteps(batches);
  const namesNamespaces = fileNamespace !== undefined || groups.length > 1;

  return (
    <Batch
      title={words.importKeys}
      act={words.write(renderCount(count, language.value), count)}
      batches={batches}
      onDone={({ length }) => {
        if (length > 0) notices.notify(words.manyWritten(renderCount(length, language.value), length));
      }}
    >
      <p>
        <input
          type="file"
          accept=".json,.yaml,.yml,.txt,application/json"
          aria-label={words.file}
          onChange={(event) =>
            setChoice({
              ...choice,
              file: event.currentTarget.files?.[0],
              replaced: "",
              keepsNamespace: false,
            })
          }
        />
      </p>
      <p class="quiet">{words.fileWhy}</p>
      {prefix === "" ? null : (
        <Placement
          prefix={prefix}
          folders={lastPlan.current?.folders ?? []}
          choice={choice}
          onChange={setChoice}
        />
      )}
      {fileNamespace === undefined ? null : (
        <Checkbox
          label={words.importInto(fileNamespace)}
          checked={choice.keepsNamespace}
          onChange={(keepsNamespace) => setChoice({ ...choice, keepsNamespace })}
        />
      )}
      <ErrorMessage text={error} />
      {groups.map(({ namespace, rows }) => (
        <section key={namespace}>
          {namesNamespaces ? <h3>{words.inNamespace(namespace || router.namespace || "default")}</h3> : null}
          <Preview namespace={namespace} rows={rows} />
        </section>
      ))}
    </Batch>
  );
}

/** Offers to import under `prefix`, and to replace one of the file's `folders` with it. */
function Placement({
  prefix,
  folders,
  choice,
  onChange,
}: {
  readonly prefix: string;
  readonly folders: readonly string[];
  readonly choice: ImportChoice;
  readonly onChange: (choice: ImportChoice) => void;
}): JSX.Element {
  const words = useText(text);
  return (
    <>
      <Checkbox
        label={words.importBelow(prefix)}
        checked={choice.prefix !== ""}
        onChange={(isBelow) => onChange({ ...choice, prefix: isBelow ? prefix : "", replaced: "" })}
      />
      {choice.prefix === "" || folders.length === 0 ? null : (
        <label class="new-name">
          {words.replacedFolder}
          <select
            value={choice.replaced}
            onChange={(event) => onChange({ ...choice, replaced: event.currentTarget.value })}
          >
            <option value="">{words.noFolder}</option>
            {folders.map((folder) => (
              <option key={folder} value={folder}>
                {folder}
              </option>
            ))}
          </select>
        </label>
      )}
    </>
  );
}

/** Lists the new, changed, expired and unchanged keys. */
function Preview({ namespace, rows }: ImportPlan["groups"][number]): JSX.Element {
  const words = useText(text);
  const { language } = useUi();

  const describe = ({ key, expiresAtMs }: ImportRow["entry"], present: ImportRow["present"]): string => {
    if (expiresAtMs !== undefined) return `${key} · ${words.expires(new Date(expiresAtMs).toISOString())}`;
    return present?.ExpiresAt === undefined ? key : `${key} · ${words.losesTtl}`;
  };

  return (
    <div role="status">
      {(["new", "changed", "expired", "equal"] as const).map((kind) => {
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
                    <Change
                      name={describe(entry, present)}
                      namespace={namespace}
                      entry={entry}
                      present={present}
                    />
                  ) : (
                    describe(entry, present)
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
  namespace,
  entry,
  present,
}: Pick<ImportRow, "entry" | "present"> & {
  readonly name: string;
  readonly namespace: string;
}): JSX.Element {
  const words = useText(text);
  const [isOpen, setOpen] = useState(false);
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{name}</summary>
      {isOpen && present !== undefined ? (
        <Masked name={entry.key}>
          <Replacement
            titles={[words.present, words.inFile]}
            seen={present}
            namespace={namespace}
            wanted={entry}
          />
        </Masked>
      ) : null}
    </details>
  );
}
