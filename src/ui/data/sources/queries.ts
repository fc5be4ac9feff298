import { queryList, queryRead, type PreparedQuery } from "../../../client/queries/queries.ts";
import type { Source } from "../live.ts";
import { byId } from "./by-id.ts";

export const queries: Source<readonly PreparedQuery[]> = {
  key: "queries",
  needs: [{ Resource: "query" }],
  topics: [],
  read: queryList,
};

export function queryOf(id: string): Source<PreparedQuery> {
  return byId(id, {
    key: `query:${id}`,
    needs: [{ Resource: "query" }],
    topics: [],
    read: (agent, options) => queryRead(agent, id, options),
  });
}
