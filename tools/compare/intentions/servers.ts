/** Proconsul and Consul servers in one cluster, on free local ports. */
import { spawn, type ChildProcess } from "node:child_process";
import { mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePortRun } from "../../harness/free-ports.ts";

const portNames = ["http", "dns", "server", "serf-lan", "serf-wan", "grpc", "grpc-tls"];
const readyDeadlineMs = 90_000;

export interface Answer {
  readonly status: number;
  readonly text: string;
}

export interface ServerProgram {
  /** Also the node name. */
  readonly name: string;
  readonly path: string;
  /** Extra flags. */
  readonly flags?: readonly string[];
  /** First of its seven ports; free ones by default. */
  readonly port?: number | undefined;
}

/** A server whose data survives a stop. Disposing removes the data. */
export class MixedServer implements AsyncDisposable {
  readonly path: string;
  readonly name: string;
  readonly port: number;
  readonly #flags: readonly string[];
  readonly #folder: string;
  #child: ChildProcess | undefined;

  private constructor({ name, path, flags = [] }: ServerProgram, port: number) {
    this.name = name;
    this.path = path;
    this.port = port;
    this.#flags = flags;
    this.#folder = mkdtempSync(join(tmpdir(), `mixed-${name}-`));
  }

  static async start(program: ServerProgram): Promise<MixedServer> {
    return new MixedServer(program, program.port ?? (await freePortRun(portNames.length)));
  }

  get rpcPort(): number {
    return this.port + portNames.indexOf("server");
  }

  get dnsPort(): number {
    return this.port + portNames.indexOf("dns");
  }

  get url(): string {
    return `http://127.0.0.1:${this.port}`;
  }

  /** Starts the server, bootstrapping or joining `leader`, and waits for a leader. */
  async run(leader?: MixedServer): Promise<void> {
    const log = openSync(join(this.#folder, "log"), "a");
    const args = [
      "agent",
      "-server",
      `-node=${this.name}`,
      "-bind=127.0.0.1",
      "-client=127.0.0.1",
      `-data-dir=${join(this.#folder, "data")}`,
      ...portNames.map((one, at) => `-${one}-port=${this.port + at}`),
      leader === undefined ? "-bootstrap" : `-retry-join=127.0.0.1:${leader.port + 3}`,
      "-hcl=disable_update_check = true, leave_on_terminate = false, performance { raft_multiplier = 10 }",
      ...this.#flags,
    ];
    this.#child = spawn(this.path, args, { stdio: ["ignore", log, log] });
    await this.until("a leader", async () => /:\d/u.test((await this.send("GET", "/v1/status/leader")).text));
  }

  /** Waits for a condition. Throws with the log's tail if the server exits or after 90 s. */
  async until(what: string, holds: () => Promise<boolean>): Promise<void> {
    const deadlineMs = performance.now() + readyDeadlineMs;
    while (!(await holds().catch(() => false))) {
      if (this.#child?.exitCode === null && performance.now() < deadlineMs) {
        await Bun.sleep(100);
        continue;
      }
      throw new Error(`${this.name} waited in vain for ${what}:\n${this.logEnd()}`);
    }
  }

  /** Returns the end of the server's output, or the beginning of its panic. */
  logEnd(): string {
    const log = readFileSync(join(this.#folder, "log"), "utf8");
    const panic = log.lastIndexOf("\npanic: ");
    return panic < 0 ? log.slice(-3000) : log.slice(panic, panic + 3000);
  }

  async send(method: string, path: string, body?: unknown): Promise<Answer> {
    const payload = body === undefined || body instanceof Uint8Array ? body : JSON.stringify(body);
    const signal = AbortSignal.timeout(60_000);
    const response = await fetch(this.url + path, { method, signal, ...(payload && { body: payload }) });
    return { status: response.status, text: await response.text() };
  }

  /** Downloads a snapshot archive. */
  async snapshot(query = ""): Promise<Uint8Array> {
    const response = await fetch(`${this.url}/v1/snapshot${query}`);
    if (!response.ok) throw new Error(`${this.name} gives no snapshot: ${await response.text()}`);
    return response.bytes();
  }

  async stop(): Promise<void> {
    const child = this.#child;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const gone = new Promise((resolve) => child.once("exit", resolve));
    child.kill("SIGKILL");
    await gone;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
