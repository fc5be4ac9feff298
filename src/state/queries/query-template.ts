/**
 * Prepared query templates, which match every name that begins with their own.
 *
 * Every string in the service query may contain HIL expressions over the requested name. A template is rejected at
 * creation if it fails to parse, or to evaluate for its own name (the shortest possible match).
 * One that exceeds the `TextBudget` there is stored unevaluated instead, since earlier releases accept it, and its
 * lookups fail. Error messages follow Consul's prepared query templates.
 */
import { HilError } from "../../domain/hil/parse.ts";
import {
  HilTemplate,
  type CheckedTemplate,
  type HilNames,
  type HilScope,
} from "../../domain/hil/template.ts";
import { TextBudget, TextBudgetError } from "../../domain/hil/text-budget.ts";
import { sizeLimits, sizeProblem } from "../../domain/size-limits.ts";
import { GoRegexp, matchCostOf } from "../../lib/go/regexp.ts";
import type { PreparedQuery, ServiceQuery } from "../../wire/structs/prepared-query.ts";

/** A template compile or render error. */
export class TemplateProblem {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

/** A stored query with its compiled template. */
export interface StoredQuery {
  readonly query: PreparedQuery;
  /** Set only for templates. A `TemplateProblem` can only come from a snapshot. */
  readonly template: QueryTemplate | TemplateProblem | undefined;
}

const knownType = "name_prefix_match";
const names: HilNames = {
  variables: new Set(["name.full", "name.prefix", "name.suffix", "agent.segment"]),
  functions: new Set(["match"]),
};

export function isTemplate({ Template }: PreparedQuery): boolean {
  return Template.Type !== "";
}

/** Returns the total length of a template's strings that may contain expressions. */
export function expressionLength({ Service }: PreparedQuery): number {
  let length = 0;
  mapStrings(Service, (_, text) => {
    if (text.includes("${")) length += text.length;
    return text;
  });
  return length;
}

interface Compiled {
  readonly query: PreparedQuery;
  readonly regexp: GoRegexp | undefined;
  /** The strings that are not plain text, keyed by field path. */
  readonly fields: ReadonlyMap<string, CheckedTemplate>;
  /** Set if the template is stored unevaluated. */
  readonly budgetProblem: TemplateProblem | undefined;
}

export class QueryTemplate {
  readonly #compiled: Compiled;
  readonly #matchCost: number;

  private constructor(compiled: Compiled) {
    this.#compiled = compiled;
    this.#matchCost = matchCostOf(compiled.query.Template.Regexp);
  }

  /** Parses a template, and evaluates it with its own name. Apply calls it, so no size limit applies. */
  static compile(query: PreparedQuery): QueryTemplate | TemplateProblem {
    const { Type, Regexp } = query.Template;
    if (Type !== knownType) return new TemplateProblem(`Bad Template.Type '${Type}'`);

    try {
      const parsed = parseFields(query.Service);
      const regexp = Regexp === "" ? undefined : GoRegexp.compile(Regexp);
      if (regexp !== undefined && "problem" in regexp) {
        return new TemplateProblem(`Bad Regexp: ${regexp.problem}`);
      }

      const scope = scopeOf(query, { name: query.Name, segment: "", match: () => regexp?.match(query.Name) });
      return new QueryTemplate({ query, regexp, ...checkFields(parsed, scope) });
    } catch (error) {
      return problemOf(error);
    }
  }

  /** Renders the query for a name. `segment` is the requesting agent's network segment. */
  render(name: string, segment: string): PreparedQuery | TemplateProblem {
    const { query, fields, budgetProblem } = this.#compiled;
    if (budgetProblem !== undefined) return budgetProblem;

    const scope = scopeOf(query, { name, segment, match: () => this.#match(name) });
    try {
      const Service = mapStrings(query.Service, (path, text) => {
        const field = fields.get(path);
        return field === undefined
          ? text
          : withErrorContext(evaluating(path, text), () => field.render(scope));
      });
      if (!query.Template.RemoveEmptyTags) return { ...query, Service };
      return { ...query, Service: { ...Service, Tags: (Service.Tags ?? []).filter((tag) => tag !== "") } };
    } catch (error) {
      return problemOf(error);
    }
  }

  #match(name: string): readonly string[] | undefined {
    const problem = sizeProblem(sizeLimits.patternSteps, name.length * this.#matchCost);
    if (problem !== undefined) throw new LookupSizeError(problem);
    return this.#compiled.regexp?.match(name);
  }
}

class LookupSizeError extends Error {}

interface ParsedField {
  readonly path: string;
  readonly text: string;
  readonly template: HilTemplate;
}

/** Parses the strings that are not plain text, in field order. Throws `HilError`. */
function parseFields(service: ServiceQuery): readonly ParsedField[] {
  const parsed: ParsedField[] = [];
  mapStrings(service, (path, text) => {
    if (!text.includes("$")) return text;
    const template = withErrorContext(`Bad format '${text}' in Service${path}`, () =>
      HilTemplate.parse(text),
    );
    parsed.push({ path, text, template });
    return text;
  });
  return parsed;
}

/** Evaluates each field before it checks the next, so that errors surface in field order. Throws `HilError`. */
function checkFields(
  parsed: readonly ParsedField[],
  scope: HilScope,
): Pick<Compiled, "fields" | "budgetProblem"> {
  const fields = new Map<string, CheckedTemplate>();
  let budgetProblem: TemplateProblem | undefined;
  for (const { path, text, template } of parsed) {
    const field = withErrorContext(evaluating(path, text), () => template.check(names));
    fields.set(path, field);
    try {
      if (budgetProblem === undefined) withErrorContext(evaluating(path, text), () => field.evaluate(scope));
    } catch (error) {
      if (!(error instanceof TextBudgetError)) throw error;
      budgetProblem = problemOf(error);
    }
  }
  return { fields, budgetProblem };
}

function evaluating(path: string, text: string): string {
  return `Bad evaluation for '${text}' in Service${path}`;
}

/** Calls `run`, and prefixes the message of a `HilError` with `where`. The budget belongs to no single field. */
function withErrorContext<T>(where: string, run: () => T): T {
  try {
    return run();
  } catch (error) {
    if (!(error instanceof HilError) || error instanceof TextBudgetError) throw error;
    throw new HilError(`${where}: ${error.message}`);
  }
}

function problemOf(error: unknown): TemplateProblem {
  if (error instanceof HilError || error instanceof LookupSizeError) {
    return new TemplateProblem(error.message);
  }
  throw error;
}

interface Lookup {
  readonly name: string;
  readonly segment: string;
  /** Matches the pattern against the name. Runs at most once, and only if an expression needs it. */
  readonly match: () => readonly string[] | undefined;
}

function scopeOf({ Name: prefix }: PreparedQuery, { name, segment, match }: Lookup): HilScope {
  const variables: Readonly<Record<string, string>> = {
    "name.full": name,
    "name.prefix": prefix,
    // Lookup ignores case, but the prefix is stripped only on an exact match.
    "name.suffix": name.startsWith(prefix) ? name.slice(prefix.length) : name,
    "agent.segment": segment,
  };
  let matches: readonly string[] | undefined;
  return {
    variable: (variable) => variables[variable] ?? "",
    call: (_, group) => (matches ??= match() ?? [])[Number(group)] ?? "",
    budget: new TextBudget(),
  };
}

/** Returns a copy with `visit` applied to each string, in field order. */
function mapStrings(service: ServiceQuery, visit: (path: string, text: string) => string): ServiceQuery {
  const each = (path: string, texts: readonly string[] | null): readonly string[] | null =>
    texts?.map((text, index) => visit(`${path}[${index}]`, text)) ?? null;
  const pairs = (path: string, meta: ServiceQuery["NodeMeta"]): ServiceQuery["NodeMeta"] =>
    meta === null
      ? null
      : Object.fromEntries(
          Object.keys(meta)
            .sort()
            .map((key) => [key, visit(`${path}[${key}]`, meta[key] ?? "")]),
        );

  // Evaluated from first to last.
  return {
    ...service,
    Service: visit(".Service", service.Service),
    SamenessGroup: visit(".SamenessGroup", service.SamenessGroup),
    Failover: {
      ...service.Failover,
      Datacenters: each(".Failover.Datacenters", service.Failover.Datacenters),
      Targets:
        service.Failover.Targets?.map((target, index) => ({
          ...target,
          Namespace: visit(`.Failover.Targets[${index}].Namespace`, target.Namespace),
          Peer: visit(`.Failover.Targets[${index}].Peer`, target.Peer),
          Datacenter: visit(`.Failover.Targets[${index}].Datacenter`, target.Datacenter),
        })) ?? null,
    },
    IgnoreCheckIDs: each(".IgnoreCheckIDs", service.IgnoreCheckIDs),
    Near: visit(".Near", service.Near),
    Tags: each(".Tags", service.Tags),
    NodeMeta: pairs(".NodeMeta", service.NodeMeta),
    ServiceMeta: pairs(".ServiceMeta", service.ServiceMeta),
    Peer: visit(".Peer", service.Peer),
    Namespace: visit(".Namespace", service.Namespace),
  };
}
