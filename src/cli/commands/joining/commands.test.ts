import { expect, test } from "bun:test";
import { FileError } from "../../../lib/errors/file-error.ts";
import { rejection } from "../../../lib/testing/rejection.ts";
import { runFake, type FakeWorld } from "../../testing/fake-host.ts";

const run = (line: string, world?: FakeWorld) => runFake(["cluster", ...line.split(" ")], world);
const replying = (reply: object): FakeWorld => ({ respond: () => ({ body: JSON.stringify(reply) }) });
const tokenPath = "/etc/proconsul.d/management.token";

test.each([
  ["init -empty -restore=a", "either -restore or -empty"],
  ["invite -list -server", "only one of"],
  ["invite -uses=0", "must be positive"],
  ["invite -node=", "must not be empty"],
  ["invite -revoke=pci1:client", "12 hex digits"],
  ["join", "either an invitation"],
  ["join -invitation-file=a word", "either an invitation"],
])("cluster %s fails without a request", async (line, reason) => {
  expect(await run(line)).toMatchObject({ exit: 1, sent: [], stderr: expect.stringContaining(reason) });
});

test("invite prints only JSON with -format=json", async () => {
  const terms = { ID: "a", ExpiresAt: "2030-01-01T00:00:00Z" };
  const issued = await run("invite -format=json", replying({ ...terms, Invitation: "word" }));
  expect(JSON.parse(issued.stdout)).toMatchObject({ ...terms, Command: "proconsul cluster join word" });
  const listed = await run("invite -list -format=json", replying([terms]));
  expect(JSON.parse(listed.stdout)).toMatchObject([terms]);
});

test.each(["-", "-invitation-file=-"])("join %s reads standard input", async (word) => {
  const echo = (_context: unknown, options: object) => Promise.reject(new FileError(JSON.stringify(options)));
  const world = { stdin: "piped", loadClusterSetup: async () => ({ init: echo, join: echo }) };
  expect((await run(`join ${word}`, world)).stderr).toContain('"invitation":"piped"');
});

test.each([
  ["-http-addr=127.0.0.1:8500", true],
  ["-http-addr=192.0.2.1:8500", false],
  ["-token=given", false],
])("with %s, the stored management token is sent: %p", async (flag, isSent) => {
  const { sent } = await run(`invite -list ${flag}`, { ...replying([]), files: { [tokenPath]: "stored" } });
  expect(sent.map(({ headers }) => Object.values(headers).join().includes("stored"))).toEqual([isSent]);
});

test("a missing token file is explained, but a bug in reading it is not hidden", async () => {
  expect((await run("invite")).stderr).toContain(`put the management token in ${tokenPath}`);
  expect(await rejection(run("invite", { files: { [tokenPath]: null as never } }))).toThrow(TypeError);
});

test.each([
  ["", 0],
  ["alive", 1],
])("remove with the obstacle %p exits with %d", async (Obstacle, exit) => {
  expect(await run("remove web", replying({ Node: "web", Obstacle }))).toMatchObject({ exit });
});

test.each([
  ["-config-dir=/etc/proconsul.d", `-token-file=${tokenPath}`],
  ["-http-addr=127.0.0.1:1 -token=secret", "-http-addr=127.0.0.1:1 -token=TOKEN"],
])("remove %s advises a command with %s", async (given, advised) => {
  const world = { ...replying({ RemainingTokens: ["a"] }), files: { [tokenPath]: "stored" } };
  expect((await run(`remove ${given} web`, world)).stdout).toContain(`delete ${advised} -accessor-id=ID`);
  expect((await run("remove web")).stderr).toContain("-config-dir");
});
