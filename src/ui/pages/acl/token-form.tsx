/** Token form: name, description and permissions, plus TTL and scope for a new token. */
import type { JSX } from "preact";
import type { AclToken } from "../../../client/acl/rows.ts";
import { useText } from "../../parts/ui.ts";
import { TextField } from "../../parts/rows/text-field.tsx";
import { useOpenNewToken } from "./new-secret.tsx";
import { text } from "./token-text.ts";
import { aclWrite } from "./permission.ts";
import { EditForm } from "../../writes/edit-form.tsx";
import { useEdit } from "../../writes/use-edit.ts";
import { GrantFields, useIdentityParsing } from "./grant-fields.tsx";
import { Review } from "./review.tsx";
import {
  grantDraftOf,
  grantsOfDraft,
  renderGrants,
  renderStoredGrants,
  type GrantDraft,
} from "../../model/acl/grants.ts";
import { requireTtl } from "../../model/acl/ttl.ts";
import { token } from "../../writers/acl.ts";
import { LinkPicker } from "./link-picker.tsx";
import { roles } from "../../data/sources/access.ts";
import { text as editorText } from "./editor-text.ts";
import { useIsOwnDatacenter } from "../../parts/hooks/use-target.ts";
import { HolderWarnings } from "./holder-warnings.tsx";

interface TokenDraft extends GrantDraft {
  readonly Roles: AclToken["Roles"];
  readonly lifetime: string;
  readonly Local: boolean;
}

const blank: AclToken = {
  AccessorID: "",
  SecretID: "",
  Name: "",
  Description: "",
  Policies: [],
  Roles: [],
  ServiceIdentities: [],
  NodeIdentities: [],
  TemplatedPolicies: [],
  Local: false,
  AuthMethod: "",
  AuthMethodNamespace: "",
  ExpirationTime: "",
  CreateTime: "",
  Hash: undefined,
  CreateIndex: 0,
  ModifyIndex: 0,
  Namespace: "",
  Partition: "",
};

export function TokenForm({ row = blank }: { readonly row?: AclToken }): JSX.Element {
  const words = useText(text);
  const common = useText(editorText);
  const isOwnDatacenter = useIsOwnDatacenter();
  const parsing = useIdentityParsing();
  const edit = useEdit<AclToken, TokenDraft>({
    resource: token,
    row,
    isNew: row === blank,
    toFields: (stored) => ({
      ...grantDraftOf(stored),
      Roles: stored.Roles,
      Local: stored.Local,
      lifetime: "",
    }),
    apply: (stored, fields) => ({
      ...stored,
      ...grantsOfDraft(fields, parsing),
      Roles: fields.Roles,
      Local: fields.Local,
      ExpirationTTL: requireTtl(fields.lifetime.trim(), common.malformedTtl),
    }),
    onCreated: useOpenNewToken(),
  });
  const [before, after] = [renderStoredGrants(edit.base), renderGrants(edit.value)];
  const review = (
    <Review before={before} after={after}>
      <HolderWarnings accessors={[row.AccessorID]} />
    </Review>
  );

  return (
    <EditForm edit={edit} permission={aclWrite} review={edit.isNew || before === after ? undefined : review}>
      <TextField label={words.name} value={edit.value.Name} onChange={(Name) => edit.change({ Name })} />
      <GrantFields value={edit.value} onChange={edit.change} />
      <LinkPicker
        label={common.roles}
        source={roles}
        links={edit.value.Roles}
        onChange={(Roles) => edit.change({ Roles })}
      />
      {edit.isNew ? (
        <>
          <TextField
            label={words.lifetime}
            why={words.lifetimeWhy}
            hint={words.lifetimeHint}
            value={edit.value.lifetime}
            onChange={(lifetime) => edit.change({ lifetime })}
          />
          {isOwnDatacenter ? (
            <label class="choice">
              <input
                type="checkbox"
                checked={edit.value.Local}
                onChange={({ currentTarget }) => edit.change({ Local: currentTarget.checked })}
              />{" "}
              {words.localToken}
            </label>
          ) : (
            <p class="quiet">{words.localElsewhere}</p>
          )}
        </>
      ) : null}
    </EditForm>
  );
}
