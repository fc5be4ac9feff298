/** Apply compiles templates, so servers of all releases must agree on these results. Never record them again. */
import { expect, test } from "bun:test";
import { recordCases, type Draw, type Recorder } from "../../lib/testing/recorded.ts";
import { sortedFields } from "../../lib/testing/sorted-fields.ts";
import { PreparedQuery, QueryFailoverTarget, ServiceQuery } from "../../wire/structs/prepared-query.ts";
import {
  expressionLength,
  isTemplate,
  QueryTemplate,
  TemplateProblem,
} from "../../wire/queries/query-template.ts";

const valid = [
  "",
  "plain",
  "a$b",
  "$$",
  "$${name.full}",
  "${name.full}",
  "${name.prefix}|${name.suffix}",
  "${agent.segment}",
  "${match(0)}",
  "${match(1)}-${match(2)}",
  "${match(9)}",
  "${match(-1)}",
];
const invalid = [
  "${",
  "${1 +}",
  "${nope}",
  "${nope(1)}",
  "${match()}",
  "${name.full[0]}",
  "${1 / 0}",
  "${name.suffix + 1}",
  "${match(name.full)}",
  '${1 / (name.suffix == "" ? 1 : 0)}',
];

function queryOf(Name: string, Service: Partial<ServiceQuery>, Regexp = ""): PreparedQuery {
  const Template = { Type: "name_prefix_match", Regexp, RemoveEmptyTags: false };
  return PreparedQuery.make({ Name, Template, Service: ServiceQuery.make(Service) });
}

function randomQuery({ oneOf, mostly, chance, below }: Draw): PreparedQuery {
  const errorOdds = oneOf([0, 0, 1, 4]);
  const text = (): string => oneOf(below(16) < errorOdds ? invalid : valid);
  const some = <T>(make: () => T): T[] | null =>
    chance(1, 4) ? null : Array.from({ length: below(3) }, make);
  const meta = (): Record<string, string> | null => {
    const pairs = some(() => [oneOf(["b", "a", "B", "10", "9", "${", "__proto__"]), text()] as const);
    return pairs && Object.fromEntries(pairs);
  };
  const target = () =>
    QueryFailoverTarget.make({ Peer: text(), Datacenter: text(), Namespace: text(), Partition: text() });

  const query = queryOf(oneOf(["geo-", "geo-", "", "1"]), {
    Service: text(),
    SamenessGroup: text(),
    Near: text(),
    Peer: text(),
    Namespace: text(),
    Partition: text(),
    OnlyPassing: chance(1, 2),
    Connect: chance(1, 2),
    IgnoreCheckIDs: some(text),
    Tags: some(text),
    NodeMeta: meta(),
    ServiceMeta: meta(),
    Failover: { NearestN: below(3), Datacenters: some(text), Targets: some(target) },
  });
  const Template = {
    Type: mostly("name_prefix_match", ["", "other"]),
    Regexp: mostly(oneOf(["", "^geo-(.*?)-([^-]+)$", "(x)?(.)"]), ["(", "a**"]),
    RemoveEmptyTags: chance(1, 2),
  };
  return { ...query, Template, Token: text() };
}

function runCase(draw: Draw, record: Recorder): void {
  const query = randomQuery(draw);
  const before = JSON.stringify(query);
  const refuse = (step: string, { text }: TemplateProblem): void =>
    record(`${step}: ${text.split(" ", 2).join(" ")}`, text);
  record("query", isTemplate(query), expressionLength(query));
  const template = QueryTemplate.compile(query);
  if (template instanceof TemplateProblem) return refuse("compile", template);

  for (const name of [query.Name, `${query.Name}db-west`, "GEO-7", "geo-${x}-é"]) {
    const result = template.render(name, draw.oneOf(["", "alpha"]));
    if (result instanceof TemplateProblem) {
      refuse("render", result);
      continue;
    }
    // The text keeps null and zero values, and the order of metadata.
    record("rendered", sortedFields(result), JSON.stringify([result.Service.NodeMeta, result.Service.Tags]));
  }
  expect(JSON.stringify(query)).toBe(before);
}

test("seeded templates give the recorded queries and errors", async () => {
  expect(await recordCases(1_500, runCase)).toMatchInlineSnapshot(`
    "116 compile: Bad Regexp:
    181 compile: Bad Template.Type
    235 compile: Bad evaluation
    190 compile: Bad format
    1500 query
    87 render: Bad evaluation
    3025 rendered
    771bc7b2fef49825"
  `);
});

function outcomeOf(query: PreparedQuery, name: string): string {
  const template = QueryTemplate.compile(query);
  if (template instanceof TemplateProblem) return `compile: ${template.text.slice(0, 110)}`;
  const result = template.render(name, "");
  return result instanceof TemplateProblem ? `render: ${result.text.slice(0, 110)}` : "rendered";
}

test("templates at the size limits give the recorded outcomes", () => {
  const long = "n".repeat(2 ** 20);
  const output = (mebi: number): string => "${name.full}".repeat(mebi);
  const nested = (mebi: number): string => `\${"${output(mebi)}"}`;
  const costly = "(a|b)*".repeat(20);
  const outcomes = {
    outputAtLimit: outcomeOf(queryOf(long, { Service: output(8), Near: output(8) }), long),
    outputAndPlainText: outcomeOf(queryOf(long, { Service: output(16), Near: "plain" }), long),
    outputAndDollar: outcomeOf(queryOf(long, { Service: output(16), Near: "a$b" }), long),
    outputBeyondShortName: outcomeOf(queryOf(long, { Service: output(17) }), "n"),
    outputBeyondThenDivision: outcomeOf(queryOf(long, { Service: output(17), Near: "${1 / 0}" }), "n"),
    nestedAtLimit: outcomeOf(queryOf(long, { Service: nested(8), Near: nested(8) }), "n"),
    nestedBeyond: outcomeOf(queryOf(long, { Service: nested(8), Near: nested(9) }), "n"),
    beyondThenDivision: outcomeOf(queryOf(long, { Service: nested(17), Near: "${1 / 0}" }), "n"),
    beyondThenName: outcomeOf(queryOf(long, { Service: nested(17), Near: "${nope}" }), "n"),
    divisionThenBeyond: outcomeOf(queryOf(long, { Service: "${1 / 0}", Near: nested(17) }), "n"),
    patternUsed: outcomeOf(queryOf("", { Service: "${match(1)}" }, costly), long),
    patternUnused: outcomeOf(queryOf("", { Service: "${name.full}" }, costly), long),
    patternAtCompile: outcomeOf(queryOf("n".repeat(20_000), { Service: "${match(1)}" }, costly), "n"),
    patternAtOwnName: outcomeOf(queryOf("", { Service: "${match(1)}" }, costly), "n".repeat(20_000)),
    noPattern: outcomeOf(queryOf("", { Service: "${match(1)}" }), long),
  };
  expect(outcomes).toMatchInlineSnapshot(`
    {
      "beyondThenDivision": "render: Size limit exceeded: the expressions of a template may handle at most 16777216 characters",
      "beyondThenName": "compile: Bad evaluation for '\${nope}' in Service.Near: 1:3: unknown variable accessed: nope",
      "divisionThenBeyond": "compile: Bad evaluation for '\${1 / 0}' in Service.Service: __builtin_IntMath: divide by zero",
      "nestedAtLimit": "rendered",
      "nestedBeyond": "render: Size limit exceeded: the expressions of a template may handle at most 16777216 characters",
      "noPattern": "rendered",
      "outputAndDollar": "render: Size limit exceeded: the expressions of a template may handle at most 16777216 characters",
      "outputAndPlainText": "rendered",
      "outputAtLimit": "rendered",
      "outputBeyondShortName": "rendered",
      "outputBeyondThenDivision": "compile: Bad evaluation for '\${1 / 0}' in Service.Near: __builtin_IntMath: divide by zero",
      "patternAtCompile": "rendered",
      "patternAtOwnName": "render: Size limit exceeded: a query template's Regexp, times the length of the name, may have at most 1000000 steps",
      "patternUnused": "rendered",
      "patternUsed": "render: Size limit exceeded: a query template's Regexp, times the length of the name, may have at most 1000000 steps",
    }
  `);
});
