/** Compares files with a cluster. */
import { must } from "../../lib/assert.ts";
import { changedPaths } from "../snapshot/fields.ts";
import { objectKinds } from "../snapshot/restore-kinds.ts";
import type { ObjectWrite } from "../snapshot/restore-writes.ts";
import type { ClusterState, LiveObject } from "./cluster.ts";
import {
  isPolicyOrRole,
  keyOf,
  markedBody,
  policyKind,
  queryKind,
  methodOf,
  ruleKind,
  type SyncObject,
} from "./objects.ts";

export interface PlanStep {
  /** `keep` is an object of the owner without a file, and `extra` an unmarked one without a file. */
  readonly action: "create" | "update" | "adopt" | "delete" | "same" | "keep" | "extra";
  readonly kind: string;
  readonly name: string;
  readonly wanted?: SyncObject;
  readonly live?: LiveObject;
  /** The changed fields. */
  readonly paths: readonly string[];
  /** The reason for `keep`. */
  readonly reason?: string;
  /** The token or binding rule that keeps a policy or role from being pruned. Absent if something only may use it. */
  readonly holder?: string | undefined;
  /** Set for a write that precedes the object's own step, and grants only what is granted before and after. */
  readonly isInterim?: boolean;
}

export interface PlanInput {
  readonly wanted: readonly SyncObject[];
  readonly kinds: readonly string[];
  readonly owner: string;
  readonly prune: boolean;
  /** The folded names of the auth methods that have a file. It replaces the owner's rules, also without `prune`. */
  readonly methods: ReadonlySet<string>;
  isExcluded(object: SyncObject): boolean;
}

export function isChange({ action }: PlanStep): boolean {
  return action !== "same" && action !== "keep" && action !== "extra";
}

/** Returns the reason why `owner` may not write an object. */
export function ownershipProblem(object: SyncObject, owner: string): string | undefined {
  if (object.externalSource !== "") return `it is managed by ${object.externalSource}`;
  if (object.owner !== "" && object.owner !== owner) return `it is managed by ${object.owner}`;
  return object.exemption;
}

export function compare(wanted: SyncObject, live: LiveObject | undefined, owner: string): PlanStep {
  const { kind, name } = wanted;
  if (live === undefined) return { action: "create", kind, name, wanted, paths: [] };
  // The case of a policy's or role's name has no effect, and Consul refuses to change it.
  const paths = changedPaths(live.fields, wanted.fields).filter(
    (path) => path !== "Name" || !isPolicyOrRole(kind),
  );
  const step = { kind, name, wanted, live, paths };
  if (live.owner !== owner && kind !== queryKind) return { ...step, action: "adopt" };
  return { ...step, action: paths.length > 0 ? "update" : "same" };
}

function deletionOf(live: LiveObject): PlanStep {
  return { action: "delete", kind: live.kind, name: live.name, live, paths: [] };
}

function withoutFile(live: LiveObject, prune: boolean): PlanStep {
  const step = deletionOf(live);
  if (live.owner === "") return { ...step, action: "extra" };
  return prune ? step : { ...step, action: "keep", reason: "no file; -prune deletes it" };
}

/** Returns the steps in the order of `kinds`. Deletions still have to pass `protectReferenced`. */
export function planSteps({ objects }: ClusterState, input: PlanInput): readonly PlanStep[] {
  const { wanted, kinds, owner, prune, methods } = input;
  const filed = new Set(wanted.map(keyOf));
  const others = [...objects.values()].filter(
    (live) =>
      kinds.includes(live.kind) &&
      !filed.has(keyOf(live)) &&
      // Asked first, so that a pattern for another owner's object counts as used.
      !input.isExcluded(live) &&
      ownershipProblem(live, owner) === undefined,
  );
  return [
    ...wanted.map((one) => compare(one, objects.get(keyOf(one)), owner)),
    ...others.map((live) =>
      // An unmarked copy would keep binding once the rule has left the file.
      live.copyOf !== undefined && filed.has(live.copyOf)
        ? deletionOf(live)
        : withoutFile(live, prune || (live.kind === ruleKind && methods.has(methodOf(live)))),
    ),
  ].sort((a, b) => kinds.indexOf(a.kind) - kinds.indexOf(b.kind) || (a.name < b.name ? -1 : 1));
}

export function writeOf({ kind, name, wanted, live, paths }: PlanStep, owner: string): ObjectWrite {
  // Servers accept stored rules that they would refuse as new ones, but only byte for byte.
  const keepsRules = kind === policyKind && live !== undefined && !paths.includes("Rules");
  const body = wanted && {
    ...markedBody(wanted, owner),
    ...(keepsRules && { Rules: live.body["Rules"] }),
    ...(isPolicyOrRole(kind) && live !== undefined && { Name: live.name }),
    ...(kind === ruleKind && live !== undefined && { AuthMethod: live.body["AuthMethod"] }),
  };
  const change = body === undefined ? "delete" : "update";
  return {
    step: { kind, key: name, action: live === undefined ? "create" : change, note: "" },
    rules: must(objectKinds.get(kind), "the kind is writable"),
    id: live?.id ?? name,
    modifyIndex: live?.modifyIndex ?? 0,
    body,
    planned: live?.row,
  };
}
