/**
 * Tidiness check: text rules that neither the compiler nor the linter covers.
 *
 * Code files have at most 500 lines (except tables, schemas and tests) and 120 columns, not counting literals, which a
 * formatter cannot break. Tests use no `.rejects` or `.resolves` matchers. No fix-me marks; a to-do names its issue. No
 * file contains a local machine path, and the lockfile names no registry host. No identifier is one of `coinedNames`.
 * Product code has no module-level state and no unlisted synchronous file call. Fails if it finds no files.
 */
import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { parseSync, Visitor, type ParseResult } from "oxc-parser";
import { blockingCallProblems } from "./blocking-calls.ts";
import { commentStyleProblems } from "./comment-style.ts";
import { errorMatchingProblems } from "./error-matching.ts";
import { plainStatementProblems } from "./plain-statements.ts";
import { rawPathProblems } from "./raw-paths.ts";
import { codeFolders, filesBelow, isTestFile, isTypeScript } from "./source-files.ts";
import { rawTimerProblems } from "./raw-timers.ts";

/** Result of the check. Each problem is `path:line: message`. */
export interface TidyReport {
  readonly fileCount: number;
  readonly lineCount: number;
  readonly problems: readonly string[];
}

const lineCountMax = 500;
/** Blank lines and lone braces do not count, so that the limit does not discourage paragraphs. */
const layoutLine = /^\s*[{}]?\s*$/u;
const columnCountMax = 120;

// Built from parts, so that this file passes its own rules.
const fixMark = new RegExp(`\\b${"FIX"}${"ME"}\\b`);
const toDoMark = new RegExp(`\\b${"TO"}${"DO"}\\b(?!\\(#\\d+\\))`);
const machinePath = new RegExp(`(^|[^\\w./-])/${"(work|home|Users|farm|root)"}/[\\w.-]`);

/** src/lib/testing/rejection.ts explains why these block under `bun test`. */
const blockingMatcher = /\)\.(rejects|resolves)\./;

/** Everyday words that are rejected as identifiers, each with the term to use. */
const coinedNames: ReadonlyMap<string, string> = new Map([
  ["does", "summary"],
  ["says", "description"],
  ["usual", "defaults"],
  ["isSaid", "isSet"],
  ["noted", "recorded"],
  ["elsewhere", "remoteDatacenter"],
  ["placeOf", "cursorOf"],
  ["circle", "cycle"],
  ["heir", "successor"],
  ["riders", "batchedChecks"],
  ["tenure", "leadership"],
  ["surroundings", "runtime"],
  ["door", "listener"],
]);
/** Prefilter for the AST walk, which costs ten times as much as parsing. */
const coinedWord = new RegExp(`\\b(?:${[...coinedNames.keys()].join("|")})\\b(?! \\w)`, "u");

const textEndings = /\.(ts|tsx|md|json|jsonc|sh|yml|yaml|html|css|hcl|txt|toml)$|^(bin|\.ci)\/|^[A-Z]+$/;

/** Checks one file; `path` selects the rules. Throws `SyntaxError` for code that does not parse. */
export function checkText(path: string, text: string): readonly string[] {
  const problems: string[] = [];
  const lines = text.split("\n");
  const report = (index: number, sentence: string): void =>
    void problems.push(`${path}:${index + 1}: ${sentence}`);
  for (const [index, line] of lines.entries()) {
    if (fixMark.test(line)) report(index, "finish it or file an issue");
    if (toDoMark.test(line)) report(index, "a to-do carries its issue number: (#12) right after the word");
    if (machinePath.test(line)) report(index, "a path of somebody's machine");
  }
  if (path === "package-lock.json") {
    const index = lines.findIndex((line) => line.includes('"resolved":'));
    if (index !== -1)
      report(index, "names a registry host: set omit-lockfile-registry-resolved and regenerate");
  }
  if (isTypeScript(path)) problems.push(...checkCode(path, text));
  return problems;
}

function checkCode(path: string, text: string): readonly string[] {
  const problems: string[] = [];
  const parsed = parseSync(path, text);
  const problem = parsed.errors[0];
  if (problem !== undefined) throw new SyntaxError(`${path}: ${problem.message}`);
  if (isMisplacedHelper(path)) problems.push(`${path}:1: a test helper belongs in a testing/ folder`);
  problems.push(...moduleStateProblems(path, text), ...slotAccessProblems(path, text));
  problems.push(...errorMatchingProblems(path, text));
  problems.push(...rawPathProblems(path, parsed, text), ...blockingCallProblems(path, parsed, text));
  problems.push(...rawTimerProblems(path, parsed, text), ...plainStatementProblems(path, parsed, text));
  const mayBreak = (line: string): boolean => line.length > columnCountMax || blockingMatcher.test(line);
  const rawLines = text.split("\n");
  // Stripping literals keeps the line count and only shortens lines, so most files can skip it.
  const lines = rawLines.some(mayBreak) ? withoutLiterals(parsed.program, text).split("\n") : rawLines;
  const lineCount = rawLines.filter((line) => !layoutLine.test(line)).length;
  if (lineCount > lineCountMax && !isLengthExempt(path)) {
    problems.push(`${path}:${lineCountMax}: ${lineCount} lines, at most ${lineCountMax}`);
  }
  for (const [index, line] of lines.entries()) {
    if (blockingMatcher.test(line)) {
      problems.push(`${path}:${index + 1}: blocks the loop it waits for: use rejection() of src/lib`);
    }
    if (line.length > columnCountMax) {
      problems.push(`${path}:${index + 1}: ${line.length} columns, at most ${columnCountMax}`);
    }
  }
  if (coinedWord.test(text)) problems.push(...checkNames(path, parsed.program, text));
  return problems;
}

function checkNames(path: string, program: ParseResult["program"], text: string): readonly string[] {
  // A set, because a shorthand property is visited as key and as value.
  const problems = new Set<string>();
  const check = ({ name, start }: { readonly name: string; readonly start: number }): void => {
    const term = coinedNames.get(name);
    if (term === undefined) return;
    const line = text.slice(0, start).split("\n").length;
    problems.add(`${path}:${line}: rename ${name}: use an established term, such as ${term}`);
  };
  new Visitor({ Identifier: check, PrivateIdentifier: check }).visit(program);
  return [...problems];
}

const helperName =
  /\/(?:(?:fake|mock|test|testing)[.-][^/]*|(?:[^/]*[.-])?(?:kit|fixtures?|contract)\.tsx?)$/;

/** `src/sdk/testing.ts` is a public entry point. */
function isMisplacedHelper(path: string): boolean {
  return (
    path.startsWith("src/") && !isTestFile(path) && helperName.test(path) && path !== "src/sdk/testing.ts"
  );
}

/** The formatter indents all other declarations. */
const moduleState = /^(?:export )?(?:let |const \w+(?::.*)? = new Weak(?:Map|Set)\b)/;
const mayHaveModuleState: readonly RegExp[] = [
  // The module is the thread, or the page.
  /^src\/runtime\/.*\/entry\.ts$/,
  /^src\/ui\//,
  // A build replaces the module with its result.
  /^src\/runtime\/ui\/pack\.ts$/,
];

function moduleStateProblems(path: string, text: string): readonly string[] {
  if (!path.startsWith("src/") || isTestFile(path) || mayHaveModuleState.some((one) => one.test(path)))
    return [];
  return text
    .split("\n")
    .flatMap((line, index) =>
      moduleState.test(line)
        ? [`${path}:${index + 1}: module-level state: make it a field of its owner`]
        : [],
    );
}

/** Direct access to a slot would bypass the indexes, topics and recorded dependencies of its table. */
function slotAccessProblems(path: string, text: string): readonly string[] {
  if (path.startsWith("src/state/store/") || !/\b(?:read|write)Slot\b/.test(text)) return [];
  return [`${path}: only src/state/store may access a slot directly: use a Table or a Cell`];
}

function isLengthExempt(path: string): boolean {
  return isTestFile(path) || /\.(table|schema)\.ts$/.test(path) || path.startsWith("src/wire/structs/");
}

/** Removes string, template and regular expression literals, keeping their newlines. */
function withoutLiterals(program: ParseResult["program"], text: string): string {
  const spans: { readonly start: number; readonly end: number }[] = [];
  const keep = (node: { readonly start: number; readonly end: number }): void => void spans.push(node);
  new Visitor({ Literal: keep, TemplateElement: keep, JSXText: keep }).visit(program);
  let rest = "";
  let at = 0;
  for (const { start, end } of spans.toSorted((a, b) => a.start - b.start)) {
    if (start < at) continue;
    rest += text.slice(at, start) + text.slice(start, end).replace(/[^\n]/g, "");
    at = end;
  }
  return rest + text.slice(at);
}

const folderFilesMax = 40;

/** Reports the folders with too many files, tests included. */
export function checkFolders(paths: readonly string[]): readonly string[] {
  const counts = new Map<string, number>();
  for (const folder of paths.map((path) => posix.dirname(path)))
    counts.set(folder, (counts.get(folder) ?? 0) + 1);
  return [...counts]
    .filter(([, count]) => count > folderFilesMax)
    .map(([folder, count]) => `${folder}:1: ${count} files, at most ${folderFilesMax}: sort them by subject`);
}

/** Checks all code, documents, scripts and settings under `root`. */
export function checkTree(root: string): TidyReport {
  const topLevel = filesBelow(root, "").filter((path) => !path.includes("/"));
  const folders = [...codeFolders, "docs", "bin", ".ci"].flatMap((folder) => filesBelow(root, folder));
  const paths = [...topLevel, ...folders].filter((path) => textEndings.test(path));
  const problems: string[] = [];
  const sources = new Map<string, string>();
  let lineCount = 0;
  for (const path of paths) {
    const text = readFileSync(join(root, path), "utf8");
    lineCount += text.split("\n").length - 1;
    problems.push(...checkText(path, text));
    if (isTypeScript(path)) sources.set(path, text);
  }
  problems.push(...commentStyleProblems(sources), ...checkFolders(paths));
  if (paths.length === 0) problems.push("src:1: no file seen: the check looks in the wrong place");
  return { fileCount: paths.length, lineCount, problems };
}

function main(): void {
  const { fileCount, lineCount, problems } = checkTree(join(import.meta.dirname, "../.."));
  for (const problem of problems) console.error(problem);
  console.log(`tidy: ${fileCount} files, ${lineCount} lines, ${problems.length} problems`);
  if (problems.length > 0) process.exitCode = 1;
}

if (import.meta.main) main();
