/** Binding rules of an auth method. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { AclBindingRule } from "../../../client/acl/rows.ts";
import { aclBindingRules, aclCreate, aclDelete, aclUpdate } from "../../../client/acl/store.ts";
import { templateLabel } from "../../../client/acl/templates.ts";
import { bindingRules } from "../../data/sources/access.ts";
import { ConfirmDialog } from "../../parts/confirm.tsx";
import { DataTable, type Column } from "../../parts/data-table.tsx";
import { Loaded } from "../../parts/loaded.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { text as editorText } from "./editor-text.ts";
import { text } from "./method-text.ts";
import { text as rowText } from "../../parts/rows/text.ts";
import { TextField } from "../../parts/rows/text-field.tsx";
import { useServerErrorText } from "../../parts/rows/use-disabled-reason.ts";
import { useAclDisabledReason } from "./acl-form.tsx";
import { BindFields } from "./bind-fields.tsx";

/** Editable fields of a binding rule. */
type RuleDraft = Pick<
  AclBindingRule,
  "ID" | "Description" | "Selector" | "BindType" | "BindName" | "BindVars"
>;

const firstRule: RuleDraft = {
  ID: "",
  Description: "",
  Selector: "",
  BindType: "service",
  BindName: "",
  BindVars: undefined,
};

export function RuleList({ method }: { readonly method: string }): JSX.Element {
  const words = useText(text);
  const live = useLive(bindingRules);
  const disabledReason = useAclDisabledReason();
  const [writing, setWriting] = useState<RuleDraft>();
  const [deleting, setDeleting] = useState<RuleDraft>();
  const columns = useColumns(disabledReason, { onChange: setWriting, onDelete: setDeleting });

  return (
    <section>
      <div class="toolbar">
        <h2>{words.rules}</h2>
        <span class="gap" />
        <button
          type="button"
          disabled={disabledReason !== undefined}
          title={disabledReason}
          onClick={() => setWriting(firstRule)}
        >
          {words.newRule}
        </button>
      </div>
      <Loaded live={live}>
        {(rows) => (
          <DataTable
            label={words.rules}
            rows={rows.filter(({ AuthMethod }) => AuthMethod === method)}
            columns={columns}
            idOf={({ ID }) => ID}
            empty={<p>{words.noRules}</p>}
          />
        )}
      </Loaded>
      {writing === undefined ? null : (
        <RuleDialog method={method} first={writing} onClose={() => setWriting(undefined)} />
      )}
      {deleting === undefined ? null : (
        <DeleteDialog rule={deleting} onClose={() => setDeleting(undefined)} />
      )}
    </section>
  );
}

function useColumns(
  disabledReason: string | undefined,
  acts: { readonly onChange: (rule: RuleDraft) => void; readonly onDelete: (rule: RuleDraft) => void },
): readonly Column<AclBindingRule>[] {
  const words = useText(text);
  const { description } = useText(editorText);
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
      cell: ({ Description }) => Description,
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
            onClick={() => acts.onChange(rule)}
          >
            {words.changeRule}
          </button>
          <button
            type="button"
            class="quiet-button"
            disabled={disabledReason !== undefined}
            onClick={() => acts.onDelete(rule)}
          >
            {words.deleteRule}
          </button>
        </>
      ),
    },
  ];
}

function RuleDialog({
  method,
  first,
  onClose,
}: {
  readonly method: string;
  readonly first: RuleDraft;
  readonly onClose: () => void;
}): JSX.Element {
  const words = useText(text);
  const { description } = useText(editorText);
  const { save, saved } = useText(rowText);
  const { live, notices } = useUi();
  const serverErrorText = useServerErrorText();
  const [rule, setRule] = useState(first);

  const keep = async (): Promise<void> => {
    const { ID, Description, Selector, BindType, BindName, BindVars } = rule;
    const row = { AuthMethod: method, Description, Selector, BindType, BindName, BindVars };
    const unchanged =
      ID === ""
        ? aclCreate(live.agent, aclBindingRules, row)
        : aclUpdate(live.agent, aclBindingRules, { key: ID, row });
    await unchanged.catch((error: unknown) => {
      throw new Error(serverErrorText(error), { cause: error });
    });
    notices.notify(saved);
  };
  const change = (changes: Partial<RuleDraft>): void => setRule({ ...rule, ...changes });

  return (
    <ConfirmDialog
      title={words.ruleTitle}
      act={save}
      isPossible={rule.BindName.trim() !== ""}
      onAct={keep}
      onClose={onClose}
    >
      <p>{words.ruleWhy}</p>
      <TextField
        label={words.selector}
        why={words.selectorWhy}
        hint={words.selectorHint}
        value={rule.Selector}
        onChange={(Selector) => change({ Selector })}
      />
      <BindFields value={rule} onChange={change} />
      <TextField
        label={description}
        value={rule.Description}
        onChange={(Description) => change({ Description })}
      />
    </ConfirmDialog>
  );
}

function DeleteDialog({
  rule,
  onClose,
}: {
  readonly rule: RuleDraft;
  readonly onClose: () => void;
}): JSX.Element {
  const words = useText(text);
  const common = useText(rowText);
  const { live, notices } = useUi();
  const serverErrorText = useServerErrorText();
  const name = `${rule.BindType} ${rule.BindName}`;

  const remove = async (): Promise<void> => {
    await aclDelete(live.agent, aclBindingRules, rule.ID).catch((error: unknown) => {
      throw new Error(serverErrorText(error), { cause: error });
    });
    notices.notify(common.deleted(name));
  };

  return (
    <ConfirmDialog
      title={common.deleteTitle(name)}
      act={common.deleteAct}
      isDangerous
      onAct={remove}
      onClose={onClose}
    >
      <p>{words.deleteRuleWhy}</p>
    </ConfirmDialog>
  );
}
