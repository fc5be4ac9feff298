import { expect, test } from "bun:test";
import { runFake, type FakeReply, type FakeWorld } from "../testing/fake-host.ts";

test("an entry in HCL is written, and read without its hash", async () => {
  const sent: string[] = [];
  const response: FakeWorld["respond"] = ({ method, target, body }) => {
    sent.push(`${method} ${target}`);
    if (method === "PUT") sent.push(body);
    return { body: method === "PUT" ? "true" : '{"Kind":"service-defaults","Name":"web","Hash":5}' };
  };
  const files = { "web.hcl": 'kind = "service-defaults"\nname = "web"\n' };
  const written = await runFake(["config", "write", "-cas", "-modify-index=7", "web.hcl"], {
    respond: response,
    files,
  });
  expect(written).toMatchObject({ exit: 0, stdout: "Config entry written: service-defaults/web\n" });
  expect(sent.slice(0, 2)).toEqual(["GET /v1/config/service-defaults/web", "PUT /v1/config?cas=7"]);
  expect(JSON.parse(sent[2] ?? "")).toEqual({ kind: "service-defaults", name: "web" });
  const read = await runFake(["config", "read", "-kind=service-defaults", "-name=web"], {
    respond: response,
  });
  expect(JSON.parse(read.stdout)).toEqual({ Kind: "service-defaults", Name: "web" });
});

test.each([
  [[], "/v1/config"],
  [["-cas"], "/v1/config?cas=0"],
  [["-modify-index=0"], "/v1/config?cas=0"],
  [["-modify-index=7"], "/v1/config?cas=7"],
  [["-cas=false", "-modify-index=7"], "/v1/config"],
])("config write with %j sends PUT %s", async (flags, target) => {
  const stdin = 'kind = "mesh"';
  const { sent } = await runFake(["config", "write", ...flags, "-"], {
    stdin,
    respond: () => ({ body: "true" }),
  });
  expect(sent.at(-1)).toMatchObject({ method: "PUT", target });
});

test("config write names at most 20 services that a wildcard covers, and none of a peer", async () => {
  const services = Array.from({ length: 23 }, (_, at) => ({
    Name: `s${at}`,
    PeerName: at === 0 ? "east" : "",
    InstanceCount: 1,
    ConnectedWithProxy: true,
  }));
  const { stderr } = await runFake(["config", "write", "-"], {
    stdin: 'kind = "terminating-gateway" name = "out" services = [{ name = "*" }]',
    respond: ({ target }) => ({ body: target.includes("/ui/services") ? JSON.stringify(services) : "true" }),
  });
  expect(stderr).toMatch(/calls: s1, .*, s20 and 2 more\./u);
});

const withPolicy = (policy: string): FakeReply => ({
  body: '{"DebugConfig": {"ACLsEnabled": false}}',
  headers: { "x-consul-default-acl-policy": policy },
});

function writeIntention(wildcard: string, self: FakeReply): ReturnType<typeof runFake> {
  const web = { Name: "web", Permissions: [{ Action: "allow", HTTP: { PathExact: "/health" } }] };
  const Sources = [web, { Name: "*", Action: wildcard }];
  return runFake(["config", "write", "-"], {
    stdin: JSON.stringify({ Kind: "service-intentions", Name: "db", Sources }),
    respond: ({ method, target }) =>
      target === "/v1/agent/self" ? self : { body: method === "PUT" ? "true" : "{}" },
  });
}

test.each<[FakeReply, number, RegExp]>([
  [withPolicy("allow"), 1, /^Error.* overrides .*\}\n$/u],
  [withPolicy("deny"), 0, /^$/u],
  [{ status: 403 }, 0, /^Warning.* overrides .*agent:read\n$/u],
  [{ body: "{}" }, 0, /^Warning.* overrides /u],
])("if the agent describes itself with %j, overriding a denial exits with %d", async (self, exit, text) => {
  expect(await writeIntention("deny", self)).toMatchObject({ exit, stderr: expect.stringMatching(text) });
});

test("config write reads the default policy only if a denial is overridden", async () => {
  const { exit, stderr, sent } = await writeIntention("allow", { status: 403 });
  expect([exit, stderr]).toEqual([0, ""]);
  expect(sent.map(({ target }) => target)).not.toContain("/v1/agent/self");
});

test.each([
  ["Connect must be enabled in order to use this endpoint", false],
  ["No cluster leader", true],
])(
  "operator security reports that it did not check the intentions after %p: %p",
  async (body, isReported) => {
    const { exit, stderr } = await runFake(["operator", "security"], {
      respond: ({ target }) => {
        if (target === "/v1/agent/self") return withPolicy("allow");
        return target.startsWith("/v1/connect/") ? { status: 500, body } : { body: "[]" };
      },
    });
    expect([exit, stderr.includes("Did not check the intentions")]).toEqual([0, isReported]);
  },
);

test.each([
  [["config", "delete", "-kind=a"], "Must specify the -name parameter\n"],
  [["config", "delete", "-filename=a", "-kind=b"], "filename can't be used with kind or name\n"],
  [
    ["config", "delete", "-kind=a", "-name=b", "-modify-index=0"],
    "Must specify a -modify-index greater than 0 with -cas\n",
  ],
  [["config", "list"], "Must specify the -kind parameter\n"],
])("%j reports the missing argument", async (argv, stderr) => {
  expect(await runFake(argv)).toMatchObject({ exit: 1, stderr });
});

test.each([
  ["true", 0],
  ["false", 1],
])("config delete checks an index also without -cas: %s", async (body, exit) => {
  const argv = ["config", "delete", "-kind=mesh", "-name=mesh", "-modify-index=7"];
  const implied = await runFake(argv, { respond: () => ({ body }) });
  const explicit = await runFake([...argv, "-cas"], { respond: () => ({ body }) });

  expect(implied).toMatchObject({ exit, stderr: expect.stringContaining("without -cas") });
  expect(explicit).toMatchObject({ exit, stderr: expect.not.stringContaining("without -cas") });
  expect(JSON.stringify(implied.sent)).toContain("cas=7");
});

test.each([
  ["service-defaults", 'MutualTLSMode = "permissive"', /^Warning: .* this service accepts/u],
  ["proxy-defaults", 'mutual_tls_mode = "permissive"', /^Warning: .* every service/u],
  ["mesh", "allow_enabling_permissive_mutual_tls = true", /^Warning: AllowEnabling/u],
  ["service-defaults", 'MutualTLSMode = "strict"', /^$/u],
  ["mesh", "AllowEnablingPermissiveMutualTLS = false", /^$/u],
])("config write warns only of permissive mutual TLS: %s with %s", async (kind, setting, warning) => {
  const stdin = `Kind = "${kind}"\nName = "mesh"\n${setting}`;
  const outcome = await runFake(["config", "write", "-"], { stdin, respond: () => ({ body: "true" }) });

  expect(outcome).toMatchObject({ exit: 0, stdout: `Config entry written: ${kind}/mesh\n` });
  expect(outcome.stderr).toMatch(warning);
});
