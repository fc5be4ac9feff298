import { expect, test } from "bun:test";
import { silentLog } from "../../lib/log.ts";
import type { CheckIo, CommandResult } from "./io.ts";
import { PollRunner } from "./poll-runner.ts";
import { StatusCounter } from "./status-counter.ts";
import { addCheck, testAgent, testSettings, type TestAgent, type TestAgentOptions } from "../testing/kit.ts";

const second = 1e9;
const refuse = (): Promise<never> => Promise.reject(new Error("not in this test"));
const noIo: CheckIo = {
  http: refuse,
  tcp: refuse,
  udp: refuse,
  h2ping: refuse,
  grpc: refuse,
  docker: refuse,
  run: refuse,
};

async function scriptAgent(io: NonNullable<TestAgentOptions["io"]>): Promise<TestAgent> {
  const checks = { ...testSettings.checks, enableRemoteScripts: true };
  const parts = testAgent({ settings: { checks }, io });
  await addCheck(parts, {
    CheckID: "c",
    ScriptArgs: ["x"],
    Interval: second,
    Timeout: 5 * second,
    FailuresBeforeCritical: 3,
    Status: "passing",
  });
  return parts;
}

test("a timed-out script is critical immediately, and reruns only after its process exits", async () => {
  const { promise: gone, resolve: end } = Promise.withResolvers<void>();
  let runs = 0;
  const late = { exitCode: undefined, timedOut: true, gone };
  const run = (): Promise<CommandResult> => {
    runs += 1;
    const output = { tail: new TextEncoder().encode("so far"), bytesTotal: 6 };
    return Promise.resolve(runs === 1 ? { ...late, output } : { exitCode: 0, timedOut: false, output });
  };
  const { agent, clock } = await scriptAgent({ run });
  await clock.pass(60_000);
  expect(agent.state.check("c")).toMatchObject({
    Status: "critical",
    Output: "Timed out (5s) running check\n\nso far",
  });
  expect(runs).toBe(1);
  end();
  await clock.pass(1_000);
  expect(runs).toBe(2);
  expect(agent.state.check("c")?.Status).toBe("passing");
});

test("a script that cannot be started is critical immediately, whatever the threshold", async () => {
  const run = (): Promise<never> => Promise.reject(new Error("need an executable to run"));
  const { agent, clock } = await scriptAgent({ run });
  await clock.pass(1);
  expect(agent.state.check("c")).toMatchObject({ Status: "critical", Output: "need an executable to run" });
});

test("logs each result, and an unchanged status only at debug level", async () => {
  const { agent, clock, catalog } = testAgent();
  const lines: string[] = [];
  const record =
    (level: string) =>
    (message: string): void =>
      void lines.push(`${level} ${message}`);
  const log = { ...silentLog, debug: record("debug"), warn: record("warn") };
  const results = ["critical", "critical", "critical", "passing", "passing"];
  const runner = new PollRunner(
    { clock, random: () => 0, log, rpc: catalog, io: noIo, state: agent.state, datacenter: "dc1" },
    {
      checkId: "c",
      intervalMs: 1_000,
      firstMaxMs: 1_000,
      counter: new StatusCounter(
        { successBeforePassing: 2, failuresBeforeWarning: 2, failuresBeforeCritical: 2 },
        "passing",
      ),
      poll: () => Promise.resolve({ status: results.shift() ?? "", output: "" }),
    },
  );
  await clock.pass(4_000);
  runner.stop();
  expect(lines).toEqual([
    "warn Check failed but has not reached warning/failure threshold",
    "warn Check is now critical",
    "debug Check status updated",
    "warn Check passed but has not reached success threshold",
    "debug Check status updated",
  ]);
});

test("the password of a check's URL is sent, but not shown in the output", async () => {
  const urls: string[] = [];
  const http: CheckIo["http"] = ({ url }) => {
    urls.push(url);
    return Promise.resolve({
      status: 200,
      statusText: "OK",
      output: { tail: new Uint8Array(0), bytesTotal: 0 },
    });
  };
  const parts = testAgent({ io: { http } });
  await addCheck(parts, { CheckID: "c", HTTP: "http://u:secret@h/", Interval: second });
  await parts.clock.pass(1_000);
  expect(urls[0]).toBe("http://u:secret@h/");
  expect(parts.agent.state.check("c")?.Output).toBe("HTTP GET http://u:***@h/: 200 OK Output: ");
});
