/** Token form: name, description and permissions, plus TTL and scope for a new token. */
import type { JSX } from "preact";
import type { AclLink, AclToken } from "../../../client/acl/rows.ts";
import { aclTokens, type AclRequest } from "../../../client/acl/store.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { GrantFields, RolePicker, grantDraftOf, grantsOfDraft, type GrantDraft } from "./grant-fields.tsx";
import { TextField } from "../../parts/rows/text-field.tsx";
import { AclForm } from "./acl-form.tsx";
import { useOpenNewToken } from "./new-secret.tsx";
import { text } from "./token-text.ts";
import { useDraft } from "../../parts/rows/use-draft.ts";
import { renderGrants, reviewOf } from "./review.tsx";

interface TokenDraft extends GrantDraft {
  readonly Name: string;
  readonly Roles: readonly AclLink[];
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

export function TokenForm({
  id,
  row = blank,
}: {
  readonly id: string | undefined;
  readonly row: AclToken | undefined;
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const openNewToken = useOpenNewToken();
  const { datacenter } = router.address.value;
  const draft = useDraft<AclToken, TokenDraft>(row, (from) => ({
    ...grantDraftOf(from),
    Name: from.Name,
    Roles: from.Roles,
    Local: from.Local,
    lifetime: "",
  }));

  const toRequest = (value: TokenDraft): AclRequest<AclToken> => ({
    ...grantsOfDraft(value, datacenter),
    Name: value.Name,
    Roles: value.Roles,
    Local: value.Local,
    // The servers reject updates that change a token's immutable fields.
    ...(id === undefined
      ? { ExpirationTTL: value.lifetime.trim() }
      : { AccessorID: id, AuthMethod: row.AuthMethod, ExpirationTime: row.ExpirationTime }),
  });

  const before = renderGrants({ ...grantDraftOf(row), Roles: row.Roles });
  const review = id === undefined ? undefined : reviewOf({ before, after: renderGrants(draft.value) });

  return (
    <AclForm
      review={review}
      kind={aclTokens}
      id={id}
      row={row}
      draft={draft}
      toRequest={toRequest}
      onCreated={openNewToken}
    >
      <TextField label={words.name} value={draft.value.Name} onChange={(Name) => draft.change({ Name })} />
      <GrantFields value={draft.value} onChange={draft.change} />
      <RolePicker links={draft.value.Roles} onChange={(Roles) => draft.change({ Roles })} />
      {id === undefined ? (
        <>
          <TextField
            label={words.lifetime}
            why={words.lifetimeWhy}
            hint={words.lifetimeHint}
            value={draft.value.lifetime}
            onChange={(lifetime) => draft.change({ lifetime })}
          />
          <label class="choice">
            <input
              type="checkbox"
              checked={draft.value.Local}
              onChange={({ currentTarget }) => draft.change({ Local: currentTarget.checked })}
            />{" "}
            {words.localToken}
          </label>
        </>
      ) : null}
    </AclForm>
  );
}
