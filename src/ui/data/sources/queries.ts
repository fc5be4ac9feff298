import { queryList, queryRead, type PreparedQuery } from "../../../client/queries/queries.ts";
import type { Source } from "../live.ts";

export const queries: Source<readonly PreparedQuery[]> = { key: "queries", topics: [], read: queryList };

export function queryOf(id: string): Source<PreparedQuery> {
  return { key: `query:${id}`, topics: [], read: (agent, options) => queryRead(agent, id, options) };
}
