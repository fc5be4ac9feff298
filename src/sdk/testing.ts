/**
 * Starts agents for tests: `await using agent = await startAgent()`.
 *
 * Agents exit with the test process, however it ends. A shell supervises each agent and reads from a pipe that closes
 * with the process.
 */
import "./disposal.ts";
// arch-ignore: it runs in the process of a test, where there is no runtime of ours
import { spawn, type ChildProcess } from "node:child_process";
// arch-ignore: it runs in the process of a test, as above
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { RoutePath } from "../client/http/route.ts";
import { Consul } from "./consul.ts";
import { ConsulError } from "./errors.ts";
import { freePortRun } from "./free-ports.ts";

export interface AgentOptions {
  /** Agent configuration, as in a config file: `{ datacenter: "dc2", acl: { enabled: true } }`. */
  readonly config?: Readonly<Record<string, unknown>> | undefined;
  /** Extra command-line arguments. */
  readonly args?: readonly string[] | undefined;
  /** Executable to run instead of this package's, such as `consul`. */
  readonly program?: string | undefined;
  /** ACL token for the `TestAgent.consul` client. */
  readonly token?: string | undefined;
}

export interface ClusterOptions extends AgentOptions {
  /** Number of servers. Defaults to 3. */
  readonly size?: number | undefined;
}

/** A running agent. Disposing stops it and removes its data. */
export interface TestAgent extends AsyncDisposable {
  /** HTTP address, such as `http://127.0.0.1:23456`. */
  readonly address: string;
  readonly dnsPort: number;
  /** Client connected to this agent. */
  readonly consul: Consul;
  /** Returns the agent's stdout and stderr so far. */
  output(this: void): string;
  /** Kills the agent immediately, like a crash. */
  stop(this: void): Promise<void>;
}

/** A running cluster of servers. Disposing stops them all. */
export interface TestCluster extends AsyncDisposable {
  readonly agents: readonly TestAgent[];
}

const ports = ["http", "dns", "server", "serf-lan", "serf-wan", "grpc", "grpc-tls"] as const;
/** Faster timings for tests. The caller's config overrides them. */
const quick = {
  performance: { raft_multiplier: 1 },
  retry_interval: "100ms",
  gossip_lan: { probe_interval: "500ms", probe_timeout: "400ms" },
};
const readyMs = 90_000;
const pollMs = 20;

/**
 * Supervisor script: runs the agent until stdin closes, and exits with the agent. The agent is an unreaped child of the
 * shell, so its PID cannot be reused. The pipe's reader removes the directory, since the test may be gone and runtimes
 * may kill the shell with it.
 */
const keeper = `
folder=$1; shift
exec 3<&0
"$@" >"$folder/output" 2>&1 </dev/null 3<&- &
agent=$!
(
  read -r _ <&3
  : >"$folder/over"
  kill -9 "$agent"
  while kill -0 "$agent"; do sleep 0.05 || sleep 1; done
  rm -rf "$folder"
) 2>/dev/null &
reader=$!
wait "$agent"
if [ -e "$folder/over" ]; then wait "$reader"; else kill "$reader"; fi 2>/dev/null
`;

/** Starts a dev-mode agent and waits until it is ready. Rejects with the agent's output on failure. */
export async function startAgent(options: AgentOptions = {}): Promise<TestAgent> {
  const first = await freePortRun(ports.length);
  const agent = start({ name: "agent", firstPort: first, mode: ["-dev"] }, options);
  await ready([agent]);
  return agent;
}

/** Starts a cluster of servers and waits until it is ready. */
export async function startCluster({ size = 3, ...options }: ClusterOptions = {}): Promise<TestCluster> {
  const firsts = await Promise.all(Array.from({ length: size }, () => freePortRun(ports.length)));
  const serfPort = ports.indexOf("serf-lan");
  const agents = firsts.map((first, index) => {
    const others = firsts.filter((other) => other !== first);
    const joins = others.map((other) => `-retry-join=127.0.0.1:${other + serfPort}`);
    const mode = ["-server", `-bootstrap-expect=${size}`, ...joins];
    return start({ name: `server-${index + 1}`, firstPort: first, mode }, options);
  });
  const stop = async (): Promise<void> => void (await Promise.all(agents.map((agent) => agent.stop())));
  await ready(agents);
  return { agents, [Symbol.asyncDispose]: stop };
}

/** A `TestAgent` that may not be ready yet. */
interface Started extends TestAgent {
  /** Reports whether the agent has exited. */
  hasEnded(): boolean;
}

interface AgentLocation {
  readonly name: string;
  /** First of the agent's consecutive ports. */
  readonly firstPort: number;
  readonly mode: readonly string[];
}

function start({ name, firstPort, mode }: AgentLocation, options: AgentOptions): Started {
  const folder = mkdtempSync(join(tmpdir(), "proconsul-test-"));
  const settings = [quick, options.config ?? {}].map((values, index) => {
    const file = join(folder, `settings-${index}.json`);
    writeFileSync(file, JSON.stringify(values));
    return `-config-file=${file}`;
  });
  const words = [
    "agent",
    ...mode,
    `-node=${name}`,
    `-data-dir=${join(folder, "data")}`,
    "-bind=127.0.0.1",
    "-client=127.0.0.1",
    ...ports.map((port, index) => `-${port}-port=${firstPort + index}`),
    ...settings,
    ...(options.args ?? []),
  ];
  const program = options.program ?? fileURLToPath(new URL("../../bin/proconsul", import.meta.url));
  // Runs in its own session, so Ctrl-C reaches only the test.
  const shell = spawn("/bin/sh", ["-c", keeper, "sh", folder, program, ...words], {
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
  });
  const hasExited = new Promise<void>((resolve) => {
    shell.once("exit", () => resolve());
    shell.once("error", () => resolve());
  });
  let ended = false;
  void hasExited.then(() => (ended = true));
  letGo(shell);
  const output = (): string =>
    existsSync(join(folder, "output")) ? readFileSync(join(folder, "output"), "utf8") : "";
  const stop = async (): Promise<void> => {
    shell.ref();
    shell.stdin.end();
    await hasExited;
    rmSync(folder, { recursive: true, force: true });
  };
  const address = `http://127.0.0.1:${firstPort}`;
  return {
    address,
    dnsPort: firstPort + ports.indexOf("dns"),
    consul: new Consul({ address, token: options.token ?? "" }),
    output,
    stop,
    hasEnded: () => ended,
    [Symbol.asyncDispose]: stop,
  };
}

/** An agent that nobody stopped does not keep the test's process alive. */
function letGo(shell: ChildProcess): void {
  shell.unref();
  const { stdin } = shell;
  if (stdin !== null && "unref" in stdin && typeof stdin.unref === "function") stdin.unref();
}

/** Waits until every agent sees all nodes as healthy, which sessions require. Stops all agents on failure. */
async function ready(agents: readonly Started[]): Promise<void> {
  const deadline = performance.now() + readyMs;
  for (const agent of agents) {
    let index = "0";
    for (;;) {
      const health = await healthyNodes(agent, index);
      if (health !== undefined && health.count >= agents.length) break;
      if (agent.hasEnded() || performance.now() > deadline) {
        const what = `the agent ${agent.hasEnded() ? "ended" : "was not ready in time"}:\n${agent.output()}`;
        await Promise.all(agents.map((one) => one.stop()));
        throw new Error(what);
      }
      index = health?.index ?? "0";
      // With an index, the next query blocks instead.
      if (index === "0") await new Promise((tick) => setTimeout(tick, pollMs));
    }
  }
}

/** Counts the healthy nodes that `agent` sees, blocking on the index `after`. Returns `undefined` on error. */
async function healthyNodes(
  { consul }: TestAgent,
  after: string,
): Promise<{ readonly count: number; readonly index: string } | undefined> {
  try {
    const alive = { state: "passing", filter: 'CheckID == "serfHealth"', index: after, wait: "2s" };
    const { value, index } = await consul.request(
      "GET",
      "/v1/health/state/{state}" satisfies RoutePath,
      alive,
      { retries: 0 },
    );
    if (value.length > 0 || !(await isDenied(consul))) return { count: value.length, index };
    // Without permission to read nodes, fall back to checking for a leader.
    const leader = await consul.get("/v1/status/leader" satisfies RoutePath);
    return { count: leader === "" ? 0 : Infinity, index: "0" };
  } catch (error) {
    if (error instanceof ConsulError) return undefined;
    throw error;
  }
}

async function isDenied(consul: Consul): Promise<boolean> {
  try {
    await consul.get("/v1/agent/self" satisfies RoutePath);
    return false;
  } catch (error) {
    if (error instanceof ConsulError && error.code === "PERMISSION_DENIED") return true;
    throw error;
  }
}
