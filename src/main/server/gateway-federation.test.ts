import { expect, test } from "bun:test";
import { testLoad } from "../../config/testing/kit.ts";
import { must } from "../../lib/assert.ts";
import { silentLog } from "../../lib/log.ts";
import { seededRng } from "../../lib/rng.ts";
import { systemClock } from "../../runtime/clock.ts";
import { systemNet } from "../../runtime/net/system-net.ts";
import { startMockPodsApi } from "../../../test/support/mocks/mock-pods-api.ts";
import { proposeFederationState } from "../../fsm/federation/federation-commands.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { RestoredTargets } from "../../server/snapshot/restored-targets.ts";
import { InstantConsensus, testContext } from "../../server/testing/kit.ts";
import { StateStore } from "../../state/store/store.ts";
import { FederationState } from "../../wire/structs/federation-state.ts";
import { federateByGateways, openGatewayFederation } from "./gateway-federation.ts";

test("gateways come from cloud auto-join until the primary's federation state arrives", async () => {
  using pods = startMockPodsApi(["10.1.0.1", 8443]);
  const file = {
    datacenter: "dc2",
    primary_datacenter: "dc1",
    node_name: "a",
    server: true,
    connect: { enabled: true, enable_mesh_gateway_wan_federation: true },
    primary_gateways: ["192.0.2.1:443", pods.joinQuery],
    primary_gateways_interval: "10ms",
  };
  const { config } = testLoad("-config-file f.json", { "f.json": file });
  const deps = { config, net: systemNet, clock: systemClock, rng: seededRng(1), log: silentLog };
  const { locator, findGateways } = must(openGatewayFederation(deps), "the configuration has gateways");
  expect(locator.pick("dc1")).toBe("192.0.2.1:443");
  using _finding = findGateways();
  while (locator.pick("dc1") !== "10.1.0.1:8443") await new Promise((tick) => setTimeout(tick, 1));
});

test.each([
  ["a restore", true, undefined],
  ["loading its own snapshot at the start", false, "192.0.2.1:443"],
])("the gateways of a development agent after %s", async (_, isOpen, expected) => {
  const file = {
    node_name: "a",
    server: true,
    connect: { enabled: true, enable_mesh_gateway_wan_federation: true },
  };
  const { config } = testLoad("-config-file f.json", { "f.json": file });
  const deps = { config, net: systemNet, clock: systemClock, rng: seededRng(1), log: silentLog };
  const federation = must(openGatewayFederation(deps), "the configuration has gateways");
  const store = new StateStore();
  const restored = new RestoredTargets({ store, log: silentLog, file: undefined });
  const fsm = stateMachine(store);
  const { consensus } = testContext(store, new InstantConsensus(fsm));
  using _following = federateByGateways(federation, { register: () => undefined }, { store, restored });

  const Service = { Address: "192.0.2.1", Port: 443, Meta: { "consul-wan-federation": "1" } };
  const State = FederationState.fromJson({ Datacenter: "dc1", MeshGateways: [{ Node: {}, Service }] }, "");
  await proposeFederationState(consensus, { Op: "upsert", State });
  if (isOpen) await restored.open();
  fsm.restore(Buffer.concat([...fsm.snapshot()]));
  expect(federation.locator.pick("dc2")).toBe(expected);

  await proposeFederationState(consensus, { Op: "upsert", State });
  expect(federation.locator.pick("dc2")).toBe("192.0.2.1:443");
});
