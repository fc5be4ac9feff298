/**
 * Keeps the core's statements plain, where the linter has no rule: no assignment is used as a value, no declaration
 * packs several values, and no getter assigns a field.
 */
import { Visitor, type Node, type ParseResult, type Span } from "oxc-parser";
import { isTestFile } from "./source-files.ts";

/** `.oxlintrc.json` has the same folders. */
const coreFolders = ["src/server/", "src/rpc/", "src/raft/", "src/agent/servers/"];
/** Its `authorizer` must record each use, and implements a property that is a plain field in other callers. */
const cachingGetterFile = "src/server/caller.ts";

function isCoreSource(path: string): boolean {
  if (isTestFile(path)) return false;
  return coreFolders.some((folder) => path.startsWith(folder));
}

export function plainStatementProblems(path: string, parsed: ParseResult, text: string): readonly string[] {
  if (!isCoreSource(path)) return [];

  const problems: string[] = [];
  const report = ({ start }: Span, sentence: string): void => {
    problems.push(`${path}:${text.slice(0, start).split("\n").length}: ${sentence}`);
  };

  // The visitor enters a parent before its children, which fills both in time.
  const discarded = new Set<Node | null>();
  const getters: Span[] = [];
  const addGetter = (node: Span & { readonly kind: string }): void => {
    if (node.kind === "get" && path !== cachingGetterFile) getters.push(node);
  };
  const checkAssignment = (node: Node, target: Node): void => {
    if (!discarded.has(node)) report(node, "an assignment used as a value: make it a statement");
    if (target.type === "MemberExpression" && getters.some(({ end }) => node.start < end)) {
      report(node, "a getter that changes state: make it a method, named for the change");
    }
  };

  new Visitor({
    ExpressionStatement: ({ expression }) =>
      void discarded.add(expression.type === "ParenthesizedExpression" ? expression.expression : expression),
    ForStatement: ({ init, update }) => void discarded.add(init).add(update),
    MethodDefinition: addGetter,
    Property: addGetter,
    AssignmentExpression: (node) => checkAssignment(node, node.left),
    UpdateExpression: (node) => checkAssignment(node, node.argument),
    VariableDeclarator: ({ id, init }) => {
      if (id.type === "ArrayPattern" && listsValues(init)) {
        report(id, "a packed declaration: declare one name at a time");
      }
    },
  }).visit(parsed.program);
  return problems;
}

function listsValues(node: Node | null): boolean {
  if (node?.type === "TSAsExpression") return listsValues(node.expression);
  return node?.type === "ArrayExpression" && node.elements.every((one) => one?.type !== "SpreadElement");
}
