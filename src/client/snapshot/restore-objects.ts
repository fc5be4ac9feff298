/** Plans the restore of config entries, ACL objects and prepared queries, from two snapshots' items. */
import { listAt, textAt } from "../../lib/text/json-path.ts";
import { reservedIdPrefix } from "../../domain/well-known-names.ts";
import type { JsonRecord } from "../json/shape.ts";
import { changedPaths, withoutDerived } from "./fields.ts";
import { fieldsOf, type StateItems } from "./items.ts";
import { objectKinds, type LiveFacts, type ObjectKind } from "./restore-kinds.ts";
import type { RestoreOptions, RestorePlan, RestoreStep } from "./restore-plan.ts";
import { applyWrites, type ObjectWrite } from "./restore-writes.ts";

export interface ObjectRestoreOptions extends RestoreOptions {
  readonly kinds: readonly string[];
  readonly ownToken: string;
}

interface Item {
  readonly id: string;
  readonly fields: JsonRecord;
}

/** An item of the snapshot with its counterpart in the cluster. At least one is present. */
interface Pair {
  readonly saved: Item | undefined;
  readonly live: Item | undefined;
}

/** The fields of roles and tokens that link to other kinds. */
const linkFields = [
  ["Policies", "acl-policy"],
  ["Roles", "acl-role"],
] as const;

/** `live` is the cluster's current state. */
export function planObjectRestore(
  saved: StateItems,
  live: StateItems,
  options: ObjectRestoreOptions,
): RestorePlan {
  const facts: LiveFacts = {
    nowMs: options.wallMs(),
    ownToken: options.ownToken,
    hasSession: (id) => live.get("session")?.has(id) === true,
  };
  const pairsOf = (kind: string): readonly Pair[] =>
    pairItems(kind, decoded(saved, kind), decoded(live, kind));
  const names = new Map(
    linkFields.map(([, kind]) => [kind, linkNames(pairsOf(kind), options.kinds.includes(kind))]),
  );

  const steps: RestoreStep[] = [];
  const writes: ObjectWrite[] = [];
  let isIncomplete = false;
  for (const [kind, rules] of objectKinds) {
    if (!options.kinds.includes(kind)) continue;
    for (const pair of pairsOf(kind)) {
      const planned = planPair(pair, { rules, facts, names, prune: options.prune });
      if (planned === undefined) continue;

      const item = pair.saved ?? pair.live;
      const key = (rules.hasGeneratedId && textAt(item?.fields, "Name")) || (item?.id ?? "");
      const step = { kind, key, action: planned.action, note: planned.note };
      steps.push(step);
      isIncomplete ||= planned.isOmission === true;

      if (planned.action === "keep" || planned.action === "skip") continue;
      const modifyIndex = Number(pair.live?.fields["ModifyIndex"] ?? 0);
      writes.push({
        step,
        rules,
        id: pair.live?.id ?? key,
        modifyIndex,
        body: planned.body,
        planned: pair.live?.fields,
      });
    }
  }

  const deletions = writes.filter(({ body }) => body === undefined).reverse();
  const ordered = [...writes.filter(({ body }) => body !== undefined), ...deletions];
  return { steps, isIncomplete, apply: () => applyWrites(options.client, ordered) };
}

function decoded(state: StateItems, kind: string): readonly Item[] {
  return [...(state.get(kind) ?? [])].map(([id, record]) => ({ id, fields: fieldsOf(record) }));
}

/** Matches by ID. An item that was recreated under a new ID matches by its name or, without one, by its content. */
function pairItems(kind: string, saved: readonly Item[], live: readonly Item[]): readonly Pair[] {
  const rules = objectKinds.get(kind);
  const unmatched = new Map(live.map((item) => [item.id, item]));
  const take = (item: Item | undefined): Item | undefined =>
    item !== undefined && unmatched.delete(item.id) ? item : undefined;
  const byId = saved.map((item) => ({ saved: item, live: take(unmatched.get(item.id)) }));
  const isRecreated = (one: Item, other: Item): boolean => {
    if (rules?.hasGeneratedId !== true) return false;
    const name = textAt(one.fields, "Name").toLowerCase();
    if (name !== "") return name === textAt(other.fields, "Name").toLowerCase();
    const [a, b] = [one, other].map(({ fields }) => rules.writable(withoutDerived(fields)));
    return changedPaths(a, b).length === 0;
  };
  const pairs = byId.map((pair) => ({
    ...pair,
    live: pair.live ?? take([...unmatched.values()].find((item) => isRecreated(pair.saved, item))),
  }));
  return [...pairs, ...[...unmatched.values()].map((item) => ({ saved: undefined, live: item }))];
}

/** For the IDs of either state: the name that the policy or role has after the restore, and if it then exists. */
type LinkNames = ReadonlyMap<string, { readonly name: string; readonly exists: boolean }>;

function linkNames(
  pairs: readonly Pair[],
  isRestored: boolean,
): Readonly<Record<"saved" | "live", LinkNames>> {
  const side = (source: "saved" | "live"): LinkNames =>
    new Map(
      pairs.flatMap((pair) => {
        const item = pair[source];
        const isRenamed = isRestored && item?.id.startsWith(reservedIdPrefix) === false;
        const name = textAt(((isRenamed ? pair.saved : pair.live) ?? item)?.fields, "Name");
        return item === undefined
          ? []
          : [[item.id, { name, exists: isRenamed || pair.live !== undefined }] as const];
      }),
    );
  return { saved: side("saved"), live: side("live") };
}

interface PairContext {
  readonly rules: ObjectKind;
  readonly facts: LiveFacts;
  readonly names: ReadonlyMap<string, ReturnType<typeof linkNames>>;
  readonly prune: boolean;
}

type Planned = Pick<RestoreStep, "action" | "note"> & {
  readonly body?: JsonRecord;
  readonly isOmission?: true;
};

function planPair({ saved, live }: Pair, context: PairContext): Planned | undefined {
  const { rules, facts, prune } = context;
  const exemption = [saved, live]
    .map((item) => item && rules.exemption?.(item.fields, facts))
    .find((cause) => cause !== undefined);
  if (saved === undefined) {
    if (!prune) return { action: "keep", note: "" };
    return exemption === undefined ? { action: "delete", note: "" } : { action: "skip", note: exemption };
  }
  const { body, missing } = bodyOf(saved, "saved", context);
  const paths = live === undefined ? [] : changedPaths(bodyOf(live, "live", context).body, body);
  if (live !== undefined && paths.length === 0) return undefined;
  const reason =
    exemption ?? (live === undefined ? rules.creationExemption?.(saved.fields, facts) : undefined);
  if (reason !== undefined) return { action: "skip", note: reason };
  if (missing !== undefined) return { action: "skip", note: missing, isOmission: true };
  if (live === undefined) {
    return { action: "create", note: rules.hasGeneratedId ? "with a new ID" : "", body };
  }
  // A token keeps a name that its update omits.
  return {
    action: "update",
    note: paths.join(", "),
    body: paths.includes("Name") ? { Name: "", ...body } : body,
  };
}

/** Returns what a client would write. Links go by name, since a recreated policy or role has a new ID. */
function bodyOf(
  { fields }: Item,
  side: "saved" | "live",
  { rules, names }: PairContext,
): { readonly body: JsonRecord; readonly missing: string | undefined } {
  let body = rules.writable(withoutDerived(fields));
  let missing: string | undefined;

  for (const [field, kind] of linkFields) {
    if (listAt(body, field).length === 0) continue;
    // A stored link outlives its target, and then grants nothing.
    const links = listAt(body, field).flatMap(
      (link) => names.get(kind)?.[side].get(textAt(link, "ID")) ?? [],
    );
    const absent = links.find(({ exists }) => !exists);
    if (absent !== undefined) missing ??= `it needs the ${kind} ${absent.name}: restore that kind too`;

    body = {
      ...body,
      [field]: links
        .map(({ name }) => name)
        .sort()
        .map((Name) => ({ Name })),
    };
  }
  return { body, missing };
}
