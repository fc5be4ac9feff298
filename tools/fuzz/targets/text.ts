/** Fuzz targets for languages: configuration, filters, regular expressions and templates. */
import { explain } from "../../../src/acl/rules/explain.ts";
import { parseRules } from "../../../src/acl/rules/parse.ts";
import { renderRules } from "../../../src/acl/rules/render.ts";
import { parseSource } from "../../../src/config/sources.ts";
import { HilTemplate } from "../../../src/domain/hil/template.ts";
import { TextBudget } from "../../../src/domain/hil/text-budget.ts";
import { GoRegexp } from "../../../src/lib/go/regexp.ts";
import { compileFilter } from "../../../src/wire/filter/compile.ts";
import { parseHcl } from "../../../src/wire/hcl/parse.ts";
import { CheckServiceNode, HealthCheck, Node } from "../../../src/wire/structs/catalog.ts";
import { NodeService } from "../../../src/wire/definitions/service.ts";
import { pureText, type FuzzTargetPlan } from "../target.ts";

const hclWords = [
  "service",
  "{",
  "}",
  "[",
  "]",
  "=",
  ":",
  ",",
  '"',
  "\n",
  "<<EOF\n",
  "EOF",
  "<<-X\n",
  "#",
  "//",
  "/*",
  "*/",
  "${",
  "1e9",
  "0x1f",
  "-1",
  "true",
  "check",
  "name",
  "a.b",
  "\\u00e9",
  "\\",
  "ports",
  "server",
];
const hclSeeds = [
  'server = true\nports { http = 8500 dns = -1 }\nservice { name = "web" check { http = "http://x" interval = "10s" } }',
  '{"services":[{"name":"web","port":80,"tags":["a","b"]}],"bootstrap_expect":3}',
  'node_meta { a = "b" }\nencrypt = <<EOF\nabc\nEOF\n',
];
const instance = CheckServiceNode.make({
  Node: Node.make({ Node: "n1", Address: "10.0.0.1", Meta: { a: "b" } }),
  Service: NodeService.make({
    ID: "web-1",
    Service: "web",
    Tags: ["a", "b"],
    Port: 80,
    Meta: { version: "2" },
  }),
  Checks: [HealthCheck.make({ CheckID: "c", Status: "passing" })],
});
const texts = [
  "",
  "web",
  "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaab",
  "a\nb",
  "\u{1f600}é",
  "A-1_b.c",
];
const regexpWords = [
  "(",
  ")",
  "[",
  "]",
  "^",
  "$",
  ".",
  "*",
  "+",
  "?",
  "{2,}",
  "{1000}",
  "{0,5}",
  "|",
  "a",
  "\\b",
  "\\d",
  "\\pL",
  "\\x{10ffff}",
  "(?i)",
  "(?P<n>",
  "[[:alpha:]]",
  "[^a-z]",
  "\\Q",
  "\\E",
  "(?:",
  "-",
  "\\A",
  "\\z",
];

/** ACL rules must give the same decisions after being rendered and parsed again. */
function decidesByRules(text: string): void {
  const rules = parseRules(text);
  const [given, again] = [rules, parseRules(renderRules(rules.rules))].map((one) => {
    const policies = [{ id: "", name: "", rules: one }];
    const input = { accessor: "", policies, defaultPolicy: "deny", keyListPolicy: true } as const;
    return texts.map((name) => explain(input, { permission: "key:write", name, names: "all" }));
  });
  if (JSON.stringify(given) !== JSON.stringify(again)) throw new TypeError("other rules than were written");
}

export const textTargets: readonly FuzzTargetPlan[] = [
  pureText({ name: "hcl", words: hclWords, seeds: hclSeeds }, (input) => void parseHcl(input)),
  pureText(
    { name: "config-hcl", words: hclWords, seeds: hclSeeds },
    (text) => void parseSource({ name: "f.hcl", format: "hcl", text }),
  ),
  pureText(
    { name: "config-json", words: hclWords, seeds: hclSeeds },
    (text) => void parseSource({ name: "f.json", format: "json", text }),
  ),
  pureText(
    {
      name: "acl-rules",
      words: [
        ...hclWords,
        "key_prefix",
        "policy",
        "intentions",
        "operator",
        '"read"',
        '"list"',
        '"deny"',
        "null",
      ],
      seeds: [
        'key_prefix "a/" { policy = "list" }\nservice "web" { policy = "read" intentions = "write" }\nacl = "read"',
        '{"key_prefix":{"a/":{"policy":"write"}},"service":[{"web":{"policy":"deny"}}],"operator":"read"}',
      ],
    },
    decidesByRules,
  ),
  pureText(
    {
      name: "filter",
      words: [
        "Node.Node",
        "Service.Tags",
        "Service.Meta.version",
        'Service.Meta["x"]',
        "Checks.Status",
        "==",
        "!=",
        "in",
        "not in",
        "contains",
        "is empty",
        "is not empty",
        "matches",
        "not",
        "and",
        "or",
        "(",
        ")",
        '"web"',
        "`a`",
        "80",
        '"(a+)+$"',
        '"/Service/Port"',
      ],
      seeds: [
        'Service.Service == "web" and "a" in Service.Tags',
        'not (Node.Meta.a == "b") or Service.Port == 80',
        'Service.Meta.version matches "^[0-9]+$"',
      ],
    },
    (input) => void compileFilter(input, CheckServiceNode)(instance),
  ),
  pureText(
    { name: "regexp", words: regexpWords, seeds: ["^(a+)+$", "(?i)[a-z]{1,3}|\\bweb\\b", "^web-(.*)$"] },
    (input) => {
      const regexp = GoRegexp.compile(input);
      if ("problem" in regexp) return;
      for (const text of texts) {
        if (regexp.test(text) !== (regexp.match(text) !== undefined))
          throw new Error(`a match of ${JSON.stringify(text)} is found by one way only`);
      }
    },
  ),
  pureText(
    {
      name: "hil",
      words: [
        "${",
        "}",
        '"',
        "match(1)",
        "name.full",
        "name.prefix",
        "+",
        "-",
        "*",
        "/",
        "%",
        "?",
        ":",
        "==",
        "<",
        "&&",
        "||",
        "!",
        "(",
        ")",
        "1",
        "9223372036854775807",
        "1.5",
        "true",
        "$$",
        "agent.segment",
      ],
      seeds: ["${name.full}-${match(1)}", 'a ${1 + 2 * 3 == 7 ? "x" : "y"} b', "${match(0)}"],
    },
    (input) => {
      const names = {
        variables: new Set(["name.full", "name.prefix", "name.suffix", "agent.segment"]),
        functions: new Set(["match"]),
      };
      HilTemplate.parse(input)
        .check(names)
        .render({
          budget: new TextBudget(),
          variable: (name) => name,
          call: (name, argument) => `${name}${argument}`,
        });
    },
  ),
];
