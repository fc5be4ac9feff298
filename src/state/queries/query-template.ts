/**
 * Prepared query templates, which match every name that begins with their own.
 *
 * Every string in the service query may contain HIL expressions over the requested name. A template is rejected at
 * creation if it fails to parse, or to evaluate for its own name (the shortest possible match).
 * Error messages follow Consul's prepared query templates.
 */
import { must } from "../../lib/assert.ts";
import { HilError } from "../../domain/hil/parse.ts";
import { HilTemplate, type HilNames, type HilScope } from "../../domain/hil/template.ts";
import { GoRegexp } from "../../lib/go/regexp.ts";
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

type Render = (scope: HilScope) => string;

export class QueryTemplate {
  readonly #query: PreparedQuery;
  readonly #regexp: GoRegexp | undefined;
  /** Keyed by field path. */
  readonly #renders: ReadonlyMap<string, Render>;

  private constructor(
    query: PreparedQuery,
    regexp: GoRegexp | undefined,
    renders: ReadonlyMap<string, Render>,
  ) {
    this.#query = query;
    this.#regexp = regexp;
    this.#renders = renders;
  }

  /** Parses a template and test-renders it with its own name. */
  static compile(query: PreparedQuery): QueryTemplate | TemplateProblem {
    const { Type, Regexp } = query.Template;
    if (Type !== knownType) return new TemplateProblem(`Bad Template.Type '${Type}'`);

    try {
      const parsed = new Map<string, HilTemplate>();
      mapStrings(query.Service, (path, text) => {
        parsed.set(
          path,
          withErrorContext(`Bad format '${text}' in Service${path}`, () => HilTemplate.parse(text)),
        );
        return text;
      });

      const regexp = Regexp === "" ? undefined : GoRegexp.compile(Regexp);
      if (regexp !== undefined && "problem" in regexp) {
        return new TemplateProblem(`Bad Regexp: ${regexp.problem}`);
      }

      const baseScope = scopeOf({ query, regexp }, query.Name, "");
      const renders = new Map<string, Render>();
      mapStrings(query.Service, (path, text) => {
        const where = `Bad evaluation for '${text}' in Service${path}`;
        const template = must(parsed.get(path), "every text was parsed");
        const evaluate = withErrorContext(where, () => template.check(names));
        const render: Render = (scope) => withErrorContext(where, () => evaluate(scope));
        renders.set(path, render);
        // Each field is evaluated before the next is checked, so errors surface in field order.
        return render(baseScope);
      });

      return new QueryTemplate(query, regexp, renders);
    } catch (error) {
      return problemOf(error);
    }
  }

  /** Renders the query for a name. `segment` is the requesting agent's network segment. */
  render(name: string, segment: string): PreparedQuery | TemplateProblem {
    const query = this.#query;
    const scope = scopeOf({ query, regexp: this.#regexp }, name, segment);
    try {
      const Service = mapStrings(query.Service, (path, text) => this.#renders.get(path)?.(scope) ?? text);
      if (!query.Template.RemoveEmptyTags) return { ...query, Service };
      return { ...query, Service: { ...Service, Tags: (Service.Tags ?? []).filter((tag) => tag !== "") } };
    } catch (error) {
      return problemOf(error);
    }
  }
}

/** Calls `run`, and prefixes the message of a `HilError` with `where`. */
function withErrorContext<T>(where: string, run: () => T): T {
  try {
    return run();
  } catch (error) {
    if (error instanceof HilError) throw new HilError(`${where}: ${error.message}`);
    throw error;
  }
}

function problemOf(error: unknown): TemplateProblem {
  if (error instanceof HilError) return new TemplateProblem(error.message);
  throw error;
}

function scopeOf(
  { query, regexp }: { readonly query: PreparedQuery; readonly regexp: GoRegexp | undefined },
  name: string,
  segment: string,
): HilScope {
  const prefix = query.Name;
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
    call: (_, group) => (matches ??= regexp?.match(name) ?? [])[Number(group)] ?? "",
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
