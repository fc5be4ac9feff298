/** Renders rules as HCL that `parseRules` accepts. */
import type { Rule } from "./rule-set.ts";

/** One rule on one line: `key_prefix "app/" { policy = "read" }`. */
export function renderRule(rule: Rule): string {
  const { resource, scope, name, level, intentions } = rule;
  if (scope === "all") return `${resource} = "${level}"`;
  const word = scope === "prefix" ? `${resource}_prefix` : resource;
  const more = intentions === undefined ? "" : `, intentions = "${intentions}"`;
  return `${word} ${quoteHcl(name)} { policy = "${level}"${more} }`;
}

/** Renders one rule per line. */
export function renderRules(rules: readonly Rule[]): string {
  return rules.map(renderRule).join("\n");
}

/** Wraps rendered rules in a namespace block; "" if there are none. */
export function renderBlock(namespace: string, rules: string): string {
  return rules && `namespace ${quoteHcl(namespace || "default")} {\n${rules.replaceAll(/^/gmu, "  ")}\n}`;
}

/** Also escapes `$` before a brace, which would start an interpolation. */
function quoteHcl(text: string): string {
  const escaped = text.replace(/[\\"\u0000-\u001f]|\$(?=\{)/gu, (char) => {
    if (char === "\\" || char === '"') return `\\${char}`;
    return `\\x${char.charCodeAt(0).toString(16).padStart(2, "0")}`;
  });
  return `"${escaped}"`;
}
