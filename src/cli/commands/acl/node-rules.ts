/** Advice for generated ACL rules that name a node, and so stop working when something moves to another. */

/** Matches a line of `renderRules`, whose quoted name has no line break. */
const nodeRule = /^( *)(agent|node|session) ".*" (\{ policy = "\w+" \})$/u;

export const nodeRulesWarning =
  "Warning: some rules name nodes. On other nodes, requests are denied and instances are hidden without an error. " +
  "If the application or a service that it discovers can move, use the rules in the comments instead.";

/** Returns a comment with the rule that covers every node; `undefined` if the line is no rule for one node. */
export function widerRuleComment(line: string): string | undefined {
  const [, indent, resource, body] = nodeRule.exec(line) ?? [];
  return resource === undefined ? undefined : `${indent}# On any node: ${resource}_prefix "" ${body}`;
}

/** Adds one comment after each run of rules that a wider rule would replace. */
export function withWiderRules(rules: string): string {
  const lines = rules.split("\n");
  const comments = lines.map(widerRuleComment);
  return lines
    .flatMap((line, at) => {
      const comment = comments[at];
      return comment === undefined || comment === comments[at + 1] ? [line] : [line, comment];
    })
    .join("\n");
}
