import { expect, test } from "bun:test";
import { noServers } from "../../domain/errors/codes.ts";
import { qualifiedId } from "../../domain/qualified-name.ts";
import { silentLog, type LogFields } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { recordCases } from "../../lib/testing/recorded.ts";
import { RpcError, type Rpc } from "../../wire/rpc/method.ts";
import { HealthCheck } from "../../wire/structs/catalog.ts";
import type { NodeSpecificRequest } from "../../wire/structs/common.ts";
import { aliasStatus, startAlias } from "./alias-runner.ts";
import type { RunnerDeps } from "./runner.ts";

test("seeded checks give the recorded status and output", async () => {
  const summary = await recordCases(1_500, ({ oneOf, mostly }, record) => {
    const given = Array.from({ length: oneOf([0, 1, 2, 3, 4]) }, (_, at) => ({
      Node: mostly("n1", ["N1", "n2"]),
      Name: `c"${at}`,
      ServiceID: oneOf(["", "db", "db", "DB"]),
      Type: oneOf(["ttl", "alias"]),
      Status: oneOf(["passing", "passing", "warning", "critical", "unknown"]),
      Output: mostly("output", [`x Aliased check "c\\"${at}" failing: y`]),
    }));
    const target = {
      serviceId: oneOf(["", "db"]),
      node: oneOf(["", "n1", "N1"]),
      exists: oneOf([true, false]),
      ownNode: oneOf(["n1", "n2"]),
      ...mostly({}, [{ mayRead: (check: HealthCheck) => check.ServiceID === "" }]),
    };
    const { status, output } = aliasStatus(
      given.map((one) => HealthCheck.make(one)),
      target,
    );
    record(`${status} ${output.slice(0, 13)}`, output, given, target);
  });
  expect(summary).toMatchInlineSnapshot(`
    "183 critical Aliased check
    262 critical Service coul
    143 critical Service db co
    15 critical x Aliased che
    343 passing All checks pa
    387 passing No checks fou
    154 warning Aliased check
    13 warning x Aliased che
    2f3040e140bfdfaa"
  `);
});

/** Returns an agent that writes each effect of the alias to `lines`. Each RPC takes 100 ms and the next reply. */
function observedAgent(replies: (object | Error)[] = []) {
  const clock = new ManualClock(-1_000);
  const lines: string[] = [];
  const note = (text: string): void => void lines.push(`${clock.wallMs()} ${text.trimEnd()}`);
  const own = { ...HealthCheck.make({ Node: "n1", CheckID: "a", Status: "passing" }) };
  const checks: HealthCheck[] = [];
  const watchers = new Map<string, () => void>();

  const call = async (method: { name: string; namespace?: string }, request: NodeSpecificRequest) => {
    const { Datacenter, Node, Token, AllowStale, MaxStaleDuration, MinQueryIndex, MaxQueryTime } = request;
    expect([Datacenter, Node, Token, AllowStale, MaxStaleDuration]).toEqual(["dc1", "n2", "t", true, 15e9]);
    note(`${method.name} in "${method.namespace ?? ""}", index ${MinQueryIndex}, wait ${MaxQueryTime / 1e9}`);
    await new Promise<void>((resolve) => void (replies.length > 0 && clock.after(100, resolve)));
    const reply = replies.shift();
    if (reply instanceof Error) throw reply;
    return reply;
  };
  const state = {
    check: () => own,
    service: () => undefined,
    checksOf: () => checks,
    flushCheck: () => note("flush"),
    updateCheck: (_: string, Status: string, output: string) => {
      own.Status = Status;
      note(`${Status}: ${output}`);
    },
    watchService: (id: string, notify: () => void) => {
      watchers.set(id, notify);
      return { [Symbol.dispose]: () => void watchers.delete(id) };
    },
  };
  const logLine = (message: string, fields?: LogFields): void =>
    note(`log: ${message} (${fields?.["error"]})`);
  const log = { ...silentLog, warn: logLine, error: logLine };
  const deps = {
    clock,
    log,
    rpc: { call } as unknown as Rpc,
    state,
    datacenter: "dc1",
  } as unknown as RunnerDeps;
  return { deps, clock, lines, note, checks, watchers };
}

function dbCheck(Status: string): HealthCheck {
  return HealthCheck.make({ Node: "n2", Name: "c", ServiceID: "db", Status, Output: "secret" });
}

async function remoteTranscript(
  replies: (object | Error)[],
  checkId = "a",
  stopMs = 300_000,
): Promise<string> {
  const { deps, clock, lines, note } = observedAgent(replies);
  const runner = startAlias(deps, { checkId, node: "n2", serviceId: "db", token: "t" });
  note("started");
  await clock.pass(stopMs);
  runner.stop();
  await clock.pass(100_000);
  expect(clock.timerCount).toBe(0);
  return lines.join("\n");
}

const passing = (Index: number): object => ({ Index, HealthChecks: [dbCheck("passing")] });

test("a remote alias follows the index", async () => {
  const warning = { Index: 9, HealthChecks: [dbCheck("warning")] };
  const replies = [passing(0), warning, warning, passing(4)];
  expect(await remoteTranscript(replies, qualifiedId("team", "a"))).toMatchInlineSnapshot(`
    "0 started
    0 Health.NodeChecks in "team", index 0, wait 60
    100 passing: All checks passing.
    100 Health.NodeChecks in "team", index 1, wait 60
    200 log: Check is now warning (Aliased check "c" failing)
    200 warning: Aliased check "c" failing: secret
    200 Health.NodeChecks in "team", index 9, wait 60
    300 warning: Aliased check "c" failing: secret
    300 Health.NodeChecks in "team", index 9, wait 60
    400 passing: All checks passing.
    400 Health.NodeChecks in "team", index 1, wait 60"
  `);
});

test("a remote service without checks is looked up", async () => {
  const none = { Index: 5, HealthChecks: null };
  const found = { NodeServices: { Services: { x: null, key: { ID: "db" } } } };
  const lookups = [found, { NodeServices: null }, new RpcError("down"), new TypeError("bug")];
  expect(await remoteTranscript(lookups.flatMap((reply) => [none, reply]))).toMatchInlineSnapshot(`
    "0 started
    0 Health.NodeChecks in "", index 0, wait 60
    100 Catalog.NodeServices in "", index 0, wait 0
    200 passing: No checks found.
    200 Health.NodeChecks in "", index 5, wait 60
    300 Catalog.NodeServices in "", index 0, wait 0
    400 log: Check is now critical (Service db could not be found on node n2)
    400 critical: Service db could not be found on node n2
    400 Health.NodeChecks in "", index 5, wait 60
    500 Catalog.NodeServices in "", index 0, wait 0
    600 passing: No checks found.
    600 Health.NodeChecks in "", index 5, wait 60
    700 Catalog.NodeServices in "", index 0, wait 0
    800 log: unexpected error, please report it (bug)
    800 log: Check is now critical (The check failed with an unexpected error. See the agent's log.)
    800 critical: The check failed with an unexpected error. See the agent's log.
    1800 Health.NodeChecks in "", index 5, wait 60"
  `);
});

test("a remote alias tolerates one failure, and any number before it has joined", async () => {
  const alone = new RpcError(noServers.text);
  const replies = [alone, alone, new RpcError("down"), passing(5), alone, alone, passing(6)];
  expect(await remoteTranscript(replies)).toMatchInlineSnapshot(`
    "0 started
    0 Health.NodeChecks in "", index 0, wait 60
    1100 Health.NodeChecks in "", index 0, wait 60
    2200 Health.NodeChecks in "", index 0, wait 60
    2300 log: Check is now critical (Failure checking aliased node or service: down)
    2300 critical: Failure checking aliased node or service: down
    6300 Health.NodeChecks in "", index 0, wait 60
    6400 passing: All checks passing.
    6400 Health.NodeChecks in "", index 5, wait 60
    7500 Health.NodeChecks in "", index 5, wait 60
    7600 log: Check is now critical (Failure checking aliased node or service: No known Consul servers)
    7600 critical: Failure checking aliased node or service: No known Consul servers
    9600 Health.NodeChecks in "", index 5, wait 60
    9700 passing: All checks passing.
    9700 Health.NodeChecks in "", index 6, wait 60"
  `);
});

test("the backoff ends at a minute", async () => {
  const text = await remoteTranscript(Array.from({ length: 8 }, () => new RpcError("down")));
  expect(text.match(/^\d+(?= Health)/gmu)?.join(" ")).toMatchInlineSnapshot(
    `"0 1100 3200 7300 15400 31500 63600 123700 183800"`,
  );
});

test.each([50, 150])("a remote alias that stops after %d ms reports nothing", async (stopMs) => {
  const replies = [{ Index: 5, HealthChecks: [] }, { NodeServices: null }];
  expect(await remoteTranscript(replies, "a", stopMs)).not.toMatch(/critical|index 5/u);
});

test("a local alias coalesces notifications, and repeats its result each minute", async () => {
  const { deps, clock, lines, note, checks, watchers } = observedAgent();
  const runner = startAlias(deps, { checkId: "a", node: "", serviceId: "db", token: "" });
  note(`started, watching ${JSON.stringify([...watchers.keys()].toSorted())}`);
  await clock.pass(1_000);

  checks.push(dbCheck("warning"));
  for (const notify of watchers.values()) notify();
  note("notified");
  await clock.pass(70_000);

  checks[0] = dbCheck("passing");
  runner.refresh?.();
  note("refreshed");
  await clock.pass(70_000);

  for (const notify of watchers.values()) notify();
  runner.stop();
  runner.refresh?.();
  note(`stopped, with ${watchers.size} watches and ${clock.timerCount} timers`);
  await clock.pass(70_000);
  expect(lines.join("\n")).toMatchInlineSnapshot(`
    "0 started, watching ["","db"]
    0 log: Check is now critical (Service db could not be found on node )
    0 critical: Service db could not be found on node
    1000 notified
    1000 log: Check is now warning (Aliased check "c" failing)
    1000 warning: Aliased check "c" failing: secret
    61000 warning: Aliased check "c" failing: secret
    71000 passing: All checks passing.
    71000 refreshed
    131000 passing: All checks passing.
    141000 stopped, with 0 watches and 0 timers"
  `);
});
