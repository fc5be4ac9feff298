/** Peer cluster of a haulier that exchanges services with the sample shop. */
import { join } from "node:path";
import { startTarget, type Target } from "../harness/measured-agent.ts";

const services = [
  { name: "freight-rates", count: 3 },
  { name: "parcel-labels", count: 2 },
  { name: "tracking", count: 4 },
];

async function send(method: "PUT" | "POST", url: string, value: unknown): Promise<unknown> {
  const reply = await fetch(url, { method, body: JSON.stringify(value) });
  if (!reply.ok) throw new Error(`${url} answered ${reply.status}: ${await reply.text()}`);
  return reply.json();
}

function exportsTo(Peer: string, names: readonly string[]): unknown {
  const Services = names.map((Name) => ({ Name, Consumers: [{ Peer }] }));
  return { Kind: "exported-services", Name: "default", Services };
}

/** Starts the cluster and peers it with the shop as `haulier`. The caller must stop it. */
export async function linkPartner(shopUrl: string): Promise<Target> {
  const partner = await startTarget("proconsul", join(import.meta.dirname, "../../bin/proconsul"), {
    extra: ["-datacenter=depot"],
  });
  for (const [host, { name, count }] of services.entries()) {
    for (let at = 0; at < count; at += 1) {
      const Node = `dock-${host + 1}-${at + 1}`;
      await send("PUT", `${partner.url}/v1/catalog/register`, {
        Node,
        Address: `10.8.${host}.${at + 1}`,
        Service: { ID: `${name}-${at}`, Service: name, Port: 7000 + host, Tags: ["grpc"] },
        Checks: [
          { Node, CheckID: `${name}-up`, Name: "answers", Status: "passing", ServiceID: `${name}-${at}` },
        ],
      });
    }
  }
  await send("PUT", `${shopUrl}/v1/config`, exportsTo("haulier", ["stock", "returns"]));
  await send(
    "PUT",
    `${partner.url}/v1/config`,
    exportsTo(
      "shop",
      services.map(({ name }) => name),
    ),
  );
  const token = (await send("POST", `${partner.url}/v1/peering/token`, { PeerName: "shop" })) as object;
  await send("POST", `${shopUrl}/v1/peering/establish`, { PeerName: "haulier", ...token });
  return partner;
}
