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
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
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
  /** Kills the agent immediately, like a crash, and removes its data. `consul` no longer keeps the process alive. */
  stop(this: void): Promise<void>;
  /**
   * Kills the agent if it runs, starts it on the same ports, and waits until it is ready, which needs a leader. It
   * keeps its data, unless it was stopped or `startAgent` runs Consul.
   */
  restart(this: void): Promise<void>;
}

/** A running cluster of servers. Disposing stops them all. */
export interface TestCluster extends AsyncDisposable {
  readonly agents: readonly TestAgent[];
  /** Stops all agents. */
  stop(this: void): Promise<void>;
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
 * may kill the shell with it. The line "keep" ends the agent and leaves the directory.
 */
const keeper = `
folder=$1; shift
exec 3<&0
rm -f "$folder/over"
"$@" >>"$folder/output" 2>&1 </dev/null 3<&- &
agent=$!
(
  read -r order <&3
  : >"$folder/over"
  kill -9 "$agent"
  while kill -0 "$agent"; do sleep 0.05 || sleep 1; done
  [ "$order" = keep ] || rm -rf "$folder"
) 2>/dev/null &
reader=$!
wait "$agent"
if [ -e "$folder/over" ]; then wait "$reader"; else kill "$reader"; fi 2>/dev/null
`;

/** Starts a dev-mode agent and waits until it is ready. Rejects with the agent's output on failure. */
export async function startAgent(options: AgentOptions = {}): Promise<TestAgent> {
  const first = await freePortRun(ports.length);
  const agent = start({ name: "agent", firstPort: first, mode: ["-dev"], runningCount: () => 1 }, options);
  await ready([agent]);
  return agent;
}

/** Starts a cluster of servers and waits until it is ready. */
export async function startCluster({ size = 3, ...options }: ClusterOptions = {}): Promise<TestCluster> {
  const firsts = await Promise.all(Array.from({ length: size }, () => freePortRun(ports.length)));
  const serfPort = ports.indexOf("serf-lan");
  const runningCount = (): number => agents.filter((agent) => !agent.hasEnded()).length;
  const agents: readonly Started[] = firsts.map((first, index) => {
    const others = firsts.filter((other) => other !== first);
    const joins = others.map((other) => `-retry-join=127.0.0.1:${other + serfPort}`);
    const mode = ["-server", `-bootstrap-expect=${size}`, ...joins];
    return start({ name: `server-${index + 1}`, firstPort: first, mode, runningCount }, options);
  });
  const stop = async (): Promise<void> => void (await Promise.all(agents.map((agent) => agent.stop())));
  await ready(agents);
  return { agents, stop, [Symbol.asyncDispose]: stop };
}

/** A `TestAgent` that may not be ready yet. */
interface Started extends TestAgent {
  /** Creates a client for probes, since the test may have closed `consul`. */
  newClient(): Consul;
  /** Reports whether the agent has exited. */
  hasEnded(): boolean;
}

interface AgentLocation {
  readonly name: string;
  /** First of the agent's consecutive ports. */
  readonly firstPort: number;
  readonly mode: readonly string[];
  /** Counts the running agents of its cluster. */
  readonly runningCount: () => number;
}

function start(location: AgentLocation, options: AgentOptions): Started {
  const folder = mkdtempSync(join(tmpdir(), "proconsul-test-"));
  // The cluster would reject the same name with a new ID after a stop.
  const identity = { ...location, folder, nodeId: crypto.randomUUID() };
  let running = launch(identity, options);
  let stopping: Promise<void> | undefined;
  let restarting: Promise<void> | undefined;

  const stop = (): Promise<void> => {
    // Closing the client would end the watches that a restart resumes.
    Consul.setDetached(agent.consul, true);
    return (stopping ??= running.kill("remove").then(() => rmSync(folder, { recursive: true, force: true })));
  };

  const isStopped = (): boolean => stopping !== undefined;
  const restart = async (): Promise<void> => {
    const ending = stopping ?? running.kill("keep");
    stopping = undefined;
    Consul.setDetached(agent.consul, false);
    await ending;
    if (isStopped()) throw new Error("the agent was stopped during its restart");
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    running = launch(identity, options);
    await ready([agent], location.runningCount);
  };

  const address = `http://127.0.0.1:${location.firstPort}`;
  const agent: Started = {
    address,
    dnsPort: location.firstPort + ports.indexOf("dns"),
    consul: new Consul({ address, token: options.token ?? "" }),
    newClient: () => new Consul({ address, token: options.token ?? "" }),
    output: () => (existsSync(join(folder, "output")) ? readFileSync(join(folder, "output"), "utf8") : ""),
    stop,
    restart: () => (restarting ??= restart().finally(() => (restarting = undefined))),
    hasEnded: () => running.hasEnded(),
    [Symbol.asyncDispose]: stop,
  };
  return agent;
}

interface AgentProcess {
  hasEnded(): boolean;
  kill(data: "keep" | "remove"): Promise<void>;
}

function launch(
  {
    name,
    firstPort,
    mode,
    folder,
    nodeId,
  }: AgentLocation & { readonly folder: string; readonly nodeId: string },
  options: AgentOptions,
): AgentProcess {
  const settings = [{ ...quick, node_id: nodeId }, options.config ?? {}].map((values, index) => {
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
  // The shell may exit before it reads its order.
  shell.stdin.on("error", () => undefined);

  return {
    hasEnded: () => ended,
    kill: (data) => {
      shell.ref();
      if (shell.stdin.writable) shell.stdin.end(`${data}\n`);
      return hasExited;
    },
  };
}

/** An agent that nobody stopped does not keep the test's process alive. */
function letGo(shell: ChildProcess): void {
  shell.unref();
  const { stdin } = shell;
  if (stdin !== null && "unref" in stdin && typeof stdin.unref === "function") stdin.unref();
}

/** Waits until every agent sees all nodes as healthy, which sessions require. Stops all agents on failure. */
async function ready(agents: readonly Started[], nodeCount = (): number => agents.length): Promise<void> {
  const deadline = performance.now() + readyMs;
  for (const agent of agents) {
    await using consul = agent.newClient();
    let index = "0";
    for (;;) {
      const health = await healthyNodes(consul, index);
      if (health !== undefined && health.count >= nodeCount()) break;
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

/** Counts the healthy nodes that an agent sees, blocking on the index `after`. Returns `undefined` on error. */
async function healthyNodes(
  consul: Consul,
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
