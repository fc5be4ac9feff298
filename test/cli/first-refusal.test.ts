/** A command that writes several objects stops at the first refusal, as in Consul. */
import { expect, test } from "bun:test";
import { sizeLimits, sizeProblem } from "../../src/domain/size-limits.ts";
import { runFake, type FakeWorld } from "../../src/cli/testing/fake-host.ts";

const refusal = sizeProblem(sizeLimits.nodeName, Infinity) ?? "";
const names = ["first", "bad", "last"];

const serviceFile: FakeWorld = {
  config: {
    services: async () => ({
      kind: "valid",
      warnings: [],
      services: names.map((Name) => ({ Name, Weights: { Passing: 1, Warning: 1 }, Checks: [] })),
    }),
  },
};
const intentionFiles = Object.fromEntries(
  names.map((name) => [name, JSON.stringify({ SourceName: name, DestinationName: "db", Action: "allow" })]),
);

test.each([
  {
    argv: ["services", "register", "s.json"],
    world: serviceFile,
    stdout: "Registered service: first\n",
    failure: 'Error registering service "bad"',
  },
  {
    argv: ["intention", "create", "-file", ...names],
    world: { files: intentionFiles },
    stdout: "Created: first => db (allow)\n",
    failure: 'Error creating intention "bad => db (allow)"',
  },
])("$argv writes nothing after an object above a size limit", async ({ argv, world, stdout, failure }) => {
  const outcome = await runFake(argv, {
    ...world,
    respond: ({ body }) => (body.includes('"bad"') ? { status: 400, body: refusal } : { body: "{}" }),
  });
  expect(outcome).toMatchObject({
    exit: 1,
    stdout,
    stderr: `${failure}: Unexpected response code: 400 (${refusal})\n`,
  });
});
