/** Finds the denials that a step removes, since each can open access without a new grant. */
import { renderRule } from "../../../acl/rules/render.ts";
import type { Rule } from "../../../acl/rules/rule-set.ts";
import { storedRules } from "../../../acl/transition/rows.ts";
import type { ClusterState } from "../../../client/config-sync/cluster.ts";
import {
  intentionsKind,
  keyOf,
  policyKind,
  policyNamesOf,
  roleKind,
  sourcesOf,
  type SyncObject,
} from "../../../client/config-sync/objects.ts";
import { isChange, type PlanStep } from "../../../client/config-sync/plan.ts";
import { leavesOf } from "../../../client/snapshot/fields.ts";
import { at, listAt, textAt } from "../../../lib/text/json-path.ts";

function denyingRules(rules: readonly Rule[]): readonly string[] {
  return rules.flatMap(({ intentions, ...rule }) => [
    ...(rule.level === "deny" ? [renderRule(rule)] : []),
    ...(intentions === "deny"
      ? [renderRule({ ...rule, level: "deny" }).replace(/policy(?= = "deny" \}$)/u, "intentions")]
      : []),
  ]);
}

function policyDenials(policy: SyncObject | undefined): readonly string[] {
  const { rules = [], blocks = [] } = storedRules(textAt(policy?.fields, "Rules")) ?? {};
  const nested = blocks.flatMap(({ name, isPrefix, level, rules: inner }) =>
    [...(level === "deny" ? ['policy = "deny"'] : []), ...denyingRules(inner)].map(
      (rule) => `namespace${isPrefix ? "_prefix" : ""} ${JSON.stringify(name)} { ${rule} }`,
    ),
  );
  return [...new Set([...denyingRules(rules), ...nested])];
}

const datacentersOf = (policy: SyncObject | undefined): readonly unknown[] =>
  listAt(policy?.fields, "Datacenters");

/** An empty list stands for all datacenters. */
function isNarrower(after: readonly unknown[], before: readonly unknown[]): boolean {
  return after.length > 0 && (before.length === 0 || before.some((name) => !after.includes(name)));
}

function removedFromPolicy(live: SyncObject, wanted: SyncObject): readonly string[] {
  const after = datacentersOf(wanted);
  const isNarrowed = isNarrower(after, datacentersOf(live));
  const kept = new Set(policyDenials(wanted));
  return policyDenials(live).flatMap((rule) => {
    if (!kept.has(rule)) return [rule];
    return isNarrowed ? [`${rule}, outside ${after.join(", ")}`] : [];
  });
}

/** Looks up the denials of roles, before and after a plan. */
export class RoleDenials {
  readonly #before: ClusterState["objects"];
  /** The objects that the plan writes or deletes, by `keyOf`. */
  readonly #changed: ReadonlyMap<string, SyncObject | undefined>;
  readonly #ofPolicy = new Map<SyncObject | undefined, readonly string[]>();
  /** By `keyOf` of the role: its denials after the plan, each with the datacenters of the policies that have it. */
  readonly #kept = new Map<string, ReadonlyMap<string, readonly (readonly unknown[])[]>>();
  #users: ReadonlyMap<string, readonly (readonly [string, SyncObject])[]> | undefined;

  constructor({ objects }: ClusterState, steps: readonly PlanStep[]) {
    this.#before = objects;
    this.#changed = new Map(steps.filter(isChange).map((step) => [keyOf(step), step.wanted]));
  }

  /** Returns the denials of the policies that a role drops, except those that its other policies have. */
  ofRole(live: SyncObject, wanted: SyncObject | undefined): readonly string[] {
    const linked = new Set(wanted && policyKeysOf(wanted));
    return policyKeysOf(live)
      .flatMap((key) => (linked.has(key) ? [] : (this.#before.get(key) ?? [])))
      .flatMap((policy) =>
        this.#denialsOf(policy)
          .filter((rule) => !this.#keeps(live, policy, rule))
          .map((rule) => `${rule} of the policy ${policy.name}`),
      );
  }

  /** Omits the denials that all roles of the policy keep, as after a renaming. No token holds a pruned policy. */
  ofDeletedPolicy(policy: SyncObject): readonly string[] {
    this.#users ??= Map.groupBy(
      this.#before
        .values()
        .flatMap((role) =>
          (role.kind === roleKind ? policyKeysOf(role) : []).map((key) => [key, role] as const),
        ),
      ([key]) => key,
    );
    const roles = this.#users.get(keyOf(policy)) ?? [];
    return this.#denialsOf(policy).filter(
      (rule) => roles.length === 0 || roles.some(([, role]) => !this.#keeps(role, policy, rule)),
    );
  }

  #after(key: string): SyncObject | undefined {
    return this.#changed.has(key) ? this.#changed.get(key) : this.#before.get(key);
  }

  #denialsOf(policy: SyncObject | undefined): readonly string[] {
    return this.#ofPolicy.getOrInsertComputed(policy, policyDenials);
  }

  #keeps(role: SyncObject, source: SyncObject, rule: string): boolean {
    const kept = this.#kept.getOrInsertComputed(keyOf(role), (key) => {
      const scopes = new Map<string, (readonly unknown[])[]>();
      const after = this.#after(key);
      for (const policy of (after ? policyKeysOf(after) : []).map((one) => this.#after(one))) {
        for (const denial of this.#denialsOf(policy)) {
          scopes.getOrInsertComputed(denial, () => []).push(datacentersOf(policy));
        }
      }
      return scopes;
    });
    return kept.get(rule)?.some((scope) => !isNarrower(scope, datacentersOf(source))) === true;
  }
}

const policyKeysOf = (role: SyncObject): readonly string[] =>
  policyNamesOf(role).map((name) => keyOf({ kind: policyKind, name }));

const denies = (one: unknown): boolean => textAt(one, "Action") === "deny";
const allows = (one: unknown): boolean => textAt(one, "Action") === "allow";
const identify = (permission: unknown): string => JSON.stringify([...leavesOf(permission)].sort(byPath));
const byPath = ([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number => (a < b ? -1 : 1);

/** Returns the places of the denials that are gone, or that an allowance has overtaken: the first match decides. */
function removedPermissions(before: readonly unknown[], after: readonly unknown[]): readonly number[] {
  const identities = before.map(identify);
  const places = new Map(identities.map((identity, place) => [identity, place] as const).reverse());
  const kept = new Set<string>();
  let lastAllowed = -1;
  for (const permission of after) {
    const identity = identify(permission);
    const place = places.get(identity) ?? -1;
    if (!denies(permission)) lastAllowed = Math.max(lastAllowed, place);
    else if (place > lastAllowed) kept.add(identity);
  }
  return identities.flatMap((identity, place) =>
    denies(before[place]) && !kept.has(identity) ? [place] : [],
  );
}

/** A JWT requirement denies the requests without such a token. Any change of it may admit more. */
function hasLostJwt(before: unknown, after: unknown): boolean {
  const required = at(before, "JWT");
  return listAt(required, "Providers").length > 0 && identify(required) !== identify(at(after, "JWT"));
}

/** Names a permission only by its place, since its conditions may hold a secret. */
function removedFromIntentions(live: SyncObject, wanted: SyncObject | undefined): readonly string[] {
  const after = new Map(wanted && sourcesOf(wanted));
  const admitsAll = [...after].some(([label, one]) => /["/]\*"$/u.test(label) && allows(one));
  const ofSources = sourcesOf(live).flatMap(([label, source]) => {
    const successor = after.get(label);
    if (denies(successor)) return [];
    if (denies(source)) return [`from ${label}`];

    const [before, kept] = [listAt(source, "Permissions"), listAt(successor, "Permissions")];
    const isOpened = before.length > 0 && (successor === undefined ? admitsAll : allows(successor));
    const losesJwt = (one: unknown): boolean =>
      kept.length > 0 && kept.every((other) => hasLostJwt(one, other));
    return [
      ...removedPermissions(before, kept).map((place) => `from ${label}, Permissions[${place}]`),
      ...before.flatMap((one, place) => (losesJwt(one) ? `from ${label}, Permissions[${place}].JWT` : [])),
      ...(isOpened ? [`from ${label}, the requests that no permission matches`] : []),
    ];
  });
  return hasLostJwt(live.fields, wanted?.fields) ? ["requests without a JWT", ...ofSources] : ofSources;
}

export function removedDenials(
  { action, kind, live, wanted, paths }: PlanStep,
  roles: RoleDenials,
): readonly string[] {
  if (live === undefined || (action !== "delete" && paths.length === 0)) return [];
  if (kind === policyKind) return wanted ? removedFromPolicy(live, wanted) : roles.ofDeletedPolicy(live);
  if (kind === roleKind) return roles.ofRole(live, wanted);
  return kind === intentionsKind ? removedFromIntentions(live, wanted) : [];
}
