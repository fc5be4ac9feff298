/** The complete HTTP API table, in the order of the API reference. */
import { aclPolicyApi, aclTemplateApi, aclTokenApi } from "./acl.ts";
import { aclLoginApi } from "./acl-login.ts";
import {
  agentApi,
  agentCheckApi,
  agentServiceApi,
  agentTokenApi,
  eventApi,
  profileApi,
  securityApi,
  streamApi,
} from "./agent.ts";
import { aclExplainApi, aclRecordApi } from "./acl-explain.ts";
import { activityApi } from "./activity.ts";
import { catalogApi, dnsApi, explainApi, healthApi, uiApi, uiMetricsApi } from "./catalog.ts";
import { agentCaApi, caApi } from "./connect-ca.ts";
import { coordinateApi, keyringApi, operatorApi, snapshotApi, statusApi } from "./cluster.ts";
import { configEntryApi } from "./config-entries.ts";
import { discoveryChainApi } from "./discovery-chain.ts";
import { exportResourceApi } from "./export-resources.ts";
import { externalCheckApi, leaseApi } from "./external.ts";
import { federationStatesApi } from "./federation-states.ts";
import { healthHistoryApi } from "./health-history.ts";
import { intentionApi } from "./intentions.ts";
import { kvApi, kvBatchApi, kvHistoryApi, sessionApi, txnApi } from "./keys.ts";
import { namespaceApi } from "./namespaces.ts";
import { json, keylessArea, type Area, type Method, type Operation, type ReachedKeys } from "./operation.ts";
import { peeringApi } from "./peerings.ts";
import { queryApi } from "./queries.ts";
import { quorumApi } from "./quorum.ts";
import { virtualIpApi } from "./virtual-ips.ts";
import { coordinationApi } from "./locks.ts";
import { loadApi } from "./load.ts";
import { mirrorApi } from "./mirrors.ts";
import { queueApi } from "./queues.ts";
import { overrideApi } from "./overrides.ts";
import { invitationApi } from "./joining.ts";

export const openApiArea = keylessArea(
  "OpenAPI",
  "A machine-readable description of this API, for client generators and other tools.",
  {
    "/v1/openapi.json": {
      GET: {
        summary: "Returns the OpenAPI 3.1 document of this API. A Proconsul extension.",
        details: `A key's \`Flags\` have the format \`uint64\`, which openapi-generator takes for 32 bits in Java and Go.
To read the key of a lock or a semaphore, add these options:

| Generator | Options |
|---|---|
| \`java\` | \`--type-mappings integer+uint64=BigInteger --import-mappings BigInteger=java.math.BigInteger\` |
| \`go\` | \`--type-mappings integer+uint64=uint64\` |`,
        permissions: [],
        tenancy: "cluster",
        response: json("The OpenAPI document."),
      },
    },
  },
);

const table = [
  kvApi,
  kvHistoryApi,
  mirrorApi,
  txnApi,
  kvBatchApi,
  sessionApi,
  coordinationApi,
  queueApi,
  agentServiceApi,
  agentCheckApi,
  leaseApi,
  overrideApi,
  invitationApi,
  externalCheckApi,
  catalogApi,
  healthApi,
  healthHistoryApi,
  activityApi,
  explainApi,
  dnsApi,
  aclExplainApi,
  aclRecordApi,
  queryApi,
  eventApi,
  streamApi,
  agentApi,
  agentTokenApi,
  statusApi,
  operatorApi,
  quorumApi,
  loadApi,
  keyringApi,
  snapshotApi,
  coordinateApi,
  namespaceApi,
  aclTokenApi,
  aclPolicyApi,
  aclTemplateApi,
  aclLoginApi,
  configEntryApi,
  discoveryChainApi,
  federationStatesApi,
  virtualIpApi,
  intentionApi,
  caApi,
  agentCaApi,
  peeringApi,
  exportResourceApi,
  uiApi,
  uiMetricsApi,
  securityApi,
  profileApi,
  openApiArea,
] as const;

export const areas: readonly Area[] = table;

/** Any concrete API path: `/v1/kv/{key}` becomes `/v1/kv/` followed by any string. */
export type ApiPath = Filled<TablePath>;

/** Any path template of the table. */
export type TablePath = KeyOf<(typeof table)[number]["paths"]>;

/** A method and a path template, such as `GET /v1/kv/{key}`. */
export type RouteName = keyof OperationsByName;

export type OperationOf<Name extends RouteName> = OperationsByName[Name] extends {
  readonly query?: unknown;
  readonly response: unknown;
}
  ? OperationsByName[Name]
  : never;

type OperationsByName = { [One in Named<(typeof table)[number]["paths"]> as One["name"]]: One["operation"] };

type Named<P> = P extends unknown
  ? {
      [Path in keyof P & string]: {
        [M in keyof P[Path] & string]: { name: `${M} ${Path}`; operation: P[Path][M] };
      }[keyof P[Path] & string];
    }[keyof P & string]
  : never;

type KeyOf<T> = T extends unknown ? keyof T & string : never;

type Filled<P extends string> = P extends `${infer Before}{${string}}${infer After}`
  ? `${Before}${string}${Filled<After>}`
  : P;

/** Name of any declared query parameter. */
export type ApiParameter = QueryOf<OperationIn<OperationsIn<(typeof table)[number]["paths"]>>>;

type OperationsIn<P> = P extends unknown ? P[keyof P] : never;
type OperationIn<M> = M extends unknown ? M[keyof M] : never;
type QueryOf<O> = O extends { readonly query?: infer Q extends object }
  ? string extends keyof Q
    ? never
    : keyof Q & string
  : never;

/** One method of one path. */
export interface Entry {
  readonly path: string;
  readonly method: Method;
  readonly operation: Operation;
}

/** Lists the operations of an area in declaration order. */
export function entriesOf({ paths }: Area): readonly Entry[] {
  return Object.entries(paths).flatMap(([path, operations]) =>
    Object.entries(operations).map(([method, operation]) => ({ path, method: method as Method, operation })),
  );
}

/** Lists the operations that reach KV keys, in declaration order. */
export function keyEntries(): readonly (Entry & { readonly keys: ReachedKeys })[] {
  return areas.flatMap(entriesOf).flatMap((entry) => {
    const { keys = "none" } = entry.operation;
    return keys === "none" ? [] : { ...entry, keys };
  });
}

const optionalBodies: ReadonlySet<string> = new Set<`${Method} ${TablePath}`>([
  "PUT /v1/kv/{key}",
  "PUT /v1/session/create",
  "PUT /v1/lease/renew/{id}",
  "PUT /v1/event/fire/{name}",
  "PUT /v1/acl/bootstrap",
  "POST /v1/acl/templated-policy/preview/{name}",
]);

/** Returns true if the operation has a request body that may not be omitted. */
export function requiresBody({ method, path, operation }: Entry): boolean {
  return operation.body !== undefined && !optionalBodies.has(`${method} ${path}`);
}
