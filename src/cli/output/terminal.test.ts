import { expect, test } from "bun:test";
import { runFake, type FakeWorld } from "../testing/fake-host.ts";

const name = "a\u001B[2J\r\nb\u009B\u202Eé";
const escaped = "a\\x1b[2J\\r\\nb\\u009b\\u202eé";
const value = "\u001B[31m\r";
const replying = (body: unknown): FakeWorld => ({ respond: () => ({ body: JSON.stringify(body) }) });
const pairs = replying([{ Key: name, Value: btoa(value) }]);

test.each([
  [["catalog", "services"], replying({ [name]: [] })],
  [["catalog", "services", "-tags"], replying({ web: [name] })],
  [["catalog", "nodes"], replying([{ Node: name, ID: "", Address: "", Datacenter: "" }])],
  [["config", "list", "-kind=service-defaults"], replying([{ Kind: "service-defaults", Name: name }])],
  [["kv", "get", "-keys"], replying([name])],
  [["kv", "get", "-recurse"], pairs],
  [["kv", "get", "-detailed", "a"], pairs],
  [["kv", "get", "-recurse", "-detailed"], pairs],
  [["operator", "external-checks"], replying({ Monitors: [], Checks: [{ Node: "n", CheckID: name }] })],
  [["operator", "usage", "instances"], replying({ Usage: { [name]: { Nodes: 1 } } })],
  ...["token", "policy", "role", "auth-method", "binding-rule"].map((kind): [string[], FakeWorld] => [
    ["acl", kind, "list"],
    replying([{ Description: name }]),
  ]),
  [
    ["acl", "token", "read", "-expanded", "-accessor-id=00000000-0000-0000-0000-000000000002"],
    replying({ Policies: [{ ID: "p" }], ExpandedPolicies: [{ ID: "p", Description: name }] }),
  ],
  [["peering", "read", "-name=a"], replying({ Name: "a", Meta: { [name]: "" } })],
  [["maint"], replying({ Config: { NodeName: "n" }, a: { CheckID: "_node_maintenance", Notes: name } })],
])("%j escapes names on a terminal only", async (argv, world) => {
  const { stdout } = await runFake(argv, { ...world, isTerminal: true });
  expect(stdout).toContain(escaped);
  expect(stdout).not.toContain("\u001B");
  expect((await runFake(argv, world)).stdout).toContain(name);
});

test("the rules of a policy keep their lines on a terminal", async () => {
  const world = { ...replying({ Description: "a\tb", Rules: "x {\n\ty\n}" }), isTerminal: true };
  const { stdout } = await runFake(["acl", "policy", "read", "-name=p"], world);
  expect(stdout).toContain("a\\tb\n");
  expect(stdout).toEndWith("Rules:\nx {\n\ty\n}\n");
});

test("an agent's error text is escaped", async () => {
  const { stderr } = await runFake(["members"], {
    respond: () => ({ status: 500, body: name }),
    isTerminal: true,
  });
  expect(stderr).toContain(String.raw`a\x1b[2J`);
});

test("JSON keeps its meaning on a terminal", async () => {
  const world = { ...replying({ Name: `${name}\u007F` }), isTerminal: true };
  const { stdout } = await runFake(["config", "read", "-kind=service-defaults", "-name=a"], world);
  expect(stdout).not.toContain("\u009B");
  expect(JSON.parse(stdout)).toEqual({ Name: `${name}\u007F` });
});

test("the value of one key stays exact on a terminal", async () => {
  expect((await runFake(["kv", "get", "a"], { ...pairs, isTerminal: true })).stdout).toBe(`${value}\n`);
});

test("error messages hide the credentials of URLs", async () => {
  const { stderr } = await runFake(["members"], {
    respond: () => ({
      status: 500,
      body: "https://user:hunter2@a.test/?token=hunter2 https://hunter2@a.test",
    }),
  });
  expect(stderr).toContain("https://user:hidden@a.test/?token=hidden https://hidden@a.test");
});
