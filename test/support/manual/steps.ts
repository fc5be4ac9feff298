/**
 * Extracts the commands and expected output of a manual page.
 *
 * An `sh` block is one step. In a `console` block, each `$ ` line is a step and the lines up to the next one are its
 * output. A block introduced by `NAME.hcl`: is saved under that name. An HTML comment before a block overrides this:
 *
 *     <!-- not in tests: REASON -->       skips the block, like the kinds in `left-out.ts`
 *     <!-- in tests: COMMAND -->          runs COMMAND instead
 *
 * A block runs completely or not at all.
 */
import { whyLeftOut } from "./left-out.ts";

export interface Step {
  /** Location, such as `docs/build/dns.md:12`. */
  readonly location: string;
  readonly command: string;
  /** The output that the page shows, `undefined` if it shows none. */
  readonly shown: string | undefined;
}

interface Block {
  readonly line: number;
  readonly language: string;
  readonly text: string;
  /** The preceding HTML comment. */
  readonly remark: string;
  /** File name given in the preceding text, such as `web.hcl`. */
  readonly file: string | undefined;
}

const blockPattern = /(?:^ *<!-- ([^\n]*?) -->\n+)?^( *)```(\w*)\n(.*?)^ *```$/gmsu;

/** Returns a page's code blocks, without list indentation. */
export function blocksOf(text: string): readonly Block[] {
  return Array.from(text.matchAll(blockPattern), (match) => {
    const [matched, remark = "", indent = "", language = "", body = ""] = match;
    const before = text.slice(0, match.index + matched.indexOf("```"));
    return {
      line: before.split("\n").length,
      language,
      text: body.replaceAll(new RegExp(`^${indent}`, "gmu"), "").trimEnd(),
      remark,
      file: /`([\w-]+\.(?:hcl|json))`:\s*$/u.exec(text.slice(0, match.index))?.[1],
    };
  });
}

/** Returns a page without its code blocks and HTML comments. */
export function proseOf(text: string): string {
  return text.replaceAll(blockPattern, "").replaceAll(/<!--.*?-->/gsu, "");
}

/** Returns the code spans outside of blocks, each on one line. */
export function inlineCodeOf(text: string): readonly string[] {
  return Array.from(proseOf(text).matchAll(/`([^`]+)`/gu), ([, code = ""]) => code.replaceAll(/\n */gu, " "));
}

/** Returns a page's steps in order. */
export function stepsOf(page: string, text: string): readonly Step[] {
  return blocksOf(text).flatMap(({ line, language, text: body, remark, file }) => {
    const location = `${page}:${line}`;
    const instead = /^in tests: (.*)$/u.exec(remark)?.[1];
    if (instead !== undefined) return [{ location, command: instead, shown: undefined }];
    if (file !== undefined)
      return [{ location, command: `cat > ${file} <<'END'\n${body}\nEND`, shown: undefined }];
    if (remark.startsWith("not in tests: ")) return [];
    const steps = stepsOfBlock(location, { language, text: body });
    return steps.every(({ command }) => whyLeftOut(command) === undefined) ? steps : [];
  });
}

/** Returns all steps of a block, including the kinds in `left-out.ts`. */
export function stepsOfBlock(
  location: string,
  { language, text }: Pick<Block, "language" | "text">,
): readonly Step[] {
  if (language === "sh") return [{ location, command: text, shown: undefined }];
  return language === "console" ? conversation(location, text) : [];
}

function conversation(location: string, body: string): readonly Step[] {
  return body
    .split(/^\$ /mu)
    .slice(1)
    .map((part) => {
      const [command = "", ...output] = part.replaceAll(/\\\n/gu, "\\\0").split("\n");
      const shown = output.join("\n").trimEnd();
      return {
        location,
        command: command.replaceAll("\0", "\n"),
        shown: shown === "" ? undefined : shown,
      };
    });
}

/**
 * Reports whether `output` matches the page. `…` matches anything. Runs of spaces, Raft indexes and UUIDs are
 * normalized.
 */
export function isShown(output: string, shown: string): boolean {
  const pattern = RegExp.escape(normal(shown)).replaceAll("…", "[^]*?");
  return new RegExp(`^${pattern}$`, "u").test(normal(output));
}

/** Matches UUIDs: IDs and secrets. */
export const idPattern = /\b\w{8}(-\w{4}){3}-\w{12}\b/gu;

/** Pairs each ID that the page shows with the one that this run printed in its place. */
export function matchIds(output: string, shown: string | undefined): readonly (readonly [string, string])[] {
  const made = output.match(idPattern) ?? [];
  return (shown?.match(idPattern) ?? []).map((id, index) => [id, made[index] ?? id]);
}

function normal(text: string): string {
  return text
    .replaceAll(idPattern, "ID")
    .replaceAll(/("\w*Index": ?)\d+/gu, "$10")
    .replaceAll(/[ \t]+/gu, " ")
    .replaceAll(/ $/gmu, "")
    .trim();
}
