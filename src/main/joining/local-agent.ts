/** Starts this machine's agent, and waits for it. */
import { join } from "node:path";
import { HttpClient } from "../../client/http/http-client.ts";
import { apiRoute } from "../../client/http/route.ts";
import { resolveClientSettings } from "../../client/http/settings.ts";
import type { SetupResult } from "../../cli/host.ts";
import type { ListenAddress } from "../../config/config.ts";
import { pause } from "../../lib/async/pause.ts";
import { errnoOf, messageOf, ProconsulError } from "../../lib/errors.ts";
import { parseChoice, renderChoice, withCluster } from "../../agent/servers/cluster-choice.ts";
import { readOwned } from "../../runtime/joining/files.ts";
import { writeDataFile } from "./progress.ts";
import { hostPort, type NetAddress } from "../../lib/net.ts";
import { shellWord } from "../../lib/text/shell-word.ts";
import { liveOwnerPid } from "../../runtime/data/lock-owner.ts";
import { SetupError, type Machine } from "./machine.ts";
import { loadWrittenConfig } from "./settings.ts";
import { effectiveTokens } from "./stored-secrets.ts";
import { readOwnToken } from "../../client/acl/tokens.ts";

const startTimeoutMs = 180_000;
/** Wait for an agent that this command has not started. */
const runningTimeoutMs = 30_000;
const requestTimeoutMs = 10_000;
const pollMs = 200;
const aliveStatus = 1;

export function isAgentRunning({ dataDir }: Machine): boolean {
  try {
    return liveOwnerPid(join(dataDir, "proconsul.lock")) !== undefined;
  } catch (cause) {
    if (errnoOf(cause) === "ENOENT") return false;
    throw new SetupError(`cannot read ${dataDir}: ${messageOf(cause)}`, { cause });
  }
}

async function systemctl({ host }: Machine, ...words: readonly string[]): Promise<void> {
  await host.outputOf(["systemctl", ...words, "proconsul"]);
}

/** Stops the package's unit, which may also be between two restarts. Rejects if any other agent is running. */
export async function stopAgent(machine: Machine): Promise<void> {
  if (machine.hasUnit) await systemctl(machine, "stop");
  if (isAgentRunning(machine)) {
    throw new SetupError(
      `an agent is running on ${machine.dataDir}: stop it first. A killed "cluster init" leaves one with the flag -bootstrap`,
    );
  }
}

/** Returns a listener's address as `-http-addr` takes it. */
export function httpAddress(at: ListenAddress): string {
  if (at.kind === "unix") return `unix://${at.path}`;
  return hostPort({ host: { "0.0.0.0": "127.0.0.1", "::": "::1" }[at.host] ?? at.host, port: at.port });
}

/** Ignores the environment, which may name another cluster. */
export async function openLocalApi(
  { host, out }: Machine,
  at: ListenAddress,
  token: string,
): Promise<Disposable & { readonly client: HttpClient }> {
  const settings = await resolveClientSettings(
    { address: httpAddress(at), token },
    {
      env: {},
      read: (path) => host.files.read(path),
      listFiles: (path) => host.files.listTree(path),
      warn: out,
    },
  );
  const transport = host.transports.open(settings.endpoint, settings.tls);
  return { client: new HttpClient(transport, settings), [Symbol.dispose]: () => transport.close() };
}

/** Repeats `attempt` until it succeeds. Returns its last error's message after a timeout, or once `stop` aborts. */
export async function poll(
  { host }: Machine,
  attempt: (signal: AbortSignal) => Promise<void>,
  { stop, timeoutMs = startTimeoutMs }: { readonly stop?: AbortSignal; readonly timeoutMs?: number } = {},
): Promise<string | undefined> {
  const timeout = new AbortController();
  using _timer = host.clock.after(timeoutMs, () => timeout.abort());
  const signal = stop === undefined ? timeout.signal : AbortSignal.any([timeout.signal, stop]);

  let problem = "the agent does not respond";
  while (!signal.aborted) {
    try {
      await attempt(signal);
      return undefined;
    } catch (error) {
      if (signal.aborted) break;
      if (!(error instanceof ProconsulError)) throw error;
      problem = error.message;
    }
    await pause(host.clock, pollMs, signal);
  }
  return problem;
}

async function requireHealthy(machine: Machine, client: HttpClient, signal: AbortSignal): Promise<void> {
  const { nodeName: node, addresses } = loadWrittenConfig(machine).config;
  const query = { filter: 'CheckID == "serfHealth" and Status == "passing"' };
  const checks = await client.json({ ...apiRoute("GET /v1/health/node/{node}", { node }), query, signal });
  if (!Array.isArray(checks) || checks.length === 0) {
    throw new SetupError("the catalog does not list it as alive");
  }
  // On a clone, that check is the original's.
  const entry = await client.json({ ...apiRoute("GET /v1/catalog/node/{node}", { node }), signal });
  const listed = (entry as { Node?: { Address?: string } } | null)?.Node?.Address ?? "no address";
  // The agent's flags may override its files.
  if (listed !== addresses.advertiseLan && listed !== (await advertisedAddress(machine))) {
    throw new SetupError(
      `the catalog lists ${node} at ${listed}, and this machine is at ${addresses.advertiseLan}. If both run an agent, one is a clone`,
    );
  }
}

/** Uses the running agent's API with its recovery token. Returns `undefined` after a failure. */
async function tryLocalApi<T>(
  machine: Machine,
  use: (client: HttpClient) => Promise<T>,
): Promise<T | undefined> {
  const [listener] = loadWrittenConfig(machine).config.addresses.http;
  if (listener === undefined || !isAgentRunning(machine)) return undefined;
  using api = await openLocalApi(machine, listener, (await effectiveTokens(machine)).agent_recovery ?? "");
  try {
    return await use(api.client);
  } catch (error) {
    if (error instanceof ProconsulError) return undefined;
    throw error;
  }
}

/** Returns whether all requests to the running agent succeeded. */
export async function tryLocalRequests(
  machine: Machine,
  requests: readonly Parameters<HttpClient["send"]>[0][],
): Promise<boolean> {
  const hasSucceeded = await tryLocalApi(machine, async (client) => {
    for (const request of requests) {
      await client.send({ ...request, signal: AbortSignal.timeout(requestTimeoutMs) });
    }
    return true;
  });
  return hasSucceeded ?? false;
}

export async function advertisedAddress(machine: Machine): Promise<string | undefined> {
  const request = { ...apiRoute("GET /v1/agent/self"), signal: AbortSignal.timeout(requestTimeoutMs) };
  const self = await tryLocalApi(machine, (client) => client.json(request));
  return (self as { Member?: { Addr?: string } } | undefined)?.Member?.Addr;
}

/** Makes a client agent use the cluster with this ID, which `server`, an RPC address, has reported. */
export async function resetClusterChoice(machine: Machine, server: NetAddress, id: string): Promise<void> {
  if (!isAgentRunning(machine)) {
    const stored = (await readOwned(join(machine.dataDir, "cluster-id"))) ?? "";
    return writeDataFile(machine, "cluster-id", renderChoice(withCluster(parseChoice(stored), id)));
  }
  await tryLocalApi(machine, async (client) => {
    const signal = AbortSignal.timeout(requestTimeoutMs);
    const members = (await client.json({ ...apiRoute("GET /v1/agent/members"), signal })) as readonly {
      Addr: string;
      Port: number;
      Status: number;
      Tags: { port?: string };
    }[];
    // Any other address may be that of a restored copy, whose gossip pool a join would merge with this one.
    const member = members.find(
      ({ Addr, Status, Tags }) =>
        Status === aliveStatus && Addr === server.host && Tags.port === `${server.port}`,
    );
    if (member === undefined) return;
    const address = hostPort({ host: member.Addr, port: member.Port });
    await client.send({ ...apiRoute("PUT /v1/agent/join/{address}", { address }), signal });
  });
}

async function awaitHealth(machine: Machine, awaitsRestore: boolean): Promise<void> {
  const { out, hasUnit } = machine;
  const { config } = loadWrittenConfig(machine);
  const tokens = await effectiveTokens(machine);
  const [listener] = config.addresses.http;
  if (listener === undefined) {
    out("Without a plaintext HTTP listener, the agent's health is not checked: see /v1/agent/ready.");
    return;
  }

  using api = await openLocalApi(machine, listener, tokens.agent ?? "");
  using dns = await openLocalApi(machine, listener, tokens.dns ?? "");
  const check = async (signal: AbortSignal): Promise<void> => {
    await api.client.send({ ...apiRoute("GET /v1/agent/ready"), signal });
    if (awaitsRestore) return;
    await requireHealthy(machine, api.client, signal);
    if (tokens.dns) await readOwnToken(dns.client, { signal });
  };

  const problem = await poll(machine, check, { timeoutMs: hasUnit ? startTimeoutMs : runningTimeoutMs });
  if (problem !== undefined) {
    throw new SetupError(
      `the node is not healthy yet: ${problem}\nThe agent keeps trying. See ${hasUnit ? '"journalctl -u proconsul"' : "its log"}, and check the firewall in both directions. If its address or files have changed, restart it. Repeat this command to wait again.`,
    );
  }

  if (!awaitsRestore) {
    out(`${config.nodeName} is a healthy ${config.server ? "server" : "client"} of ${config.datacenter}.`);
  }
}

/** Starts the unit, or else prints the agent's command. Waits until a running agent is healthy. */
export async function startAgent(
  machine: Machine,
  { hasChanged, awaitsRestore = false }: { readonly hasChanged: boolean; readonly awaitsRestore?: boolean },
): Promise<SetupResult> {
  const { host, out, configDir, account, hasUnit } = machine;
  const { config } = loadWrittenConfig(machine);
  const wasRunning = isAgentRunning(machine);

  if (hasUnit) {
    await systemctl(machine, "enable");
    // The unit has no start timeout, so a blocking start could wait forever.
    await systemctl(machine, "start", "--no-block");
    out("Started the unit. Waiting for the agent...");
  } else {
    const user = account === undefined ? "" : " as the user proconsul";
    out(wasRunning ? "The agent is running. Its command is:" : `Start the agent${user}:`);
    out(`  ${host.programName} agent -config-dir=${shellWord(configDir)}`);
  }

  const Running = hasUnit || wasRunning;
  if (Running) await awaitHealth(machine, awaitsRestore);
  return {
    Changed: hasChanged || Running !== wasRunning,
    Node: config.nodeName,
    Address: config.addresses.advertiseLan,
    Datacenter: config.datacenter,
    Server: config.server,
    Running,
    AwaitsRestore: awaitsRestore,
  };
}
