/** Commands and flags of earlier releases keep working, and appear nowhere. */
import { expect, test } from "bun:test";
import { registry } from "../../src/cli/registry.ts";
import { runFake, type FakeOutcome } from "../../src/cli/testing/fake-host.ts";

const accessor = "4be56c77-8244-4c7d-b08c-667b8c71baed";

function run(line: string): Promise<FakeOutcome> {
  return runFake(line.split(" "), {
    respond: ({ target }) => ({ body: target.includes("floors") ? "[]" : "{}" }),
  });
}

test.each([
  ["health floor -percent=50 web", "health min-healthy -percent=50 web", "/v1/health/floor/web"],
  ["health floor", "health min-healthy", "/v1/health/floors"],
  [`acl record start -for 30m ${accessor}`, `acl record start -duration 30m ${accessor}`, "?for=30m"],
  [`acl record show -join=3 ${accessor}`, `acl record show -merge-threshold=3 ${accessor}`, "?join=3"],
])("%s runs as %s", async (former, current, target) => {
  const outcome = await run(former);
  expect(outcome).toEqual(await run(current));
  expect(outcome.sent.at(-1)?.target).toEndWith(target);
  expect(outcome.exit).toBe(0);
});

test("operator recover look runs as operator recover inspect", async () => {
  const outcome = await run("operator recover look data");
  expect(outcome).toEqual(await run("operator recover inspect data"));
  expect(outcome.stderr).toBe("Error reading data: no such directory\n");
});

test("help and completion show no former name", async () => {
  const renamed = registry.filter(({ formerName }) => formerName !== undefined);
  expect(renamed.length).toBeGreaterThan(1);
  for (const { name, formerName = "" } of renamed) {
    const words = formerName.split(" ");
    const [last, parent] = [words.pop() ?? "", words.join(" ")];
    expect((await run(`${parent} -help`)).stdout).not.toMatch(new RegExp(`\\b${last}\\b`, "u"));
    expect((await run(`${formerName} -help`)).stdout).toStartWith(`Usage: proconsul ${name} `);
    const completed = await runFake([], { env: { COMP_LINE: `proconsul ${parent} ` } });
    expect(completed.stdout.split("\n")).toContain(name.split(" ").at(-1) ?? "");
    expect(completed.stdout.split("\n")).not.toContain(last);
  }
  const flags = await runFake([], { env: { COMP_LINE: "proconsul acl record start -" } });
  expect(flags.stdout).toContain("-duration\n");
  expect(flags.stdout + (await run("acl record start -help")).stdout).not.toMatch(/-for\b/u);
});
