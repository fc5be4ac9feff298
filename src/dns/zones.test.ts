/** Interoperability with other resolvers: zones, empty non-terminals, CNAME targets and gateway ports. */
import { expect, test } from "bun:test";
import * as codes from "../domain/errors/codes.ts";
import { silentLog } from "../lib/log.ts";
import { ManualClock } from "../lib/testing/manual-clock.ts";
import { MemoryNet } from "../lib/testing/memory-net.ts";
import { renderIp } from "../lib/ip.ts";
import { NodeService } from "../wire/definitions/service.ts";
import { decodeMessage } from "../wire/dns/decode.ts";
import { encodeMessage } from "../wire/dns/encode.ts";
import { dnsType, rcode, type DnsMessage, type DnsRecord } from "../wire/dns/message.ts";
import { compileFilter } from "../wire/filter/compile.ts";
import { RpcError, type Rpc } from "../wire/rpc/method.ts";
import { Node, type CheckServiceNode, type ServiceSpecificRequest } from "../wire/structs/catalog.ts";
import { Recursors } from "./recursor.ts";
import type { DnsSettings } from "./settings.ts";
import { resolverFixture, Catalog, instance, slow } from "./testing/catalog.ts";

const of = (given: Partial<NodeService>, node: object = {}): CheckServiceNode => ({
  ...instance(1, { node }),
  Service: NodeService.make(given),
});

const instances = [
  of({ Service: "web", Tags: ["blue.V1"] }, { Node: "db.Example.com" }),
  of({ Service: "consul" }),
  of({ Service: "outside", Address: "alias.test" }),
  of(
    { Service: "inside", Address: "dual.node.consul" },
    { Node: "dual", TaggedAddresses: { lan_ipv6: "2001:db8::2" } },
  ),
  of({ Service: "edge", Port: 1, TaggedAddresses: { wan: { Address: "192.0.2.1", Port: 2 } } }),
];
const listeners = [
  ["Shop", 80],
  ["shop", 443],
  ["other", 81],
] as const;

function replyTo(method: string, request: ServiceSpecificRequest & { Node: string; Name: string }): unknown {
  if (!["", "dc1", "dc2", undefined].includes(request.Datacenter)) {
    throw new RpcError(codes.noPathToDatacenter.text);
  }
  const nodes = instances.flatMap((one) => one.Node ?? []);
  const tags = request.ServiceTags ?? [];
  if (method === "Catalog.ListDatacenters") return ["dc1", "dc2"];
  if (method === "Catalog.ListNodes") return { Nodes: nodes.filter(compileFilter(request.Filter, Node)) };
  if (method === "Catalog.NodeServices") {
    return { NodeServices: { Node: nodes.find((one) => one.Node === request.Node) } };
  }
  if (method === "Catalog.GatewayServices") {
    return { Services: listeners.map(([Name, Port]) => ({ Service: { Name }, Port })) };
  }
  if (method.includes("PeeringRead")) return { Peering: request.Name === "east" ? {} : null };
  if (method === "PreparedQuery.Execute") throw new RpcError(codes.queryNotFound.text);
  const name = request.Ingress || method === "Internal.ServiceGateways" ? "edge" : request.ServiceName;
  return { Nodes: instances.filter(({ Service }) => Service?.Service === name && tags.length === 0) };
}

const rpc: Rpc = { call: async ({ name }, request) => replyTo(name, request as never) as never };

/** Recursors for which `alias.test.` is a CNAME of a host with only an IPv6 address. */
class SixOnly extends Recursors {
  override async forward(query: Uint8Array): Promise<Uint8Array> {
    const asked = decodeMessage(query);
    const address = Uint8Array.of(0x20, 1, 0xd, 0xb8, ...new Uint8Array(11), 1);
    const alias: DnsRecord = { name: "alias.test.", ttl: 1, data: { kind: "CNAME", target: "six.test." } };
    const six: DnsRecord = { name: "six.test.", ttl: 1, data: { kind: "AAAA", address } };
    const answers = asked.questions[0]?.type === dnsType.AAAA ? [alias, six] : [alias];
    return encodeMessage({ ...asked, response: true, answers }, { compress: true });
  }
}

async function ask(
  name: string,
  type: keyof typeof dnsType,
  settings: Partial<DnsSettings> = {},
): Promise<DnsMessage> {
  const net = new MemoryNet().host("192.0.2.1");
  const recursors = new SixOnly({ net, clock: new ManualClock(), log: silentLog, random: () => 0 });
  const local = resolverFixture(
    new Catalog([]),
    { recursors: ["192.0.2.53"], ...settings },
    { rpc: () => rpc, recursors },
  );
  return decodeMessage(await slow(local, { name, type: dnsType[type], network: "tcp" }));
}

const owners = (records: readonly DnsRecord[]): readonly string[] =>
  records.map(({ name, data }) => `${data.kind} ${name}`);
const [nodata, nxdomain] = [rcode.noError, rcode.nameError];

test.each([
  ["web.service.", "AAAA", nodata, "service."],
  ["WEB.Service.", "NS", nodata, "service."],
  ["web.service.dc2.", "SOA", nodata, "service.dc2."],
  ["gone.service.dc1.dc.", "A", nxdomain, "service.dc1.dc."],
  ["gone.node.", "SOA", nxdomain, "node."],
  ["gone.query.", "A", nxdomain, "query."],
  ["_gone._tcp.dc2.", "SRV", nxdomain, "dc2."],
  ["gone.dc1.", "A", nxdomain, "dc1."],
  ["gone.", "A", nxdomain, ""],
  ["service.gone.", "A", nxdomain, "service.gone."],
  ["service.east.", "A", nxdomain, "service.east."],
  ["gone.dc.", "A", nxdomain, ""],
  ["ample.com.node.", "A", nxdomain, "node."],
  ["v2.web.service.", "A", nxdomain, "service."],
  ["_gone._tcp.", "A", nxdomain, ""],
  ["_web._tcp.", "A", nodata, ""],
  ["service.", "NS", nodata, "service."],
] as const)("%s %s has code %d and the SOA of zone '%s'", async (...[name, type, code, zone]) => {
  for (const domain of ["consul.", "alt.example.", "ALT.example."]) {
    const { rcode: answered, answers, authority } = await ask(name + domain, type);
    expect([answered, answers, owners(authority)]).toEqual([
      code,
      [],
      [`SOA ${zone}${domain.toLowerCase()}`],
    ]);
    expect(authority[0]?.data).toMatchObject({ primary: `ns.${domain.toLowerCase()}` });
  }
});

test.each([
  "_web._tcp.service.dc2.",
  "_web._tcp.dc1.",
  "_q._tcp.query.",
  "web.connect.dc2.dc.",
  "web.ingress.",
  "web.api-gateway.dc2.",
  "web.service.east.peer.",
  "web.virtual.east.",
  "0a000001.addr.dc1.",
  "blue.v1.web.service.",
  "db.example.com.node.",
])("no ancestor of %s is NXDOMAIN", async (name) => {
  const labels = name.split(".");
  for (let at = 1; at < labels.length; at += 1) {
    for (const type of ["A", "NS"] as const) {
      const ancestor = `${labels.slice(at).join(".")}consul.`;
      expect([ancestor, (await ask(ancestor, type)).rcode]).toEqual([ancestor, rcode.noError]);
    }
  }
});

test("the names between the domain and an alt_domain within it exist", async () => {
  expect((await ask("b.consul.", "A", { altDomain: "a.b.consul." })).rcode).toBe(rcode.noError);
});

test("SOA and NS answers are owned by the name that was asked", async () => {
  for (const name of ["consul.", "alt.example.", "service.consul.", "dc2.alt.example."]) {
    expect(owners((await ask(name, "SOA")).answers)).toEqual([`SOA ${name}`]);
  }
  expect(owners((await ask("alt.example.", "NS")).answers)).toEqual(["NS alt.example."]);
});

test("the target of a CNAME is resolved in the family that was asked, and in both for SRV", async () => {
  const name = "outside.service.consul.";
  const chain = [`CNAME ${name}`, "CNAME alias.test."];
  expect(owners((await ask(name, "AAAA")).answers)).toEqual([...chain, "AAAA six.test."]);
  expect(owners((await ask(name, "A")).answers)).toEqual(chain);
  expect(owners((await ask(name, "SRV")).additional)).toEqual(["CNAME alias.test.", "AAAA six.test."]);
  const inside = async (type: "A" | "AAAA"): Promise<unknown> =>
    (await ask("inside.service.consul.", type)).answers.map(({ data }) =>
      data.kind === "AAAA" ? renderIp(data.address) : data.kind,
    );
  expect([await inside("A"), await inside("AAAA")]).toEqual([
    ["CNAME", "A"],
    ["CNAME", "2001:db8::2"],
  ]);
});

test.each([
  ["shop.ingress.consul.", [443, 80]],
  ["shop.ingress.dc2.consul.", [443, 80]],
  ["shop.api-gateway.consul.", [443, 80]],
  ["shop.api-gateway.dc2.consul.", [443, 80]],
  ["unserved.ingress.consul.", []],
  ["edge.service.consul.", [1]],
])("SRV of %s has the ports %j", async (name, expected) => {
  const { answers } = await ask(name, "SRV", { translateWanAddrs: true });
  const ports = answers.map(({ data }) => (data.kind === "SRV" ? data.port : 0));
  expect(ports.toSorted((a, b) => b - a)).toEqual(expected);
});
