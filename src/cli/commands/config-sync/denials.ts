/** Finds the denials that a step removes, since each can open access without a new grant. */
import { renderRule } from "../../../acl/rules/render.ts";
import type { Rule } from "../../../acl/rules/rule-set.ts";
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
import type { PlanStep } from "../../../client/config-sync/plan.ts";
import { leavesOf } from "../../../client/snapshot/fields.ts";
import { at, listAt, textAt } from "../../../lib/text/json-path.ts";
import { storedRules } from "./access.ts";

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

function removedFromPolicy(live: SyncObject, wanted: SyncObject | undefined): readonly string[] {
  const [before = [], after = []] = [live, wanted].map((one) => listAt(one?.fields, "Datacenters"));
  const isNarrowed =
    after.length > 0 && (before.length === 0 || before.some((name) => !after.includes(name)));
  const kept = new Set(policyDenials(wanted));
  return policyDenials(live).flatMap((rule) => {
    if (!kept.has(rule)) return [rule];
    return isNarrowed ? [`${rule}, outside ${after.join(", ")}`] : [];
  });
}

function removedFromRole(
  live: SyncObject,
  wanted: SyncObject | undefined,
  state: ClusterState,
): readonly string[] {
  const kept = new Set(wanted && policyNamesOf(wanted).map((name) => name.toLowerCase()));
  return policyNamesOf(live)
    .filter((name) => !kept.has(name.toLowerCase()))
    .flatMap((name) =>
      policyDenials(state.objects.get(keyOf({ kind: policyKind, name }))).map(
        (rule) => `${rule} of the policy ${name}`,
      ),
    );
}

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
  state: ClusterState,
): readonly string[] {
  if (live === undefined || (action !== "delete" && paths.length === 0)) return [];
  if (kind === policyKind) return removedFromPolicy(live, wanted);
  if (kind === roleKind) return removedFromRole(live, wanted, state);
  return kind === intentionsKind ? removedFromIntentions(live, wanted) : [];
}
