import { expect, test } from "bun:test";
import { runFake } from "../../testing/fake-host.ts";

const precautions = /remove bootstrap and bootstrap_expect = 1[^]*fewer than three servers.*spare host/u;

function check(Possible: boolean, ...flags: readonly string[]): ReturnType<typeof runFake> {
  const Obstacles = Possible ? [] : [{ Fact: "a namespace exists", Remedy: "Delete it." }];
  const body = JSON.stringify({ Possible, Obstacles, Total: Obstacles.length });
  return runFake(["operator", "rollback", "check", ...flags], { respond: () => ({ status: 200, body }) });
}

test("a yes for Consul names the precautions, on stderr beside JSON", async () => {
  expect(await check(true)).toMatchObject({
    exit: 0,
    stdout: expect.stringMatching(precautions),
    stderr: "",
  });
  const { exit, stdout, stderr } = await check(true, "-format=json");
  expect([exit, JSON.parse(stdout)]).toMatchObject([0, { Possible: true }]);
  expect(stderr).toMatch(precautions);
});

test.each([
  { isPossible: false, to: "consul", code: 2 },
  { isPossible: true, to: "1.0.0-rc.5", code: 0 },
])("exit code $code for $to comes without them", async ({ isPossible, to, code }) => {
  const { exit, stdout, stderr } = await check(isPossible, `-to=${to}`);
  expect([exit, stderr]).toEqual([code, ""]);
  expect(stdout).not.toContain("bootstrap");
});
