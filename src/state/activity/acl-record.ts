/** Records the changes of ACL objects, with the time and author of their command's stamp. */
import { cutGrants, diffGrants, type Grant, type GrantChanges } from "../../domain/acl-grants.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";
import type { ChangeStamp } from "../../wire/kv/structs.ts";
import type { Namespace } from "../../wire/namespaces/structs.ts";
import type { Encoded } from "../../wire/schema/encoded.ts";
import type { AclAuthMethod, AclBindingRule, AclPolicy, AclRole, AclToken } from "../../wire/structs/acl.ts";
import type { AclChange, AclRuleChanges } from "../../wire/structs/activity/records.ts";
import { labelOfToken } from "../acl/author.ts";
import { aclPolicies, aclRoles, aclTokens, withLinkNames } from "../acl/tables.ts";
import type { RaftIndexes } from "../store/encoded-rows.ts";
import type { Scope } from "../store/scope.ts";
import * as grants from "./acl-grants.ts";
import { aclObjectChanges, tokenChanges } from "./acl-log.ts";
import { changedFields, type Change } from "./record.ts";
import { DecodeError, unlessThrown } from "../../lib/errors.ts";

type Subject = Pick<AclChange, "Kind" | "ID" | "Name"> & Partial<Pick<AclChange, "IsLabel" | "AuthMethod">>;

interface Description<T> {
  subjectOf(row: T, operation: string): Subject;
  grantsOf(row: T, scope: Scope): Grant[];
}

export interface AclRowChange<T> extends Change<Encoded<T>> {
  readonly rules?: AclRuleChanges | undefined;
}

export type AclRecorder<T> = (scope: Scope, change: AclRowChange<T>) => void;

const nameLengthMax = 256;

/** Copies the start of a long name: a substring would keep all of it in memory. */
function shortened(name: string): string {
  if (name.length <= nameLengthMax) return name;
  return `${Array.from(name.slice(0, nameLengthMax).toWellFormed()).join("")}…`;
}

/** An undecodable row must not fail the command that replaces it. */
function decoded<T>(row: Encoded<T> | undefined): T | null | undefined {
  return row && (unlessThrown(DecodeError, () => row.decode()) ?? null);
}

/** A row has its links as of its last write. Their targets may have been renamed or deleted since. */
function withCurrentLinks<T extends object>(scope: Scope, row: T): T {
  const { Policies, Roles }: Partial<AclToken> = row;
  return {
    ...row,
    ...(Policies && { Policies: withLinkNames(scope, aclPolicies, Policies) }),
    ...(Roles && { Roles: withLinkNames(scope, aclRoles, Roles) }),
  };
}

function recorder<T extends RaftIndexes>(description: Description<T>): AclRecorder<T> {
  return (scope, { index, before: stored, after: written, rules }) => {
    const { stamp: Stamp } = scope;
    if (Stamp === null) return;
    const [old, after] = [decoded(stored), decoded(written)];
    if (old === null || after === null) return;
    const before = old && withCurrentLinks(scope, old);
    append(scope, entryOf(scope, description, { index, before, after, rules, Stamp }));
  };
}

function append(scope: Scope, entry: AclChange | undefined): void {
  if (entry === undefined) return;
  (entry.Kind === "token" ? tokenChanges : aclObjectChanges).write(scope).append(entry);
  // Streams follow the change log. One row for the command suffices.
  scope.logChange({ table: "activity", key: "", before: undefined, after: { Kind: "acl" } });
}

/** Returns `undefined` if nothing has changed. */
function entryOf<T extends RaftIndexes>(
  scope: Scope,
  { subjectOf, grantsOf }: Description<T>,
  change: Change<T> & Pick<AclRowChange<T>, "rules"> & Pick<AclChange, "Stamp">,
): AclChange | undefined {
  const { index: Index, before, after, rules, Stamp } = change;
  const row = after ?? before;
  const Fields = before && after ? changedAclFields(before, after) : null;
  if (row === undefined || Fields?.length === 0) return undefined;

  const Operation = operationOf(Stamp, change);
  const { Kind, ID, Name, IsLabel = false, AuthMethod = "" } = subjectOf(row, Operation);
  const old = before ? grantsOf(before, scope) : [];
  const current = after ? grantsOf(after, scope) : [];
  if (before && Fields?.includes("Name")) {
    old.push(grants.grant("name", subjectOf(before, Operation).Name));
    current.push(grants.grant("name", Name));
  }

  const hasRules = Kind === "policy" && Fields?.includes("Rules") !== false;
  const changes = diffGrants(old, current);
  const { Added, Removed, Kept, IsCut } = hasRules ? withRules(changes, rules, before) : cutGrants(changes);
  return {
    Index,
    Stamp: { Time: Stamp.Time, AccessorID: Stamp.AccessorID, Cause: Stamp.Cause },
    Kind,
    Operation,
    ID,
    Name: shortened(Name),
    IsLabel,
    AuthMethod,
    AuthorMethod: authorMethodOf(scope, Stamp),
    CreateIndex: row.CreateIndex,
    Fields,
    Added,
    Removed,
    Kept,
    IsCut,
  };
}

function authorMethodOf(scope: Scope, { AccessorID }: ChangeStamp): string {
  if (AccessorID === "") return "";
  const key = AccessorID.toLowerCase();
  const author = aclTokens.table.get(scope.cluster, key) ?? aclTokens.table.get(scope, key);
  return unlessThrown(DecodeError, () => author?.get("AuthMethod")) ?? "";
}

function operationOf({ Cause }: ChangeStamp, { before, after }: Change<unknown>): string {
  if (before === undefined) return Cause === "login" ? "login" : "create";
  return after === undefined ? "delete" : "update";
}

/** Compares links by their IDs, and takes an empty list for an absent one. */
function changedAclFields<T extends object>(before: T, after: T): string[] {
  const comparable = (row: T, name: string): unknown => {
    const value = row[name as keyof T] ?? [];
    return name === "Policies" || name === "Roles" ? (value as readonly Grant[]).map(({ ID }) => ID) : value;
  };
  return changedFields(before, after).filter(
    (name) => name !== "HasBlocks" && !isSameValue(comparable(before, name), comparable(after, name)),
  );
}

/** If another write came between, the leader has compared the wrong rules, and only the new ones are known. */
function withRules(
  { Added, Removed, Kept }: GrantChanges,
  rules: AclRuleChanges | undefined,
  before: RaftIndexes | undefined,
): ReturnType<typeof cutGrants> {
  const isCurrent = rules?.ModifyIndex === (before?.ModifyIndex ?? 0);
  const kept = rules?.Kept ?? [];
  const all = cutGrants({
    Added: Added.concat(rules?.Added ?? [], isCurrent ? [] : kept),
    Removed: Removed.concat(isCurrent ? (rules.Removed ?? []) : []),
    Kept: Kept.concat(isCurrent ? kept : []),
  });
  return { ...all, IsCut: all.IsCut || !isCurrent || rules.IsCut };
}

/** Only its last entry labels an unnamed token. The description of a login's token holds the caller's `Meta`. */
function subjectOfToken(token: AclToken, operation: string): Subject {
  const { AccessorID: ID, Name, AuthMethod } = token;
  if (Name !== "" || operation === "create" || operation === "update") {
    return { Kind: "token", ID, Name, AuthMethod };
  }
  const label =
    AuthMethod === ""
      ? labelOfToken(token)
      : labelOfToken({ ...token, Description: "" }) || `${AuthMethod} login`;
  return { Kind: "token", ID, Name: label, IsLabel: true, AuthMethod };
}

const recordAnyToken = recorder({ subjectOf: subjectOfToken, grantsOf: grants.grantsOfToken });

/** A login has one entry, at its creation. Its logout has no stamp. */
export const recordToken: AclRecorder<AclToken> = (scope, change) => {
  const isEndOfLogin = scope.stamp?.Cause === "expired" && change.before?.get("AuthMethod") !== "";
  if (!isEndOfLogin) recordAnyToken(scope, change);
};

export const recordPolicy = recorder<AclPolicy>({
  subjectOf: ({ ID, Name }) => ({ Kind: "policy", ID, Name }),
  grantsOf: grants.grantsOfPolicy,
});
export const recordRole = recorder<AclRole>({
  subjectOf: ({ ID, Name }) => ({ Kind: "role", ID, Name }),
  grantsOf: grants.grantsOfRole,
});
export const recordBindingRule = recorder<AclBindingRule>({
  subjectOf: ({ ID, AuthMethod }) => ({ Kind: "binding-rule", ID, Name: AuthMethod }),
  grantsOf: grants.grantsOfBindingRule,
});
export const recordAuthMethod = recorder<AclAuthMethod>({
  subjectOf: ({ Name }) => ({ Kind: "auth-method", ID: Name, Name }),
  grantsOf: grants.grantsOfAuthMethod,
});

const namespaceDescription: Description<Namespace> = {
  subjectOf: ({ Name }) => ({ Kind: "namespace", ID: Name, Name }),
  grantsOf: grants.grantsOfDefaults,
};

/** Records the write of a namespace in that namespace's log, if it changes the default policies or roles. */
export function recordDefaults(scope: Scope, change: Change<Namespace>): void {
  const { stamp: Stamp } = scope;
  const entry = Stamp === null ? undefined : entryOf(scope, namespaceDescription, { ...change, Stamp });
  if (entry?.Added?.length || entry?.Removed?.length) append(scope, { ...entry, Fields: null });
}
