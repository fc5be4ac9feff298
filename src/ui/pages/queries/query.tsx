/** Page to edit and execute one prepared query. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { queryExecute, type PreparedQuery, type QueryResult } from "../../../client/queries/queries.ts";
import { apiHref } from "../../../client/http/route.ts";
import { queryOf } from "../../data/sources/queries.ts";
import type { Route } from "../../model/address.ts";
import { curlCommand, digCommand, lookupNameOf } from "../../model/commands.ts";
import { CopyCommands } from "../../parts/copy.tsx";
import { ErrorMessage } from "../../parts/error-message.tsx";
import { Loaded, useProblemText } from "../../parts/loaded.tsx";
import { PageTitle } from "../../parts/page-title.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { useDns, useTarget } from "../../parts/hooks/use-target.ts";
import { newQueryId } from "./new-query.ts";
import { text } from "./text.ts";
import { lazy } from "../../parts/lazy.ts";

const Editor = lazy(async () => (await import("./editor.tsx")).Editor);
const DeleteQuery = lazy(async () => (await import("./editor.tsx")).DeleteQuery);

export function Page({ route }: { readonly route: Route }): JSX.Element {
  const words = useText(text);
  const id = route.page === "query" ? route.id : newQueryId;
  if (id !== newQueryId) return <KnownQuery key={id} id={id} />;
  return (
    <>
      <PageTitle title={words.create} />
      <Editor />
    </>
  );
}

function KnownQuery({ id }: { readonly id: string }): JSX.Element {
  const target = useTarget();
  const dns = useDns();
  const words = useText(text);
  const live = useLive(queryOf(id));
  const query = live.value.value;
  const name = query?.Name || id;

  return (
    <>
      <PageTitle title={name}>
        <span class="gap" />
        {query === undefined || live.freshness.value.problem?.kind === "missing" ? null : (
          <DeleteQuery query={query} />
        )}
        <CopyCommands
          commands={{
            curl: curlCommand(target, apiHref("GET /v1/query/{id}/execute", { id })),
            [words.dns]: digCommand(dns, lookupNameOf(name, "query", { ...dns, ...target })),
          }}
        />
      </PageTitle>
      <Loaded live={live} missing={words.missing} keepsDeleted>
        {(stored) => <RunnableQuery stored={stored} />}
      </Loaded>
    </>
  );
}

function RunnableQuery({ stored }: { readonly stored: PreparedQuery }): JSX.Element {
  const words = useText(text);
  const { live } = useUi();
  const problemText = useProblemText();
  const [error, setError] = useState("");
  const [result, setResult] = useState<QueryResult>();

  const run = (): void => {
    setError("");
    queryExecute(live.agent, stored.ID).then(setResult, (failure: unknown) => setError(problemText(failure)));
  };

  return (
    <>
      <Editor
        stored={stored}
        tools={
          <button type="button" data-keys="r" onClick={run}>
            {words.run}
          </button>
        }
      />
      <ErrorMessage text={error} />
      {result === undefined ? null : <Result result={result} />}
    </>
  );
}

function Result({
  result: { Nodes, Datacenter, PeerName, Failovers },
}: {
  readonly result: QueryResult;
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();

  // The instances can be in another datacenter, namespace or peer than the page.
  const hrefOf = (route: Route, namespace = router.namespace && "default"): string =>
    router.hrefIn(Datacenter || router.address.value.datacenter, route, namespace) +
    (PeerName && `?peer=${encodeURIComponent(PeerName)}`);

  return (
    <section aria-live="polite">
      <h2>{words.result(Nodes.length, PeerName || Datacenter, Failovers)}</h2>
      <ul>
        {Nodes.map(({ Node, Service: { ID, Service, Namespace, Address, Port } }) => (
          <li key={`${Node.Node} ${ID}`}>
            <a href={hrefOf({ page: "instance", service: Service, node: Node.Node, id: ID }, Namespace)}>
              {ID}
            </a>{" "}
            <code>
              {Address === "" ? Node.Address : Address}:{Port}
            </code>
          </li>
        ))}
      </ul>
    </section>
  );
}
