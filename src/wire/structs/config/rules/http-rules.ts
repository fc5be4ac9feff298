/** Validates the HTTP match criteria shared by routes and intentions. */
import { quoteGo } from "../../../../lib/go/quote.ts";
import type { Problems } from "./problems.ts";

export const httpMethods: ReadonlySet<string> = new Set(
  "GET HEAD POST PUT PATCH DELETE CONNECT OPTIONS TRACE".split(" "),
);

export function upperCase(given: readonly string[] | null): readonly string[] | null {
  return given && given.map((method) => method.toUpperCase());
}

/** `errorPrefix` must include its trailing space or dot. */
export function* methodProblems(given: readonly string[] | null, errorPrefix: string): Problems {
  for (const [at, method] of (given ?? []).entries()) {
    if (!httpMethods.has(method)) yield `${errorPrefix}Methods contains an invalid method ${quoteGo(method)}`;
    if ((given ?? []).indexOf(method) < at) {
      yield `${errorPrefix}Methods contains ${quoteGo(method)} more than once`;
    }
  }
}

interface Paths {
  readonly PathExact: string;
  readonly PathPrefix: string;
  readonly PathRegex: string;
}

export function* pathProblems(match: Paths, errorPrefix: string, separator: " " | "."): Problems {
  for (const name of ["PathExact", "PathPrefix"] as const) {
    const path = match[name];
    if (path !== "" && !path.startsWith("/")) {
      yield `${errorPrefix}${separator}${name} doesn't start with '/': ${quoteGo(path)}`;
    }
  }
  if ([match.PathExact, match.PathPrefix, match.PathRegex].filter((path) => path !== "").length > 1) {
    yield `${errorPrefix} should only contain at most one of PathExact, PathPrefix, or PathRegex`;
  }
}

interface Named {
  readonly Name: string;
  readonly Present: boolean;
  readonly Exact: string;
  readonly Regex: string;
  readonly Prefix?: string;
  readonly Suffix?: string;
  readonly Contains?: string;
  readonly IgnoreCase?: boolean;
}

/** Validates header or query parameter matchers. `errorPrefix` is the path of the list. */
export function* namedProblems(
  given: readonly Named[] | null,
  errorPrefix: string,
  matchTypes: string,
): Problems {
  for (const [at, one] of (given ?? []).entries()) {
    if (one.Name === "") yield `${errorPrefix}[${at}] missing required Name field`;
    const { Exact, Regex, Prefix = "", Suffix = "", Contains = "" } = one;
    const texts = [Exact, Regex, Prefix, Suffix, Contains].filter((text) => text !== "");
    if (texts.length + Number(one.Present) !== 1) {
      yield `${errorPrefix}[${at}] should only contain one of ${Contains === "" ? "" : "Contains, "}${matchTypes}`;
    }
    if (one.IgnoreCase === true && (one.Present || Regex !== "")) {
      yield `${errorPrefix}[${at}] should set one of Exact, Prefix, Suffix, or Contains when using IgnoreCase`;
    }
  }
}

export const headerMatchTypes = "Present, Exact, Prefix, Suffix, or Regex";
