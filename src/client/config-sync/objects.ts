/** The objects that `config sync` manages, in one form for files and for the cluster. */
import { lowerName } from "../../domain/lower-name.ts";
import { foldNamespace, namespaceText } from "../../domain/namespaces.ts";
import { reservedIdPrefix } from "../../domain/well-known-names.ts";
import { must } from "../../lib/assert.ts";
import { DecodeError } from "../../lib/errors.ts";
import { firstViolation } from "../../lib/rules.ts";
import { parseExactJson } from "../../lib/text/exact-json.ts";
import { at, listAt, textAt } from "../../lib/text/json-path.ts";
import { querySizeProblem, withoutAdmittedPattern } from "../../wire/queries/query-limits.ts";
import { isTemplate, QueryTemplate, TemplateProblem } from "../../wire/queries/query-template.ts";
import { queryRules } from "../../wire/queries/query-rules.ts";
import type { Codec, JsonObject } from "../../wire/schema/codec.ts";
import { list } from "../../wire/schema/collections.ts";
import { fromLooseJson, plainName } from "../../wire/schema/loose-json.ts";
import { str } from "../../wire/schema/scalars.ts";
import { fromJsonValue, struct } from "../../wire/schema/struct.ts";
import { AclBindingRule, AclRole } from "../../wire/structs/acl.ts";
import { AnyConfigEntry, nameOfEntry, type ConfigEntry } from "../../wire/structs/config/entry.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import { isNamespacedKind } from "../../wire/structs/config/references.ts";
import { entryProblem, nameProblem, normalizeEntry } from "../../wire/structs/config/rules/entry-rules.ts";
import { PreparedQuery } from "../../wire/structs/prepared-query.ts";
import { toRecord, type JsonRecord } from "../json/shape.ts";
import { entryKinds, policyKind, withoutDefaultTenancy } from "../sites/content.ts";
import { changedPaths, without, withoutDerived } from "../snapshot/fields.ts";
import { objectKinds } from "../snapshot/restore-kinds.ts";
import { markKey, splitMark, withMark } from "./mark.ts";

export { policyKind };
export const roleKind = "acl-role";
export const ruleKind = "acl-binding-rule";
export const queryKind = "prepared-query";
export const intentionsKind = "service-intentions";

export function isPolicyOrRole(kind: string): boolean {
  return kind === policyKind || kind === roleKind;
}

export function isAclKind(kind: string): boolean {
  return isPolicyOrRole(kind) || kind === ruleKind;
}

/** Tests for a kind that is not replicated, so that a secondary datacenter writes it too. */
export function isLocalKind(kind: string): boolean {
  return kind === queryKind || kind === ruleKind;
}

/** Returns the kinds that a namespace can have, in the order of creation. */
export function syncKinds(namespace: string): readonly string[] {
  const entries = entryKinds.filter((kind) => kind !== "inline-certificate" && kind !== "sameness-group");
  const managed =
    namespace === ""
      ? [policyKind, roleKind, ruleKind, ...entries, queryKind]
      : [policyKind, roleKind, ruleKind, ...entries.filter(isNamespacedKind)];
  return [...objectKinds.keys()].filter((kind) => managed.includes(kind));
}

export interface SyncObject {
  readonly kind: string;
  readonly name: string;
  /** Normalized for comparison and display, without the mark. */
  readonly fields: JsonRecord;
  /** Request body, without the mark. */
  readonly body: JsonRecord;
  /** Name in the mark; "" without one. */
  readonly owner: string;
  /** `external-source` of an entry, which Kubernetes sets; "" without one. */
  readonly externalSource: string;
  /** The reason why it is never written. */
  readonly exemption?: string | undefined;
  /** The normalized form of a config entry. */
  readonly entry?: ConfigEntry | undefined;
  /** Validates it as a server does, apart from its relations to others. Some limits refuse only growth. */
  problem?(stored?: SyncObject): string | undefined;
  /** Applies the size limits of a query, which Consul lacks. */
  excess?(stored?: SyncObject): string | undefined;
}

/** Servers ignore the case of names. That of a binding rule is its content. */
export function keyOf({ kind, name }: Pick<SyncObject, "kind" | "name">): string {
  return `${kind} ${kind === ruleKind ? name : lowerName(name)}`;
}

/** Returns the request body with the owner's mark. A query has no field for one. */
export function markedBody({ kind, body }: SyncObject, owner: string): JsonRecord {
  if (kind === queryKind) return body;
  if (!isAclKind(kind)) return { ...body, Meta: { ...toRecord(body["Meta"] ?? {}), [markKey]: owner } };
  return { ...body, Description: withMark(textAt(body, "Description"), owner) };
}

/** Decodes hand-written JSON or HCL. Throws `DecodeError`, also for an unknown field. */
function decodeStrictly<T>(codec: Codec<T>, given: JsonRecord): T {
  const unknown: string[] = [];
  const value = fromLooseJson(codec, given as JsonObject, { way: "", unknown });
  if (unknown.length > 0) throw new DecodeError(`unknown field ${JSON.stringify(unknown[0])}`);
  return fromJsonValue(codec, value);
}

function requireNamespace(named: string | undefined, namespace: string): void {
  if (!named || foldNamespace(named) === namespace) return;
  throw new DecodeError(`Namespace is "${named}", but this run covers "${namespaceText(namespace)}"`);
}

const sortedSet = (names: readonly string[] | null | undefined): readonly string[] =>
  [...new Set(names)].sort();

/** Drops empty values, except in the user's own maps. */
function compact(fields: JsonRecord): JsonRecord {
  const compactValue = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(compactValue);
    return typeof value === "object" && value !== null ? compact(toRecord(value)) : value;
  };
  return Object.fromEntries(
    Object.entries(fields)
      .map(([name, value]) => [name, name.endsWith("Meta") ? value : compactValue(value)] as const)
      .filter(([, value]) =>
        typeof value === "object" ? Object.keys(value ?? {}).length > 0 : Boolean(value),
      ),
  );
}

const PolicyMeta = struct("PolicyMeta", { Description: str, Datacenters: list(str) });
export type PolicyMeta = typeof PolicyMeta.zero;
export const noPolicyMeta = PolicyMeta.zero;

export function parsePolicyMeta(given: JsonRecord): PolicyMeta {
  return decodeStrictly(PolicyMeta, given);
}

export function policyObject(
  policy: PolicyMeta & { readonly Name: string; readonly Rules: string; readonly ID?: string },
): SyncObject {
  const { ID = "", Name, Rules } = policy;
  const { Description, owner } = splitMark(policy.Description);
  const body = { Name, Description, Datacenters: sortedSet(policy.Datacenters), Rules };
  return {
    kind: policyKind,
    name: Name,
    fields: { ...body, Rules: Rules.replaceAll("\r\n", "\n").trim() },
    body,
    owner,
    externalSource: "",
    exemption: ID.startsWith(reservedIdPrefix) ? "it is built in" : undefined,
  };
}

/** Sorts grants by their identity. Throws `DecodeError` for a repeated one, which servers would merge. */
function sortedGrants<T>(grants: readonly (T | null)[] | null, identify: (grant: T) => string): readonly T[] {
  const byIdentity = new Map<string, T>();
  for (const grant of (grants ?? []).filter((one) => one !== null)) {
    if (byIdentity.has(identify(grant))) throw new DecodeError(`${identify(grant)} is listed twice`);
    byIdentity.set(identify(grant), grant);
  }
  return [...byIdentity].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, grant]) => grant);
}

export function roleObject(role: AclRole): SyncObject {
  const { Description, owner } = splitMark(role.Description);
  const policies = sortedSet(role.Policies?.map(({ Name }) => Name));
  const body = compact({
    Name: role.Name,
    Description,
    Policies: policies.map((Name) => ({ Name })),
    ServiceIdentities: sortedGrants(role.ServiceIdentities, (one) => `the service "${one.ServiceName}"`).map(
      (one) => ({ ...one, Datacenters: sortedSet(one.Datacenters) }),
    ),
    NodeIdentities: sortedGrants(
      role.NodeIdentities,
      (one) => `the node "${one.NodeName}" in ${one.Datacenter}`,
    ),
    TemplatedPolicies: sortedGrants(
      role.TemplatedPolicies,
      (one) => `the template ${one.TemplateName} for "${one.TemplateVariables?.Name ?? ""}"`,
    ).map((one) => ({ ...one, TemplateID: "", Datacenters: sortedSet(one.Datacenters) })),
  });
  // In a list, one new link would show as a change of all that follow it.
  const fields = { ...body, Policies: sortedSet(policies.map((name) => name.toLowerCase())).join(", ") };
  return { kind: roleKind, name: role.Name, fields, body, owner, externalSource: "" };
}

/** Decodes a role's file or body. Throws `DecodeError`. */
export function parseRole(given: JsonRecord, namespace: string): AclRole {
  const role = decodeStrictly(AclRole, given);
  requireNamespace(role.Namespace, namespace);
  return role;
}

/** A rule has no name, so its method and its effect identify it. */
export function ruleObject(rule: AclBindingRule): SyncObject {
  const { AuthMethod, Selector, BindType, BindName } = rule;
  const { Description, owner } = splitMark(rule.Description);
  const BindVars = rule.BindVars?.Name ? { Name: rule.BindVars.Name } : null;
  const fields = compact({ Description, Selector, BindType, BindName, BindVars });
  const name = [
    `${AuthMethod.toLowerCase()}: ${BindType} ${BindName}`,
    ...(BindVars === null ? [] : [`for ${JSON.stringify(BindVars.Name)}`]),
    ...(Selector === "" ? [] : [`if ${Selector}`]),
  ].join(" ");
  return { kind: ruleKind, name, fields, body: { AuthMethod, ...fields }, owner, externalSource: "" };
}

/** Decodes an item of a method's file, or a body. Throws `DecodeError`. */
export function parseRule(given: JsonRecord, namespace: string): AclBindingRule {
  if (Object.entries(given).some(([name, value]) => plainName(name) === "selector" && value === null)) {
    throw new DecodeError('Selector is null. To match every login, write ""');
  }
  const rule = decodeStrictly(AclBindingRule, given);
  requireNamespace(rule.Namespace, namespace);
  return rule;
}

/** Returns the folded name of a binding rule's auth method. */
export function methodOf({ body }: SyncObject): string {
  return textAt(body, "AuthMethod").toLowerCase();
}

/** A cluster has at most one template without a name, which matches all names. Other unnamed queries have an ID. */
export function isAnonymousQuery(query: PreparedQuery): boolean {
  return query.Name === "" && !isTemplate(query);
}

function queryProblem(query: PreparedQuery, stored: PreparedQuery | undefined): string | undefined {
  const problem = firstViolation(queryRules, withoutAdmittedPattern(query, stored));
  if (problem !== undefined || !isTemplate(query)) return problem;
  const template = QueryTemplate.compile(query);
  return template instanceof TemplateProblem ? template.text : undefined;
}

function queryExemption(query: PreparedQuery): string | undefined {
  const { Token, Session } = query;
  if (isAnonymousQuery(query)) return "it has no name";
  if (Token !== "") return "it has a token";
  return Session === "" ? undefined : "it has a session";
}

export function queryObject(query: PreparedQuery): SyncObject {
  const row = without(withoutDerived(toRecord(JSON.parse(PreparedQuery.json(query)))), [
    "ID",
    "Token",
    "Session",
  ]);
  const body = compact(toRecord(withoutDefaultTenancy(row)));
  return {
    kind: queryKind,
    name: query.Name,
    fields: body,
    // Without `Name`, a file takes it from its path.
    body: { Name: query.Name, ...body },
    owner: "",
    externalSource: "",
    exemption: queryExemption(query),
    excess: (stored) => querySizeProblem(query, stored && parseQuery(stored.body)),
    problem: (stored) => queryProblem(query, stored && parseQuery(stored.body)),
  };
}

/** Throws `DecodeError`. */
export function parseQuery(given: JsonRecord): PreparedQuery {
  return decodeStrictly(PreparedQuery, given);
}

/** Names a source of intentions, as a key in `fields.Sources`. */
function sourceLabel(source: unknown, namespace: string): string {
  const [peer, own] = [textAt(source, "Peer"), textAt(source, "Namespace")];
  const place = own === "" || (peer === "" && foldNamespace(own) === namespace) ? "" : `${own}/`;
  // A name with a slash would otherwise pass for a source of a namespace or peer.
  const name = textAt(source, "Name").replaceAll(/[%/]/gu, encodeURIComponent);
  return JSON.stringify(`${peer === "" ? "" : `peer:${peer}/`}${place}${name}`);
}

/** Returns the fields that a client writes. Outside the default namespace, "default" in a reference has a meaning. */
function writableFields(kind: string, entry: JsonRecord, namespace: string): JsonRecord {
  const own = without(withoutDerived(entry), ["Namespace", "Partition"]);
  const fields = must(objectKinds.get(kind), "the kind is writable").writable(own);
  return namespace === "" ? toRecord(withoutDefaultTenancy(fields)) : fields;
}

function markedProblem(entry: ConfigEntry): string | undefined {
  const problem = entryProblem({ ...entry, Meta: { ...entry.Meta, [markKey]: "" } });
  if (problem === undefined) return undefined;
  return entryProblem(entry) ?? problem.replace(/(?<=count \d+)\b/u, ", of which the owner's mark takes one");
}

function entryObject(entry: ConfigEntry, body: JsonRecord, namespace: string): SyncObject {
  const { Kind: kind } = entry;
  const normal = normalizeEntry({ ...entry, Namespace: namespace });
  const Meta = without(entry.Meta ?? {}, [markKey]);
  const fields = {
    ...writableFields(kind, toRecord(parseExactJson(AnyConfigEntry.json(normal))), namespace),
    Meta,
  };
  // The order of sources has no effect.
  const sources = listAt(fields, "Sources").map(
    (source) => [sourceLabel(source, namespace), without(toRecord(source), ["Name", "Type"])] as const,
  );
  const metaNames = Object.keys(body).filter((name) => plainName(name) === "meta");
  return {
    kind,
    name: nameOfEntry(normal),
    fields: kind === intentionsKind ? { ...fields, Sources: Object.fromEntries(sources) } : fields,
    body: { ...without(body, metaNames), ...(Object.keys(Meta).length > 0 && { Meta }) },
    owner: textAt(entry.Meta, markKey),
    externalSource: textAt(entry.Meta, "external-source"),
    entry: normal,
    problem: () => nameProblem(normal) ?? markedProblem(normal),
  };
}

/** Takes a file for `config write`. Throws `DecodeError`. */
export function entryOfFile(given: JsonRecord, namespace: string): SyncObject {
  const entry = entryFromJson(given as JsonObject);
  if (!syncKinds("").includes(entry.Kind)) {
    throw new DecodeError(`entries of the Kind ${entry.Kind} are never synced`);
  }
  if (!syncKinds(namespace).includes(entry.Kind)) {
    throw new DecodeError(`entries of the Kind ${entry.Kind} belong to the default namespace`);
  }
  requireNamespace(entry.Namespace, namespace);
  return entryObject(entry, given, namespace);
}

/** Takes an entry as the API returns it. Throws `DecodeError`. */
export function entryOfCluster(kind: string, row: JsonRecord, namespace: string): SyncObject {
  // Consul returns some kinds without their `Kind`.
  const body = { Kind: kind, ...writableFields(kind, row, namespace) };
  return entryObject(entryFromJson(body as JsonObject), body, namespace);
}

/**
 * Returns the new intentions of a destination, plus the old sources that they do not name. Each connection is then
 * decided by its old or its new rule, whichever state the wildcard destination is in.
 */
export function unitedIntentions(live: SyncObject, wanted: SyncObject, namespace: string): SyncObject {
  const [before, after] = [live, wanted].map(({ entry }) => {
    const row = toRecord(parseExactJson(AnyConfigEntry.json(must(entry, "intentions are an entry"))));
    return writableFields(intentionsKind, row, namespace);
  });
  const named = new Set(sourcesOf(wanted).map(([label]) => label));
  // The old rule cannot be kept under another JWT requirement.
  const keepsJwt = changedPaths(at(before, "JWT"), at(after, "JWT")).length === 0;
  const others = listAt(before, "Sources")
    .filter((source) => !named.has(sourceLabel(source, namespace)))
    .map((source) => (keepsJwt ? source : { ...without(toRecord(source), ["Permissions"]), Action: "deny" }));
  return entryOfCluster(
    intentionsKind,
    { ...after, Sources: [...listAt(after, "Sources"), ...others] },
    namespace,
  );
}

export function policyNamesOf({ body }: SyncObject): readonly string[] {
  return listAt(body, "Policies").map((link) => textAt(link, "Name"));
}

/** Returns the sources of intentions by their labels. */
export function sourcesOf({ fields }: SyncObject): readonly (readonly [string, unknown])[] {
  return Object.entries(toRecord(at(fields, "Sources") ?? {}));
}
