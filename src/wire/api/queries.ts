/** Prepared query endpoints. */
import * as codes from "../../domain/errors/codes.ts";
import {
  preparedQueryApply,
  preparedQueryExplain,
  preparedQueryGet,
  preparedQueryList,
  preparedQueryExecute,
} from "../rpc/prepared-query-methods.ts";
import { list, ptr } from "../schema/collections.ts";
import { CreatedId } from "../structs/common.ts";
import {
  PreparedQuery,
  PreparedQueryExecuteResponse,
  PreparedQueryExplainResponse,
} from "../structs/prepared-query.ts";
import { keylessArea, choice, nothing, integerParameter } from "./operation.ts";
import { cached, consistency, datacenter, near } from "./parameters.ts";
import { parsedRpc, rpc, servedBy } from "./rpc-operation.ts";

const reads = { ...datacenter, ...consistency } as const;
const lookup = { notFound: { code: codes.queryNotFound }, reportsConsistency: true } as const;
const queries = list(ptr(PreparedQuery));

export const queryApi = keylessArea(
  "Prepared queries",
  "Stored service lookups that can fail over to other datacenters if no local instance is healthy.",
  {
    "/v1/query": {
      GET: rpc(preparedQueryList, {
        summary: "Lists prepared queries.",
        query: reads,
        response: queries,
        reply: "Queries",
        ...lookup,
      }),
      POST: rpc(preparedQueryApply, {
        summary: "Creates a prepared query.",
        scheduling: "creation",
        query: datacenter,
        body: PreparedQuery,
        response: CreatedId,
        example: `curl -X POST 'http://127.0.0.1:8500/v1/query' \\
  -d '{"Name": "web", "Service": {"Service": "web", "OnlyPassing": true, "Failover": {"NearestN": 2}}}'`,
        request: { Op: () => "create", Query: "body" },
        reply: (ID) => ({ ID }),
      }),
    },
    "/v1/query/{id}": {
      GET: rpc(preparedQueryGet, {
        summary: "Reads a prepared query.",
        query: reads,
        response: queries,
        request: { QueryID: "{id}" },
        reply: "Queries",
        ...lookup,
      }),
      PUT: parsedRpc(preparedQueryApply, {
        summary: "Replaces a prepared query.",
        query: datacenter,
        body: PreparedQuery,
        response: nothing,
      }),
      DELETE: rpc(preparedQueryApply, {
        summary: "Deletes a prepared query.",
        query: datacenter,
        response: nothing,
        request: { Op: () => "delete", Query: ({ id = "" }) => PreparedQuery.make({ ID: id }) },
      }),
    },
    "/v1/query/{id}/execute": {
      GET: {
        ...servedBy(preparedQueryExecute),
        summary: "Executes a prepared query by ID or name.",
        query: {
          ...reads,
          ...cached,
          ...near,
          limit: integerParameter("Maximum number of instances to return."),
          connect: choice("If `true`, returns only mesh-capable instances."),
        },
        response: PreparedQueryExecuteResponse,
      },
    },
    "/v1/query/{id}/explain": {
      GET: parsedRpc(preparedQueryExplain, {
        summary: "Returns the query that a name resolves to, with its template rendered.",
        query: reads,
        response: PreparedQueryExplainResponse,
        ...lookup,
      }),
    },
  },
);
