/** Proconsul and Consul servers in one cluster, on free local ports. */
import { join } from "node:path";
import { must } from "../../../src/lib/assert.ts";
import { LoopbackHost, type LaunchedAgent } from "../../harness/launch.ts";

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
  /** First of its ports; free ones by default. */
  readonly port?: number | undefined;
}

/** A server whose data survives a stop. Disposing removes the data. */
export class MixedServer implements AsyncDisposable {
  readonly path: string;
  readonly name: string;
  readonly port: number;
  readonly #flags: readonly string[];
  readonly #host: LoopbackHost;
  #agent: LaunchedAgent | undefined;

  private constructor({ name, path, flags = [] }: ServerProgram, host: LoopbackHost) {
    this.name = name;
    this.path = path;
    this.port = host.port("http");
    this.#flags = flags;
    this.#host = host;
  }

  static async start(program: ServerProgram): Promise<MixedServer> {
    return new MixedServer(program, await LoopbackHost.reserve(program.port));
  }

  get rpcPort(): number {
    return this.#host.port("server");
  }

  get dnsPort(): number {
    return this.#host.port("dns");
  }

  get url(): string {
    return this.#host.url;
  }

  /** Starts the server, bootstrapping or joining `leader`, and waits for a leader. */
  async run(leader?: MixedServer): Promise<void> {
    const args = [
      "agent",
      "-server",
      `-node=${this.name}`,
      `-data-dir=${join(this.#host.folder, "data")}`,
      ...this.#host.flags,
      leader === undefined ? "-bootstrap" : `-retry-join=127.0.0.1:${leader.#host.port("serf-lan")}`,
      "-hcl=disable_update_check = true, leave_on_terminate = false, performance { raft_multiplier = 10 }",
      ...this.#flags,
    ];
    this.#agent = this.#host.launch([this.path, ...args]);
    await this.until("a leader", async () => /:\d/u.test((await this.send("GET", "/v1/status/leader")).text));
  }

  /** Waits for a condition. Throws with the log's tail if the server exits or after 90 s. */
  async until(what: string, holds: () => Promise<boolean>): Promise<void> {
    const agent = must(this.#agent, "the server has been started");
    try {
      await agent.until(what, holds, { pollMs: 100 });
    } catch {
      // The launcher's error has the whole output.
      throw new Error(`${this.name} waited in vain for ${what}:\n${this.logEnd()}`);
    }
  }

  /** Returns the end of the server's output, or the beginning of its panic. */
  logEnd(): string {
    const log = this.#agent?.output ?? "";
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
    await this.#agent?.end("SIGKILL");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#host[Symbol.asyncDispose]();
  }
}
