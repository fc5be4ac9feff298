/**
 * ACL log commands.
 *
 * The leader validates a request before appending it. Conditions that a concurrent entry may have changed (name
 * uniqueness, existence of linked rows) are checked again here, identically on every server. A batch applies wholly or
 * not at all. Source: Consul's state/acl.go.
 */
import type { MaybeSliced, SlicedWork } from "../../lib/async/sliced-work.ts";
import * as codes from "../../domain/errors/codes.ts";
import { foldNamespace, namespaceOf } from "../../domain/namespaces.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import {
  aclAuthMethods,
  aclBindingRules,
  aclPolicies,
  aclRoles,
  type AclTable,
  aclTokens,
  bootstrapIndex,
  findToken,
  findTokenBySecret,
  tenantTokens,
} from "../../state/acl/tables.ts";
import { linkValue } from "../../state/acl/link-index.ts";
import { hasLegacyRules } from "../../state/cluster/legacy-rules.ts";
import { newObjectProblem } from "../../state/namespaces/object-quota.ts";
import { upsertEncoded, type RaftIndexes } from "../../state/store/encoded-rows.ts";
import { Refusal } from "../../state/store/refusal.ts";
import type { Scope } from "../../state/store/scope.ts";
import { encodeList, type Encoded } from "../../wire/schema/encoded.ts";
import {
  AclAuthMethod,
  AclBindingRule,
  AclLink,
  AclPolicy,
  AclRole,
  AclToken,
} from "../../wire/structs/acl.ts";
import { aclWrites } from "./acl-writes.ts";
import { encodedCommand, type AnyCommand } from "../command.ts";
import { NamespaceRefusal } from "../namespaces/envelopes.ts";
import {
  recordAuthMethod,
  recordBindingRule,
  recordPolicy,
  recordRole,
  recordToken,
  type AclRecorder,
  type AclRowChange,
} from "../../state/activity/acl-record.ts";
import type { ChangeStamp } from "../../wire/kv/structs.ts";
import type { StructCodec } from "../../wire/schema/struct.ts";

type Link = Encoded<{ readonly ID: string; readonly Name: string }>;
type Named = AclPolicy | AclRole;

interface Batch<T> {
  readonly index: number;
  readonly rows: readonly Encoded<T>[];
  /** Tests for a row that stays in its datacenter. */
  readonly isLocal?: (row: Encoded<T>) => boolean;
  /** Returns the row to store, an error message, or `undefined` to skip it. */
  readonly admit: (row: Encoded<T>) => Encoded<T> | string | undefined;
  readonly record: AclRecorder<T>;
}

function upsertAll<T extends RaftIndexes & { readonly Namespace?: string }, Group extends string>(
  scope: Scope,
  { table }: AclTable<T, Group>,
  { index, rows, isLocal, admit, record }: Batch<T>,
): Refusal | undefined {
  for (const given of rows) {
    // A row's namespace decides what it grants, so it is never left to the proposer.
    const Namespace = scope.namespace;
    const named = foldNamespace((given.get("Namespace") as string | undefined) ?? "");
    if (named !== "" && named !== Namespace) {
      return new Refusal(`The row belongs to the namespace ${quoteGo(named)}`);
    }
    const row = admit(named === Namespace ? given : given.with({ Namespace } as Partial<T>));
    if (typeof row === "string") return new Refusal(row);
    if (row === undefined) continue;
    const isCounted = Namespace !== "" && !table.has(scope, table.spec.key(row));
    const full = isCounted ? newObjectProblem(scope, { isReplicated: isLocal?.(row) !== true }) : undefined;
    if (full !== undefined) return new NamespaceRefusal(full);
    record(scope, upsertEncoded(scope, table, { row, index }));
  }
  return undefined;
}

function deleteAll<T, Group extends string>(
  scope: Scope,
  { table }: AclTable<T, Group>,
  [index, ids, record]: readonly [number, readonly string[] | null, AclRecorder<T>],
): void {
  for (const id of ids ?? []) {
    record(scope, { index, before: table.delete(scope, index, id.toLowerCase()), after: undefined });
  }
}

/** Declares a command whose changes enter the timeline if it has a stamp. */
function aclCommand<Body extends { readonly Stamp: ChangeStamp | null | undefined }, Result>(
  write: { readonly type: number; readonly codec: StructCodec<Body> },
  apply: (scope: Scope, index: number, request: Encoded<Body>) => MaybeSliced<Result>,
): AnyCommand {
  return encodedCommand(write, (scope, index, request) =>
    scope.withStamp({ stamp: request.get("Stamp") ?? null }, () => apply(scope, index, request)),
  );
}

function policyRecorder(rules: AclRowChange<AclPolicy>["rules"]): AclRecorder<AclPolicy> {
  return (scope, change) => recordPolicy(scope, { ...change, rules });
}

function has<T, Group extends string>(scope: Scope, { table }: AclTable<T, Group>, id: string): boolean {
  return table.has(scope, id.toLowerCase());
}

/** Fills in the current names of the linked policies or roles, as Consul stores them. */
function withNames<T extends Named, Group extends string>(
  scope: Scope,
  { table }: AclTable<T, Group>,
  links: readonly Link[],
): Uint8Array {
  return encodeList(
    links.map((link) => {
      const target = table.get(scope, link.get("ID").toLowerCase());
      return target === undefined ? link : link.with({}, { Name: target.raw("Name") });
    }),
  );
}

function tokenWithNames(scope: Scope, token: Encoded<AclToken>): Encoded<AclToken> {
  const [policies, roles] = [token.children("Policies", AclLink), token.children("Roles", AclLink)];
  if (policies.length + roles.length === 0) return token;
  return token.with(
    {},
    {
      ...(policies.length > 0 && { Policies: withNames(scope, aclPolicies, policies) }),
      ...(roles.length > 0 && { Roles: withNames(scope, aclRoles, roles) }),
    },
  );
}

/** Compares ModifyIndex with the stored token. Index 0 means that it must not exist. */
function isUnchanged(scope: Scope, token: Encoded<AclToken>): boolean {
  const present = aclTokens.table.get(scope, aclTokens.table.spec.key(token));
  const seen = token.get("ModifyIndex");
  return present === undefined ? seen === 0 : seen !== 0 && present.get("ModifyIndex") === seen;
}

interface TokenRules {
  readonly isReplicated?: boolean;
  readonly allowsMissingLinks?: boolean;
  readonly needsPrivileges?: boolean;
}

function tokenProblem(
  scope: Scope,
  token: Encoded<AclToken>,
  { isReplicated = false, allowsMissingLinks = false, needsPrivileges = false }: TokenRules,
): string | undefined {
  const [secret, accessor] = [token.get("SecretID"), token.get("AccessorID")];
  if (secret === "") return "Missing ACL Token SecretID";
  if (accessor === "") return "Missing ACL Token AccessorID";
  if (isReplicated && token.get("Local")) return "Cannot replicate local tokens";

  const toPolicies = resolveLinks(scope, aclPolicies, token.children("Policies", AclLink));
  const toRoles = resolveLinks(scope, aclRoles, token.children("Roles", AclLink));
  if (!allowsMissingLinks) {
    if (toPolicies.missing !== undefined) return `No such policy with ID: ${toPolicies.missing}`;
    if (toRoles.missing !== undefined) return `No such role with ID: ${toRoles.missing}`;
  }

  if (isTakenElsewhere(scope, token)) return "The AccessorID or SecretID is already in use";
  const method = token.get("AuthMethod");
  const methodScope = scope.in(foldNamespace(token.get("AuthMethodNamespace")));
  if (method !== "" && !isReplicated && !has(methodScope, aclAuthMethods, method)) {
    return `No such auth method with Name: ${method}`;
  }

  const grants = ["ServiceIdentities", "NodeIdentities", "TemplatedPolicies"] as const;
  const hasGrant = (): boolean => grants.some((field) => (token.get(field)?.length ?? 0) > 0);
  if (needsPrivileges && toPolicies.found + toRoles.found === 0 && !hasGrant()) {
    return "Token has no privileges";
  }

  return changedIdProblem(scope, accessor, secret);
}

function changedIdProblem(scope: Scope, accessor: string, secret: string): string | undefined {
  const stored = aclTokens.table.get(scope, accessor.toLowerCase());
  if (stored === undefined) return undefined;
  if (!isSameId(scope, stored.get("AccessorID"), accessor)) {
    return "The ACL Token AccessorID field is immutable";
  }
  return stored.get("SecretID") === secret ? undefined : "The ACL Token SecretID field is immutable";
}

/** Reports whether a token of another namespace has the accessor ID or the secret. */
function isTakenElsewhere(scope: Scope, token: Encoded<AclToken>): boolean {
  if (scope.namespace === "" && tenantTokens.scan(scope).size === 0) return false;
  const holders = [
    findToken(scope, token.get("AccessorID")),
    findTokenBySecret(scope, token.get("SecretID")),
  ];
  return holders.some((holder) => holder !== undefined && namespaceOf(holder) !== scope.namespace);
}

/** In the default namespace, deletes the tokens of any: the leader removes expired ones of all in one command. */
function deleteTokens(scope: Scope, index: number, accessors: readonly string[]): void {
  for (const accessor of accessors) {
    const key = accessor.toLowerCase();
    const owner = scope.in(scope.namespace || (tenantTokens.get(scope, key)?.namespace ?? ""));
    recordToken(owner, { index, before: aclTokens.table.delete(owner, index, key), after: undefined });
  }
}

/** Consul looks rows up by ID ignoring case, but then compares the IDs exactly. */
function isSameId(scope: Scope, stored: string, given: string): boolean {
  return hasLegacyRules(scope) ? stored.toLowerCase() === given.toLowerCase() : stored === given;
}

/** Counts the links that resolve, and returns the first ID that does not. */
function resolveLinks<T, Group extends string>(
  scope: Scope,
  table: AclTable<T, Group>,
  links: readonly Link[],
): { readonly found: number; readonly missing: string | undefined } {
  const missing = links.map((link) => link.get("ID")).filter((id) => !has(scope, table, id));
  return { found: links.length - missing.length, missing: missing[0] };
}

/** Requires an ID and a unique name for a policy or role. */
function nameProblem<T extends Named, Group extends string>(
  scope: Scope,
  row: Encoded<T>,
  [{ table }, title]: readonly [AclTable<T, Group>, "Policy" | "Role"],
): string | undefined {
  const [id, name] = [row.get("ID"), row.get("Name")];
  if (id === "") return `Missing ACL ${title} ID`;
  if (name === "") return `Missing ACL ${title} Name`;
  const sameName = table.find(scope, "byAlias", name.toLowerCase());
  if (sameName === undefined || isSameId(scope, sameName.get("ID"), id)) return undefined;
  return `A ${title.toLowerCase()} with name ${quoteGo(name)} already exists`;
}

function admitRole(
  scope: Scope,
  role: Encoded<AclRole>,
  allowsMissingLinks: boolean,
): Encoded<AclRole> | string {
  const problem = nameProblem(scope, role, [aclRoles, "Role"]);
  if (problem !== undefined) return problem;
  const links = role.children("Policies", AclLink);
  const { missing } = resolveLinks(scope, aclPolicies, links);
  if (missing !== undefined && !allowsMissingLinks) return `No such policy with ID: ${missing}`;
  return links.length === 0 ? role : role.with({}, { Policies: withNames(scope, aclPolicies, links) });
}

function bindingRuleProblem(scope: Scope, rule: Encoded<AclBindingRule>): string | undefined {
  if (rule.get("ID") === "") return "Missing ACL Binding Rule ID";
  const method = rule.get("AuthMethod");
  if (method === "") return "Missing ACL Binding Rule Auth Method";
  return has(scope, aclAuthMethods, method)
    ? undefined
    : "failed inserting acl binding rule: auth method not found";
}

function authMethodProblem(method: Encoded<AclAuthMethod>): string | undefined {
  if (method.get("Name") === "") return "Missing ACL Auth Method Name";
  return method.get("Type") === "" ? "Missing ACL Auth Method Type" : undefined;
}

/** Also deletes the method's binding rules and its tokens: global ones if its TokenLocality says so, else local. */
function* deleteAuthMethod(scope: Scope, index: number, key: string): SlicedWork<void> {
  const method = aclAuthMethods.table.delete(scope, index, key);
  if (method === undefined) return;
  recordAuthMethod(scope, { index, before: method, after: undefined });
  const isLocal = method.get("TokenLocality") !== "global";

  const link = linkValue("method", key);
  for (const rule of aclBindingRules.table.walkGroup(scope, "byLink", link)) {
    if (rule.get("AuthMethod").toLowerCase() === key) {
      deleteAll(scope, aclBindingRules, [index, [rule.get("ID")], recordBindingRule]);
    }
    yield;
  }

  const deleteIfIssued = (token: Encoded<AclToken>): void => {
    const isIssued =
      token.get("AuthMethod").toLowerCase() === key &&
      foldNamespace(token.get("AuthMethodNamespace")) === scope.namespace &&
      token.get("Local") === isLocal;
    if (isIssued) deleteTokens(scope, index, [token.get("AccessorID")]);
  };
  const inOtherNamespaces =
    scope.namespace === "" ? tenantTokens.walkGroup(scope, "byDefaultMethod", key) : [];
  for (const token of aclTokens.table.walkGroup(scope, "byLink", link)) {
    deleteIfIssued(token);
    yield;
  }
  for (const { token } of inOtherNamespaces) {
    deleteIfIssued(token);
    yield;
  }
}

export const aclCommands: readonly AnyCommand[] = [
  aclCommand(aclWrites.bootstrap, (scope, index, request) => {
    const [done, reset] = [scope.maxIndex(bootstrapIndex), request.get("ResetIndex")];
    if (done !== 0 && reset !== done) {
      return new Refusal(reset === 0 ? codes.bootstrapDone.text : "Invalid ACL bootstrap reset index");
    }
    const token = request.child("Token", AclToken);
    const problem = tokenProblem(scope, token, {});
    if (problem !== undefined) return new Refusal(`failed inserting bootstrap token: ${problem}`);
    recordToken(scope, upsertEncoded(scope, aclTokens.table, { row: tokenWithNames(scope, token), index }));
    scope.setIndex(bootstrapIndex, index);
    return undefined;
  }),
  aclCommand(aclWrites.setTokens, (scope, index, request) => {
    const isCas = request.get("CAS");
    const rules = {
      isReplicated: request.get("FromReplication"),
      allowsMissingLinks: request.get("AllowMissingLinks"),
      needsPrivileges: request.get("ProhibitUnprivileged"),
    };
    return upsertAll(scope, aclTokens, {
      index,
      rows: request.children("Tokens", AclToken),
      isLocal: (token) => token.get("Local"),
      record: recordToken,
      admit: (token) =>
        // A tenant that reuses the ID of a local token must not stop the replication.
        (isCas && !isUnchanged(scope, token)) || (rules.isReplicated && isTakenElsewhere(scope, token))
          ? undefined
          : (tokenProblem(scope, token, rules) ?? tokenWithNames(scope, token)),
    });
  }),
  aclCommand(
    aclWrites.setPolicies,
    (scope, index, request) =>
      upsertAll(scope, aclPolicies, {
        index,
        rows: request.children("Policies", AclPolicy),
        admit: (policy) => nameProblem(scope, policy, [aclPolicies, "Policy"]) ?? policy,
        record: policyRecorder(request.get("RuleChanges")),
      }) ?? index,
  ),
  aclCommand(aclWrites.setRoles, (scope, index, request) => {
    const allowsMissingLinks = request.get("AllowMissingLinks");
    const rows = request.children("Roles", AclRole);
    return (
      upsertAll(scope, aclRoles, {
        index,
        rows,
        admit: (role) => admitRole(scope, role, allowsMissingLinks),
        record: recordRole,
      }) ?? index
    );
  }),
  aclCommand(
    aclWrites.setBindingRules,
    (scope, index, request) =>
      upsertAll(scope, aclBindingRules, {
        index,
        rows: request.children("BindingRules", AclBindingRule),
        isLocal: () => true,
        admit: (rule) => bindingRuleProblem(scope, rule) ?? rule,
        record: recordBindingRule,
      }) ?? index,
  ),
  aclCommand(aclWrites.setAuthMethods, (scope, index, request) =>
    upsertAll(scope, aclAuthMethods, {
      index,
      rows: request.children("AuthMethods", AclAuthMethod),
      isLocal: () => true,
      admit: (method) => authMethodProblem(method) ?? method,
      record: recordAuthMethod,
    }),
  ),
  aclCommand(aclWrites.deleteTokens, (scope, index, request) =>
    deleteTokens(scope, index, request.get("TokenIDs") ?? []),
  ),
  aclCommand(aclWrites.deletePolicies, (scope, index, request) =>
    deleteAll(scope, aclPolicies, [
      index,
      request.get("PolicyIDs"),
      policyRecorder(request.get("RuleChanges")),
    ]),
  ),
  aclCommand(aclWrites.deleteRoles, (scope, index, request) =>
    deleteAll(scope, aclRoles, [index, request.get("RoleIDs"), recordRole]),
  ),
  aclCommand(aclWrites.deleteBindingRules, (scope, index, request) =>
    deleteAll(scope, aclBindingRules, [index, request.get("BindingRuleIDs"), recordBindingRule]),
  ),
  {
    ...aclCommand(aclWrites.deleteAuthMethods, function* (scope, index, request) {
      for (const name of request.get("AuthMethodNames") ?? []) {
        yield* deleteAuthMethod(scope, index, name.toLowerCase());
      }
    }),
    isLong: () => true,
  },
];
