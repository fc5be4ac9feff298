import { expect, test } from "bun:test";
import { agentFlags } from "../../config/agent-flags.ts";
import { UnknownFlagError } from "../../lib/go/flags.ts";
import { runFake, type FakeReply, type SentRequest } from "../testing/fake-host.ts";
import { flagAdvice } from "./guessed-flags.ts";

test("--help names first steps that exist", async () => {
  const steps = [...(await runFake(["--help"])).stdout.matchAll(/\$ proconsul ([a-z]+(?: [a-z]+)?)/gu)];
  expect(steps).toHaveLength(7);
  for (const [, name = ""] of steps) {
    expect((await runFake([...name.split(" "), "-help"])).stdout).toStartWith(`Usage: proconsul ${name} `);
  }
});

test.each(["members", "info", "kv get a", "catalog services", "top", "operator raft list-peers"])(
  "%s says what to do without an agent",
  async (line) => {
    const argv = line.split(" ");
    expect((await runFake(argv)).stderr).toContain("agent -dev");
    const named = await runFake(argv, { isTerminal: true, env: { CONSUL_HTTP_ADDR: "h:1" } });
    expect(named.stderr).toContain("that CONSUL_HTTP_ADDR names");
    const body = 'Get "http://vault/v1/pki": dial tcp 10.0.0.1:80: i/o timeout';
    expect((await runFake(argv, { respond: () => ({ status: 500, body }) })).stderr).not.toContain(
      "agent -dev",
    );
  },
);

test.each([
  ["deregister", "web", "-id=web"],
  ["register", "web", "-name=web"],
  ["register", "web.hcl", "Open failed"],
])("services %s %s mentions %s", async (verb, word, text) => {
  const { exit, stderr } = await runFake(["services", verb, word], {
    config: { services: async () => ({ kind: "invalid", problem: "Open failed" }) },
  });
  expect(exit).toBe(1);
  expect(stderr).toContain(text);
});

const respond = ({ method, target }: SentRequest): FakeReply =>
  method === "GET"
    ? { status: target.startsWith("/v1/kv/app/?") ? 200 : 403, body: '["app/a"]' }
    : { body: "true" };

test.each([
  ["delete app/", true],
  ["delete app", true],
  ["delete app/*", true],
  ["delete -recurse app/", false],
  ["delete unreadable/", false],
  ["put a=b", true],
  ["put a=b c", false],
])("kv %s keeps its result; hint on a terminal: %p", async (line, hasHint) => {
  const argv = ["kv", ...line.split(" ")];
  const shown = await runFake(argv, { respond, isTerminal: true });
  expect([shown.exit, shown.stderr.startsWith("Hint:")]).toEqual([0, hasHint]);
  expect(await runFake(argv, { respond })).toMatchObject({
    exit: 0,
    stdout: shown.stdout,
    stderr: "",
    sent: [{}],
  });
});

test("a flag error gets one line of advice", async () => {
  expect(flagAdvice(new UnknownFlagError("config", undefined), agentFlags)).toContain("-config-file?");
  const { stderr } = await runFake(["top", "-limit"], { isTerminal: true });
  expect(stderr.trimEnd().split("\n")).toHaveLength(2);
});
