/** Generic CRUD for tokens, policies, roles, auth methods and binding rules. */
import { call } from "../http/api.ts";
import { UnsupportedError } from "../http/errors.ts";
import { read } from "../http/indexed-read.ts";
import {
  toAclAuthMethod,
  toAclAuthMethodEntry,
  toAclBindingRule,
  toAclPolicy,
  toAclPolicyEntry,
  toAclRole,
  toAclToken,
  toExpandedAclToken,
  type AclRole,
  type AclToken,
  type ExpandedAclToken,
} from "./rows.ts";
import { readJson, readQuery, type HttpClient, type ReadOptions } from "../http/http-client.ts";
import { listOf, type Reader } from "../json/reader.ts";
import { apiRoute, type ApiRoute } from "../http/route.ts";
import { itemRoutes, type ItemRoutes } from "../http/item-routes.ts";

/** Routes and decoders of an ACL resource kind. List entries may have fewer fields. */
export interface AclKind<Row, Entry = Row> {
  readonly list: ApiRoute<"GET">;
  readonly create: ApiRoute<"PUT">;
  readonly item: ItemRoutes;
  named?(name: string): ApiRoute<"GET">;
  readonly toRow: Reader<Row>;
  readonly toEntry: Reader<Entry>;
}

/** By accessor ID. */
export const aclTokens = {
  list: apiRoute("GET /v1/acl/tokens"),
  create: apiRoute("PUT /v1/acl/token"),
  item: itemRoutes("GET /v1/acl/token/{accessor}"),
  toRow: toAclToken,
  toEntry: toAclToken,
} as const satisfies AclKind<unknown>;

export const aclPolicies = {
  list: apiRoute("GET /v1/acl/policies"),
  create: apiRoute("PUT /v1/acl/policy"),
  item: itemRoutes("GET /v1/acl/policy/{id}"),
  named: (name: string) => apiRoute("GET /v1/acl/policy/name/{name}", { name }),
  toRow: toAclPolicy,
  toEntry: toAclPolicyEntry,
} as const satisfies AclKind<unknown>;

export const aclRoles = {
  list: apiRoute("GET /v1/acl/roles"),
  create: apiRoute("PUT /v1/acl/role"),
  item: itemRoutes("GET /v1/acl/role/{id}"),
  named: (name: string) => apiRoute("GET /v1/acl/role/name/{name}", { name }),
  toRow: toAclRole,
  toEntry: toAclRole,
} as const satisfies AclKind<unknown>;

export const aclBindingRules = {
  list: apiRoute("GET /v1/acl/binding-rules"),
  create: apiRoute("PUT /v1/acl/binding-rule"),
  item: itemRoutes("GET /v1/acl/binding-rule/{id}"),
  toRow: toAclBindingRule,
  toEntry: toAclBindingRule,
} as const satisfies AclKind<unknown>;

/** By name. */
export const aclAuthMethods = {
  list: apiRoute("GET /v1/acl/auth-methods"),
  create: apiRoute("PUT /v1/acl/auth-method"),
  item: itemRoutes("GET /v1/acl/auth-method/{name}"),
  toRow: toAclAuthMethod,
  toEntry: toAclAuthMethodEntry,
} as const satisfies AclKind<unknown>;

/** All rows that the client's token may see. */
export async function aclList<Row, Entry>(
  client: HttpClient,
  kind: AclKind<Row, Entry>,
  options: ReadOptions = {},
): Promise<readonly Entry[]> {
  return (await read(client, kind.list, { ...options, to: listOf(kind.toEntry) })).value;
}

/** Binding rules of one auth method. */
export function aclRulesOf(
  client: HttpClient,
  authMethod: string,
  options: ReadOptions = {},
): Promise<readonly ReturnType<typeof toAclBindingRule>[]> {
  const query = { authmethod: authMethod };
  return call(client, "GET /v1/acl/binding-rules", { ...options, query, to: listOf(toAclBindingRule) });
}

/** One row. Rejects with status 404, tokens with 403, if there is none. */
export async function aclRead<Row>(
  client: HttpClient,
  kind: AclKind<Row, unknown>,
  { key, ...options }: ReadOptions & { readonly key: string },
): Promise<Row> {
  return kind.toRow(await client.json({ ...kind.item("GET", key), query: readQuery(options) }));
}

/** Reads the row at `route`; `undefined` if absent. */
async function findAt<Row>(
  client: HttpClient,
  route: ApiRoute,
  { to, ...options }: ReadOptions & { readonly to: Reader<Row> },
): Promise<Row | undefined> {
  const reply = await client.request({ ...route, query: readQuery(options), accept: [200, 404] });
  if (reply.status === 200) return to(await readJson(reply.body));
  for await (const _ of reply.body);
  return undefined;
}

/** One row; `undefined` if there is none. */
export function aclFind<Row>(
  client: HttpClient,
  kind: AclKind<Row, unknown>,
  { key, ...options }: ReadOptions & { readonly key: string },
): Promise<Row | undefined> {
  return findAt(client, kind.item("GET", key), { to: kind.toRow, ...options });
}

/** A policy or a role by its name; `undefined` if there is none. */
export function aclFindNamed<Row>(
  client: HttpClient,
  kind: AclKind<Row, unknown> & { named(name: string): ApiRoute<"GET"> },
  { name, ...options }: ReadOptions & { readonly name: string },
): Promise<Row | undefined> {
  return findAt(client, kind.named(name), { to: kind.toRow, ...options });
}

/** Reads a token with its policies and roles expanded. Rejects with status 403 if absent. */
export async function aclExpandedToken(
  client: HttpClient,
  accessor: string,
  options: ReadOptions = {},
): Promise<ExpandedAclToken> {
  const query = { expanded: "true", ...readQuery(options) };
  return toExpandedAclToken(await client.json({ ...aclTokens.item("GET", accessor), query }));
}

/** Drops empty fields: agents reject some that only other editions support. */
function filled(row: object): Readonly<Record<string, unknown>> {
  const isFilled = (value: unknown): boolean =>
    value !== undefined && value !== "" && !(Array.isArray(value) && value.length === 0);
  return Object.fromEntries(Object.entries(row).filter(([, value]) => isFilled(value)));
}

/** Creates a row and returns it as stored. */
export async function aclCreate<Row>(
  client: HttpClient,
  kind: AclKind<Row, unknown>,
  row: AclRequest<Row>,
): Promise<Row> {
  return kind.toRow(await client.json({ ...kind.create, json: filled(row) }));
}

/** Replaces a row; omitted fields are cleared. */
export async function aclUpdate<Row>(
  client: HttpClient,
  kind: AclKind<Row, unknown>,
  { key, row }: { readonly key: string; readonly row: AclRequest<Row> },
): Promise<Row> {
  return kind.toRow(await client.json({ ...kind.item("PUT", key), json: filled(row) }));
}

/** Like `aclUpdate`, in which an empty name keeps the stored one. Rejects with `UnsupportedError` if it stays. */
export async function aclUpdateWithoutName(
  client: HttpClient,
  { key, row }: { readonly key: string; readonly row: AclRequest<AclToken> },
): Promise<AclToken> {
  const json = { ...filled(row), Name: "" };
  const token = toAclToken(await client.json({ ...aclTokens.item("PUT", key), json }));
  if (token.Name === "") return token;
  throw new UnsupportedError(
    "the agent kept the token's name, and applied the rest: use an agent of this release",
  );
}

/** Deletes a row. Rejects with status 404 for a missing auth method or binding rule. */
export async function aclDelete(
  client: HttpClient,
  kind: AclKind<unknown, unknown>,
  key: string,
): Promise<void> {
  await client.send(kind.item("DELETE", key));
}

/** Request body for a row. Links may have only an ID or only a name. */
export type AclRequest<Row> = {
  readonly [Name in keyof Row]?: Row[Name] extends readonly { readonly ID: string; readonly Name: string }[]
    ? readonly { readonly ID?: string; readonly Name?: string }[]
    : Row[Name];
} & { readonly ExpirationTTL?: string };

/** Tokens that have this policy or role. */
export function aclTokensWith(
  client: HttpClient,
  link: { readonly policy: string } | { readonly role: string },
  options: ReadOptions = {},
): Promise<readonly AclToken[]> {
  return call(client, "GET /v1/acl/tokens", { ...options, query: link, to: listOf(toAclToken) });
}

/** Roles that have this policy. */
export function aclRolesWith(
  client: HttpClient,
  policy: string,
  options: ReadOptions = {},
): Promise<readonly AclRole[]> {
  return call(client, "GET /v1/acl/roles", { ...options, query: { policy }, to: listOf(toAclRole) });
}
