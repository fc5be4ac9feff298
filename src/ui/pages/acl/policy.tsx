/** Page for one policy: its rules, and the tokens and roles that use it. */
import type { JSX } from "preact";
import type { AclPolicy } from "../../../client/acl/rows.ts";
import { aclPolicies } from "../../../client/acl/store.ts";
import { policyOf, rolesWith, tokensWith } from "../../data/sources/access.ts";
import { PageTitle } from "../../parts/page-title.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { messages } from "../../text/language.ts";
import { text as editorText } from "./editor-text.ts";
import { TextField } from "../../parts/rows/text-field.tsx";
import { AclDeleteButton, AclForm } from "./acl-form.tsx";
import { RowPage } from "../../parts/rows/row-page.tsx";
import { useDraft } from "../../parts/rows/use-draft.ts";
import { reviewOf } from "./review.tsx";
import { RuleEditor } from "./rule-editor.tsx";
import { UsedBy, type Users } from "./used-by.tsx";

const text = messages({
  en: {
    create: "New policy",
    datacenters: "Datacenters",
    datacentersWhy: "Leave empty to apply in all datacenters.",
    deleteWhy: "Tokens and roles lose this policy's permissions immediately.",
    builtIn: "Built-in policy. Its rules cannot be edited.",
  },
  zh: {
    create: "新建策略",
    datacenters: "数据中心",
    datacentersWhy: "留空表示在所有数据中心生效。",
    deleteWhy: "令牌和角色会立即失去此策略的权限。",
    builtIn: "内置策略，其规则不可编辑。",
  },
});

const blank: AclPolicy = {
  ID: "",
  Name: "",
  Description: "",
  Rules: "",
  Datacenters: undefined,
  Hash: undefined,
  CreateIndex: 0,
  ModifyIndex: 0,
  Namespace: "",
  Partition: "",
};

export function PolicyPage({ id }: { readonly id: string | undefined }): JSX.Element {
  const words = useText(text);
  if (id !== undefined) return <KnownPolicy id={id} />;
  return (
    <>
      <PageTitle title={words.create} />
      <PolicyForm id={undefined} row={blank} />
    </>
  );
}

function KnownPolicy({ id }: { readonly id: string }): JSX.Element {
  const words = useText(text);
  const { missing } = useText(editorText);
  const live = useLive(policyOf(id));
  const tokens = useLive(tokensWith({ policy: id })).value.value;
  const roles = useLive(rolesWith(id)).value.value;
  const name = live.value.value?.Name ?? id;
  const isBuiltIn = /^0{8}-0{4}-0{4}-0{4}-0{11}/u.test(id);

  return (
    <>
      <RowPage
        live={live}
        name={name}
        missing={missing}
        tools={
          isBuiltIn ? null : (
            <AclDeleteButton kind={aclPolicies} id={id} name={name} tab="policies">
              {words.deleteWhy}
              <UsedBy tokens={tokens} roles={roles} />
            </AclDeleteButton>
          )
        }
      >
        {(row) =>
          isBuiltIn ? (
            <>
              <p>{words.builtIn}</p>
              <pre class="output" tabIndex={0}>
                {row.Rules}
              </pre>
            </>
          ) : (
            <PolicyForm id={id} row={row} users={{ tokens, roles }} />
          )
        }
      </RowPage>
      <UsedBy tokens={tokens} roles={roles} />
    </>
  );
}

function PolicyForm({
  id,
  row,
  users,
}: {
  readonly id: string | undefined;
  readonly row: AclPolicy;
  readonly users?: Users;
}): JSX.Element {
  const words = useText(text);
  const common = useText(editorText);
  const { router } = useUi();
  const draft = useDraft(row, ({ Name, Description, Rules, Datacenters }) => ({
    Name,
    Description,
    Rules,
    datacenters: Datacenters?.join(" ") ?? "",
  }));
  const { Name, Description, Rules, datacenters } = draft.value;

  return (
    <AclForm
      kind={aclPolicies}
      id={id}
      row={row}
      draft={draft}
      toRequest={(value) => ({
        Name: value.Name,
        Description: value.Description,
        Rules: value.Rules,
        Datacenters: value.datacenters.split(/[\s,]+/u).filter((name) => name !== ""),
      })}
      review={
        users &&
        reviewOf({
          before: renderPolicy(row.Rules, row.Datacenters?.join(" ") ?? ""),
          after: renderPolicy(Rules, datacenters),
          users,
        })
      }
      onCreated={({ ID }) => router.go({ page: "accessItem", tab: "policies", id: ID })}
    >
      <TextField
        label={common.name}
        value={Name}
        isRequired
        onChange={(value) => draft.change({ Name: value })}
      />
      <TextField
        label={common.description}
        value={Description}
        onChange={(value) => draft.change({ Description: value })}
      />
      <RuleEditor value={Rules} onChange={(value) => draft.change({ Rules: value })} />
      <TextField
        label={words.datacenters}
        why={words.datacentersWhy}
        value={datacenters}
        onChange={(value) => draft.change({ datacenters: value })}
      />
    </AclForm>
  );
}

function renderPolicy(rules: string, datacenters: string): string {
  return datacenters.trim() === "" ? rules : `# datacenters: ${datacenters.trim()}\n${rules}`;
}
