/** Finds the rules that a write changes, and the rules of a holder that bear on them. */
import type { AclToken } from "../../wire/structs/acl.ts";
import type { AuthorizerLinks } from "../authorizer.ts";
import type { SingleRule } from "../rules/single-rules.ts";
import { defaultsHolder } from "../token-authorizer.ts";
import { GrantIndex, type RuleQuery } from "./grant-index.ts";
import type { Holder } from "./holders.ts";
import { isPolicy, linkedPolicyIds, type AclRow, type FindRow, type FindVersions } from "./rows.ts";

export class HolderRules {
  readonly #own: GrantIndex;
  readonly #inherited: GrantIndex;
  /** One token for each namespace's defaults, since the index finds a token by identity. */
  readonly #defaultsHolders = new Map<AuthorizerLinks, AclToken>();

  /** A row is indexed once, so an interim version must not name anything that its first and last version lack. */
  constructor(versionsOf: FindVersions) {
    this.#own = new GrantIndex(versionsOf, { isDefault: false });
    this.#inherited = new GrantIndex(versionsOf, { isDefault: true });
  }

  /** Returns the rules that only one of two versions of a row gives, by family. */
  difference(
    stored: AclRow | undefined,
    written: AclRow | undefined,
    find: FindRow,
  ): ReadonlyMap<string, readonly SingleRule[]> {
    const shared = new Set(linkedPolicyIds(stored)).intersection(new Set(linkedPolicyIds(written)));
    const byIdentity = (row: AclRow | undefined): ReadonlyMap<string, SingleRule> => {
      const linked = linkedPolicyIds(row).filter((id) => !shared.has(id));
      const rules = [row, ...linked.map(find)].flatMap((one) => this.#directRules(one));
      return new Map(rules.map((rule) => [rule.identity, rule]));
    };

    const [before, after] = [byIdentity(stored), byIdentity(written)];
    const changed = [...before.values(), ...after.values()].filter(
      ({ identity }) => before.has(identity) !== after.has(identity),
    );
    return Map.groupBy(changed, ({ family }) => family);
  }

  /** Searches the holder's own rules and those of its namespace's defaults. */
  search({ token, defaults }: Holder, query: RuleQuery): readonly SingleRule[] {
    const own = this.#own.search(token, query);
    if (defaults === undefined) return own;
    const inherited = this.#defaultsHolders.getOrInsertComputed(defaults, defaultsHolder);
    return [...own, ...this.#inherited.search(inherited, query)];
  }

  /** Returns a text that is equal only for holders with the same rules of the family, in every state. */
  keyOf({ token, defaults }: Holder, family: string): string {
    const identities = this.#own.identityRules(token).filter((rule) => rule.family === family);
    return JSON.stringify([
      family,
      token.Policies,
      token.Roles,
      defaults,
      identities.map(({ identity }) => identity),
    ]);
  }

  /** Returns the rules of a policy, or of a role's identities. */
  #directRules(row: AclRow | undefined): readonly SingleRule[] {
    if (row === undefined) return [];
    return isPolicy(row) ? (this.#own.policyRules(row)?.items ?? []) : this.#own.identityRules(row);
  }
}
