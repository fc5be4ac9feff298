import { expect, test } from "bun:test";
import { isMissingProgram } from "../../lib/errors/child-error.ts";
import { runCredentialHelper } from "./credential-helper.ts";

test.each([
  ["an absent path", ["/bin/echo --for x"], true],
  ["an absent name", ["echo --for x"], true],
  ["too long a name", [`/bin/echo ${"x".repeat(300)}`], true],
  ["a command that the shell lacks", ["sh", "-c", '"echo x | cat"'], true],
  ["a program that lacks a tool of its own", ["env", "absent-tool"], false],
  ["a failure", ["sh", "-c", "exit 1"], false],
])("tells whether the program is missing after %s", async (_name, argv, isMissing) => {
  const running = runCredentialHelper({ argv, env: {} }, { env: process.env });
  expect(await running.catch((error: unknown) => isMissingProgram(error, argv))).toBe(isMissing);
});

test("reports a helper that a signal has ended", async () => {
  const argv = ["sh", "-c", "kill -KILL $$"];
  const failure = await runCredentialHelper({ argv, env: {} }, { env: process.env }).catch(String);
  expect(failure).toContain("terminated by a signal");
});
