/** Owns the processes and files of one program with one data set. */
import { mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LaunchedAgent, LoopbackHost } from "../../tools/harness/launch.ts";
import { Agent, type Role } from "./agent.ts";
import { PeakMeter, readMemory, type Memory } from "./meter.ts";

/** Memory has settled once no agent's has fallen by more than this within a quarter of the settling time. */
const settledDropMib = 2;
const settleStepsMin = 4;
const settleStepsMax = 16;

export interface Contender {
  readonly program: string;
  readonly isConsul: boolean;
}

export class Testbed implements AsyncDisposable {
  readonly #folder = realpathSync(mkdtempSync(join(tmpdir(), "proconsul-bench-")));
  readonly #agents: Agent[] = [];
  readonly #contender: Contender;

  constructor(contender: Contender) {
    this.#contender = contender;
  }

  archivePath(name: string): string {
    return join(this.#folder, `${name}.snap`);
  }

  async startAgent(role: Role): Promise<Agent> {
    const agent = new Agent(await LoopbackHost.reserve(), this.#contender.program, role);
    this.#agents.push(agent);

    await agent.untilServes(role === "leader" ? "/v1/catalog/nodes?consistent" : "/v1/agent/members");
    return agent;
  }

  async startClientOf(server: Agent): Promise<Agent> {
    const client = await this.startAgent("client");
    await client.join(server);
    await client.untilServes("/v1/catalog/nodes");
    return client;
  }

  /** Runs a `snapshot` subcommand, and returns its peak memory. */
  async runCli(args: readonly string[]): Promise<Memory> {
    const tempDir = mkdtempSync(join(this.#folder, "tmp-"));
    await using command = new LaunchedAgent([this.#contender.program, "snapshot", ...args], {
      env: { TMPDIR: tempDir },
    });
    using meter = new PeakMeter({ pid: command.pid, tempDir });

    const output = await command.finalOutput;
    if (command.process.exitCode !== 0) throw new Error(`snapshot ${args.join(" ")}: ${output}`);
    return meter.readPeak();
  }

  /** Leaves all agents idle for at least `seconds`, and until their memory stops falling. */
  async settle(seconds: number): Promise<void> {
    // Proconsul collects garbage when it is idle. Go would wait for two minutes.
    if (this.#contender.isConsul)
      await Promise.all(this.#agents.map((agent) => agent.http.get("/debug/pprof/heap?gc=1")));

    for (let step = 1; step <= settleStepsMax; step += 1) {
      const earlier = this.#agents.map((agent) => ({ agent, totalMib: readMemory(agent).totalMib }));
      await Bun.sleep((seconds * 1_000) / settleStepsMin);

      const isSteady = earlier.every(
        ({ agent, totalMib }) => totalMib - readMemory(agent).totalMib <= settledDropMib,
      );
      if (isSteady && step >= settleStepsMin) return;
    }
    console.error("warning: memory is still falling; raise --settle");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#agents.map((agent) => agent[Symbol.asyncDispose]()));
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
