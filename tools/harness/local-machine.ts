/** Machines on loopback for `cluster init` and `cluster join`, each with its own directories and ports. */
import { mkdirSync } from "node:fs";
import { until } from "../../src/runtime/testing/until.ts";
import { program } from "./program.ts";
import { LoopbackHost, type LaunchedAgent, type LaunchOptions } from "./launch.ts";
import { BaseMachine } from "./machine.ts";

const quickSettings = `performance { raft_multiplier = 1 }
autopilot { server_stabilization_time = "100ms" }`;

interface MachineOptions {
  /** HCL that replaces the short timeouts. */
  readonly settings?: string;
  /** Also opens DNS, WAN gossip and gRPC. */
  readonly hasAllPorts?: boolean;
  readonly env?: LaunchOptions["env"];
  /** Defaults to this checkout's. */
  readonly program?: string | undefined;
}

export class LocalMachine extends BaseMachine implements AsyncDisposable {
  /** HTTP; RPC and gossip follow. */
  readonly port: number;
  readonly #host: LoopbackHost;
  readonly #program: string;
  readonly #env: LaunchOptions["env"];

  static async create(name: string, options: MachineOptions = {}): Promise<LocalMachine> {
    return new LocalMachine(name, await LoopbackHost.reserve(), options);
  }

  private constructor(name: string, host: LoopbackHost, options: MachineOptions) {
    super(name, host.folder);
    const { settings = quickSettings, hasAllPorts = false, env } = options;
    this.port = host.port("http");
    this.#host = host;
    this.#env = env;
    this.#program = options.program ?? program;
    const ports = ["http", "server", "serf_lan", "serf_wan", "dns", "grpc_tls"].map(
      (key, at) => `${key} = ${at < 3 || hasAllPorts ? this.port + at : -1}`,
    );
    mkdirSync(this.path("config"));
    this.write("config/own.hcl", `ports { ${ports.join(", ")} }\n${settings}`);
  }

  override get url(): string {
    return this.#host.url;
  }

  protected override launch(argv: readonly string[], options?: LaunchOptions): LaunchedAgent {
    return this.#host.launch([this.#program, ...argv], {
      ...options,
      env: { ...this.#env, ...options?.env },
    });
  }

  /** Runs `cluster init` or `cluster join`. Returns the exit code, followed by the output. */
  async setUp([verb = "", ...rest]: readonly string[], input?: string): Promise<string> {
    const folders = [`-config-dir=${this.path("config")}`, `-data-dir=${this.path("data")}`];
    const { code, output } = await this.execute(
      ["cluster", verb, `-node=${this.name}`, ...folders, ...rest],
      { input },
    );
    return `${code}: ${output}`;
  }

  /** Returns the printed command from the word "join" on. */
  async invite(...flags: readonly string[]): Promise<readonly string[]> {
    const own = [`-http-addr=127.0.0.1:${this.port}`, `-config-dir=${this.path("config")}`];
    const output = await this.runOk(["cluster", "invite", ...own, ...flags]);
    return /^proconsul cluster (.*)/mu.exec(output)?.[1]?.split(" ") ?? [];
  }

  /** Sends a request to `agent` with this machine's management token. A body makes it a PUT. */
  manage(agent: LocalMachine, path: string, body?: string | ArrayBuffer): Promise<Response> {
    const headers = { "X-Consul-Token": this.read("config/management.token").trim() };
    return agent.fetch(path, body === undefined ? { headers } : { headers, body, method: "PUT" });
  }

  /** Retries during an election. */
  async saveSnapshot(): Promise<ArrayBuffer> {
    let archive = new ArrayBuffer(0);
    await this.until("a snapshot", async () => {
      const response = await this.manage(this, "snapshot");
      archive = await response.arrayBuffer();
      return response.ok;
    });
    return archive;
  }

  /** Resolves when `probe` succeeds. A ready server votes. */
  async start(probe = "agent/ready"): Promise<void> {
    this.launchAgent();
    await this.until("readiness", async () => (await this.fetch(probe)).ok);
  }

  async until(what: string, condition: () => Promise<boolean>): Promise<void> {
    await until(`${what} on ${this.name}`, condition, { timeoutMs: 60_000, explain: () => this.output });
  }

  kill(): Promise<void> {
    return this.stop("SIGKILL");
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#host[Symbol.asyncDispose]();
  }
}
