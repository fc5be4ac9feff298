import { expect, spyOn, test } from "bun:test";
import { rejection } from "../../lib/testing/rejection.ts";
import { advertisedAddress, httpAddress, poll, startAgent, stopAgent } from "./local-agent.ts";
import { bug, TestMachine } from "./testing/machine.ts";

async function start(machine: TestMachine, awaitsRestore = false): Promise<string> {
  machine.markRunning();
  return machine.outcome(startAgent(await machine.inspect(), { hasChanged: false, awaitsRestore }));
}

/** Returns a controller that fires the machine's long timers. */
function controlTimeouts({ host: { clock } }: TestMachine): AbortController {
  const timeout = new AbortController();
  const after = clock.after.bind(clock);
  spyOn(clock, "after").mockImplementation((delayMs, fn) => {
    if (delayMs >= 1_000) timeout.signal.addEventListener("abort", fn);
    return after(delayMs, fn);
  });
  return timeout;
}

test("a Unix socket's address is a URL", () => {
  expect(httpAddress({ kind: "unix", path: "/run/http" })).toBe("unix:///run/http");
});

test("only a running agent is queried, and the user must stop it", async () => {
  using machine = await TestMachine.configured();
  const found = await machine.inspect();
  machine.respond = () => ({ Member: { Addr: "127.0.0.2" } });
  await stopAgent(found);
  expect(await advertisedAddress(found)).toBeUndefined();
  machine.markRunning();
  expect(await advertisedAddress(found)).toBe("127.0.0.2");
  machine.respond = () => 500;
  expect(await advertisedAddress(found)).toBeUndefined();
  expect(await rejection(stopAgent(found))).toThrow("stop it first");
});

test("a poll does not retry after a bug", async () => {
  using machine = await TestMachine.create();
  let attempts = 0;
  const attempt = () => (attempts++ === 0 ? Promise.reject(bug) : Promise.resolve());
  expect(await rejection(poll(await machine.inspect(), attempt))).toThrow(bug);
});

test("a timeout reports the last problem before it", async () => {
  using machine = await TestMachine.configured();
  const timeout = controlTimeouts(machine);
  machine.respond = () => {
    if (machine.requests.length > 2) timeout.abort();
    timeout.signal.throwIfAborted();
    return [];
  };
  expect(await start(machine)).toContain("not healthy yet: the catalog does not list it");
});

test("a server that awaits its restore only has to be ready", async () => {
  using machine = await TestMachine.configured();
  await start(machine, true);
  expect(machine.requests).toEqual(["GET /v1/agent/ready"]);
});

test("an agent without HTTP is not checked", async () => {
  using machine = await TestMachine.configured("ports { http = -1 }");
  expect(await start(machine)).toContain("health is not checked");
});

test("a clone does not pass with the health of its original", async () => {
  using machine = await TestMachine.configured();
  const timeout = controlTimeouts(machine);
  machine.respond = ({ target }) => {
    if (machine.requests.length > 4) timeout.abort();
    timeout.signal.throwIfAborted();
    return target.includes("/catalog/") ? { Node: { Address: "127.0.0.2" } } : [{}];
  };
  expect(await start(machine)).toContain("at 127.0.0.2, and this machine is at 127.0.0.1");
});

test("an agent whose flags override its address is healthy there", async () => {
  using machine = await TestMachine.configured();
  machine.respond = ({ target }) =>
    target.includes("/health/") ? [{}] : { Node: { Address: "127.0.0.2" }, Member: { Addr: "127.0.0.2" } };
  expect(await start(machine)).toContain("healthy client");
});
