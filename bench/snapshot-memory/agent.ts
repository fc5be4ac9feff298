/** Runs durable agents, each with a TMPDIR of its own. */
import { mkdirSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { noUpdateCheck, type LaunchedAgent, type LoopbackHost } from "../../tools/harness/launch.ts";
import { run } from "../../tools/harness/programs.ts";
import { requireRuntimeSettings } from "../../tools/harness/runtime-settings.ts";
import { jsonOf } from "../support/cluster.ts";
import { HttpClient } from "../support/http-client.ts";
import type { MeteredProcess } from "./meter.ts";

const timeoutMs = 600_000;
/** A leader forms a cluster of its own. The others wait for `join`. */
const roleFlags = { leader: ["-server", "-bootstrap-expect=1"], follower: ["-server"], client: [] };
export type Role = keyof typeof roleFlags;

/** Disposing kills the agent and removes its directory. */
export class Agent implements MeteredProcess, AsyncDisposable {
  readonly host: LoopbackHost;
  readonly http: HttpClient;
  readonly tempDir: string;
  readonly #argv: readonly string[];
  #process: LaunchedAgent;

  constructor(host: LoopbackHost, program: string, role: Role) {
    this.host = host;
    this.http = new HttpClient(host.url);
    this.tempDir = join(realpathSync(host.folder), "tmp");
    mkdirSync(this.tempDir);

    const identity = [`-node=${role}-${host.port("http")}`, `-data-dir=${join(host.folder, "data")}`];
    const settings = ["-log-level=err", "-hcl=enable_debug=true", noUpdateCheck];
    this.#argv = [program, "agent", ...roleFlags[role], ...identity, ...settings, ...host.flags];
    this.#process = this.#launch();
  }

  get pid(): number {
    return this.#process.pid;
  }

  /** Resolves right after the exec. */
  async restart(): Promise<void> {
    await this.#process.end("SIGTERM");
    this.#process = this.#launch();
  }

  async untilServes(path: string): Promise<void> {
    const serves = async (): Promise<boolean> => (await this.http.get(path)).body.length > 0;
    await this.#process.until(path, serves, { timeoutMs, pollMs: 100 });
    requireRuntimeSettings(this.pid);
  }

  async appliedIndex(): Promise<number> {
    const self = await jsonOf<{ Stats: { raft: { applied_index: string } } }>(
      this.http.get("/v1/agent/self"),
    );
    return Number(self.Stats.raft.applied_index);
  }

  untilApplies(index: number): Promise<void> {
    const hasApplied = async (): Promise<boolean> => (await this.appliedIndex()) >= index;
    return this.#process.until(`index ${index}`, hasApplied, { timeoutMs, pollMs: 250 });
  }

  async join(other: Agent): Promise<void> {
    await this.http.put(`/v1/agent/join/127.0.0.1:${other.host.port("serf-lan")}`);
  }

  async isLeader(): Promise<boolean> {
    return (await jsonOf<string>(this.http.get("/v1/status/leader"))).endsWith(
      `:${this.host.port("server")}`,
    );
  }

  /** Writes a key, so that the next save cannot reuse a snapshot. */
  async advanceIndex(): Promise<void> {
    await this.http.put("/v1/kv/marker", performance.now());
  }

  save(archive: string): Promise<void> {
    return this.#transfer("--output", archive);
  }

  restore(archive: string): Promise<void> {
    return this.#transfer("--upload-file", archive);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.http[Symbol.dispose]();
    await this.host[Symbol.asyncDispose]();
  }

  #launch(): LaunchedAgent {
    return this.host.launch(this.#argv, { env: { TMPDIR: this.tempDir } });
  }

  /** Uses another process, so that the transfer delays no sample. */
  async #transfer(...args: readonly string[]): Promise<void> {
    const flags = ["-sS", "--fail-with-body", "--noproxy", "*", "--max-time", String(timeoutMs / 1_000)];
    await run("curl", [...flags, "--header", "Expect:", ...args, `${this.host.url}/v1/snapshot`]);
  }
}
