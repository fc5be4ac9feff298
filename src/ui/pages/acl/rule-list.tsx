/** Binding rules of an auth method. */
import type { JSX } from "preact";
import type { AclBindingRule } from "../../../client/acl/rows.ts";
import { templateLabel } from "../../../client/acl/templates.ts";
import { bindingRules } from "../../data/sources/access.ts";
import { DataTable, type Column } from "../../parts/data-table.tsx";
import { Loaded } from "../../parts/loaded.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { text as editorText } from "./editor-text.ts";
import { text } from "./method-text.ts";
import { TextField } from "../../parts/rows/text-field.tsx";
import { useDisabledReason } from "../../parts/rows/use-disabled-reason.ts";
import { BindFields } from "./bind-fields.tsx";
import { aclWrite } from "./permission.ts";
import { DeleteDialog } from "../../writes/delete-button.tsx";
import { EditDialog } from "../../writes/edit-form.tsx";
import { useEdit } from "../../writes/use-edit.ts";
import { deletionOf } from "../../writes/resource.ts";
import { bindingRule } from "../../writers/acl.ts";
import { splitMark, withStoredMark } from "../../../client/config-sync/mark.ts";
import { OwnerWarning } from "../../parts/external-source.tsx";
import { markedDescription } from "./marked-description.tsx";

const blank: AclBindingRule = {
  ID: "",
  Description: "",
  Selector: "",
  BindType: "service",
  BindName: "",
  BindVars: undefined,
  AuthMethod: "",
  CreateIndex: 0,
  ModifyIndex: 0,
  Namespace: "",
  Partition: "",
};

export function RuleList({ method }: { readonly method: string }): JSX.Element {
  const words = useText(text);
  const live = useLive(bindingRules);
  const disabledReason = useDisabledReason(aclWrite);
  const { dialogs } = useUi();
  const columns = useColumns(disabledReason);

  return (
    <section>
      <div class="toolbar">
        <h2>{words.rules}</h2>
        <span class="gap" />
        <button
          type="button"
          disabled={disabledReason !== undefined}
          title={disabledReason}
          onClick={() => dialogs.open(<RuleDialog rule={{ ...blank, AuthMethod: method }} />)}
        >
          {words.newRule}
        </button>
      </div>
      <Loaded live={live}>
        {(rows) => (
          <DataTable
            label={words.rules}
            rows={rows.filter(({ AuthMethod }) => AuthMethod.toLowerCase() === method.toLowerCase())}
            columns={columns}
            idOf={({ ID }) => ID}
            empty={<p>{words.noRules}</p>}
          />
        )}
      </Loaded>
    </section>
  );
}

function useColumns(disabledReason: string | undefined): readonly Column<AclBindingRule>[] {
  const words = useText(text);
  const { description } = useText(editorText);
  const { dialogs } = useUi();
  const askToDelete = (rule: AclBindingRule): void =>
    dialogs.open(
      <DeleteDialog writer={deletionOf(bindingRule)} target={rule}>
        <OwnerWarning owner={splitMark(rule.Description).owner} />
        <p>{words.deleteRuleWhy}</p>
      </DeleteDialog>,
    );

  return [
    {
      name: "selector",
      title: words.selector,
      width: "minmax(160px, 3fr)",
      cell: ({ Selector }) => (Selector === "" ? words.everybody : <code>{Selector}</code>),
    },
    {
      name: "gets",
      title: words.gets,
      width: "minmax(140px, 2fr)",
      cell: ({ BindType, BindName, BindVars }) => (
        <>
          {BindType} <code>{templateLabel({ TemplateName: BindName, TemplateVariables: BindVars })}</code>
        </>
      ),
    },
    {
      name: "description",
      title: description,
      width: "minmax(100px, 2fr)",
      cell: markedDescription,
    },
    {
      name: "acts",
      title: "",
      width: "180px",
      cell: (rule) => (
        <>
          <button
            type="button"
            class="quiet-button"
            disabled={disabledReason !== undefined}
            onClick={() => dialogs.open(<RuleDialog rule={rule} />)}
          >
            {words.changeRule}
          </button>
          <button
            type="button"
            class="quiet-button"
            disabled={disabledReason !== undefined}
            onClick={() => askToDelete(rule)}
          >
            {words.deleteRule}
          </button>
        </>
      ),
    },
  ];
}

function RuleDialog({ rule }: { readonly rule: AclBindingRule }): JSX.Element {
  const words = useText(text);
  const { description } = useText(editorText);
  const edit = useEdit({
    resource: bindingRule,
    form: `rule ${rule.ID}`,
    row: rule,
    isNew: rule.ID === "",
    // The type, name and variables are one field, so that a merge never mixes two bindings.
    toFields: ({ Description, Selector, BindType, BindName, BindVars }) => ({
      Description: splitMark(Description).Description,
      Selector,
      binding: { BindType, BindName, BindVars },
    }),
    apply: (stored, { binding, ...fields }) => ({
      ...stored,
      ...fields,
      ...binding,
      Description: withStoredMark(fields.Description, stored),
    }),
  });
  const { binding } = edit.value;

  return (
    <EditDialog edit={edit} title={words.ruleTitle} isPossible={binding.BindName.trim() !== ""}>
      <OwnerWarning owner={splitMark(rule.Description).owner} />
      <p>{words.ruleWhy}</p>
      <TextField
        label={words.selector}
        why={words.selectorWhy}
        hint={words.selectorHint}
        value={edit.value.Selector}
        onChange={(Selector) => edit.change({ Selector })}
      />
      <BindFields
        value={binding}
        onChange={(changes) => edit.change({ binding: { ...binding, ...changes } })}
      />
      <TextField
        label={description}
        value={edit.value.Description}
        onChange={(Description) => edit.change({ Description })}
      />
    </EditDialog>
  );
}
