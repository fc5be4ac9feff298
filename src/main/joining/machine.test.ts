import { expect, spyOn, test } from "bun:test";
import { givenAddressNote } from "../../config/address/detected-address.ts";
import { noArgs } from "../../config/agent-flags.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { moveGeneratedAside } from "./machine.ts";
import { authoritiesByHash, newProgress, ownsData, readProgress } from "./progress.ts";
import { renderNodeFile, requireNoConflicts } from "./settings.ts";
import { describeStartFailure } from "./start-failure.ts";
import { TestMachine } from "./testing/machine.ts";

test.each(["config-dir", "data-dir"] as const)("without the package, -%s is required", async (flag) => {
  using machine = new TestMachine();
  machine.host.files.exists = async () => false;
  machine.flags[flag] = undefined;
  expect(await rejection(machine.inspect())).toThrow("without the Linux package");
});

test("only the package's directory needs root", async () => {
  using machine = new TestMachine();
  using _ = spyOn(process as { getuid: () => number }, "getuid").mockReturnValue(1000);
  machine.host.files.exists = async (path) => path.endsWith(".service");
  expect((await machine.inspect()).account).toBeUndefined();
  machine.flags["config-dir"] = undefined;
  expect(await rejection(machine.inspect())).toThrow("only root");
});

test("a CA file is moved aside only with the package's generated configuration", async () => {
  using machine = new TestMachine();
  machine.write("config/consul-agent-ca.pem", "");
  await moveGeneratedAside(await machine.inspect());
  expect(machine.has("config/consul-agent-ca.pem")).toBe(true);
  machine.write("config/00-gossip.hcl", "# A key for this machine only.");
  await moveGeneratedAside(await machine.inspect());
  expect(machine.has("config/package-defaults/consul-agent-ca.pem")).toBe(true);
});

test("the recorded CA ties the data to a complete configuration", async () => {
  using machine = new TestMachine();
  expect(await readProgress(await machine.inspect())).toBeUndefined();
  machine.write("config/tls/ca.pem", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n");
  const [caHash = ""] = authoritiesByHash(machine.read("config/tls/ca.pem")).keys();
  const owns = async (hash: string) => ownsData(await machine.inspect(), newProgress(hash, "join"));
  expect(await owns(caHash)).toBe(false);
  machine.write("config/cluster-security.hcl", "");
  expect([await owns(caHash), await owns("other")]).toEqual([true, false]);
});

test.each([
  [{}, givenAddressNote],
  [{ bind: undefined }, "give it with -bind"],
  [{ node: "localhost" }, "cannot be a node name"],
  [{ node: "Web" }, "cannot be a node name"],
])("the node file for the flags %j yields %p", async (flags, text) => {
  using machine = new TestMachine();
  Object.assign(machine.flags, flags);
  const plan = { isServer: true, detectedAddress: undefined, retryJoin: [] };
  expect(await renderNodeFile(await machine.inspect(), plan).catch(String)).toContain(text);
});

test("only a user's setting that differs is a conflict", async () => {
  using machine = new TestMachine();
  machine.write("config/user.hcl", 'server = true\ndatacenter = "AMS"');
  const found = await machine.inspect();
  expect(() => requireNoConflicts(found, { server: false, datacenter: "ams" })).toThrow(
    /user\.hcl: server$/u,
  );
});

test("a taken port is not reported as a lost address", async () => {
  using machine = new TestMachine();
  machine.write("config/cluster-node.hcl", 'bind_addr = "192.0.2.1"');
  const describe = (reason: string) =>
    describeStartFailure({ ...noArgs, configPaths: [machine.path("config")] }, `192.0.2.1:8301: ${reason}`);
  expect(await describe("cannot assign requested address")).toHaveProperty("suggested_action");
  expect(await describe("address already in use")).not.toHaveProperty("suggested_action");
});
