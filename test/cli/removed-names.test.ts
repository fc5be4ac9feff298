/** A script that uses a removed command or flag fails, names its successor, and sends nothing. */
import { expect, test } from "bun:test";
import { runFake } from "../../src/cli/testing/fake-host.ts";

test.each([
  ["health floor", '"health min-healthy"'],
  ["health floor -percent=50 web", '"health min-healthy"'],
  ["operator recover look data", '"operator recover inspect"'],
  ["acl record start -for 30m 4be56c77", "-duration"],
  ["acl record show -join=3 4be56c77", "-merge-threshold"],
  ["acl explain -accessor=4be56c77 key:read a", "-accessor-id"],
])("%s is refused", async (line, successor) => {
  const { exit, stderr, sent } = await runFake(line.split(" "));
  expect(exit).not.toBe(0);
  expect(stderr).toContain(`you mean ${successor}?`);
  expect(sent).toEqual([]);
});
