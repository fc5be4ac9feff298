/** Machines on loopback for `cluster init` and `cluster join`, each with its own directories and ports. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { program } from "../../tools/harness/program.ts";

/** Returns the exit code, followed by the output. */
function cli(argv: readonly string[], input = ""): Promise<string> {
  return new Promise((resolve) => {
    execFile(program, argv, (error, stdout, stderr) =>
      resolve(`${error?.code ?? 0}: ${stderr}${stdout}`),
    ).stdin?.end(input);
  });
}

export class LocalMachine implements AsyncDisposable {
  readonly #folder = mkdtempSync(join(tmpdir(), "proconsul-joining-"));
  readonly name: string;
  /** HTTP; RPC and gossip follow. */
  readonly port: number;
  #running = new AsyncDisposableStack();
  log = "";

  static async create(name: string): Promise<LocalMachine> {
    return new LocalMachine(name, await freePortRun(3));
  }

  private constructor(name: string, port: number) {
    this.name = name;
    this.port = port;
    mkdirSync(this.path("config"));
    writeFileSync(
      this.path("config/own.hcl"),
      `ports { http = ${port}, server = ${port + 1}, serf_lan = ${port + 2}, serf_wan = -1, dns = -1, grpc_tls = -1 }
performance { raft_multiplier = 1 }
autopilot { server_stabilization_time = "100ms" }`,
    );
  }

  path(name: string): string {
    return join(this.#folder, name);
  }

  read(name: string): string {
    return readFileSync(this.path(name), "utf8");
  }

  /** Runs `cluster init` or `cluster join`. */
  setUp([verb = "", ...rest]: readonly string[], input?: string): Promise<string> {
    const flags = [
      `-node=${this.name}`,
      `-config-dir=${this.path("config")}`,
      `-data-dir=${this.path("data")}`,
    ];
    return cli(["cluster", verb, ...flags, ...rest], input);
  }

  fetch(path: string, init?: RequestInit): Promise<Response> {
    return fetch(`http://127.0.0.1:${this.port}/v1/${path}`, init);
  }

  /** Returns the printed command from the word "join" on. */
  async invite(...flags: readonly string[]): Promise<readonly string[]> {
    const own = [`-http-addr=127.0.0.1:${this.port}`, `-config-dir=${this.path("config")}`];
    const output = await cli(["cluster", "invite", ...own, ...flags]);
    if (!output.startsWith("0:")) throw new Error(output);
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
    const child = spawn(program, ["agent", `-config-dir=${this.path("config")}`]);
    for (const stream of [child.stdout, child.stderr])
      stream.on("data", (chunk: Buffer) => (this.log += chunk.toString()));
    const closed = once(child, "close");
    this.#running.defer(async () => {
      child.kill("SIGKILL");
      await closed;
    });
    await this.until("readiness", async () => (await this.fetch(probe)).ok);
  }

  async until(what: string, condition: () => Promise<boolean>): Promise<void> {
    await until(`${what} on ${this.name}`, condition, { timeoutMs: 60_000, explain: () => this.log });
  }

  kill(): Promise<void> {
    const running = this.#running;
    this.#running = new AsyncDisposableStack();
    return running.disposeAsync();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
