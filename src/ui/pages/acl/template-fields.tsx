/** Form fields for the templated policies of a token or role. */
import type { JSX } from "preact";
import type { TemplatedPolicy } from "../../../client/acl/rows.ts";
import { takesName, templateLabel } from "../../../client/acl/templates.ts";
import { policyTemplates } from "../../data/sources/access.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { text } from "./editor-text.ts";
import { usePageStyle } from "../../parts/page-style.ts";
import pickerStyle from "../../style/picker.css" with { type: "text" };
import { foldNamespace } from "../../../domain/namespaces.ts";

/** Renders nothing if there are no entries and the agent offers no templates, as with Consul 1.16. */
export function TemplateFields({
  entries,
  onChange,
}: {
  readonly entries: readonly TemplatedPolicy[];
  readonly onChange: (entries: readonly TemplatedPolicy[]) => void;
}): JSX.Element | null {
  usePageStyle(pickerStyle);
  const words = useText(text);
  const namespace = foldNamespace(useUi().router.namespace);
  // The other templates have rules for the whole cluster.
  const templates = (useLive(policyTemplates).value.value ?? []).filter(
    ({ TemplateName }) => namespace === "" || TemplateName === "builtin/service",
  );
  if (templates.length + entries.length === 0) return null;

  return (
    <fieldset class="field picker">
      <legend>{words.templates}</legend>
      {entries.map((entry, at) => (
        <Entry
          key={at}
          entry={entry}
          onChange={(changed) => onChange(entries.with(at, changed))}
          onRemove={() => onChange(entries.toSpliced(at, 1))}
        />
      ))}
      <select
        aria-label={`${words.templates}: ${words.add}`}
        value=""
        onChange={({ currentTarget }) => {
          const chosen = templates.find(({ TemplateName }) => TemplateName === currentTarget.value);
          currentTarget.value = "";
          if (chosen === undefined) return;
          const TemplateVariables = takesName(chosen) ? { Name: "" } : undefined;
          onChange([...entries, { TemplateName: chosen.TemplateName, TemplateVariables, Datacenters: [] }]);
        }}
      >
        <option value="">{words.add}</option>
        {templates.map(({ TemplateName, Description }) => (
          <option key={TemplateName} title={Description}>
            {TemplateName}
          </option>
        ))}
      </select>
    </fieldset>
  );
}

function Entry({
  entry,
  onChange,
  onRemove,
}: {
  readonly entry: TemplatedPolicy;
  readonly onChange: (entry: TemplatedPolicy) => void;
  readonly onRemove: () => void;
}): JSX.Element {
  const words = useText(text);
  const { TemplateName, TemplateVariables, Datacenters } = entry;

  return (
    <div class="toolbar">
      <button type="button" class="chip" aria-label={words.take(templateLabel(entry))} onClick={onRemove}>
        {TemplateName} ×
      </button>
      {TemplateVariables === undefined ? null : (
        <input
          aria-label={words.variable(TemplateName)}
          placeholder={words.variableHint}
          value={TemplateVariables.Name}
          required
          autocomplete="off"
          spellcheck={false}
          onInput={({ currentTarget }) =>
            onChange({ ...entry, TemplateVariables: { Name: currentTarget.value } })
          }
        />
      )}
      <input
        aria-label={words.datacenters(TemplateName)}
        placeholder={words.datacentersHint}
        value={Datacenters.join(",")}
        autocomplete="off"
        spellcheck={false}
        // Keeps empty items, so that a separator can be typed; `grantsOfDraft` drops them.
        onInput={({ currentTarget }) =>
          onChange({ ...entry, Datacenters: currentTarget.value.split(/[\s,]+/u) })
        }
      />
    </div>
  );
}
