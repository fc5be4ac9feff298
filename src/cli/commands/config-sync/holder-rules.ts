/** Indexes the rules that a token or role has in any state of a run. */
import { builtInPolicies } from "../../../acl/rules/built-in.ts";
import { RuleFamily, singleRules, type SingleRule } from "../../../acl/rules/single-rules.ts";
import { syntheticPoliciesOf, type GrantHolder } from "../../../acl/synthetic-policies.ts";
import { defaultsHolder } from "../../../acl/token-authorizer.ts";
import type { AuthorizerLinks } from "../../../acl/authorizer.ts";
import type { AclPolicy, AclToken } from "../../../client/config-sync/cluster.ts";
import { namespaceOf } from "../../../domain/namespaces.ts";
import { isPolicy, storedRules, type AclRow } from "./access.ts";

/** Finds a policy or role by its folded ID, in one state. */
export type FindRow = (id: string) => AclRow | undefined;

export interface Holder {
  readonly token: AclToken;
  /** Those of its namespace. */
  readonly defaults: AuthorizerLinks | undefined;
}

/** Parses each policy and identity once for all holders. */
export class RuleSplitter {
  readonly #known = [false, true].map(() => new Map<AclPolicy | string, readonly SingleRule[]>());

  ofPolicy(policy: AclPolicy, isDefault: boolean): readonly SingleRule[] {
    return this.#cached(policy, isDefault, () => {
      const { ID: id, Name: name } = policy;
      const isGlobal = builtInPolicies.some((one) => one.id === id);
      const rules = storedRules(policy.Rules) ?? { rules: [] };
      return singleRules(
        { id, name, rules, namespace: namespaceOf(policy), isGlobal, isDefault },
        policy.Datacenters ?? [],
      );
    });
  }

  ofIdentities(holder: GrantHolder, namespace: string, isDefault: boolean): readonly SingleRule[] {
    return syntheticPoliciesOf(holder).flatMap(({ id, name, rules: text, isGlobal, datacenters }) =>
      this.#cached(JSON.stringify([id, namespace, datacenters]), isDefault, () => {
        const rules = storedRules(text) ?? { rules: [] };
        return singleRules(
          { id, name, rules, namespace, isGlobal: isGlobal === true, isDefault },
          datacenters ?? [],
        );
      }),
    );
  }

  #cached(
    key: AclPolicy | string,
    isDefault: boolean,
    split: () => readonly SingleRule[],
  ): readonly SingleRule[] {
    return this.#known[Number(isDefault)]?.getOrInsertComputed(key, split) ?? [];
  }
}

export class HolderRules {
  /** By a rule's identity: the versions of a role and a policy that together give it. */
  readonly #sources = new Map<string, (readonly AclRow[])[]>();
  /** By the folded ID of a role or policy. */
  readonly #ofRow = new Map<string, Map<string, SingleRule>>();
  readonly #families: ReadonlyMap<string, RuleFamily>;

  /** `versionsOf` returns every version that a row can have. */
  constructor(
    { token, defaults }: Holder,
    versionsOf: (id: string) => readonly AclRow[],
    splitter: RuleSplitter,
  ) {
    const all = new Map<string, SingleRule>();
    const add = (rules: readonly SingleRule[], rows: readonly AclRow[]): void => {
      for (const rule of rules) {
        all.set(rule.identity, rule);
        this.#sources.getOrInsertComputed(rule.identity, () => []).push(rows);
        for (const { ID } of rows) {
          this.#ofRow
            .getOrInsertComputed(ID.toLowerCase(), () => new Map<string, SingleRule>())
            .set(rule.identity, rule);
        }
      }
    };
    const visit = (
      holder: AclToken | Exclude<AclRow, AclPolicy>,
      via: readonly AclRow[],
      isDefault: boolean,
    ): void => {
      add(splitter.ofIdentities(holder, namespaceOf(holder), isDefault), via);
      const links = [holder.Policies ?? [], "Roles" in holder ? (holder.Roles ?? []) : []].flat();
      for (const row of links.flatMap(({ ID }) => versionsOf(ID.toLowerCase()))) {
        if (isPolicy(row)) add(splitter.ofPolicy(row, isDefault), [...via, row]);
        else visit(row, [row], isDefault);
      }
    };

    visit(token, [], false);
    if (defaults !== undefined) visit(defaultsHolder(defaults), [], true);
    const grouped = Map.groupBy(all.values(), ({ family }) => family);
    this.#families = new Map([...grouped].map(([family, rules]) => [family, new RuleFamily(rules)]));
  }

  has({ identity }: SingleRule, find: FindRow): boolean {
    return (
      this.#sources.get(identity)?.some((rows) => rows.every((row) => find(row.ID.toLowerCase()) === row)) ===
      true
    );
  }

  /** For each family whose rules the change of one row alters, returns the rules around those. */
  affectedBy(id: string, before: FindRow, after: FindRow): readonly (readonly SingleRule[])[] {
    const changed = [...(this.#ofRow.get(id)?.values() ?? [])].filter(
      (rule) => this.has(rule, before) !== this.has(rule, after),
    );
    return Array.from(
      Map.groupBy(changed, ({ family }) => family),
      ([family, rules]) => this.#families.get(family)?.around(rules) ?? [],
    );
  }
}
