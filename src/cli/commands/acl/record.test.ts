import { expect, test } from "bun:test";
import { runFake, type FakeWorld } from "../../testing/fake-host.ts";

const token = "3f1c3d39-5c1f-4b7d-a2a6-7e0a4f4bb5b9";
const recording = {
  Running: true,
  Nodes: ["n1", "s1"],
  Missing: ["old"],
  Dropped: 3,
  Rules: 'key "a" { policy = "read" }',
  Notes: [
    { Right: "key:read", Name: "a", Names: "one", Allowed: true },
    { Right: "operator:read", Name: "", Names: "one", Allowed: false },
  ],
};
const world: FakeWorld = {
  respond: ({ method }) => (method === "GET" ? { body: JSON.stringify(recording) } : { body: "" }),
};

test("only the rules go to stdout, so they can be redirected to a file", async () => {
  const { exit, stdout, stderr } = await runFake(["acl", "record", "show", token], world);
  expect([exit, stdout]).toEqual([0, 'key "a" { policy = "read" }\n']);
  expect(stderr).toBe(`Recording in progress at n1, s1: 2 permissions were requested
Not recorded at old: rules may be missing
Recording is full, 3 more were dropped: rules may be missing
Denied, so not in the rules: operator:read
`);
});

test("starts a recording with a duration and stops it", async () => {
  const started = await runFake(["acl", "record", "start", "-duration=30m", token], world);
  const stopped = await runFake(["acl", "record", "stop", token], world);
  expect([...started.sent, ...stopped.sent].map(({ method, target }) => `${method} ${target}`)).toEqual([
    `PUT /v1/acl/record/${token}?for=30m`,
    `DELETE /v1/acl/record/${token}`,
  ]);
  expect((await runFake(["acl", "record", "start"], world)).stderr).toContain("Missing ACCESSOR-ID argument");
});

test("rules that name nodes come with a warning, and with the wider rule as a comment", async () => {
  const Rules = `key "node" { policy = "read" }
node "a" { policy = "read" }
node "b" { policy = "read" }
session_prefix "" { policy = "read" }
namespace "team" {
  session "a" { policy = "write" }
}`;
  const respond = () => ({ body: JSON.stringify({ ...recording, Rules }) });
  const { stdout, stderr } = await runFake(["acl", "record", "show", token], { respond });
  expect(stdout).toBe(`key "node" { policy = "read" }
node "a" { policy = "read" }
node "b" { policy = "read" }
# On any node: node_prefix "" { policy = "read" }
session_prefix "" { policy = "read" }
namespace "team" {
  session "a" { policy = "write" }
  # On any node: session_prefix "" { policy = "write" }
}
`);
  expect(stderr).toContain("Warning: some rules name nodes");

  const json = await runFake(["acl", "record", "show", "-format=json", token], { respond });
  expect([JSON.parse(json.stdout), json.stderr]).toMatchObject([{ Rules }, ""]);
});
