/**
 * Finds the line of an error that has no position, since decoders and validators see only values. The line is the last
 * of the shortest beginning of the file that has the same error.
 */
import { firstIndexWhere } from "../../../lib/collections/binary-search.ts";

/** Returns the first error of a text. `isPartial` is set for a beginning, whose open brackets have been closed. */
export type TextCheck = (text: string, isPartial: boolean) => string | undefined;

const token = /"(?:[^"\\\n]|\\.)*"|\/\*[^]*?\*\/|(?:#|\/\/).*|[[\]{}]/gu;
const positioned = /\bAt (\d+):\d+|\bline (\d+), column \d+/u;

/** Returns the brackets that close a text, innermost first. `before` are those of the preceding text. */
function closersOf(text: string, before: readonly string[] = []): readonly string[] {
  const open = before.toReversed();
  for (const [found] of text.matchAll(token)) {
    if (found === "{") open.push("}");
    else if (found === "[") open.push("]");
    else if (found === "}" || found === "]") open.pop();
  }
  return open.reverse();
}

/** A beginning may have an error by chance, so short files are tried line by line. Longer ones are bisected. */
const scannedLinesMax = 200;
/** A beginning that ends inside a value has a syntax error, which tells nothing, so the next lines are tried. */
const skippedLinesMax = 4;

const plain = (word: string): string => word.replaceAll("_", "").toLowerCase();

/** Returns the 1-based line of `problem`, which `check` reports for the whole text. */
export function lineOfProblem(text: string, problem: string, check: TextCheck): number {
  const [, hclLine, jsonLine] = positioned.exec(problem) ?? [];
  if ((hclLine ?? jsonLine) !== undefined) return Number(hclLine ?? jsonLine);

  const lines = text.trimEnd().split(/\r\n?|\n/u);
  const beginning = (count: number): string => lines.slice(0, count).join("\n");
  const problemAt = (count: number): string | undefined => {
    if (count >= lines.length) return problem;
    const start = beginning(count).replace(/,\s*$/u, "");
    return check([start, ...closersOf(start)].join("\n"), true);
  };
  const isPast = (count: number): boolean => {
    for (let next = count; next < count + skippedLinesMax; next += 1) {
      const found = problemAt(next);
      if (!positioned.test(found ?? "")) return found === problem;
    }
    return false;
  };

  let count = lines.length < scannedLinesMax ? 1 : 1 + firstIndexWhere(lines.length, (at) => isPast(at + 1));
  while (problemAt(count) !== problem) count += 1;

  // An invalid value often has the error of an absent one, so prefer the field that the message names in that block.
  const named = new Set(problem.match(/(?<=\.|^)\w+(?![\w.[])|\bkind\b/giu)?.map(plain));
  let closers = closersOf(beginning(count));
  const depth = closers.length;
  for (let line = count; line <= Math.min(lines.length, count + 50); line += 1) {
    if (named.has(plain(/^\s*"?(\w+)/u.exec(lines[line - 1] ?? "")?.[1] ?? ""))) return line;
    if (line > count) closers = closersOf(lines[line - 1] ?? "", closers);
    if (closers.length < depth) break;
  }
  return count;
}
