/**
 * Pretty-prints JSON with two-space indentation. Changes only whitespace, because parsing and serializing could alter
 * numbers and key order.
 */

const token = /"(?:[^"\\]|\\.)*"|[{}[\]:,]|[^\s{}[\]:,"]+/gsu;

/** Deeper values stay on one line, since indentation grows with the square of the depth. */
const indentedDepthMax = 32;

/** Returns the formatted text, or `undefined` if it is not valid JSON. */
export function formatJson(text: string): string | undefined {
  try {
    JSON.parse(text);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return undefined;
  }
  const parts: string[] = [];
  let depth = 0;
  let before = "";
  for (const [found] of text.matchAll(token)) {
    const isEnd = found === "}" || found === "]";
    const isStart = before === "{" || before === "[";
    const breaksLine = depth <= indentedDepthMax && (isStart ? !isEnd : isEnd || before === ",");
    if (isEnd) depth -= 1;
    if (breaksLine) parts.push(`\n${"  ".repeat(depth)}`);
    parts.push(found === ":" ? ": " : found);
    if (found === "{" || found === "[") depth += 1;
    before = found;
  }
  return parts.join("") + (text.endsWith("\n") ? "\n" : "");
}
