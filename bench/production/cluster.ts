/** Three servers and a client agent on loopback, with ACLs that deny by default, TLS and encrypted gossip. */
import { execFileSync } from "node:child_process";
import { randomBytes, randomInt, randomUUID } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../cluster-kit.ts";
import { forEachConcurrently, HttpClient, transact } from "../support/http-client.ts";
import { cpuSecondsOf } from "../../tools/harness/process-usage.ts";
import { LaunchedAgent } from "../../tools/harness/launch.ts";

export const keyCount = 1_000;
export const coldKeyCount = 100_000;
const coldTokenCount = 50;
const instancesPerService = 10;
const applicationRules = `key_prefix "app/" { policy = "write" } service_prefix "" { policy = "write" }
  node_prefix "" { policy = "read" } session_prefix "" { policy = "write" }`;

export class ProductionCluster implements AsyncDisposable {
  readonly folder = mkdtempSync(join(tmpdir(), "proconsul-bench-"));
  readonly serviceCount: number;
  readonly #network = `127.${randomInt(10, 210)}.${randomInt(250)}`;
  /** Address of the client agent. */
  readonly address = `${this.#network}.4`;
  /** The application's token. */
  readonly token = randomUUID();
  /** Sends the application's requests to the client agent. */
  readonly application = new HttpClient(`http://${this.address}:8500`, { "X-Consul-Token": this.token });
  readonly #managementToken = randomUUID();
  readonly #operator = new HttpClient(`http://${this.#network}.1:8500`, {
    "X-Consul-Token": this.#managementToken,
  });
  readonly #gossipKey = randomBytes(32).toString("base64");
  #coldTokens: Promise<readonly string[]> | undefined;
  readonly #failing = new Set<number>();
  /** The servers, then the client agent. */
  readonly #agents: readonly LaunchedAgent[];

  /** `agent` is the command that runs in place of `program agent`. */
  constructor(program: string, serviceCount: number, { hasHttps = false, agent = [program, "agent"] } = {}) {
    this.serviceCount = serviceCount;
    for (const line of ["ca create", "cert create -server", "cert create -client"])
      execFileSync(program, ["tls", ...line.split(" ")], { cwd: this.folder });
    this.#agents = [1, 2, 3, 4].map((host) => {
      const file = join(this.folder, `${host}.json`);
      writeFileSync(
        file,
        JSON.stringify({ ...this.#config(host), ...(hasHttps && { ports: { https: 8501 } }) }),
      );
      return new LaunchedAgent([...agent, "-config-file", file], { output: "discard" });
    });
  }

  /** Points Consul's clients at the client agent's HTTPS port. */
  get httpsEnvironment(): Readonly<Record<string, string>> {
    return {
      CONSUL_HTTP_ADDR: `https://${this.address}:8501`,
      CONSUL_HTTP_TOKEN: this.token,
      CONSUL_TLS_SERVER_NAME: "localhost",
      CONSUL_CACERT: join(this.folder, "consul-agent-ca.pem"),
      CONSUL_CLIENT_CERT: join(this.folder, "dc1-client-consul-0.pem"),
      CONSUL_CLIENT_KEY: join(this.folder, "dc1-client-consul-0-key.pem"),
    };
  }

  get serverPids(): readonly number[] {
    return this.#agents.slice(0, 3).map(({ pid }) => pid);
  }

  get clientPid(): number {
    return this.#agents[3]?.pid ?? 0;
  }

  /** Returns the CPU time of all four agents. */
  cpuSeconds(): number {
    return this.#agents.reduce((sum, { pid }) => sum + cpuSecondsOf(pid), 0);
  }

  /** Resolves once the application can write through the client agent. */
  async waitUntilReady(): Promise<void> {
    await until("a leader", () =>
      this.#operator.put("/v1/acl/policy", { Name: "app", Rules: applicationRules }),
    );
    await this.#operator.put("/v1/acl/token", { SecretID: this.token, Policies: [{ Name: "app" }] });
    await until("the client agent", () => this.application.put("/v1/kv/app/0", 0));
  }

  /** Stores the keys, and registers the services `s0`, `s1` and so on. */
  async populate(): Promise<void> {
    await forEachConcurrently({ count: keyCount, concurrency: 32 }, (key) =>
      this.#operator.put(`/v1/kv/app/${key}`, key),
    );
    for (let at = 0; at < instancesPerService; at += 1) {
      const Node = `x${at}`;
      await this.#operator.put("/v1/catalog/register", { Node, Address: `198.18.0.${at + 1}` });
      await transact(this.#operator, this.serviceCount, (service) => {
        const Service = { ID: `s${service}`, Service: `s${service}`, Port: 1_000 + service, Tags: ["http"] };
        return [{ Service: { Verb: "set", Node, Service } }, setCheck(Node, service, "passing")];
      });
    }
  }

  /** Stores the keys below `app/many/` once, and returns the tokens that take turns to read. */
  prepareColdReads(): Promise<readonly string[]> {
    return (this.#coldTokens ??= this.#storeColdData());
  }

  async #storeColdData(): Promise<readonly string[]> {
    const Value = btoa("value");
    await transact(this.#operator, coldKeyCount, (key) => [
      { KV: { Verb: "set", Key: `app/many/${key}`, Value } },
    ]);
    const tokens = Array.from({ length: coldTokenCount }, () => randomUUID());
    for (const SecretID of tokens)
      await this.#operator.put("/v1/acl/token", { SecretID, Policies: [{ Name: "app" }] });
    return tokens;
  }

  /** Makes one instance of a service fail, or pass again. */
  async toggleHealth(service: number): Promise<void> {
    if (!this.#failing.delete(service)) this.#failing.add(service);
    await this.#operator.put("/v1/txn", [
      setCheck("x0", service, this.#failing.has(service) ? "critical" : "passing"),
    ]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.application[Symbol.dispose]();
    this.#operator[Symbol.dispose]();
    await Promise.all(this.#agents.map((agent) => agent.end("SIGKILL")));
    rmSync(this.folder, { recursive: true, force: true });
  }

  #config(host: number): object {
    const isServer = host < 4;
    const certificate = join(this.folder, `dc1-${isServer ? "server" : "client"}-consul-0`);
    const token = this.#managementToken;
    return {
      node_name: `n${host}`,
      bind_addr: `${this.#network}.${host}`,
      client_addr: `${this.#network}.${host}`,
      data_dir: join(this.folder, `n${host}`),
      log_level: "warn",
      disable_update_check: true,
      retry_join: [`${this.#network}.1`],
      retry_interval: "1s",
      encrypt: this.#gossipKey,
      ...(isServer && { server: true, bootstrap_expect: 3 }),
      limits: { http_max_conns_per_client: 5_000 },
      acl: {
        enabled: true,
        default_policy: "deny",
        tokens: { agent: token, default: token, ...(isServer && { initial_management: token }) },
      },
      tls: {
        defaults: {
          ca_file: join(this.folder, "consul-agent-ca.pem"),
          cert_file: `${certificate}.pem`,
          key_file: `${certificate}-key.pem`,
          verify_incoming: true,
          verify_outgoing: true,
        },
        internal_rpc: { verify_server_hostname: true },
      },
    };
  }
}

function setCheck(Node: string, service: number, Status: string): object {
  return {
    Check: {
      Verb: "set",
      Check: { Node, CheckID: `c${service}`, Name: "c", ServiceID: `s${service}`, Status },
    },
  };
}
