/** Tests a connection on the servers and shows the matching intention. */
import type { JSX } from "preact";
import type { IntentionRow } from "../../../client/mesh/rows.ts";
import { connectionOf, intentions } from "../../data/sources/mesh.ts";
import {
  matchingIntention,
  endpointsOf,
  intentionId,
  actionOf,
  type Endpoints,
  type IntentionOutcome,
} from "../../model/mesh/intentions.ts";
import { renderRequests } from "../../../client/mesh/request-summary.ts";
import { Loaded } from "../../parts/loaded.tsx";
import { useMeshStyle } from "../../parts/mesh-style.ts";
import { ActionBadge } from "../../parts/action-badge.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { Absent, ShownSource } from "../../parts/absent.tsx";
import { ServiceNames, serviceNamesId } from "./service-names.tsx";
import { text } from "./text.ts";

/** Keeps both names in the URL, so the test can be shared. `rows` holds all intentions. */
export function ConnectionTest({ rows }: { readonly rows: readonly IntentionRow[] }): JSX.Element {
  useMeshStyle();
  const words = useText(text);
  const { router } = useUi();
  const query = router.query.value;
  const [source = "", destination = ""] = ["from", "to"].map((name) => query.get(name)?.trim() ?? "");

  return (
    <section class="panel ask" aria-label={words.test}>
      <p class="panel-title">{words.test}</p>
      <div class="ask-ends">
        {(["from", "to"] as const).map((name) => (
          <label key={name}>
            {words[name]}
            <input
              type="text"
              name={name}
              list={serviceNamesId}
              value={query.get(name) ?? ""}
              autocomplete="off"
              spellcheck={false}
              onInput={({ currentTarget }) => router.setQuery({ [name]: currentTarget.value })}
            />
          </label>
        ))}
      </div>
      <ServiceNames />
      {source === "" || destination === "" ? null : (
        <TestResult key={JSON.stringify([source, destination])} ends={{ source, destination }} rows={rows} />
      )}
    </section>
  );
}

function TestResult({
  ends,
  rows,
}: {
  readonly ends: Endpoints;
  readonly rows: readonly IntentionRow[];
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const live = useLive(connectionOf(ends));
  const listed = useLive(intentions);
  const by = matchingIntention(rows, ends);
  const { source, destination } = ends;

  return (
    <Loaded live={live}>
      {({ Allowed }) => {
        const outcome: IntentionOutcome =
          by !== undefined && actionOf(by) === "requests" ? "requests" : Allowed ? "allow" : "deny";
        const caption = { allow: words.allowed, deny: words.denied, requests: words.depends }[outcome];
        return (
          <div role="status">
            <p>
              <ActionBadge outcome={outcome} /> <strong>{caption(source, destination)}</strong>
            </p>
            {by === undefined ? (
              <ShownSource.Provider value={listed}>
                <Absent isObject needs={[{ Resource: "intention", Segment: destination }]}>
                  <p class="quiet">{words.byDefault}</p>
                </Absent>
              </ShownSource.Provider>
            ) : (
              <p>
                {words.by}{" "}
                <a href={router.href({ page: "intention", id: intentionId(endpointsOf(by)) })}>
                  {by.SourceName} → {by.DestinationName}
                </a>
              </p>
            )}
            {by === undefined || outcome !== "requests" ? null : (
              <ol class="steps">
                {by.Permissions.map(({ Action, HTTP }, at) => (
                  <li key={at}>
                    {Action} <code>{renderRequests(HTTP) || "*"}</code>
                  </li>
                ))}
              </ol>
            )}
          </div>
        );
      }}
    </Loaded>
  );
}
