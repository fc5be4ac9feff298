/** Sources for the service mesh. */
import * as wireIntention from "../../../wire/structs/intention.ts";
import { toEntryHead, toIntention, type EntryHead, type IntentionRow } from "../../../client/mesh/rows.ts";
import { anyObject, listOf } from "../../../client/json/reader.ts";
import { read, readExact, type ReadTarget } from "../../../client/http/indexed-read.ts";
import type { JsonRecord } from "../../../client/json/shape.ts";
import { apiRoute } from "../../../client/http/route.ts";
import { pickOf } from "../../../client/json/derive.ts";
import type { Need, Source } from "../live.ts";
import { splitRelativeName, withRelativeNames } from "../../model/mesh/relative-names.ts";
import type { Endpoints } from "../../model/mesh/intentions.ts";

/** Config entries hold intentions and routing. */
export const entryTopics = ["config"] as const;

interface MeshRead<T> extends ReadTarget {
  readonly topics: readonly string[];
  readonly needs?: readonly Need[];
  /** Namespace of the rows that name none. Default: the page's. */
  readonly implied?: "default";
  /** Receives the response with relative names. */
  readonly to: (json: unknown) => T;
}

export function sourceOf<T>(
  key: string,
  { topics, needs = [], to, implied, ...request }: MeshRead<T>,
): Source<T> {
  return {
    key,
    needs,
    topics,
    read: (agent, options) => {
      const context = { own: agent.namespace ?? "", implied: implied ?? "" };
      return read(agent, request, { ...options, to: (json) => to(withRelativeNames(json, context)) });
    },
  };
}

/** The intentions with an end in the page's namespace, highest precedence first. */
export const intentions: Source<readonly IntentionRow[]> = {
  key: "intentions",
  needs: [{ Resource: "intention" }],
  // The stream reports only the entries of the page's namespace.
  topics: entryTopics,
  refetchMs: 5_000,
  read: (agent, options) => {
    // A namespace's own list lacks the intentions whose destination is in another, or in all.
    const request = {
      ...apiRoute("GET /v1/connect/intentions"),
      query: { ns: "*" },
    };
    const here = new Set([undefined, "*", agent.namespace ?? "default"]);
    const isHere = (name: string): boolean => here.has(splitRelativeName(name).namespace);
    const to = (json: unknown): IntentionRow[] =>
      listOf(toIntention)(withRelativeNames(json, { own: agent.namespace ?? "", implied: "" })).filter(
        (row) => (row.SourcePeer === "" && isHere(row.SourceName)) || isHere(row.DestinationName),
      );
    return read(agent, request, { ...options, to });
  },
};

const toDecision = pickOf(wireIntention.IntentionQueryCheckResponse, { Allowed: true });

/** Checks if intentions allow a connection. */
export function connectionOf({ source, destination }: Endpoints): Source<{ readonly Allowed: boolean }> {
  return sourceOf(`connection:${JSON.stringify([source, destination])}`, {
    needs: [{ Resource: "service" }],
    topics: entryTopics,
    ...apiRoute("GET /v1/connect/intentions/check"),
    query: { source, destination },
    to: toDecision,
  });
}

/** All config entries, sorted by kind and name. */
export const configEntries: Source<readonly EntryHead[]> = sourceOf("config", {
  needs: [{ Resource: "service" }, { Resource: "mesh" }],
  topics: entryTopics,
  ...apiRoute("GET /v1/config/{kind}", { kind: "" }),
  to: listOf(toEntryHead),
});

/** Reads one config entry as raw JSON that can be written back. */
export function configEntryOf({
  kind,
  name,
  namespace,
}: {
  readonly kind: string;
  readonly name: string;
  readonly namespace?: string | undefined;
}): Source<JsonRecord> {
  const request = {
    ...apiRoute("GET /v1/config/{kind}/{name}", { kind, name }),
    query: namespace ? { ns: namespace } : {},
  };
  return {
    key: `config:${namespace}:${kind}/${name}`,
    topics: entryTopics,
    read: (agent, options) => readExact(agent, request, { ...options, to: anyObject }),
  };
}
