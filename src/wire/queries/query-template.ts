/**
 * Prepared query templates, which match every name that begins with their own.
 *
 * Apply compiles them, so all releases must accept the same templates, and refuse the others with the same text.
 */
import { HilError } from "../../domain/hil/parse.ts";
import { HilTemplate, type CheckedTemplate, type HilScope } from "../../domain/hil/template.ts";
import { TextBudget, TextBudgetError } from "../../domain/hil/text-budget.ts";
import { sizeLimits, sizeProblem } from "../../domain/size-limits.ts";
import { GoRegexp, matchCostOf } from "../../lib/go/regexp.ts";
import type { PreparedQuery, ServiceQuery } from "../structs/prepared-query.ts";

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

export function isTemplate(query: PreparedQuery): boolean {
  return query.Template.Type !== "";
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

export class QueryTemplate {
  readonly #query: PreparedQuery;
  readonly #pattern: GoRegexp | undefined;
  readonly #stepsPerChar: number;
  /** The strings that are HIL, by path. */
  readonly #expressions = new Map<string, CheckedTemplate>();
  /** Set if the trial used up its budget. Such a template is stored, since earlier releases stored it. */
  #overBudget: TemplateProblem | undefined;

  private constructor(query: PreparedQuery, pattern: GoRegexp | undefined) {
    this.#query = query;
    this.#pattern = pattern;
    this.#stepsPerChar = matchCostOf(query.Template.Regexp);
  }

  static compile(query: PreparedQuery): QueryTemplate | TemplateProblem {
    const { Type, Regexp } = query.Template;
    if (Type !== "name_prefix_match") return new TemplateProblem(`Bad Template.Type '${Type}'`);

    return orProblem(() => {
      const parsed: (Field & { readonly hil: HilTemplate })[] = [];
      mapStrings(query.Service, (path, text) => {
        if (!text.includes("$")) return text;
        parsed.push({ path, text, hil: inField("format", { path, text }, () => HilTemplate.parse(text)) });
        return text;
      });

      const pattern = Regexp === "" ? undefined : GoRegexp.compile(Regexp);
      if (pattern !== undefined && "problem" in pattern) {
        throw new TemplateError(`Bad Regexp: ${pattern.problem}`);
      }

      const template = new QueryTemplate(query, pattern);
      const trial = template.#scope(query.Name, "", undefined);
      for (const field of parsed) {
        inField("evaluation for", field, () => template.#add(field.path, field.hil, trial));
      }
      return template;
    });
  }

  /** Returns the query for a requested name. `segment` is that of the requesting agent. */
  render(name: string, segment: string): PreparedQuery | TemplateProblem {
    if (this.#overBudget !== undefined) return this.#overBudget;
    const query = this.#query;
    const scope = this.#scope(
      name,
      segment,
      sizeProblem(sizeLimits.patternSteps, name.length * this.#stepsPerChar),
    );

    return orProblem(() => {
      const Service = mapStrings(query.Service, (path, text) => {
        const expression = this.#expressions.get(path);
        if (expression === undefined) return text;
        return inField("evaluation for", { path, text }, () => expression.render(scope));
      });
      if (!query.Template.RemoveEmptyTags) return { ...query, Service };
      return { ...query, Service: { ...Service, Tags: (Service.Tags ?? []).filter((tag) => tag !== "") } };
    });
  }

  /** Checks an expression, and tries it while the budget lasts. Throws `HilError`. */
  #add(path: string, hil: HilTemplate, trial: HilScope): void {
    const expression = hil.check(hilNames);
    this.#expressions.set(path, expression);
    try {
      if (this.#overBudget === undefined) expression.evaluate(trial);
    } catch (error) {
      if (!(error instanceof TextBudgetError)) throw error;
      this.#overBudget = new TemplateProblem(error.message);
    }
  }

  /** The first call of `match` runs the pattern, or fails with `matchProblem`. */
  #scope(name: string, segment: string, matchProblem: string | undefined): HilScope {
    const prefix = this.#query.Name;
    const values: Record<Variable, string> = {
      "name.full": name,
      "name.prefix": prefix,
      "name.suffix": name.startsWith(prefix) ? name.slice(prefix.length) : name,
      "agent.segment": segment,
    };
    let groups: readonly string[] | undefined;
    return {
      budget: new TextBudget(),
      variable: (variable) => values[variable as Variable],
      call: (_match, group) => {
        if (matchProblem !== undefined) throw new TemplateError(matchProblem);
        groups ??= this.#pattern?.match(name) ?? [];
        return groups[Number(group)] ?? "";
      },
    };
  }
}

const variables = ["name.full", "name.prefix", "name.suffix", "agent.segment"] as const;
type Variable = (typeof variables)[number];
const hilNames = { variables: new Set(variables), functions: new Set(["match"]) };

type Field = Readonly<Record<"path" | "text", string>>;

/** Carries the text of a problem to `orProblem`. */
class TemplateError extends Error {}

function orProblem<T>(work: () => T): T | TemplateProblem {
  try {
    return work();
  } catch (error) {
    if (error instanceof TemplateError || error instanceof TextBudgetError) {
      return new TemplateProblem(error.message);
    }
    throw error;
  }
}

/** Names the field in a HIL error, except in that of the budget, which all fields share. */
function inField<T>(step: "format" | "evaluation for", { path, text }: Field, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof HilError) || error instanceof TextBudgetError) throw error;
    throw new TemplateError(`Bad ${step} '${text}' in Service${path}: ${error.message}`, { cause: error });
  }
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
