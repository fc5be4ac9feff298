/** Two datacenters and a peer, with ACLs, that carry every path of the outage table at once. */
import { randomUUID } from "node:crypto";
import { until } from "../../src/runtime/testing/until.ts";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { Mesh, type CallResult, type ServiceReply } from "../../tools/harness/mesh.ts";
import { establishPeering } from "../../tools/harness/peered-meshes.ts";

export const managementToken = randomUUID();
const envoyToken = { AccessorID: randomUUID(), SecretID: randomUUID() };
export const registrationToken = { AccessorID: randomUUID(), SecretID: randomUUID() };
const proxyRules = `mesh = "write"
service_prefix "" { policy = "write" }
node_prefix "" { policy = "read" }
agent_prefix "" { policy = "read" }`;

/** A slow restart on a busy host must not count as a failed node. */
const patientGossip = { probe_interval: "5s", probe_timeout: "3s", suspicion_mult: 60 };

/** One datacenter. All its proxies stand behind the client agent. */
export class Site {
  readonly server: Mesh;
  /** A second voter, without which the first cannot lead. */
  readonly voter: Mesh;
  readonly client: Mesh;

  constructor(envoys: readonly string[], datacenter: string, primary = datacenter) {
    const tokens = {
      initial_management: managementToken,
      agent: managementToken,
      replication: managementToken,
    };
    const config = {
      datacenter,
      primary_datacenter: primary,
      acl: { enabled: true, default_policy: "deny", enable_token_replication: true, tokens },
      gossip_lan: patientGossip,
      gossip_wan: patientGossip,
      performance: { raft_multiplier: 3 },
      autopilot: { server_stabilization_time: "1s" },
      telemetry: { prometheus_retention_time: "10m", disable_hostname: true },
    };
    const create = (): Mesh => {
      const mesh = new Mesh(envoys, [`-hcl=${JSON.stringify(config)}`]);
      mesh.tokens.api = managementToken;
      return mesh;
    };
    this.server = create();
    this.voter = create();
    this.client = create();
    this.client.tokens.api = registrationToken.SecretID;
    this.client.tokens.envoy = envoyToken.SecretID;
  }

  /** Starts or restarts an agent beside the first server. */
  join(role: "voter" | "client"): Promise<void> {
    const lanPort = this.server.wanPort - 1;
    const extra = [`-server=${role === "voter"}`, "-bootstrap-expect=0", `-retry-join=127.0.0.1:${lanPort}`];
    return this[role].startAgent({ nodeName: role, extra, mayLackLeader: true });
  }

  /** Starts a primary datacenter, whose services speak HTTP. */
  async startPrimary(): Promise<void> {
    const { server } = this;
    await server.startAgent();
    await until("ACLs", () => server.api("/acl/token/self"));
    await server.api("/acl/policy", { Name: "proxies", Rules: proxyRules });
    for (const token of [envoyToken, registrationToken])
      await server.api("/acl/token", { ...token, Policies: [{ Name: "proxies" }] });
    const Config = { protocol: "http", envoy_stats_config_json: "{}" };
    await server.entries({ Kind: "proxy-defaults", Name: "global", Config });
  }

  async startClient(): Promise<void> {
    await this.join("client");
    await until("the client's first read", () => this.client.api("/config/proxy-defaults/global"));
  }

  /** Starts the instances `KIND-1` and so on of the gateway `KIND`. */
  async addGateways(kind: Parameters<Mesh["addGateway"]>[0], count: number): Promise<void> {
    const { client } = this;
    for (let number = 1; number <= count; number += 1) {
      const ID = `${kind}-${number}`;
      await client.addGateway(kind, ID, [`-service=${kind}`, `-proxy-id=${ID}`]);
      const found = await until(ID, () => client.api(`/agent/service/${ID}`));
      const { Kind, Address, Port, TaggedAddresses, Proxy } = JSON.parse(found) as Record<string, unknown>;
      // Replaces Envoy's token, with which the gateway has registered itself.
      await client.api("/agent/service/register", {
        ID,
        Name: kind,
        Kind,
        Address,
        Port,
        TaggedAddresses,
        Proxy,
      });
    }
  }
}

export interface Path {
  readonly name: string;
  /** The destination, and the site whose proxy enforces its intentions. */
  readonly service: string;
  readonly site: Site;
  call(path: string): Promise<CallResult>;
}

export class OutageTopology implements AsyncDisposable {
  readonly home: Site;
  readonly far: Site;
  readonly peer: Site;
  readonly paths: Path[] = [];
  /** The running sites beside `home`. */
  readonly remotes: readonly Site[];
  readonly #isFull: boolean;
  #external: Bun.Server<undefined> | undefined;

  /** Omits the peer, the gateways and the second voter unless `isFull`. */
  constructor(envoys: readonly string[], isFull: boolean) {
    this.home = new Site(envoys, "dc1");
    this.far = new Site(envoys, "dc2", "dc1");
    this.peer = new Site(envoys, "east");
    this.remotes = isFull ? [this.far, this.peer] : [this.far];
    this.#isFull = isFull;
  }

  async start(): Promise<void> {
    const { home } = this;
    await home.startPrimary();
    await Promise.all([home.startClient(), this.#startFar(), ...(this.#isFull ? [this.#startPeer()] : [])]);
    await home.client.add({ name: "db" });
    this.#addPath("local", "db", home);
    await this.#addFarService("datacenter", "stock", "none");
    if (this.#isFull) await this.#addGatewayPaths();
    await this.addCaller("web");
    for (const path of this.paths) await this.deny(path, "/nothing");
    for (const path of this.paths)
      await home.client.until(
        () => path.call("/"),
        (reply) => typeof reply !== "string",
      );
  }

  /** Starts an instance of `web`, which has all destinations as upstreams. */
  addCaller(id: string): Promise<void> {
    const upstreams = this.#isFull ? ["db", "stock", "billing", "legacy"] : ["db", "stock"];
    return this.home.client.add({
      name: "web",
      id,
      upstreams,
      peered: this.#isFull ? { east: ["shop"] } : {},
    });
  }

  /** Lets the callers of a path's destination request every URL path but one. */
  async deny({ service, site }: Path, PathExact: string): Promise<void> {
    const Permissions = [
      { Action: "deny", HTTP: { PathExact } },
      { Action: "allow", HTTP: { PathPrefix: "/" } },
    ];
    const isPeer = site === this.peer;
    const Sources = ["web", "ingress", "api"].map((Name) => ({
      Name,
      Peer: isPeer ? "west" : "",
      Permissions,
    }));
    const { server } = isPeer ? site : this.home;
    // A busy machine can cause an election.
    await until("the intentions", () =>
      server.entries({ Kind: "service-intentions", Name: service, Sources }),
    );
  }

  #addPath(name: string, service: string, site: Site): void {
    this.paths.push({ name, service, site, call: (path) => this.home.client.call("web", service, { path }) });
  }

  async #startFar(): Promise<void> {
    const { server } = this.far;
    await server.startAgent({ extra: [`-retry-join-wan=127.0.0.1:${this.home.server.wanPort}`] });
    for (const { AccessorID } of [envoyToken, registrationToken])
      await until("a replicated token", async () => (await server.api("/acl/tokens")).includes(AccessorID));
    await this.far.startClient();
  }

  async #startPeer(): Promise<void> {
    const { home, peer } = this;
    await Promise.all([peer.startPrimary(), home.join("voter")]);
    await peer.startClient();
    await establishPeering(home.server, peer.server);
    await peer.client.add({ name: "shop" });
    const Services = [{ Name: "shop", Consumers: [{ Peer: "west" }] }];
    await peer.server.entries({ Kind: "exported-services", Name: "default", Services });
  }

  async #addFarService(pathName: string, Name: string, Mode: string): Promise<void> {
    await this.home.server.entries(
      { Kind: "service-defaults", Name, Protocol: "http", MeshGateway: { Mode } },
      { Kind: "service-resolver", Name, Redirect: { Datacenter: "dc2" } },
    );
    await this.far.client.add({ name: Name });
    this.#addPath(pathName, Name, this.far);
  }

  async #addGatewayPaths(): Promise<void> {
    const { home, far, peer } = this;
    this.#addPath("peer", "shop", peer);
    await this.#addFarService("mesh gateway", "billing", "local");
    this.#external = Bun.serve({
      port: 0,
      hostname: "127.0.0.1",
      fetch: () => Response.json({ id: "legacy" }),
    });
    const Service = { Service: "legacy", Port: this.#external.port };
    await home.server.api("/catalog/register", { Node: "external", Address: "127.0.0.1", Service });
    this.#addPath("terminating", "legacy", home);
    const Port = await freePortRun(2);
    const Services = [{ Name: "db", Hosts: ["*"] }];
    await home.server.entries(
      { Kind: "terminating-gateway", Name: "terminating", Services: [{ Name: "legacy" }] },
      { Kind: "ingress-gateway", Name: "ingress", Listeners: [{ Port, Protocol: "http", Services }] },
      { Kind: "api-gateway", Name: "api", Listeners: [{ Name: "http", Port: Port + 1, Protocol: "http" }] },
      { Kind: "http-route", Name: "db", Parents: [{ Name: "api" }], Rules: [{ Services: [{ Name: "db" }] }] },
    );
    for (const [at, name] of ["ingress", "API"].entries())
      this.paths.push({ name, service: "db", site: home, call: (path) => callGateway(Port + at, path) });
    await Promise.all([
      home.addGateways("mesh", 1),
      far.addGateways("mesh", 2),
      peer.addGateways("mesh", 2),
      home.addGateways("terminating", 2),
      home.addGateways("ingress", 1),
      home.addGateways("api", 1),
    ]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { client, voter, server } of [this.home, this.far, this.peer])
      for (const mesh of [client, voter, server]) await mesh[Symbol.asyncDispose]();
    await this.#external?.stop(true);
  }
}

async function callGateway(port: number, path: string): Promise<CallResult> {
  try {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, { signal: AbortSignal.timeout(10_000) });
    return response.ok
      ? ((await response.json()) as ServiceReply)
      : `${response.status} ${await response.text()}`;
  } catch (error) {
    return String(error);
  }
}
