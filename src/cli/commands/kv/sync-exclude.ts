/** The patterns of `kv sync -exclude`: those of `.gitignore`, and the key prefixes that `mirror -exclude` takes. */
import type { Exclusion } from "../../../client/kv/sync.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { CommandFailure } from "../../command.ts";
import type { CliFiles } from "../../host.ts";

/** An escaped character, `**` as a whole segment, a bracket expression, or one character. */
const token = /\\.|(?<=^|\/)\*{2,}\/(?=.)|\*+|\[[!^]?(?:\]|(?!\]))(?:\[:\w+:\]|\\.|[^\\\]])*\]|./gsu;

const namedClasses = new Map(
  Object.entries({
    alnum: "0-9A-Za-z",
    alpha: "A-Za-z",
    blank: String.raw` \t`,
    cntrl: String.raw`\x00-\x1f\x7f`,
    digit: "0-9",
    graph: "!-~",
    lower: "a-z",
    print: " -~",
    punct: "!-/:-@[-`{-~",
    space: String.raw` \t-\r`,
    upper: "A-Z",
    xdigit: "0-9A-Fa-f",
  }),
);

/** A run of characters within a name, any number of directories, or one character. */
type Step = "*" | "**/" | RegExp;

/** Throws `CommandFailure` for an invalid pattern. */
export function parseExclusion(pattern: string, prefix: string, flag = "-exclude"): Exclusion {
  const invalid = (reason: string): CommandFailure =>
    new CommandFailure(`Error! Invalid ${flag} ${JSON.stringify(pattern)}: ${reason}`);
  if (/^\.?\/*$/u.test(pattern)) throw invalid("it names no file");
  if (pattern.startsWith("!")) throw invalid(String.raw`negation is not supported. Write \! for a "!"`);
  try {
    const start: readonly Step[] = pattern.slice(0, -1).includes("/") ? [] : ["**/"];
    const asFile = [...start, ...stepsOf(pattern.replace(/^\.?\//u, ""))];
    const asKey = prefix !== "" && pattern.startsWith(prefix) && stepsOf(pattern.slice(prefix.length));
    const matches = (path: string): boolean => {
      const characters = [...path];
      const endsName = (end: number): boolean => pattern.endsWith("/") || (characters[end] ?? "/") === "/";
      return endsOf(asFile, characters).some(endsName) || (asKey && endsOf(asKey, characters).length > 0);
    };
    return { pattern, matches };
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw invalid("its brackets hold a range that is out of order, or an unknown class");
  }
}

/**
 * Leaves out the patterns that are the path of a file, or a path that the run skips anyway. A file in a skipped folder
 * is never tested.
 */
export async function withoutExisting(
  files: Pick<CliFiles, "exists">,
  { folder, isSkipped }: { readonly folder: string; readonly isSkipped: (path: string) => boolean },
  patterns: readonly string[],
): Promise<Set<string>> {
  const absent = new Set<string>();
  for (const pattern of patterns) {
    if (isSkipped(pattern.replace(/^\.?\//u, ""))) continue;
    if (!(await files.exists(`${folder}/${pattern}`))) absent.add(pattern);
  }
  return absent;
}

/** Returns the reason not to delete if a pattern without wildcards is among those that match nothing. */
export function mistypedExclusionProblem(unused: Iterable<string>, item: string): string | undefined {
  const isWildcard = (part: string): boolean => /^(?:[*?]|\[.)/su.test(part);
  const pattern = [...unused].find((one) => one.match(token)?.some(isWildcard) !== true);
  if (pattern === undefined) return undefined;
  const optional = pattern.replace(
    /\\?([^/])(?=\/*$)/su,
    (_, last: string) => `[${/\w/u.test(last) ? "" : "\\"}${last}]`,
  );
  return escapeInline(
    `-exclude=${pattern} matches no file and no ${item}, so -prune may delete what it should keep. ` +
      `Correct or remove it. If it may match nothing, give it a wildcard: -exclude='${optional}'`,
  );
}

/** Throws `SyntaxError` for an invalid bracket expression. */
function stepsOf(glob: string): readonly Step[] {
  return (glob.match(token) ?? []).map((part) => {
    if (part.startsWith("*")) return part.endsWith("/") ? "**/" : "*";
    if (part === "?") return /[^/]/u;
    const [, negation, members] = /^\[([!^]?)(.+)\]$/su.exec(part) ?? [];
    if (members === undefined) return new RegExp(literal(part.replace(/^\\(?=.)/su, "")), "u");
    const set = members.replace(/\[:(\w+):\]|\\?(.)/gsu, (member, name?: string, character?: string) => {
      if (character !== undefined) return member === "-" ? member : literal(character);
      const ranges = namedClasses.get(name ?? "");
      if (ranges === undefined) throw new SyntaxError(member);
      return ranges;
    });
    return new RegExp(`(?!/)[${negation === "" ? "" : "^"}${set}]`, "u");
  });
}

function literal(text: string): string {
  return text.replace(/./gsu, (character) => `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`);
}

/** Returns each length at which the steps match the start of the path. One RegExp would take exponential time. */
function endsOf(steps: readonly Step[], path: readonly string[]): readonly number[] {
  let ends = [0];
  for (const step of steps) {
    const [first] = ends;
    if (first === undefined) break;
    if (step instanceof RegExp) {
      ends = ends.filter((at) => at < path.length && step.test(path[at] ?? "")).map((at) => at + 1);
      continue;
    }
    const starts = new Set(ends);
    ends = [];
    for (let at = first; at <= path.length; at += 1) {
      const isAfterSlash = path[at - 1] === "/";
      const continues = step === "*" ? !isAfterSlash && ends.at(-1) === at - 1 : isAfterSlash;
      if (starts.has(at) || continues) ends.push(at);
    }
  }
  return ends;
}
