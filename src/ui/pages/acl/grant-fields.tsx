/** Form fields for the policies, roles, identities and templated policies of a token or role. */
import type { JSX } from "preact";
import { policies } from "../../data/sources/access.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { text } from "./editor-text.ts";
import type { IdentityParsing } from "../../model/acl/identities.ts";
import { TemplateFields } from "./template-fields.tsx";
import { TextField } from "../../parts/rows/text-field.tsx";
import { foldNamespace } from "../../../domain/namespaces.ts";
import type { GrantDraft } from "../../model/acl/grants.ts";
import { LinkPicker } from "./link-picker.tsx";

export function useIdentityParsing(): IdentityParsing {
  return { datacenter: useUi().router.address.value.datacenter, malformed: useText(text).malformedIdentity };
}

export function GrantFields({
  value,
  onChange,
}: {
  readonly value: GrantDraft;
  readonly onChange: (changes: Partial<GrantDraft>) => void;
}): JSX.Element {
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
