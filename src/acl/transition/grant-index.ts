/** Indexes the rules of policies, roles and tokens, so that a query visits only those near a changed name. */
import { namespaceOf } from "../../domain/namespaces.ts";
import type { AclPolicy, AclRole, AclToken } from "../../wire/structs/acl.ts";
import { builtInPolicies } from "../rules/built-in.ts";
import { RuleIndex, singleRules, type SingleRule } from "../rules/single-rules.ts";
import { syntheticPoliciesOf } from "../synthetic-policies.ts";
import { idsOf, isPolicy, storedRules, type AclRow, type FindRow, type FindVersions } from "./rows.ts";

/** Asks for the rules that can decide about a name that a changed rule matches. */
export interface RuleQuery {
  /** Rules of one family. */
  readonly changed: readonly SingleRule[];
  /** The state to search. */
  readonly find: FindRow;
}

/** Records that some version of a policy has a rule for a name. */
interface RuleReference extends Pick<SingleRule, "family" | "name"> {
  readonly policyId: string;
}

/** The direct grants of a token, or of one version of a role. */
interface Grants {
  /** The rules of its service identities, node identities and templated policies. */
  readonly identities: RuleIndex<SingleRule>;
  /** One index of all its small policies, so that a query need not visit each of them. */
  readonly smallPolicies: RuleIndex<RuleReference>;
  /** The policies with more rules than it has links. Copying their names for each holder would be quadratic. */
  readonly largePolicyIds: readonly string[];
}

/** Indexes each version of a policy or role once, for all holders. */
export class GrantIndex {
  readonly #versionsOf: FindVersions;
  readonly #isDefault: boolean;
  readonly #policies = new Map<AclPolicy, RuleIndex<SingleRule>>();
  readonly #grants = new Map<AclToken | AclRole, Grants>();
  readonly #identities = new Map<string, readonly SingleRule[]>();
  /** The results for large policies, which all holders share that get the same query. */
  readonly #largeResults = new WeakMap<
    RuleQuery["changed"],
    Map<AclRow | undefined, readonly SingleRule[]>
  >();

  /** `isDefault` marks the rules as those of a namespace's defaults, which a token's own rules override. */
  constructor(versionsOf: FindVersions, { isDefault }: { readonly isDefault: boolean }) {
    this.#versionsOf = versionsOf;
    this.#isDefault = isDefault;
  }

  /** Returns `undefined` unless the row is a policy. */
  policyRules(row: AclRow | undefined): RuleIndex<SingleRule> | undefined {
    if (row === undefined || !isPolicy(row)) return undefined;
    return this.#policies.getOrInsertComputed(row, () => {
      const { ID: id, Name: name } = row;
      const isGlobal = builtInPolicies.some((one) => one.id === id);
      const rules = storedRules(row.Rules) ?? { rules: [] };
      const policy = { id, name, rules, namespace: namespaceOf(row), isGlobal, isDefault: this.#isDefault };
      return new RuleIndex(singleRules(policy, row.Datacenters ?? []));
    });
  }

  identityRules(holder: AclToken | AclRole): readonly SingleRule[] {
    return this.#grantsOf(holder).identities.items;
  }

  /** Searches the grants of a token and of its roles. Looks up only the rows that can alter the result. */
  search(token: AclToken, query: RuleQuery): readonly SingleRule[] {
    const roles = idsOf(token.Roles).flatMap((id) => {
      const row = query.find(id);
      return row === undefined || isPolicy(row) ? [] : row;
    });
    return [token, ...roles].flatMap((holder) => this.#searchGrants(this.#grantsOf(holder), query));
  }

  #searchGrants(
    { identities, smallPolicies, largePolicyIds }: Grants,
    { changed, find }: RuleQuery,
  ): readonly SingleRule[] {
    const inSmall = smallPolicies
      .around(changed)
      .flatMap((reference) => this.policyRules(find(reference.policyId))?.at(reference) ?? []);

    const results = this.#largeResults.getOrInsertComputed(changed, () => new Map());
    const inLarge = largePolicyIds.flatMap((id) =>
      results.getOrInsertComputed(find(id), (row) => this.policyRules(row)?.around(changed) ?? []),
    );
    return [...identities.around(changed), ...inSmall, ...inLarge];
  }

  #grantsOf(holder: AclToken | AclRole): Grants {
    return this.#grants.getOrInsertComputed(holder, () => {
      const ids = idsOf(holder.Policies);
      const { large = [], small = [] } = Object.groupBy(ids, (id) =>
        this.#rulesByVersion(id).some((rules) => rules.length > ids.length) ? "large" : "small",
      );
      return {
        identities: new RuleIndex(this.#splitIdentities(holder)),
        smallPolicies: new RuleIndex(small.flatMap((id) => this.#referencesTo(id))),
        largePolicyIds: large,
      };
    });
  }

  #rulesByVersion(policyId: string): readonly (readonly SingleRule[])[] {
    return this.#versionsOf(policyId).map((row) => this.policyRules(row)?.items ?? []);
  }

  /** Returns one reference for each name in any version of a policy. */
  #referencesTo(policyId: string): readonly RuleReference[] {
    const references = new Map<string, RuleReference>();
    for (const { family, name } of this.#rulesByVersion(policyId).flat()) {
      references.set(`${family} ${name}`, { family, name, policyId });
    }
    return [...references.values()];
  }

  #splitIdentities(holder: AclToken | AclRole): readonly SingleRule[] {
    const namespace = namespaceOf(holder);
    return syntheticPoliciesOf(holder).flatMap(({ id, name, rules: text, isGlobal = false, datacenters }) =>
      this.#identities.getOrInsertComputed(JSON.stringify([id, namespace, datacenters]), () => {
        const rules = storedRules(text) ?? { rules: [] };
        const policy = { id, name, rules, namespace, isGlobal, isDefault: this.#isDefault };
        return singleRules(policy, datacenters ?? []);
      }),
    );
  }
}
