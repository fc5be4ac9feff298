import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { NodeService } from "../../wire/definitions/service.ts";
import { CheckServiceNode, HealthCheck, Node } from "../../wire/structs/catalog.ts";
import { FederationState } from "../../wire/structs/federation-state.ts";
import { GatewayLocator } from "./gateway-locator.ts";
import { remoteServerOf } from "./gateway-net.ts";
import { framedPacket, PacketFrames } from "./packet-frames.ts";

/** Builds a gateway with LAN address `host`; its WAN address is `host` with "1" appended. */
function gateway(host: string, more: { status?: string; leadsToServers?: string } = {}): CheckServiceNode {
  const { status = "passing", leadsToServers = "1" } = more;
  return CheckServiceNode.make({
    Node: Node.make({ Node: "n", Address: host }),
    Service: NodeService.make({
      Port: 443,
      Meta: { "consul-wan-federation": leadsToServers },
      TaggedAddresses: { wan: { Address: `${host}1`, Port: 8443 } },
    }),
    Checks: [HealthCheck.make({ Status: status })],
  });
}

const knownIn = (
  gateways: Readonly<Record<string, readonly CheckServiceNode[]>>,
): readonly FederationState[] =>
  Object.entries(gateways).map(([Datacenter, MeshGateways]) =>
    FederationState.make({ Datacenter, MeshGateways }),
  );

const locatorIn = (datacenter: string): GatewayLocator =>
  new GatewayLocator({ datacenter, primaryDatacenter: "dc1", random: () => 0 });

test("a new datacenter uses the primary's gateways until it has its own", () => {
  const locator = locatorIn("dc2");
  expect(locator.pick("dc1")).toBeUndefined();
  locator.configure(["gw.example:443"]);
  expect(locator.pick("dc1")).toBe("gw.example:443");
  expect(locator.pick("dc3")).toBeUndefined();
  locator.update(knownIn({ dc1: [gateway("10.1.0.1")] }));
  expect(locator.pick("dc1")).toBe("10.1.0.11:8443");
  locator.update(knownIn({ dc1: [gateway("10.1.0.1")], dc2: [gateway("10.2.0.1")] }));
  expect([locator.pick("dc1"), locator.pick("dc3")]).toEqual(["10.2.0.1:443", "10.2.0.1:443"]);
});

test("local gateways that keep failing are bypassed to reach the primary datacenter", () => {
  const locator = locatorIn("dc2");
  locator.update(knownIn({ dc1: [gateway("10.1.0.1")], dc2: [gateway("10.2.0.1")] }));
  for (let count = 0; count < 3; count += 1) locator.recordContact(false);
  expect([locator.pick("dc1"), locator.pick("dc3")]).toEqual(["10.1.0.11:8443", "10.2.0.1:443"]);
  locator.recordContact(true);
  expect(locator.pick("dc1")).toBe("10.2.0.1:443");
});

test("only healthy gateways with WAN federation enabled are used", () => {
  const locator = locatorIn("dc1");
  locator.update(
    knownIn({
      dc1: [gateway("10.1.0.1", { status: "critical" }), gateway("10.1.0.2", { leadsToServers: "" })],
    }),
  );
  expect(locator.pick("dc2")).toBeUndefined();
});

test("members of other datacenters are recognized by name", () => {
  expect(remoteServerOf("n1.dc2", "dc1")).toEqual({ node: "n1", datacenter: "dc2" });
  expect(remoteServerOf("*.dc2", "dc1")).toEqual({ node: "*", datacenter: "dc2" });
  expect([remoteServerOf("n1.dc1", "dc1"), remoteServerOf("", "dc1")]).toEqual([undefined, undefined]);
});

test("packets are reassembled however the stream is fragmented", async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.uint8Array({ maxLength: 300 })),
      fc.integer({ min: 1, max: 700 }),
      (packets, size) => {
        const stream = Buffer.concat(packets.map(framedPacket));
        const frames = new PacketFrames();
        const found: Uint8Array[] = [];
        for (let at = 0; at < stream.length; at += size) {
          found.push(...(frames.push(stream.subarray(at, at + size)) ?? []));
        }
        expect(found.map((one) => [...one])).toEqual(packets.map((one) => [...one]));
      },
    ),
  );
  expect(new PacketFrames().push(Uint8Array.of(1, 0, 0, 0))).toBeUndefined();
});
