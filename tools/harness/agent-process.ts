import { openHttp2Proxy, httpsSettings } from "./http2-proxy.ts";
import { program as ours } from "./program.ts";
import { LoopbackHost, type WaitOptions } from "./launch.ts";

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
  /** Overrides the wait for a leader. */
  readonly wait?: WaitOptions;
  /** Waits only for the HTTP port. */
  readonly mayLackLeader?: boolean;
}

/** Flag for federated dev agents, whose own gossip timing declares a busy server dead within a second. */
export const productionWanGossip =
  '-hcl=gossip_wan { probe_interval = "5s" probe_timeout = "3s" suspicion_mult = 6 }';

/**
 * Starts `command agent -dev` (Proconsul by default) on free ports in an empty directory and waits for a leader.
 *
 * Throws with the process's output if it exits early or is not ready in time, by default 90 s.
 */
export async function startAgent(
  command: readonly [string, ...string[]] = [ours],
  options: StartOptions = {},
): Promise<AgentProcess> {
  const { dataDir, extra = [], nodeName = "n1" } = options;
  const host = await LoopbackHost.reserve(options.httpPort);
  const { folder, httpsPort } = host;
  const mode = dataDir === undefined ? ["-dev"] : ["-server", "-bootstrap-expect=1", `-data-dir=${dataDir}`];
  const https = options.https === undefined ? [] : [`-hcl=${httpsSettings(folder, httpsPort)}`];
  const proxy =
    options.https === "proxy" ? await openHttp2Proxy(`https://127.0.0.1:${httpsPort}`) : undefined;
  const launched = host.launch(
    [...command, "agent", ...mode, ...extra, `-node=${nodeName}`, ...host.flags, ...https],
    { cwd: folder },
  );
  const agent: AgentProcess = {
    httpUrl: proxy?.url ?? host.url,
    httpsPort,
    dnsPort: host.port("dns"),
    grpcPort: host.port("grpc"),
    pid: launched.pid,
    output: () => launched.output,
    end: (signal) => launched.end(signal),
    [Symbol.asyncDispose]: async () => {
      proxy?.close();
      await host[Symbol.asyncDispose]();
    },
  };
  try {
    if (options.mayLackLeader === true)
      await launched.until("HTTP", () => responds(agent.httpUrl), options.wait);
    else await launched.until("a leader", () => knowsLeader(agent.httpUrl), options.wait);
  } catch (error) {
    await agent[Symbol.asyncDispose]();
    throw error;
  }
  return agent;
}

async function responds(httpUrl: string): Promise<boolean> {
  await fetch(httpUrl, { method: "HEAD", signal: AbortSignal.timeout(10_000) });
  return true;
}

async function knowsLeader(httpUrl: string): Promise<boolean> {
  const response = await fetch(`${httpUrl}/v1/status/leader`, { signal: AbortSignal.timeout(10_000) });
  return response.ok && /\d/u.test(await response.text());
}
