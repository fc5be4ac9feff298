/** Makes, validates and renders the plan of `config sync`. */
import { policyHash } from "../../../acl/hashes.ts";
import {
  readCluster,
  type AclPolicy,
  type ClusterState,
  type Topology,
} from "../../../client/config-sync/cluster.ts";
import { keyOf, policyKind, policyNamesOf, roleKind } from "../../../client/config-sync/objects.ts";
import { isChange, ownershipProblem, planSteps, type PlanStep } from "../../../client/config-sync/plan.ts";
import { protectReferenced } from "../../../client/config-sync/prune.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { changedPaths } from "../../../client/snapshot/fields.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { textAt } from "../../../lib/text/json-path.ts";
import type { Progress } from "../../output/progress.ts";
import { linesOf } from "../sites/diff-text.ts";
import { removedDenials } from "./denials.ts";
import { BadFileError } from "./files.ts";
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
  const steps = planSteps(state, { ...run, wanted, isExcluded: source.isExcluded });
  return { state, steps: await protectReferenced(steps, { ...run, state }) };
}

/** Checks the files against the cluster. Throws `CommandFailure`. */
export function validatePlan({ state, steps }: Plan, { source, owner }: SyncRun): void {
  const isKnown = (name: string): boolean =>
    [state.objects, source.files].some((objects) => objects.has(keyOf({ kind: policyKind, name })));
  checkEach(steps, (step) => {
    const file = source.files.get(keyOf(step));
    if (file === undefined) return;
    const conflict = step.live && ownershipProblem(step.live, owner);
    if (conflict !== undefined) {
      throw new BadFileError(
        file.path,
        1,
        `cannot write the cluster's ${step.kind} ${step.name}: ${conflict}`,
      );
    }

    // Stored rules stay valid, even if a server would refuse them as new ones.
    const keepsRules = step.kind === policyKind && step.live !== undefined && !step.paths.includes("Rules");
    if (!isChange(step) || keepsRules) return;
    file.verify((object) => object.problem?.());
    if (step.kind !== roleKind) return;
    file.verify((role) => {
      const missing = policyNamesOf(role).find((name) => !isKnown(name));
      return missing === undefined
        ? undefined
        : `the policy "${missing}" is neither in the cluster nor in a synced file`;
    });
  });
}

const pathsShownMax = 8;

function noteOf({ action, paths, reason, live }: PlanStep): string {
  if (action === "extra") return "no file and no owner";
  const more = paths.length > pathsShownMax ? [`${paths.length - pathsShownMax} more`] : [];
  const legacy = live?.hasLegacyIds === true && action !== "delete" ? ["drops legacy IDs and Meta"] : [];
  return reason ?? [...paths.slice(0, pathsShownMax), ...more, ...legacy].join(", ");
}

export function stepName({ action, kind, name }: PlanStep): string {
  return escapeInline(`${action.padEnd(6)}  ${kind} ${name}`);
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
  { state, steps }: Plan,
  { diff, strict }: { readonly diff: boolean; readonly strict: boolean },
): readonly string[] {
  const shown = steps.filter(({ action }) => action !== "same" && (strict || action !== "extra"));
  const lines = shown.flatMap((step) => {
    const note = noteOf(step);
    const details = [
      ...removedDenials(step, state).map((denial) => `    ! removes a denial: ${denial}`),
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
