/** DNS lookups of services and nodes imported from peer clusters, against a real server's state. */
import { beforeEach, describe, expect, test } from "bun:test";
import { catalogEndpoints } from "../server/catalog/catalog.ts";
import { healthEndpoints } from "../server/catalog/health.ts";
import { TestCluster } from "../server/peering/testing/kit.ts";
import { Server } from "../server/server.ts";
import { testContext } from "../server/testing/kit.ts";
import { decodeMessage } from "../wire/dns/decode.ts";
import { dnsType, type DnsMessage } from "../wire/dns/message.ts";
import { NodeService } from "../wire/definitions/service.ts";
import { resolverFixture, Catalog, quick, slow, type ResolverFixture } from "./testing/catalog.ts";

let dns: ResolverFixture;

beforeEach(async () => {
  const cluster = await TestCluster.open("");
  for (const [at, PeerName] of ["", "east"].entries()) {
    const common = { PeerName, Datacenter: "dc1" };
    const service = (overrides: Partial<NodeService>): NodeService =>
      NodeService.make({
        ID: overrides.Address ?? "db",
        Service: "db",
        Port: 5432 + at,
        PeerName,
        ...overrides,
      });
    const node = { Node: "n1", Address: `10.0.${at}.1`, NodeMeta: { cluster: PeerName } };
    await cluster.register({ ...common, ...node, Service: service({ Tags: ["main"] }) });
    if (PeerName !== "") {
      await cluster.register({ ...common, ...node, Service: service({ Address: "10.9.9.9" }) });
    }
  }
  const { store, consensus } = cluster;
  const server = new Server(testContext(store, consensus), [...catalogEndpoints, ...healthEndpoints]);
  dns = resolverFixture(new Catalog([]), {}, { rpc: () => server });
});

/** Repeats the query until it is cached, and checks that the cached answer is the same. */
async function ask(name: string, type: number = dnsType.A): Promise<DnsMessage> {
  const first = await slow(dns, { name, type });
  for (let round = 0; round < 4; round += 1) await slow(dns, { name, type });
  const planned = await quick(dns, { name, type });
  expect(planned).toBeDefined();
  const sorted = ({ answers, additional }: DnsMessage): readonly string[] =>
    [...answers, ...additional].map((record) => JSON.stringify(record)).toSorted();
  const answer = decodeMessage(first);
  const again = decodeMessage(planned ?? new Uint8Array());
  expect([again.rcode, sorted(again)]).toEqual([answer.rcode, sorted(answer)]);
  return answer;
}

const addressesIn = ({ answers }: DnsMessage): readonly string[] =>
  answers.flatMap(({ data }) => (data.kind === "A" ? data.address.join(".") : [])).toSorted();

describe("names imported from a peer", () => {
  test.each([
    { name: "db.service.consul.", addresses: ["10.0.0.1"] },
    { name: "db.service.east.peer.consul.", addresses: ["10.0.1.1", "10.9.9.9"] },
    { name: "DB.Service.East.Peer.Consul.", addresses: ["10.0.1.1", "10.9.9.9"] },
    { name: "main.db.service.east.peer.consul.", addresses: ["10.0.1.1"] },
    { name: "n1.node.east.peer.consul.", addresses: ["10.0.1.1"] },
    { name: "n1.node.consul.", addresses: ["10.0.0.1"] },
  ])("$name", async ({ name, addresses }) => {
    expect(addressesIn(await ask(name))).toEqual(addresses);
  });

  test.each([
    "gone.service.east.peer.consul.",
    "db.service.west.peer.consul.",
    "n2.node.east.peer.consul.",
    "db.service.east.peer.dc1.dc.consul.",
    "db.service.east.peers.consul.",
    "db.service.a.east.peer.consul.",
  ])("%s is NXDOMAIN", async (name) => {
    expect(decodeMessage(await slow(dns, { name, type: dnsType.A })).rcode).toBe(3);
  });

  test("SRV targets resolve to the addresses in the additional section", async () => {
    const { answers, additional } = await ask("_db._tcp.service.east.peer.consul.", dnsType.SRV);
    const targets = answers.flatMap(({ data }) =>
      data.kind === "SRV" ? [`${data.target} ${data.port}`] : [],
    );
    expect(targets.toSorted()).toEqual(["0a090909.addr.consul. 5433", "n1.node.east.peer.consul. 5433"]);
    const addresses = additional.filter(({ data }) => data.kind === "A");
    for (const { name, data } of addresses) {
      const found = await slow(dns, { name, type: dnsType.A });
      expect(decodeMessage(found).answers[0]?.data).toEqual(data);
    }
    expect(addresses).toHaveLength(2);
  });
});
