import { describe, expect, test } from "bun:test";
import { sizeLimits, sizeProblem } from "../domain/size-limits.ts";
import { runFake, type FakeWorld } from "./testing/fake-host.ts";

const refusal = sizeProblem(sizeLimits.nodeName, Infinity) ?? "";
const names = ["bad-1", "good", "bad-2"];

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

describe.each([
  {
    argv: ["services", "register", "s.json"],
    world: serviceFile,
    written: "Registered service: good\n",
    failure: (name: string) => `Error registering service "${name}"`,
  },
  {
    argv: ["intention", "create", "-file", ...names],
    world: { files: intentionFiles },
    written: "Created: good => db (allow)\n",
    failure: (name: string) => `Error creating intention "${name} => db (allow)"`,
  },
])("$argv", ({ argv, world, written, failure }) => {
  const refusing = (reason: string): FakeWorld => ({
    ...world,
    respond: ({ body }) => (body.includes("bad-") ? { status: 400, body: reason } : { body: "{}" }),
  });
  const line = (name: string, reason: string): string =>
    `${failure(name)}: Unexpected response code: 400 (${reason})\n`;

  test("names each object above a size limit, and writes the others", async () => {
    expect(await runFake(argv, refusing(refusal))).toMatchObject({
      exit: 1,
      stdout: written,
      stderr: line("bad-1", refusal) + line("bad-2", refusal),
    });
  });

  test("stops at any other refusal", async () => {
    expect(await runFake(argv, refusing("Invalid"))).toMatchObject({
      exit: 1,
      stdout: "",
      stderr: line("bad-1", "Invalid"),
    });
  });
});
