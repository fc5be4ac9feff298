/** Intentions: which services may connect to which. */
import { lowerName } from "../../domain/lower-name.ts";
import { anyNamespace, foldNamespace } from "../../domain/namespaces.ts";
import { listAt } from "../../lib/text/json-path.ts";
import * as wireIntention from "../../wire/structs/intention.ts";
import { call, send } from "../http/api.ts";
import { StatusError } from "../http/errors.ts";
import type { HttpClient } from "../http/http-client.ts";
import { anyValue, listOf, mapOf, text, type Read } from "../json/reader.ts";
import type { JsonRecord } from "../json/shape.ts";
import { pickOf, readerOf } from "../json/derive.ts";

/** The names on both sides of a connection; `*` stands for all services. */
export interface Connection {
  /** `peer:east/web` for a peer's service. */
  readonly source: string;
  readonly destination: string;
}

export interface ShownIntention extends Connection {
  /** "" except for legacy intentions, which are created with an ID. */
  readonly id: string;
  /** "" if L7 permissions decide. */
  readonly action: string;
  readonly permissions: readonly unknown[];
  readonly description: string;
  readonly meta: Readonly<Record<string, string>>;
  readonly precedence: number;
  /** Raw timestamp; "" for intentions without an ID. */
  readonly createdAt: string;
}

const toRow = pickOf(wireIntention.Intention, {
  ID: true,
  SourcePeer: true,
  SourceNS: true,
  SourceName: true,
  DestinationNS: true,
  DestinationName: true,
  Action: true,
  Permissions: listOf(anyValue),
  Description: true,
  Meta: true,
  Precedence: true,
  CreatedAt: text,
});

function shown(row: Read<typeof toRow>): ShownIntention {
  const isPlain = [row.SourceNS, row.DestinationNS].every((one) => one === "" || one === "default");
  const source = isPlain ? row.SourceName : `${row.SourceNS}/${row.SourceName}`;
  return {
    id: row.ID,
    source: row.SourcePeer === "" ? source : `peer:${row.SourcePeer}/${source}`,
    destination: isPlain ? row.DestinationName : `${row.DestinationNS}/${row.DestinationName}`,
    action: row.Action,
    permissions: row.Permissions,
    description: row.Description,
    meta: row.Meta,
    precedence: row.Precedence,
    createdAt: row.CreatedAt,
  };
}

const queryOf = ({ source, destination }: Connection): Connection => ({ source, destination });

/** An id, or the names on both sides. */
export type IntentionRef = string | Connection;

/** `undefined` if there is none. */
export async function readIntention(
  client: HttpClient,
  intentionRef: IntentionRef,
): Promise<ShownIntention | undefined> {
  try {
    return shown(
      typeof intentionRef === "string"
        ? await call(client, "GET /v1/connect/intentions/{id}", { id: intentionRef, to: toRow })
        : await call(client, "GET /v1/connect/intentions/exact", { query: queryOf(intentionRef), to: toRow }),
    );
  } catch (error) {
    if (error instanceof StatusError && error.status === 404) return undefined;
    throw error;
  }
}

export async function listIntentions(client: HttpClient): Promise<readonly ShownIntention[]> {
  return (await call(client, "GET /v1/connect/intentions", { to: listOf(toRow) })).map(shown);
}

/** Lists the intentions that match a service on one side, highest precedence first. */
export async function matchIntentions(
  client: HttpClient,
  by: keyof Connection,
  name: string,
): Promise<readonly ShownIntention[]> {
  const given = { query: { by, name }, to: mapOf(listOf(toRow)) };
  return ((await call(client, "GET /v1/connect/intentions/match", given))[name] ?? []).map(shown);
}

const toMatch = pickOf(wireIntention.Intention, {
  SourcePeer: true,
  SourceNS: true,
  SourceName: true,
  DestinationNS: true,
  DestinationName: true,
  Action: true,
  Description: true,
  Permissions: listOf(anyValue),
  JWT: anyValue,
});

export interface DecidingIntention extends Pick<ShownIntention, "action" | "description"> {
  /** True if it names both services, and false if it applies through a wildcard. */
  readonly isExact: boolean;
  /** True if HTTP permissions or a JWT requirement decide on each request. */
  readonly hasRequestRules: boolean;
}

/**
 * Returns the intention with the highest precedence between two services of the request's namespace, if any applies.
 * `namespace` is that namespace as far as the caller knows it, since a token can imply another.
 */
export async function findDecidingIntention(
  client: HttpClient,
  { source, destination }: Connection,
  namespace: string,
): Promise<DecidingIntention | undefined> {
  const given = { query: { by: "destination", name: destination }, to: mapOf(listOf(toMatch)) };
  const rows = (await call(client, "GET /v1/connect/intentions/match", given))[destination] ?? [];

  // The destinations show how the servers have resolved the namespace.
  const resolved =
    rows.find(({ DestinationNS }) => DestinationNS !== anyNamespace)?.DestinationNS || namespace;
  const row = rows.find(
    ({ SourcePeer, SourceNS, SourceName }) =>
      SourcePeer === "" &&
      [source, "*"].includes(SourceName) &&
      [foldNamespace(resolved), anyNamespace].includes(foldNamespace(SourceNS)),
  );
  if (row === undefined) return undefined;

  const requiresJwt = row.Action === "allow" && listAt(row.JWT, "Providers").length > 0;
  return {
    action: row.Action,
    description: row.Description,
    isExact: row.SourceName === source && lowerName(row.DestinationName) === lowerName(destination),
    hasRequestRules: row.Permissions.length > 0 || requiresJwt,
  };
}

/** Reports whether a connection would be allowed. */
export async function checkConnection(client: HttpClient, names: Connection): Promise<boolean> {
  const given = { query: queryOf(names), to: readerOf(wireIntention.IntentionQueryCheckResponse) };
  return (await call(client, "GET /v1/connect/intentions/check", given)).Allowed;
}

/** Creates an intention with an id. Rejects if there is one between the same names. */
export function createIntention(client: HttpClient, intention: JsonRecord): Promise<void> {
  return send(client, "POST /v1/connect/intentions", { json: intention });
}

/** Upserts an intention. An existing ID is kept. */
export function replaceIntention(
  client: HttpClient,
  intentionRef: IntentionRef,
  intention: JsonRecord,
): Promise<void> {
  return typeof intentionRef === "string"
    ? send(client, "PUT /v1/connect/intentions/{id}", { id: intentionRef, json: intention })
    : send(client, "PUT /v1/connect/intentions/exact", { query: queryOf(intentionRef), json: intention });
}

export function deleteIntention(client: HttpClient, intentionRef: IntentionRef): Promise<void> {
  return typeof intentionRef === "string"
    ? send(client, "DELETE /v1/connect/intentions/{id}", { id: intentionRef })
    : send(client, "DELETE /v1/connect/intentions/exact", { query: queryOf(intentionRef) });
}
