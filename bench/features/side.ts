/** One program's server and client agent, and the meters of its commands and requests. */
import { must } from "../../src/lib/assert.ts";
import { Cluster, type Member } from "../support/cluster.ts";
import { totalCpuMeter } from "../support/meters.ts";

/** Costs by their units. */
type Costs = Readonly<Record<string, number>>;

export interface Feature {
  readonly name: string;
  /** The smaller input; the larger is tenfold. */
  readonly size: number;
  prepare(side: Side, size: number): Promise<unknown>;
  measure(side: Side, size: number): Promise<Costs>;
}

const mebibyte = 1024 * 1024;

/** Disposing kills the agents and the daemons. */
export class Side implements AsyncDisposable {
  readonly cluster = new Cluster();
  readonly #program: string;
  readonly #daemons: Bun.Subprocess[] = [];

  constructor(program: string) {
    this.#program = program;
  }

  get server(): Member {
    return this.cluster.first;
  }

  get client(): Member {
    return must(this.cluster.clients[0], "the cluster has started");
  }

  start(): Promise<void> {
    const layout = { program: this.#program, serverCount: 1, clientCount: 1 };
    return this.cluster.start({ ...layout, isSecured: true, skipsInit: true });
  }

  /** Starts a command whose CPU time counts with that of the agents. */
  startDaemon(...args: readonly string[]): void {
    this.#daemons.push(this.#spawn(args));
  }

  /** Runs `count` operations in sequence. Returns the CPU time of the agents and daemons for one, in milliseconds. */
  async cpuMsEach(count: number, operate: (at: number) => Promise<unknown>): Promise<number> {
    const processes = [this.server.agent, this.client.agent, ...this.#daemons];
    const cpuMs = totalCpuMeter(processes.map(({ pid }) => pid));
    for (let at = 0; at < count; at += 1) await operate(at);
    return cpuMs() / count;
  }

  /** Runs a command against the client agent. Linux reports no peak below the memory of this process. */
  async runCommand(line: string): Promise<{ readonly costs: Costs; readonly peakMib: number }> {
    const command = this.#spawn(line.split(" "));
    const agentsMs = await this.cpuMsEach(1, () => command.exited);
    if (command.exitCode !== 0) throw new Error(`${this.#program} ${line} failed`);

    const { cpuTime, maxRSS } = must(command.resourceUsage(), "the command has ended");
    const commandMs = Number(cpuTime.total) / 1_000;
    const costs = { "CPU ms": commandMs + agentsMs, "CPU ms of the command alone": commandMs };
    return { costs, peakMib: maxRSS / mebibyte };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const daemon of this.#daemons) daemon.kill("SIGKILL");
    await this.cluster[Symbol.asyncDispose]();
  }

  #spawn(args: readonly string[]): Bun.Subprocess {
    const env = { ...process.env, CONSUL_HTTP_ADDR: this.client.url, CONSUL_HTTP_TOKEN: this.cluster.token };
    return Bun.spawn([this.#program, ...args], { env, stdout: "ignore", stderr: "ignore" });
  }
}
