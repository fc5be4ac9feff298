/** Reads a cluster for `config sync` and `config export`. All reads are consistent, and a filtered list rejects. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { anyNamespace } from "../../domain/namespaces.ts";
import { forEachConcurrent } from "../../lib/async/for-each-concurrent.ts";
import { at, listAt, textAt } from "../../lib/text/json-path.ts";
import { Namespace } from "../../wire/namespaces/structs.ts";
import type { Codec, JsonValue } from "../../wire/schema/codec.ts";
import { fromJsonValue } from "../../wire/schema/struct.ts";
import { ExpandedTokenInfo } from "../../wire/structs/acl-requests.ts";
import { AclAuthMethod, AclBindingRule, AclPolicy, AclRole, AclToken } from "../../wire/structs/acl.ts";
import { hasStatus } from "../../wire/structs/config/entry.ts";
import { PreparedQuery } from "../../wire/structs/prepared-query.ts";
import { aclAuthMethods, aclBindingRules, aclPolicies, aclRoles, aclTokens } from "../acl/store.ts";
import { agentSelf } from "../agent/agent.ts";
import { catalogDatacenters } from "../catalog/catalog.ts";
import { StatusError } from "../http/errors.ts";
import type { HttpClient } from "../http/http-client.ts";
import { read, type ReadTarget } from "../http/indexed-read.ts";
import { apiRoute } from "../http/route.ts";
import { anyObject, listOf } from "../json/reader.ts";
import type { JsonRecord } from "../json/shape.ts";
import { HiddenContentError, readEntries } from "../sites/content.ts";
import { without } from "../snapshot/fields.ts";
import {
  entryOfCluster,
  isAnonymousQuery,
  isPolicyOrRole,
  keyOf,
  policyObject,
  queryKind,
  queryObject,
  roleObject,
  ruleKind,
  ruleObject,
  type SyncObject,
} from "./objects.ts";

export type { AclAuthMethod, AclPolicy, AclRole, AclToken, ExpandedTokenInfo };
export const emptyPolicy = AclPolicy.zero;
export const emptyToken = AclToken.zero;

export interface LiveObject extends SyncObject {
  /** The name, for a config entry. */
  readonly id: string;
  readonly modifyIndex: number;
  /** True for intentions with IDs, which a write of the entry removes. */
  readonly hasLegacyIds?: boolean;
  /** The entry as it was read, if servers maintain a `Status` in it. */
  readonly row?: JsonRecord;
  /** Replaces `keyOf` for an object that no file can define, which is an unnamed query. */
  readonly key?: string;
  /** For all but the first of identical binding rules, the `keyOf` of the first. */
  readonly copyOf?: string;
}

export interface Topology {
  readonly hasAcls: boolean;
  readonly isSecondary: boolean;
  readonly datacenter: string;
  readonly datacenters: readonly string[];
}

export interface ClusterState {
  /** By `keyOf`. */
  readonly objects: ReadonlyMap<string, LiveObject>;
  /** Both are read if either kind is. */
  readonly policies: readonly AclPolicy[];
  readonly roles: readonly AclRole[];
}

export interface ClusterSelection {
  readonly kinds: readonly string[];
  readonly namespace: string;
  /** Of identical binding rules, a file stands for that of this owner. */
  readonly owner?: string;
  /** Returns the rules of a listed policy if its hash proves them, which saves a request. */
  knownRules?(listed: AclPolicy, hash: string): string | undefined;
  onRead(count: number): void;
}

const consistent = { consistent: true } as const;
const policyReadsMax = 8;

function decode<T>(codec: Codec<T>, row: JsonRecord): T {
  return fromJsonValue(codec, without(row, ["SecretID"]) as JsonValue, "stored");
}

async function readList<T>(
  client: HttpClient,
  target: ReadTarget,
  { codec, items }: { readonly codec: Codec<T>; readonly items: string },
): Promise<readonly T[]> {
  const { value, isFiltered } = await read(client, target, { ...consistent, to: listOf(anyObject) });
  if (isFiltered === true) throw new HiddenContentError(client, items);
  return value.map((row) => decode(codec, row));
}

export async function readTopology(client: HttpClient): Promise<Topology> {
  // Agents list their own datacenter first.
  const datacenters = await catalogDatacenters(client);
  const datacenter = client.datacenter?.toLowerCase() ?? datacenters[0] ?? "";
  try {
    // Unlike the agent's settings, this needs no permission, and comes from the servers.
    const status = await client.json(apiRoute("GET /v1/acl/replication"));
    return { hasAcls: true, isSecondary: at(status, "Enabled") === true, datacenter, datacenters };
  } catch (error) {
    if (!(error instanceof StatusError && hasCode(error.body, codes.aclDisabled))) throw error;
  }

  const primary = textAt(await agentSelf(client), "Config", "PrimaryDatacenter");
  return { hasAcls: false, isSecondary: primary !== "" && primary !== datacenter, datacenter, datacenters };
}

async function readPolicies(client: HttpClient, selection: ClusterSelection): Promise<readonly AclPolicy[]> {
  const policies = [...(await readList(client, aclPolicies.list, { codec: AclPolicy, items: "policies" }))];
  await forEachConcurrent(policies.entries(), policyReadsMax, async ([place, listed]) => {
    const Rules = selection.knownRules?.(listed, (listed.Hash ?? new Uint8Array()).toBase64());
    const route = { ...aclPolicies.item("GET", listed.ID), method: "GET" } as const;
    policies[place] =
      Rules === undefined
        ? decode(AclPolicy, (await read(client, route, { ...consistent, to: anyObject })).value)
        : { ...listed, Rules };
    selection.onRead(1);
  });
  return policies;
}

async function readRuleObjects(
  client: HttpClient,
  owner: string | undefined,
): Promise<readonly LiveObject[]> {
  const rank = (rule: LiveObject): number => [owner, "", rule.owner].indexOf(rule.owner);
  const rules = (await readBindingRules(client)).map((row) => located(ruleObject(row), row));
  return [...Map.groupBy(rules, keyOf).values()].flatMap((copies) =>
    copies
      .sort((a, b) => rank(a) - rank(b))
      .map((rule, place) =>
        place === 0 ? rule : { ...rule, name: `${rule.name} (copy ${rule.id})`, copyOf: keyOf(rule) },
      ),
  );
}

async function readKind(
  client: HttpClient,
  kind: string,
  { namespace, owner }: ClusterSelection,
): Promise<readonly LiveObject[]> {
  if (kind === ruleKind) return readRuleObjects(client, owner);
  if (kind === queryKind) {
    const queries = await readList(client, apiRoute("GET /v1/query"), {
      codec: PreparedQuery,
      items: "queries",
    });
    return queries.map((row) => ({
      ...located(queryObject(row), row),
      ...(isAnonymousQuery(row) && { key: row.ID }),
    }));
  }

  // The default namespace also lists the intentions for all namespaces, which no run covers.
  const rows = (await readEntries(client, kind, consistent)).filter(
    (row) => row["Namespace"] !== anyNamespace,
  );
  return rows.map((row) => {
    const object = entryOfCluster(kind, row, namespace);
    const hasLegacyIds = listAt(row, "Sources").some((source) => textAt(source, "LegacyID") !== "");
    return {
      ...object,
      id: object.name,
      modifyIndex: Number(row["ModifyIndex"]),
      hasLegacyIds,
      ...(hasStatus(kind) && { row }),
    };
  });
}

function located(object: SyncObject, row: { readonly ID: string; readonly ModifyIndex: number }): LiveObject {
  return { ...object, id: row.ID, modifyIndex: row.ModifyIndex };
}

/** Each namespace gets a policy of this name. */
const namespacePolicy = "namespace-management";

export async function readCluster(client: HttpClient, selection: ClusterSelection): Promise<ClusterState> {
  const { kinds, namespace } = selection;
  const hasAcl = kinds.some(isPolicyOrRole);
  const policies = hasAcl ? await readPolicies(client, selection) : [];
  const roles = hasAcl ? await readList(client, aclRoles.list, { codec: AclRole, items: "roles" }) : [];
  const lists: (readonly LiveObject[])[] = [
    policies.map((row) => ({
      ...located(policyObject(row), row),
      ...(namespace !== "" && row.Name === namespacePolicy && { exemption: "it is built in" }),
    })),
    roles.map((row) => located(roleObject(row), row)),
  ];
  selection.onRead(roles.length);

  for (const kind of kinds.filter((one) => !isPolicyOrRole(one))) {
    const found = await readKind(client, kind, selection);
    lists.push(found);
    selection.onRead(found.length);
  }

  const keyed = lists.flat().map((one) => [one.key ?? keyOf(one), one] as const);
  return { objects: new Map(keyed), policies, roles };
}

/** Names another datacenter or namespace than that of the run. */
export type Elsewhere = Readonly<Partial<Record<"dc" | "ns", string>>>;

/** Lists the tokens without their secrets. */
export function readTokens(client: HttpClient, query: Elsewhere = {}): Promise<readonly AclToken[]> {
  return readList(client, { ...aclTokens.list, query }, { codec: AclToken, items: "tokens" });
}

/** Returns the caller's token without its secret; `undefined` if the request has none. */
export async function readCaller(client: HttpClient): Promise<AclToken | undefined> {
  try {
    const { value } = await read(client, apiRoute("GET /v1/acl/token/self"), {
      ...consistent,
      to: anyObject,
    });
    return decode(AclToken, value);
  } catch (error) {
    if (client.isAnonymous && error instanceof StatusError && error.status === 403) return undefined;
    throw error;
  }
}

/** Returns the rows that a token uses, among them the defaults of its namespace. */
export async function readExpansion(client: HttpClient, accessor: string): Promise<ExpandedTokenInfo> {
  const route = { ...aclTokens.item("GET", accessor), method: "GET", query: { expanded: "true" } } as const;
  return decode(ExpandedTokenInfo, (await read(client, route, { ...consistent, to: anyObject })).value);
}

/** A datacenter without local tokens has no rules. */
export async function readBindingRules(
  client: HttpClient,
  query: Elsewhere = {},
): Promise<readonly AclBindingRule[]> {
  try {
    return await readList(
      client,
      { ...aclBindingRules.list, query },
      { codec: AclBindingRule, items: "binding rules" },
    );
  } catch (error) {
    if (error instanceof StatusError && hasCode(error.body, codes.tokenReplicationOff)) return [];
    throw error;
  }
}

/** Returns `undefined` if the datacenter and namespace have no such method. */
export async function readAuthMethod(
  client: HttpClient,
  name: string,
  query: Elsewhere = {},
): Promise<AclAuthMethod | undefined> {
  try {
    const route = { ...aclAuthMethods.item("GET", name), method: "GET", query } as const;
    return decode(AclAuthMethod, (await read(client, route, { ...consistent, to: anyObject })).value);
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    if (error.status === 404 || hasCode(error.body, codes.tokenReplicationOff)) return undefined;
    throw error;
  }
}

/** Returns `undefined` if ACLs hide some of them, or the agent blocks the route. */
export function readNamespaceRows(client: HttpClient): Promise<readonly Namespace[] | undefined> {
  const listing = readList(client, apiRoute("GET /v1/namespaces"), { codec: Namespace, items: "namespaces" });
  return listing.catch((error: unknown) => {
    if (error instanceof HiddenContentError) return undefined;
    if (!(error instanceof StatusError)) throw error;
    if (error.status === 403) return undefined;
    // Consul's community edition lacks the route, and its servers cause 501.
    if (error.status === 404 || error.status === 501) return [];
    throw error;
  });
}
