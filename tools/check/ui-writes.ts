/**
 * Rejects a page of the web UI that writes by itself.
 *
 * A declaration writes if it names a route or method other than GET, gives a request a JSON body, or uses a declaration
 * that writes. In `src/ui`, only the files in `writers` may have one. Pages may import their `Writer` and `Resource`
 * objects, which nothing but `useWrite` can run.
 */
import { posix } from "node:path";
import { parseSync, Visitor, type Program, type Span } from "oxc-parser";
import { lineOf } from "./imports.ts";
import { isTestFile } from "./source-files.ts";

const writersFolder = "src/ui/writers/";
const scopeFile = "src/ui/writes/scope.ts";

/** Declarations that look like writes, but change nothing that a page shows. */
const exemptDeclarations: ReadonlySet<string> = new Set([
  // Tables of routes, and the client itself.
  ...["Tokens", "Policies", "Roles", "BindingRules", "AuthMethods"].map(
    (kind) => `src/client/acl/store.ts#acl${kind}`,
  ),
  "src/client/http/api.ts#requestOf",
  "src/client/http/http-client.ts#HttpClient",
  // Reads that need a body.
  "src/client/acl/acl.ts#authorize",
  "src/client/kv/batch.ts#supportsBatches",
  "src/client/kv/changes.ts#kvGetMany",
  // The operator's own login.
  ...["beginBrowserLogin", "endBrowserLogin", "logOut"].map((name) => `src/client/acl/login.ts#${name}`),
]);

const writeMethod = /^(?:PUT|POST|DELETE|PATCH)(?: |$)/u;
/** These functions only render a request for the user to copy. */
const renderers: ReadonlySet<string> = new Set(["apiHref", "curlCommand"]);
const rawSenders: ReadonlySet<string> = new Set(["sendBeacon", "XMLHttpRequest"]);

interface Declaration {
  /** `PATH#NAME`. A statement without a name, such as a list of exports, stands for every name of its file. */
  readonly id: string;
  readonly path: string;
  readonly line: number;
  /** The text by which it writes directly, if any. */
  readonly write: string | undefined;
  /** IDs of the declarations that it uses; `PATH#*` for a whole module. */
  readonly uses: readonly string[];
}

/** `sources` has the texts by path. */
export function uiWriteProblems(sources: ReadonlyMap<string, string>): readonly string[] {
  const declarations = [...sources]
    .filter(([path]) => /^src\/(?:ui|client)\//u.test(path) && !isTestFile(path) && path !== scopeFile)
    .flatMap(([path, text]) => parseDeclarations(path, text))
    .filter(({ id }) => !exemptDeclarations.has(id));
  const mayWrite = ({ path }: Declaration): boolean =>
    path.startsWith("src/client/") || path.startsWith(writersFolder);

  const writing = new Set<string>();
  const causeOf = ({ write, uses }: Declaration): string | undefined =>
    write ?? uses.find((id) => writing.has(id) || writing.has(id.replace(/#.*/u, "#")));
  for (let count = -1; count !== writing.size;) {
    count = writing.size;
    for (const { id, path } of declarations.filter((one) => mayWrite(one) && causeOf(one) !== undefined)) {
      writing.add(id).add(`${path}#*`);
    }
  }

  return declarations
    .filter((one) => !mayWrite(one) && causeOf(one) !== undefined)
    .map(
      (one) =>
        `${one.path}:${one.line}: writes by itself (${causeOf(one)}): declare a writer in ${writersFolder}`,
    );
}

function parseDeclarations(path: string, text: string): readonly Declaration[] {
  const { program, module } = parseSync(path, text);
  const resolve = (specifier: string): string => posix.join(posix.dirname(path), specifier);
  const imported = new Map(
    module.staticImports.flatMap(({ moduleRequest, entries }) =>
      entries
        .filter(({ isType }) => !isType)
        .map(({ localName, importName }) => [
          localName.value,
          `${resolve(moduleRequest.value)}#${importName.name ?? "*"}`,
        ]),
    ),
  );

  return program.body.flatMap((statement) => {
    const source = text.slice(statement.start, statement.end);
    const isWriter =
      path.startsWith(writersFolder) && /^export const \w+: (?:Writer|Resource)</u.test(source);
    if (isWriter || /^(?:import|(?:export )?(?:type|interface)) /u.test(source)) return [];

    const name = /^(?:export )?(?:async )?(?:function\*?|const|let|class) (\w+)/u.exec(source)?.[1] ?? "";
    const { write, names, modules } = scanStatement({ ...program, body: [statement] }, path);
    const uses = [
      ...names.map((used) => imported.get(used) ?? `${path}#${used}`),
      ...modules.map((specifier) => `${resolve(specifier)}#*`),
    ];
    return { id: `${path}#${name}`, path, line: lineOf(text, statement.start), write, uses };
  });
}

function scanStatement(
  program: Program,
  path: string,
): { write: string | undefined; names: string[]; modules: string[] } {
  const [writes, names, modules]: [string[], string[], string[]] = [[], [], []];
  const rendered: Span[] = [];
  const addText = (value: unknown, { start }: Span): void => {
    const isRendered = rendered.some((call) => call.start < start && start < call.end);
    if (typeof value === "string" && writeMethod.test(value) && !isRendered) writes.push(value);
  };

  new Visitor({
    CallExpression: (call) => {
      if (call.callee.type === "Identifier" && renderers.has(call.callee.name)) rendered.push(call);
    },
    Literal: (node) => addText(node.value, node),
    TemplateElement: (node) => addText(node.value.raw, node),
    ObjectExpression: ({ properties }) => {
      const hasBody = properties.some(
        (one) => one.type === "Property" && one.key.type === "Identifier" && one.key.name === "json",
      );
      if (hasBody && path.startsWith("src/client/")) writes.push("json");
    },
    Identifier: ({ name }) => (rawSenders.has(name) ? writes : names).push(name),
    ImportExpression: ({ source }) => {
      if (source.type === "Literal") modules.push(String(source.value));
    },
    ExportAllDeclaration: ({ source }) => modules.push(source.value),
    Property: ({ key, value }) => {
      const isMethod = key.type === "Identifier" && key.name === "method";
      if (isMethod && value.type === "Literal") addText(String(value.value).toUpperCase(), value);
    },
    ExportNamedDeclaration: ({ source }) => source && modules.push(source.value),
  }).visit(program);

  // Either name lets a page run a writer without `useWrite`.
  const bypass = names.find((name) => name === "WriteAgent" || name === "openScope");
  if (bypass !== undefined && !path.startsWith("src/ui/writes/")) writes.push(bypass);
  return { write: writes[0], names, modules };
}
