/** A machine with its own network namespace and directories. */
import { execFileSync } from "node:child_process";
import { Resolver } from "node:dns/promises";
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { LaunchedAgent } from "../harness/launch.ts";
import type { TestNetwork } from "../harness/test-network.ts";

export const machineCount = 4;
export const serverCount = 3;
const addressesPerMachine = 3;
const commandTimeoutMs = 90_000;

const userSettings = `client_addr = "0.0.0.0"
retry_interval = "500ms"
ports { serf_wan = -1 }
performance { raft_multiplier = 2, rpc_hold_timeout = "2s" }
autopilot { server_stabilization_time = "100ms" }
gossip_lan { probe_interval = "500ms", probe_timeout = "300ms", suspicion_mult = 3 }
`;

interface MachineDeps {
  readonly network: TestNetwork;
  readonly folder: string;
  readonly log: (line: string) => void;
}

export interface CommandResult {
  readonly isOk: boolean;
  readonly output: string;
}

export interface ApiRequest {
  readonly token: string;
  /** PUT with a body, and GET without. */
  readonly method?: string;
  readonly body?: string;
}

export class Machine {
  readonly name: string;
  readonly isServer: boolean;
  program: string;
  /** Arguments of its last successful `cluster join`. */
  lastJoin: readonly string[] | undefined;
  readonly #host: number;
  readonly #deps: MachineDeps;
  #moves = 0;
  #agent: LaunchedAgent | undefined;

  constructor(host: number, program: string, deps: MachineDeps) {
    this.isServer = host <= serverCount;
    this.name = `${this.isServer ? "server" : "client"}-${host}`;
    this.program = program;
    this.#host = host;
    this.#deps = deps;
    this.reinstall();
  }

  get address(): string {
    return this.#deps.network.address(this.#host + machineCount * (this.#moves % addressesPerMachine));
  }

  get isRunning(): boolean {
    return this.#agent?.isRunning === true;
  }

  /** Log of the agent, unless the operator has stopped it. */
  get output(): string {
    return this.#agent?.output ?? "";
  }

  path(name: string): string {
    return join(this.#deps.folder, this.name, name);
  }

  /** Returns "" for a missing file. */
  read(name: string): string {
    return existsSync(this.path(name)) ? readFileSync(this.path(name), "utf8").trim() : "";
  }

  write(name: string, text: string): void {
    writeFileSync(this.path(name), text);
  }

  erase(name: string): void {
    this.#deps.log(`${this.name}: erases ${name}`);
    rmSync(this.path(name), { recursive: true, force: true });
  }

  reinstall(): void {
    for (const name of ["config", "data"]) this.erase(name);
    mkdirSync(this.path("config"), { recursive: true });
    this.write("config/user.hcl", userSettings);
    this.lastJoin = undefined;
  }

  changeAddress(): void {
    const change = (verb: string): void => {
      const [file, ...argv] = this.#deps.network.on(this.#host, [
        "ip",
        "addr",
        verb,
        `${this.address}/28`,
        "dev",
        "eth0",
      ]);
      execFileSync(file, argv);
    };
    change("del");
    this.#moves += 1;
    change("add");
    this.#deps.log(`${this.name}: moves to ${this.address}`);
  }

  #launch(argv: readonly string[], token = ""): LaunchedAgent {
    this.#deps.log(`${this.name}$ ${argv.join(" ")}`);
    // The optimizing compilers cost short-lived processes more than they save.
    const env = { BUN_JSC_useDFGJIT: "0", CONSUL_HTTP_ADDR: "127.0.0.1:8500", CONSUL_HTTP_TOKEN: token };
    return new LaunchedAgent(this.#deps.network.on(this.#host, [this.program, ...argv]), { env });
  }

  async run(argv: readonly string[], token?: string): Promise<CommandResult> {
    const command = this.#launch(argv, token);
    const timer = setTimeout(() => command.process.kill("SIGKILL"), commandTimeoutMs);
    const output = await command.finalOutput;
    clearTimeout(timer);
    this.#deps.log(`exit ${command.process.exitCode}: ${output.trim()}`);
    return { isOk: command.process.exitCode === 0, output };
  }

  async start(): Promise<void> {
    if (this.isRunning) return;
    await this.stop();
    this.#agent = this.#launch(["agent", `-config-dir=${this.path("config")}`]);
  }

  async stop(signal: "SIGTERM" | "SIGKILL" = "SIGTERM"): Promise<void> {
    const agent = this.#agent;
    if (agent === undefined) return;
    this.#agent = undefined;
    this.#deps.log(`${this.name}: ${signal}`);
    const timer = setTimeout(() => agent.process.kill("SIGKILL"), commandTimeoutMs);
    await agent.end(signal);
    clearTimeout(timer);
    appendFileSync(this.path("agent.log"), await agent.finalOutput);
  }

  /** Rejects unless the status is 200. */
  async call<T>(
    path: string,
    { token, body, method = body === undefined ? "GET" : "PUT" }: ApiRequest,
  ): Promise<T> {
    const response = await fetch(`http://${this.address}:8500/v1/${path}`, {
      method,
      body: body ?? null,
      headers: { "X-Consul-Token": token },
      signal: AbortSignal.timeout(10_000),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${path} on ${this.name}: ${response.status} ${text}`);
    return JSON.parse(text || "null") as T;
  }

  resolve(name: string): Promise<string[]> {
    const resolver = new Resolver({ timeout: 1_000, tries: 1 });
    resolver.setServers([`${this.address}:8600`]);
    return resolver.resolve4(name);
  }
}
