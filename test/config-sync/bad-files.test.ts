/** `config sync` names a bad file before it writes anything, with the line of its position or field, or else 1. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { defaults, readRule, World } from "./world.ts";

const world = new World();
beforeAll(() => world.start());
afterAll(() => world[Symbol.asyncDispose]());

const sources = (last: string, count = 1): string =>
  `Kind = "service-intentions"\nName = "db"\nSources = [\n${Array.from({ length: count }, (_, at) => `  { Name = "s${at}", Action = "allow" },\n`).join("")}  {\n    Name = "web"\n    ${last}\n  },\n]\n`;
const cases: readonly (readonly [path: string, text: string, line: number, message: string])[] = [
  ["policies/p.hcl", `${readRule}\nkey "a" { policy = }\n`, 3, "Failed to parse"],
  ["policies/p.hcl", `${readRule}key "a" {\n  policy = "wrte"\n}\n${readRule}`, 1, "Invalid key policy"],
  ["policies/p q.hcl", readRule, 1, "invalid Name"],
  ["policies/global-management.hcl", readRule, 1, "it is built in"],
  ["policies/p.json", "{}", 1, "NAME.hcl, which also takes rules in JSON"],
  ["binding-rules/m.json", "{}", 1, "expected a list"],
  ["binding-rules/m.hcl", "[]", 1, "METHOD.json"],
  ["binding-rules/m.json", '[\n{"BindType": "role"},\n{"Selecter": ""}\n]', 3, 'unknown field "Selecter"'],
  ["binding-rules/m.json", '[\n{"AuthMethod": "n"}\n]', 2, 'the file is that of "m"'],
  ["binding-rules/m.json", '[\n{"BindType": "role", "BindName": "a"}\n]', 2, 'no auth method "m"'],
  [
    "queries/q.json",
    '{\n"Service": {"Service": "a"},\n"Template": {"Type": "prefix"}\n}',
    1,
    "Bad Template.Type",
  ],
  [
    "config/e.json",
    JSON.stringify({
      ...defaults("a"),
      Meta: Object.fromEntries(Array.from({ length: 64 }, (_, at) => [at, "a"])),
    }),
    1,
    "the owner's mark takes one",
  ],
  [
    "config/e.hcl",
    'Kind = "service-router"\nName = "a"\nRoutes = [{ Destination { PrefixRewrite = "/\\n" }, Match { HTTP { PathPrefix = "/" } } }]',
    1,
    "the rewritten path",
  ],
  ["policies/lonely.meta.json", "{}", 1, "a policy is NAME.hcl"],
  [
    "policies/good.meta.json",
    '{\n"Description": "a",\n"Datacentres": []\n}',
    3,
    'unknown field "Datacentres"',
  ],
  [
    "roles/r.json",
    '{\n"Policies": [\n{"Name": "good"},\n{"Name": "absent"}\n],\n"Description": ""\n}',
    2,
    '"absent" is neither',
  ],
  ["roles/r.json", '{\n"Policies": [{"ID": "1"}],\n"Description": ""\n}', 2, "by its Name"],
  [
    "roles/r.json",
    '{\n"ServiceIdentities": [\n{"ServiceName": "a"},\n{"ServiceName": "a"}\n]\n}',
    1,
    "listed twice",
  ],
  ["roles/r.json", '{\n"ServiceIdentities": [\n{"ServiceName": "A!"}\n]\n}', 1, "invalid name"],
  ["roles/r.json", '{\n"NodeIdentities": [{"NodeName": "a"}]\n}', 2, "needs a Datacenter"],
  ["roles/r.json", '{\n"TemplatedPolicies": [{"TemplateName": "a"}]\n}', 1, "unknown template"],
  ["roles/r.json", '{\n"Description": "",\n"Name": "a b"\n}', 3, "Name may have only"],
  ["roles/r.json", '{\n"Name": "r"\n"Description": ""\n}', 3, ""],
  ["roles/r.yaml", "Name: r", 1, "must end with"],
  ["queries/q.json", '{\n"Service": {"Service": "a"},\n"Token": "s3cr3t"\n}', 3, "never synced"],
  ["queries/q.json", '{\n"Service": {"Service": "a"},\n"Session": "a"\n}', 1, "it has a session"],
  ["queries/q.json", '{\n"Service": {"Service": "a"},\n"DNS": {"TTL": "soon"}\n}', 1, "Bad DNS TTL"],
  ["config/e.hcl", "", 1, "the file is empty"],
  ["config/e.hcl", sources('Action = "alow"'), 7, "Sources[1].Action must be"],
  ["config/e.hcl", sources('Action = "alow"', 400), 406, "Sources[400].Action must be"],
  ["config/e.hcl", sources('Acton = "allow"'), 7, 'invalid config key "Sources[1].Acton"'],
  [
    "config/e.hcl",
    'Name = "a"\nMaxInboundConnections = "many"\nKind = "service-defaults"',
    2,
    "MaxInboundConnections",
  ],
  ["config/e.hcl", 'Kind = "service-defaults"\nName = "a"\nNamespace = "team"\n', 3, "this run covers"],
  [
    "config/e.hcl",
    'Kind = "service-defaults"\nName = "a"\nMeta { managed-by = "other" }\n',
    1,
    "managed by other",
  ],
  ["config/e.hcl", '# a\nKind = "inline-certificate"\nName = "a"\nPrivateKey = "s3cr3t"', 1, "never synced"],
  ["config/e.hcl", '# a\nName = "a"\nKind = "service-default"\n', 1, "invalid config entry kind"],
  [
    "config/e.hcl",
    'kind = "service-intentions"\nname = "db"\nsources {\nname = "a"\naction = "allow"\n}\nsources {\nname = "b"\n}',
    7,
    "Sources[1].Action must be",
  ],
  [
    "config/e.json",
    '{"Kind": "service-router", "Name": "a", "Routes": [\n{"Match": {}, "Destination": {}},\n{"Match": {},\n"Target": {}}]}',
    4,
    'invalid config key "Routes[1].Target"',
  ],
  [
    "config/e.hcl",
    'Kind = "service-resolver"\nName = "a"\n\nSubsets "v2" {\nFiltre = ""\n}',
    5,
    'invalid config key "Subsets[v2].Filtre"',
  ],
  ["config/z.hcl", 'Kind = "service-defaults"\nName = "GOOD"', 1, "config/good.json defines the same"],
  ["admins.txt", "# people\nstaff\ns3cr3t of Ann\n", 3, "expected one accessor ID"],
];

const crlf = (text: string): string => `\ufeff${text.replaceAll("\n", "\r\n")}`;
const encodings = [(text: string) => text, crlf, (text: string) => Buffer.from(crlf(text), "utf16le")];
const good = { "policies/good.hcl": readRule, "config/good.json": defaults("good") };

test.each(cases)("%s, case %#", async (...[path, content, line, message]) => {
  for (const encode of encodings) {
    const { exit, text } = await world.sync({ ...good, [path]: encode(content) }, "o");
    expect(text).toStartWith(`Error! Nothing was written:\n  ${path}:${line}: `);
    expect(text).toContain(message);
    expect(text).not.toContain("s3cr3t");
    expect(exit).toBe(1);
  }
  expect(await world.call<unknown[]>("GET config/service-defaults")).toEqual([]);
});

test("lists several bad files, and the line of an invalid byte", async () => {
  const { text } = await world.sync(
    { "config/a.hcl": "{", "policies/b.hcl": Buffer.from("\n# caf\xe9", "latin1") },
    "o",
  );
  expect(text).toMatch(/config\/a.hcl:1: .*\n {2}policies\/b.hcl:2: .*illegal UTF-8/u);
});

test("refuses a huge file unparsed", async () => {
  const { text } = await world.sync({ "config/big.json": "[1,".repeat(3_000_000) }, "o");
  expect(text).toContain("config/big.json:1: the file exceeds 8 MiB");
});

test("files that Windows saved have the same plan", async () => {
  const texts = {
    "policies/w.hcl": `# a\n${readRule}`,
    "policies/w.meta.json": '{\n"Description": "ü"\n}\n',
    "roles/w.json": '{\n"Policies": [{"Name": "W"}]\n}\n',
    "config/w.hcl": 'Kind = "service-defaults"\nName = "w"\nMeta {\na = <<END\nb\nEND\n}\n',
  };
  const [plain, ...others] = encodings.map((encode) =>
    Object.fromEntries(Object.entries(texts).map(([path, text]) => [path, encode(text)])),
  );
  await world.apply(others[0] ?? {}, "windows");
  for (const files of [plain, ...others]) {
    expect(await world.apply(files ?? {}, "windows", "-check")).toContain("3 unchanged");
  }
  expect((await world.call("GET acl/policy/name/w"))["Rules"]).toBe(texts["policies/w.hcl"]);
});

test("checks its arguments, and warns of a misspelled folder", async () => {
  expect((await world.run("config sync a")).text).toContain("Missing DIR or OWNER");
  expect((await world.run("config sync a b c")).text).toContain("Too many arguments");
  expect((await world.sync(good, "a]")).text).toContain("OWNER must be");
  const { exit, text } = await world.sync({ "policy/a.hcl": "", "README.md": "", ".github/a": "" }, "o");
  expect(text).toMatch(/^Warning: skipping policy, .*\nError! .* has no files to sync. Add -allow-empty/u);
  expect(exit).toBe(1);
});
