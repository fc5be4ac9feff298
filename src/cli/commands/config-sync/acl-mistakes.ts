/** Finds ACL objects that servers accept, but that grant more or less than their author can have meant. */
import { claimsOfSelector, mappedClaimsOf } from "../../../acl/login/binding-schema.ts";
import { storedRules } from "../../../acl/transition/rows.ts";
import { readAuthMethod, readTokens } from "../../../client/config-sync/cluster.ts";
import {
  isPolicyOrRole,
  keyOf,
  methodOf,
  ruleKind,
  type SyncObject,
} from "../../../client/config-sync/objects.ts";
import { isChange, type PlanStep } from "../../../client/config-sync/plan.ts";
import { ProconsulError, unlessThrown } from "../../../lib/errors.ts";
import { listAt, textAt } from "../../../lib/text/json-path.ts";
import type { Plan, SyncRun } from "./plan.ts";
import { checkEach } from "./source.ts";

interface Mistake {
  /** The object of a file. */
  readonly object: SyncObject;
  readonly problem: string;
  /** Set if it admits logins that the file is meant to keep out. Others only warn. */
  readonly isFatal?: boolean;
}

function unmappedClaims(object: SyncObject, mapped: ReadonlySet<string> | undefined): readonly Mistake[] {
  // An unchanged rule is not validated, and another program may have stored it.
  return (unlessThrown(ProconsulError, () => claimsOfSelector(textAt(object.body, "Selector"))) ?? [])
    .filter(({ claim }) => mapped?.has(claim) === false)
    .map(({ claim, isNegated }) => ({
      object,
      problem: `the auth method maps no claim to ${claim}, so its test has the same result for every login`,
      isFatal: isNegated,
    }));
}

function targetOf(rule: SyncObject): string {
  const paths = [["BindType"], ["BindName"], ["BindVars", "Name"]];
  return [methodOf(rule), ...paths.map((path) => textAt(rule.body, ...path).toLowerCase())].join("\0");
}

/** A rule is identified by its content, so a file that narrows an unmarked rule creates a second one beside it. */
function unmarkedRules({ steps, state }: Plan, { owner }: SyncRun): readonly Mistake[] {
  const owned = [...state.objects.values()].filter((live) => live.kind === ruleKind && live.owner === owner);
  const synced = new Set(owned.map(methodOf));
  const rules = steps.filter(({ kind }) => kind === ruleKind);
  const unmarked = Map.groupBy(
    rules.flatMap(({ action, live }) => (action === "extra" && live ? live : [])),
    targetOf,
  );
  return rules.flatMap(({ action, wanted }) => {
    if (wanted === undefined) return [];
    return (unmarked.get(targetOf(wanted)) ?? []).map(({ id, name }) => ({
      object: wanted,
      problem: `the binding rule ${id} (${name}) has no owner and no file, and keeps binding the same name. Delete it with "acl binding-rule delete". To keep it, add it to the file, or end its description with another owner's "[managed-by: NAME]"`,
      isFatal: action === "create" && !synced.has(methodOf(wanted)),
    }));
  });
}

/** Finds the parts of a policy or role that have no effect. */
function voidGrants({ body }: SyncObject, { topology }: SyncRun): readonly string[] {
  const scoped = [body, ...listAt(body, "ServiceIdentities"), ...listAt(body, "TemplatedPolicies")];
  const named = [
    ...scoped.flatMap((one) => listAt(one, "Datacenters").map(String)),
    ...listAt(body, "NodeIdentities").map((one) => textAt(one, "Datacenter")),
  ];
  const unknown = named.filter((name) => !topology.datacenters.includes(name));
  // Servers ignore unknown blocks, such as Terraform's.
  const text = textAt(body, "Rules");
  const { rules = [], blocks = [] } = storedRules(text) ?? {};
  const isVoid = text.trim() !== "" && rules.length + blocks.length === 0;
  return [
    ...unknown.map((name) => `it is limited to the datacenter "${name}", which the cluster does not have`),
    ...(isVoid ? ["the file has no ACL rule, so the policy grants nothing"] : []),
  ];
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

/**
 * Takes a validated plan, and returns unescaped warnings. Rejects with `CommandFailure` for a fatal mistake, or with
 * another `ProconsulError`.
 */
export async function checkAclMistakes(plan: Plan, run: SyncRun): Promise<readonly string[]> {
  const changes = plan.steps.filter(isChange);
  const written = changes.flatMap(({ wanted }) => wanted ?? []);
  const mistakes = written
    .filter(({ kind }) => isPolicyOrRole(kind))
    .flatMap((object) => voidGrants(object, run).map((problem): Mistake => ({ object, problem })));
  const isWritten = new Set(written);
  const filedRules = plan.steps.flatMap(({ kind, wanted }) => (kind === ruleKind ? (wanted ?? []) : []));
  for (const [name, rules] of Map.groupBy(filedRules, methodOf)) {
    const method = await readAuthMethod(run.client, name);
    const mapped = method && mappedClaimsOf(method);
    for (const object of rules) {
      const unmapped = unmappedClaims(object, mapped);
      if (isWritten.has(object)) {
        mistakes.push(
          ...unmapped,
          ...absentTarget(object, plan, run).map((problem) => ({ object, problem })),
        );
      } else {
        // Failing would not revoke the stored rule, and would hold up all other changes.
        mistakes.push(...unmapped.map(({ problem }) => ({ object, problem })));
      }
    }
  }

  const warnings = new Set<string>();
  checkEach([...mistakes, ...unmarkedRules(plan, run)], ({ object, problem, isFatal }) => {
    const file = run.source.files.get(keyOf(object));
    if (isFatal === true) file?.verify(() => problem);
    warnings.add(`${file?.path}: ${problem}`);
  });
  return [
    ...warnings,
    ...(await earlierLogins(
      changes.filter(({ kind }) => kind === ruleKind),
      run,
    )),
  ];
}
