/** Lists tokens, optionally filtered by policy, role, service or auth method. */
import { type SlicedWork, startWork, isSliced } from "../../lib/async/sliced-work.ts";
import { nameVariable, serviceTemplateName } from "../../acl/rules/templates.ts";
import { isExpired } from "../../acl/token-expiration.ts";
import { foldNamespace } from "../../domain/namespaces.ts";
import { linkValue } from "../../state/acl/link-index.ts";
import { aclTokens, aclPolicies, aclRoles } from "../../state/acl/tables.ts";
import { uuidProblem } from "../../state/store/uuid-index.ts";
import type { Infer } from "../../wire/schema/codec.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { AclLink, AclToken, AclTokenListStub } from "../../wire/structs/acl.ts";
import type { AclTokenListRequest } from "../../wire/structs/acl-requests.ts";
import type { ServerContext } from "../context.ts";
import { withTokenLinkNames } from "./links/links.ts";
import type { Scope } from "../../state/store/scope.ts";

type Wanted = Infer<typeof AclTokenListRequest>;
type Test = (token: AclToken) => boolean;

/** Returns the unexpired tokens that match the request, as they are at the first step. Throws `RpcError`. */
export function* listedTokens(
  { clock }: Pick<ServerContext, "clock">,
  wanted: Wanted,
  scope: Scope,
): SlicedWork<readonly AclTokenListStub[]> {
  const isWanted = testOf(wanted);
  const nowMs = clock.wallMs();
  const live = scope.coveredBy(aclTokens.table.topic, aclPolicies.table.topic, aclRoles.table.topic);
  let view = live;
  const pick = (token: AclToken): AclTokenListStub | undefined =>
    !isExpired(token, nowMs) && matchesLocality(token, wanted) && isWanted(token)
      ? withTokenLinkNames(view, token)
      : undefined;
  const link = linkOf(wanted);
  const listing =
    link === undefined ? aclTokens.collect(live, pick) : aclTokens.collectGroup(live, ["byLink", link], pick);
  // A short list ends before it yields.
  const started = startWork<AclTokenListStub[]>(listing);
  if (!isSliced(started)) return started;
  view = live.frozen([]);
  yield;
  return yield* started;
}

/** Setting neither flag is the same as setting both. */
function matchesLocality({ Local }: AclToken, { IncludeLocal, IncludeGlobal }: Wanted): boolean {
  return IncludeLocal === IncludeGlobal || IncludeLocal === Local;
}

/** Returns the value in `byLink` of all tokens that `testOf` accepts, or `undefined` without a filter. */
function linkOf({ Policy, Role, AuthMethod, ServiceName }: Wanted): string | undefined {
  if (Policy !== "") return linkValue("policy", Policy);
  if (Role !== "") return linkValue("role", Role);
  if (AuthMethod !== "") return linkValue("method", AuthMethod);
  return ServiceName === "" ? undefined : linkValue("identity", ServiceName);
}

function testOf({ Policy, Role, AuthMethod, AuthMethodNamespace, ServiceName }: Wanted): Test {
  const tests: Test[] = [];
  if (Policy !== "") tests.push(({ Policies }) => hasLink(Policies, Policy));
  if (Role !== "") tests.push(({ Roles }) => hasLink(Roles, Role));
  const isOfMethodNamespace = (token: AclToken): boolean =>
    AuthMethodNamespace === "" ||
    foldNamespace(AuthMethodNamespace) === foldNamespace(token.AuthMethodNamespace);
  if (AuthMethod !== "") {
    tests.push((token) => isSame(token.AuthMethod, AuthMethod) && isOfMethodNamespace(token));
  }
  if (ServiceName !== "") tests.push((token) => servicesOf(token).some((name) => isSame(name, ServiceName)));
  if (tests.length > 1) {
    throw new RpcError("can only filter by one of policy, role, serviceName, or methodName at a time");
  }
  const problem = [Policy, Role].map((id) => (id === "" ? undefined : uuidProblem(id))).find(Boolean);
  if (problem !== undefined) throw new RpcError(`failed acl token lookup: ${problem}`);
  return tests[0] ?? (() => true);
}

/** Returns the services whose permissions a token has through an identity or a templated policy. */
function servicesOf({ ServiceIdentities, TemplatedPolicies }: AclToken): readonly string[] {
  return [
    ...(ServiceIdentities ?? []).flatMap((one) => one?.ServiceName ?? []),
    ...(TemplatedPolicies ?? []).flatMap((one) =>
      one?.TemplateName === serviceTemplateName ? nameVariable(one) : [],
    ),
  ];
}

/** Compares case-insensitively. */
function isSame(one: string | undefined, other: string): boolean {
  return one?.toLowerCase() === other.toLowerCase();
}

export function hasLink(links: readonly AclLink[] | null, id: string): boolean {
  return (links ?? []).some(({ ID }) => isSame(ID, id));
}
