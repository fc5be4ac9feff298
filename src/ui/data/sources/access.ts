import type {
  AclAuthMethod,
  AclBindingRule,
  AclPolicy,
  AclRole,
  AclToken,
  ExpandedAclToken,
} from "../../../client/acl/rows.ts";
import {
  aclAuthMethods,
  aclBindingRules,
  aclExpandedToken,
  aclList,
  aclPolicies,
  aclRead,
  aclRoles,
  aclRolesWith,
  aclTokens,
  aclTokensWith,
} from "../../../client/acl/store.ts";
import * as wireAcl from "../../../wire/structs/acl.ts";
import { listTemplates } from "../../../client/acl/templates.ts";
import { tokenSelf, type OwnToken } from "../../../client/acl/acl.ts";
import type { ReadOptions } from "../../../client/http/http-client.ts";
import type { AgentApi, Source } from "../live.ts";
import { call } from "../../../client/http/api.ts";
import { listOf, text, type Read } from "../../../client/json/reader.ts";
import { readerOf } from "../../../client/json/derive.ts";
import { byId } from "./by-id.ts";

/** Creates a polled source. ACL changes have no stream topic, because they are not public. */
function polled<T>(key: string, read: (agent: AgentApi, options: ReadOptions) => Promise<T>): Source<T> {
  return {
    key: `acl:${key}`,
    needs: [{ Resource: "acl" }],
    topics: [],
    pollIntervalMs: 3_000,
    read: async (agent, options) => ({ value: await read(agent, options), index: "0" }),
  };
}

/** Strips the secret, which is fetched on demand and never cached. */
function withoutSecret<Token extends AclToken>(token: Token): Token {
  return { ...token, SecretID: "" };
}

export const tokens: Source<readonly AclToken[]> = polled<readonly AclToken[]>(
  "tokens",
  async (agent, options) => (await aclList(agent, aclTokens, options)).map(withoutSecret),
);
export const policies = polled("policies", (agent, options) => aclList(agent, aclPolicies, options));
export const roles = polled("roles", (agent, options) => aclList(agent, aclRoles, options));
export const policyTemplates = polled("templates", async (agent) =>
  Object.values(await listTemplates(agent)),
);
export const authMethods = polled("methods", (agent, options) => aclList(agent, aclAuthMethods, options));
export const bindingRules: Source<readonly AclBindingRule[]> = polled("rules", (agent, options) =>
  aclList(agent, aclBindingRules, options),
);

const toLinks = listOf(readerOf(wireAcl.AclLink));

/** Lists the candidates for a namespace's default policies or roles, on a page of any namespace. */
export function defaultNamespaceLinks(kind: "policies" | "roles"): Source<Read<typeof toLinks>> {
  return polled(`default ${kind}`, (agent, options) =>
    call(agent, `GET /v1/acl/${kind}`, { ...options, query: { ns: "default" }, to: toLinks }),
  );
}

/** The token that the user is logged in with. */
export const thisToken: Source<OwnToken> = polled("self", tokenSelf);

/** Reads a token with its policies and roles expanded. */
export function tokenOf(accessor: string): Source<ExpandedAclToken> {
  const source = polled(`token:${accessor}`, async (agent, options) =>
    withoutSecret(await aclExpandedToken(agent, accessor, options)),
  );
  return accessor === "self" ? source : byId(accessor, source);
}

export function policyOf(key: string): Source<AclPolicy> {
  const source = polled(`policy:${key}`, (agent, options) =>
    aclRead(agent, aclPolicies, { key, ...options }),
  );
  return byId(key, source);
}

export function roleOf(key: string): Source<AclRole> {
  const source = polled(`role:${key}`, (agent, options) => aclRead(agent, aclRoles, { key, ...options }));
  return byId(key, source);
}

export function authMethodOf(key: string): Source<AclAuthMethod> {
  return polled(`method:${key}`, (agent, options) => aclRead(agent, aclAuthMethods, { key, ...options }));
}

/** ID of a policy or role that others link to. */
export type UserLink = { readonly policy: string } | { readonly role: string };

export interface LinkUsers {
  readonly roles: readonly AclRole[];
  /** Each token once. `role` names the role through which it has the policy; "" for a direct link. */
  readonly tokens: readonly { readonly token: AclToken; readonly role: string }[];
}

/** Each role costs one request in every poll, so only the tokens of the first ones are listed. */
export const rolesFollowedMax = 10;

export function usersOf(link: UserLink): Source<LinkUsers> {
  return polled<LinkUsers>(`users of ${JSON.stringify(link)}`, async (agent, options) => {
    const holders = "policy" in link ? await aclRolesWith(agent, link.policy, options) : [];
    const list = async (wanted: UserLink, role: string): Promise<LinkUsers["tokens"]> =>
      (await aclTokensWith(agent, wanted, options)).map((token) => ({ token: withoutSecret(token), role }));

    const lists = await Promise.all([
      list(link, ""),
      ...holders.slice(0, rolesFollowedMax).map(({ ID, Name }) => list({ role: ID }, Name)),
    ]);
    const byAccessor = Map.groupBy(lists.flat(), ({ token }) => token.AccessorID);
    return { roles: holders, tokens: [...byAccessor.values()].flatMap(([first]) => first ?? []) };
  });
}

export const datacenterNames = polled("datacenters", (agent) =>
  call(agent, "GET /v1/catalog/datacenters", { to: listOf(text) }),
);
