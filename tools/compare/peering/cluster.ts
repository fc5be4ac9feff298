/** A two-server cluster for peering tests. Each server can be Proconsul or Consul. */
import { MixedServer, type Answer } from "../intentions/servers.ts";

/** Implementation of a server: Proconsul or Consul. */
export type Side = "ours" | "theirs";

/** Servers `s1`, the initial leader, and `s2`. Disposing stops them and removes their data. */
export class PeerCluster implements AsyncDisposable {
  readonly name: string;
  readonly servers: readonly [MixedServer, MixedServer];

  private constructor(name: string, servers: readonly [MixedServer, MixedServer]) {
    this.name = name;
    this.servers = servers;
  }

  static async start(
    { name, datacenter }: { readonly name: string; readonly datacenter: string },
    paths: readonly [string, string],
  ): Promise<PeerCluster> {
    const flags = [`-datacenter=${datacenter}`];
    const [first, second] = paths;
    const cluster = new PeerCluster(name, [
      await MixedServer.start({ name: `${name}-s1`, path: first, flags }),
      await MixedServer.start({ name: `${name}-s2`, path: second, flags }),
    ]);
    await cluster.run();
    return cluster;
  }

  /** Starts both servers and waits until both are voters and a write succeeds. */
  async run(): Promise<void> {
    const [first, second] = this.servers;
    await Promise.all([first.run(), second.run(first)]);
    await this.#until("two servers", async () => {
      const { text } = await this.send("GET", "/v1/operator/raft/configuration");
      return text.match(/"Voter": ?true/gu)?.length === 2;
    });
    await this.#until("a write", async () => (await this.send("PUT", "/v1/kv/started", "")).status === 200);
  }

  /** Kills both servers and restarts them. */
  async restart(): Promise<void> {
    await Promise.all(this.servers.map((server) => server.stop()));
    await this.run();
  }

  /** Transfers leadership to the other server. */
  async moveLeader(): Promise<void> {
    const before = (await this.send("GET", "/v1/status/leader")).text;
    const { status, text } = await this.send("POST", "/v1/operator/raft/transfer-leader");
    if (status !== 200) throw new Error(`${this.name} keeps its leader: ${text}`);
    await this.#until("another leader", async () => {
      const leader = (await this.send("GET", "/v1/status/leader")).text;
      return /:\d/u.test(leader) && leader !== before;
    });
  }

  /** Returns the path of the leader's executable. */
  async leader(): Promise<string> {
    const { text } = await this.send("GET", "/v1/status/leader");
    return this.servers.find(({ rpcPort }) => text.includes(`:${rpcPort}"`))?.path ?? "nobody";
  }

  /** Sends a request to `s1`. */
  send(method: string, path: string, body?: unknown): Promise<Answer> {
    return this.servers[0].send(method, path, body);
  }

  /** Like `send`, but throws unless the status is 200. */
  async change(method: string, path: string, body?: unknown): Promise<string> {
    const { status, text } = await this.send(method, path, body);
    if (status !== 200) throw new Error(`${this.name}: ${method} ${path} answered ${status}: ${text}`);
    return text;
  }

  #until(what: string, holds: () => Promise<boolean>): Promise<void> {
    return this.servers[0].until(`${what} of ${this.name}`, holds);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.servers.map((server) => server[Symbol.asyncDispose]()));
  }
}
