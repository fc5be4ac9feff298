/** A script that uses a removed command or flag fails, and sends nothing. */
import { expect, test } from "bun:test";
import { runFake } from "../../src/cli/testing/fake-host.ts";

test.each([
  ["health floor", "floor"],
  ["health floor -percent=50 web", "floor"],
  ["operator recover look data", "look"],
  ["acl record start -for 30m 4be56c77", "-for"],
  ["acl record show -join=3 4be56c77", "-join"],
  ["acl explain -accessor=4be56c77 key:read a", "-accessor"],
])("%s is refused", async (line, name) => {
  const { exit, stderr, sent } = await runFake(line.split(" "));
  expect(exit).not.toBe(0);
  expect(stderr).toContain(name);
  expect(sent).toEqual([]);
});
