/** Servers with one large service and one large key prefix. Disposing kills them. */
import { connect } from "node:net";
import { must } from "../../src/lib/assert.ts";
import { forEachConcurrently } from "../support/http-client.ts";
import { Cluster, jsonOf, ports, type Member } from "../support/cluster.ts";
import { byteMeter, cpuMeter, sentBytes, type Meters } from "../support/meters.ts";
import { options } from "./options.ts";

const rootToken = "11111111-1111-4111-8111-111111111111";
const acl = { enabled: true, default_policy: "deny" };
/** The default of `limits.rpc_max_conns_per_client`. */
const connectionsMax = 100;
/** Keeps the silent connections of `pin` open. */
const limits = { rpc_handshake_timeout: "1h" };
const rowCount = Number(options.rows);

const isHidden = (at: number): boolean => options.hidden && at % 10 === 9;
const nodeOf = (at: number): string => `${isHidden(at) ? "hidden" : "host"}-${at}`;

export class Datacenter implements AsyncDisposable {
  readonly cluster = new Cluster();
  readonly program: string;
  #leader: Member | undefined;
  #changeCount = 0;

  constructor(program: string) {
    this.program = program;
  }

  /** The leader at the start. */
  get leader(): Member {
    return must(this.#leader, "the servers have started");
  }

  /** The server that the agents use. */
  get entry(): Member {
    if (options.via !== "follower") return this.leader;
    return must(
      this.cluster.servers.find((one) => one !== this.leader),
      "there are three servers",
    );
  }

  get #others(): readonly Member[] {
    return this.cluster.servers.filter((one) => one !== this.entry);
  }

  get #changedRow(): number {
    const at = (this.#changeCount * 37) % rowCount;
    return isHidden(at) ? at - 1 : at;
  }

  async start({ serverCount = 1, isSecured = true } = {}): Promise<void> {
    const tokens = { initial_management: rootToken, agent: rootToken };
    await this.cluster.start({
      program: this.program,
      serverCount: options.via === "follower" ? 3 : Number(options.servers ?? serverCount),
      ...(isSecured
        ? { isSecured, config: { limits } }
        : { config: { acl: { ...acl, tokens } }, token: rootToken }),
    });
    this.#leader = await this.cluster.leader();
    await forEachConcurrently({ count: rowCount, concurrency: 16 }, (at) =>
      Promise.all([this.#register(at, "1"), this.#putKey(at, "v".repeat(200))]),
    );
    const rules = ["node", "service", "key"].map((kind) => `${kind}_prefix "" { policy = "read" }`);
    if (options.hidden) rules.push('node_prefix "hidden-" { policy = "deny" }');
    await this.leader.http.put("/v1/acl/policy", { Name: "read", Rules: rules.join("\n") });
  }

  async createToken(NodeName: string): Promise<string> {
    const token = { Policies: [{ Name: "read" }], NodeIdentities: [{ NodeName, Datacenter: "dc1" }] };
    return (await jsonOf<{ SecretID: string }>(this.leader.http.put("/v1/acl/token", token))).SecretID;
  }

  /** Changes one readable row. Returns a text that only responses with the change contain. */
  async change(list: "instances" | "keys"): Promise<string> {
    const text = `change${(this.#changeCount += 1)}.`;
    await (list === "keys" ? this.#putKey(this.#changedRow, text) : this.#register(this.#changedRow, text));
    return list === "keys" ? btoa(text) : text;
  }

  /** Returns the Raft index of the instance that has just changed. */
  async changedIndex(): Promise<number> {
    const reply = this.leader.http.get(`/v1/catalog/node-services/${nodeOf(this.#changedRow)}`);
    return (await jsonOf<{ Services: [{ ModifyIndex: number }] }>(reply)).Services[0].ModifyIndex;
  }

  /** Keeps the agents of an address at `entry`, even when they rebalance: fills its connection limit at the others. */
  pin(localAddress: string): Disposable {
    const stack = new DisposableStack();
    for (const { address } of this.#others)
      for (let at = 0; at < connectionsMax; at += 1) {
        const socket = connect({ host: address, port: ports.rpc, localAddress });
        socket.on("error", () => socket.destroy());
        stack.defer(() => void socket.destroy());
      }
    return stack;
  }

  /** Throws unless only `entry` serves the network, and the leader is unchanged. */
  async verifyRoute(network: string): Promise<void> {
    const serves = (server: Member): boolean => sentBytes(server, network).size > 0;
    if (!serves(this.entry) || this.#others.some(serves) || (await this.cluster.leader()) !== this.leader)
      throw new Error(`the agents in ${network} do not all use ${this.entry.address}`);
  }

  meters(network: string, agentCount: number): Meters {
    const { servers } = this.cluster;
    const bytes = servers.map((server) => byteMeter(server, network));
    const meanCpuMs = cpuMeter(servers.map(({ agent }) => agent.pid));
    return {
      "Bytes to one agent": () => bytes.reduce((sum, read) => sum + read(), 0) / agentCount,
      "CPU ms of the leader": cpuMeter([this.leader.agent.pid]),
      ...(servers.length > 1 && { "CPU ms of all servers": () => meanCpuMs() * servers.length }),
      ...(this.entry !== this.leader && {
        "CPU ms of the follower": cpuMeter([this.entry.agent.pid]),
        "Bytes forwarded by the leader": byteMeter(this.leader, this.entry.address),
      }),
    };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cluster[Symbol.asyncDispose]();
  }

  #putKey(at: number, value: string): Promise<unknown> {
    return this.leader.http.send("PUT", `/v1/kv/config/${at}`, Buffer.from(value));
  }

  #register(at: number, version: string): Promise<unknown> {
    const ID = `web-${at}`;
    return this.leader.http.put("/v1/catalog/register", {
      Node: nodeOf(at),
      Address: `198.18.${at >> 8}.${at & 255}`,
      Service: { ID, Service: "web", Port: 8080, Tags: ["blue", `v${version}`], Meta: { zone: "a" } },
      Check: {
        CheckID: ID,
        Name: "web",
        ServiceID: ID,
        Status: "passing",
        Output: "HTTP GET /health: 200 OK",
      },
    });
  }
}
