/** Validates the HTTP match criteria shared by routes and intentions. */
import { quoteGo } from "../../../../lib/go/quote.ts";
import type { Problems } from "./problems.ts";

export const httpMethods: ReadonlySet<string> = new Set(
  "GET HEAD POST PUT PATCH DELETE CONNECT OPTIONS TRACE".split(" "),
);

export function upperCase(given: readonly string[] | null): readonly string[] | null {
  return given && given.map((method) => method.toUpperCase());
}

/** `location` must include its trailing space or dot. */
export function* methodProblems(given: readonly string[] | null, location: string): Problems {
  for (const [at, method] of (given ?? []).entries()) {
    if (!httpMethods.has(method)) yield `${location}Methods contains an invalid method ${quoteGo(method)}`;
    if ((given ?? []).indexOf(method) < at) {
      yield `${location}Methods contains ${quoteGo(method)} more than once`;
    }
  }
}

interface Paths {
  readonly PathExact: string;
  readonly PathPrefix: string;
  readonly PathRegex: string;
}

export function* pathProblems(match: Paths, location: string, separator: " " | "."): Problems {
  for (const name of ["PathExact", "PathPrefix"] as const) {
    const path = match[name];
    if (path !== "" && !path.startsWith("/")) {
      yield `${location}${separator}${name} doesn't start with '/': ${quoteGo(path)}`;
    }
  }
  if ([match.PathExact, match.PathPrefix, match.PathRegex].filter((path) => path !== "").length > 1) {
    yield `${location} should only contain at most one of PathExact, PathPrefix, or PathRegex`;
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

/** Validates header or query parameter matchers. `location` is the path of the list. */
export function* namedProblems(
  given: readonly Named[] | null,
  location: string,
  matchTypes: string,
): Problems {
  for (const [at, one] of (given ?? []).entries()) {
    if (one.Name === "") yield `${location}[${at}] missing required Name field`;
    const { Exact, Regex, Prefix = "", Suffix = "", Contains = "" } = one;
    const texts = [Exact, Regex, Prefix, Suffix, Contains].filter((text) => text !== "");
    if (texts.length + Number(one.Present) !== 1) {
      yield `${location}[${at}] should only contain one of ${Contains === "" ? "" : "Contains, "}${matchTypes}`;
    }
    if (one.IgnoreCase === true && (one.Present || Regex !== "")) {
      yield `${location}[${at}] should set one of Exact, Prefix, Suffix, or Contains when using IgnoreCase`;
    }
  }
}

export const headerMatchTypes = "Present, Exact, Prefix, Suffix, or Regex";
