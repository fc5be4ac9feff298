/** Page for one policy: its rules, and the tokens and roles that use it. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { AclPolicy } from "../../../client/acl/rows.ts";
import { policyOf } from "../../data/sources/access.ts";
import { PageTitle } from "../../parts/page-title.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { messages } from "../../text/language.ts";
import { text as editorText } from "./editor-text.ts";
import { TextField } from "../../parts/rows/text-field.tsx";
import { RowPage } from "../../parts/rows/row-page.tsx";
import { lazy } from "../../parts/lazy.ts";
import { aclWrite } from "./permission.ts";
import { DeleteButton } from "../../writes/delete-button.tsx";
import { EditForm } from "../../writes/edit-form.tsx";
import { useEdit } from "../../writes/use-edit.ts";
import { deletionOf } from "../../writes/resource.ts";
import { reviewOf, UsedBy, type Users } from "./review.tsx";
import type { Usage } from "./used-by.tsx";
import { renderRules } from "../../model/acl/grants.ts";
import { policy } from "../../writers/acl.ts";
import { OwnerTag } from "../../parts/rows/owner-tag.tsx";
import { splitMark, withStoredMark } from "../../../client/config-sync/mark.ts";
import { OwnerWarning } from "../../parts/external-source.tsx";

const RuleEditor = lazy(async () => (await import("./rule-editor.tsx")).RuleEditor);

const text = messages({
  en: {
    create: "New policy",
    datacenters: "Datacenters",
    datacentersWhy: "Leave empty to apply in all datacenters.",
    deleteWhy:
      "Its users lose its rules, so what it denies may become allowed. Agents may apply cached rules for acl.policy_ttl, by default 30 seconds.",
    builtIn: "Built-in policy. Its rules cannot be edited.",
  },
  zh: {
    create: "新建策略",
    datacenters: "数据中心",
    datacentersWhy: "留空表示在所有数据中心生效。",
    deleteWhy:
      "其使用者将失去这些规则，因此它所拒绝的操作可能变为允许。Agent 可能在 acl.policy_ttl（默认 30 秒）内继续使用缓存的规则。",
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
      <PolicyForm row={blank} />
    </>
  );
}

function KnownPolicy({ id }: { readonly id: string }): JSX.Element {
  const words = useText(text);
  const { missing } = useText(editorText);
  const live = useLive(policyOf(id));
  const [usage, setUsage] = useState<Usage>("byName");
  const row = live.value.value;
  const users = { link: { policy: id }, name: row?.Name ?? id, usage };
  const { owner } = splitMark(row?.Description ?? "");
  const isBuiltIn = /^0{8}-0{4}-0{4}-0{4}-0{11}/u.test(id);

  return (
    <>
      <RowPage
        live={live}
        name={users.name}
        state={<OwnerTag owner={owner} />}
        missing={missing}
        tools={
          isBuiltIn
            ? null
            : row && (
                <DeleteButton
                  writer={deletionOf(policy)}
                  target={row}
                  permission={aclWrite}
                  next={{ page: "accessTab", tab: "policies" }}
                >
                  <OwnerWarning owner={owner} />
                  <p>{words.deleteWhy}</p>
                  <UsedBy link={users.link} name={users.name} />
                </DeleteButton>
              )
        }
      >
        {(stored) =>
          isBuiltIn ? (
            <>
              <p>{words.builtIn}</p>
              <pre class="output" tabIndex={0}>
                {stored.Rules}
              </pre>
            </>
          ) : (
            <PolicyForm row={stored} users={users} />
          )
        }
      </RowPage>
      {row === undefined ? null : <UsedBy link={users.link} name={users.name} onUsage={setUsage} />}
    </>
  );
}

function PolicyForm({ row, users }: { readonly row: AclPolicy; readonly users?: Users }): JSX.Element {
  const words = useText(text);
  const common = useText(editorText);
  const { router } = useUi();
  const edit = useEdit({
    resource: policy,
    row,
    isNew: row === blank,
    toFields: ({ Name, Description, Rules, Datacenters = [] }) => ({
      Name,
      Description: splitMark(Description).Description,
      Rules,
      datacenters: Datacenters.join(" "),
    }),
    apply: (stored, { datacenters, ...fields }) => ({
      ...stored,
      ...fields,
      Description: withStoredMark(fields.Description, stored),
      Datacenters: splitNames(datacenters),
    }),
    onCreated: ({ ID }) => router.go({ page: "accessItem", tab: "policies", id: ID }),
  });

  const { Name, Description, Rules, datacenters } = edit.value;
  const before = renderRules(edit.base.Rules, edit.base.Datacenters);
  const after = renderRules(Rules, splitNames(datacenters));

  return (
    <EditForm
      edit={edit}
      permission={aclWrite}
      review={users && reviewOf({ before, after, name: Name }, users)}
    >
      <OwnerWarning owner={splitMark(row.Description).owner} />
      <TextField
        label={common.name}
        value={Name}
        isRequired
        onChange={(value) => edit.change({ Name: value })}
      />
      <TextField
        label={common.description}
        value={Description}
        onChange={(value) => edit.change({ Description: value })}
      />
      <RuleEditor value={Rules} onChange={(value) => edit.change({ Rules: value })} />
      <TextField
        label={words.datacenters}
        why={words.datacentersWhy}
        value={datacenters}
        onChange={(value) => edit.change({ datacenters: value })}
      />
    </EditForm>
  );
}

function splitNames(typed: string): readonly string[] {
  return typed.split(/[\s,]+/u).filter((name) => name !== "");
}
