/** Rehearses the steps of policies and roles, and proposes their interim versions. */
import { commonRules } from "../../../acl/rules/common-rules.ts";
import { parseRules, RulesError } from "../../../acl/rules/parse.ts";
import type { PolicyLookup } from "../../../acl/token-authorizer.ts";
import { listHolders, type HolderSources } from "../../../acl/transition/holders.ts";
import { isPolicy, storedRules, type AclRow } from "../../../acl/transition/rows.ts";
import { AclTransition, type AclChange, type RowWrite } from "../../../acl/transition/transition.ts";
import type { AclToken } from "../../../client/config-sync/cluster.ts";
import {
  isPolicyOrRole,
  keyOf,
  parseRole,
  policyKind,
  policyNamesOf,
  policyObject,
  roleKind,
  roleObject,
  type SyncObject,
} from "../../../client/config-sync/objects.ts";
import type { PlanStep } from "../../../client/config-sync/plan.ts";
import { unlessThrown } from "../../../lib/errors.ts";
import { listAt, textAt } from "../../../lib/text/json-path.ts";
import { AccessModel, idOf, type AccessContext } from "./access.ts";
import type { Obstacle, Rehearsal } from "./order.ts";

export interface AclFacts
  extends
    Omit<AccessContext, "client">,
    Pick<HolderSources, "tokens" | "sharing">,
    Pick<AclChange, "defaultPolicies"> {
  /** The defaults of the run's namespace, with their rows. */
  readonly inherited: PolicyLookup;
  /** Absent unless it is of the run's namespace. */
  readonly caller: AclToken | undefined;
}

/** A new policy has no holders yet, and a description grants nothing. */
export function changesGrants({ action, kind, paths, live }: PlanStep): boolean {
  if (!isPolicyOrRole(kind)) return false;
  return live === undefined
    ? kind === roleKind
    : action === "delete" || paths.some((path) => path !== "Description");
}

export class AclRehearsal implements Rehearsal {
  readonly #namespace: string;
  readonly #stored: AccessModel;
  /** One row for each version, as the transition requires. */
  readonly #rows = new Map<SyncObject, AclRow>();
  readonly #after: AclChange["after"];
  readonly #transition: AclTransition;

  /** `changes` lead to the state of the files. They include the deletions that holders prevent. */
  constructor(changes: readonly PlanStep[], facts: AclFacts) {
    const { state, topology, inherited, caller, defaultPolicies } = facts;
    const stored = new AccessModel(facts, inherited);
    this.#namespace = facts.namespace;
    this.#stored = stored;
    const relevant = changes.filter(
      (step) => changesGrants(step) || (step.kind === policyKind && !step.live),
    );
    const after = new Map(relevant.map((step) => [idOf(step), this.#rowOf(step)]));
    this.#after = after;

    const finalRows = new Map([
      ...state.roles.map((role) => [role.ID.toLowerCase(), role] as const),
      ...after,
    ]);
    const holders = listHolders({
      ...facts,
      defaults: inherited.defaults,
      admin: caller && stored.isAdmin(caller, [topology.datacenter]) ? caller : undefined,
      roles: [...finalRows.values()].flatMap((row) => (row === undefined || isPolicy(row) ? [] : row)),
    });
    const before = (id: string): AclRow | undefined => stored.row(id);
    this.#transition = new AclTransition({ ...topology, before, after, holders, defaultPolicies });
  }

  obstacle(step: PlanStep): Obstacle | undefined {
    const write = this.#writeOf(step);
    return write && this.#transition.hazard(write);
  }

  apply(step: PlanStep): Iterable<unknown> {
    const write = this.#writeOf(step);
    if (write === undefined) return [];
    this.#transition.apply(write);
    return [write.id];
  }

  interims({ kind, live, wanted }: PlanStep): Iterable<SyncObject> {
    if (live === undefined || wanted === undefined) return [];
    if (kind === policyKind) return this.#interimPolicies(live, wanted);
    return kind === roleKind ? this.#interimRoles(live, wanted) : [];
  }

  /** Returns `undefined` for a step that changes no access. */
  #writeOf(step: PlanStep): RowWrite | undefined {
    if (!isPolicyOrRole(step.kind) || !this.#after.has(idOf(step))) return undefined;
    return { id: idOf(step), row: this.#rowOf(step), isInterim: step.isInterim === true };
  }

  #rowOf(step: PlanStep): AclRow | undefined {
    const { wanted } = step;
    return wanted && this.#rows.getOrInsertComputed(wanted, () => this.#stored.rowOf(idOf(step), wanted));
  }

  /** Proposes the rules that both versions grant, and then these with a denial of all else. */
  *#interimPolicies(live: SyncObject, wanted: SyncObject): Iterable<SyncObject> {
    const versions = [live, wanted].map(({ body }) => storedRules(textAt(body, "Rules")) ?? { rules: [] });
    const [Description, Datacenters] = [
      textAt(wanted.body, "Description"),
      listAt(live.body, "Datacenters").map(String),
    ];
    for (const Rules of new Set([false, true].map((deniesOthers) => commonRules(versions, deniesOthers)))) {
      if (unlessThrown(RulesError, () => parseRules(Rules, this.#namespace)) === undefined) continue;
      yield policyObject({ Name: wanted.name, Description, Datacenters, Rules });
    }
  }

  /** Proposes the shared grants, then these with the policies that have a denial, and then all links. */
  *#interimRoles(live: SyncObject, wanted: SyncObject): Iterable<SyncObject> {
    const shared = (field: string): readonly unknown[] => {
      const old = new Set(listAt(live.body, field).map((one) => JSON.stringify(one)));
      return listAt(wanted.body, field).filter((one) => old.has(JSON.stringify(one)));
    };
    const identities = ["ServiceIdentities", "NodeIdentities", "TemplatedPolicies"].map(
      (field) => [field, shared(field)] as const,
    );

    const links = Map.groupBy([live, wanted].flatMap(policyNamesOf), (name) =>
      keyOf({ kind: policyKind, name }),
    );
    const denies = (name: string): boolean =>
      this.#transition
        .versionsOf(this.#stored.policyId(name))
        .some((row) => isPolicy(row) && row.Rules.includes('"deny"'));
    let count = -1;
    for (const keeps of [() => false, denies, () => true]) {
      const names = [...links.values()].flatMap(([name = "", other]) => {
        const exists = this.#transition.row(this.#stored.policyId(name)) !== undefined;
        return exists && (other !== undefined || keeps(name)) ? name : [];
      });
      if (names.length === count) continue;
      count = names.length;
      const body = {
        ...wanted.body,
        ...Object.fromEntries(identities),
        Policies: names.map((Name) => ({ Name })),
      };
      yield roleObject(parseRole(body, this.#namespace));
    }
  }
}
