/** Compares a step's response with the recorded one. */
import type { JsonValue } from "../../../src/wire/schema/codec.ts";
import type { Answer, CliAnswer, DnsAnswer, HttpAnswer } from "./exchange.ts";
import { problemsOf, shown, textProblem, type Labels } from "./match.ts";
import type { Expectation, Step, Variables } from "./scenario.ts";
import { fill, fillText } from "./variables.ts";

/** Returns all mismatches. */
export function checkResponse(
  expected: Expectation,
  response: Answer,
  { variables, labels }: { readonly variables: Variables; readonly labels: Labels },
): readonly string[] {
  if (response.kind === "error" || expected.error !== undefined) {
    if (response.kind === "error" && expected.error !== undefined) return [];
    return [
      `expected ${expected.error ?? "an answer"}, got ${response.kind === "error" ? response.error : "an answer"}`,
    ];
  }
  const wanted = fill(expected, variables);
  switch (response.kind) {
    case "http":
      return httpProblems(wanted, response, labels);
    case "dns":
      return dnsProblems(wanted, response, labels);
    case "cli":
      return cliProblems(wanted, response, labels);
    default:
      return response satisfies never;
  }
}

function difference(what: string, expected: unknown, actual: unknown): string {
  return `${what}: expected ${shown(expected)}, got ${shown(actual)}`;
}

function jsonProblems(
  what: string,
  { expected, text }: { readonly expected: JsonValue; readonly text: string },
  options: Parameters<typeof problemsOf>[2],
): readonly string[] {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return [difference(what, "JSON", text)];
  }
  return problemsOf(expected, value, options).map((problem) => what + problem);
}

function httpProblems(expected: Expectation, response: HttpAnswer, labels: Labels): readonly string[] {
  const { body } = response;
  const text = body.toString();
  const statuses = [expected.status ?? []].flat();
  if (!statuses.includes(response.status)) {
    return [`${difference("status", expected.status, response.status)} with ${shown(text)}`];
  }
  if (statuses[0] !== response.status) return [];
  const problems = [...headerProblems(expected.headers ?? {}, response.headers, labels)];
  if (expected.empty === true && text !== "") problems.push(difference("body", "", text));
  if (expected.bytes !== undefined && body.length !== expected.bytes)
    problems.push(difference("bytes", expected.bytes, body.length));
  if (expected.base64 !== undefined && body.toString("base64") !== expected.base64)
    problems.push(difference("body", expected.base64, body.toString("base64")));
  if (expected.text !== undefined && textProblem(expected.text, text.trimEnd(), labels) !== undefined)
    problems.push(difference("body", expected.text, text.trimEnd()));
  if (expected.json === undefined) return problems;
  const { subset, unordered } = expected;
  return [
    ...problems,
    ...jsonProblems("body", { expected: expected.json, text }, { labels, subset, unordered }),
  ];
}

function headerProblems(
  expected: NonNullable<Expectation["headers"]>,
  headers: HttpAnswer["headers"],
  labels: Labels,
): readonly string[] {
  const sorted = (list: string): string =>
    list
      .split(",")
      .map((one) => one.trim())
      .toSorted()
      .join();
  return Object.entries(expected).flatMap(([name, wanted]) => {
    const given = headers[name.toLowerCase()]?.toString();
    if (wanted === null || given === undefined) {
      return wanted === null && given === undefined ? [] : [difference(`header ${name}`, wanted, given)];
    }
    const isAlike =
      name === "Content-Type"
        ? given.split(";", 1)[0]?.trim() === wanted
        : name === "Allow"
          ? sorted(given) === sorted(wanted)
          : textProblem(wanted, given, labels) === undefined;
    return isAlike ? [] : [difference(`header ${name}`, wanted, given)];
  });
}

function dnsProblems(expected: Expectation, response: DnsAnswer, labels: Labels): readonly string[] {
  const problems: string[] = [];
  if (response.rcode !== expected.rcode) problems.push(difference("rcode", expected.rcode, response.rcode));
  if (expected.only === true) return problems;
  if (expected.flags !== undefined && response.flags !== expected.flags)
    problems.push(difference("flags", expected.flags, response.flags));
  for (const section of ["answer", "authority", "additional"] as const) {
    const count = expected[`${section}Count`];
    const records = response[section];
    if (count !== undefined && records.length !== count) problems.push(difference(section, count, records));
    // Additional records are allowed if none were recorded.
    const wanted = expected[section] ?? (count === undefined && section !== "additional" ? [] : undefined);
    if (wanted === undefined) continue;
    const found = problemsOf(wanted, records, { labels, unordered: true });
    problems.push(...found.map((problem) => section + problem));
  }
  const types = [...new Set(response.answer.map((record) => record.split(" ")[2] ?? ""))].toSorted();
  if (expected.types !== undefined && types.join() !== expected.types.join())
    problems.push(difference("types", expected.types, types));
  if (expected.opt !== undefined && response.opt?.subnet !== expected.opt.subnet)
    problems.push(difference("OPT record", expected.opt, response.opt));
  if (expected.maxBytes !== undefined && response.bytes > expected.maxBytes)
    problems.push(difference("bytes at most", expected.maxBytes, response.bytes));
  return problems;
}

/** Collapses runs of spaces and drops empty lines. */
function tidy(text: string): string {
  const lines = text.replaceAll("\r", "").split("\n");
  return lines
    .map((line) => line.replace(/[ \t]+/g, " ").trimEnd())
    .filter((line) => line !== "")
    .join("\n")
    .trim();
}

function cliProblems(expected: Expectation, response: CliAnswer, labels: Labels): readonly string[] {
  const problems: string[] = [];
  if (![expected.exit ?? []].flat().includes(response.exit))
    problems.push(
      `${difference("exit code", expected.exit, response.exit)}; stderr ${shown(tidy(response.stderr))}`,
    );
  for (const stream of ["stdout", "stderr"] as const) {
    const wanted = expected[stream];
    const text = tidy(response[stream]);
    if (typeof wanted === "string") {
      if (textProblem(wanted, text, labels) !== undefined) problems.push(difference(stream, wanted, text));
    } else if (wanted?.contains.every((part) => text.includes(tidy(part))) === false) {
      problems.push(difference(stream, wanted, text));
    }
  }
  if (expected.stdoutJson !== undefined) {
    const compared = { expected: expected.stdoutJson, text: response.stdout };
    problems.push(...jsonProblems("stdout", compared, { labels, unordered: expected.unordered }));
  }
  const usage = /Usage: \S+ ?(.*)/.exec(`${response.stdout}\n${response.stderr}`)?.[1];
  if (expected.usage !== undefined && (usage === undefined || tidy(usage) !== expected.usage))
    problems.push(difference("usage", expected.usage, usage));
  return problems;
}

const comparisons: Readonly<Record<string, (order: number) => boolean>> = {
  "==": (order) => order === 0,
  "!=": (order) => order !== 0,
  "<": (order) => order < 0,
  ">": (order) => order > 0,
  "<=": (order) => order <= 0,
  ">=": (order) => order >= 0,
};

/** Returns a step's failed assertions. */
export function checkAsserts({ assert = [] }: Step, variables: Variables): readonly string[] {
  return assert.filter((text) => {
    const [left = "", sign = "", right = ""] = fillText(text, variables).split(/ (==|!=|<=|>=|<|>) /);
    const areNumbers = left !== "" && right !== "" && !Number.isNaN(Number(left) + Number(right));
    const order = areNumbers ? Number(left) - Number(right) : left.localeCompare(right);
    return comparisons[sign]?.(order) !== true;
  });
}
