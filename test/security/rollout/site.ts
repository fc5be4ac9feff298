/** Servers and clients with TLS, whose settings a test changes as an operator would. */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../../src/runtime/testing/until.ts";
import { testAuthority } from "../../../src/runtime/tls/testing/authority.ts";
import { Cluster, type ClusterAgent } from "../../../tools/harness/cluster.ts";
import { outputs } from "../../../tools/harness/server-cluster.ts";
import { loopbackNetwork } from "../../../tools/harness/test-network.ts";
import { jwtIssuer } from "../../support/jwt-issuer.ts";

/** `encrypted` uses `auto_encrypt`, and the nodes after it use `auto_config`. */
const nodes = ["server", "encrypted", "configured", "fresh"] as const;
export type Node = (typeof nodes)[number];

export class Site implements AsyncDisposable {
  readonly cluster = new Cluster(loopbackNetwork(nodes.length + 1));
  readonly agents = {} as Record<Node, ClusterAgent>;
  /** The second configuration file of each node. */
  readonly settings: Record<Node, object> = { server: {}, encrypted: {}, configured: {}, fresh: {} };
  /** Sent with each `call`. */
  token = "";
  serverHost = 1;
  readonly #issuer = jwtIssuer();
  #caFile = "";

  static async open(): Promise<Site> {
    const site = new Site();
    const authority = await testAuthority(site.#path("ca"));
    const { cert, key } = await authority.issue(["server.dc1.consul"]);
    writeFileSync(site.#path("cert.pem"), cert);
    writeFileSync(site.#path("key.pem"), key);
    site.#caFile = authority.caFile;
    for (const name of nodes) site.issueIntroToken(name);
    return site;
  }

  /** Adds settings to the files of some nodes. Each replaces a top-level key. */
  set(names: readonly Node[], settings: object): void {
    for (const name of names) this.settings[name] = { ...this.settings[name], ...settings };
  }

  /** Starts or restarts one agent after the other, and waits until each serves. */
  async restart(...names: readonly Node[]): Promise<void> {
    for (const name of names) {
      await this.launch(name);
      await this.until(`${name} to write`, () => this.call(name, "PUT /v1/kv/up"));
    }
  }

  /** On a busy host, a start can miss the servers' reply, and the manual then asks for another restart. */
  async restartUntilDenying(name: Node): Promise<void> {
    await this.until(`${name} to deny by default`, async () => {
      await this.restart(name);
      return (await this.agents[name].send("/v1/agent/self")).status === 403;
    });
  }

  /** Returns without waiting for the new process. */
  async launch(name: Node): Promise<void> {
    // A graceful leave would take seconds.
    await this.agents[name]?.end("SIGKILL");
    const args = [this.#role(name), this.settings[name]].map((settings, at) => {
      writeFileSync(this.#path(`${name}-${at}.json`), JSON.stringify(settings));
      return `-config-file=${this.#path(`${name}-${at}.json`)}`;
    });
    const host = name === "server" ? this.serverHost : nodes.indexOf(name) + 1;
    this.agents[name] = this.cluster.start({ name, host, args });
  }

  issueIntroToken(name: Node, lifeSeconds = 3600): void {
    const exp = Math.floor(Date.now() / 1000) + lifeSeconds;
    writeFileSync(this.#path(`${name}.jwt`), this.#issuer.issue({ iat: exp - 3600, exp }));
  }

  /** Follows "Enrol again" in docs/secure/tls.md. The intro token has expired afterwards. */
  async enrolAgain(name: Node): Promise<void> {
    this.issueIntroToken(name);
    await this.agents[name].end("SIGKILL");
    rmSync(this.responseFile(name));
    await this.restart(name);
    this.issueIntroToken(name, -3600);
  }

  responseFile(name: Node): string {
    return join(this.agents[name].dataDir, "auto-config.json");
  }

  stored(name: Node): { Config: { ACL: Record<string, unknown> }; Certificate: { CertPEM: string } } {
    return JSON.parse(readFileSync(this.responseFile(name), "utf8")) as never;
  }

  /** Sends a request such as `PUT /v1/kv/a`, and returns its JSON. Throws unless the status is 200. */
  async call<T = unknown>(name: Node, line: string, body?: unknown): Promise<T> {
    const [method = "", path = ""] = line.split(" ");
    const { status, text } = await this.agents[name].send(path, {
      method,
      headers: { "X-Consul-Token": this.token },
      ...(body !== undefined && { body: JSON.stringify(body) }),
    });
    if (status !== 200) throw new Error(`${line} at ${name}: ${status} ${text}`);
    return JSON.parse(text || "true") as T;
  }

  logged(name: Node, pattern: RegExp): Promise<boolean> {
    return this.until(`${name} to log ${pattern}`, () => pattern.test(this.agents[name].output()));
  }

  until<T>(what: string, condition: () => Promise<T | false | undefined> | T | false): Promise<T> {
    return until(what, condition, { explain: () => outputs(Object.values(this.agents))() });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cluster[Symbol.asyncDispose]();
  }

  #path(name: string): string {
    return join(this.cluster.folder, name);
  }

  #role(name: Node): object {
    const servers = [this.cluster.network.address(this.serverHost)];
    const trust = { ca_file: this.#caFile, verify_outgoing: true, verify_server_hostname: true };
    const client = { retry_interval: "1s", tls: { internal_rpc: trust } };
    if (name === "encrypted") return { ...client, retry_join: servers, auto_encrypt: { tls: true } };
    if (name !== "server") {
      const intro_token_file = this.#path(`${name}.jwt`);
      return { ...client, auto_config: { enabled: true, intro_token_file, server_addresses: servers } };
    }

    const pair = { cert_file: this.#path("cert.pem"), key_file: this.#path("key.pem") };
    const authorization = { enabled: true, static: { jwt_validation_pub_keys: [this.#issuer.publicKey] } };
    return {
      server: true,
      bootstrap: true,
      performance: { raft_multiplier: 1 },
      tls: { internal_rpc: { ...trust, ...pair, verify_incoming: true } },
      auto_encrypt: { allow_tls: true },
      auto_config: { authorization },
    };
  }
}
