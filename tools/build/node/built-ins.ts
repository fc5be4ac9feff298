/**
 * Finds the built-ins that bundled code uses, and that one runtime has and another lacks. It reads the bundle, so
 * that it covers the dependencies too.
 *
 * Without types, an instance method is recognized by its name. It is missed if the code or another built-in has a
 * member of that name. New options of an existing function are missed too.
 */
import { parseSync, Visitor, type Node } from "oxc-parser";
import { assert } from "../../../src/lib/assert.ts";

export interface Uses {
  /** Identifiers and member chains, with imports resolved: `Promise.try`, `node:fs.glob`. */
  readonly paths: ReadonlySet<string>;
  /** Names of the called methods that the code does not define. */
  readonly methods: ReadonlySet<string>;
}

/** The path of a declared name. It hides no global, since the bundler renames a declaration that would. */
const local = "local";

/** Methods of collections and strings that return an iterator. */
const iteratorSources: ReadonlySet<string> = new Set(["keys", "values", "entries", "matchAll"]);

function memberOf(node: Node): string | undefined {
  const isNamed = node.type === "MemberExpression" && !node.computed && node.property.type === "Identifier";
  return isNamed ? node.property.name : undefined;
}

function moduleOf(node: Node | undefined): string | undefined {
  const name = node?.type === "Literal" ? String(node.value) : undefined;
  return name === undefined || name.includes(":") ? name : `node:${name}`;
}

function pathOf(node: Node, aliases: ReadonlyMap<string, string>): string | undefined {
  if (node.type === "Identifier") return aliases.get(node.name) ?? node.name;
  if (node.type === "AwaitExpression") return pathOf(node.argument, aliases);
  if (node.type === "ImportExpression") return moduleOf(node.source);
  if (node.type === "CallExpression") {
    const callee = pathOf(node.callee, aliases) ?? "";
    if (/^_*require$|\.getBuiltinModule$/u.test(callee)) return moduleOf(node.arguments[0]);
    const isIterator = iteratorSources.has(memberOf(node.callee) ?? "") && !callee.startsWith("Object.");
    return isIterator ? "Iterator.prototype" : undefined;
  }
  if (node.type !== "MemberExpression") return undefined;

  const [owner, member] = [pathOf(node.object, aliases), memberOf(node)];
  if (owner === undefined || member === undefined) return undefined;
  return owner === "globalThis" ? member : `${owner}.${member}`;
}

export function usesOf(code: string): Uses {
  const { program, errors } = parseSync("bundle.js", code, { preserveParens: false });
  assert(errors.length === 0, "a bundle is valid JavaScript");

  const aliases = new Map<string, string>();
  const declare = (id: Node | null): void => {
    if (id?.type === "Identifier" && !aliases.has(id.name)) aliases.set(id.name, local);
  };
  const defined = new Set<string | undefined>();
  const define = ({ key }: { readonly key: Node }): void => void defined.add(pathOf(key, new Map()));
  new Visitor({
    ImportDeclaration: ({ source, specifiers }) => {
      for (const one of specifiers) {
        const member = one.type === "ImportSpecifier" ? `.${pathOf(one.imported, new Map())}` : "";
        aliases.set(one.local.name, `${moduleOf(source)}${member}`);
      }
    },
    VariableDeclarator: ({ id, init }) => {
      const path = init === null ? undefined : pathOf(init, new Map());
      declare(id);
      if (path?.startsWith("node:") !== true) return;

      if (id.type === "Identifier") aliases.set(id.name, path);
      for (const one of id.type === "ObjectPattern" ? id.properties : []) {
        if (one.type !== "Property" || one.value.type !== "Identifier") continue;
        aliases.set(one.value.name, `${path}.${pathOf(one.key, new Map())}`);
      }
    },
    FunctionDeclaration: ({ id }) => declare(id),
    Property: define,
    PropertyDefinition: define,
    MethodDefinition: define,
    AssignmentExpression: ({ left }) => void defined.add(memberOf(left)),
  }).visit(program);

  const paths = new Set(aliases.values());
  const methods = new Set<string>();
  const use = (node: Node): void => void paths.add(pathOf(node, aliases) ?? "");
  new Visitor({
    MemberExpression: use,
    NewExpression: ({ callee }) => use(callee),
    BinaryExpression: ({ operator, right }) => void (operator === "instanceof" && use(right)),
    CallExpression: ({ callee }) => {
      use(callee);
      const name = memberOf(callee);
      if (name !== undefined && !defined.has(name)) methods.add(name);
    },
  }).visit(program);
  return { paths, methods };
}

/** Lists the built-in modules that the code loads. */
export function modulesOf({ paths }: Uses): readonly string[] {
  return [...new Set([...paths].flatMap((path) => /^node:[^.]+/u.exec(path) ?? []))];
}

/** Returns the used names of `newer` that `older` lacks, sorted. An instance method appears as `.name()`. */
export function missingBuiltIns(
  { paths, methods }: Uses,
  { newer, older }: Readonly<Record<"newer" | "older", ReadonlySet<string>>>,
): readonly string[] {
  const newerMethods = new Set([...newer].map((name) => name.split(".prototype.")[1]));
  const olderMembers = new Set([...older].map((name) => name.slice(name.lastIndexOf(".") + 1)));
  const isNew = (name: string): boolean => newerMethods.has(name) && !olderMembers.has(name);

  return [
    ...[...paths].filter((path) => newer.has(path) && !older.has(path)),
    ...[...methods].filter(isNew).map((name) => `.${name}()`),
  ].sort();
}
