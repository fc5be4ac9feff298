/** Finds the rules of a token or role that bear on a change, in any state of a run. */
import { builtInPolicies } from "../../../acl/rules/built-in.ts";
import { RuleIndex, singleRules, type SingleRule } from "../../../acl/rules/single-rules.ts";
import { syntheticPoliciesOf } from "../../../acl/synthetic-policies.ts";
import { defaultsHolder } from "../../../acl/token-authorizer.ts";
import type { AuthorizerLinks } from "../../../acl/authorizer.ts";
import type { AclPolicy, AclRole, AclToken } from "../../../client/config-sync/cluster.ts";
import { namespaceOf } from "../../../domain/namespaces.ts";
import { isPolicy, storedRules, type AclRow } from "./access.ts";

/** Finds a policy or role by its folded ID, in one state. */
export type FindRow = (id: string) => AclRow | undefined;

export interface Holder {
  readonly token: AclToken;
  /** Those of its namespace. */
  readonly defaults: AuthorizerLinks | undefined;
}

export interface RuleQuery {
  /** Rules of one family. */
  readonly changed: readonly SingleRule[];
  readonly find: FindRow;
  /** Receives the folded IDs of the rows whose change could alter the result. */
  readonly consulted?: Set<string>;
}

/** The grants of a token, or of one version of a role. */
interface Grants {
  readonly identities: RuleIndex<SingleRule>;
  /** The names in any version of the short policies, so that a query need not visit each of these. */
  readonly short: RuleIndex<Pick<SingleRule, "family" | "name"> & { readonly id: string }>;
  /** The policies with more rules than the holder has links. Copying their names for each holder would be quadratic. */
  readonly long: readonly string[];
}

const idsOf = (links: AclToken["Policies"] | undefined): readonly string[] =>
  (links ?? []).map(({ ID }) => ID.toLowerCase());

/** Indexes each version of a policy or role once, for all holders. */
class GrantIndex {
  readonly #isDefault: boolean;
  readonly #versionsOf: (id: string) => readonly AclRow[];
  readonly #policies = new Map<AclPolicy, RuleIndex<SingleRule>>();
  readonly #grants = new Map<AclToken | AclRole, Grants>();
  readonly #identities = new Map<string, readonly SingleRule[]>();
  /** The results for long policies, which all holders of one step share. */
  readonly #found = new WeakMap<RuleQuery["changed"], Map<AclRow | undefined, readonly SingleRule[]>>();

  constructor(versionsOf: (id: string) => readonly AclRow[], isDefault: boolean) {
    this.#versionsOf = versionsOf;
    this.#isDefault = isDefault;
  }

  ofPolicy(row: AclRow | undefined): RuleIndex<SingleRule> | undefined {
    if (row === undefined || !isPolicy(row)) return undefined;
    return this.#policies.getOrInsertComputed(row, () => {
      const { ID: id, Name: name } = row;
      const isGlobal = builtInPolicies.some((one) => one.id === id);
      const rules = storedRules(row.Rules) ?? { rules: [] };
      const policy = { id, name, rules, namespace: namespaceOf(row), isGlobal, isDefault: this.#isDefault };
      return new RuleIndex(singleRules(policy, row.Datacenters ?? []));
    });
  }

  grantsOf(holder: AclToken | AclRole): Grants {
    return this.#grants.getOrInsertComputed(holder, () => {
      const ids = idsOf(holder.Policies);
      const versions = (id: string): readonly RuleIndex<SingleRule>[] =>
        this.#versionsOf(id).flatMap((row) => this.ofPolicy(row) ?? []);
      const { long = [], short = [] } = Object.groupBy(ids, (id) =>
        versions(id).some(({ items }) => items.length > ids.length) ? "long" : "short",
      );
      const names = short.flatMap((id) => {
        const rules = versions(id).flatMap(({ items }) => items);
        return [
          ...new Map(rules.map(({ family, name }) => [`${family} ${name}`, { family, name, id }])).values(),
        ];
      });
      return { identities: new RuleIndex(this.#ofIdentities(holder)), short: new RuleIndex(names), long };
    });
  }

  around(token: AclToken, { changed, find, consulted }: RuleQuery): readonly SingleRule[] {
    const consult = (id: string): AclRow | undefined => {
      consulted?.add(id);
      return find(id);
    };
    const roles = idsOf(token.Roles).flatMap((id) => {
      const row = consult(id);
      return row === undefined || isPolicy(row) ? [] : row;
    });
    const found = this.#found.getOrInsertComputed(changed, () => new Map());
    const search = (row: AclRow | undefined): readonly SingleRule[] =>
      this.ofPolicy(row)?.around(changed) ?? [];
    return [token, ...roles].flatMap((holder) => {
      const { identities, short, long } = this.grantsOf(holder);
      return [
        ...identities.around(changed),
        ...short.around(changed).flatMap((one) => this.ofPolicy(consult(one.id))?.at(one) ?? []),
        ...long.flatMap((id) => found.getOrInsertComputed(consult(id), search)),
      ];
    });
  }

  #ofIdentities(holder: AclToken | AclRole): readonly SingleRule[] {
    const [namespace, isDefault] = [namespaceOf(holder), this.#isDefault];
    return syntheticPoliciesOf(holder).flatMap(({ id, name, rules: text, isGlobal, datacenters }) =>
      this.#identities.getOrInsertComputed(JSON.stringify([id, namespace, datacenters]), () => {
        const rules = storedRules(text) ?? { rules: [] };
        return singleRules(
          { id, name, rules, namespace, isGlobal: isGlobal === true, isDefault },
          datacenters ?? [],
        );
      }),
    );
  }
}

export class HolderRules {
  readonly #own: GrantIndex;
  readonly #inherited: GrantIndex;
  readonly #defaults = new Map<AuthorizerLinks, AclToken>();

  /** `versionsOf` returns the first and the last version of a row. An interim one has no rule for another name. */
  constructor(versionsOf: (id: string) => readonly AclRow[]) {
    this.#own = new GrantIndex(versionsOf, false);
    this.#inherited = new GrantIndex(versionsOf, true);
  }

  /** Returns the rules that only one of two versions of a row gives, by family. */
  difference(
    [one, other]: readonly [AclRow | undefined, AclRow | undefined],
    find: FindRow,
  ): ReadonlyMap<string, readonly SingleRule[]> {
    const linksOf = (row: AclRow | undefined): ReadonlySet<string> =>
      new Set(row === undefined || isPolicy(row) ? [] : idsOf(row.Policies));
    const shared = linksOf(one).intersection(linksOf(other));
    const rulesOf = (row: AclRow | undefined): ReadonlyMap<string, SingleRule> => {
      const own =
        row === undefined || isPolicy(row) ? this.#own.ofPolicy(row) : this.#own.grantsOf(row).identities;
      const linked = Array.from(linksOf(row).difference(shared), (id) => this.#own.ofPolicy(find(id)));
      return new Map(
        [own, ...linked].flatMap((index) => index?.items ?? []).map((rule) => [rule.identity, rule]),
      );
    };

    const [before, after] = [rulesOf(one), rulesOf(other)];
    const changed = [...before.values(), ...after.values()].filter(
      ({ identity }) => before.has(identity) !== after.has(identity),
    );
    return Map.groupBy(changed, ({ family }) => family);
  }

  /** Returns the holder's rules that can decide about a name that a changed rule matches. */
  around({ token, defaults }: Holder, query: RuleQuery): readonly SingleRule[] {
    const own = this.#own.around(token, query);
    if (defaults === undefined) return own;
    return [
      ...own,
      ...this.#inherited.around(this.#defaults.getOrInsertComputed(defaults, defaultsHolder), query),
    ];
  }

  /** Returns a text that is equal only for holders with the same rules of the family, in every state. */
  keyOf({ token, defaults }: Holder, family: string): string {
    const own = this.#own.grantsOf(token).identities.items.filter((rule) => rule.family === family);
    return JSON.stringify([
      family,
      token.Policies,
      token.Roles,
      defaults,
      own.map(({ identity }) => identity),
    ]);
  }
}
