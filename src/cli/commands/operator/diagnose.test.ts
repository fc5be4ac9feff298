import { expect, test } from "bun:test";
import { runFake } from "../../testing/fake-host.ts";

test.each([
  { status: 404, body: "", hasHint: true },
  { status: 500, body: "dial tcp 10.0.0.1:40404: i/o timeout", hasHint: false },
])("only status 404 suggests a newer agent: $status", async ({ status, body, hasHint }) => {
  const { stderr } = await runFake(["operator", "diagnose"], { respond: () => ({ status, body }) });
  expect(stderr).toContain(`Unexpected response code: ${status}`);
  expect(stderr.includes("needs a current Proconsul agent")).toBe(hasHint);
});

test("a denial names the file of the recovery token", async () => {
  const respond = () => ({ status: 403, body: "Permission denied" });
  expect((await runFake(["operator", "diagnose"], { respond })).stderr).toContain("/recovery.token");
});
