/** Page for one role and the tokens that use it. */
import type { JSX } from "preact";
import type { AclRole } from "../../../client/acl/rows.ts";
import { aclRoles } from "../../../client/acl/store.ts";
import { roleOf, tokensWith } from "../../data/sources/access.ts";
import { PageTitle } from "../../parts/page-title.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { messages } from "../../text/language.ts";
import { text as editorText } from "./editor-text.ts";
import { GrantFields, grantDraftOf, grantsOfDraft } from "./grant-fields.tsx";
import { TextField } from "../../parts/rows/text-field.tsx";
import { AclDeleteButton, AclForm } from "./acl-form.tsx";
import { RowPage } from "../../parts/rows/row-page.tsx";
import { useDraft } from "../../parts/rows/use-draft.ts";
import { renderGrants, reviewOf } from "./review.tsx";
import { UsedBy, type Users } from "./used-by.tsx";

const text = messages({
  en: { create: "New role", deleteWhy: "Tokens lose this role's permissions immediately." },
  zh: { create: "新建角色", deleteWhy: "令牌会立即失去此角色的权限。" },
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
      <RoleForm id={undefined} row={blank} />
    </>
  );
}

function KnownRole({ id }: { readonly id: string }): JSX.Element {
  const words = useText(text);
  const { missing } = useText(editorText);
  const live = useLive(roleOf(id));
  const tokens = useLive(tokensWith({ role: id })).value.value;
  const users = { tokens, roles: [] };
  const name = live.value.value?.Name ?? id;

  return (
    <>
      <RowPage
        live={live}
        name={name}
        missing={missing}
        tools={
          <AclDeleteButton kind={aclRoles} id={id} name={name} tab="roles">
            {words.deleteWhy}
            <UsedBy {...users} />
          </AclDeleteButton>
        }
      >
        {(row) => <RoleForm id={id} row={row} users={users} />}
      </RowPage>
      <UsedBy {...users} />
    </>
  );
}

function RoleForm({
  id,
  row,
  users,
}: {
  readonly id: string | undefined;
  readonly row: AclRole;
  readonly users?: Users;
}): JSX.Element {
  const common = useText(editorText);
  const { router } = useUi();
  const { datacenter } = router.address.value;
  const draft = useDraft(row, (from) => ({ Name: from.Name, ...grantDraftOf(from) }));

  return (
    <AclForm
      kind={aclRoles}
      id={id}
      row={row}
      draft={draft}
      toRequest={(value) => ({ Name: value.Name, ...grantsOfDraft(value, datacenter) })}
      review={
        users &&
        reviewOf({ before: renderGrants(grantDraftOf(row)), after: renderGrants(draft.value), users })
      }
      onCreated={({ ID }) => router.go({ page: "accessItem", tab: "roles", id: ID })}
    >
      <TextField
        label={common.name}
        value={draft.value.Name}
        isRequired
        onChange={(Name) => draft.change({ Name })}
      />
      <GrantFields value={draft.value} onChange={draft.change} />
    </AclForm>
  );
}
