/** Sources for the namespaces that the token may use. Consul's community edition has none. */
import * as wireNamespaces from "../../../wire/namespaces/structs.ts";
import { read } from "../../../client/http/indexed-read.ts";
import { instant, listOf, mapOf, number, type Read } from "../../../client/json/reader.ts";
import { apiRoute } from "../../../client/http/route.ts";
import { readerOf } from "../../../client/json/derive.ts";
import type { Source } from "../live.ts";

/** `Quota` is empty without one, and `Usage` if the token may not count. */
export const toNamespace = readerOf(wireNamespaces.Namespace, {
  Quota: mapOf(number),
  Usage: mapOf(number),
  DeletedAt: instant,
  SourceIndex: false,
});
export type NamespaceRow = Read<typeof toNamespace>;

export function namespaces({ withUsage }: { readonly withUsage: boolean }): Source<readonly NamespaceRow[]> {
  const request = { ...apiRoute("GET /v1/namespaces"), query: { usage: withUsage ? "" : undefined } };
  return {
    key: `namespaces ${withUsage}`,
    needs: [{ Resource: "operator" }],
    topics: [],
    pollIntervalMs: withUsage ? 2_000 : 5_000,
    read: (agent, options) => read(agent, request, { ...options, to: listOf(toNamespace) }),
  };
}
