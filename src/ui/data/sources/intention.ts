/** Source for one intention. */
import { StatusError } from "../../../client/http/errors.ts";
import type { Reading, ReadOptions } from "../../../client/http/http-client.ts";
import { read } from "../../../client/http/indexed-read.ts";
import { apiRoute } from "../../../client/http/route.ts";
import { pickOf } from "../../../client/json/derive.ts";
import { anyObject, listOf } from "../../../client/json/reader.ts";
import type { JsonRecord } from "../../../client/json/shape.ts";
import { toIntention, type IntentionRow } from "../../../client/mesh/rows.ts";
import * as wireIntention from "../../../wire/structs/intention.ts";
import { exactNamesOf, hasSlash, intentionKeyOf, type IntentionKey } from "../../model/mesh/intention-key.ts";
import type { Endpoints } from "../../model/mesh/intentions.ts";
import { splitRelativeName, withRelativeNames } from "../../model/mesh/relative-names.ts";
import type { AgentApi, Source } from "../live.ts";

/** Intention with its raw JSON, so that fields unknown to the UI are written back. */
export interface RawIntention extends IntentionRow {
  readonly raw: JsonRecord;
  readonly key: IntentionKey;
  /** Namespace that the row's names are relative to. */
  readonly pageNamespace: string;
}

const toKey = pickOf(wireIntention.Intention, {
  SourcePeer: true,
  SourceNS: true,
  SourceName: true,
  DestinationNS: true,
  DestinationName: true,
});

export const toRawIntention = (value: unknown, pageNamespace = ""): RawIntention => ({
  ...toIntention(withRelativeNames(value, { own: pageNamespace, implied: "" })),
  raw: anyObject(value),
  key: toKey(value),
  pageNamespace,
});

/** Rejects with status 404 if the intention does not exist. */
export function readExactIntention(
  agent: AgentApi,
  key: IntentionKey,
  options: ReadOptions = {},
): Promise<Reading<JsonRecord>> {
  if (hasSlash(key)) {
    const request = { ...apiRoute("GET /v1/connect/intentions"), query: { ns: key.DestinationNS } };
    return read(agent, request, { ...options, to: (json) => findListed(json, key) });
  }

  const query = {
    ...exactNamesOf(key),
    // The names carry the namespaces, and the route refuses a wildcard here.
    ns: undefined,
  };
  return read(
    agent,
    { ...apiRoute("GET /v1/connect/intentions/exact"), query },
    { ...options, to: anyObject },
  );
}

function findListed(json: unknown, key: IntentionKey): JsonRecord {
  const fields = Object.entries(key);
  const found = listOf(anyObject)(json).find((row) =>
    fields.every(([name, value]) => (row[name] ?? "") === value),
  );
  if (found === undefined) throw new StatusError(404, "", "GET /v1/connect/intentions");
  return found;
}

export function intentionOf(ends: Endpoints): Source<RawIntention> {
  const { namespace, name } = splitRelativeName(ends.destination);
  return {
    key: `intention:${JSON.stringify(ends)}`,
    needs: [
      { Resource: "intention", Segment: name, ...(namespace === undefined ? {} : { Namespace: namespace }) },
    ],
    // The stream reports only the entries of the page's namespace.
    ...(ends.destination.includes("/") ? { topics: [], canBlock: true } : { topics: ["config"] }),
    read: async (agent, options) => {
      const reading = await readExactIntention(agent, intentionKeyOf(ends, agent.namespace ?? ""), options);
      return { ...reading, value: toRawIntention(reading.value, agent.namespace) };
    },
  };
}
