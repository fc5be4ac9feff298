/** Valid writes to the rows that the probes read, and the writes that only servers make. */
import { generateKeyPairSync } from "node:crypto";
import { registerCommand, deregisterCommand } from "../../src/fsm/catalog/catalog-commands.ts";
import { readFederationStates } from "../../src/state/mesh/federation-states.ts";
import { tombstoneCommand } from "../../src/fsm/kv/commands.ts";
import { trustBundleWrite } from "../../src/fsm/peering/peering-commands.ts";
import { propose } from "../../src/fsm/propose.ts";
import { serviceDump } from "../../src/state/catalog/dumps.ts";
import { NodeService } from "../../src/wire/definitions/service.ts";
import { PeeringTrustBundle, TrustBundleWriteRequest } from "../../src/wire/peering/structs.ts";
import type { JsonObject } from "../../src/wire/schema/codec.ts";
import { fromJsonValue } from "../../src/wire/schema/struct.ts";
import { DeregisterRequest, HealthCheck, RegisterRequest } from "../../src/wire/structs/catalog.ts";
import { FederationState } from "../../src/wire/structs/federation-state.ts";
import { TombstoneRequest } from "../../src/wire/kv/structs.ts";
import type { Values } from "../../tools/compare/state/values.ts";
import type { Ids } from "./probes.ts";
import type { World } from "./world.ts";
import { proposeFederationState } from "../../src/fsm/federation/federation-commands.ts";

/** Performs a write and describes it. */
export type Step = () => Promise<string>;

const publicKey = generateKeyPairSync("ec", { namedCurve: "P-256" }).publicKey.export({
  type: "spki",
  format: "pem",
});
export const jwtMethod = { Name: "a", Type: "jwt", Config: { JWTValidationPubKeys: [publicKey.toString()] } };
const rules =
  'key_prefix "k/a" { policy = "read" } node "n1" { policy = "read" } service "a" { policy = "read" }';
const queueItem = `k/q/${"0".repeat(20)}`;
const nodeIds: Readonly<Record<string, string>> = {
  n1: "aaaaaaaa-0000-4000-8000-000000000000",
  n2: "bbbbbbbb-0000-4000-8000-000000000000",
  n3: "",
};

async function send(world: World, line: string, body?: unknown): Promise<string> {
  const [method = "", path = ""] = line.split(" ");
  const text = typeof body === "string" ? body : JSON.stringify(body);
  const { status } = await world.send({ method, path: `/v1/${path}`, body: text });
  return `${line} ${text ?? ""}: ${status}`;
}

/** Creates the rows whose IDs the probes name. */
export async function prepare(world: World): Promise<Ids> {
  const create = async (line: string, body: unknown): Promise<Record<string, string>> => {
    const [method = "", path = ""] = line.split(" ");
    const { status, text } = await world.send({ method, path: `/v1/${path}`, body: JSON.stringify(body) });
    if (status !== 200) throw new Error(`${line}: ${status} ${text}`);
    return JSON.parse(text) as Record<string, string>;
  };
  const idOf = async (line: string, body: unknown): Promise<string> => (await create(line, body))["ID"] ?? "";
  const { namespace } = world.sender;
  if (namespace !== "") await create("PUT namespace", { Name: namespace });
  const Check = { CheckID: "host", Status: "unknown" };
  await create("PUT catalog/register", { Node: "n1", Address: "192.0.2.1", Check });
  const Service = { Service: "consul", Meta: { grpc_tls_port: "1" } };
  await create("PUT catalog/register?ns=default", { Node: "server-1", Address: "192.0.2.9", Service });
  await create("PUT acl/auth-method", jwtMethod);
  await create("POST peering/token", { PeerName: "east", ServerExternalAddresses: ["192.0.2.1:1"] });
  const fixed = await idOf("PUT acl/policy", { Name: "limited", Rules: rules });
  const policy = await idOf("PUT acl/policy", { Name: "a" });
  const role = await idOf("PUT acl/role", { Name: "a", Policies: [{ ID: policy }] });
  const token = await create("PUT acl/token", {
    Policies: [{ ID: fixed }, { ID: policy }],
    Roles: [{ ID: role }],
  });
  return {
    policy,
    role,
    token: token["AccessorID"] ?? "",
    limited: token["SecretID"] ?? "",
    session: await idOf("PUT session/create", { Node: "n1", NodeChecks: [], LockDelay: "0s" }),
    rule: await idOf("PUT acl/binding-rule", { AuthMethod: "a", BindType: "service", BindName: "a" }),
    intention: await idOf("POST connect/intentions", {
      SourceName: "c",
      DestinationName: "d",
      Action: "allow",
    }),
  };
}

export class AimedWrites {
  readonly #world: World;
  readonly #values: Values;
  readonly #ids: Ids;

  constructor(world: World, values: Values, ids: Ids) {
    this.#world = world;
    this.#values = values;
    this.#ids = ids;
  }

  /** Returns the kinds of steps; frequent ones are repeated. */
  steps(): readonly Step[] {
    const often = [...this.#catalog(), ...this.#keys(), ...this.#mesh()];
    return [...often, ...often, ...this.#access(), ...this.#serversOwn()];
  }

  /** Returns writes that change the results which chance rarely reaches. Without them, coverage would need luck. */
  opening(): readonly Step[] {
    const on = (more: JsonObject): JsonObject => ({ Node: "n1", SkipNodeUpdate: true, ...more });
    const Services = [{ Name: "a" }];
    const writes: readonly (readonly [string, unknown?])[] = [
      ["PUT catalog/register", on({ Service: { Service: "a", Port: 80, Connect: { Native: true } } })],
      ["PUT catalog/register", on({ Service: { Service: "gw", Port: 80, Kind: "ingress-gateway" } })],
      ["PUT catalog/register", on({ Check: { CheckID: "c1", ServiceID: "a" } })],
      ["PUT config", { Kind: "ingress-gateway", Name: "gw", Listeners: [{ Port: 80, Services }] }],
      ["PUT config", { Kind: "service-defaults", Name: "a", Protocol: "tcp" }],
      [
        "PUT config",
        {
          Kind: "exported-services",
          Name: "default",
          Services: [{ Name: "a", Consumers: [{ Peer: "east" }] }],
        },
      ],
      ["PUT connect/intentions/exact?source=a&destination=b", { Action: "allow" }],
      ["PUT connect/intentions/exact?source=b&destination=a", { Action: "allow" }],
      ["PUT catalog/register", on({ Check: { CheckID: "host", Status: "passing" } })],
      [
        "PUT coordinate/update",
        { Node: "n1", Coord: { Vec: [1, 1, 0, 0, 0, 0, 0, 0], Error: 1, Height: 1 } },
      ],
      [
        "PUT connect/ca/configuration",
        { Provider: "consul", Config: { PrivateKeyType: "ec", PrivateKeyBits: 384 } },
      ],
      ...["drain?service=a&force", "node-drain/n1?force", "node-weight/n1?weight=3"].flatMap((path) => [
        [`PUT override/${path}`] as const,
        [`DELETE override/${path}`] as const,
      ]),
      ["PUT override/weight?service=a&weight=2"],
      ["PUT health/floor/a", { MinHealthyPercent: 50 }],
      ["PUT kv-history/limits", { Rules: [{ Prefix: "l", MaxVersions: 2 }] }],
      [`PUT kv/k/a?acquire=${this.#ids.session}`, "a"],
      ["PUT queue/settings/k/q/?max-attempts=1"],
      [`PUT kv/${queueItem}`, "a"],
      [`PUT queue/claim/k/q/?session=${this.#ids.session}`],
      [`PUT queue/release/${queueItem}?session=${this.#ids.session}`],
      [`PUT kv/${queueItem}`, "b"],
      [`PUT queue/retry/${queueItem}`],
      ["DELETE queue/settings/k/q/"],
    ];
    return [...writes.map((write) => this.#http(() => write)), ...this.#access(), ...this.#serversOwn()];
  }

  /** Returns the writes that would leave later ones without their rows. */
  closing(): readonly Step[] {
    const { session, rule, role, policy, intention, token } = this.#ids;
    const rows = [
      `acl/binding-rule/${rule}`,
      `acl/role/${role}`,
      `acl/policy/${policy}`,
      `acl/token/${token}`,
    ];
    const deleted = [...rows, "acl/auth-method/a", `connect/intentions/${intention}`, "peering/east"];
    return [`PUT session/destroy/${session}`, ...deleted.map((path) => `DELETE ${path}`)].map((line) =>
      this.#http(() => [line]),
    );
  }

  #http(make: () => readonly [line: string, body?: unknown]): Step {
    return () => send(this.#world, ...make());
  }

  #node(): string {
    return this.#values.pick(["n1", "n1", "n2", "n3"]);
  }

  #name(): string {
    return this.#values.pick(["a", "a", "b"]);
  }

  #service(): JsonObject {
    const values = this.#values;
    const Proxy = {
      DestinationServiceName: this.#name(),
      Upstreams: [{ DestinationName: this.#name(), LocalBindPort: 1 }],
    };
    const role = values.pick<JsonObject>([
      { Service: this.#name() },
      { Service: this.#name() },
      { Service: this.#name(), Connect: { Native: true } },
      { Service: values.pick(["p", "q"]), Kind: "connect-proxy", Proxy },
      { Service: values.pick(["p", "q"]), Kind: "connect-proxy", Proxy },
      { Service: "gw", Kind: values.pick(["ingress-gateway", "terminating-gateway"]) },
    ]);
    return {
      ID: values.pick(["a", "s1", "s2"]),
      Port: 80,
      Tags: values.pick([[], ["v1"], ["v2", "v1"]]),
      ...role,
    };
  }

  #catalog(): readonly Step[] {
    const values = this.#values;
    const register = (more: JsonObject): readonly [string, unknown] => [
      "PUT catalog/register",
      { Node: this.#node(), Address: "192.0.2.1", SkipNodeUpdate: true, ...more },
    ];
    const Status = (): string => values.pick(["passing", "warning", "critical"]);
    const check = (): JsonObject => ({
      CheckID: values.pick(["c1", "c2", "_service_maintenance:a"]),
      ServiceID: values.pick(["", "a", "s1"]),
      Status: Status(),
    });
    const node = (Node = this.#node()): JsonObject => ({
      Node,
      ID: values.pick([nodeIds[Node] ?? "", ""]),
      SkipNodeUpdate: false,
      NodeMeta: { env: values.pick(["prod", "test"]) },
    });
    const Coord = (): JsonObject => ({
      Vec: [values.rng.below(9), 0, 0, 0, 0, 0, 0, 0],
      Error: 1,
      Height: 1,
    });
    const leased = { Node: "leased", Address: "192.0.2.3", TTL: "1h", Service: { Name: "a" } };
    return [
      this.#http(() => register(node())),
      this.#http(() => register({ Node: "n1", Check: { CheckID: "host", Status: Status() } })),
      this.#http(() => [`PUT health/floor/${this.#name()}`, { MinHealthyPercent: values.pick([50, 100]) }]),
      this.#http(() => ["PUT coordinate/update", { Node: "n1", Coord: Coord() }]),
      ...[1, 2, 3].map(() => this.#http(() => register({ Service: this.#service() }))),
      ...[1, 2].map(() => this.#http(() => register({ Check: check() }))),
      this.#http(() => [
        "PUT catalog/deregister",
        { Node: this.#node(), ServiceID: values.pick(["a", "s1", "s2"]) },
      ]),
      this.#http(() =>
        values.pick<readonly [string, unknown?]>([
          [`DELETE health/floor/${this.#name()}`],
          ["PUT lease/register", leased],
          ["PUT lease/renew/leased/a", { Status: Status() }],
          ["PUT lease/update/leased/a", { AddTags: ["new"] }],
          ["PUT lease/revoke/leased/a"],
        ]),
      ),
    ];
  }

  #keys(): readonly Step[] {
    const values = this.#values;
    const key = (): string => values.pick(["k/a", "k/a", "k/a/x", "k/a/xy", "k/a/z", "k/b", "l"]);
    const lock = (): string =>
      values.pick([
        "",
        "",
        `?acquire=${this.#ids.session}`,
        `?acquire=${this.#ids.session}&queue=0s`,
        `?release=${this.#ids.session}`,
      ]);
    return [
      ...[1, 2, 3].map(() => this.#http(() => [`PUT kv/${key()}${lock()}`, values.pick(["a", "b", "c"])])),
      this.#http(() => [`DELETE kv/${key()}`]),
      this.#http(() => [`DELETE kv/${values.pick(["", "k", "k/", "k/a/"])}?recurse`]),
    ];
  }

  #mesh(): readonly Step[] {
    const values = this.#values;
    const linked = (): JsonObject => ({ Name: values.pick(["a", "b", "*"]) });
    const entry = (Name = this.#name()): JsonObject =>
      values.pick<JsonObject>([
        { Kind: "service-defaults", Name, Protocol: values.pick(["http", "tcp"]) },
        { Kind: "service-defaults", Name, Destination: { Addresses: ["192.0.2.7"], Port: 80 } },
        {
          Kind: "proxy-defaults",
          Name: "global",
          Config: { protocol: "http" },
          Mode: values.pick(["", "transparent"]),
        },
        { Kind: "service-resolver", Name, ConnectTimeout: values.pick(["1s", "2s"]) },
        { Kind: "terminating-gateway", Name: "gw", Services: [linked()] },
        {
          Kind: "ingress-gateway",
          Name: "gw",
          Listeners: [{ Port: 80, Protocol: "http", Services: [linked()] }],
        },
        { Kind: "ingress-gateway", Name: "gw", Listeners: [{ Port: 80, Services: [{ Name }] }] },
        {
          Kind: "exported-services",
          Name: "default",
          Services: [{ ...linked(), Consumers: [{ Peer: "east" }] }],
        },
      ]);
    const kinds = [
      "terminating-gateway/gw",
      "ingress-gateway/gw",
      "service-defaults/a",
      "exported-services/default",
    ];
    const pair = (): string => `source=${this.#name()}&destination=${values.pick(["a", "b", "*"])}`;
    const Action = (): string => values.pick(["allow", "deny"]);
    return [
      ...[1, 2].map(() => this.#http(() => ["PUT config", entry()])),
      this.#http(() =>
        values.pick<readonly [string, unknown?]>([
          [`DELETE config/${values.pick(kinds)}`],
          [`PUT connect/intentions/exact?${pair()}`, { Action: Action() }],
          ["PUT connect/intentions/exact?source=a&destination=b", { Action: Action() }],
        ]),
      ),
    ];
  }

  #access(): readonly Step[] {
    const values = this.#values;
    const ids = this.#ids;
    const Description = (): string => String(values.rng.below(1000));
    const Name = (): string => values.pick(["a", "a", "renamed"]);
    const Policies = [{ Name: "limited" }, { ID: ids.policy }];
    const intention = { SourceName: "c", DestinationName: "d", Action: "deny" };
    const ca = (): JsonObject => ({ PrivateKeyType: "ec", PrivateKeyBits: values.pick([256, 384]) });
    const makers: readonly (() => readonly [string, unknown?])[] = [
      () => [`PUT acl/policy/${ids.policy}`, { Name: Name(), Description: Description() }],
      () => [`PUT acl/role/${ids.role}`, { Name: Name(), Description: Description(), Policies }],
      () => [
        `PUT acl/token/${ids.token}`,
        { Description: Description(), Policies, Roles: [{ ID: ids.role }] },
      ],
      () => ["PUT acl/auth-method/a", { ...jwtMethod, Description: Description() }],
      () => [
        `PUT acl/binding-rule/${ids.rule}`,
        { BindType: "service", BindName: "a", Description: Description() },
      ],
      () => [`PUT connect/intentions/${ids.intention}`, { ...intention, Description: Description() }],
      () => ["PUT namespace/a", { Description: Description() }],
      () => [`PUT event/fire/${this.#name()}`, ""],
      () => ["PUT connect/ca/configuration", { Provider: "consul", Config: ca() }],
      () => ["PUT operator/feature/consul-ai", { Enabled: values.rng.chance(1, 2) }],
      () => ["PUT kv-history/limits", { Rules: [{ Prefix: "k/a", MaxVersions: values.pick([0, 1, 5]) }] }],
      () => ["PUT kv-history/rule", { Prefix: "k/", MaxVersions: values.pick([0, 5]), ListsChanges: true }],
      () => [`PUT kv-history/purge?key=${values.pick(["k/a", "k/"])}&recurse`],
      () => [
        "POST peering/token",
        { PeerName: "east", Meta: { v: Description() }, ServerExternalAddresses: ["192.0.2.1:1"] },
      ],
    ];
    return makers.map((make) => this.#http(make));
  }

  #serversOwn(): readonly Step[] {
    const values = this.#values;
    const { consensus, store } = this.#world.context;
    const PeerName = "east";
    const reap: Step = async () => {
      const ReapIndex = consensus.status().lastIndex - values.rng.below(10);
      await propose(consensus, tombstoneCommand, TombstoneRequest.make({ Op: "reap", ReapIndex }));
      return `reap tombstones through ${ReapIndex}`;
    };
    const importInstance: Step = async () => {
      const [Node, given] = [this.#node(), this.#service()];
      const Service = { ...fromJsonValue(NodeService, given), PeerName };
      const Status = values.pick(["passing", "critical"]);
      const Check = HealthCheck.make({ Node, CheckID: "c1", ServiceID: Service.ID, Status, PeerName });
      const NodeMeta = { env: values.pick(["prod", "test"]) };
      await propose(
        consensus,
        registerCommand,
        RegisterRequest.make({ Node, NodeMeta, Service, Check, PeerName }),
      );
      return `import ${JSON.stringify(given)} on ${Node}`;
    };
    const dropImport: Step = async () => {
      const gone = { Node: this.#node(), ServiceID: values.pick(["", "a", "s1"]), PeerName };
      await propose(consensus, deregisterCommand, DeregisterRequest.make(gone));
      return `drop import ${JSON.stringify(gone)}`;
    };
    const trust: Step = async () => {
      const bundle = PeeringTrustBundle.make({ PeerName, TrustDomain: `${values.rng.below(9)}.consul` });
      await propose(
        consensus,
        trustBundleWrite,
        TrustBundleWriteRequest.make({ PeeringTrustBundle: bundle }),
      );
      return "write a trust bundle";
    };
    const federate: Step = async () => {
      const isFederated = readFederationStates(store).value.length > 0;
      const MeshGateways = serviceDump(store, { kind: undefined }).slice(0, 1);
      const State = FederationState.make({ Datacenter: "dc1", MeshGateways });
      await proposeFederationState(consensus, {
        Op: isFederated ? values.pick(["upsert", "delete"]) : "upsert",
        State,
      });
      return "write a federation state";
    };
    return [reap, reap, reap, importInstance, importInstance, importInstance, dropImport, trust, federate];
  }
}
