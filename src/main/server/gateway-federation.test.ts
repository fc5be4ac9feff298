import { expect, test } from "bun:test";
import { testLoad } from "../../config/testing/kit.ts";
import { must } from "../../lib/assert.ts";
import { silentLog } from "../../lib/log.ts";
import { seededRng } from "../../lib/rng.ts";
import { systemClock } from "../../runtime/clock.ts";
import { systemNet } from "../../runtime/net/system-net.ts";
import { startMockPodsApi } from "../../../test/support/mocks/mock-pods-api.ts";
import { openGatewayFederation } from "./gateway-federation.ts";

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
