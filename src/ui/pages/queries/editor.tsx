/** Creates, edits and deletes a prepared query. */
import type { ComponentChildren, JSX } from "preact";
import { ClientUseError } from "../../../client/http/errors.ts";
import { textField, toRecord, type JsonRecord } from "../../../client/json/shape.ts";
import type { PreparedQuery } from "../../../client/queries/queries.ts";
import { messageOf } from "../../../lib/errors.ts";
import { applyDefinition, hiddenToken, renderQueryText } from "../../model/queries/query-text.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { preparedQuery } from "../../writers/queries.ts";
import { DeleteButton } from "../../writes/delete-button.tsx";
import { EditForm } from "../../writes/edit-form.tsx";
import { deletionOf } from "../../writes/resource.ts";
import { useEdit } from "../../writes/use-edit.ts";
import { text } from "./text.ts";

const example: JsonRecord = {
  Name: "web",
  Service: { Service: "web", OnlyPassing: true, Failover: { NearestN: 2 } },
};

/** Returns the reason if the text is no JSON object. */
function parse(source: string): JsonRecord | string {
  try {
    return toRecord(JSON.parse(source), "a query");
  } catch (error) {
    return messageOf(error);
  }
}

/** `stored` is the live query, and absent for a new one. */
export function Editor({
  stored,
  tools,
}: {
  readonly stored?: PreparedQuery;
  readonly tools?: ComponentChildren;
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const token = stored?.Token ?? "";
  const canKeepToken = token !== "" && token !== hiddenToken;

  const edit = useEdit({
    resource: preparedQuery,
    row: stored ?? example,
    isNew: stored === undefined,
    toFields: (query) => ({ source: renderQueryText(query) }),
    apply: (current, { source }) => {
      const edited = parse(source);
      if (typeof edited === "string") throw new ClientUseError(words.notJson(edited));
      if (edited["Token"] === hiddenToken && !canKeepToken) throw new ClientUseError(words.tokenMasked);
      return applyDefinition(current, edited);
    },
    onSaved: (query) => {
      if (stored === undefined) router.go({ page: "query", id: textField(query, "ID") });
    },
  });

  const { source } = edit.value;
  const typed = parse(source);
  const removesToken = token !== "" && typeof typed !== "string" && !typed["Token"];
  return (
    <EditForm
      edit={edit}
      permission={undefined}
      review={removesToken ? <p>{words.tokenRemoved}</p> : undefined}
      tools={tools}
    >
      {token === hiddenToken ? <p class="banner">{words.tokenUnreadable}</p> : null}
      <textarea
        class="code mono"
        aria-label={words.definition}
        value={source}
        spellcheck={false}
        rows={Math.min(24, source.split("\n").length + 1)}
        onInput={({ currentTarget }) => edit.change({ source: currentTarget.value })}
      />
      {canKeepToken ? <p class="quiet">{words.tokenKept}</p> : null}
    </EditForm>
  );
}

/** Checks no permission, since the ID of an unnamed query is enough to delete it. */
export function DeleteQuery({ query }: { readonly query: PreparedQuery }): JSX.Element {
  const words = useText(text);
  return (
    <DeleteButton
      writer={deletionOf(preparedQuery)}
      target={query}
      permission={undefined}
      next={{ page: "queries" }}
    >
      <p>{words.deleteWhy}</p>
    </DeleteButton>
  );
}
