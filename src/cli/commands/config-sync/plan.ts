/** Makes, validates and renders the plan of `config sync`. */
import { policyHash } from "../../../acl/hashes.ts";
import { checkBindingRule } from "../../../acl/login/bind.ts";
import { bindingSchemaOf } from "../../../acl/login/binding-schema.ts";
import type { BindingSchema } from "../../../acl/login/identity.ts";
import { checkSelectorSize } from "../../../acl/login/selector-size.ts";
import { checkGrantsFit } from "../../../acl/rules-limit.ts";
import { readServerProgram, type ServerProgram } from "../../../client/config-sync/background.ts";
import {
  emptyPolicy,
  readAuthMethod,
  readCluster,
  type AclPolicy,
  type ClusterState,
  type Topology,
} from "../../../client/config-sync/cluster.ts";
import {
  isAclKind,
  keyOf,
  methodOf,
  parseRole,
  parseRule,
  policyKind,
  policyNamesOf,
  queryKind,
  roleKind,
  ruleKind,
  type SyncObject,
} from "../../../client/config-sync/objects.ts";
import { isChange, ownershipProblem, planSteps, type PlanStep } from "../../../client/config-sync/plan.ts";
import { protectReferenced } from "../../../client/config-sync/prune.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { changedPaths } from "../../../client/snapshot/fields.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { textAt } from "../../../lib/text/json-path.ts";
import { excessProblem, unusableProblem } from "../../../mesh/config/validate.ts";
import type { Progress } from "../../output/progress.ts";
import { linesOf } from "../sites/diff-text.ts";
import { removedDenials, RoleDenials } from "./denials.ts";
import { BadFileError, type ObjectFile } from "./files.ts";
import { catchAllName, folderOf } from "./layout.ts";
import { checkEach, type Source } from "./source.ts";

export interface SyncRun {
  readonly client: HttpClient;
  readonly namespace: string;
  readonly topology: Topology;
  readonly source: Source;
  /** The selected kinds that this cluster has. */
  readonly kinds: readonly string[];
  readonly owner: string;
  readonly prune: boolean;
}

export interface Plan {
  readonly state: ClusterState;
  readonly steps: readonly PlanStep[];
  /** Read only if the plan changes an entry or a query, and otherwise "proconsul". */
  readonly servers: ServerProgram;
}

/** Rejects with a `ProconsulError`. */
export async function readPlan(run: SyncRun, progress: Progress): Promise<Plan> {
  const { source, kinds } = run;
  const knownRules = (listed: AclPolicy, hash: string): string | undefined => {
    const Rules = textAt(
      source.files.get(keyOf({ kind: policyKind, name: listed.Name }))?.object.body,
      "Rules",
    );
    const isProved = [false, true].some(
      (HasBlocks) => policyHash({ ...listed, Rules, HasBlocks }).toBase64() === hash,
    );
    return isProved ? Rules : undefined;
  };
  const state = await readCluster(run.client, { ...run, knownRules, onRead: (count) => progress.add(count) });

  const wanted = [...source.files.values()]
    .map(({ object }) => object)
    .filter(({ kind }) => kinds.includes(kind));
  // Queries have no owner, and rules often come from elsewhere, so they are extra only beside their folder.
  const steps = planSteps(state, {
    ...run,
    wanted,
    methods: source.methods,
    isExcluded: source.isExcluded,
  }).filter(
    ({ action, kind }) =>
      action !== "extra" || ![queryKind, ruleKind].includes(kind) || source.knownNames.has(folderOf(kind)),
  );
  const safe = await protectReferenced(steps, { ...run, state, unselected: source.unselected });
  const mayDiffer = safe.some((step) => isChange(step) && !isAclKind(step.kind));
  const servers = mayDiffer ? await readServerProgram(run.client, run.topology.datacenter) : "proconsul";
  return { state, servers, steps: safe.map((step) => withoutRefusedAdoption(step, servers === "consul")) };
}

/** Leaves an entry unmarked if it equals its file, and servers would refuse to write it again. */
function withoutRefusedAdoption(step: PlanStep, isConsul: boolean): PlanStep {
  const { action, paths, wanted, live } = step;
  if (action !== "adopt" || paths.length > 0 || wanted?.entry === undefined || live?.owner !== "") {
    return step;
  }
  const problem = isConsul ? wanted.problem?.(live) : ownProblem(wanted, live);
  if (problem === undefined) return step;
  return {
    ...step,
    action: "keep",
    reason: `unchanged, but servers refuse to mark it: ${problem.replaceAll(/\s+/gu, " ")}`,
  };
}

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

/** Validates an object as a Proconsul server does, apart from its relations to others. */
function ownProblem(object: SyncObject, stored: SyncObject | undefined): string | undefined {
  const { entry } = object;
  return (
    (entry ? excessProblem(entry, stored?.entry) : object.excess?.(stored)) ??
    object.problem?.(stored) ??
    (entry && unusableProblem(entry))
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

/** Checks the files against the cluster. Rejects with `CommandFailure`, or another `ProconsulError`. */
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
    file.verify((object) => (isConsul ? object.problem?.(step.live) : ownProblem(object, step.live)));
    const tolerated = isConsul && !isAclKind(step.kind) ? ownProblem(file.object, step.live) : undefined;
    if (tolerated !== undefined) {
      warn(escapeInline(`Warning: ${file.path}: Proconsul servers would refuse it: ${tolerated}`));
    }
    if (step.kind === ruleKind) {
      file.verify((rule) => ruleProblem(rule, step.live === undefined, { schemas, namespace }));
    }
    if (step.kind === roleKind) file.verify((role) => grantsProblem(role, state, run));
  });
}

const pathsShownMax = 8;

function noteOf({ action, paths, reason, live }: PlanStep): string {
  if (action === "extra") return "no file and no owner";
  const more = paths.length > pathsShownMax ? [`${paths.length - pathsShownMax} more`] : [];
  const legacy = live?.hasLegacyIds === true && action !== "delete" ? ["drops legacy IDs and Meta"] : [];
  const taken = action === "adopt" && live?.owner ? [`from ${live.owner}`] : [];
  return reason ?? [...taken, ...paths.slice(0, pathsShownMax), ...more, ...legacy].join(", ");
}

export function stepName({ action, kind, name }: PlanStep): string {
  return escapeInline(`${action.padEnd(6)}  ${kind} ${name || `(${catchAllName})`}`);
}

function diffOf({ kind, name, live, wanted, paths }: PlanStep): readonly string[] {
  const [before, after] = [live?.fields, wanted?.fields];
  // Compared with nothing, new and deleted rules are shown line by line too.
  if (kind === policyKind && (before === undefined || after === undefined)) {
    const sides = { before: before ?? {}, after: after ?? {} };
    return linesOf(
      { kind, key: name, change: "changed", ...sides, paths: changedPaths(before, after) },
      "values",
    ).slice(1);
  }
  const oneSided = before === undefined ? "added" : "removed";
  const change = before !== undefined && after !== undefined ? "changed" : oneSided;
  return linesOf({ kind, key: name, change, before, after, paths }, "values").slice(1);
}

/** Returns escaped lines. */
export function renderPlan(
  { state, steps }: Pick<Plan, "state" | "steps">,
  { diff, strict }: { readonly diff: boolean; readonly strict: boolean },
): readonly string[] {
  const shown = steps.filter(({ action }) => action !== "same" && (strict || action !== "extra"));
  const roles = new RoleDenials(state, steps);
  const lines = shown.flatMap((step) => {
    const note = noteOf(step);
    const details = [
      ...removedDenials(step, roles).map((denial) => `    ! removes a denial: ${denial}`),
      ...(diff && isChange(step) ? diffOf(step) : []),
    ];
    return [
      stepName(step) + (note === "" ? "" : ` (${escapeInline(note)})`),
      ...details.map((line) => `    ${escapeInline(line)}`),
    ];
  });

  const count = (wanted: PlanStep["action"]): number =>
    steps.filter(({ action }) => action === wanted).length;
  const changes = (["create", "update", "adopt", "delete"] as const).map(
    (action) => `${count(action)} to ${action}`,
  );
  return [...lines, `Plan: ${changes.join(", ")}, ${count("same")} unchanged`];
}
