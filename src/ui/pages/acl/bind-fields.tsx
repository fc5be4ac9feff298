/** Form fields for the target of a binding rule: its type, name and variables. */
import type { JSX } from "preact";
import type { AclBindingRule } from "../../../client/acl/rows.ts";
import { takesName } from "../../../client/acl/templates.ts";
import { policyTemplates } from "../../data/sources/access.ts";
import { TextField } from "../../parts/rows/text-field.tsx";
import { useText } from "../../parts/ui.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { text } from "./method-text.ts";

type Target = Pick<AclBindingRule, "BindType" | "BindName" | "BindVars">;

interface Props {
  readonly value: Target;
  readonly onChange: (changes: Partial<Target>) => void;
}

const templatedType = "templated-policy";
const bindTypes = ["service", "node", "role", "policy", templatedType];

export function BindFields({ value, onChange }: Props): JSX.Element {
  const words = useText(text);
  const changeType = (BindType: string): void => {
    const keepsName = BindType !== templatedType && value.BindType !== templatedType;
    onChange({ BindType, BindName: keepsName ? value.BindName : "", BindVars: undefined });
  };

  return (
    <>
      <label class="field">
        {words.bindType}
        <select value={value.BindType} onChange={({ currentTarget }) => changeType(currentTarget.value)}>
          {bindTypes.map((type) => (
            <option key={type}>{type}</option>
          ))}
        </select>
      </label>
      {value.BindType === templatedType ? (
        <TemplateTarget value={value} onChange={onChange} />
      ) : (
        <TextField
          label={words.bindName}
          hint={words.bindNameHint}
          value={value.BindName}
          onChange={(BindName) => onChange({ BindName })}
        />
      )}
    </>
  );
}

function TemplateTarget({ value, onChange }: Props): JSX.Element {
  const words = useText(text);
  const templates = useLive(policyTemplates).value.value ?? [];
  // A stored rule may name a template that this agent does not have.
  const names = new Set([value.BindName, ...templates.map(({ TemplateName }) => TemplateName)]);

  const choose = (BindName: string): void => {
    const hasName = templates.some((one) => one.TemplateName === BindName && takesName(one));
    onChange({ BindName, BindVars: hasName ? (value.BindVars ?? { Name: "" }) : undefined });
  };

  return (
    <>
      <label class="field">
        {words.template}
        <select value={value.BindName} onChange={({ currentTarget }) => choose(currentTarget.value)}>
          {[...names].toSorted().map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </label>
      {value.BindVars === undefined ? null : (
        <TextField
          label={words.variable}
          hint={words.bindNameHint}
          value={value.BindVars.Name}
          onChange={(Name) => onChange({ BindVars: { Name } })}
        />
      )}
    </>
  );
}
