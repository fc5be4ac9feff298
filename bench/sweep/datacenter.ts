/** One server, one client agent, their catalog, and a meter of their CPU time. Disposing kills them. */
import { forEachConcurrently, type HttpClient } from "../support/http-client.ts";
import { Cluster, ports, type Member } from "../support/cluster.ts";
import { totalCpuMeter } from "../support/meters.ts";

export const appToken = "22222222-2222-4222-8222-222222222222";
const appRules = [
  ...["node", "key", "session", "query", "event", "agent"].map(
    (kind) => `${kind}_prefix "" { policy = "write" }`,
  ),
  'service_prefix "" { policy = "write" intentions = "write" }',
].join("\n");

/** With the idle samples, this outlasts the 10 s after which an idle agent drops its compiled code. */
const settleMs = 5_000;
const idleSampleCount = 7;

export const hostOf = (at: number): { readonly Node: string; readonly Address: string } => ({
  Node: `host-${at}`,
  Address: `198.18.${at >> 8}.${at & 255}`,
});

/** Returns a host as transactions take it. Half of the hosts are in each rack. */
export const hostWithRack = (at: number): object => ({ ...hostOf(at), Meta: { rack: `r${at % 2}` } });

export class Datacenter implements AsyncDisposable {
  readonly #program: string;
  readonly #hasUnauditedClient: boolean;
  readonly #cluster = new Cluster();
  readonly #created = new Map<unknown, Promise<unknown>>();
  #idleCores = 0;
  #largeCatalog: Promise<void> | undefined;

  constructor(program: string, hasUnauditedClient: boolean) {
    this.#program = program;
    this.#hasUnauditedClient = hasUnauditedClient;
  }

  get server(): Member {
    return this.#cluster.servers[0] as Member;
  }

  get client(): Member {
    return this.#cluster.clients[0] as Member;
  }

  /** Sends the application's token to the client agent. */
  get app(): HttpClient {
    return this.client.http.withToken(appToken);
  }

  get caFile(): string {
    return this.#cluster.certificate("client").ca_file;
  }

  /** Registers ten instances of `web`, and measures the idle cost. */
  async start(): Promise<void> {
    await this.#cluster.start({
      program: this.#program,
      serverCount: 1,
      clientCount: 1,
      isSecured: true,
      hasUnauditedClient: this.#hasUnauditedClient,
      config: { log_level: "info", connect: { enabled: true, ca_config: { csr_max_per_second: 0 } } },
      clientConfig: {
        // Consul with TLS opens the plaintext gRPC port only beside the other.
        ports: { https: ports.https, grpc: ports.grpc, grpc_tls: ports.grpc + 1 },
        tls: { https: { ...this.#cluster.certificate("client"), verify_incoming: false } },
      },
    });
    await this.server.http.put("/v1/acl/policy", { Name: "app", Rules: appRules });
    await this.server.http.put("/v1/acl/token", { SecretID: appToken, Policies: [{ Name: "app" }] });
    await this.client.http.put("/v1/agent/token/default", { Token: appToken });
    for (let at = 0; at < 10; at += 1) await this.#register(at, ["web"]);
    await Bun.sleep(settleMs);
    const samples: number[] = [];
    while (samples.length < idleSampleCount) samples.push(await this.cpuSecondsOf(() => Bun.sleep(1_000)));
    // A low quantile, because an agent collects and compiles once in a while.
    this.#idleCores = samples.toSorted((a, b) => a - b)[Math.floor(idleSampleCount / 3)] ?? 0;
  }

  /** Adds 5,000 services on 250 nodes, once. */
  growCatalog(): Promise<void> {
    return (this.#largeCatalog ??= forEachConcurrently({ count: 250, concurrency: 4 }, (node) =>
      this.#register(
        node + 10,
        Array.from({ length: 20 }, (_, at) => `svc-${node * 20 + at}`),
      ),
    ));
  }

  /** Creates data that several rows share. Later calls with the same function return the first result. */
  once<T>(create: (datacenter: Datacenter) => Promise<T>): Promise<T> {
    return this.#created.getOrInsertComputed(create, () => create(this)) as Promise<T>;
  }

  /** Returns the CPU time of all threads of both agents during `work`, less their idle cost. */
  async cpuSecondsOf(work: () => Promise<void>): Promise<number> {
    const cpuMs = totalCpuMeter([this.server.agent.pid, this.client.agent.pid]);
    const startMs = performance.now();
    await work();
    return (cpuMs() - this.#idleCores * (performance.now() - startMs)) / 1_000;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cluster[Symbol.asyncDispose]();
  }

  async #register(host: number, services: readonly string[]): Promise<void> {
    const { Node } = hostOf(host);
    await this.server.http.put("/v1/txn", [
      { Node: { Verb: "set", Node: hostWithRack(host) } },
      ...services.flatMap((ID) => [
        { Service: { Verb: "set", Node, Service: { ID, Service: ID, Port: 8080, Tags: ["blue"] } } },
        { Check: { Verb: "set", Check: { Node, CheckID: ID, Name: ID, ServiceID: ID, Status: "passing" } } },
      ]),
    ]);
  }
}
