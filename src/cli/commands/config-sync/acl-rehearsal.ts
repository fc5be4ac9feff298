/** Rehearses the steps of policies and roles, for each role and each distinct set of a token's links. */
import { ruleAuthorizer } from "../../../acl/rules/authorizer.ts";
import { commonRules } from "../../../acl/rules/common-rules.ts";
import { parseRules, RulesError } from "../../../acl/rules/parse.ts";
import { findExcess, type SingleRule } from "../../../acl/rules/single-rules.ts";
import { defaultsHolder, type PolicyLookup } from "../../../acl/token-authorizer.ts";
import { emptyToken, type AclToken } from "../../../client/config-sync/cluster.ts";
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
import { RotatingSearch } from "../../../lib/collections/rotating-search.ts";
import { unlessThrown } from "../../../lib/errors.ts";
import { listAt, textAt } from "../../../lib/text/json-path.ts";
import { AccessModel, idOf, isPolicy, storedRules, type AccessContext, type AclRow } from "./access.ts";
import { HolderRules, type FindRow, type Holder, type RuleQuery } from "./holder-rules.ts";
import type { Obstacle, Rehearsal } from "./order.ts";

export interface AclFacts extends Omit<AccessContext, "client"> {
  /** The defaults of the run's namespace, with their rows. */
  readonly inherited: PolicyLookup;
  readonly tokens: readonly AclToken[];
  /** The namespaces whose defaults are rows of this run. */
  readonly sharing: readonly (Pick<Holder, "defaults"> & { readonly name: string })[];
  /** Absent unless it is of the run's namespace. */
  readonly caller: AclToken | undefined;
  readonly defaultPolicies: readonly ("allow" | "deny")[];
}

interface Subject extends Holder {
  readonly label: string;
  /** Set for the caller, if it has `acl:write`. */
  readonly staysAdmin: boolean;
  /** The number of its rows that are not yet as the files say. */
  pending: number;
}

/** A new policy has no holders yet, and a description grants nothing. */
export function changesGrants({ action, kind, paths, live }: PlanStep): boolean {
  if (!isPolicyOrRole(kind)) return false;
  return live === undefined
    ? kind === roleKind
    : action === "delete" || paths.some((path) => path !== "Description");
}

export class AclRehearsal implements Rehearsal {
  readonly #facts: AclFacts;
  readonly #before: AccessModel;
  readonly #after: AccessModel;
  readonly #now: AccessModel;
  /** One row for each version, since versions are compared by identity. */
  readonly #rows = new Map<SyncObject, AclRow>();
  /** By the ID of each row whose grants change. */
  readonly #subjects = new Map<string, RotatingSearch<Subject>>();
  readonly #rules = new HolderRules((id) => this.#versionsOf(id));

  /** `changes` lead to the state of the files. They include the deletions that tokens hold up. */
  constructor(changes: readonly PlanStep[], facts: AclFacts) {
    this.#facts = facts;
    this.#before = new AccessModel(facts, facts.inherited);
    this.#after = new AccessModel(facts, facts.inherited);
    this.#now = new AccessModel(facts, facts.inherited);
    for (const step of changes.filter((one) => this.#isModelled(one))) {
      this.#after.put(idOf(step), this.#rowOf(step));
    }

    const touched = new Map(changes.filter(changesGrants).map((step) => [idOf(step), [] as Subject[]]));
    const ofLink = new Map<string, readonly string[]>();
    const touchedBy = (id: string): readonly string[] =>
      ofLink.getOrInsertComputed(id, () => {
        const links = this.#versionsOf(id).flatMap((row) => (isPolicy(row) ? [] : (row.Policies ?? [])));
        return [id, ...links.map(({ ID }) => ID.toLowerCase())].filter((one) => touched.has(one));
      });
    for (const subject of touched.size > 0 ? this.#allSubjects(changes) : []) {
      const holders = [subject.token, ...(subject.defaults ? [defaultsHolder(subject.defaults)] : [])];
      const links = holders.flatMap(({ Policies, Roles }) => [Policies ?? [], Roles ?? []].flat());
      const ids = new Set(links.flatMap(({ ID }) => touchedBy(ID.toLowerCase())));
      subject.pending = ids.size;
      for (const id of ids) touched.get(id)?.push(subject);
    }
    for (const [id, subjects] of touched) this.#subjects.set(id, new RotatingSearch(subjects));
  }

  obstacle(step: PlanStep): Obstacle | undefined {
    const id = idOf(step);
    const subjects = isPolicyOrRole(step.kind) ? this.#subjects.get(id) : undefined;
    if (subjects === undefined) return undefined;
    const row = this.#rowOf(step);
    const find: FindRow = (one) => (one === id ? row : this.#now.row(one));
    let families: ReadonlyMap<string, readonly SingleRule[]> | undefined;
    const passed = new Set<string>();

    return subjects.find((subject) => {
      // After its last step, a subject has what the files say.
      if (subject.pending === 1 && step.isInterim !== true && !subject.staysAdmin) return undefined;
      families ??= this.#rules.difference([this.#now.row(id), row], find);
      for (const [family, changed] of families) {
        const key = `${subject.staysAdmin} ${this.#rules.keyOf(subject, family)}`;
        const obstacle = passed.has(key) ? undefined : this.#obstacleFor(subject, { changed, find });
        if (obstacle !== undefined) return obstacle;
        passed.add(key);
      }
      return undefined;
    });
  }

  apply(step: PlanStep): Iterable<unknown> {
    if (!this.#isModelled(step)) return [];
    this.#now.put(idOf(step), this.#rowOf(step));
    const subjects = this.#subjects.get(idOf(step))?.items ?? [];
    for (const subject of step.isInterim === true ? [] : subjects) subject.pending -= 1;
    return [idOf(step)];
  }

  interims({ kind, live, wanted }: PlanStep): Iterable<SyncObject> {
    if (live === undefined || wanted === undefined) return [];
    if (kind === policyKind) return this.#interimPolicies(live, wanted);
    return kind === roleKind ? this.#interimRoles(live, wanted) : [];
  }

  #isModelled(step: PlanStep): boolean {
    return (
      isPolicyOrRole(step.kind) &&
      (step.live === undefined || this.#subjects.has(idOf(step)) || changesGrants(step))
    );
  }

  #rowOf(step: PlanStep): AclRow | undefined {
    const { wanted } = step;
    return wanted && this.#rows.getOrInsertComputed(wanted, () => this.#before.rowOf(idOf(step), wanted));
  }

  #versionsOf(id: string): readonly AclRow[] {
    const versions = new Set([this.#before.row(id), this.#after.row(id), this.#now.row(id)]);
    return [...versions].filter((row) => row !== undefined);
  }

  *#allSubjects(changes: readonly PlanStep[]): Iterable<Subject> {
    const { caller, tokens, sharing, state, namespace, topology } = this.#facts;
    const { defaults } = this.#facts.inherited;
    const plain = { defaults, staysAdmin: false, pending: 0 };
    if (caller !== undefined && this.#before.isAdmin(caller, [topology.datacenter])) {
      yield { ...plain, token: caller, label: "this command's token", staysAdmin: true };
    }

    const created = changes.filter(({ kind, action }) => kind === roleKind && action === "create").map(idOf);
    for (const ID of [...state.roles.map((role) => role.ID.toLowerCase()), ...created]) {
      const role = this.#after.row(ID);
      const token = { ...emptyToken, Namespace: namespace, Roles: [{ ID, Name: "" }] };
      // Only its tokens matter for a role that the files drop.
      if (role !== undefined) yield { ...plain, token, label: `the role ${role.Name}` };
    }

    const distinct = Map.groupBy(
      tokens,
      ({ Policies, Roles, ServiceIdentities, NodeIdentities, TemplatedPolicies }) =>
        JSON.stringify([Policies, Roles, ServiceIdentities, NodeIdentities, TemplatedPolicies]),
    );
    for (const [token] of distinct.values()) {
      if (token !== undefined) yield { ...plain, token, label: `the token ${token.AccessorID}` };
    }
    // A token's own rules take precedence, and those of another namespace do not change.
    for (const one of sharing) {
      yield {
        ...plain,
        token: emptyToken,
        defaults: one.defaults,
        label: `the tokens of the namespace ${one.name}`,
      };
    }
  }

  #obstacleFor(subject: Subject, { changed, find }: RuleQuery): Obstacle | undefined {
    const { topology, defaultPolicies } = this.#facts;
    const dependencies = new Set<string>();
    const halfway = this.#rules.around(subject, { changed, find, consulted: dependencies });
    if (subject.staysAdmin && changed[0]?.family === "acl" && !isAdmin(halfway, topology.datacenter)) {
      return { type: "lockout", cause: `it would remove acl:write from ${subject.label}`, dependencies };
    }

    const ends = [this.#before, this.#after].map((model) =>
      this.#rules.around(subject, { changed, find: (id) => model.row(id) }),
    );
    // The rules of an end grant nothing beyond it.
    if (ends.some((end) => end.length === halfway.length && end.every((rule, at) => rule === halfway[at]))) {
      return undefined;
    }

    const tested = [halfway, ...ends].flat();
    const isScoped = tested.some(({ datacenters }) => datacenters.length > 0);
    for (const datacenter of isScoped ? topology.datacenters : [topology.datacenter]) {
      const excess = defaultPolicies
        .map((defaultPolicy) => findExcess({ tested, halfway, ends, datacenter, defaultPolicy }))
        .find((one) => one !== undefined);
      if (excess !== undefined) {
        return { type: "access", cause: `it would give ${subject.label} ${excess}`, dependencies };
      }
    }
    return undefined;
  }

  *#interimPolicies(live: SyncObject, wanted: SyncObject): Iterable<SyncObject> {
    const versions = [live, wanted].map(({ body }) => storedRules(textAt(body, "Rules")) ?? { rules: [] });
    const [Description, Datacenters] = [
      textAt(wanted.body, "Description"),
      listAt(live.body, "Datacenters").map(String),
    ];
    for (const Rules of new Set([false, true].map((deniesOthers) => commonRules(versions, deniesOthers)))) {
      if (unlessThrown(RulesError, () => parseRules(Rules, this.#facts.namespace)) === undefined) continue;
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
      this.#versionsOf(this.#before.policyId(name)).some(
        (row) => isPolicy(row) && row.Rules.includes('"deny"'),
      );
    let count = -1;
    for (const keeps of [() => false, denies, () => true]) {
      const names = [...links.values()].flatMap(([name = "", other]) => {
        const exists = this.#now.row(this.#before.policyId(name)) !== undefined;
        return exists && (other !== undefined || keeps(name)) ? name : [];
      });
      if (names.length === count) continue;
      count = names.length;
      const body = {
        ...wanted.body,
        ...Object.fromEntries(identities),
        Policies: names.map((Name) => ({ Name })),
      };
      yield roleObject(parseRole(body, this.#facts.namespace));
    }
  }
}

function isAdmin(rules: readonly SingleRule[], datacenter: string): boolean {
  const here = rules.filter(
    ({ datacenters }) => datacenters.length === 0 || datacenters.includes(datacenter),
  );
  const policies = here.map(({ policy }) => policy);
  return ruleAuthorizer({ accessor: "", policies, defaultPolicy: "deny", keyListPolicy: false }).mayAnywhere(
    "acl:write",
  );
}
