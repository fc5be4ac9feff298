/** The headers of successful responses, for the OpenAPI document. Each may be absent. */
import type { JsonObject } from "../schema/codec.ts";
import { int64, uint64 } from "./schema-registry.ts";
import type { Entry, TablePath } from "./table.ts";

interface ResponseHeader {
  readonly type: "string" | "integer" | "boolean";
  readonly description: string;
  /** Operations with one of these parameters send it, besides those that declare it for their RPC. */
  readonly parameters?: readonly string[];
  readonly operations?: readonly `${Entry["method"]} ${TablePath}`[];
}

const keyRead = "GET /v1/kv/{key}";
const restore = ["PUT /v1/snapshot"] as const;
const reads = { parameters: ["index", "stale"] } as const;
const cached = {
  parameters: ["cached"],
  // These always use the cache.
  operations: [
    "GET /v1/agent/connect/ca/roots",
    "GET /v1/agent/connect/ca/callers/{service}",
    "GET /v1/agent/connect/ca/leaf/{service}",
  ],
} as const;

const responseHeaders: Readonly<Record<string, ResponseHeader>> = {
  "X-Consul-Index": { type: "integer", description: "Pass it as `index` to wait for a change.", ...reads },
  "X-Consul-KnownLeader": { type: "boolean", description: "The server knows a leader.", ...reads },
  "X-Consul-LastContact": {
    type: "integer",
    description: "Milliseconds since the server heard from the leader.",
    ...reads,
  },
  "X-Consul-Effective-Consistency": {
    type: "string",
    description: "Consistency mode of the read.",
    ...reads,
  },
  "X-Consul-Query-Backend": { type: "string", description: "Mechanism that served the read.", ...reads },
  "X-Consul-Results-Filtered-By-ACLs": { type: "boolean", description: "ACLs hide some results.", ...reads },
  "X-Consul-ContentHash": {
    type: "string",
    description: "Pass it as `hash` to wait for a change.",
    parameters: ["hash"],
  },
  "X-Consul-Reason": {
    type: "string",
    description: "Explains the status.",
    operations: [
      "GET /v1/agent/health/service/id/{id}",
      "GET /v1/agent/health/service/name/{service}",
      "GET /v1/agent/metrics",
    ],
  },
  "X-Cache": { type: "string", description: "`HIT` or `MISS` in the agent cache.", ...cached },
  Age: { type: "integer", description: "Age of a cached result in seconds.", ...cached },
  "X-Proconsul-Next": {
    type: "string",
    description: "Percent-encoded cursor of the next page, for `after`. Absent on the last page.",
    parameters: ["after"],
  },
  "X-Proconsul-Total-Count": { type: "integer", description: "Results on all pages.", parameters: ["after"] },
  "X-Proconsul-Hidden-Count": { type: "integer", description: "Events of sequence keys that were left out." },
  "X-Proconsul-Hidden-Logins": { type: "integer", description: "Logins that were left out." },
  "X-Proconsul-History": { type: "string", description: "State of the recording.", operations: [keyRead] },
  "X-Proconsul-Purge-Index": {
    type: "integer",
    description: "Index of the namespace's last purge.",
    operations: [keyRead],
  },
  "X-Proconsul-At": { type: "integer", description: "Index of the keys, for `at`.", operations: [keyRead] },
  "X-Proconsul-Cut-Off": { type: "boolean", description: "The search ended early.", operations: [keyRead] },
  "X-Proconsul-Max-Value-Size": {
    type: "integer",
    description: "With `items`: the agent's limit for a value, in bytes.",
    operations: [keyRead],
  },
  "X-Proconsul-Index": {
    type: "integer",
    description: "Index of the write. For a lock or a claim, it is the fencing token.",
    operations: [
      "PUT /v1/kv/{key}",
      "DELETE /v1/kv/{key}",
      "PUT /v1/txn",
      "PUT /v1/kv-batch",
      "PUT /v1/barrier/{key}",
      "PUT /v1/queue/claim/{key}",
      "PUT /v1/queue/ack/{key}",
      "PUT /v1/queue/release/{key}",
    ],
  },
  "X-Proconsul-Warning": {
    type: "string",
    description: "Names a likely mistake in the request.",
    operations: ["PUT /v1/queue/claim/{key}", "GET /v1/queue/status/{key}", "GET /v1/queue/dead/{key}"],
  },
  "X-Proconsul-Receipts": {
    type: "string",
    description: "Tells which writes can be repeated.",
    operations: ["GET /v1/status/coordination"],
  },
  "X-Proconsul-Health-Floor": {
    type: "string",
    description: "Present while the service's health floor adds failing instances.",
    operations: [
      "GET /v1/health/service/{service}",
      "GET /v1/health/connect/{service}",
      "GET /v1/query/{id}/execute",
    ],
  },
  "X-Proconsul-Bind-Address": {
    type: "string",
    description: "Address to which a sidecar without one binds.",
    operations: ["GET /v1/agent/service/{id}"],
  },
  "X-Proconsul-Version": {
    type: "string",
    description: "The agent's Proconsul version.",
    operations: ["GET /v1/agent/version"],
  },
  "X-Proconsul-Absent-Machines": {
    type: "string",
    description: "Machines whose tokens the restored snapshot lacks.",
    operations: restore,
  },
  "X-Proconsul-Restore-Warning": {
    type: "string",
    description: "A warning of the restore.",
    operations: restore,
  },
  "X-Proconsul-Raised-From": {
    type: "integer",
    description: "Index before it was raised.",
    operations: restore,
  },
  "X-Proconsul-Raised-To": {
    type: "integer",
    description: "Index after it was raised.",
    operations: restore,
  },
};

export function headerComponents(): JsonObject {
  return Object.fromEntries(
    Object.entries(responseHeaders).map(([name, { type, description }]) => [
      name,
      { description, schema: type === "integer" ? int64 : { type } },
    ]),
  );
}

/** Returns references to the headers of an operation. */
export function headersOf({ method, path, operation: { query = {}, rpc } }: Entry): JsonObject {
  const names = Object.entries(responseHeaders).flatMap(([name, { parameters = [], operations = [] }]) =>
    parameters.some((one) => one in query) || operations.some((one) => one === `${method} ${path}`)
      ? name
      : [],
  );
  return Object.fromEntries(
    [...names, ...Object.keys(rpc?.headers ?? {})].map((name) => [
      name,
      name === "X-Consul-Index" && query["index"]?.isUint64 === true
        ? { schema: uint64 }
        : { $ref: `#/components/headers/${name}` },
    ]),
  );
}
