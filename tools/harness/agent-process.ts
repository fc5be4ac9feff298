import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePortRun } from "./free-ports.ts";
import { openHttp2Proxy, httpsSettings } from "./http2-proxy.ts";
import { program as ours } from "./program.ts";

/** An agent in a child process. Disposing kills it and removes its directory. */
export interface AgentProcess extends AsyncDisposable {
  /** For example `http://127.0.0.1:23456`, without a slash at the end. */
  readonly httpUrl: string;
  /** Open only with the option `https`. */
  readonly httpsPort: number;
  readonly dnsPort: number;
  /** Plaintext port; the next port serves TLS. */
  readonly grpcPort: number;
  readonly pid: number;
  /** Returns the output so far. */
  output(): string;
  /** Sends a signal and resolves with the exit code, or `null` if the signal killed the process. */
  end(signal: NodeJS.Signals): Promise<number | null>;
}

/** Overrides of the default in-memory dev agent. */
export interface StartOptions {
  readonly nodeName?: string;
  /** Data directory for a durable server. It is not removed when the agent stops. */
  readonly dataDir?: string;
  /** First port of a stopped agent, to reuse its ports. Defaults to free ports. */
  readonly httpPort?: number;
  /** Opens the HTTPS port. With `proxy`, requests to `httpUrl` reach the agent there, over HTTP/2. */
  readonly https?: "open" | "proxy" | undefined;
  readonly extra?: readonly string[];
}

/** Flag for federated dev agents, whose own gossip timing declares a busy server dead within a second. */
export const productionWanGossip =
  '-hcl=gossip_wan { probe_interval = "5s" probe_timeout = "3s" suspicion_mult = 6 }';

const readyDeadlineMs = 90_000;
const pollMs = 25;
const portCount = 8;

/**
 * Starts `command agent -dev` (Proconsul by default) on free ports in an empty directory and waits for a leader.
 *
 * Throws with the process's output if it exits early or is not ready within 90 s.
 */
export async function startAgent(
  command: readonly [string, ...string[]] = [ours],
  options: StartOptions = {},
): Promise<AgentProcess> {
  const folder = mkdtempSync(join(tmpdir(), "agent-"));
  const first = options.httpPort ?? (await freePortRun(portCount));
  const httpsPort = first + 7;
  const [program, ...before] = command;
  const https = options.https === undefined ? [] : [`-hcl=${httpsSettings(folder, httpsPort)}`];
  const args = [...before, ...agentArguments(options, first), ...https];
  const proxy =
    options.https === "proxy" ? await openHttp2Proxy(`https://127.0.0.1:${httpsPort}`) : undefined;
  const child = spawn(program, args, { cwd: folder, stdio: ["ignore", "pipe", "pipe"] });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (piece: string) => (output += piece));
  }
  let ended = false;
  const { promise: exit, resolve } = Promise.withResolvers<void>();
  const end = (): void => {
    ended = true;
    resolve();
  };
  child.on("error", (error) => {
    output += error.message;
    end();
  });
  child.on("exit", end);
  const agent: AgentProcess = {
    httpUrl: proxy?.url ?? `http://127.0.0.1:${first}`,
    httpsPort,
    dnsPort: first + 1,
    grpcPort: first + 5,
    pid: child.pid ?? 0,
    output: () => output,
    end: async (signal) => {
      child.kill(signal);
      await exit;
      return child.exitCode;
    },
    [Symbol.asyncDispose]: async () => {
      child.kill("SIGKILL");
      proxy?.close();
      await exit;
      rmSync(folder, { recursive: true, force: true });
    },
  };
  const deadline = performance.now() + readyDeadlineMs;
  while (!(await knowsLeader(agent.httpUrl))) {
    if (ended || performance.now() > deadline) {
      await agent[Symbol.asyncDispose]();
      throw new Error(`the agent ${ended ? "ended early" : "was not ready in time"}:\n${output}`);
    }
    await new Promise((tick) => setTimeout(tick, pollMs));
  }
  return agent;
}

function agentArguments(
  { dataDir, extra = [], nodeName = "n1" }: StartOptions,
  firstPort: number,
): readonly string[] {
  const names = ["http", "dns", "server", "serf-lan", "serf-wan", "grpc", "grpc-tls"];
  const ports = names.map((name, index) => `-${name}-port=${firstPort + index}`);
  const mode = dataDir === undefined ? ["-dev"] : ["-server", "-bootstrap-expect=1", `-data-dir=${dataDir}`];
  return ["agent", ...mode, ...extra, "-bind=127.0.0.1", "-client=127.0.0.1", `-node=${nodeName}`, ...ports];
}

async function knowsLeader(httpUrl: string): Promise<boolean> {
  try {
    const response = await fetch(`${httpUrl}/v1/status/leader`, { signal: AbortSignal.timeout(10_000) });
    return response.ok && /\d/.test(await response.text());
  } catch (error) {
    // Not listening yet, or not answering yet.
    if (error instanceof Error) return false;
    throw error;
  }
}
