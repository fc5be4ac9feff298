/** Page to edit and execute one prepared query. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import {
  queryCreate,
  queryDelete,
  queryExecute,
  queryUpdate,
  type QueryDefinition,
  type QueryResult,
} from "../../../client/queries/queries.ts";
import { apiHref } from "../../../client/http/route.ts";
import { queryOf } from "../../data/sources/queries.ts";
import type { Route } from "../../model/address.ts";
import { curlCommand, digCommand, defaultDns } from "../../model/commands.ts";
import { ConfirmDialog } from "../../parts/confirm.tsx";
import { CopyCommands } from "../../parts/copy.tsx";
import { ErrorMessage } from "../../parts/error-message.tsx";
import { Loaded } from "../../parts/loaded.tsx";
import { PageTitle } from "../../parts/page-title.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { useTarget } from "../../parts/hooks/use-target.ts";
import { draftOf, firstDraft, newQueryId } from "./query-draft.ts";
import { text } from "./text.ts";

export function Page({ route }: { readonly route: Route }): JSX.Element {
  const words = useText(text);
  const id = route.page === "query" ? route.id : newQueryId;
  if (id !== newQueryId) return <KnownQuery key={id} id={id} />;
  return (
    <>
      <PageTitle title={words.create} />
      <Editor first={firstDraft} id={undefined} />
    </>
  );
}

function KnownQuery({ id }: { readonly id: string }): JSX.Element {
  const target = useTarget();
  const words = useText(text);
  const { router } = useUi();
  const live = useLive(queryOf(id));
  const [isDeleting, setDeleting] = useState(false);
  const name = live.value.value?.Name || id;

  return (
    <>
      <PageTitle title={name}>
        <span class="gap" />
        <button type="button" class="danger" onClick={() => setDeleting(true)}>
          {words.delete}
        </button>
        <CopyCommands
          commands={{
            curl: curlCommand(target, apiHref("GET /v1/query/{id}/execute", { id })),
            [words.dns]: digCommand(defaultDns, `${name}.query.consul`),
          }}
        />
      </PageTitle>
      {/* Live updates never replace the draft. */}
      <Loaded live={live} missing={words.missing}>
        {(query) => <Editor first={draftOf(query)} id={id} />}
      </Loaded>
      {isDeleting ? (
        <DeleteDialog
          id={id}
          name={name}
          onClose={() => setDeleting(false)}
          onDeleted={() => router.go({ page: "queries" })}
        />
      ) : null}
    </>
  );
}

function Editor({ first, id }: { readonly first: string; readonly id: string | undefined }): JSX.Element {
  const words = useText(text);
  const { live, notices, router } = useUi();
  const [draft, setDraft] = useState(first);
  const [error, setError] = useState("");
  const [result, setResult] = useState<QueryResult>();

  const act = (work: () => Promise<void>): void => {
    setError("");
    work().catch((failure: unknown) =>
      setError(failure instanceof Error ? failure.message : String(failure)),
    );
  };

  const save = async (): Promise<void> => {
    const definition = parsed(draft, words.notJson);
    if (id === undefined) router.go({ page: "query", id: await queryCreate(live.agent, definition) });
    else await queryUpdate(live.agent, id, definition);
    notices.notify(words.saved);
  };

  return (
    <>
      <textarea
        class="code mono"
        aria-label={words.definition}
        value={draft}
        spellcheck={false}
        rows={Math.min(24, draft.split("\n").length + 1)}
        onInput={(event) => setDraft(event.currentTarget.value)}
      />
      <ErrorMessage text={error} />
      <div class="toolbar">
        <button type="button" class="main" data-keys="ctrl+s" onClick={() => act(save)}>
          {words.save}
        </button>
        {id === undefined ? null : (
          <button
            type="button"
            data-keys="r"
            onClick={() => act(async () => setResult(await queryExecute(live.agent, id)))}
          >
            {words.run}
          </button>
        )}
      </div>
      {result === undefined ? null : <Result result={result} />}
    </>
  );
}

/** Parses only the JSON. The servers validate the definition. */
function parsed(draft: string, notJson: (why: string) => string): QueryDefinition {
  try {
    return JSON.parse(draft) as QueryDefinition;
  } catch (error) {
    throw new Error(notJson(error instanceof Error ? error.message : ""), { cause: error });
  }
}

function Result({
  result: { Nodes, Datacenter, PeerName, Failovers },
}: {
  readonly result: QueryResult;
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  return (
    <section aria-live="polite">
      <h2>{words.result(Nodes.length, PeerName || Datacenter, Failovers)}</h2>
      <ul>
        {Nodes.map(({ Node, Service: { ID, Service, Address, Port } }) => (
          <li key={`${Node.Node} ${ID}`}>
            <a href={router.href({ page: "instance", service: Service, node: Node.Node, id: ID })}>{ID}</a>{" "}
            <code>
              {Address === "" ? Node.Address : Address}:{Port}
            </code>
          </li>
        ))}
      </ul>
    </section>
  );
}

function DeleteDialog(props: {
  readonly id: string;
  readonly name: string;
  readonly onClose: () => void;
  readonly onDeleted: () => void;
}): JSX.Element {
  const words = useText(text);
  const { live, notices } = useUi();
  return (
    <ConfirmDialog
      title={words.deleteTitle(props.name)}
      act={words.deleteAct}
      isDangerous
      onClose={props.onClose}
      onAct={async () => {
        await queryDelete(live.agent, props.id);
        notices.notify(words.deleted);
        props.onDeleted();
      }}
    >
      <p>{words.deleteWhy}</p>
    </ConfirmDialog>
  );
}
