/** Endpoints that any token may call about itself. Source: Consul's acl_endpoint.go. */
import { normalizeSecret } from "../../acl/access.ts";
import { authorizeAll } from "../../acl/authorize-requests.ts";
import { defaultNamespacePolicy, standInPolicies, withStandInLinks } from "../../acl/stand-in-policies.ts";
import { findTokenBySecret } from "../../state/acl/tables.ts";
import * as methods from "../../wire/rpc/acl-methods.ts";
import { PermissionDeniedError } from "../../wire/rpc/method.ts";
import type { AclToken } from "../../wire/structs/acl.ts";
import { AclTokenGetRequest, ExpandedTokenInfo } from "../../wire/structs/acl-requests.ts";
import { readMeta } from "../blocking.ts";
import { endpoint, type AnyEndpoint, type Caller, type ServerContext } from "../context.ts";
import { requireAcls, callPrimary, resolvesTokens } from "./common.ts";
import { expandedInfo } from "./expanded.ts";
import { serverTokenKey } from "./local-access.ts";

type OwnInfo = ExpandedTokenInfo & { readonly Token: AclToken | null };

/** Returns the caller's token, roles and policies. Rejects for an unknown token. */
async function ownInfo(server: ServerContext, caller: Caller): Promise<OwnInfo> {
  const { secret = "", authorizer } = caller;
  if (!resolvesTokens({ server, scope: caller.scope }) && authorizer.accessor !== serverTokenKey) {
    const selfRequest = {
      Token: secret,
      TokenID: normalizeSecret(secret),
      TokenIDType: "secret",
      Expanded: true,
      KnowsNamespaces: true,
    };
    return callPrimary({ server, caller }, methods.aclTokenRead, AclTokenGetRequest.make(selfRequest));
  }
  const token = findTokenBySecret(caller.scope, normalizeSecret(secret));
  // The server management token, and the anonymous token before it is stored, have no policies.
  if (token === undefined || authorizer.accessor !== token.AccessorID) {
    return { ...ExpandedTokenInfo.zero, Token: null };
  }
  return { ...expandedInfo(server, token, caller.scope), Token: token };
}

/** Selects rows by ID. Throws if one does not belong to the caller. */
function chosen<T extends { readonly ID: string }>(
  selfRequest: readonly (T | null)[] | null,
  ids: readonly string[] | null,
): readonly T[] {
  return (ids ?? []).map((id) => {
    const row = (selfRequest ?? []).find((one) => one?.ID === id);
    if (row === undefined || row === null) throw new PermissionDeniedError();
    return row;
  });
}

const resolvePolicies = endpoint({
  method: methods.aclPolicyResolve,
  handle: async (server, request, caller) => {
    requireAcls(server);
    const info = await ownInfo(server, caller);
    const { Token, ExpandedPolicies, ExpandedRoles } = info;
    const only = Token && defaultNamespacePolicy(Token, info, server.settings.datacenter);
    const standIns = [Token, ...(ExpandedRoles ?? [])].flatMap((one) =>
      one === null ? [] : standInPolicies(one),
    );
    const Policies = chosen(only ? [only] : [...(ExpandedPolicies ?? []), ...standIns], request.PolicyIDs);
    return { Policies, ...readMeta(server, request, 0) };
  },
});

const resolveRoles = endpoint({
  method: methods.aclRoleResolve,
  handle: async (server, request, caller) => {
    requireAcls(server);
    const Roles = chosen((await ownInfo(server, caller)).ExpandedRoles, request.RoleIDs).map(
      withStandInLinks,
    );
    return { Roles, ...readMeta(server, request, 0) };
  },
});

const authorize = endpoint({
  method: methods.aclAuthorize,
  handle: async (server, { Requests }, { authorizer }) => {
    requireAcls(server);
    return authorizeAll(authorizer, Requests ?? []);
  },
});

export const aclSelfEndpoints: readonly AnyEndpoint[] = [resolvePolicies, resolveRoles, authorize];
