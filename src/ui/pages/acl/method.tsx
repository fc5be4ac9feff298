/** Page for one auth method and its binding rules. */
import type { JSX } from "preact";
import type { AclAuthMethod } from "../../../client/acl/rows.ts";
import { authMethodOf } from "../../data/sources/access.ts";
import { PageTitle } from "../../parts/page-title.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { text as editorText } from "./editor-text.ts";
import { firstMethod, methodDraftOf, parseMethodDraft } from "../../model/acl/method-draft.ts";
import { requireTtl } from "../../model/acl/ttl.ts";
import { text } from "./method-text.ts";
import { RowPage } from "../../parts/rows/row-page.tsx";
import { RuleList } from "./rule-list.tsx";
import { aclWrite } from "./permission.ts";
import { DeleteButton } from "../../writes/delete-button.tsx";
import { EditForm } from "../../writes/edit-form.tsx";
import { useEdit } from "../../writes/use-edit.ts";
import { deletionOf } from "../../writes/resource.ts";
import { authMethod } from "../../writers/acl.ts";
import { useOpenSaved } from "../../writes/use-open-saved.ts";
import { ClientUseError } from "../../../client/http/errors.ts";
import { foldNamespace } from "../../../domain/namespaces.ts";

export function MethodPage({ id }: { readonly id: string | undefined }): JSX.Element {
  const words = useText(text);
  if (id !== undefined) return <KnownMethod id={id} />;
  return (
    <>
      <PageTitle title={words.create} />
      <MethodForm />
    </>
  );
}

function KnownMethod({ id }: { readonly id: string }): JSX.Element {
  const words = useText(text);
  const { missing } = useText(editorText);
  const live = useLive(authMethodOf(id));
  const row = live.value.value;

  return (
    <RowPage
      live={live}
      name={id}
      missing={missing}
      tools={
        row && (
          <DeleteButton
            writer={deletionOf(authMethod)}
            target={row}
            permission={aclWrite}
            next={{ page: "accessTab", tab: "auth-methods" }}
          >
            {words.deleteWhy}
          </DeleteButton>
        )
      }
    >
      {(stored) => (
        <>
          <RuleList method={stored.Name} />
          <MethodForm row={stored} />
        </>
      )}
    </RowPage>
  );
}

/** Edits the method as JSON, because each type has different settings. */
function MethodForm({ row }: { readonly row?: AclAuthMethod }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const loginEnd = new URL(router.href({ page: "loginEnd" }), location.origin).href;
  const { malformedTtl } = useText(editorText);
  const openSaved = useOpenSaved();
  const isNew = row === undefined;

  const apply = (stored: AclAuthMethod, { json }: { readonly json: string }): AclAuthMethod => {
    const edited = parseMethodDraft(json, stored, words.notJson);
    // The API also takes a number of nanoseconds.
    if (typeof edited.MaxTokenTTL === "string") requireTtl(edited.MaxTokenTTL, malformedTtl);

    const isMoved =
      edited.Namespace !== "" && foldNamespace(edited.Namespace) !== foldNamespace(stored.Namespace);
    if (!isNew && (isMoved || (edited.Name || stored.Name) !== stored.Name)) {
      throw new ClientUseError(words.renamed);
    }
    return edited;
  };
  const edit = useEdit({
    resource: authMethod,
    row: row ?? firstMethod(loginEnd),
    isNew,
    toFields: (stored) => ({ json: methodDraftOf(stored) }),
    apply,
    onCreated: ({ Name, Namespace }) =>
      openSaved({ page: "accessItem", tab: "auth-methods", id: Name }, Namespace),
  });
  const { json } = edit.value;

  return (
    <EditForm edit={edit} permission={aclWrite}>
      <label class="field">
        <span class="field-name">
          {words.definition}
          {isNew ? null : <span>{words.definitionWhy}</span>}
        </span>
        <textarea
          class="code mono"
          value={json}
          spellcheck={false}
          rows={Math.min(28, json.split("\n").length + 1)}
          onInput={({ currentTarget }) => edit.change({ json: currentTarget.value })}
        />
      </label>
    </EditForm>
  );
}
