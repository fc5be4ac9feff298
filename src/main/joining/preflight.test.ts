import { expect, spyOn, test } from "bun:test";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { hostPort } from "../../lib/net.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { systemNet } from "../../runtime/net/system-net.ts";
import { requireFreePorts, requireLocalAddress, requireUnusedData, warnOfReadOnlyData } from "./preflight.ts";
import { loadWrittenConfig } from "./settings.ts";
import { requireNoSurvivor } from "./survivors.ts";
import { bug, TestMachine } from "./testing/machine.ts";

const failure = new NetworkError("failed", { errno: "", address: undefined, cause: undefined });

test("only a network error is blamed on the address or the port", async () => {
  using machine = await TestMachine.configured();
  const { config } = loadWrittenConfig(await machine.inspect());
  for (const check of [requireFreePorts, requireLocalAddress]) {
    using _ = spyOn(systemNet, "bindUdp").mockRejectedValueOnce(failure).mockRejectedValueOnce(bug);
    expect(await rejection(check(config))).toThrow("Check -bind");
    expect(await rejection(check(config))).toThrow(TypeError);
  }
});

test.each([
  [true, "/var/lib/proconsul2", true],
  [true, "/var/lib/proconsul", false],
  [false, "/data", false],
])("with a unit (%p), %s needs a permission: %p", async (hasUnit, dataDir, warns) => {
  using machine = new TestMachine();
  warnOfReadOnlyData({ ...(await machine.inspect()), hasUnit, dataDir });
  expect(machine.lines.length > 0).toBe(warns);
});

test.each([
  ["serf/local.snapshot", "alive: a 10.0.0.1:8301\n", false],
  ["serf/local.snapshot", "alive: a 10.0.0.1:8301\n\0\0", false],
  ["serf/local.snapshot", "alive: a 10.0.0.1:8301\nalive: b 10.0.0.2:8301\n", true],
  ["acl-tokens.json", "{}", true],
])("%s with %j is another cluster's data: %p", async (name, text, isForeign) => {
  using machine = new TestMachine();
  machine.write(`data/${name}`, text);
  const output = await machine.outcome(requireUnusedData(await machine.inspect(), { kind: "none" }));
  expect(output).toMatch(isForeign ? /another cluster's data/u : /^$/u);
});

test("another running server is a survivor, unlike this one or a name that is gone", async () => {
  using machine = await TestMachine.configured();
  machine.host.canConnect = async () => true;
  const found = await machine.inspect();
  const { config } = loadWrittenConfig(found);
  const probe = (address: string) => requireNoSurvivor(found, config, { retry_join: [address] });
  expect(await rejection(probe("127.0.0.2"))).toThrow("from retry_join, is running");
  await probe(hostPort(config.addresses.rpcAdvertise));
  using _ = spyOn(systemNet, "resolve").mockRejectedValue(failure);
  await probe("gone.invalid");
});
