/** Text with a grammar, whose cost depends on its shape: templates, patterns, filters, ACL rules and nested JSON. */
import { bearerToken, jwtConfig, sidecar } from "./base.ts";
import { entry, fill, names, nest, times, type Row, type Step } from "./sample.ts";
import { holderReads } from "./writes/acl.ts";
import { meshReads } from "./writes/config-entries.ts";

type Shapes = Readonly<Record<string, (bytes: number) => string>>;

const templates = (variable: string): Shapes => ({
  sum: (bytes) => `\${${fill("1+", bytes)}1}`,
  conjunction: (bytes) => `\${${fill("true&&", bytes)}true}`,
  choices: (bytes) => `\${${fill("true?1:", bytes)}1}`,
  parentheses: (bytes) => `\${${nest(["(", "1", ")"], bytes / 2)}}`,
  interpolations: (bytes) => fill("${1}", bytes),
  variables: (bytes) => fill(`\${${variable}}`, bytes),
  number: (bytes) => `\${${fill("9", bytes)}}`,
  "quoted number": (bytes) => `\${1+"${fill("9", bytes)}"}`,
  escapes: (bytes) => fill("$${", bytes),
});

const patterns: Shapes = {
  groups: (bytes) => nest(["(", "a", ")"], bytes / 100),
  "optional groups": (bytes) => nest(["(a", "", ")?"], bytes / 300),
  stars: (bytes) => nest(["(?:", "a", ")*"], bytes / 400),
  "open groups": (bytes) => fill("(", bytes),
  "open plain groups": (bytes) => fill("(?:", bytes),
  alternatives: (bytes) => times(Math.sqrt(bytes), (at) => `${"a".repeat(at)}b`).join("|"),
  "wide class": (bytes) =>
    `[${times(bytes / 4, (at) => String.fromCodePoint(0x10_00 + ((2 * at) % 0xb0_00))).join("")}]`,
  "folded ranges": (bytes) => `(?i)[${fill("!-\u07FF", bytes)}]`,
  "folded classes": (bytes) => `(?i)[${fill("\\W", bytes)}]`,
  "open POSIX classes": (bytes) => `[${fill("[:", bytes)}a]`,
  "group name": (bytes) => `(?P<${fill("a", bytes)}>a)`,
};

const filters = (field: string): Shapes => ({
  conjunction: (bytes) => `${fill(`${field}==a and `, bytes)}${field}==a`,
  negations: (bytes) => `${fill("not ", bytes)}${field}==a`,
  parentheses: (bytes) => nest(["(", `${field}==a`, ")"], bytes / 2),
  path: (bytes) => `${field}${fill(".a", bytes)}==a`,
  groups: (bytes) => `${field} matches \`${nest(["(", "a", ")"], bytes / 100)}\``,
  "folded ranges": (bytes) => `${field} matches \`(?i)[${fill("!-\u07FF", bytes)}]\``,
});

const grant = (resource: string, name: string): string => `${resource} "${name}"{policy="read"}\n`;

const aclRules: Shapes = {
  many: (bytes) =>
    names(bytes / 38)
      .map((name) => grant("key", name))
      .join(""),
  "nested prefixes": (bytes) =>
    times(1.3 * Math.sqrt(bytes), (at) => grant("key_prefix", "a".repeat(at))).join(""),
  "long name": (bytes) => grant("key_prefix", fill("a/", bytes)),
  blocks: (bytes) => nest(["a{", "", "}"], bytes / 3),
  lists: (bytes) => `a=${nest(["[", "", "]"], bytes / 2)}`,
  JSON: (bytes) => nest(['{"a":', "1", "}"], bytes / 8),
  labels: (bytes) => `key ${fill("a ", bytes)}{}`,
  interpolations: (bytes) => `a="${nest(["${", "", "}"], bytes / 3)}"`,
  comments: (bytes) => fill("//\n", bytes),
  heredoc: (bytes) => `a=<<-E\n${fill(" x\n", bytes)}E\n`,
};

const json: Shapes = { nested: (bytes) => nest(['{"a":', '"b"', "}"], bytes / 50) };

interface Place {
  readonly shapes: Shapes;
  readonly write: (text: string) => readonly Step[];
  readonly reads?: readonly string[];
}

const queryReads = ["query/q/execute", "query/q/explain"];
const query = (Service: string, Regexp = ""): Step => [
  "POST query",
  { Name: "q", Template: { Type: "name_prefix_match", Regexp }, Service: { Service } },
];
const login: Step = ["POST acl/login", { AuthMethod: "base", BearerToken: bearerToken("app") }];
const bindingRule = (fields: object): readonly Step[] => [
  ["PUT acl/binding-rule", { AuthMethod: "base", BindType: "service", BindName: "s", ...fields }],
  login,
];

const escapeHatch = (key: string): Place => ({
  shapes: json,
  write: (text) => {
    const Config = { [key]: `{"name":"a","metadata":{"filter_metadata":{"a":${text}}}}` };
    return [["PUT agent/service/register", { ...sidecar, Proxy: { ...sidecar.Proxy, Config } }]];
  },
});

const places: Readonly<Record<string, Place>> = {
  "query template": { shapes: templates("name.full"), write: (text) => [query(text)], reads: queryReads },
  "query pattern": { shapes: patterns, write: (text) => [query("${match(1)}", text)], reads: queryReads },
  "bind name": { shapes: templates("value.sub"), write: (BindName) => bindingRule({ BindName }) },
  "binding selector": { shapes: filters("value.sub"), write: (Selector) => bindingRule({ Selector }) },
  "token name format": {
    shapes: templates("value.sub"),
    write: (TokenNameFormat) => [
      ["PUT acl/auth-method/base", { Type: "jwt", Config: jwtConfig, TokenNameFormat }],
      login,
    ],
  },
  "route pattern": {
    shapes: patterns,
    write: (PathRegex) => [entry("service-router", "db", { Routes: [{ Match: { HTTP: { PathRegex } } }] })],
    reads: meshReads,
  },
  "event pattern": {
    shapes: patterns,
    write: (text) => [[`PUT event/fire/e?node=${encodeURIComponent(text)}`]],
  },
  "subset filter": {
    shapes: filters("Service.Meta.a"),
    write: (Filter) => [entry("service-resolver", "db", { DefaultSubset: "a", Subsets: { a: { Filter } } })],
    reads: meshReads,
  },
  "drain filter": {
    shapes: filters("Service.Meta.a"),
    write: (text) => [[`PUT override/drain?service=db&force&filter=${encodeURIComponent(text)}`]],
  },
  "policy rules": {
    shapes: aclRules,
    write: (Rules) => [["PUT acl/policy/<policy>", { Name: "base", Rules }]],
    reads: holderReads,
  },
  "access log format": {
    shapes: json,
    write: (JSONFormat) => [
      entry("proxy-defaults", "global", {
        Config: { protocol: "http" },
        AccessLogs: { Enabled: true, JSONFormat },
      }),
    ],
  },
  "public listener": escapeHatch("envoy_public_listener_json"),
  "local cluster": escapeHatch("envoy_local_cluster_json"),
  tracing: escapeHatch("envoy_listener_tracing_json"),
};

export const grammarRows = Object.entries(places).flatMap(([place, { shapes, write, reads = [] }]) =>
  Object.entries(shapes).map(([shape, text]): Row => ({
    title: `grammar: ${place}, ${shape}`,
    steps: (bytes) => write(text(bytes)),
    reads,
    mayBeInvalid: true,
  })),
);
