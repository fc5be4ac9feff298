/** Form fields for the policies, roles, identities and templated policies of a token or role. */
import type { JSX } from "preact";
import type { AclLink, AclRole, TemplatedPolicy } from "../../../client/acl/rows.ts";
import { policies, roles } from "../../data/sources/access.ts";
import type { Source } from "../../data/live.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { text } from "./editor-text.ts";
import { parseNodes, parseServices, renderNode, renderService } from "./identities.ts";
import { TemplateFields } from "./template-fields.tsx";
import { TextField } from "../../parts/rows/text-field.tsx";
import { usePageStyle } from "../../parts/page-style.ts";
import pickerStyle from "../../style/picker.css" with { type: "text" };
import { foldNamespace } from "../../../domain/namespaces.ts";

/** Form state of these fields. */
export interface GrantDraft {
  readonly Description: string;
  readonly Policies: readonly AclLink[];
  readonly TemplatedPolicies: readonly TemplatedPolicy[];
  readonly services: string;
  readonly nodes: string;
}

export function grantDraftOf(
  row: Pick<
    AclRole,
    "Description" | "Policies" | "ServiceIdentities" | "NodeIdentities" | "TemplatedPolicies"
  >,
): GrantDraft {
  return {
    Description: row.Description,
    Policies: row.Policies,
    TemplatedPolicies: row.TemplatedPolicies,
    services: row.ServiceIdentities.map(renderService).join(" "),
    nodes: row.NodeIdentities.map(renderNode).join(" "),
  };
}

/** Converts the form state to API fields. */
export function grantsOfDraft(
  draft: GrantDraft,
  datacenter: string,
): Pick<AclRole, "Description" | "ServiceIdentities" | "NodeIdentities" | "TemplatedPolicies"> & {
  readonly Policies: readonly { readonly ID?: string; readonly Name?: string }[];
} {
  return {
    Description: draft.Description,
    Policies: draft.Policies,
    TemplatedPolicies: draft.TemplatedPolicies.map((one) => ({
      ...one,
      Datacenters: one.Datacenters.filter((name) => name !== ""),
    })),
    ServiceIdentities: parseServices(draft.services),
    NodeIdentities: parseNodes(draft.nodes, datacenter),
  };
}

export function GrantFields({
  value,
  onChange,
}: {
  readonly value: GrantDraft;
  readonly onChange: (changes: Partial<GrantDraft>) => void;
}): JSX.Element {
  usePageStyle(pickerStyle);
  const namespace = foldNamespace(useUi().router.namespace);
  const words = useText(text);

  return (
    <>
      <TextField
        label={words.description}
        value={value.Description}
        onChange={(Description) => onChange({ Description })}
      />
      <LinkPicker
        label={words.policies}
        source={policies}
        links={value.Policies}
        onChange={(Policies) => onChange({ Policies })}
      />
      <TemplateFields
        entries={value.TemplatedPolicies}
        onChange={(TemplatedPolicies) => onChange({ TemplatedPolicies })}
      />
      <TextField
        label={words.services}
        why={words.servicesWhy}
        hint={words.servicesHint}
        value={value.services}
        onChange={(services) => onChange({ services })}
      />
      {namespace === "" ? (
        <TextField
          label={words.nodes}
          why={words.nodesWhy}
          hint={words.nodesHint}
          value={value.nodes}
          onChange={(nodes) => onChange({ nodes })}
        />
      ) : null}
    </>
  );
}

export function RolePicker(props: {
  readonly links: readonly AclLink[];
  readonly onChange: (links: readonly AclLink[]) => void;
}): JSX.Element {
  usePageStyle(pickerStyle);
  const words = useText(text);
  return <LinkPicker {...props} label={words.roles} source={roles} />;
}

/** Shows the linked items as removable chips, and the rest in a dropdown. */
function LinkPicker<Row extends { readonly ID: string; readonly Name: string }>({
  label,
  source,
  links,
  onChange,
}: {
  readonly label: string;
  readonly source: Source<readonly Row[]>;
  readonly links: readonly AclLink[];
  readonly onChange: (links: readonly AclLink[]) => void;
}): JSX.Element {
  const words = useText(text);
  const all = useLive(source).value.value ?? [];
  const others = all
    .filter(({ ID }) => !links.some((link) => link.ID === ID))
    .toSorted((one, other) => (one.Name < other.Name ? -1 : 1));

  return (
    <fieldset class="field picker">
      <legend>{label}</legend>
      {links.map((link) => (
        <button
          key={link.ID}
          type="button"
          class="chip"
          aria-label={words.take(link.Name ?? "")}
          onClick={() => onChange(links.filter((one) => one !== link))}
        >
          {link.Name} ×
        </button>
      ))}
      <select
        aria-label={`${label}: ${words.add}`}
        value=""
        onChange={({ currentTarget }) => {
          const chosen = others.find(({ ID }) => ID === currentTarget.value);
          currentTarget.value = "";
          if (chosen !== undefined) onChange([...links, { ID: chosen.ID, Name: chosen.Name }]);
        }}
      >
        <option value="">{words.add}</option>
        {others.map(({ ID, Name }) => (
          <option key={ID} value={ID}>
            {Name}
          </option>
        ))}
      </select>
    </fieldset>
  );
}
