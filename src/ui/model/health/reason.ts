/**
 * Summarizes check output in one line.
 *
 * Output starts with boilerplate (`Get "http://10.0.0.5:80/health": dial tcp 10.0.0.5:80: connect:`). The cause comes
 * last, where a narrow column would cut it off.
 */

/** Failure category that selects the troubleshooting advice. */
export type Failure =
  | "refused"
  | "late"
  | "expired"
  | "name"
  | "certificate"
  | "unhealthy"
  | "path"
  | "login"
  | "busy"
  | "full"
  | "other";

/** Patterns in priority order; the first match wins, so root causes come first. */
const failures: readonly (readonly [RegExp, Failure])[] = [
  [/\bTTL expired\b|^check timed out$/iu, "expired"],
  [/no such host|server misbehaving|name or service not known/iu, "name"],
  [/x509:|certificate|tls: /iu, "certificate"],
  [/connection refused/iu, "refused"],
  [/deadline exceeded|i\/o timeout|timed? ?out|Client\.Timeout/iu, "late"],
  [/no space left|disk (is )?full|disk usage exceeded/iu, "full"],
  [/\b404 Not Found\b/iu, "path"],
  [/\b(401|403) \w+/iu, "login"],
  [/\b429 Too Many\b/iu, "busy"],
  [/\b5\d\d [A-Z][a-z]|NOT_SERVING/u, "unhealthy"],
];

/** Classifies a check's output. */
export function failureOf(output: string): Failure {
  // A response proves that the check connected: network errors in its body are the service's own.
  const status = httpAnswer.exec(output.trim())?.[1];
  const matches = ([pattern, failure]: (typeof failures)[number]): boolean =>
    pattern.test(failure === "full" ? output : (status ?? output));
  return failures.find(matches)?.[1] ?? "other";
}

const httpAnswer = /^HTTP [A-Z]+ \S+: (\d{3}[^\n]*?)(?: Output:([^]*))?$/u;

/** Request and dial prefixes to strip. The address is already shown next to the instance. */
const preambles = [/^[A-Z][a-z]+ "[^"\n]+": /u, /^dial (?:tcp|udp)\d?(?: \S+)?: /u, /^connect: /u];

const targets = [
  /^HTTP [A-Z]+ (\S+): \d{3}/u,
  /\bdial (?:tcp|udp)\d? (\S+): /u,
  /^[A-Z][a-z]+ "([^"\n]+)": /u,
];

/** Extracts the probed URL or address from the output; "" if there is none. */
export function targetOf(output: string): string {
  const found = targets.map((pattern) => pattern.exec(output.trim())?.[1]);
  return found.find((target) => target !== undefined) ?? "";
}

/** Lists show at most two lines. The full output is one click away. */
const gistLengthMax = 300;

/** Returns the first meaningful line of the output, without boilerplate. */
export function summarizeOutput(output: string): string {
  const trimmed = output.trim();
  const [, status, body = ""] = httpAnswer.exec(trimmed) ?? [];
  if (status === undefined) {
    return preambles.reduce((line, preamble) => line.replace(preamble, ""), firstLine(trimmed));
  }
  // Joins the lines of indented JSON, whose first line is only a brace or a field name.
  const excerpt = /^\s*[{[]/u.test(body) ? oneLine(body.slice(0, gistLengthMax * 2)) : firstLine(body);
  return (excerpt === "" ? status.trim() : `${status.trim()}: ${excerpt}`).slice(0, gistLengthMax);
}

function oneLine(text: string): string {
  return text.trim().replace(/\s+/gu, " ");
}

/** Skips lines without letters or digits, such as a lone brace. */
function firstLine(text: string): string {
  const lines = text.split(/\r?\n|\r/u).map((line) => line.trim());
  return (lines.find((line) => /[\p{L}\p{N}]/u.test(line)) ?? lines[0] ?? "").slice(0, gistLengthMax);
}

const variablePatterns: readonly (readonly [RegExp, string])[] = [
  [/\b\d{4}-\d\d-\d\d[T ][\d:.]+Z?/gu, "<time>"],
  [/\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}\b/giu, "<id>"],
  [/\b\d{1,3}(?:\.\d{1,3}){3}(?::\d+)?/gu, "<address>"],
  [/\[[\da-f:]+\](?::\d+)?/giu, "<address>"],
  [/\b\d+(?:\.\d+)?(?=\s?(?:%|ms|s|µs|[KMG]i?B)\b|%)/gu, "<amount>"],
  // Shorter numbers are kept, because status and exit codes distinguish reasons.
  [/\b\d{4,}\b|\b\d+\.\d+\b/gu, "<number>"],
];

/**
 * Returns a key that is equal for outputs differing only in addresses, times, IDs and amounts. In an HTTP response, all
 * numbers in the body are masked, but not the status code.
 */
export function sameReasonKey(output: string): string {
  const [status, ...excerpt] = summarizeOutput(output).split(": ");
  const isAnswer = httpAnswer.test(output.trim());
  const text = isAnswer
    ? [status, excerpt.join(": ").replace(/\d+/gu, "0")].join(": ")
    : summarizeOutput(output);
  return variablePatterns.reduce((known, [pattern, word]) => known.replace(pattern, word), text);
}
