import { expect, test } from "bun:test";
import { mayOnly, testAccess } from "../../acl/testing/kit.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { StateStore } from "../../state/store/store.ts";
import { virtualIpsKey } from "../../state/mesh/virtual-ips.ts";
import { configEntryApply } from "../../wire/rpc/config-entry-methods.ts";
import { internalManualVirtualIps } from "../../wire/rpc/virtual-ip-methods.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import { ManualVirtualIpsRequest } from "../../wire/structs/virtual-ip.ts";
import type { RootContext } from "../context.ts";
import { Server } from "../server.ts";
import { InstantConsensus, testContext } from "../testing/kit.ts";
import { configEntryEndpoints } from "./config/config-entry.ts";
import { virtualIpEndpoints } from "./virtual-ip.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { setSystemMetadata } from "../../state/cluster/system-metadata.ts";

/** Opens a server with config entries for the services `one` and `two`. */
async function open(more: Partial<RootContext> = {}): Promise<Server> {
  const store = new StateStore();
  setSystemMetadata(store, 0, { Key: virtualIpsKey, Value: "true" });
  const fsm = stateMachine(store);
  const context = testContext(store, new InstantConsensus(fsm));
  const known = new Server(context, configEntryEndpoints);
  for (const Name of ["one", "two"]) {
    const Entry = entryFromJson({ Kind: "service-resolver", Name });
    await known.call(configEntryApply, { Datacenter: "dc1", Entry, Op: "upsert", Token: "" });
  }
  return new Server({ ...context, ...more }, virtualIpEndpoints);
}

async function assign(server: Server, Service: string, ...ManualVIPs: readonly string[]): Promise<unknown> {
  const args = ManualVirtualIpsRequest.make({ Service, ManualVIPs, Token: "t" });
  const { Found, UnassignedFrom } = await server.call(internalManualVirtualIps, args);
  return Found && (UnassignedFrom ?? []).map(({ ServiceName }) => ServiceName.Name);
}

test("a manual virtual IP belongs to one service, which must exist", async () => {
  const server = await open();
  expect(await assign(server, "missing", "1.1.1.1")).toBe(false);
  expect(await assign(server, "one", "1.1.1.1", "2.2.2.2")).toEqual([]);
  expect(await assign(server, "two", "2.2.2.2")).toEqual(["one"]);
  expect(await assign(server, "missing", "1.1.1.1")).toBe(false);
  expect(await assign(server, "One", "1.1.1.1", "2.2.2.2")).toEqual(["two"]);
});

test("invalid or too many addresses are rejected with a specific error", async () => {
  const server = await open();
  const refusal = (...addresses: readonly string[]): Promise<() => void> =>
    rejection(assign(server, "one", ...addresses));
  expect(await refusal("1.1.1.1", "1.1.1")).toThrow('"1.1.1" is not a valid IPv4 address');
  expect(await refusal("::1")).toThrow('"::1" is not a valid IPv4 address');
  expect(await refusal(...Array.from({ length: 9 }, (_, at) => `1.1.1.${at}`))).toThrow(
    "cannot associate more than 8 manual virtual IPs with the same service",
  );
});

test("assignment requires mesh:write", async () => {
  const reader = await open({ access: testAccess(() => mayOnly((right) => right === "mesh:read")) });
  expect(await rejection(assign(reader, "one", "1.1.1.1"))).toThrow("Permission denied");
  const writer = await open({ access: testAccess(() => mayOnly((right) => right === "mesh:write")) });
  expect(await assign(writer, "one", "1.1.1.1")).toEqual([]);
});
