/** Checks the files of a plan against the cluster. */
import { checkBindingRule } from "../../../acl/login/bind.ts";
import { bindingSchemaOf } from "../../../acl/login/binding-schema.ts";
import type { BindingSchema } from "../../../acl/login/identity.ts";
import { checkSelectorSize } from "../../../acl/login/selector-size.ts";
import { checkGrantsFit } from "../../../acl/rules-limit.ts";
import {
  emptyPolicy,
  readAuthMethod,
  type AclPolicy,
  type ClusterState,
} from "../../../client/config-sync/cluster.ts";
import {
  isAclKind,
  keyOf,
  methodOf,
  parseRole,
  parseRule,
  policyKind,
  policyNamesOf,
  roleKind,
  ruleKind,
  type SyncObject,
} from "../../../client/config-sync/objects.ts";
import { isChange, ownershipProblem, type PlanStep } from "../../../client/config-sync/plan.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { textAt } from "../../../lib/text/json-path.ts";
import { wildcardProblems } from "../intention/wildcards.ts";
import { BadFileError, type ObjectFile } from "./files.ts";
import { catchAllName, folderOf } from "./layout.ts";
import { changeOf } from "./mesh-rehearsal.ts";
import type { Plan, SyncRun } from "./plan.ts";
import { serverProblem } from "./server-problem.ts";
import { checkEach } from "./source.ts";

/** Throws `BadFileError` unless the run may write the object that the cluster has. */
function checkOwner({ kind, name, live }: PlanStep, file: ObjectFile, { source, owner }: SyncRun): void {
  if (live === undefined) return;
  const lasting = ownershipProblem(live, live.owner);
  const conflict = source.isTaken(file) ? lasting : ownershipProblem(live, owner);
  if (conflict === undefined) return;
  const remedy =
    lasting === undefined ? `. To take it over, add -take=/${file.path.replaceAll(/[*?[\\]/gu, "\\$&")}` : "";
  throw new BadFileError(
    file.path,
    1,
    `cannot write the cluster's ${kind} ${name || catchAllName}: ${conflict}${remedy}`,
  );
}

/** By the folded name of each auth method that exists. The schema of an unknown type is `undefined`. */
type Schemas = ReadonlyMap<string, BindingSchema | undefined>;

async function readSchemas(steps: readonly PlanStep[], client: HttpClient): Promise<Schemas> {
  const written = steps.flatMap((step) =>
    step.kind === ruleKind && isChange(step) ? (step.wanted ?? []) : [],
  );
  const schemas = new Map<string, BindingSchema | undefined>();
  for (const name of new Set(written.map(methodOf))) {
    const method = await readAuthMethod(client, name);
    if (method !== undefined) schemas.set(name, bindingSchemaOf(method));
  }
  return schemas;
}

function ruleProblem(
  object: SyncObject,
  isNew: boolean,
  { schemas, namespace }: { readonly schemas: Schemas; readonly namespace: string },
): string | undefined {
  const rule = parseRule(object.body, namespace);
  if (!schemas.has(methodOf(object))) {
    return `the cluster has no auth method "${rule.AuthMethod}". Create it first, or add -exclude=${folderOf(ruleKind)}/`;
  }
  if (isNew) checkSelectorSize(rule, undefined);
  const schema = schemas.get(methodOf(object));
  if (schema !== undefined) checkBindingRule(rule, schema);
  return rule.BindType === "node" && namespace !== ""
    ? "node identities exist only in the default namespace"
    : undefined;
}

/** Checks a role with the policies as the run leaves them. May also throw the servers' error. */
function grantsProblem(
  role: SyncObject,
  state: ClusterState,
  { source, namespace }: SyncRun,
): string | undefined {
  const find = (name: string): SyncObject | undefined => {
    const key = keyOf({ kind: policyKind, name });
    return source.files.get(key)?.object ?? state.objects.get(key);
  };
  const names = policyNamesOf(role);
  const missing = names.find((name) => find(name) === undefined);
  if (missing !== undefined) return `Policies: "${missing}" is neither in the cluster nor in a synced file`;

  const holder = { ...parseRole(role.body, namespace), Policies: names.map((Name) => ({ ID: Name, Name })) };
  const policy = (name: string): AclPolicy => {
    const body = find(name)?.body;
    return { ...emptyPolicy, Rules: textAt(body, "Rules"), Description: textAt(body, "Description") };
  };
  checkGrantsFit(namespace, holder, { policy, role: () => undefined });
  return undefined;
}

async function checkWildcards(
  steps: readonly PlanStep[],
  { client, source }: SyncRun,
  warn: (line: string) => void,
): Promise<void> {
  const changes = steps.filter(isChange).flatMap((step) => changeOf(step) ?? []);
  const stepOf = new Map(steps.map((step) => [step.wanted?.entry, step]));
  checkEach(await wildcardProblems(client, changes), ({ change, text, isFatal }) => {
    const step = stepOf.get(change.entry);
    const file = step && source.files.get(keyOf(step));
    // Marking a stored entry opens nothing.
    if (isFatal && (step?.live === undefined || step.paths.length > 0)) file?.verify(() => text);
    warn(escapeInline(`Warning: ${file?.path}: ${text}`));
  });
}

/** Rejects with `CommandFailure`, or another `ProconsulError`. */
export async function validatePlan(
  { state, steps, servers }: Plan,
  run: SyncRun,
  warn: (line: string) => void,
): Promise<void> {
  const { source, namespace } = run;
  const isConsul = servers === "consul";
  const schemas = await readSchemas(steps, run.client);
  checkEach(steps, (step) => {
    const file = step.wanted && source.files.get(keyOf(step));
    if (file === undefined) return;
    checkOwner(step, file, run);

    // Stored rules stay valid, even if a server would refuse them as new ones.
    const keepsRules = step.kind === policyKind && step.live !== undefined && !step.paths.includes("Rules");
    if (!isChange(step) || keepsRules) return;
    file.verify((object) => serverProblem(object, step.live, servers));
    const tolerated =
      isConsul && !isAclKind(step.kind) ? serverProblem(file.object, step.live, "proconsul") : undefined;
    if (tolerated !== undefined) {
      warn(escapeInline(`Warning: ${file.path}: Proconsul servers would refuse it: ${tolerated}`));
    }
    if (step.kind === ruleKind) {
      file.verify((rule) => ruleProblem(rule, step.live === undefined, { schemas, namespace }));
    }
    if (step.kind === roleKind) file.verify((role) => grantsProblem(role, state, run));
  });
  await checkWildcards(steps, run, warn);
}
