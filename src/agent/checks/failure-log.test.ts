import { expect, test } from "bun:test";
import { silentLog } from "../../lib/log.ts";
import { addCheck, addService, testAgent, testSettings } from "../testing/kit.ts";
import type { CheckIo } from "./io.ts";

const output = { tail: new TextEncoder().encode("secret"), bytesTotal: 6 };
const fail = (message: string) => (): Promise<never> => Promise.reject(new Error(message));
const run = (exitCode?: number, timedOut = false): Partial<CheckIo> => ({
  run: () => Promise.resolve({ exitCode, timedOut, output }),
});
const web = { HTTP: "http://u:secret@h/secret?secret" };
const script = { ScriptArgs: ["x", "secret"] };

function loggingAgent(io: Partial<CheckIo>) {
  const lines: unknown[] = [];
  const log = {
    ...silentLog,
    named: () => log,
    warn: (message: string, fields?: object) => void lines.push({ message, ...fields }),
  };
  const checks = { ...testSettings.checks, enableRemoteScripts: true };
  return { ...testAgent({ io, log, settings: { checks } }), lines };
}

test.each<[string, object, Partial<CheckIo>]>([
  ["connection refused", { TCP: "h:1" }, { tcp: fail("connection refused") }],
  ["HTTP status 500", web, { http: () => Promise.resolve({ status: 500, statusText: "secret", output }) }],
  [
    "Get [hidden]: bad header [hidden]",
    web,
    { http: fail(String.raw`Get "http://h/?\"secret": bad header "secret"`) },
  ],
  ["parse [hidden]", web, { http: fail('parse "http://h/?secret') }],
  [
    "rpc error: code = Unavailable desc = connection error: transport: EOF",
    { GRPC: "h:1" },
    { grpc: fail('rpc error: code = Unavailable desc = connection error: desc = "transport: EOF"') },
  ],
  ["gRPC h:1 serving status: NOT_SERVING", { GRPC: "h:1" }, { grpc: () => Promise.resolve(2) }],
  [
    "rpc error: code = Unknown",
    { GRPC: "h:1" },
    { grpc: fail("rpc error: code = Unknown desc = a\nsecret") },
  ],
  ["exit code 2", script, run(2)],
  ["ended by a signal", script, run()],
  ["Timed out (30s) running check", script, run(undefined, true)],
])("logs once, without secrets: %s", async (error, definition, io) => {
  const parts = loggingAgent(io);

  await addCheck(parts, { CheckID: "c", Interval: 1e9, ...definition });
  await parts.clock.pass(5_000);

  expect(parts.lines).toEqual([{ message: "Check is now critical", check: "c", error }]);
});

test("an alias logs the name of the failing check once, without its output", async () => {
  const parts = loggingAgent({});
  await addCheck(parts, { CheckID: "c", Name: "disk", TTL: 3_600e9, Status: "passing" });
  await addService(parts, "web");
  await addCheck(parts, { CheckID: "a", AliasService: "web" });
  await parts.clock.pass(1_000);

  parts.agent.state.updateCheck("c", "critical", "secret");
  await parts.clock.pass(180_000);

  expect(parts.lines).toEqual([
    { message: "Check is now critical", check: "a", error: 'Aliased check "disk" failing' },
  ]);
});
