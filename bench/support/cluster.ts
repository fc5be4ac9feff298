/** Starts the benchmarks' clusters. Each agent has a loopback address of its own, and the default ports. */
import { execFile } from "node:child_process";
import { randomBytes, randomInt, randomUUID } from "node:crypto";
import { copyFileSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { must } from "../../src/lib/assert.ts";
import { LaunchedAgent } from "../../tools/harness/launch.ts";
import { requireRuntimeSettings } from "../../tools/harness/runtime-settings.ts";
import { forEachConcurrently, HttpClient } from "./http-client.ts";

export const ports = { rpc: 8300, http: 8500, https: 8501, grpc: 8502, dns: 8600 };
export const fastRaft = { performance: { raft_multiplier: 1 } };
const firstSpareNetwork = 240;
const deadlineMs = 120_000;
/** Starting 100 agents together would saturate the CPU for a minute and cause missed probes. */
const startConcurrency = 5;

export interface Layout {
  readonly program: string;
  /** Default: 3. */
  readonly serverCount?: number;
  readonly clientCount?: number;
  readonly config?: object;
  readonly clientConfig?: object;
  /** Turns the audit log off on the last client agent. */
  readonly hasUnauditedClient?: boolean;
  /** The management token of `config`. */
  readonly token?: string;
  /** Runs `cluster init` and `cluster join`. A program without them gets equivalent settings. */
  readonly isSecured?: boolean;
  /** Gives the equivalent settings also to a program that has `cluster init`. */
  readonly skipsInit?: boolean;
  /** Replaces the agent with another program, whose readiness the caller awaits. */
  readonly command?: (at: number, configFile: string) => readonly string[];
}

export async function jsonOf<T>(reply: Promise<{ readonly body: Buffer }>): Promise<T> {
  return JSON.parse((await reply).body.toString()) as T;
}

export async function until<T>(what: string, condition: () => Promise<T | undefined>): Promise<T> {
  let failure: unknown;
  for (const endMs = performance.now() + deadlineMs; performance.now() < endMs; await Bun.sleep(5)) {
    const value = await condition().catch((error: unknown) => void (failure = error));
    if (value !== undefined) return value;
  }
  throw new Error(`waited too long for ${what}: ${String(failure)}`);
}

export class Member implements AsyncDisposable {
  readonly address: string;
  readonly url: string;
  /** Sends the management token. */
  readonly http: HttpClient;
  agent: LaunchedAgent;
  readonly #argv: readonly string[];

  constructor(address: string, argv: readonly string[], token: string) {
    this.address = address;
    this.url = `http://${address}:${ports.http}`;
    this.http = new HttpClient(this.url, { "X-Consul-Token": token });
    this.#argv = argv;
    this.agent = this.start();
  }

  start(): LaunchedAgent {
    return (this.agent = new LaunchedAgent(this.#argv, { output: "discard" }));
  }

  async term(): Promise<number> {
    const self = await jsonOf<{ Stats: { raft: Record<string, string> } }>(this.http.get("/v1/agent/self"));
    return Number(self.Stats.raft["term"]);
  }

  /** Waits until the response contains `text` at least `count` times. */
  untilLists(path: string, text: string, count = 1): Promise<void> {
    const holds = async (): Promise<boolean> =>
      (await this.http.get(path)).body.toString().split(text).length > count;
    return this.agent.until(`${path} at ${this.address}`, holds, { pollMs: 200 });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.http[Symbol.dispose]();
    await this.agent.end("SIGKILL");
  }
}

/** Disposing kills the agents and removes their data. */
export class Cluster implements AsyncDisposable {
  readonly folder = mkdtempSync(join(tmpdir(), "proconsul-bench-"));
  readonly servers: Member[] = [];
  readonly clients: Member[] = [];
  readonly #prefix = `127.${randomInt(10, 210)}`;
  readonly #network = `${this.#prefix}.${randomInt(firstSpareNetwork)}`;
  readonly #gossipKey = randomBytes(32).toString("base64");
  #program = "";
  #token = "";
  #hasInit = false;

  /** The management token. */
  get token(): string {
    return this.#token;
  }

  get first(): Member {
    return must(this.servers[0], "the cluster has started");
  }

  addressOf(at: number): string {
    return `${this.#network}.${at + 1}`;
  }

  /** Returns the first three numbers of a further /24, for `addClient`. */
  spareNetwork(at: number): string {
    return `${this.#prefix}.${firstSpareNetwork + at}`;
  }

  /** Returns the files that a secured cluster's CA has issued. */
  certificate(role: "server" | "client"): Record<"ca_file" | "cert_file" | "key_file", string> {
    const stem = join(this.folder, `dc1-${role}-consul-0`);
    const ca = join(this.folder, "consul-agent-ca.pem");
    return { ca_file: ca, cert_file: `${stem}.pem`, key_file: `${stem}-key.pem` };
  }

  /** Resolves when each agent is in the catalog, and all servers vote. */
  async start(layout: Layout): Promise<void> {
    const { program, serverCount = 3, clientCount = 0, isSecured = false, command } = layout;
    this.#program = program.includes("/") ? resolve(program) : program;
    this.#token = layout.token ?? (isSecured ? randomUUID() : "");
    const mayInit = isSecured && command === undefined && layout.skipsInit !== true;
    this.#hasInit = mayInit && /^\s+cluster\s/mu.test(await this.#run("-help"));
    if (isSecured && !this.#hasInit) await this.#createCertificates();
    const register = async (member: Member): Promise<void> => {
      if (command !== undefined) return;
      await member.untilLists("/v1/catalog/nodes", `"${member.address}"`);
      requireRuntimeSettings(member.agent.pid);
    };
    for (let at = 0; at < serverCount; at += 1) await this.#launch(at, layout);
    for (const server of this.servers) await register(server);
    await forEachConcurrently({ count: clientCount, concurrency: startConcurrency }, async (at) =>
      register(await this.#launch(serverCount + at, layout)),
    );
    if (this.#hasInit)
      await this.first.untilLists("/v1/operator/raft/configuration", '"Voter":true', serverCount);
  }

  /** Adds a client agent to a secured cluster. */
  addClient(address: string, clientConfig: object): Promise<Member> {
    const serverCount = this.servers.length;
    const layout = { program: this.#program, serverCount, clientConfig, isSecured: true };
    return this.#launch(serverCount + this.clients.length, layout, address);
  }

  async #createCertificates(): Promise<void> {
    for (const line of ["ca create", "cert create -server", "cert create -client"])
      await this.#run("tls", ...line.split(" "));
  }

  leader(): Promise<Member> {
    return until("a leader", async () => {
      for (const one of this.servers) {
        const address = await jsonOf<string>(one.http.get("/v1/status/leader")).catch(() => "");
        if (address.startsWith(`${one.address}:`)) return one;
      }
      return undefined;
    });
  }

  async follower(): Promise<Member> {
    const leader = await this.leader();
    return this.servers.find((one) => one !== leader) ?? leader;
  }

  async term(): Promise<number> {
    return (await this.leader()).term();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.servers, ...this.clients].map((one) => one[Symbol.asyncDispose]()));
    rmSync(this.folder, { recursive: true, force: true });
  }

  async #run(...args: readonly string[]): Promise<string> {
    const { stdout, stderr } = await promisify(execFile)(this.#program, args, { cwd: this.folder });
    return stdout || stderr;
  }

  async #launch(at: number, layout: Layout, address = this.addressOf(at)): Promise<Member> {
    const { serverCount = 3 } = layout;
    const isServer = at < serverCount;
    const configDir = join(this.folder, `config${at}`);
    const dataDir = join(this.folder, `data${at}`);
    const settings = {
      node_name: `n${at}`,
      server: isServer,
      bind_addr: address,
      client_addr: address,
      data_dir: dataDir,
      log_level: "err",
      disable_update_check: true,
      ...(!this.#hasInit && {
        retry_join: Array.from({ length: serverCount }, (_, server) => this.addressOf(server)),
        retry_interval: "1s",
        ...(layout.isSecured === true && this.#equivalentSettings(isServer)),
      }),
      ...layout.config,
      ...(layout.hasUnauditedClient === true &&
        at === serverCount + (layout.clientCount ?? 0) - 1 && { audit: { enabled: false } }),
    };
    const file = join(configDir, "bench.json");
    await Bun.write(file, JSON.stringify(settings));
    if (!isServer) await Bun.write(join(configDir, "client.json"), JSON.stringify(layout.clientConfig ?? {}));
    const flags = [`-config-dir=${configDir}`, `-data-dir=${dataDir}`];
    if (this.#hasInit) await (at === 0 ? this.#init(configDir, flags) : this.#join(isServer, flags));
    else if (isServer) flags.push(`-bootstrap-expect=${serverCount}`);
    const member = new Member(
      address,
      layout.command?.(at, file) ?? [this.#program, "agent", ...flags],
      this.#token,
    );
    (isServer ? this.servers : this.clients).push(member);
    if (this.#hasInit) await member.untilLists("/v1/catalog/nodes", `"${address}"`);
    return member;
  }

  async #init(configDir: string, flags: readonly string[]): Promise<void> {
    await this.#run("cluster", "init", ...flags);
    this.#token = readFileSync(join(configDir, "management.token"), "utf8").trim();
    copyFileSync(join(configDir, "tls/ca.pem"), this.certificate("client").ca_file);
    await this.#run("tls", "cert", "create", "-client", `-key=${join(configDir, "tls/ca-key.pem")}`);
  }

  async #join(isServer: boolean, flags: readonly string[]): Promise<void> {
    const access = [`-http-addr=${this.first.url}`, `-token=${this.#token}`];
    const line = await this.#run("cluster", "invite", ...access, `-server=${isServer}`);
    await this.#run("cluster", "join", ...flags, ...line.trim().split(" ").slice(3));
  }

  /** Returns the security, DNS cache and Raft timing of `cluster init` and `cluster join`. */
  #equivalentSettings(isServer: boolean): object {
    const token = this.#token;
    const tokens = { agent: token, default: token, ...(isServer && { initial_management: token }) };
    const files = this.certificate(isServer ? "server" : "client");
    return {
      ...(isServer ? fastRaft : { dns_config: { use_cache: true } }),
      encrypt: this.#gossipKey,
      acl: { enabled: true, default_policy: "deny", tokens },
      tls: {
        defaults: { ...files, verify_incoming: true, verify_outgoing: true },
        internal_rpc: { verify_server_hostname: true },
      },
    };
  }
}
