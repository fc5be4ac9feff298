/** A cluster of three durable servers on loopback, and the measurements that its benchmarks share. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { putScript } from "./loads.ts";
import { cpuSecondsOf } from "../tools/harness/process-usage.ts";
import { LaunchedAgent } from "../tools/harness/launch.ts";
import { warmUp, type Figure } from "./support/rounds.ts";

export const serverCount = 3;
const catchUpEntries = 100_000;
/** Operations of the warm-up that a request of a single client counts for. */
const singleClientWeight = 20;
const readyDeadlineMs = 120_000;
/** Agents started per batch. Starting 100 together would saturate the CPU for a minute and cause missed probes. */
const waveAgents = 5;

const duration = { table: "Milliseconds", lessIsBetter: true };
const failOverRow = { ...duration, name: "from killing the leader to the next write" };
export const catchUpRow = { ...duration, name: "a restarted server catches up on 100,000 entries" };

/** Cumulative CPU time and current memory of a process. */
export interface Usage {
  readonly cpuSeconds: number;
  /** RSS, including the executable's pages, which all agents on a host share. */
  readonly residentMib: number;
  /** PSS: each shared page is divided among the processes that share it. */
  readonly proportionalMib: number;
  /** USS: pages private to this process. */
  readonly privateMib: number;
}

class Node {
  readonly address: string;
  readonly name: string;
  readonly #program: string;
  readonly #args: readonly string[];
  #agent: LaunchedAgent | undefined;

  constructor(
    program: string,
    facts: { readonly name: string; readonly address: string; readonly args: readonly string[] },
  ) {
    this.#program = program;
    this.name = facts.name;
    this.address = facts.address;
    this.#args = facts.args;
  }

  get url(): string {
    return `http://${this.address}:8500`;
  }

  start(): void {
    this.#agent = new LaunchedAgent([this.#program, "agent", ...this.#args], { output: "discard" });
  }

  async kill(): Promise<void> {
    await this.#agent?.end("SIGKILL");
  }

  usage(): Usage {
    const pid = this.#agent?.pid ?? 0;
    const memory = readFileSync(`/proc/${pid}/smaps_rollup`, "utf8");
    const mib = (name: string): number =>
      Number(new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(memory)?.[1] ?? 0) / 1024;
    return {
      cpuSeconds: cpuSecondsOf(pid),
      residentMib: mib("Rss"),
      proportionalMib: mib("Pss"),
      privateMib: mib("Private_Clean") + mib("Private_Dirty"),
    };
  }

  async send(path: string, init: RequestInit = {}): Promise<string> {
    const response = await fetch(this.url + path, { signal: AbortSignal.timeout(10_000), ...init });
    if (!response.ok) throw new Error(`${path} answered ${response.status}`);
    return response.text();
  }
}

/** Three servers and `clientCount` clients of one executable. Disposing kills them. */
export class BenchCluster implements AsyncDisposable {
  readonly servers: readonly Node[];
  readonly clients: readonly Node[];
  readonly #folder = mkdtempSync(join(tmpdir(), "proconsul-bench-"));

  constructor(program: string, clientCount: number, engineFlags = [`-bootstrap-expect=${serverCount}`]) {
    const net = `127.${10 + Math.floor(Math.random() * 200)}.${Math.floor(Math.random() * 250)}`;
    const settings = join(this.#folder, "settings.json");
    writeFileSync(
      settings,
      JSON.stringify({ performance: { raft_multiplier: 1 }, disable_update_check: true }),
    );
    const node = (index: number, args: readonly string[]): Node => {
      const address = `${net}.${index + 1}`;
      const name = `n${index + 1}`;
      return new Node(program, {
        name,
        address,
        args: [
          `-node=${name}`,
          `-bind=${address}`,
          `-client=${address}`,
          `-data-dir=${join(this.#folder, name)}`,
          `-config-file=${settings}`,
          `-retry-join=${net}.1`,
          `-retry-interval=1s`,
          ...args,
        ],
      });
    };
    this.servers = range(serverCount).map((index) => node(index, ["-server", ...engineFlags]));
    this.clients = range(clientCount).map((index) => node(serverCount + index, []));
  }

  async start(): Promise<void> {
    for (const one of this.servers) one.start();
    await until("every server takes part", async () => {
      for (const one of this.servers) await one.send("/v1/kv/bench/ready", { method: "PUT", body: "x" });
      return true;
    });
    for (let begun = 0; begun < this.clients.length; begun += waveAgents) {
      const wave = this.clients.slice(begun, begun + waveAgents);
      for (const one of wave) one.start();
      await until("the next agents took part", async () => {
        for (const one of wave) await one.send("/v1/kv/bench/ready");
        return (await this.aliveAt(wave.at(-1) as Node)) === serverCount + begun + wave.length || undefined;
      });
    }
  }

  /** Returns the number of members that an agent sees as alive. */
  async aliveAt(one: Node): Promise<number> {
    const members = JSON.parse(await one.send("/v1/agent/members")) as readonly { readonly Status: number }[];
    return members.filter(({ Status }) => Status === 1).length;
  }

  async leader(): Promise<Node> {
    return until("a leader", async () => {
      for (const one of this.servers) {
        const address = await one.send("/v1/status/leader").catch(() => "");
        const found = this.servers.find((server) => address.startsWith(`"${server.address}:`));
        if (found !== undefined) return found;
      }
      return undefined;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.servers, ...this.clients].map((one) => one.kill()));
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

function range(count: number): readonly number[] {
  return Array.from({ length: count }, (_, index) => index);
}

export async function until<T>(what: string, condition: () => Promise<T | undefined>): Promise<T> {
  const deadlineMs = performance.now() + readyDeadlineMs;
  let last: unknown;
  while (performance.now() < deadlineMs) {
    try {
      const value = await condition();
      if (value !== undefined) return value;
    } catch (error) {
      last = error;
    }
    await Bun.sleep(5);
  }
  throw new Error(`waited too long for ${what}: ${String(last)}`);
}

interface WrkRun {
  readonly node: Node;
  readonly path: string;
  readonly clients: number;
  readonly seconds: number;
  readonly script?: string;
}

function wrk({ node, path, clients, seconds, script }: WrkRun): number {
  const folder = mkdtempSync(join(tmpdir(), "proconsul-wrk-"));
  try {
    const args = ["-t1", `-c${clients}`, `-d${seconds}s`];
    if (script !== undefined) {
      writeFileSync(join(folder, "load.lua"), script);
      args.push("-s", join(folder, "load.lua"));
    }
    const output = execFileSync("wrk", [...args, node.url + path], { encoding: "utf8" });
    const failed = /Non-2xx or 3xx responses: (\d+)/.exec(output)?.[1];
    if (failed !== undefined) console.error(`  ${failed} answers of ${node.url}${path} were no success`);
    return Number(/Requests\/sec:\s+([\d.]+)/.exec(output)?.[1] ?? 0);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

export async function rates(
  cluster: BenchCluster,
  options: Readonly<Record<"only" | "seconds" | "warm-up", string>>,
): Promise<readonly Figure[]> {
  const leader = await cluster.leader();
  const follower = cluster.servers.find((one) => one !== leader) ?? leader;
  await leader.send("/v1/kv/bench/get", { method: "PUT", body: "a value" });
  const put = { path: "/", script: putScript };
  const get = (query: string): { path: string } => ({ path: `/v1/kv/bench/get${query}` });
  const runs: readonly (Omit<WrkRun, "seconds"> & { readonly name: string })[] = [
    ...[1, 32, 128].map((clients) => ({
      name: `PUT at the leader, ${clients}`,
      node: leader,
      clients,
      ...put,
    })),
    ...[1, 32].map((clients) => ({ name: `PUT forwarded, ${clients}`, node: follower, clients, ...put })),
    ...[1, 32].map((clients) => ({ name: `GET forwarded, ${clients}`, node: follower, clients, ...get("") })),
    { name: "GET stale at a follower, 32", node: follower, clients: 32, ...get("?stale") },
    { name: "GET consistent at the leader, 32", node: leader, clients: 32, ...get("?consistent") },
  ];
  const chosen = runs.filter(({ name }) => name.includes(options.only));
  // Warms up the JIT first: the benchmark is about long-running servers.
  for (const run of chosen) {
    const count = Number(options["warm-up"]) / (run.clients === 1 ? singleClientWeight : 1);
    await warmUp(count, () => wrk({ ...run, seconds: 1 }));
  }
  const seconds = Number(options.seconds);
  return chosen.map(({ name, ...run }) => ({
    table: "Per second, by clients",
    name,
    value: wrk({ ...run, seconds }),
  }));
}

/** Measures the time from killing the leader to the next acknowledged write, and then restarts it. */
export async function failOver(cluster: BenchCluster): Promise<Figure> {
  const leader = await cluster.leader();
  const survivor = cluster.servers.find((one) => one !== leader) ?? leader;
  const startMs = performance.now();
  await leader.kill();
  await until("a write after the leader's death", () =>
    survivor.send("/v1/kv/bench/failover", { method: "PUT", body: "x" }),
  );
  const value = performance.now() - startMs;
  leader.start();
  await until("the old leader back", () => leader.send("/v1/kv/bench/failover"));
  await until("its log up to date", async () => (await lag(cluster)) < 10 || undefined);
  return { ...failOverRow, value };
}

async function appliedIndex(node: Node): Promise<number> {
  const self = JSON.parse(await node.send("/v1/agent/self")) as {
    Stats: { raft: { applied_index: string } };
  };
  return Number(self.Stats.raft.applied_index);
}

async function lag(cluster: BenchCluster): Promise<number> {
  const indexes = await Promise.all(cluster.servers.map((one) => appliedIndex(one)));
  return Math.max(...indexes) - Math.min(...indexes);
}

/** Measures the time from a server's restart until it has applied the entries it missed. */
export async function catchUp(cluster: BenchCluster): Promise<Figure> {
  const leader = await cluster.leader();
  const away = cluster.servers.find((one) => one !== leader) ?? leader;
  await away.kill();
  const before = await appliedIndex(leader);
  while ((await appliedIndex(leader)) < before + catchUpEntries) {
    wrk({ node: leader, path: "/", clients: 128, seconds: 2, script: putScript });
  }
  const startMs = performance.now();
  const target = await appliedIndex(leader);
  away.start();
  await until("the server caught up", async () => (await appliedIndex(away)) >= target || undefined);
  const seconds = (performance.now() - startMs) / 1_000;
  return { ...catchUpRow, value: (seconds * 1_000 * catchUpEntries) / (target - before) };
}
