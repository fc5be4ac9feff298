/** A machine with its own network namespace and directories. */
import { execFileSync } from "node:child_process";
import { Resolver } from "node:dns/promises";
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { LaunchedAgent } from "../harness/launch.ts";
import type { TestNetwork } from "../harness/test-network.ts";
import type { CommandTally } from "./command-tally.ts";

export const machineCount = 4;
export const serverCount = 3;
/** Runs the copies. Its address follows those of the other machines. */
export const spareHost = machineCount + 1;
const addressesPerMachine = 3;
const commandTimeoutMs = 90_000;

const userSettings = `client_addr = "0.0.0.0"
retry_interval = "500ms"
ports { serf_wan = -1 }
performance { raft_multiplier = 2, rpc_hold_timeout = "2s" }
autopilot { server_stabilization_time = "100ms" }
gossip_lan { probe_interval = "500ms", probe_timeout = "300ms", suspicion_mult = 3 }
`;

export interface MachineDeps {
  readonly commands: CommandTally;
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

export class Machine implements AsyncDisposable {
  name: string;
  isServer: boolean;
  program: string;
  /** Flags of an agent that no `init` or `join` has configured. */
  agentFlags: readonly string[] = [];
  /** Arguments of its last successful `cluster join`. */
  lastJoin: readonly string[] | undefined;
  readonly #host: number;
  readonly #folder: string;
  readonly #deps: MachineDeps;
  #moves = 0;
  #agent: LaunchedAgent | undefined;

  constructor(host: number, program: string, deps: MachineDeps) {
    this.isServer = host <= serverCount;
    this.name = host === spareHost ? "spare" : `${this.isServer ? "server" : "client"}-${host}`;
    this.program = program;
    this.#host = host;
    this.#deps = deps;
    this.#folder = join(deps.folder, this.name);
    this.#applyAddress();
    this.reinstall();
  }

  get address(): string {
    if (this.#host === spareHost) return this.#deps.network.address(machineCount * addressesPerMachine + 1);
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
    return join(this.#folder, name);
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

  #ip(...words: readonly string[]): void {
    const [file, ...argv] = this.#deps.network.on(this.#host, ["ip", ...words]);
    execFileSync(file, argv);
  }

  #applyAddress(): void {
    this.#ip("-4", "addr", "flush", "dev", "eth0");
    this.#ip("addr", "add", `${this.address}/28`, "dev", "eth0");
  }

  changeAddress(): void {
    this.#moves += 1;
    this.#applyAddress();
    this.#deps.log(`${this.name}: moves to ${this.address}`);
  }

  /** Drops this machine's packets to `others` until disposed. */
  isolateFrom(others: readonly Machine[]): Disposable {
    const routes = new DisposableStack();
    for (const { address } of others) {
      this.#ip("route", "add", "blackhole", address);
      routes.defer(() => this.#ip("route", "del", "blackhole", address));
    }
    return routes;
  }

  /** Copies the disk of a machine that is paused meanwhile, as a hypervisor does. */
  copyDisk(original: Machine): void {
    this.#deps.log(`${this.name}: becomes a clone of ${original.name}`);
    original.#agent?.process.kill("SIGSTOP");
    try {
      execFileSync("cp", ["-a", original.path("config"), original.path("data"), this.path("")]);
    } finally {
      original.#agent?.process.kill("SIGCONT");
    }
    // A real clone has the same paths, and cannot see the lock's owner.
    this.erase("data/proconsul.lock");
    for (const name of ["config/cluster-node.hcl", "config/cluster-security.hcl"])
      this.write(name, `${this.read(name).replaceAll(original.path(""), this.path(""))}\n`);
    this.name = original.name;
    this.isServer = original.isServer;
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
    this.#deps.commands.addAdvice(output);
    if (command.process.exitCode === 0) this.#deps.commands.addSuccess(argv);
    return { isOk: command.process.exitCode === 0, output };
  }

  /** Returns the output. Rejects unless the command exits with 0. */
  async runOk(argv: readonly string[], token?: string): Promise<string> {
    const { isOk, output } = await this.run(argv, token);
    if (!isOk) throw new Error(`${argv.join(" ")} on ${this.name}: ${output}`);
    return output;
  }

  async start(): Promise<void> {
    if (this.isRunning) return;
    await this.stop();
    this.#agent = this.#launch(["agent", `-config-dir=${this.path("config")}`, ...this.agentFlags]);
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

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop("SIGKILL");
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
