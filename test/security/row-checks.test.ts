/** Handlers execute the `checks` of their methods themselves. Withholding each permission must change the outcome. */
import { beforeAll, expect, test } from "bun:test";
import { mayOnly, testAccess } from "../../src/acl/testing/kit.ts";
import { stateMachine } from "../../src/fsm/state-machine.ts";
import { secondNs } from "../../src/lib/duration.ts";
import { messageOf } from "../../src/lib/errors.ts";
import { soloGossip } from "../../src/main/server/server.ts";
import { loginEndpoints } from "../../src/server/acl/login.ts";
import { aclRecordEndpoints } from "../../src/server/acl/record.ts";
import type { AnyEndpoint } from "../../src/server/context.ts";
import { gossipEndpoints } from "../../src/server/endpoints/gossip.ts";
import { leaseEndpoints } from "../../src/server/leases/endpoints.ts";
import { LeaseStore } from "../../src/server/leases/lease-store.ts";
import { serverEndpoints } from "../../src/server/server-endpoints.ts";
import { InstantConsensus } from "../../src/server/testing/kit.ts";
import { serviceDump } from "../../src/state/catalog/dumps.ts";
import { StateStore } from "../../src/state/store/store.ts";
import type { Check } from "../../src/wire/acl/access.ts";
import { federationStateApply } from "../../src/wire/rpc/federation-state-methods.ts";
import { entryFromJson } from "../../src/wire/structs/config/from-json.ts";
import { AclRecorder } from "../../src/acl/recorder.ts";
import { healthSetFloor } from "../../src/wire/rpc/health-methods.ts";
import { FederationState } from "../../src/wire/structs/federation-state.ts";
import { Intention } from "../../src/wire/structs/intention.ts";
import { PreparedQuery } from "../../src/wire/structs/prepared-query.ts";
import { DirEntry } from "../../src/wire/kv/structs.ts";
import { KVBatchOp } from "../../src/wire/txn/structs.ts";
import { Session } from "../../src/wire/sessions/structs.ts";
import { World } from "../wake-ups/world.ts";
import { mirrorCommand } from "../../src/fsm/mirrors/command.ts";
import { must } from "../../src/lib/assert.ts";
import { utf8ByteString } from "../../src/lib/bytes/byte-string.ts";
import { mirrors } from "../../src/state/mirrors/mirrors.ts";
import { MirrorCommand, MirrorDefinition, MirrorDeletion } from "../../src/wire/mirrors/structs.ts";
import { proposeRaw } from "../../src/fsm/testing/propose-raw.ts";
import { untimedSlicer } from "../../src/lib/scheduling/scheduler.ts";

const world = new World();
const { clock } = world.context;
const endpoints = [
  ...serverEndpoints(),
  ...loginEndpoints({} as never),
  ...gossipEndpoints(soloGossip("n1")),
  ...leaseEndpoints(new LeaseStore(world.context)),
  ...aclRecordEndpoints({ recorder: new AclRecorder(clock) } as never),
];

const Coord = { Vec: Array.from({ length: 8 }, () => 0), Error: 1, Adjustment: 0, Height: 1 };
const entries = [
  { Kind: "service-defaults", Name: "web" },
  { Kind: "service-intentions", Name: "web", Sources: [{ Name: "db", Action: "allow" }] },
  { Kind: "exported-services", Name: "default", Services: [{ Name: "web", Consumers: [{ Peer: "east" }] }] },
];

/** Returns the ID of the written object, if it has one. */
async function write(path: string, body: unknown, method = "PUT"): Promise<string> {
  const { status, text } = await world.send({ method, path: `/v1/${path}`, body: JSON.stringify(body) });
  expect(status, `${path}: ${text}`).toBe(200);
  return /"(?:Accessor)?ID":"([^"]+)"/u.exec(text)?.[1] ?? "";
}

async function fillCatalog(): Promise<void> {
  const Proxy = { DestinationServiceName: "db", Upstreams: [{ DestinationName: "web", LocalBindPort: 1 }] };
  for (const Service of [
    { Service: "web" },
    { Service: "db" },
    { Service: "consul", Meta: { grpc_tls_port: "1" } },
    { Service: "db-proxy", Kind: "connect-proxy", Port: 1, Proxy },
    { Service: "gate", Kind: "terminating-gateway", Port: 1 },
    { Service: "edge", Kind: "mesh-gateway", Port: 1 },
  ])
    for (const Status of ["critical", "passing"]) {
      const Check = { Name: Service.Service, ServiceID: Service.Service, Status };
      await write("catalog/register", { Node: "n1", Address: "127.0.0.1", Service, Check });
    }
  await write("peering/token", { PeerName: "east", ServerExternalAddresses: ["127.0.0.1:1"] }, "POST");
  for (const entry of [
    ...entries,
    { Kind: "terminating-gateway", Name: "gate", Services: [{ Name: "web" }] },
    { Kind: "service-defaults", Name: "outside", Destination: { Addresses: ["example.com"], Port: 1 } },
    { ...entries[1], Name: "outside" },
  ])
    await write("config", entry);
  await write("override/weight?service=web&weight=2", "");
  await write("coordinate/update", { Node: "n1", Coord });
  await write("lease/register", { Node: "n2", TTL: "1h", Service: { Name: "leased" } });
  const common = { Datacenter: "dc1", Token: world.sender.token };
  await world.server.call(healthSetFloor, { ...common, Service: "web", MinHealthyPercent: 50 });
  const MeshGateways = serviceDump(world.context.store, { kind: "mesh-gateway" });
  const State = FederationState.make({ Datacenter: "dc1", MeshGateways });
  await world.server.call(federationStateApply, { ...common, Op: "upsert", State });
}

const Mirror = MirrorDefinition.make({ Name: "web", From: ["127.0.0.1:0"], Prefix: utf8ByteString("copy/") });

/** Stores a mirror that a deletion has stopped. */
async function fillMirror(): Promise<void> {
  await write("mirror/web", { From: Mirror.From, Prefix: Mirror.Prefix });
  const { consensus, store } = world.context;
  const { Name, ModifyIndex, Progress } = must(mirrors.get(store, "web"), "the mirror is stored");
  const Deletion = MirrorDeletion.make({ Keys: [utf8ByteString("copy/a")] });
  await proposeRaw(
    consensus,
    mirrorCommand,
    MirrorCommand.make({ Op: "hold", Name, ModifyIndex, Progress, Deletion }),
  );
}

/** Request fields that select the stored rows. */
let fields: object;

beforeAll(async () => {
  await world.start();
  await fillCatalog();
  await fillMirror();
  const SessionID = await write("session/create", { Node: "n1", NodeChecks: [] });
  await write(`kv/a/held?acquire=${SessionID}`, "");
  const worker = await write("session/create", { Node: "n1", NodeChecks: [] });
  const failing = ["queue/settings/a/?max-attempts=1", "kv/a/?sequence", `queue/claim/a/?session=${worker}`];
  for (const path of [...failing, `session/destroy/${worker}`]) await write(path, "");
  for (const method of ["PUT", "DELETE"]) await write("kv/a/deleted", "", method);
  fields = {
    Node: "n1",
    Name: "web",
    Service: "web",
    ServiceName: "web",
    State: "any",
    Coord,
    Key: "a/",
    Prefix: "a/",
    Limit: 100,
    Until: clock.wallMs() + 1,
    SessionID,
    QueryIDOrName: "web",
    QueryID: await write("query", { Name: "web", Service: { Service: "web" } }, "POST"),
    AccessorIDs: [await write("acl/token", {})],
    PolicyIDs: [await write("acl/policy", { Name: "web" })],
    RoleIDs: [await write("acl/role", { Name: "web" })],
  };
});

const pair = Intention.make({
  SourceName: "db",
  DestinationName: "web",
  SourceType: "consul",
  Action: "deny",
});
const Query = PreparedQuery.make({ Name: "new", Service: { ...PreparedQuery.zero.Service, Service: "web" } });
const matching = (Name: string): object => ({
  Match: { Type: "destination", Entries: [{ Namespace: "", Name }] },
});
const entryWrites = entries.map((entry) => ({ Entry: entryFromJson(entry) }));
const PeeringToken = btoa(JSON.stringify({ ServerAddresses: ["127.0.0.1:1"], PeerID: "west" }));

/** Further fields, for the methods that reach no row without them. One request must depend on each check. */
const requests: Readonly<Record<string, readonly object[]>> = {
  "Activity.Counts": [{ Since: clock.wallMs() - 1_000, Step: secondNs }],
  "Catalog.GatewayServices": [{ ServiceName: "gate" }],
  "ConfigEntry.Apply": entryWrites,
  "ConfigEntry.Delete": entryWrites,
  "ConfigEntry.Get": entries,
  "ConfigEntry.List": entries,
  "ConfigEntry.ListAll": [{ Kinds: entries.map(({ Kind }) => Kind) }],
  "Coordination.Locks": [{ IsPrefix: true }],
  "Intention.Apply": [{ Op: "upsert", Intention: pair }],
  "Intention.Check": [{ Check: pair }],
  "Intention.Get": [{ Exact: pair }],
  "Intention.Match": [matching("web")],
  "Internal.ExportedServicesForPeer": [{ PeerName: "east" }],
  "Internal.GatewayIntentions": [matching("gate")],
  "Internal.GatewayServiceDump": [{ ServiceName: "gate" }],
  "Internal.IntentionUpstreams": [{ ServiceName: "db" }],
  "Internal.IntentionUpstreamsDestination": [{ ServiceName: "db" }],
  "Internal.ServiceGateways": [{ ServiceKind: "terminating-gateway" }],
  "KVS.Apply": ["set", "delete-tree"].map((Op) => ({ Op, DirEnt: { ...DirEntry.zero, Key: "b" } })),
  "KVS.ApplyBatch": [
    {
      Ops: [
        ["set", "b"],
        ["check-index", "a/held"],
      ].map(([Verb, Key]) => ({ ...KVBatchOp.zero, Verb, Key })),
    },
  ],
  "KVS.Purge": [{}, { IsPrefix: true }],
  "Mirror.Write": [{ Mirror }],
  "Override.Apply": [{ Op: "unweight" }],
  "Peering.Establish": [{ PeerName: "west", PeeringToken }],
  "PreparedQuery.Apply": [{ Op: "create", Query }],
  "PreparedQuery.ExecuteRemote": [{ Query }],
  "Session.Apply": [{ Op: "create", Session: Session.make({ Node: "n1" }) }],
};

/** Calls an endpoint on a copy of the state. Returns its reply, or its error. */
async function outcomeOf(called: AnyEndpoint, more: object, withheld?: Check<never>): Promise<unknown> {
  const { access, request: codec } = called.method;
  const zero = codec.zero as object;
  const known = Object.entries({ ...fields, ...more }).filter(([name]) => name in zero);
  const request = { ...zero, ...Object.fromEntries(known) } as never;
  // The checks of `requires` come first and pass, so that only the handler can deny.
  let requiredCount = (access.requires ?? []).filter(({ when }) => when?.(request) !== false).length;
  const decide = (isPrefix: boolean) => (permission: string) => {
    if ((requiredCount -= 1) >= 0) return true;
    // Some write permissions waive the checks of a read.
    if (permission.endsWith(":write") && !access.checks?.some((one) => one.permission === permission))
      return false;
    return permission !== withheld?.permission || isPrefix !== (withheld.extent === "prefix");
  };
  const authorizer = {
    ...mayOnly(decide(false)),
    mayAll: decide(true),
    maySome: (permission: string) =>
      permission.endsWith(":read") || (permission === "key:write" && (requiredCount -= 1) >= 0),
  };
  const store = StateStore.copyOf(world.context.store);
  const consensus = new InstantConsensus(stateMachine(store));
  const uuid = (): string => "cccccccc-0000-4000-8000-000000000001";
  const server = { ...world.context, store, consensus, uuid, access: testAccess(() => authorizer) };
  return called
    .handle(server, request, { authorizer, scope: store, signal: undefined, job: untimedSlicer() })
    .catch((error: unknown) => ({ error: messageOf(error) }));
}

const cases = endpoints.flatMap((called) =>
  (called.method.access.checks ?? []).map(
    (check) => [called.method.name, check.permission, { called, check }] as const,
  ),
);

test.each(cases)("%s executes its check of %s", async (name, _permission, { called, check }) => {
  const outcomes = (withheld?: Check<never>): Promise<unknown[]> =>
    Promise.all((requests[name] ?? [{}]).map((more) => outcomeOf(called, more, withheld)));
  const allowed = await outcomes();
  expect(await outcomes()).toEqual(allowed);
  expect(await outcomes(check)).not.toEqual(allowed);
});
