/**
 * Architecture check: validates every import against the tables in `layers.ts` and `additions.table.ts`.
 *
 * Reports imports that violate the layers, forbidden modules, files in unknown directories, and cycles. Fails if it
 * finds no files, since an empty check would always pass. `// arch-ignore: REASON` on the same or the previous line
 * suppresses a finding; an unused suppression is reported too.
 */
import { readFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { join, posix } from "node:path";
import { additionProblems, type AdditionImports, type FileImport } from "./additions.ts";
import { additionImports } from "./additions.table.ts";
import { cyclesOf } from "./cycles.ts";
import { type ImportSite, importsOf } from "./imports.ts";
import {
  areaOf,
  mayImport,
  pureAreas,
  purePackages,
  runtimeModules,
  forbiddenWithinArea,
  outerMayImport,
  seedModule,
} from "./layers.ts";
import { codeFolders, filesBelow, isTestFile, isTypeScript } from "./source-files.ts";
import { uiWriteProblems } from "./ui-writes.ts";

/** Result of the check. Each problem is `path:line: message`. */
export interface ArchReport {
  readonly fileCount: number;
  readonly importCount: number;
  readonly excusedCount: number;
  readonly problems: readonly string[];
}

/** Source texts by path relative to the repository, `/`-separated. */
export type Sources = ReadonlyMap<string, string>;

/** Checks layers, cycles, imports of additions and the UI's writes. Throws `SyntaxError` for a malformed file. */
export function checkArchitecture(sources: Sources, listed: AdditionImports = {}): ArchReport {
  const problems: string[] = [];
  const graph = new Map<string, readonly string[]>();
  const imports: FileImport[] = [];
  let importCount = 0;
  let excusedCount = 0;
  for (const [path, source] of sources) {
    const sites = importsOf(path, source);
    importCount += sites.length;
    graph.set(path, targetsOf(path, sites));
    problems.push(...outerProblems(path, sites));
    if (isTestFile(path) || !path.startsWith("src/")) continue;
    if (areaOf(path) === undefined) problems.push(`${path}:1: this folder is not in tools/check/layers.ts`);
    const excuses = parseSuppressions(source);
    for (const site of sites) {
      if (site.specifier?.startsWith("."))
        imports.push({ path, line: site.line, target: resolved(path, site.specifier) });
      const problem = problemWith(path, site, sources);
      if (problem === undefined || isReaderImport(path, source, site)) continue;
      if (excuses.delete(site.line)) excusedCount += 1;
      else problems.push(`${path}:${site.line}: ${problem}`);
    }
    for (const line of excuses.keys()) problems.push(`${path}:${line}: this arch-ignore excuses nothing`);
  }
  problems.push(...additionProblems(imports, listed), ...uiWriteProblems(sources));
  for (const cycle of [...cyclesOf(graph), ...cyclesOf(uiFolderGraph(graph))])
    problems.push(`${cycle[0] ?? ""}:1: import cycle: ${cycle.join(" → ")}`);
  if (sources.size === 0) problems.push("src:1: no file seen: the check looks in the wrong place");
  return { fileCount: sources.size, importCount, excusedCount, problems };
}

/** Checks the direction of imports between `sim`, `tools`, `bench` and `test`. */
function outerProblems(path: string, sites: readonly ImportSite[]): readonly string[] {
  const [from = ""] = path.split("/");
  const allowed = outerMayImport[from];
  if (allowed === undefined) return [];
  return sites.flatMap(({ specifier, line }) => {
    if (!specifier?.startsWith(".")) return [];
    const target = resolved(path, specifier);
    const [to = ""] = target.split("/");
    if (to === from || outerMayImport[to] === undefined || allowed.includes(to)) return [];
    if (target === seedModule && isTestFile(path)) return [];
    return [`${path}:${line}: ${from} may not import ${to} (${specifier})`];
  });
}

/**
 * Lifts each import in the web UI to the two sibling folders that it connects, at any depth. A folder's own files count
 * as its subfolder `*`.
 */
function uiFolderGraph(
  files: ReadonlyMap<string, readonly string[]>,
): ReadonlyMap<string, readonly string[]> {
  const graph = new Map<string, readonly string[]>();
  for (const [path, targets] of files) {
    if (!path.startsWith("src/ui/") || isTestFile(path)) continue;
    const from = foldersOf(path);
    for (const to of targets.map(foldersOf)) {
      const depth = from.findIndex((name, at) => name !== to[at]) + 1;
      if (depth === 0) continue;
      const folder = from.slice(0, depth).join("/");
      graph.set(folder, [...new Set(graph.get(folder)).add(to.slice(0, depth).join("/"))]);
    }
  }
  return graph;
}

function foldersOf(path: string): readonly string[] {
  return [...posix.dirname(path).split("/"), "*"];
}

/** Reads all TypeScript files below `root`. */
function readSources(root: string): Sources {
  const paths = codeFolders.flatMap((folder) => filesBelow(root, folder)).filter(isTypeScript);
  return new Map(paths.map((path) => [path, readFileSync(join(root, path), "utf8")]));
}

/** Returns the suppressed lines: those that end in the comment, and those below a line with only the comment. */
function parseSuppressions(source: string): Map<number, string> {
  const excuses = new Map<number, string>();
  for (const [index, line] of source.split("\n").entries()) {
    const reason = /\/\/ arch-ignore: (\S.{9,})$/.exec(line)?.[1];
    if (reason === undefined) continue;
    const alone = line.trimStart().startsWith("//");
    excuses.set(alone ? index + 2 : index + 1, reason);
  }
  return excuses;
}

/** CLI and UI may derive readers from structs: `reader-plugin.ts` erases the import, and rejects other uses. */
function isReaderImport(path: string, source: string, { line }: ImportSite): boolean {
  const text = source.split("\n")[line - 1] ?? "";
  return /^src\/(?:cli|ui)\//u.test(path) && /^import \* as wire\w+ from "[./]+\/wire\//u.test(text);
}

function problemWith(path: string, site: ImportSite, sources: Sources): string | undefined {
  const { specifier } = site;
  if (specifier === undefined) return "the module is computed, so that no check can follow it";
  return specifier.startsWith(".")
    ? problemWithFile(path, { ...site, specifier }, sources)
    : problemWithModule(path, specifier);
}

function problemWithFile(
  path: string,
  site: ImportSite & { readonly specifier: string },
  sources: Sources,
): string | undefined {
  const target = resolved(path, site.specifier);
  const from = areaOf(path);
  // package.json is the single source of the version.
  if (target === "package.json" && from === "runtime") return undefined;
  if (!target.startsWith("src/")) return `${site.specifier} is outside src`;
  if (isTypeScript(target) && !sources.has(target)) return `${site.specifier} names no file`;
  if (isTestFile(target)) return `${target} is there for tests only`;
  const room = forbiddenWithinArea.find(([one, other]) => path.startsWith(one) && target.startsWith(other));
  if (room !== undefined) return `${room[0]} may not import ${room[1]} (${site.specifier})`;
  const to = areaOf(target);
  if (from === undefined || to === undefined || from === to) return undefined;
  const reach = mayImport[from][to];
  if (reach === undefined) return `${from} may not import ${to} (${site.specifier})`;
  if (reach === "type" && site.kind !== "type") return `${from} may only \`import type\` from ${to}`;
  return undefined;
}

function problemWithModule(path: string, specifier: string): string | undefined {
  const area = areaOf(path);
  if (isBuiltin(specifier) && !/^(node|bun):|^bun$/.test(specifier)) return `say node:${specifier}`;
  if (area === undefined || area === "runtime") return undefined;
  const name = packageName(specifier);
  const isBuiltIn = specifier.startsWith("node:") || specifier === "bun" || specifier.startsWith("bun:");
  if (runtimeModules.has(name) || specifier.startsWith("bun:")) return `only runtime may import ${specifier}`;
  if (pureAreas.has(area) && (isBuiltIn || !purePackages.has(name))) {
    return `${area} is pure and may not import ${specifier}`;
  }
  return undefined;
}

/** Strips the subpath: `node:fs/promises` gives `node:fs`, `@scope/name/part` gives `@scope/name`. */
function packageName(specifier: string): string {
  const parts = specifier.split("/");
  return parts.slice(0, specifier.startsWith("@") ? 2 : 1).join("/");
}

function resolved(path: string, specifier: string): string {
  return posix.join(posix.dirname(path), specifier);
}

function targetsOf(path: string, sites: readonly ImportSite[]): readonly string[] {
  return sites.flatMap(({ specifier }) => (specifier?.startsWith(".") ? [resolved(path, specifier)] : []));
}

function main(): void {
  const { fileCount, importCount, excusedCount, problems } = checkArchitecture(
    readSources(join(import.meta.dirname, "../..")),
    additionImports,
  );
  for (const problem of problems) console.error(problem);
  console.log(
    `arch: ${fileCount} files, ${importCount} imports, ${excusedCount} excused, ${problems.length} problems`,
  );
  if (problems.length > 0) process.exitCode = 1;
}

if (import.meta.main) main();
