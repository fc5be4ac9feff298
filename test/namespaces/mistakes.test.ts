/** Mistyped namespace commands and client calls say what went wrong. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { startAgent, type TestAgent } from "../../src/sdk/testing.ts";
import { program } from "../../tools/harness/program.ts";

let agent: TestAgent;
beforeAll(async () => {
  agent = await startAgent({ program });
}, 180_000);
afterAll(() => agent[Symbol.asyncDispose]());

function stderrOf(verb: string, argument: string, input = ""): Promise<string> {
  const command = [program, "namespace", verb, `-http-addr=${agent.address}`, argument];
  return new Response(Bun.spawn(command, { stdin: Buffer.from(input), stderr: "pipe" }).stderr).text();
}

test("creating an existing namespace and deleting a missing one warn", async () => {
  expect(await stderrOf("create", "-name=shop")).toBe("");
  expect(await stderrOf("create", "-name=shop")).toStartWith("Warning: namespace shop existed");
  expect(await stderrOf("delete", "shpo")).toBe("Warning: namespace shpo did not exist.\n");
  expect(await stderrOf("delete", "shop")).toBe("");
}, 180_000);

test("an invalid definition names the expected fields", async () => {
  expect(await stderrOf("write", "-", "{}")).toContain('missing field "Name"');
  expect(await stderrOf("write", "-", "quota { max_keys = 1 }")).toContain("the fields are Keys, Bytes");
}, 180_000);

test("a transaction with a misnamed branch is refused", async () => {
  const misnamed = { when: [], else: [] };
  expect(await agent.consul.txn(misnamed).catch(String)).toStartWith("TypeError: txn: expected");
});
