/** Applies the size limits to a prepared query before it enters the log. */
import { sizeLimits, sizeProblem, type SizeLimit } from "../../domain/size-limits.ts";
import { costOf, matchCostOf } from "../../lib/go/regexp.ts";
import { expressionLength, isTemplate } from "./query-template.ts";
import type { PreparedQuery } from "../structs/prepared-query.ts";

/** A new pattern must be cheap enough for a name as long as a DNS label. */
const labelLengthMax = 63;

const measures: readonly (readonly [SizeLimit, (query: PreparedQuery) => number])[] = [
  [sizeLimits.failoverTargets, countTargets],
  [sizeLimits.templateName, ofTemplate(({ Name }) => Name.length)],
  [sizeLimits.templateExpressions, ofTemplate(expressionLength)],
  [sizeLimits.patternSteps, ofTemplate(countPatternSteps)],
];

/** Returns the refusal of a query that grows beyond a limit. */
export function querySizeProblem(
  query: PreparedQuery,
  stored: PreparedQuery | undefined,
): string | undefined {
  return measures
    .map(([limit, measure]) => sizeProblem(limit, measure(query), stored && measure(stored)))
    .find((problem) => problem !== undefined);
}

/** Leaves out a pattern that is no slower to compile than the stored one, so that `queryRules` refuses only growth. */
export function withoutAdmittedPattern(
  query: PreparedQuery,
  stored: PreparedQuery | undefined,
): PreparedQuery {
  if (stored === undefined || !isTemplate(stored)) return query;
  const storedCost = costOf(stored.Template.Regexp);
  const isAdmitted = storedCost < Infinity && costOf(query.Template.Regexp) <= storedCost;
  return isAdmitted ? { ...query, Template: { ...query.Template, Regexp: "" } } : query;
}

function ofTemplate(measure: (query: PreparedQuery) => number): (query: PreparedQuery) => number {
  return (query) => (isTemplate(query) ? measure(query) : 0);
}

function countTargets({ Service: { Failover } }: PreparedQuery): number {
  return (Failover.Targets?.length ?? 0) + (Failover.Datacenters?.length ?? 0);
}

function countPatternSteps({ Name, Template }: PreparedQuery): number {
  const cost = matchCostOf(Template.Regexp);
  // Apply refuses a pattern of infinite cost itself.
  return cost < Infinity ? cost * Math.max(Name.length, labelLengthMax) : 0;
}
