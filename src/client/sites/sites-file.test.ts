import { expect, test } from "bun:test";
import { decodeProblem } from "../../lib/errors.ts";
import { parseSitesFile } from "./sites-file.ts";

const hcl = `
defaults {
  ca_file   = "ca.pem"
  token_env = "FLEET_TOKEN"
  labels    = { tier = "edge" }
}
site "ams" { address = "ams:8501"  token_file = "ams.token"  wave = 1  labels { region = "eu"  rack = 7 } }
site "北京" { address = "http://pek:8500/consul/"  labels = { tier = "core" }  ui_url = "https://pek/ui/" }
site "local" { address = "unix:///run/consul.sock"  wave = 4 }
`;

test("sites inherit the defaults, and those without a wave come last", () => {
  expect(parseSitesFile(hcl)).toMatchObject([
    {
      name: "ams",
      address: "https://ams:8501",
      uiUrl: "https://ams:8501/ui/",
      wave: 1,
      labels: { tier: "edge", region: "eu", rack: "7" },
      settings: { ca_file: "ca.pem", token_file: "ams.token", token_env: "" },
    },
    {
      name: "北京",
      address: "http://pek:8500/consul",
      uiUrl: "https://pek/ui/",
      wave: 5,
      labels: { tier: "core" },
      settings: { token_env: "FLEET_TOKEN" },
    },
    { name: "local", address: "unix:///run/consul.sock", uiUrl: undefined, wave: 4 },
  ]);
});

test.each([
  '{"site": {"a": {"address": "a:1", "labels": {"x": "y"}}, "b": {"address": "b:1"}}}',
  '{"site": [{"a": [{"address": "a:1", "labels": [{"x": "y"}]}]}, {"b": {"address": "b:1"}}]}',
  'site { a { address = "a:1"  labels { x = "y" } }\r\n b { address = "b:1" } }',
])("%s equals the labelled blocks", (text) => {
  const blocks = 'site "a" { address = "a:1"  labels { x = "y" } }\nsite "b" { address = "b:1" }';
  expect(parseSitesFile(text)).toEqual(parseSitesFile(blocks));
});

const secret = "5f1d0a52-1111-4000-8000-00000000abcd";
const site = (body: string): string => `site "a" {\n address = "https://a"\n ${body}\n}\n`;

test.each([
  ["", "it has no site"],
  ['sites "a" {}', 'unknown key "sites"; did you mean "site"?'],
  ['site { address = "a" }', "a site lacks its name"],
  ['{"site": [{"name": "a", "address": "a"}]}', "a site lacks its name"],
  ['site "a" {}', 'site "a": address is missing'],
  ['site "a b" { address = "a" }', 'site "a b": a name has up to 64 letters'],
  ['site "a" { address = "ftp://a" }', 'site "a": Unknown protocol scheme: ftp'],
  ['site "a" { address = "https://" }', 'site "a": address must have a host'],
  ['site "a" { address = "a:b" }', 'site "a": address must have a host'],
  [`site "a" { address = "https://u:${secret}@a" }`, 'site "a": address must not have credentials'],
  [`site "a" { address = "https://a?token=${secret}" }`, 'site "a": address must not have credentials'],
  ['site "a" { address = "http://a"  ca_file = "c" }', 'site "a": ca_file needs an https:// address'],
  [site('adress = "b"'), 'site "a": unknown key "adress"; did you mean "address"?'],
  [site('constructor = "b"'), 'site "a": unknown key "constructor"; the keys are address, '],
  [site('address = "b"'), 'key "address" is given twice, at line 2'],
  [site(`token = "${secret}"`), 'site "a": this file holds no tokens'],
  [site(`token_file = "${secret}"`), 'site "a": token_file looks like a token'],
  [site(`token_file = x${secret}`), "At 3:"],
  [site('token_env = "$T"'), 'site "a": token_env must be the name of an environment variable'],
  [site('token_env = "T"  token_file = "f"'), 'site "a": set token_file or token_env, not both'],
  [site('cert_file = "c"'), 'site "a": cert_file and key_file must be set together'],
  [site('wave = "1"'), 'site "a": wave must be a whole number'],
  [site("wave = -1"), 'site "a": wave must be a whole number'],
  [site('tls_skip_verify = "false"'), 'site "a": tls_skip_verify must be true or false'],
  [site('labels = ["eu"]'), 'site "a": labels must be a map'],
  [site('labels { x = ["y"] }'), 'site "a": the label "x" must be a string'],
  [site('labels { x = "y" }  labels { x = "z" }'), 'site "a": the label "x" is given twice'],
  [site('ui_url = "javascript:alert(1)"'), 'site "a": ui_url must be an http'],
  [site('namespace = "a\u200b"'), "invisible character"],
  [`${site("")}site "A" { address = "b" }`, 'site "A": it is given twice'],
  [`${site("")}site "b" { address = "https://a/" }`, 'site "b": it has the same address as site "a"'],
  ['{"site": {"a": {"address": "a"},\n"a": {"address": "b"}}}', 'key "a" is given twice, at line 1'],
  [`defaults { address = "a" }\n${site("")}`, "defaults: address belongs in a site"],
  [`defaults {}\ndefaults {}\n${site("")}`, "defaults: it is given twice"],
])("rejects %p", (text, expected) => {
  const problem = decodeProblem(() => parseSitesFile(text));
  expect(problem).toContain(expected);
  expect(problem).not.toContain(secret);
});
