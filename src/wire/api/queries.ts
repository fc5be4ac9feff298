/** Prepared query endpoints. */
import { list, ptr } from "../schema/collections.ts";
import { CreatedId } from "../structs/common.ts";
import {
  PreparedQuery,
  PreparedQueryExecuteResponse,
  PreparedQueryExplainResponse,
} from "../structs/prepared-query.ts";
import { area, choice, nothing, integerParameter } from "./operation.ts";
import { cached, consistency, datacenter, near } from "./parameters.ts";

const reads = { ...datacenter, ...consistency } as const;
const queries = list(ptr(PreparedQuery));

export const queryApi = area(
  "Prepared queries",
  "Stored service lookups that can fail over to other datacenters if no local instance is healthy.",
  {
    "/v1/query": {
      GET: {
        summary: "Lists prepared queries.",
        permissions: ["query:read"],
        query: reads,
        response: queries,
      },
      POST: {
        summary: "Creates a prepared query.",
        permissions: ["query:write"],
        query: datacenter,
        body: PreparedQuery,
        response: CreatedId,
        example: `curl -X POST 'http://127.0.0.1:8500/v1/query' \\
  -d '{"Name": "web", "Service": {"Service": "web", "OnlyPassing": true, "Failover": {"NearestN": 2}}}'`,
      },
    },
    "/v1/query/{id}": {
      GET: {
        summary: "Reads a prepared query.",
        permissions: ["query:read"],
        query: reads,
        response: queries,
      },
      PUT: {
        summary: "Replaces a prepared query.",
        permissions: ["query:write"],
        query: datacenter,
        body: PreparedQuery,
        response: nothing,
      },
      DELETE: {
        summary: "Deletes a prepared query.",
        permissions: ["query:write"],
        query: datacenter,
        response: nothing,
      },
    },
    "/v1/query/{id}/execute": {
      GET: {
        summary: "Executes a prepared query by ID or name.",
        permissions: ["node:read", "service:read"],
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
      GET: {
        summary: "Returns the query that a name resolves to, with its template rendered.",
        permissions: ["query:read"],
        query: reads,
        response: PreparedQueryExplainResponse,
      },
    },
  },
);
