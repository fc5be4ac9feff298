/** Page for one auth method and its binding rules. */
import type { JSX } from "preact";
import type { AclAuthMethod } from "../../../client/acl/rows.ts";
import { aclAuthMethods } from "../../../client/acl/store.ts";
import { authMethodOf } from "../../data/sources/access.ts";
import { PageTitle } from "../../parts/page-title.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { text as editorText } from "./editor-text.ts";
import { firstMethod, methodDraftOf, parseMethodDraft } from "./method-draft.ts";
import { text } from "./method-text.ts";
import { AclDeleteButton, AclForm } from "./acl-form.tsx";
import { RowPage } from "../../parts/rows/row-page.tsx";
import { RuleList } from "./rule-list.tsx";
import { useDraft } from "../../parts/rows/use-draft.ts";

export function MethodPage({ id }: { readonly id: string | undefined }): JSX.Element {
  const words = useText(text);
  if (id !== undefined) return <KnownMethod id={id} />;
  return (
    <>
      <PageTitle title={words.create} />
      <MethodForm id={undefined} row={undefined} />
    </>
  );
}

function KnownMethod({ id }: { readonly id: string }): JSX.Element {
  const words = useText(text);
  const { missing } = useText(editorText);
  const live = useLive(authMethodOf(id));
  return (
    <RowPage
      live={live}
      name={id}
      missing={missing}
      tools={
        <AclDeleteButton kind={aclAuthMethods} id={id} name={id} tab="auth-methods">
          {words.deleteWhy}
        </AclDeleteButton>
      }
    >
      {(row) => (
        <>
          <RuleList method={id} />
          <MethodForm id={id} row={row} />
        </>
      )}
    </RowPage>
  );
}

const blank: AclAuthMethod = {
  Name: "",
  Type: "",
  DisplayName: "",
  Description: "",
  MaxTokenTTL: "",
  TokenLocality: "",
  TokenNameFormat: "",
  Config: undefined,
  CreateIndex: 0,
  ModifyIndex: 0,
  Namespace: "",
  Partition: "",
  NamespaceRules: [],
};

/** Edits the method as JSON, because each type has different settings. */
function MethodForm({
  id,
  row,
}: {
  readonly id: string | undefined;
  readonly row: AclAuthMethod | undefined;
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const loginEnd = new URL(router.href({ page: "loginEnd" }), location.origin).href;
  const draft = useDraft(row ?? blank, (from) => ({
    json: from === blank ? firstMethod(loginEnd) : methodDraftOf(from),
  }));
  const { json } = draft.value;

  return (
    <AclForm
      kind={aclAuthMethods}
      id={id}
      row={row ?? blank}
      draft={draft}
      toRequest={(value) => parseMethodDraft(value.json, row, words.notJson)}
      onCreated={({ Name }) => router.go({ page: "accessItem", tab: "auth-methods", id: Name })}
    >
      <label class="field">
        <span class="field-name">
          {words.definition}
          {id === undefined ? null : <span>{words.definitionWhy}</span>}
        </span>
        <textarea
          class="code mono"
          value={json}
          spellcheck={false}
          rows={Math.min(28, json.split("\n").length + 1)}
          onInput={({ currentTarget }) => draft.change({ json: currentTarget.value })}
        />
      </label>
    </AclForm>
  );
}
