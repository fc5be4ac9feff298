/** The `ACL.AuthMethod*` endpoints. Source: Consul's acl_endpoint.go. */
import * as codes from "../../domain/errors/codes.ts";
import { checkNamespaceRules, selectsNamespaces } from "../../acl/login/namespace-rules.ts";
import { checkTokenNameFormat } from "../../acl/login/token-name.ts";
import { isAuthMethodName } from "../../acl/rules/names.ts";
import { qualify } from "../../domain/qualified-name.ts";
import { aclAuthMethods } from "../../state/acl/tables.ts";
import { aclWrites, proposeAcl } from "../../fsm/acl/acl-writes.ts";
import { renderDuration, secondNs } from "../../lib/duration.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { HilError } from "../../domain/hil/parse.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { getNamespace } from "../../state/namespaces/table.ts";
import * as methods from "../../wire/rpc/acl-methods.ts";
import { PermissionDeniedError, RpcError } from "../../wire/rpc/method.ts";
import type { AclAuthMethod, AclAuthMethodListStub } from "../../wire/structs/acl.ts";
import { blockingRead, withIndex } from "../blocking.ts";
import { endpoint, type AnyEndpoint, type Caller, type ServerContext } from "../context.ts";
import { concatLists } from "../namespaces/wildcard.ts";
import { unlessRefused } from "../refused.ts";
import { aclNotFound, isPrimary, timed } from "./common.ts";
import { requireLogins } from "./login-access.ts";
import type { MethodValidators } from "./login-methods.ts";
import type { Scope } from "../../state/store/scope.ts";
import { checkRowSize } from "../namespaces/row-limits.ts";
import { features } from "../../wire/gossip/features.ts";
import { aclStamp } from "../change-stamp.ts";

/** Minimum `MaxTokenTTL`. */
const ttlNsMin = 60 * secondNs;

const read = endpoint({
  method: methods.aclAuthMethodRead,
  validate: requireLogins,
  handle: async (server, request, caller) => {
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) => ({
      value: aclAuthMethods.get(scope, request.AuthMethodName) ?? null,
      index: aclAuthMethods.index(scope),
    }));
    return { AuthMethod: value, ...meta };
  },
});

const list = endpoint({
  method: methods.aclAuthMethodList,
  merge: concatLists,
  validate: requireLogins,
  handle: async (server, request, caller) => {
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) =>
      withIndex(
        aclAuthMethods.index(scope),
        aclAuthMethods.collect(scope, (method) => scope.own(stubOf(method))),
      ),
    );
    return { AuthMethods: value, ...meta };
  },
});

/** Omits `Config`, which may contain secrets. */
function stubOf(method: AclAuthMethod): AclAuthMethodListStub {
  const { Name, Type, DisplayName, Description, MaxTokenTTL, TokenLocality, CreateIndex, ModifyIndex } =
    method;
  return { Name, Type, DisplayName, Description, MaxTokenTTL, TokenLocality, CreateIndex, ModifyIndex };
}

async function set(
  { server, caller }: { readonly server: ServerContext; readonly caller: Caller },
  known: MethodValidators,
  given: AclAuthMethod,
): Promise<AclAuthMethod> {
  const { scope } = caller;
  if (given.Name === "") throw refused("no Name is set");
  if (!isAuthMethodName(given.Name)) {
    throw refused("invalid Name. Only alphanumeric characters, '-' and '_' are allowed");
  }

  const existing = aclAuthMethods.get(scope, given.Name);
  const method = { ...given, Type: given.Type === "" ? (existing?.Type ?? "") : given.Type };
  if (existing !== undefined && existing.Type !== method.Type) {
    throw new RpcError("the Type field of an Auth Method is immutable");
  }
  if (method.MaxTokenTTL !== 0 && method.MaxTokenTTL < ttlNsMin) {
    const [given, least] = [method.MaxTokenTTL, ttlNsMin].map(renderDuration);
    throw new RpcError(`MaxTokenTTL ${given} cannot be less than ${least}`);
  }
  checkRowSize(scope, "an auth method", { before: existing, after: method });
  checkLocality(server, method);

  try {
    checkTokenNameFormat(method.TokenNameFormat);
  } catch (error) {
    throw error instanceof HilError ? refused(`invalid TokenNameFormat: ${error.message}`) : error;
  }

  try {
    const validator = known.open(server, method);
    if (selectsNamespaces(method)) {
      if (scope.namespace !== "") {
        throw new RpcError("NamespaceRules and MapNamespaces are allowed only in the default namespace");
      }
      server.consensus.gate.require(features.namespaceRules);
    }
    checkNamespaceRules(method, validator.bindingSchema);
    await validator.probe();
  } catch (error) {
    if (error instanceof ProconsulError) throw refused(error.message);
    throw error;
  }

  const refusal = await proposeAcl(server.consensus, aclWrites.setAuthMethods, {
    AuthMethods: [method],
    Stamp: aclStamp(server, { caller }),
  });
  unlessRefused(refusal, "Failed to apply auth method upsert request: ");
  return aclAuthMethods.get(scope, method.Name) ?? method;
}

function checkLocality(server: ServerContext, { TokenLocality: locality }: AclAuthMethod): void {
  if (!["", "local", "global"].includes(locality)) {
    throw refused("TokenLocality should be one of 'local' or 'global'");
  }
  if (locality === "global" && !isPrimary(server)) {
    throw refused("TokenLocality 'global' can only be used in the primary datacenter");
  }
}

function refused(reason: string): RpcError {
  return new RpcError(`Invalid Auth Method: ${reason}`);
}

/** Returns the named auth method. Throws "ACL not found" if it does not exist. */
export function methodNamed(scope: Scope, name: string): AclAuthMethod {
  const method = aclAuthMethods.get(scope, name);
  if (method !== undefined) return method;
  throw PermissionDeniedError.relayed(`${codes.aclNotFound.text}: auth method ${quoteGo(name)} not found`);
}

export function authMethodEndpoints(known: MethodValidators): readonly AnyEndpoint[] {
  return [
    read,
    list,
    endpoint({
      method: methods.aclAuthMethodSet,
      validate: requireLogins,
      handle: (server, { AuthMethod }, caller) => {
        return timed(server, "authmethod.upsert", () => set({ server, caller }, known, AuthMethod));
      },
    }),
    endpoint({
      method: methods.aclAuthMethodDelete,
      validate: requireLogins,
      handle: async (server, { AuthMethodName: name }, caller) => {
        // It went with its namespace. Terraform removes the two in either order.
        if (getNamespace(caller.scope, caller.scope.namespace) === undefined) return true;
        if (aclAuthMethods.get(caller.scope, name) === undefined) {
          throw aclNotFound("auth method does not exist");
        }

        await timed(server, "authmethod.delete", async () => {
          const body = { AuthMethodNames: [name], Stamp: aclStamp(server, { caller }) };
          const refusal = await proposeAcl(server.consensus, aclWrites.deleteAuthMethods, body);
          unlessRefused(refusal, "Failed to apply auth method delete request: ");
        });
        known.forget(qualify(caller.scope.namespace, name));
        return true;
      },
    }),
  ];
}
