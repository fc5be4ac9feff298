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
import { changedPaths } from "../../../client/snapshot/fields.ts";
import { listAt, textAt } from "../../../lib/text/json-path.ts";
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

/** Names a permission only by its place, since its conditions may hold a secret. */
function removedFromIntentions(live: SyncObject, wanted: SyncObject | undefined): readonly string[] {
  const after = new Map(wanted && sourcesOf(wanted));
  const denies = (one: unknown): boolean => textAt(one, "Action") === "deny";
  return sourcesOf(live).flatMap(([label, source]) => {
    if (denies(after.get(label))) return [];
    if (denies(source)) return [`from ${label}`];
    const kept = listAt(after.get(label), "Permissions");
    return listAt(source, "Permissions").flatMap((permission, place) =>
      denies(permission) && kept.every((other) => changedPaths(permission, other).length > 0)
        ? [`from ${label}, Permissions[${place}]`]
        : [],
    );
  });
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
