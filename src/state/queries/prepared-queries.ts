/**
 * Prepared queries, resolved by id, by name, or by the template with the longest matching name prefix.
 *
 * Names are unique ignoring case and never equal a query id, since a lookup accepts either. A query tied to a session
 * is deleted with it.
 * Source: Consul's state/prepared_query.go.
 */
import * as codes from "../../domain/errors/codes.ts";
import { PreparedQuery } from "../../wire/structs/prepared-query.ts";
import { lowerName } from "../../domain/lower-name.ts";
import {
  QueryTemplate,
  TemplateProblem,
  isTemplate,
  type StoredQuery,
} from "../../wire/queries/query-template.ts";
import { Refusal } from "../store/refusal.ts";
import { uuidProblem } from "../store/uuid-index.ts";
import type { Scope } from "../store/scope.ts";
import { Table } from "../store/table.ts";
import { sessions } from "../sessions/table.ts";

/** A template may have the name "". An invalid one from a snapshot is kept, and returns its error at lookup. */
export const preparedQueries = new Table<StoredQuery, "bySession", "byName" | "byTemplateName">({
  name: "prepared-queries",
  level: "cluster",
  key: ({ query }) => query.ID.toLowerCase(),
  groups: { bySession: ({ query }) => (query.Session === "" ? undefined : query.Session.toLowerCase()) },
  unique: {
    byName: ({ query }) => (query.Name === "" ? undefined : lowerName(query.Name)),
    byTemplateName: ({ query }) => (isTemplate(query) ? lowerName(query.Name) : undefined),
  },
  record: {
    type: 7,
    codec: {
      encode: (writer, { query }) => PreparedQuery.encode(writer, query),
      decode: (reader) => compile(PreparedQuery.decode(reader)),
    },
    indexOf: ({ query }) => query.ModifyIndex,
  },
});

function compile(query: PreparedQuery): StoredQuery {
  return { query, template: isTemplate(query) ? QueryTemplate.compile(query) : undefined };
}

const uuidForm = /^[\da-f]{8}-[\da-f]{4}-[\da-f]{4}-[\da-f]{4}-[\da-f]{12}$/i;
const missingIdText = "Missing Query ID";

/** The last index at which any query changed. */
export function preparedQueryMaxIndex(scope: Scope): number {
  return preparedQueries.lastIndex(scope);
}

/** Looks up a query by id. Returns a `Refusal` if `id` is not a UUID. */
export function preparedQueryGet(scope: Scope, id: string): PreparedQuery | Refusal | undefined {
  const problem = uuidProblem(id);
  if (problem !== undefined) return new Refusal(`failed prepared query lookup: ${problem}`);
  return preparedQueries.get(scope, id.toLowerCase())?.query;
}

/** Lists all queries in id order. */
export function preparedQueryList(scope: Scope): readonly PreparedQuery[] {
  return preparedQueries.all(scope).map(({ query }) => query);
}

/**
 * Resolves an id or name to a query, rendering the longest matching template if needed. `segment` is the requesting
 * agent's network segment.
 */
export function preparedQueryResolve(
  scope: Scope,
  idOrName: string,
  segment: string,
): PreparedQuery | Refusal | undefined {
  if (idOrName === "") return new Refusal(missingIdText);
  const byId = uuidForm.test(idOrName) ? preparedQueries.get(scope, idOrName.toLowerCase()) : undefined;
  if (byId !== undefined) {
    return byId.template === undefined
      ? byId.query
      : new Refusal("prepared query templates can only be resolved up by name, not by ID");
  }
  const name = lowerName(idOrName);
  const found = preparedQueries.find(scope, "byName", name) ?? longestTemplate(scope, name);
  if (found?.template === undefined) return found?.query;
  const rendered =
    found.template instanceof TemplateProblem ? found.template : found.template.render(idOrName, segment);
  return rendered instanceof TemplateProblem ? new Refusal(rendered.text) : rendered;
}

/**
 * Finds the template whose name is the longest prefix. The name that sorts last before `prefix` either is that one, or
 * shows how much of `prefix` any template can match.
 */
function longestTemplate(scope: Scope, name: string): StoredQuery | undefined {
  const templates = preparedQueries.scanIndex(scope, "byTemplateName");
  for (let prefix = name; ;) {
    const exact = templates.get(prefix);
    if (exact !== undefined) return exact;
    const before = templates.lastBefore(prefix);
    if (before === undefined) return undefined;
    prefix = commonPrefix(prefix, lowerName(before.query.Name));
  }
}

function commonPrefix(one: string, other: string): string {
  let length = 0;
  while (length < one.length && one[length] === other[length]) length += 1;
  return one.slice(0, length);
}

/** Creates or replaces a query. */
export function preparedQuerySet(scope: Scope, index: number, given: PreparedQuery): Refusal | undefined {
  if (given.ID === "") return new Refusal(missingIdText);
  const existing = preparedQueryGet(scope, given.ID);
  if (existing instanceof Refusal) return existing;
  const problem = nameProblem(scope, given) ?? sessionProblem(scope, given);
  if (problem !== undefined) return new Refusal(problem);
  const { query, template } = compile({
    ...given,
    CreateIndex: existing?.CreateIndex ?? index,
    ModifyIndex: index,
  });
  if (template instanceof TemplateProblem) return new Refusal(`failed compiling template: ${template.text}`);
  preparedQueries.put(scope, index, { query, template });
  return undefined;
}

function nameProblem(scope: Scope, given: PreparedQuery): string | undefined {
  const id = given.ID.toLowerCase();
  const isOther = (owner: StoredQuery | undefined): boolean =>
    owner !== undefined && owner.query.ID.toLowerCase() !== id;
  if (given.Name !== "") {
    if (isOther(preparedQueries.find(scope, "byName", lowerName(given.Name)))) {
      return `name '${given.Name}' aliases an existing query name`;
    }
  } else if (isTemplate(given) && isOther(preparedQueries.find(scope, "byTemplateName", ""))) {
    return "a query template with an empty name already exists";
  }
  // A name equal to a query's id could be used to hijack that query.
  const isId = uuidForm.test(given.Name) && preparedQueries.has(scope, given.Name.toLowerCase());
  return isId ? `name '${given.Name}' aliases an existing query ID` : undefined;
}

function sessionProblem(scope: Scope, { Session: session }: PreparedQuery): string | undefined {
  if (session === "" || sessions.has(scope, session.toLowerCase())) return undefined;
  return `${codes.invalidSession.text} ${JSON.stringify(session)}`;
}

/** Removes a query; nothing happens if it is missing. */
export function preparedQueryDelete(scope: Scope, index: number, id: string): Refusal | undefined {
  const query = preparedQueryGet(scope, id);
  if (query instanceof Refusal) return new Refusal(`failed prepared query delete: ${query.text}`);
  preparedQueries.delete(scope, index, id.toLowerCase());
  return undefined;
}

/** Deletes the queries tied to a session. */
export function deleteSessionQueries(scope: Scope, index: number, session: string): void {
  for (const { query } of preparedQueries.list(scope, "bySession", session.toLowerCase())) {
    preparedQueryDelete(scope, index, query.ID);
  }
}
