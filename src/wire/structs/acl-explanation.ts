/** Responses of `/v1/acl/explain`: the decision, its reason, and the missing rules. A Proconsul extension. */
import type { Infer } from "../schema/codec.ts";
import { list, ptr } from "../schema/collections.ts";
import { bool, str } from "../schema/scalars.ts";
import { field, struct } from "../schema/struct.ts";

/** A rule in policy syntax, and its policy. Rules of service and node identities have no policy ID. */
export const AclNamedRule = struct("ACLNamedRule", { Rule: str, PolicyID: str, PolicyName: str });
export type AclNamedRule = Infer<typeof AclNamedRule>;

/** The decision for one permission. */
export const AclVerdict = struct("ACLVerdict", {
  /** `key:write` */
  Right: str,
  Name: str,
  /** `one`: exactly this name; `all`: every name with this prefix; `any`: at least one such name. */
  Names: str,
  /** `yes`, `no`, or `partly`: allowed for only some names, so lists are filtered. */
  Allowed: str,
  /** Absent if no rule matches and the default policy decides. */
  DecidedBy: field(ptr(AclNamedRule), { omitEmptyJson: true }),
  /** Minimal rules that would allow it; empty if already allowed. */
  MissingRules: str,
  /** True if no policy of the token's namespace may have those rules. */
  BeyondNamespace: field(bool, { omitEmptyJson: true }),
  /** `deny` rules for exactly this name. They take precedence and must be removed first. */
  InTheWay: field(list(AclNamedRule), { omitEmptyJson: true }),
});
export type AclVerdict = Infer<typeof AclVerdict>;

export const AclExplanation = struct("ACLExplanation", {
  AccessorID: str,
  /** As given: `key:write foo` or `PUT /v1/kv/foo`. */
  Asked: str,
  /** `yes`, `no` or `partly`. */
  Allowed: str,
  /** Applies if no rule matches, except to the `acl` resource. */
  DefaultPolicy: str,
  /** One per required permission; empty if none is required. */
  Rights: list(AclVerdict),
});
export type AclExplanation = Infer<typeof AclExplanation>;
