/** Renders the plan of `config sync`. */
import { policyKind } from "../../../client/config-sync/objects.ts";
import { isChange, type PlanStep } from "../../../client/config-sync/plan.ts";
import { changedPaths } from "../../../client/snapshot/fields.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { linesOf } from "../sites/diff-text.ts";
import { removedDenials, RoleDenials } from "./denials.ts";
import { catchAllName } from "./layout.ts";
import type { Plan } from "./plan.ts";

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
