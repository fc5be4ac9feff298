/** Renders the output of health checks. It comes from the checked programs, which must not control the terminal. */
import { cutText } from "../../../lib/text/characters.ts";

const summaryLengthMax = 120;

export function printable(text: string): string {
  return text.replaceAll(/\p{Cc}/gu, " ").trimEnd();
}

/** Returns the first line, shortened to fit a table. */
export function outputSummary(output: string): string {
  const line = printable(output.trimStart().split("\n", 1)[0] ?? "");
  return line.length > summaryLengthMax ? `${cutText(line, summaryLengthMax)}...` : line;
}

export function outputLines(output: string): readonly string[] {
  return output === "" ? [] : output.trimEnd().split("\n").map(printable);
}
