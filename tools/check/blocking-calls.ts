/**
 * Rejects synchronous file calls in product code, since one on a hung volume freezes the whole agent.
 *
 * It matches names and follows no call graph. `blocking-calls.table.ts` lists the functions that may block, and the
 * helpers whose callers must be listed too. A timer's callback does not inherit the exception of its function.
 */
import * as childProcess from "node:child_process";
import * as fs from "node:fs";
import { Visitor, type ParseResult, type Span } from "oxc-parser";
import { blockingExceptions, blockingHelpers } from "./blocking-calls.table.ts";
import { lineOf } from "./imports.ts";
import { isTestFile } from "./source-files.ts";

const blockingNames = [
  ...[...Object.keys(fs), ...Object.keys(childProcess)].filter((name) => name.endsWith("Sync")),
  ...blockingHelpers,
];
/** Prefilter for the AST walk. */
const blockingWord = new RegExp(`\\b(?:${blockingNames.join("|")})\\b`, "u");
const timerCallee = /\b(?:setTimeout|setInterval|setImmediate|every|after)$/u;
const table = "tools/check/blocking-calls.table.ts";

interface Named extends Span {
  readonly name: string;
}

/** Skips the client library, which is no part of an agent. */
export function blockingCallProblems(path: string, parsed: ParseResult, text: string): readonly string[] {
  if (!path.startsWith("src/") || path.startsWith("src/sdk/") || isTestFile(path)) return [];
  const listed = blockingExceptions.flatMap(({ functions }) => functions[path.slice("src/".length)] ?? []);
  const uses = blockingWord.test(text) ? findUses(parsed, text) : [];
  return [
    ...uses
      .filter(({ owner }) => !listed.includes(owner))
      .map(
        ({ name, start, owner }) =>
          `${path}:${lineOf(text, start)}: ${name} blocks in ${owner}: use node:fs/promises, or give a reason in ${table}`,
      ),
    ...listed
      .filter((name) => !uses.some(({ owner }) => owner === name))
      .map((name) => `${path}:1: ${name} does not block: remove it from ${table}`),
  ];
}

/** Returns each mention of a blocking name outside the imports, with the innermost named function around it. */
function findUses(
  { program, module }: ParseResult,
  text: string,
): readonly (Named & { readonly owner: string })[] {
  const names = new Set(blockingNames);
  for (const { importName, localName } of module.staticImports.flatMap(({ entries }) => entries))
    if (names.has(importName.name ?? "")) names.add(localName.value);
  const scopes: Named[] = [];
  const uses: Named[] = [];
  const textOf = ({ start, end }: Span): string => text.slice(start, end);
  const declare = ({ start, end }: Span, key: Span | null, value: { readonly type: string } | null): void => {
    if (key !== null && value?.type.includes("Function") === true)
      scopes.push({ start, end, name: textOf(key) });
  };
  new Visitor({
    FunctionDeclaration: (node) => declare(node, node.id, node),
    VariableDeclarator: (node) => declare(node, node.id, node.init),
    MethodDefinition: (node) => declare(node, node.key, node.value),
    PropertyDefinition: (node) => declare(node, node.key, node.value),
    Property: (node) => declare(node, node.key, node.value),
    CallExpression: ({ start, end, callee }) => {
      if (timerCallee.test(textOf(callee))) scopes.push({ start, end, name: "a timer" });
    },
    Identifier: (node) => {
      if (names.has(node.name) && !module.staticImports.some((one) => contains(one, node))) uses.push(node);
    },
  }).visit(program);
  return uses.map((use) => ({
    ...use,
    owner: scopes.findLast((one) => contains(one, use))?.name ?? "the module",
  }));
}

function contains(outer: Span, inner: Span): boolean {
  return outer.start <= inner.start && inner.end <= outer.end;
}
