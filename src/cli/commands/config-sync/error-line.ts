/**
 * Finds the line of an error that has no position, since decoders and validators see only values. The line is the last
 * of the shortest beginning of the file that has the same error.
 */

/** Returns the first error of a text. `isPartial` is set for a beginning, whose open brackets have been closed. */
export type TextCheck = (text: string, isPartial: boolean) => string | undefined;

const token = /"(?:[^"\\\n]|\\.)*"|\/\*[^]*?\*\/|(?:#|\/\/).*|[[\]{}]/gu;
const positioned = /\bAt (\d+):\d+|\bline (\d+), column \d+/u;

/** Returns the brackets that close a text, innermost first. */
function closersOf(text: string): readonly string[] {
  const open: string[] = [];
  for (const [found] of text.matchAll(token)) {
    if (found === "{") open.push("}");
    else if (found === "[") open.push("]");
    else if (found === "}" || found === "]") open.pop();
  }
  return open.reverse();
}

const plain = (word: string): string => word.replaceAll("_", "").toLowerCase();

/** Returns the 1-based line of `problem`, which `check` reports for the whole text. */
export function lineOfProblem(text: string, problem: string, check: TextCheck): number {
  const [, hclLine, jsonLine] = positioned.exec(problem) ?? [];
  if ((hclLine ?? jsonLine) !== undefined) return Number(hclLine ?? jsonLine);

  const lines = text.trimEnd().split(/\r\n?|\n/u);
  const beginning = (count: number): string => lines.slice(0, count).join("\n");
  const hasProblem = (count: number): boolean => {
    const start = beginning(count).replace(/,\s*$/u, "");
    return count >= lines.length || check([start, ...closersOf(start)].join("\n"), true) === problem;
  };

  // Strides bound the number of checks in a long file.
  const stride = lines.length < 200 ? 1 : Math.ceil(Math.sqrt(lines.length));
  let count = 1;
  while (!hasProblem(count + stride - 1)) count += stride;
  while (!hasProblem(count)) count += 1;

  // An invalid value often has the error of an absent one, so prefer the field that the message names in that block.
  const named = new Set(problem.match(/(?<=\.|^)\w+(?![\w.[])|\bkind\b/giu)?.map(plain));
  const depth = closersOf(beginning(count)).length;
  for (let line = count; line <= Math.min(lines.length, count + 50); line += 1) {
    if (named.has(plain(/^\s*"?(\w+)/u.exec(lines[line - 1] ?? "")?.[1] ?? ""))) return line;
    if (closersOf(beginning(line)).length < depth) break;
  }
  return count;
}
