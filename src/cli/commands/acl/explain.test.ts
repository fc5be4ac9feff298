import { expect, test } from "bun:test";
import { runFake, type FakeWorld } from "../../testing/fake-host.ts";

const token = "3f1c3d39-5c1f-4b7d-a2a6-7e0a4f4bb5b9";
const denied = {
  AccessorID: "a1",
  Allowed: "no",
  DefaultPolicy: "deny",
  Rights: [
    {
      Right: "key:write",
      Name: "app/x",
      Names: "one",
      Allowed: "no",
      DecidedBy: { Rule: 'key_prefix "app/" { policy = "read" }', PolicyID: "p1", PolicyName: "app" },
      MissingRules: 'key "app/x" { policy = "write" }',
    },
    {
      Right: "acl:read",
      Name: "",
      Names: "one",
      Allowed: "no",
      MissingRules: "",
      InTheWay: [{ Rule: 'acl = "deny"', PolicyID: "p2", PolicyName: "strict" }],
    },
  ],
};
const world: FakeWorld = { respond: () => ({ body: JSON.stringify(denied) }) };

test("a denial names the deciding rule and the missing rule", async () => {
  const { exit, stdout, sent } = await runFake(["acl", "explain", "PUT", "/v1/kv/app/x"], world);
  expect(exit).toBe(2);
  expect(stdout).toBe(`Token a1: no

key:write app/x: no
  by app: key_prefix "app/" { policy = "read" }
  add: key "app/x" { policy = "write" }

acl:read: no
  no rule matches, and the default policy grants no ACL permissions
  remove from strict: acl = "deny"
`);
  expect(sent.map(({ target }) => target)).toEqual(["/v1/acl/explain?method=PUT&path=%2Fv1%2Fkv%2Fapp%2Fx"]);
});

test("explains a single permission for another token", async () => {
  const words = ["acl", "explain", `-accessor-id=${token}`, "-stale", "-prefix", "key:write", "app/"];
  const { sent } = await runFake(words, world);
  expect(sent.map(({ target }) => target)).toEqual([
    `/v1/acl/explain?accessor=${token}&name=app%2F&prefix=&right=key%3Awrite&stale=`,
  ]);
});

test("a request may carry the resource name from its body", async () => {
  const { sent } = await runFake(["acl", "explain", "PUT", "/v1/agent/service/register", "web"], world);
  expect(sent.map(({ target }) => target)).toEqual([
    "/v1/acl/explain?method=PUT&name=web&path=%2Fv1%2Fagent%2Fservice%2Fregister",
  ]);
});

test("an incomplete query is an error", async () => {
  const { exit, stderr } = await runFake(["acl", "explain", "PUT"], world);
  expect([exit, stderr]).toEqual([
    1,
    "Specify PERMISSION and NAME (key:write app/x) or METHOD and PATH (PUT /v1/kv/app/x)\n",
  ]);
});

test.each([
  [["put", "/v1/kv/a"], "method=PUT&path=%2Fv1%2Fkv%2Fa"],
  [["/v1/kv/a"], "method=GET&path=%2Fv1%2Fkv%2Fa"],
  [["GET /v1/kv/a"], "method=GET&path=%2Fv1%2Fkv%2Fa"],
  [["http://localhost:8500/v1/kv/a?recurse"], "method=GET&path=%2Fv1%2Fkv%2Fa%3Frecurse"],
  [["method=PUT", "url=/v1/kv/a"], "method=PUT&path=%2Fv1%2Fkv%2Fa"],
])("parses the pasted request %j", async (words, query) => {
  const { sent } = await runFake(["acl", "explain", ...words], world);
  expect(sent.map(({ target }) => target)).toEqual([`/v1/acl/explain?${query}`]);
});

test("prints JSON with -format=json", async () => {
  const { stdout } = await runFake(["acl", "explain", "-format=json", "key:write", "app/x"], world);
  expect(JSON.parse(stdout)).toMatchObject({ Allowed: "no", Rights: [{ Right: "key:write" }, {}] });
});

test.each([
  ["one", "pretty", true],
  ["all", "pretty", false],
  ["one", "json", false],
])("a missing rule for a node, in a verdict on %s as %s, warns: %p", async (Names, format, warns) => {
  const MissingRules = 'session "n1" { policy = "write" }';
  const Rights = [{ Right: "session:write", Name: "n1", Names, Allowed: "no", MissingRules }];
  const { stdout, stderr } = await runFake(["acl", "explain", `-format=${format}`, "/v1/session/create"], {
    respond: () => ({ body: JSON.stringify({ ...denied, Rights }) }),
  });
  const advice = `  add: ${MissingRules}\n  # On any node: session_prefix "" { policy = "write" }\n`;
  expect([stdout.endsWith(advice), stderr.includes("some rules name nodes")]).toEqual([warns, warns]);
});
