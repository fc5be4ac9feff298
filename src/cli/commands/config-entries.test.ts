import { expect, test } from "bun:test";
import { runFake, type FakeWorld } from "../testing/fake-host.ts";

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
  expect(sent[0]).toBe("PUT /v1/config?cas=7");
  expect(JSON.parse(sent[1] ?? "")).toEqual({ kind: "service-defaults", name: "web" });
  const read = await runFake(["config", "read", "-kind=service-defaults", "-name=web"], {
    respond: response,
  });
  expect(JSON.parse(read.stdout)).toEqual({ Kind: "service-defaults", Name: "web" });
});

test.each([
  [["config", "delete", "-kind=a"], "Must specify the -name parameter\n"],
  [["config", "delete", "-filename=a", "-kind=b"], "filename can't be used with kind or name\n"],
  [["config", "list"], "Must specify the -kind parameter\n"],
])("%j reports the missing argument", async (argv, stderr) => {
  expect(await runFake(argv)).toMatchObject({ exit: 1, stderr });
});
