/** Checks the text of a policy with the servers' own parser and authorizer. */
import { explain } from "../../acl/rules/explain.ts";
import { parseRules, RulesError } from "../../acl/rules/parse.ts";
import { renderRule } from "../../acl/rules/render.ts";
import type { Rule } from "../../acl/rules/rule-set.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { policiesIn } from "../../acl/rules/namespace-rules.ts";

export type ParsedPolicy =
  /** `rules` apply in the policy's own namespace. `all` and `count` include those in the blocks of others. */
  | {
      readonly kind: "valid";
      readonly rules: readonly Rule[];
      readonly all: readonly Rule[];
      readonly count: number;
    }
  /** `line` starts at 1, and is undefined if the message names none. */
  | { readonly kind: "invalid"; readonly message: string; readonly line: number | undefined };

export function parsePolicy(source: string, namespace = ""): ParsedPolicy {
  try {
    const parsed = parseRules(source, namespace);
    const { blocks = [] } = parsed;
    const all = [parsed, ...blocks].flatMap(({ rules }) => rules);
    const own = policiesIn([{ id: "", name: "", rules: parsed, namespace }], namespace);
    const count = all.length + blocks.filter(({ level }) => level !== undefined).length;
    return { kind: "valid", rules: own.flatMap(({ rules }) => rules.rules), all, count };
  } catch (error) {
    if (!(error instanceof RulesError)) throw error;
    const line = /\bAt (\d+):\d+/u.exec(error.message)?.[1];
    return { kind: "invalid", message: error.message, line: line === undefined ? undefined : Number(line) };
  }
}

/** A rule whose name contains `*`, which matches only itself. */
export interface Wildcard {
  readonly name: string;
  /** Prefix rule that was probably meant. */
  readonly replacement: string;
}

export function findWildcards(rules: readonly Rule[]): readonly Wildcard[] {
  return rules
    .filter(({ name }) => name.includes("*"))
    .map((rule) => ({
      name: rule.name,
      replacement: renderRule({ ...rule, scope: "prefix", name: rule.name.slice(0, rule.name.indexOf("*")) }),
    }));
}

export type Permission = Parameters<typeof explain>[1]["permission"];

/** Tests a permission against these rules alone. `rule` is undefined if none matches, so the default policy decides. */
export function testPermission(
  rules: readonly Rule[],
  { permission, name }: { readonly permission: Permission; readonly name: string },
): { readonly isAllowed: boolean; readonly rule: string | undefined; readonly missing: string } {
  const policies = [{ id: "", name: "", rules: { rules } }];
  const verdict = explain(
    { accessor: "", policies, defaultPolicy: "deny", keyListPolicy: true },
    { permission, name: permission.startsWith("key:") ? utf8ByteString(name) : name, names: "one" },
  );
  return {
    isAllowed: verdict.Allowed === "yes",
    rule: verdict.DecidedBy?.Rule,
    missing: verdict.MissingRules,
  };
}
