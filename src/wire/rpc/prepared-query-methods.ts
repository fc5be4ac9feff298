/** Prepared query RPCs. Source: protocol reference, RPC section 8. */
import { str } from "../schema/scalars.ts";
import { DCSpecificRequest } from "../structs/common.ts";
import * as query from "../structs/prepared-query.ts";
import { read, write } from "./method.ts";

/** Returns the query's ID. */
export const preparedQueryApply = write("PreparedQuery.Apply", query.PreparedQueryRequest, str);
export const preparedQueryGet = read(
  "PreparedQuery.Get",
  query.PreparedQuerySpecificRequest,
  query.IndexedPreparedQueries,
);
export const preparedQueryList = read("PreparedQuery.List", DCSpecificRequest, query.IndexedPreparedQueries);
export const preparedQueryExecute = read(
  "PreparedQuery.Execute",
  query.PreparedQueryExecuteRequest,
  query.PreparedQueryExecuteResponse,
);
export const preparedQueryExecuteRemote = read(
  "PreparedQuery.ExecuteRemote",
  query.PreparedQueryExecuteRemoteRequest,
  query.PreparedQueryExecuteResponse,
);
export const preparedQueryExplain = read(
  "PreparedQuery.Explain",
  query.PreparedQueryExecuteRequest,
  query.PreparedQueryExplainResponse,
);

/** Error for an unknown query ID or name. Clients match on it. */
export const queryNotFoundText = "Query not found";
