/** A primary server, a secondary one, and a client each with auto-encrypt and auto-config, using every credential. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TokenKind } from "../../../src/domain/agent-tokens.ts";
import { until } from "../../../src/runtime/testing/until.ts";
import { testAuthority, type IssuedFiles } from "../../../src/runtime/tls/testing/authority.ts";
import { Cluster, type ClusterAgent } from "../../../tools/harness/cluster.ts";
import { outputs } from "../../../tools/harness/server-cluster.ts";
import { loopbackNetwork } from "../../../tools/harness/test-network.ts";
import { jwtIssuer } from "../../support/jwt-issuer.ts";

export const nodes = ["primary", "secondary", "encrypted", "configured"] as const;
export type Node = (typeof nodes)[number];
export type Secrets = Record<TokenKind, string>;
export type Pki = IssuedFiles & { readonly ca: string };

export const newGossipKey = (): string => crypto.getRandomValues(Buffer.alloc(32)).toString("base64");

export class Site implements AsyncDisposable {
  readonly cluster = new Cluster(loopbackNetwork(nodes.length + 1));
  readonly agents = {} as Record<Node, ClusterAgent>;
  /** The test's own management token. */
  root: string = crypto.randomUUID();
  /** Tokens in the configuration files. */
  configured: Partial<Secrets> = { initial_management: this.root };
  readonly firstGossipKey = newGossipKey();
  readonly #issuer = jwtIssuer();
  readonly #persists: boolean;

  constructor({ persists }: { readonly persists: boolean }) {
    this.#persists = persists;
  }

  path(name: string): string {
    return join(this.cluster.folder, name);
  }

  async createPki(): Promise<Pki> {
    const authority = await testAuthority(this.path(crypto.randomUUID()));
    const pair = await authority.issue(["server.dc1.consul", "server.dc2.consul"]);
    return { ...pair, ca: readFileSync(authority.caFile, "utf8") };
  }

  writeCertificates({ cert, key }: Pki, trusted: readonly Pki[]): void {
    writeFileSync(this.path("cert.pem"), cert);
    writeFileSync(this.path("key.pem"), key);
    writeFileSync(this.path("ca.pem"), trusted.map(({ ca }) => ca).join(""));
  }

  /** Starts or restarts agents, and waits until each reaches its leader. */
  async start(...names: readonly Node[]): Promise<void> {
    for (const name of names) {
      await this.agents[name]?.end("SIGKILL");
      const args = [`-config-file=${this.#writeConfig(name)}`];
      this.agents[name] = this.cluster.start({ name, host: nodes.indexOf(name) + 1, args });
    }
    for (const name of names) await this.until(`${name} to serve`, () => this.call(name, "PUT /v1/kv/up"));
  }

  async reload(): Promise<void> {
    for (const name of nodes) {
      this.#writeConfig(name);
      await this.call(name, "PUT /v1/agent/reload");
    }
  }

  /** Sends a request such as `PUT /v1/kv/a`, and returns its JSON. Throws unless the status is 200. */
  async call<T = unknown>(
    name: Node,
    line: string,
    options: { body?: unknown; token?: string } = {},
  ): Promise<T> {
    const [method = "", path = ""] = line.split(" ");
    const { status, text } = await this.agents[name].send(path, {
      method,
      headers: { "X-Consul-Token": options.token ?? this.root },
      timeoutMs: 60_000,
      ...(options.body !== undefined && { body: JSON.stringify(options.body) }),
    });
    if (status !== 200)
      throw new Error(`${line} at ${name}: ${status} ${text}\n${outputs(Object.values(this.agents))()}`);
    return JSON.parse(text || "true") as T;
  }

  until<T>(what: string, condition: () => Promise<T | false | undefined> | T | false): Promise<T> {
    return until(what, condition, { explain: outputs(Object.values(this.agents)) });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cluster[Symbol.asyncDispose]();
  }

  #writeConfig(name: Node): string {
    const { external_checks: _, ...tokens } = this.configured;
    const acl = {
      enabled: true,
      default_policy: "deny",
      token_ttl: "1s",
      enable_token_persistence: this.#persists,
      tokens,
    };
    // A busy host must not declare an agent dead, which ends its connections.
    const gossip_lan = { suspicion_mult: 60 };
    const common = {
      acl,
      gossip_lan,
      primary_datacenter: "dc1",
      retry_interval: "1s",
      retry_interval_wan: "1s",
    };
    const file = this.path(`${name}.json`);
    writeFileSync(file, JSON.stringify({ ...common, ...this.#roles()[name] }));
    return file;
  }

  #roles(): Record<Node, object> {
    const first = [this.cluster.network.address(1)];
    const encrypt = this.firstGossipKey;
    const trust = { ca_file: this.path("ca.pem"), verify_outgoing: true, verify_incoming: true };
    const pair = { cert_file: this.path("cert.pem"), key_file: this.path("key.pem") };
    const ports = { https: 8501, grpc_tls: 8503 };
    const server = {
      server: true,
      bootstrap: true,
      encrypt,
      ports,
      tls: { defaults: { ...trust, ...pair } },
    };
    const client = { ports, tls: { defaults: trust }, disable_remote_exec: false };
    const authorization = { enabled: true, static: { jwt_validation_pub_keys: [this.#issuer.publicKey] } };
    const nowSeconds = Math.floor(Date.now() / 1000);
    const intro_token = this.#issuer.issue({ iat: nowSeconds, exp: nowSeconds + 3600 });
    const check = { ttl: "1h", status: "passing" };
    return {
      primary: { ...server, auto_encrypt: { allow_tls: true }, auto_config: { authorization } },
      secondary: {
        ...server,
        datacenter: "dc2",
        retry_join_wan: first,
        enable_agent_tls_for_checks: true,
        server_name: "server.dc1.consul",
        checks: [
          { id: "mutual", name: "mutual", http: `https://${first[0]}:8501/v1/status/leader`, interval: "1s" },
        ],
      },
      encrypted: {
        ...client,
        encrypt,
        retry_join: first,
        auto_encrypt: { tls: true },
        services: [{ name: "filed", check }],
        watches: [{ type: "key", key: "watched", args: ["sh", "-c", `cat >> ${this.path("watched")}`] }],
        external_checks: {
          enabled: true,
          token: this.configured.external_checks,
          allowed_networks: [`${first[0]}/32`],
        },
      },
      configured: { ...client, auto_config: { enabled: true, intro_token, server_addresses: first } },
    };
  }
}
