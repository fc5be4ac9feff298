/** Servers under test: real processes, each with its own address and data directory. */
import { spawnSync } from "node:child_process";
import { mkdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { must } from "../../src/lib/assert.ts";
import { Cluster, type ClusterAgent } from "../harness/cluster.ts";
import type { TestNetwork } from "../harness/test-network.ts";
import { Clocks, clockLibrary } from "./clocks.ts";
import { exchange, httpPort } from "./http.ts";
import type { Endpoint } from "./recorder.ts";
import { zoneFlags, zonesProblem } from "./zones.ts";

const probeTimeoutMs = 2_000;
const readyTimeoutMs = 90_000;
const pollMs = 100;
/** Secret of the management token, when ACLs are enabled. */
export const managementSecret = "5ec2e700-0000-4000-8000-000000000001";
/** The management token is also the default token. */
const accessSettings = `acl { enabled = true default_policy = "deny" tokens {
  initial_management = "${managementSecret}" agent = "${managementSecret}" default = "${managementSecret}" } }`;
/** Size of a data directory that can be filled. */
const smallDiskMib = 96;
/** A failed assertion, even if it was caught and logged. */
const assertionLine = /^.*(?:broken claim|unreachable value).*$/gmu;

export interface ServersOptions {
  readonly count: number;
  readonly network: TestNetwork;
  /** Executable that accepts Consul's command line; defaults to Proconsul. */
  readonly program: string | undefined;
  /** Another build of Proconsul. Even servers begin with it, and each server changes builds at each start. */
  readonly otherBuild?: string | undefined;
  /** Enables ACLs. Requests without a token use the management token. */
  readonly hasAcls: boolean;
  /** Spreads the servers over three redundancy zones, and makes the last one a read replica. */
  readonly hasZones: boolean;
  /** Omits `raft_multiplier`, which is otherwise 1. */
  readonly hasDefaultTiming?: boolean;
  /** Further settings of every server, in HCL. */
  readonly settings: readonly string[];
  /** Returns the flags of a server whose log is in etcd. Absent with Raft. */
  readonly engineFlags?: ((number: number) => readonly string[]) | undefined;
  /** Gives each server a small tmpfs; needs root. */
  readonly smallDisks: boolean;
  /** Gives each server its own wall clock; needs `clockLibrary`. */
  readonly ownClocks: boolean;
}

interface Slot {
  agent: ClusterAgent | undefined;
  incarnation: number;
  /** Output of earlier incarnations. */
  earlier: string;
  /** This incarnation was sent SIGKILL. */
  isKilled: boolean;
}

/** Servers are numbered from 1. Disposing stops them all. */
export class Servers implements AsyncDisposable {
  readonly count: number;
  readonly network: TestNetwork;
  readonly #cluster: Cluster;
  readonly #options: ServersOptions;
  readonly #slots: readonly Slot[];
  readonly #mounted: string[] = [];
  /** Crashes of earlier incarnations. */
  readonly #crashes: string[] = [];
  readonly #clocks: Clocks | undefined;

  constructor(options: ServersOptions) {
    this.count = options.count;
    this.network = options.network;
    this.#options = options;
    this.#cluster = new Cluster(options.network);
    this.#slots = Array.from({ length: options.count }, () => ({
      agent: undefined,
      incarnation: 0,
      earlier: "",
      isKilled: false,
    }));
    if (options.ownClocks) {
      this.#clocks = new Clocks(
        this.#cluster.folder,
        must(clockLibrary(), "there is a library for own clocks"),
      );
    }
    if (options.smallDisks) for (const number of this.numbers()) this.#mount(number);
  }

  numbers(): readonly number[] {
    return this.#slots.map((_, at) => at + 1);
  }

  start(number: number): void {
    const slot = this.#slot(number);
    const others = this.numbers().filter((one) => one !== number);
    this.#crashes.push(...this.#crashesOf(number));
    slot.isKilled = false;
    slot.incarnation += 1;
    slot.earlier += slot.agent?.output() ?? "";

    const { otherBuild = this.#options.program } = this.#options;
    const program = (number + slot.incarnation) % 2 === 0 ? this.#options.program : otherBuild;
    slot.agent = this.#cluster.start({
      name: `s${number}`,
      host: number,
      args: [
        "-server",
        ...(this.#options.hasZones ? zoneFlags(number, this.count) : [`-bootstrap-expect=${this.count}`]),
        ...(this.#options.engineFlags?.(number) ?? []),
        ...others.map((one) => `-retry-join=${this.network.address(one)}`),
        "-retry-interval=1s",
        ...(this.#options.hasDefaultTiming === true ? [] : ["-hcl=performance { raft_multiplier = 1 }"]),
        ...this.#options.settings.map((text) => `-hcl=${text}`),
        // Odd servers use HTTP threads for every connection. Another program may not know the key.
        ...(number % 2 === 1 && this.#options.program === undefined
          ? ["-hcl=http_config { threads = 2 }"]
          : []),
        ...(this.#options.hasAcls ? [`-hcl=${accessSettings}`] : []),
      ],
      ...(program === undefined ? {} : { program }),
      ...(this.#clocks === undefined ? {} : { env: this.#clocks.environment(number) }),
    });
  }

  /** Starts a client agent that suffers no fault itself. Returns the source of its endpoint for each operation. */
  startClientAgent(host: number): () => Endpoint {
    const { hasAcls, program } = this.#options;
    const joins = this.numbers().map((one) => `-retry-join=${this.network.address(one)}`);
    const args = [...joins, "-retry-interval=1s", ...(hasAcls ? [`-hcl=${accessSettings}`] : [])];
    this.#cluster.start({ name: "client", host, args, ...(program === undefined ? {} : { program }) });
    // It may change servers between any two stale reads, so they have no order.
    let incarnation = 0;
    return () => ({ server: host, address: this.network.address(host), incarnation: (incarnation += 1) });
  }

  endpoint(number: number): Endpoint {
    const { incarnation } = this.#slot(number);
    return { server: number, address: this.network.address(number), incarnation };
  }

  isRunning(number: number): boolean {
    return this.#slot(number).agent?.isRunning() === true;
  }

  pid(number: number): number | undefined {
    return this.#slot(number).agent?.process.pid;
  }

  /** Returns `undefined` unless the latest incarnation has exited by itself. */
  exitCode(number: number): number | undefined {
    return this.#slot(number).agent?.process.exitCode ?? undefined;
  }

  /** Lists the incarnations that failed an assertion, or ended by a signal other than that of `kill`. */
  crashes(): readonly string[] {
    return [...this.#crashes, ...this.numbers().flatMap((number) => this.#crashesOf(number))];
  }

  #crashesOf(number: number): readonly string[] {
    const { agent, isKilled } = this.#slot(number);
    const signal = agent?.process.signalCode ?? undefined;
    const isExpected = signal === undefined || (isKilled && signal === "SIGKILL");
    const assertions = agent?.output().match(assertionLine)?.slice(0, 1) ?? [];
    return [...(isExpected ? [] : [`ended by ${signal}`]), ...assertions].map(
      (text) => `server ${number}: ${text}`,
    );
  }

  /** Sends a signal, such as SIGSTOP or SIGCONT. */
  signal(number: number, signal: NodeJS.Signals): void {
    this.#slot(number).agent?.signal(signal);
  }

  /** Sends SIGTERM and waits for the exit. */
  async stop(number: number): Promise<void> {
    await this.#slot(number).agent?.end("SIGTERM");
  }

  /** Sends SIGKILL and waits for the exit. */
  async kill(number: number): Promise<void> {
    const slot = this.#slot(number);
    if (slot.agent?.isRunning() !== true) return;
    slot.isKilled = true;
    await slot.agent.end("SIGKILL");
  }

  /** Sets a server's wall clock offset from the host's. */
  moveClock(number: number, seconds: number): void {
    must(this.#clocks, "servers have their own clocks").move(number, seconds);
  }

  /** Fills a server's disk. */
  fill(number: number): void {
    try {
      writeFileSync(this.#filler(number), new Uint8Array(smallDiskMib * 1_048_576));
    } catch (error) {
      // ENOSPC is the goal.
      if (!(error instanceof Error && "code" in error && error.code === "ENOSPC")) throw error;
    }
  }

  /** Reports whether a server holds at least the fixed part of its reserve. */
  hasReserve(number: number): boolean {
    const file = statSync(join(this.dataDir(number), "raft", "reserve"), { throwIfNoEntry: false });
    return (file?.size ?? 0) >= 15 * 1_048_576;
  }

  unfill(number: number): void {
    rmSync(this.#filler(number), { force: true });
  }

  /** Returns the leader's number as reported by any server, or `undefined`. */
  async leader(): Promise<number | undefined> {
    for (const number of this.numbers()) {
      const request = { method: "GET", path: "/v1/status/leader?stale" } as const;
      const outcome = await exchange(
        { address: this.network.address(number), port: httpPort },
        request,
        probeTimeoutMs,
      );
      if (outcome.kind !== "answer" || outcome.status !== 200) continue;
      const found = this.numbers().find((one) => outcome.body.includes(`"${this.network.address(one)}:`));
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /**
   * Waits until a write through every server succeeds, and each zone has one voter. Throws with their output on
   * timeout, or immediately if one exited.
   */
  async ready(): Promise<void> {
    const deadlineMs = performance.now() + readyTimeoutMs;
    for (const number of this.numbers()) {
      for (let last = await this.#probe(number); last !== undefined; last = await this.#probe(number)) {
        if (!this.isRunning(number)) throw new Error(`server ${number} ended by itself\n${this.output()}`);
        if (performance.now() > deadlineMs)
          throw new Error(`server ${number} is not ready: ${last}\n${this.output()}`);
        await Bun.sleep(pollMs);
      }
    }
  }

  /** Tries a write. Returns `undefined` on success, otherwise the error. */
  async #probe(number: number): Promise<string | undefined> {
    const host = { address: this.network.address(number), port: httpPort };
    const request = { method: "PUT", path: `/v1/kv/ready/${number}`, body: "x" } as const;
    const outcome = await exchange(host, request, probeTimeoutMs);
    if (outcome.kind !== "answer") return outcome.why;
    const isDone = outcome.status === 200 && outcome.body.trim() === "true";
    if (!isDone) return `${outcome.status} ${outcome.body.trim()}`;
    if (!this.#options.hasZones) return undefined;
    const state = await exchange(
      host,
      { method: "GET", path: "/v1/operator/autopilot/state" },
      probeTimeoutMs,
    );
    if (state.kind !== "answer") return state.why;
    return state.status === 200 ? zonesProblem(state.body) : state.body;
  }

  /** Writes each server's output to `server-N.log` in `folder`. */
  keepOutput(folder: string): void {
    for (const number of this.numbers())
      writeFileSync(join(folder, `server-${number}.log`), this.fullOutput(number));
  }

  /** Returns the output of all incarnations of a server. */
  fullOutput(number: number): string {
    const { agent, earlier } = this.#slot(number);
    return earlier + (agent?.output() ?? "");
  }

  /** Writes each server's view of the cluster to `state.txt` in `folder`, for diagnosing a failed recovery. */
  async keepState(folder: string): Promise<void> {
    const lines: string[] = [];
    for (const number of this.numbers()) {
      for (const path of ["/v1/operator/raft/configuration?stale", "/v1/agent/members", "/v1/agent/self"]) {
        const host = { address: this.network.address(number), port: httpPort };
        const outcome = await exchange(host, { method: "GET", path }, probeTimeoutMs);
        lines.push(`server ${number} ${path}: ${outcome.kind === "answer" ? outcome.body : outcome.why}`);
      }
    }
    writeFileSync(join(folder, "state.txt"), `${lines.join("\n")}\n`);
  }

  /** Returns the last output lines of each server. */
  output(): string {
    return this.#slots
      .map(({ agent }, at) => `server ${at + 1}:\n${agent?.output().split("\n").slice(-25).join("\n") ?? ""}`)
      .join("\n");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // Uses SIGKILL, since a paused process would not exit.
    for (const number of this.numbers()) await this.kill(number);
    for (const path of this.#mounted) spawnSync("umount", [path]);
    await this.#cluster[Symbol.asyncDispose]();
  }

  #slot(number: number): Slot {
    return must(this.#slots[number - 1], "a server's number is known");
  }

  dataDir(number: number): string {
    return join(this.#cluster.folder, `s${number}`);
  }

  #filler(number: number): string {
    return join(this.dataDir(number), "filler");
  }

  #mount(number: number): void {
    const path = this.dataDir(number);
    mkdirSync(path, { recursive: true });
    const done = spawnSync("mount", ["-t", "tmpfs", "-o", `size=${smallDiskMib}m`, "tmpfs", path]);
    if (done.status !== 0) throw new Error(`mount: ${done.stderr.toString()}`);
    this.#mounted.push(path);
  }
}
