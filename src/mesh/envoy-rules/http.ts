/**
 * Finds the header changes and request conditions that Envoy refuses. It then rejects their whole route configuration,
 * and keeps the previous one. Source: Envoy's `route_components.proto`, and "Custom request/response headers".
 */
import { quoteGo } from "../../lib/go/quote.ts";
import { GoRegexp } from "../../lib/go/regexp.ts";
import type { HTTPHeaderModifiers } from "../../wire/structs/config/common.ts";
import type { Problems } from "../../wire/structs/config/rules/problems.ts";
import { formatProblem } from "./format-string.ts";

const headerBytesMax = 16_384;
const queryNameBytesMax = 1_024;
const addedHeadersMax = 1_000;

export interface HeaderChanges {
  readonly RequestHeaders: HTTPHeaderModifiers | null;
  readonly ResponseHeaders: HTTPHeaderModifiers | null;
}

/** Returns the reason why a text cannot be part of a request head, if it cannot. */
export function textProblem(text: string, bytesMax = Infinity): string | undefined {
  if (/[\0\r\n]/u.test(text)) return "has a control character";
  return Buffer.byteLength(text) > bytesMax ? `is longer than ${bytesMax} bytes` : undefined;
}

/** Returns the reason why the header cannot be set to `value`, or removed if there is none. */
export function headerChangeProblem(name: string, value = ""): string | undefined {
  const header = `the header ${quoteGo(name.slice(0, 100))}`;
  if (name === "" || name.startsWith(":") || name.toLowerCase() === "host") {
    return `${header} cannot be changed`;
  }
  const ofName = textProblem(name, headerBytesMax);
  if (ofName !== undefined) return `the name of ${header} ${ofName}`;
  const ofValue = textProblem(value, headerBytesMax) ?? formatProblem(value);
  return ofValue && `the value of ${header} ${ofValue}`;
}

/** Validates changes that apply together. */
export function* headerChangeProblems(all: readonly (HTTPHeaderModifiers | null)[]): Problems {
  const added = all.flatMap((one) => [...Object.entries(one?.Add ?? {}), ...Object.entries(one?.Set ?? {})]);
  const removed = all.flatMap((one) => one?.Remove ?? []).map((name) => [name, ""] as const);
  if (added.length > addedHeadersMax) yield `at most ${addedHeadersMax} headers can be added or set`;
  for (const [name, value] of [...added, ...removed]) {
    const problem = headerChangeProblem(name, value);
    if (problem !== undefined) yield problem;
  }
}

interface NamedCondition {
  readonly Name: string;
  readonly Regex: string;
}

/** The conditions of a route or an intention's permission. */
export interface Conditions {
  readonly PathRegex: string;
  readonly Header: readonly NamedCondition[] | null;
  readonly QueryParam?: readonly NamedCondition[] | null;
}

export function* conditionProblems(conditions: Conditions | null | undefined): Problems {
  const [headers, parameters] = [conditions?.Header ?? [], conditions?.QueryParam ?? []];
  for (const pattern of [
    conditions?.PathRegex ?? "",
    ...[...headers, ...parameters].map(({ Regex }) => Regex),
  ]) {
    const problem = pattern === "" ? undefined : GoRegexp.syntaxProblem(pattern);
    if (problem !== undefined) yield `a regular expression is not in RE2 syntax: ${problem}`;
  }
  if (headers.some(({ Name }) => textProblem(Name) !== undefined)) {
    yield "a header name has a control character";
  }
  if (parameters.some(({ Name }) => Buffer.byteLength(Name) > queryNameBytesMax)) {
    yield `the name of a query parameter is longer than ${queryNameBytesMax} bytes`;
  }
}
