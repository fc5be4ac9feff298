/** Warns of binding rules that look mistaken. Servers accept them, since a mapping or role may follow later. */
import { claimsOfSelector, mappedClaimsOf } from "../../../acl/login/binding-schema.ts";
import { readAuthMethod, readTokens } from "../../../client/config-sync/cluster.ts";
import {
  isPolicyOrRole,
  keyOf,
  methodOf,
  ruleKind,
  type SyncObject,
} from "../../../client/config-sync/objects.ts";
import { isChange, type PlanStep } from "../../../client/config-sync/plan.ts";
import { textAt } from "../../../lib/text/json-path.ts";
import type { Plan, SyncRun } from "./plan.ts";

function unmappedClaims({ body }: SyncObject, mapped: ReadonlySet<string> | undefined): readonly string[] {
  const selector = textAt(body, "Selector");
  if (selector === "" || mapped === undefined) return [];
  return [...claimsOfSelector(selector).difference(mapped)].map(
    (claim) =>
      `the auth method maps no claim to ${claim}, so a test such as != holds for every login, and == for none`,
  );
}

function absentTarget({ body }: SyncObject, { state }: Plan, { kinds, source }: SyncRun): readonly string[] {
  const [type, name] = [textAt(body, "BindType"), textAt(body, "BindName")];
  const kind = `acl-${type}`;
  if (!isPolicyOrRole(kind) || !kinds.some(isPolicyOrRole) || name.includes("${")) return [];
  const isKnown = [state.objects, source.files, source.unselected].some((known) =>
    known.has(keyOf({ kind, name })),
  );
  return isKnown ? [] : [`the ${type} "${name}" is neither in the cluster nor in a file`];
}

async function earlierLogins(
  steps: readonly PlanStep[],
  { client, namespace }: SyncRun,
): Promise<readonly string[]> {
  // The deletion of a copy revokes nothing.
  const narrowed = new Set(
    steps.flatMap(({ action, live }) =>
      action === "delete" && live && live.copyOf === undefined ? methodOf(live) : [],
    ),
  );
  const logins = Map.groupBy(narrowed.size > 0 ? await readTokens(client) : [], ({ AuthMethod }) =>
    AuthMethod.toLowerCase(),
  );
  return [...narrowed].flatMap((method) => {
    const count = logins.get(method)?.length;
    const request = `GET /v1/acl/tokens?authmethod=${method}${namespace && `&ns=${namespace}`}`;
    return count === undefined
      ? []
      : `earlier logins with ${method} keep their access until their tokens expire or are deleted. Tokens: ${count}. To list them: ${request}`;
  });
}

/** Takes a validated plan. Returns unescaped lines. Rejects with a `ProconsulError`. */
export async function ruleWarnings(plan: Plan, run: SyncRun): Promise<readonly string[]> {
  const steps = plan.steps.filter((step) => step.kind === ruleKind && isChange(step));
  const warnings = new Set<string>();
  for (const [name, rules] of Map.groupBy(
    steps.flatMap(({ wanted }) => wanted ?? []),
    methodOf,
  )) {
    const method = await readAuthMethod(run.client, name);
    const mapped = method && mappedClaimsOf(method);
    for (const rule of rules) {
      for (const problem of [...unmappedClaims(rule, mapped), ...absentTarget(rule, plan, run)]) {
        warnings.add(`${run.source.files.get(keyOf(rule))?.path}: ${problem}`);
      }
    }
  }
  return [...warnings, ...(await earlierLogins(steps, run))];
}
