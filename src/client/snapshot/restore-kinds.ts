/** The kinds that a partial restore writes one by one: their routes, their identity and their writable fields. */
import { listAt, textAt } from "../../lib/text/json-path.ts";
import { reservedIdPrefix } from "../../domain/well-known-names.ts";
import { configKinds, hasStatus } from "../../wire/structs/config/entry.ts";
import { aclAuthMethods, aclBindingRules, aclPolicies, aclRoles, aclTokens } from "../acl/store.ts";
import type { JsonRecord } from "../json/shape.ts";
import { apiRoute, type ApiRoute } from "../http/route.ts";
import { itemRoutes, type ItemRoutes } from "../http/item-routes.ts";
import { without } from "./fields.ts";

/** Facts about the cluster at the time of the plan. */
export interface LiveFacts {
  readonly nowMs: number;
  /** Accessor ID of the token that restores; "" without ACLs. */
  readonly ownToken: string;
  hasSession(id: string): boolean;
}

export interface ObjectKind {
  /** Absent for config entries, which have check-and-set. */
  readonly routes?: {
    readonly create: ApiRoute;
    readonly item: ItemRoutes;
  };
  /** True if the servers choose the ID. A recreated item then has a new one, and is recognized by name or content. */
  readonly hasGeneratedId: boolean;
  /** Removes the fields that a client cannot write. */
  writable(fields: JsonRecord): JsonRecord;
  /** Returns the reason to leave an item alone. It is asked about the saved item and the live one. */
  exemption?(fields: JsonRecord, facts: LiveFacts): string | undefined;
  /** Returns the reason not to recreate a deleted item. */
  creationExemption?(fields: JsonRecord, facts: LiveFacts): string | undefined;
}

function configKind(kind: string): ObjectKind {
  const legacy = ["Precedence", "LegacyID", "LegacyMeta", "LegacyCreateTime", "LegacyUpdateTime"];
  return {
    hasGeneratedId: false,
    writable: (fields) => {
      if (kind !== "service-intentions") return hasStatus(kind) ? without(fields, ["Status"]) : fields;
      return {
        ...fields,
        Sources: listAt(fields, "Sources").map((source) => without(source as JsonRecord, legacy)),
      };
    },
  };
}

function generated(routes: NonNullable<ObjectKind["routes"]>): ObjectKind {
  return { routes, hasGeneratedId: true, writable: (fields) => without(fields, ["ID"]) };
}

function tokenExemption(token: JsonRecord, { nowMs, ownToken }: LiveFacts): string | undefined {
  if (textAt(token, "AuthMethod") !== "") return "it comes from a login";
  if (textAt(token, "AccessorID") === ownToken) return "it is the token of this command";
  return Date.parse(textAt(token, "ExpirationTime")) <= nowMs ? "it has expired" : undefined;
}

/** Servers create no token with less than a minute to live. The second minute allows for confirming the plan. */
const tokenLifeMinMs = 120_000;

function tokenCreationExemption(token: JsonRecord, { nowMs }: LiveFacts): string | undefined {
  const leftMs = Date.parse(textAt(token, "ExpirationTime")) - nowMs;
  return leftMs < tokenLifeMinMs ? "it expires within two minutes" : undefined;
}

/** Entries that others depend on come first, which spares most retries. */
const firstEntries: readonly string[] = [
  "proxy-defaults",
  "service-defaults",
  "jwt-provider",
  "service-resolver",
  "service-splitter",
  "service-router",
];

/** In the order of creation. Deletion goes the other way. */
export const objectKinds: ReadonlyMap<string, ObjectKind> = new Map<string, ObjectKind>([
  [
    "acl-policy",
    {
      ...generated(aclPolicies),
      exemption: (policy) =>
        textAt(policy, "ID").startsWith(reservedIdPrefix) ? "it is built in" : undefined,
    },
  ],
  ["acl-role", generated(aclRoles)],
  [
    "acl-auth-method",
    {
      routes: aclAuthMethods,
      hasGeneratedId: false,
      writable: (fields) => fields,
    },
  ],
  ["acl-binding-rule", generated(aclBindingRules)],
  [
    "acl-token",
    {
      routes: aclTokens,
      hasGeneratedId: false,
      writable: (fields) => without(fields, ["CreateTime", "ExpirationTTL"]),
      exemption: tokenExemption,
      creationExemption: tokenCreationExemption,
    },
  ],
  // The gateway controller writes `bound-api-gateway`.
  ...[...firstEntries, ...configKinds]
    .filter((kind) => kind !== "bound-api-gateway")
    .map((kind) => [kind, configKind(kind)] as const),
  [
    "prepared-query",
    {
      ...generated({ create: apiRoute("POST /v1/query"), item: itemRoutes("GET /v1/query/{id}") }),
      exemption: (query, facts) => {
        const session = textAt(query, "Session");
        return session === "" || facts.hasSession(session) ? undefined : "its session has ended";
      },
    },
  ],
]);
