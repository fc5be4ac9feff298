/** Test cluster whose agents run as child processes, started through the CLI. */
import { spawn, type ChildProcess } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { retry } from "../../src/lib/async/retry.ts";
import { errnoOf } from "../../src/lib/errors.ts";
import { systemClock } from "../../src/runtime/clock.ts";
import { program as ours } from "./program.ts";
import type { TestNetwork } from "./test-network.ts";
import { LaunchedAgent } from "./launch.ts";

/** Output and exit code of a command. */
export interface CommandResult {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** A started agent. */
export interface ClusterAgent {
  readonly name: string;
  readonly host: number;
  readonly address: string;
  readonly url: string;
  readonly dataDir: string;
  /** Has the process ID, and after the exit its code or signal. */
  readonly process: Pick<ChildProcess, "pid" | "exitCode" | "signalCode">;
  isRunning(): boolean;
  output(): string;
  /** Sends a signal and resolves when the process has exited. */
  end(signal: NodeJS.Signals): Promise<number | null>;
  /** Sends a signal without waiting. */
  signal(signal: NodeJS.Signals): void;
  /** Sends an HTTP request; `path` begins with `/v1/`. Waits for a starting agent's port. Rejects after `timeoutMs`. */
  send(path: string, options?: RequestInit & { readonly timeoutMs?: number }): Promise<HttpResult>;
  /** The body of a GET as JSON; throws with the text if the status is not 200. */
  json<T>(path: string): Promise<T>;
  /** Runs `proconsul WORDS…` against this agent. */
  cli(...words: readonly string[]): Promise<CommandResult>;
}

export interface HttpResult {
  readonly status: number;
  readonly text: string;
  readonly headers: Headers;
}

export interface AgentOptions {
  readonly name: string;
  readonly host: number;
  readonly args: readonly string[];
  /** Executable to run instead of Proconsul. */
  readonly program?: string;
  /** Added to this process's environment. */
  readonly env?: Readonly<Record<string, string>>;
}

/** Starts agents. Disposing kills them and removes their directories. */
export class Cluster implements AsyncDisposable {
  readonly network: TestNetwork;
  /** Removed on disposal, with every data directory in it. */
  readonly folder = mkdtempSync(join(tmpdir(), "cluster-"));
  readonly #agents = new Set<LaunchedAgent>();

  constructor(network: TestNetwork) {
    this.network = network;
  }

  /** Runs `agent -node NAME -bind ADDRESS -client … -data-dir … ARGS`. Returns immediately; wait with `until`. */
  start({ name, host, args, program = ours, env = {} }: AgentOptions): ClusterAgent {
    const address = this.network.address(host);
    const dataDir = join(this.folder, name);
    const argv = this.network.on(host, [
      program,
      "agent",
      `-node=${name}`,
      `-bind=${address}`,
      `-client=${address}`,
      `-data-dir=${dataDir}`,
      ...args,
    ]);
    const agent = new LaunchedAgent(argv, { cwd: this.folder, env });
    // Releases the output of ended agents, since a long run restarts them many times.
    for (const earlier of this.#agents) if (!earlier.isRunning) this.#agents.delete(earlier);
    this.#agents.add(agent);
    const url = `http://${address}:8500`;
    const send = createSender(agent, url);
    return {
      name,
      host,
      address,
      url,
      dataDir,
      process: agent.process,
      isRunning: () => agent.isRunning,
      output: () => agent.output,
      signal: (signal) => void agent.process.kill(signal),
      end: (signal) => agent.end(signal),
      send,
      json: async <T>(path: string) => {
        const { status, text } = await send(path);
        if (status !== 200) throw new Error(`${path} answered ${status}: ${text}`);
        return JSON.parse(text) as T;
      },
      cli: (...words) => runCommand(ours, words, { CONSUL_HTTP_ADDR: `${address}:8500` }),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#agents].map((agent) => agent.end("SIGKILL")));
    this.network[Symbol.dispose]();
    rmSync(this.folder, { recursive: true, force: true });
  }
}

/**
 * Retries refused connections until the agent first responds, or exits. It opens its HTTP port after its RPC and gossip
 * ports, so another agent can report it before then.
 */
function createSender(agent: LaunchedAgent, url: string): ClusterAgent["send"] {
  let hasResponded = false;
  const isRetryable = (error: unknown): boolean =>
    !hasResponded && agent.isRunning && errnoOf(error) === "ECONNREFUSED";

  return async (path, { timeoutMs = 15_000, ...init } = {}) => {
    const signal = AbortSignal.timeout(timeoutMs);
    const policy = { clock: systemClock, signal, isRetryable, retryMs: () => 50 };
    const response = await retry(policy, () => fetch(`${url}${path}`, { ...init, signal }));
    hasResponded = true;
    return { status: response.status, text: await response.text(), headers: response.headers };
  };
}

/** Runs a command to completion. */
export function runCommand(
  program: string,
  argv: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<CommandResult> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, argv, {
      env: { ...process.env, ...env },
      stdio: ["ignore", "pipe", "pipe"],
    });
    let stdout = "";
    let stderr = "";
    child.stdout.setEncoding("utf8").on("data", (piece: string) => (stdout += piece));
    child.stderr.setEncoding("utf8").on("data", (piece: string) => (stderr += piece));
    child.once("error", reject);
    child.once("close", (code) => resolve({ code, stdout, stderr }));
  });
}
