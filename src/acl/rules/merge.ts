/**
 * Merges the rules of several policies.
 *
 * For the same name, `deny` wins, then the higher level. A shorter prefix in one policy never weakens a longer one in
 * another. Source: Consul's acl/policy_merger.go.
 */
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import type { Resource } from "../../wire/acl/permission.ts";
import type { Level, PolicyRules, Rule } from "./rule-set.ts";
import { completeWork, forEachSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";

/** An effective rule and its source policy. */
export interface MergedRule {
  readonly name: string;
  readonly isPrefix: boolean;
  readonly level: Level;
  readonly rule: Rule;
  readonly policy: PolicyRules;
}

const precedence: Readonly<Record<Level, number>> = { read: 0, list: 1, write: 2, deny: 3 };

/** Returns the effective rules by resource. */
export function mergeRules(policies: readonly PolicyRules[]): ReadonlyMap<Resource, readonly MergedRule[]> {
  return completeWork(mergeRulesSliced(policies));
}

export function* mergeRulesSliced(
  policies: readonly PolicyRules[],
): SlicedWork<ReadonlyMap<Resource, readonly MergedRule[]>> {
  const merged = new Merger();
  for (const policy of policies) {
    yield;
    yield* forEachSliced(policy.rules.rules, (rule) => {
      merged.add(rule.resource, { ...common(policy, rule), level: rule.level });
      if (rule.resource === "service" && rule.intentions !== undefined) {
        merged.add("intention", { ...common(policy, rule), level: rule.intentions });
      }
    });
  }
  // Without an explicit intention rule, derive one from the merged service rule.
  yield* forEachSliced(merged.of("service"), (service) => {
    if (!merged.has("intention", service)) merged.add("intention", { ...service, level: implied(service) });
  });
  return merged.all();
}

function common(policy: PolicyRules, rule: Rule): Omit<MergedRule, "level"> {
  // Keys are checked as byte strings.
  const name = rule.resource === "key" ? utf8ByteString(rule.name) : rule.name;
  return { name, isPrefix: rule.scope !== "exact", rule, policy };
}

/** Service read or write implies intention read only. */
function implied({ level }: MergedRule): Level {
  return level === "deny" ? "deny" : "read";
}

class Merger {
  readonly #byResource = new Map<Resource, Map<string, MergedRule>>();

  add(resource: Resource, rule: MergedRule): void {
    const rules = this.#byResource.getOrInsertComputed(resource, () => new Map<string, MergedRule>());
    const known = rules.get(identity(rule));
    if (known === undefined || precedence[rule.level] > precedence[known.level]) {
      rules.set(identity(rule), rule);
    }
  }

  has(resource: Resource, rule: MergedRule): boolean {
    return this.#byResource.get(resource)?.has(identity(rule)) ?? false;
  }

  of(resource: Resource): readonly MergedRule[] {
    return [...(this.#byResource.get(resource)?.values() ?? [])];
  }

  all(): ReadonlyMap<Resource, readonly MergedRule[]> {
    return new Map([...this.#byResource].map(([resource, rules]) => [resource, [...rules.values()]]));
  }
}

function identity({ name, isPrefix }: MergedRule): string {
  return `${isPrefix ? "p" : "e"}${name}`;
}
