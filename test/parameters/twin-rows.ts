/** Two rows of every kind. One has `alpha` in each of its names, and the other `omega`. A peer's rows have `remote`. */
import { registerCommand } from "../../src/fsm/catalog/catalog-commands.ts";
import { propose } from "../../src/fsm/propose.ts";
import { fromJsonValue } from "../../src/wire/schema/struct.ts";
import { HealthCheck, RegisterRequest } from "../../src/wire/structs/catalog.ts";
import type { World } from "../wake-ups/world.ts";
import { jwtMethod } from "../wake-ups/writes.ts";
import { NodeService } from "../../src/wire/definitions/service.ts";

/** IDs that the server assigned: those of the `alpha` rows, and of a query for `web`. */
export type Ids = Readonly<Record<"policy" | "role" | "session" | "query", string>>;

/** Sends a write, and returns the ID in its response. */
type Write = (line: string, body?: unknown) => Promise<string>;

const Address = "192.0.2.1";
const web = { Service: "web", Port: 80, Connect: { Native: true } };

export async function writeTwinRows(world: World): Promise<Ids> {
  const write: Write = async (line, body) => {
    const [method = "", path] = line.split(" ");
    const { status, text } = await world.send({ method, path: `/v1/${path}`, body: JSON.stringify(body) });
    if (status !== 200) throw new Error(`${line}: ${status} ${text}`);
    return /"ID":"([^"]*)"/u.exec(text)?.[1] ?? "";
  };
  const Service = { Service: "consul", Meta: { grpc_tls_port: "1" } };
  await write("PUT catalog/register", { Node: "n1", Address, Service });
  await write("PUT queue/settings/dead/?max-attempts=1");
  const ids = [];
  for (const name of ["alpha", "omega"]) {
    await writeCatalog(write, name);
    ids.push({ ...(await writeAccess(write, name)), session: await writeKeys(write, name) });
    await importRows(world, name);
  }
  const Listeners = [{ Port: 80, Services: [{ Name: "web" }] }];
  await write("PUT config", { Kind: "ingress-gateway", Name: "gw", Listeners });
  const Services = ["alpha", "omega"].map((Name) => ({ Name, Consumers: [{ Peer: Name }] }));
  await write("PUT config", { Kind: "exported-services", Name: "default", Services });
  const query = await write("POST query", { Name: "mixed", Service: { Service: "mixed" } });
  await world.settle();
  return { policy: "", role: "", session: "", ...ids[0], query };
}

async function writeCatalog(write: Write, name: string): Promise<void> {
  const isAlpha = name === "alpha";
  const node = { Node: name, Address, NodeMeta: { side: name } };
  const gateway = { Service: "gw", Port: 80, Kind: "ingress-gateway" };
  const mixed = { Service: "mixed", Port: 80, Connect: { Native: isAlpha } };
  for (const Status of ["critical", isAlpha ? "passing" : "warning"]) {
    for (const Service of [web, gateway, mixed, { Service: name }]) {
      const Check = { CheckID: `${name}-${Service.Service}`, ServiceID: Service.Service, Status };
      await write("PUT catalog/register", { ...node, Service: { ...Service, Tags: [name] }, Check });
    }
    const Check = { CheckID: name, ServiceID: name, Status };
    await write("PUT catalog/register", { Node: "both", Address, Service: { Service: name }, Check });
  }
  const Coord = { Vec: [1, 1, 0, 0, 0, 0, 0, 0], Error: 1, Height: 1 };
  await write("PUT coordinate/update", { Node: name, Segment: name, Coord });
  await write("PUT coordinate/update", { Node: "both", Segment: name, Coord });
  await write(`PUT override/weight?service=${name}&weight=2`);
  await write(`PUT health/floor/${name}`, { MinHealthyPercent: 50 });
  await write("PUT lease/register", { Node: "leased", Address, TTL: "1h", Service: { Name: name } });
  await write("PUT agent/service/register", { Name: name, Check: { TTL: "1h" } });
  await write("PUT config", { Kind: "service-defaults", Name: name });
  await write(`PUT connect/intentions/exact?source=${name}&destination=${name}`, { Action: "allow" });
  await write(`PUT event/fire/${name}`);
  await write("POST peering/token", { PeerName: name, ServerExternalAddresses: [`${Address}:1`] });
}

async function writeAccess(write: Write, Name: string): Promise<Pick<Ids, "policy" | "role">> {
  const policy = await write("PUT acl/policy", { Name });
  const Policies = [{ ID: policy }];
  const role = await write("PUT acl/role", { Name, Policies });
  await write("PUT acl/token", {
    Policies,
    Roles: [{ ID: role }],
    ServiceIdentities: [{ ServiceName: Name }],
  });
  await write("PUT acl/auth-method", { ...jwtMethod, Name });
  await write("PUT acl/binding-rule", { AuthMethod: Name, BindType: "service", BindName: Name });
  return { policy, role };
}

async function writeKeys(write: Write, name: string): Promise<string> {
  const isAlpha = name === "alpha";
  const session = await write("PUT session/create", { Name: name, Node: name, NodeChecks: [] });
  await write(`PUT kv/k/${name}${isAlpha ? `?acquire=${session}` : ""}`, 1);
  await write(`PUT kv/lock/${name}?acquire=${session}`, 1);
  await write(`PUT kv/line?acquire=${session}&queue=0s&shared`, 1);
  await write(`PUT queue/settings/q/${name}/?max-attempts=1`);
  const item = `dead/${(isAlpha ? "1" : "2").padStart(20, "0")}`;
  await write(`PUT kv/${item}`, 1);
  await write(`PUT queue/claim/dead/?session=${session}`);
  await write(`PUT queue/release/${item}?session=${session}`);
  return session;
}

async function importRows({ context }: World, PeerName: string): Promise<void> {
  const Service = { ...fromJsonValue(NodeService, { ...web, ID: "remote", Tags: ["remote"] }), PeerName };
  const Check = HealthCheck.make({ Node: "both", CheckID: "remote", ServiceID: "remote", PeerName });
  const request = { Node: "both", NodeMeta: { side: "remote" }, Service, Check, PeerName };
  await propose(context.consensus, registerCommand, RegisterRequest.make(request));
}
