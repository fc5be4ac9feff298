/** DNS lookups of named ports and AI roles, against a real server's state. */
import { beforeAll, expect, test } from "bun:test";
import { catalogEndpoints } from "../server/catalog/catalog.ts";
import { healthEndpoints } from "../server/catalog/health.ts";
import { TestCluster } from "../server/peering/testing/kit.ts";
import { Server } from "../server/server.ts";
import { testContext } from "../server/testing/kit.ts";
import { NodeService } from "../wire/definitions/service.ts";
import { decodeMessage } from "../wire/dns/decode.ts";
import { dnsType, rcode } from "../wire/dns/message.ts";
import { HealthCheck } from "../wire/structs/catalog.ts";
import { resolverFixture, Catalog, quick, slow, type ResolverFixture } from "./testing/catalog.ts";

let dns: ResolverFixture;

const http = { Name: "http", Port: 8080, Default: true };
const metrics = { Name: "Metrics", Port: 9090, Default: false };
const AI = { Role: "mcp-server" };
const services = [
  { Service: "orders", Tags: ["v1", "eu.blue"], Ports: [metrics, http] },
  { Service: "orders", Ports: [http], AI },
  { Service: "orders", Port: 80, Tags: ["metrics.port"] },
  { Service: "search", Port: 81, AI },
  { Service: "search", Port: 82, Tags: ["mcp-server"] },
  { Service: "sick", Port: 83, AI },
  ...[80_800, -1, 65_535].map((Port) => ({ Service: "wide", Port })),
  { Service: "lost", Port: 65_536 },
];

beforeAll(async () => {
  const cluster = await TestCluster.open("");
  for (const [at, service] of services.entries()) {
    const Node = `n${at}`;
    await cluster.register({
      Datacenter: "dc1",
      Node,
      Address: `10.0.0.${at}`,
      Service: NodeService.fromJson({ ID: service.Service, ...service }, ""),
      Check: HealthCheck.make({
        Node,
        CheckID: "c",
        Status: service.Service === "sick" ? "critical" : "passing",
      }),
    });
  }
  const server = new Server(testContext(cluster.store, cluster.consensus), [
    ...catalogEndpoints,
    ...healthEndpoints,
  ]);
  dns = resolverFixture(new Catalog([]), {}, { rpc: () => server });
});

function summaryOf(bytes: Uint8Array): string {
  const { rcode: code, answers } = decodeMessage(bytes);
  const values = answers.map(({ data }) => {
    if (data.kind === "SRV") return `${data.target.split(".")[0]}:${data.port}`;
    if (data.kind === "PTR") return data.target;
    return data.kind === "A" ? data.address.join(".") : data.kind;
  });
  return code === rcode.nameError ? "NXDOMAIN" : values.toSorted().join(" ");
}

test.each([
  ["orders.service", "SRV", "n0:8080 n1:8080 n2:80"],
  ["http.port.orders.service", "SRV", "n0:8080 n1:8080"],
  ["metrics.port.orders.service", "SRV", "n0:9090 n2:80"],
  ["metrics.port.orders.service.dc1", "A", "10.0.0.0 10.0.0.2"],
  ["v1.http.port.orders.service", "SRV", "n0:8080"],
  ["orders.service.http.port", "A", "10.0.0.0 10.0.0.1"],
  ["v1.orders.service.metrics.port.dc1", "SRV", "n0:9090"],
  ["_orders._v1.service.dc1.dc.metrics.port", "SRV", "n0:9090"],
  ["admin.port.orders.service", "A", "NXDOMAIN"],
  ["orders.service.admin.port", "SRV", "NXDOMAIN"],
  ["n0.node.http.port", "A", "NXDOMAIN"],
  ["port.search.service", "A", "NXDOMAIN"],
  ["mcp-server.search.service", "SRV", "n3:81 n4:82"],
  ["mcp-server.http.port.orders.service", "SRV", "n1:8080"],
  ["ai-agent.search.service", "A", "NXDOMAIN"],
  ["mcp-server.ai", "SRV", "n1:8080 n3:81"],
  ["mcp-server.ai.dc1", "A", "10.0.0.1 10.0.0.3"],
  ["mcp-server.ai", "PTR", "mcp-server.orders.service.dc1.consul. mcp-server.search.service.dc1.consul."],
  ["ai-agent.ai", "A", "NXDOMAIN"],
  ["wide.service", "SRV", "n8:65535"],
  ["wide.service", "A", "10.0.0.6 10.0.0.7 10.0.0.8"],
  ["lost.service", "SRV", ""],
  ...[
    "port.orders.service",
    "blue.http.port.orders.service",
    "port",
    "http.port",
    "service.http.port",
    "port.dc1",
    "ai",
    "ai.dc1",
  ].map((name) => [name, "A", ""] as const),
] as const)("%s %s", async (name, type, expected) => {
  const question = { name: `${name}.consul.`, type: dnsType[type] };
  // Repeats the query, so that it is also answered from the cache.
  for (let round = 0; round < 5; round += 1) {
    expect(summaryOf((await quick(dns, question)) ?? (await slow(dns, question)))).toBe(expected);
  }
});

test("a role is still answered beyond the rate limit of searches", async () => {
  for (let round = 0; round < 60; round += 1) {
    expect(summaryOf(await slow(dns, { name: "mcp-server.ai.consul.", type: dnsType.A }))).toBe(
      "10.0.0.1 10.0.0.3",
    );
  }
});
