import { expect, test } from "bun:test";
import { CaFixture, testClusterId } from "../../../test/support/ca-fixture.ts";
import { allowAll } from "../../acl/authorizer.ts";
import { mayOnly } from "../../acl/testing/kit.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { parseSpiffeId } from "../../domain/spiffe.ts";
import { leafTools } from "../../runtime/certificates/leaf-tools.ts";
import { IngressGateway } from "../../wire/structs/config/gateways.ts";
import { checkLeafNames, type NameRules } from "./leaf-names.ts";

const Services = [{ Name: "web", Hosts: ["shop.example.com:8443", "*.shop.example.com"] }];
const gateway = IngressGateway.fromJson({ Name: "edge", Listeners: [{ Port: 1, Services }] }, "");
const rules: NameRules = {
  authorizer: mayOnly((_, name) => name === "mine"),
  datacenter: "dc1",
  domains: ["corp.example."],
  ingressGateway: (name) => (name === "edge" ? gateway : undefined),
  apiGatewayHosts: (name) => (name === "front" ? ["shop.example.com"] : undefined),
};
const service = (name: string): string => `ns/default/dc/dc1/svc/${name}`;
const agent = "agent/client/dc/dc1/id/N1";

function check(path: string, dnsNames: readonly string[], ipAddresses: readonly Uint8Array[] = []): void {
  const id = parseSpiffeId(`spiffe://id.consul/${path}`);
  if (id.kind === "signing") throw new Error(`${path} names no leaf`);
  checkLeafNames(id, { dnsNames, ipAddresses }, rules);
}

test.each([
  [service("web"), ["web", "web.service.consul", "v2.WEB.service.dc1.corp.example.", "web.virtual.consul"]],
  [service("front"), ["*.api-gateway.consul", "*.api-gateway.dc1.consul", "Shop.example.com"]],
  [service("server"), ["server.service.consul"]],
  [
    service("edge"),
    ["*.ingress.consul", "*.ingress.dc1.consul", "*.ingress.alt", "shop.example.com", "*.shop.example.com"],
  ],
  [
    agent,
    ["localhost", "client.dc1.consul", "n1.node.dc1.consul", "consul.service.consul", "server.example.com"],
  ],
  [agent, ["mine.service.consul"]],
  ["agent/server/dc/dc1", ["server.dc1.peering.id.consul"]],
])("%s may have the names %j", (path, names) => {
  expect(() => check(path, names)).not.toThrow();
});

const serverNames = [
  "server.dc1.consul",
  "SERVER.dc2.corp.example.",
  "s1.server.dc1.consul",
  "*.dc1.consul",
  "*.server.dc1.consul",
  "server.dc1.peering.id.consul",
  "*.dc1.peering.id.consul",
];

test.each<[string, string, string]>([
  ...[
    "db.service.consul",
    "web.db.service.consul",
    "xweb.service.consul",
    "web.service.dc2.consul",
    "web.service.example.com",
    "*.service.consul",
    "*.ingress.consul",
    "localhost",
    "shop.example.com",
  ].map((name): [string, string, string] => [service("web"), name, 'is not a name of the service "web"']),
  [service("*"), "*.service.consul", "is not a name of the service"],
  [service("front"), "bank.example.com", "is not a name of the service"],
  [service("edge"), "*.api-gateway.consul", "is not a name of the service"],
  [service("edge"), "bank.example.com", "is not a name of the service"],
  ["gateway/mesh/dc/dc1", "web.service.consul", "is not a name of a mesh gateway"],
  ...serverNames.map((name): [string, string, string] => [agent, name, "is reserved for servers"]),
  [agent, "db.service.consul", `'service:write' on "db"`],
  [agent, "*.service.dc1.consul", `'service:write' on "*"`],
  [agent, "n2.node.corp.example", `'node:write' on "n2"`],
])("%s may not have the name %s", (path, name, text) => {
  expect(() => check(path, [name])).toThrow(text);
});

test("only agents may have IP addresses", () => {
  const addresses = [Uint8Array.of(10, 0, 0, 1)];
  expect(() => check(agent, [], addresses)).not.toThrow();
  expect(() => check(service("web"), [], addresses)).toThrow("only agents may ask for");
});

test("the CA signs a service's own DNS name and no other", async () => {
  const { authority } = new CaFixture();
  const sign = async (name: string): Promise<unknown> => {
    const uri = `spiffe://${testClusterId}.consul/${service("web")}`;
    const { request } = await leafTools.request({ uri, dnsNames: [name], ipAddresses: [] });
    return authority.sign(request, allowAll);
  };
  expect(await sign("web.service.consul")).toMatchObject({ Service: "web" });
  expect(await rejection(sign("db.service.consul"))).toThrow("is not a name of the service");
});
