import { expect, test } from "bun:test";
import { runFake, type FakeOutcome, type FakeWorld } from "../../testing/fake-host.ts";

const file = `
site "ams" { address = "ams:1"  token_file = "tokens/ams"  labels { region = "eu"  tier = "core" } }
site "lon" { address = "lon:1"  token_env = "LON"  namespace = "shop"  labels { region = "eu" } }
site "nyc" { address = "nyc:1"  labels { region = "us"  tier = "core" } }
site "sin" { address = "sin:1"  token_file = "~/sin"  labels { region = "ap" } }
`;
const files = { "fleet/sites.hcl": file, "fleet/tokens/ams": "\ufeffams-token\r\n", "/me/sin": "sin-token" };
const env = { PROCONSUL_SITES: "fleet/sites.hcl", LON: "lon-token", HOME: "/me" };

const respond = ({ target }: { readonly target: string }) => ({
  body: target.startsWith("/v1/status") ? '"a"' : "[]",
});

function find(flags: string, world: FakeWorld = {}): Promise<FakeOutcome> {
  return runFake(["sites", "find", ...flags.split(" ").filter(Boolean), "web"], {
    respond,
    files,
    env,
    ...world,
  });
}

test("each site gets its own token, and nothing from the variables of a single cluster", async () => {
  const single = {
    CONSUL_HTTP_TOKEN: "other",
    CONSUL_HTTP_TOKEN_FILE: "/me/sin",
    CONSUL_HTTP_AUTH: "user:other",
    CONSUL_HTTP_SSL: "true",
    CONSUL_CACERT: "missing.pem",
    CONSUL_NAMESPACE: "other",
  };
  const { exit, sent, opened } = await find("", { env: { ...env, ...single } });
  expect(opened).toEqual(["http://ams:1", "http://lon:1", "http://nyc:1", "http://sin:1"]);
  expect(
    sent
      .slice(0, 4)
      .map(({ target, headers }) => [target, headers["X-Consul-Token"], headers["Authorization"]]),
  ).toEqual([
    ["/v1/status/leader", "ams-token", undefined],
    ["/v1/status/leader?ns=shop", "lon-token", undefined],
    ["/v1/status/leader", undefined, undefined],
    ["/v1/status/leader", "sin-token", undefined],
  ]);
  expect(exit).toBe(0);
});

test.each([
  ["-site=nyc,ams", "ams nyc"],
  ["-label=region=eu", "ams lon"],
  ["-label=region=eu -label=region=us -label=tier=core", "ams nyc"],
  ["-label=region=eu -site=lon -site=sin", "lon"],
])("%s selects %s", async (flags, names) => {
  expect((await find(flags)).opened).toEqual(names.split(" ").map((name) => `http://${name}:1`));
});

test("reads a file in UTF-16, and only the credentials of the selected sites", async () => {
  const saved = Buffer.from(`\ufeff${file.replaceAll("\n", "\r\n")}`, "utf16le");
  expect(await find("-sites=s.txt -site=nyc", { files: { "s.txt": saved } })).toMatchObject({
    exit: 0,
    stderr: "",
  });
});

test.each<[string, FakeWorld, string]>([
  ["", { env: {} }, "Missing file of sites: set -sites or PROCONSUL_SITES"],
  ["-sites=x", {}, "Error reading the sites: open x: no such file or directory"],
  ["-sites=x", { files: { x: 'site "a" {' } }, "Error in x: At 1:"],
  ["-site=amz", {}, 'No site has the name "amz"; did you mean "ams"?'],
  ["-site=", {}, 'No site has the name ""'],
  ["-label=regoin=eu", {}, 'No site has the label "regoin=eu"; did you mean "region=eu"?'],
  ["-label=eu", {}, 'Invalid -label "eu": use KEY=VALUE'],
  ["-label=region=us -site=ams", {}, "No site matches all of -site and -label"],
  ["-timeout=0s", {}, "Invalid -timeout: it must be positive"],
])("case %#: %p asks no site", async (flags, world, message) => {
  expect(await find(flags, world)).toMatchObject({
    exit: 1,
    sent: [],
    stderr: expect.stringContaining(message),
  });
});

test.each([
  ["find web", /^/u],
  ["status -format=json", /^\/v1\/operator/u],
])("%s does not print a token that a site's error repeats", async (line, refused) => {
  const { stdout, stderr } = await runFake(["sites", ...line.split(" ")], {
    respond: ({ target, headers }) =>
      refused.test(target)
        ? { status: 400, body: `bad header ${headers["X-Consul-Token"]}` }
        : { body: target.startsWith("/v1/status") ? '"a"' : "[]" },
    files,
    env,
  });
  expect(stdout + stderr).toContain("bad header hidden");
  expect(stdout + stderr).not.toMatch(/(?:ams|lon|sin)-token/u);
});

test.each<[string, string, FakeWorld]>([
  ["lon", "the variable LON is unset or empty", { env: { ...env, LON: "" } }],
  ["ams", "open fleet/tokens/ams: no such file", { files: { "fleet/sites.hcl": file } }],
  ["sin", "the token file /me/sin is empty", { files: { ...files, "/me/sin": "\n" } }],
  ["sin", "the token file /me/sin has a second line", { files: { ...files, "/me/sin": "a\nb" } }],
  [
    "rio",
    "Error loading CA File: open fleet/ca.pem",
    { files: { ...files, "fleet/sites.hcl": `${file}site "rio" { address = "rio"  ca_file = "ca.pem" }` } },
  ],
])("%s alone fails a read, and no site gets a write: %s", async (name, reason, world) => {
  const run = (line: string): Promise<FakeOutcome> =>
    runFake(["sites", ...line.split(" ")], { respond, files, env, ...world });
  const read = await run(`status -site=nyc,${name} -format=json`);
  expect(read).toMatchObject({ exit: 1, opened: ["http://nyc:1"] });
  expect(JSON.parse(read.stdout)).toMatchObject({
    Sites: [{ Site: name }, { Site: "nyc", Leader: "a" }],
    Failed: [{ Site: name, Error: expect.stringContaining(reason) }],
  });
  const each = await run(`each -site=nyc,${name} -format=json -- catalog datacenters`);
  expect(JSON.parse(each.stdout).Failed).toMatchObject([{ Site: name }]);
  expect(await run("each -yes -- mirror pause m")).toMatchObject({
    exit: 1,
    sent: [],
    stderr: expect.stringContaining(`site "${name}": ${reason}`),
  });
});
