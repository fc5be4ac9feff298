/** Page for one role and the tokens that use it. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { AclRole } from "../../../client/acl/rows.ts";
import { roleOf } from "../../data/sources/access.ts";
import { PageTitle } from "../../parts/page-title.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { messages } from "../../text/language.ts";
import { text as editorText } from "./editor-text.ts";
import { TextField } from "../../parts/rows/text-field.tsx";
import { RowPage } from "../../parts/rows/row-page.tsx";
import { aclWrite } from "./permission.ts";
import { DeleteButton } from "../../writes/delete-button.tsx";
import { EditForm } from "../../writes/edit-form.tsx";
import { useEdit } from "../../writes/use-edit.ts";
import { deletionOf } from "../../writes/resource.ts";
import { GrantFields, useIdentityParsing } from "./grant-fields.tsx";
import { reviewOf, UsedBy, type Users } from "./review.tsx";
import type { Usage } from "./used-by.tsx";
import { grantDraftOf, grantsOfDraft, renderGrants, renderStoredGrants } from "../../model/acl/grants.ts";
import { role } from "../../writers/acl.ts";
import { OwnerTag } from "../../parts/rows/owner-tag.tsx";
import { splitMark, withStoredMark } from "../../../client/config-sync/mark.ts";
import { OwnerWarning } from "../../parts/external-source.tsx";

const text = messages({
  en: { create: "New role", deleteWhy: "Its users lose its rules, so what it denies may become allowed." },
  zh: { create: "新建角色", deleteWhy: "其使用者将失去这些规则，因此它所拒绝的操作可能变为允许。" },
});

const blank: AclRole = {
  ID: "",
  Name: "",
  Description: "",
  Policies: [],
  ServiceIdentities: [],
  NodeIdentities: [],
  TemplatedPolicies: [],
  Hash: undefined,
  CreateIndex: 0,
  ModifyIndex: 0,
  Namespace: "",
  Partition: "",
};

export function RolePage({ id }: { readonly id: string | undefined }): JSX.Element {
  const words = useText(text);
  if (id !== undefined) return <KnownRole id={id} />;
  return (
    <>
      <PageTitle title={words.create} />
      <RoleForm row={blank} />
    </>
  );
}

function KnownRole({ id }: { readonly id: string }): JSX.Element {
  const words = useText(text);
  const { missing } = useText(editorText);
  const live = useLive(roleOf(id));
  const [usage, setUsage] = useState<Usage>("byName");
  const row = live.value.value;
  const users = { link: { role: id }, name: row?.Name ?? id, usage };
  const { owner } = splitMark(row?.Description ?? "");

  return (
    <>
      <RowPage
        live={live}
        name={users.name}
        state={<OwnerTag owner={owner} />}
        missing={missing}
        tools={
          row && (
            <DeleteButton
              writer={deletionOf(role)}
              target={row}
              permission={aclWrite}
              next={{ page: "accessTab", tab: "roles" }}
            >
              <OwnerWarning owner={owner} />
              <p>{words.deleteWhy}</p>
              <UsedBy link={users.link} name={users.name} />
            </DeleteButton>
          )
        }
      >
        {(stored) => <RoleForm row={stored} users={users} />}
      </RowPage>
      {row === undefined ? null : <UsedBy link={users.link} name={users.name} onUsage={setUsage} />}
    </>
  );
}

function RoleForm({ row, users }: { readonly row: AclRole; readonly users?: Users }): JSX.Element {
  const common = useText(editorText);
  const { router } = useUi();
  const parsing = useIdentityParsing();
  const edit = useEdit({
    resource: role,
    row,
    isNew: row === blank,
    toFields: (stored) => ({
      ...grantDraftOf(stored),
      Description: splitMark(stored.Description).Description,
    }),
    apply: (stored, fields) => ({
      ...stored,
      ...grantsOfDraft(fields, parsing),
      Description: withStoredMark(fields.Description, stored),
    }),
    onCreated: ({ ID }) => router.go({ page: "accessItem", tab: "roles", id: ID }),
  });
  const review =
    users &&
    reviewOf(
      { before: renderStoredGrants(edit.base), after: renderGrants(edit.value), name: edit.value.Name },
      users,
    );

  return (
    <EditForm edit={edit} permission={aclWrite} review={review}>
      <OwnerWarning owner={splitMark(row.Description).owner} />
      <TextField
        label={common.name}
        value={edit.value.Name}
        isRequired
        onChange={(Name) => edit.change({ Name })}
      />
      <GrantFields value={edit.value} onChange={edit.change} />
    </EditForm>
  );
}
