/** Writes one set of rows for each table. All rows of a set have its name, and refer only to each other. */
import { registerCommand } from "../../src/fsm/catalog/catalog-commands.ts";
import { proposeFederationState } from "../../src/fsm/federation/federation-commands.ts";
import { invitationCommand } from "../../src/fsm/joining/command.ts";
import { trustBundleWrite } from "../../src/fsm/peering/peering-commands.ts";
import { propose } from "../../src/fsm/propose.ts";
import { NodeService } from "../../src/wire/definitions/service.ts";
import { InvitationCommand, StoredInvitation } from "../../src/wire/joining/invitations.ts";
import { PeeringTrustBundle, TrustBundleWriteRequest } from "../../src/wire/peering/structs.ts";
import { CheckServiceNode, Node, RegisterRequest } from "../../src/wire/structs/catalog.ts";
import { FederationState } from "../../src/wire/structs/federation-state.ts";
import type { World } from "../wake-ups/world.ts";
import { jwtMethod } from "../wake-ups/writes.ts";

/** The name of the set that the requests read. */
export const mine = "mine";
/** Names on both sides of `mine`, so that a scan that stops at its row grows too. */
export const unrelated = Array.from({ length: 10 }, (_, at) => `${at % 2 === 0 ? "z" : "a"}${at}x`);

/** IDs that the server assigned, by their placeholders in the requests. */
export type Ids = Record<string, string>;

/** Sends a write, and returns the first ID in its response. */
type Write = (line: string, body?: unknown) => Promise<string>;

export function writerOf(world: World, namespace = ""): Write {
  return async (line, body) => {
    const [method = "", path = ""] = line.split(" ");
    const { status, text } = await world.send({
      method,
      path: path.startsWith("/") ? path : `/v1/${path}`,
      body: JSON.stringify(body),
      sender: { ...world.sender, namespace },
    });
    if (status !== 200) throw new Error(`${line} in "${namespace}": ${status} ${text}`);
    return /ID":"([^"]*)"/u.exec(text)?.[1] ?? "";
  };
}

/** Writes the rows that belong to no namespace. */
export async function writeClusterRows(world: World, name: string): Promise<Ids> {
  const write = writerOf(world);
  const { consensus } = world.context;
  const Address = name === mine ? "192.0.2.1" : "192.0.2.2";
  const Check = { CheckID: "host", Status: "passing" };
  await write("PUT catalog/register", { Node: name, Address, NodeMeta: { set: name }, Check });
  await write("PUT catalog/register", { Node: `host.${name}.example`, Address: "192.0.2.10" });
  await write("PUT coordinate/update", {
    Node: name,
    Coord: { Vec: [1, 1, 0, 0, 0, 0, 0, 0], Error: 1, Height: 1 },
  });
  await write("POST peering/token", { PeerName: name, ServerExternalAddresses: [`${Address}:1`] });
  const bundle = PeeringTrustBundle.make({ PeerName: name, TrustDomain: `${name}.consul` });
  await propose(consensus, trustBundleWrite, TrustBundleWriteRequest.make({ PeeringTrustBundle: bundle }));
  for (const PeerName of [name, mine]) {
    const Service = NodeService.make({ ID: name, Service: name, PeerName });
    await propose(
      consensus,
      registerCommand,
      RegisterRequest.make({ Node: name, Address, Service, PeerName }),
    );
  }
  const MeshGateways = [
    CheckServiceNode.make({ Node: Node.make({ Node: name }), Service: NodeService.zero }),
  ];
  await proposeFederationState(consensus, {
    Op: "upsert",
    State: FederationState.make({ Datacenter: name, MeshGateways }),
  });
  const Invitation = StoredInvitation.make({ ID: name, Uses: 1, ExpiresAt: 4e12 });
  await propose(consensus, invitationCommand, InvitationCommand.make({ Op: "create", Invitation }));
  await write(`PUT /api/multicluster/v2/exportedservices/${name}`, {
    data: { services: [name], consumers: [{ peer: name }] },
  });
  const Service = { Service: name };
  await write("POST query", { Name: `${name}-like`, Template: { Type: "name_prefix_match" }, Service });
  return { QUERY: await write("POST query", { Name: name, Service }) };
}

/** Writes the rows of a namespace. `node` must exist. */
export async function writeRows(write: Write, name: string, node: string): Promise<Ids> {
  await writeCatalog(write, name, node);
  const SESSION = await writeKeys(write, name, node);
  return { SESSION, INTENTION: await writeMesh(write, name), ...(await writeAccess(write, name)) };
}

async function writeCatalog(write: Write, name: string, node: string): Promise<void> {
  const on = { Node: node, SkipNodeUpdate: true };
  const Upstreams = [{ DestinationName: `${name}-db`, LocalBindPort: 1 }];
  for (const service of [
    { Service: name, Tags: [name], Address: name === mine ? "192.0.2.3" : "192.0.2.4" },
    { Service: `${name}-db` },
    { Service: `${name}-proxy`, Kind: "connect-proxy", Proxy: { DestinationServiceName: name, Upstreams } },
    ...["ingress", "terminating", "api"].map((kind) => ({
      Service: `${name}-${kind}`,
      Kind: `${kind}-gateway`,
    })),
  ])
    await write("PUT catalog/register", { ...on, Service: { ...service, Port: 80 } });
  for (const Status of ["passing", name === mine ? "warning" : "critical"])
    await write("PUT catalog/register", { ...on, Check: { CheckID: name, ServiceID: name, Status } });
  await write(`PUT override/weight?service=${name}&weight=2`);
  await write(`PUT health/floor/${name}`, { MinHealthyPercent: 50 });
  await write("PUT lease/register", {
    Node: "leased",
    Address: "192.0.2.5",
    TTL: "1h",
    Service: { Name: `${name}-leased` },
  });
}

async function writeKeys(write: Write, name: string, node: string): Promise<string> {
  const session = await write("PUT session/create", { Name: name, Node: node, NodeChecks: [] });
  for (const key of ["key", "gone"])
    await write(`PUT kv/${name}/${key}?idempotency-key=${name}-${key}`, name);
  await write(`DELETE kv/${name}/gone`);
  await write(`PUT kv/${name}/key?acquire=${session}`, `${name} again`);
  await write(`PUT kv/${name}/shared?acquire=${session}&queue=0s&shared`, name);
  await write(`PUT queue/settings/${name}/jobs/?max-attempts=1`);
  const item = `${name}/jobs/${"1".padStart(20, "0")}`;
  await write(`PUT kv/${item}`, name);
  await write(`PUT queue/claim/${name}/jobs/?session=${session}`);
  await write(`PUT queue/release/${item}?session=${session}`);
  await write(`PUT kv/${name}/jobs/?sequence`, name);
  await write(`PUT mirror/${name}`, { From: ["127.0.0.1:1"], Prefix: `${name}-copy/` });
  return session;
}

async function writeMesh(write: Write, Name: string): Promise<string> {
  const [Services, db, api] = [[{ Name }], `${Name}-db`, { Kind: "api-gateway", Name: `${Name}-api` }];
  for (const entry of [
    { Kind: "service-defaults", Name, Protocol: "tcp" },
    {
      Kind: "service-defaults",
      Name: `${Name}-outside`,
      Destination: { Addresses: ["192.0.2.6"], Port: 80 },
    },
    { Kind: "service-resolver", Name, ConnectTimeout: "1s" },
    { Kind: "ingress-gateway", Name: `${Name}-ingress`, Listeners: [{ Port: 80, Services }] },
    { Kind: "terminating-gateway", Name: `${Name}-terminating`, Services: [{ Name: db }] },
    { ...api, Listeners: [{ Name, Port: 80, Protocol: "tcp" }] },
    { Kind: "tcp-route", Name, Parents: [api], Services },
    { Kind: "service-intentions", Name, Sources: [{ Name: db, Action: "allow" }] },
  ])
    await write("PUT config", entry);
  return write("POST connect/intentions", { SourceName: Name, DestinationName: db, Action: "allow" });
}

async function writeAccess(write: Write, Name: string): Promise<Ids> {
  const POLICY = await write("PUT acl/policy", { Name, Rules: `key "${Name}" { policy = "read" }` });
  const Policies = [{ ID: POLICY }];
  const ROLE = await write("PUT acl/role", { Name, Policies });
  const TOKEN = await write("PUT acl/token", {
    Policies,
    Roles: [{ ID: ROLE }],
    ServiceIdentities: [{ ServiceName: Name }],
  });
  await write("PUT acl/auth-method", { ...jwtMethod, Name });
  const RULE = await write("PUT acl/binding-rule", { AuthMethod: Name, BindType: "service", BindName: Name });
  return { POLICY, ROLE, TOKEN, RULE };
}
