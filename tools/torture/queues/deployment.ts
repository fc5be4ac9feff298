/** Three servers with ACLs, two client agents, and a worker of each kind at each client agent. */
import { appendFileSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { must } from "../../../src/lib/assert.ts";
import { until } from "../../../src/runtime/testing/until.ts";
import { Cluster, type ClusterAgent } from "../../harness/cluster.ts";
import { LaunchedAgent } from "../../harness/launch.ts";
import { program as ours } from "../../harness/program.ts";
import { loopbackNetwork } from "../../harness/test-network.ts";
import { httpPort } from "../http.ts";
import { managementSecret, Servers } from "../servers.ts";
import { workerKinds, type WorkerKind } from "./check-jobs.ts";
import { clientSessionName, jobSettings, queueName } from "./settings.ts";

export const agentHosts = [4, 5] as const;
export const workerSlots: readonly WorkerSlot[] = agentHosts.flatMap((host) =>
  workerKinds.map((kind) => ({ name: `${kind}-${host}`, kind, host })),
);

export interface WorkerSlot {
  readonly name: string;
  readonly kind: WorkerKind;
  readonly host: number;
}

const keyRule = `key_prefix "${queueName}/" { policy = "write" }`;
/** The least policies, by name. */
const policies = [
  ["producer", keyRule],
  ...agentHosts.map(
    (host) => [`worker-${host}`, `${keyRule} session "c${host}" { policy = "write" }`] as const,
  ),
] as const;
/** Sets no default token, so that a request without its own is denied. */
const agentSettings = `acl { enabled = true default_policy = "deny" tokens { agent = "${managementSecret}" } }`;
/** The largest history. Its share for queue items holds about 90,000 jobs. */
const historyBytes = 256 * 1_048_576;
const requestTimeoutMs = 10_000;
const stopMsMax = 60_000;
const handlerScript = `read -r job; echo "start $job cli" >>"$0"
case $job in *00) sleep ${jobSettings.slowJobMs / 1_000} || exit;; esac
echo "end $job cli" >>"$0"`;

/** Disposing kills all processes, and keeps their output in the folder. */
export class Deployment implements AsyncDisposable {
  readonly servers: Servers;
  /** Workers that ended by themselves, or did not stop cleanly. */
  readonly #problems: string[] = [];
  readonly #clients: Cluster;
  readonly #program: string;
  readonly #folder: string;
  readonly #agents = new Map<number, ClusterAgent>();
  readonly #workers = new Map<string, LaunchedAgent>();
  /** Output of each incarnation of the client agents and the workers. */
  readonly #outputs: { readonly name: string; read(this: void): string }[] = [];
  /** The current token of each policy. */
  readonly #accessors = new Map<string, string>();

  constructor(folder: string, program: string | undefined) {
    const network = loopbackNetwork(Math.max(...agentHosts));
    const features = { hasAcls: true, hasZones: false, smallDisks: false, ownClocks: false };
    this.servers = new Servers({ count: 3, network, program, settings: [], ...features });
    this.#clients = new Cluster(network);
    this.#program = program ?? ours;
    this.#folder = folder;
    writeFileSync(this.#runLog, "");
  }

  async start(): Promise<void> {
    for (const number of this.servers.numbers()) this.servers.start(number);
    await this.servers.ready();
    await this.request("PUT", "kv-history/limits", { MaxTotalBytes: historyBytes, Rules: [{ Prefix: "" }] });
    for (const [Name, Rules] of policies) await this.request("PUT", "acl/policy", { Name, Rules });
    await this.rotateTokens();
    await Promise.all(agentHosts.map((host) => this.#startAgent(host)));
    await Promise.all(workerSlots.map((slot) => this.#startWorker(slot)));
  }

  address(host: number): string {
    return `${this.servers.network.address(host)}:${httpPort}`;
  }

  tokenFile(policy: string): string {
    return join(this.#clients.folder, `${policy}.token`);
  }

  /** Sends a request with the management token to the first server. Rejects unless it succeeds. */
  async request(method: string, path: string, body?: object): Promise<Response> {
    const init = {
      method,
      body: body ? JSON.stringify(body) : null,
      signal: AbortSignal.timeout(requestTimeoutMs),
    };
    const response = await fetch(`http://${this.address(1)}/v1/${path}`, init);
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${await response.text()}`);
    return response;
  }

  /** Replaces each token file, and revokes the previous token at once. */
  async rotateTokens(): Promise<void> {
    for (const [Name] of policies) {
      const response = await this.request("PUT", "acl/token", { Policies: [{ Name }] });
      const token = (await response.json()) as { readonly AccessorID: string; readonly SecretID: string };
      const path = this.tokenFile(Name);
      writeFileSync(`${path}.new`, token.SecretID, { mode: 0o600 });
      renameSync(`${path}.new`, path);
      const previous = this.#accessors.get(Name);
      this.#accessors.set(Name, token.AccessorID);
      if (previous !== undefined) await this.request("DELETE", `acl/token/${previous}`);
    }
  }

  /** The agent leaves the cluster, which ends its workers' sessions. */
  async restartAgent(host: number): Promise<void> {
    await this.#agents.get(host)?.end("SIGTERM");
    await this.#startAgent(host);
  }

  async restartWorker(slot: WorkerSlot): Promise<void> {
    await this.stopWorker(slot);
    await this.#startWorker(slot);
  }

  async stopWorker({ name }: WorkerSlot): Promise<void> {
    const worker = must(this.#workers.get(name), "a worker is started before it is stopped");
    const wasRunning = worker.isRunning;
    const timer = setTimeout(() => worker.process.kill("SIGKILL"), stopMsMax);
    const end = (await worker.end("SIGTERM")) ?? worker.process.signalCode;
    clearTimeout(timer);
    if (wasRunning && end === 0) return;
    const lastLine = worker.output.trimEnd().split("\n").at(-1);
    this.#problems.push(
      `worker ${name} ended ${wasRunning ? "after SIGTERM" : "by itself"} with ${end}: ${lastLine}`,
    );
  }

  problems(): readonly string[] {
    return [...this.#problems, ...this.servers.crashes()];
  }

  readRunLog(): string {
    return readFileSync(this.#runLog, "utf8");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#workers.values()].map((worker) => worker.end("SIGKILL")));
    for (const { name, read } of this.#outputs)
      appendFileSync(join(this.#folder, `${name}.log`), `--- start\n${read()}`);
    this.servers.keepOutput(this.#folder);
    await this.#clients[Symbol.asyncDispose]();
    await this.servers[Symbol.asyncDispose]();
  }

  get #runLog(): string {
    return join(this.#folder, "runs.log");
  }

  async #startAgent(host: number): Promise<void> {
    const joins = this.servers.numbers().map((one) => `-retry-join=${this.servers.network.address(one)}`);
    const args = [...joins, "-retry-interval=1s", `-hcl=${agentSettings}`];
    const agent = this.#clients.start({ name: `c${host}`, host, args, program: this.#program });
    this.#agents.set(host, agent);
    this.#outputs.push({ name: `agent-${host}`, read: () => agent.output() });
    const init = { headers: { "X-Consul-Token": managementSecret } };
    await until(
      `agent ${host} to be healthy`,
      async () => (await agent.send(`/v1/health/node/c${host}`, init)).text.includes("passing"),
      { explain: () => agent.output() },
    );
  }

  /** Resolves when the worker has a session, and so handles SIGTERM. */
  async #startWorker(slot: WorkerSlot): Promise<void> {
    const sessions = async (): Promise<readonly { readonly ID: string; readonly Name: string }[]> =>
      (await (await this.request("GET", `session/node/c${slot.host}`)).json()) as [];
    const earlier = new Set((await sessions()).map(({ ID }) => ID));
    const worker = new LaunchedAgent(this.#workerArgv(slot));
    this.#workers.set(slot.name, worker);
    this.#outputs.push({ name: `worker-${slot.name}`, read: () => worker.output });
    await worker.until(
      `worker ${slot.name} has a session`,
      async () =>
        (await sessions()).some(
          ({ ID, Name }) => !earlier.has(ID) && (Name === clientSessionName) === (slot.kind === "client"),
        ),
      { pollMs: 200 },
    );
  }

  #workerArgv({ kind, host }: WorkerSlot): readonly string[] {
    const [address, tokenFile] = [this.address(host), this.tokenFile(`worker-${host}`)];
    if (kind === "client")
      return [
        process.execPath,
        join(import.meta.dirname, "client-worker.ts"),
        address,
        tokenFile,
        this.#runLog,
      ];
    const { concurrency, maxAttempts, maxStalls, stopTimeoutMs } = jobSettings;
    const flags = [
      `-http-addr=${address}`,
      `-token-file=${tokenFile}`,
      `-concurrency=${concurrency}`,
      `-max-attempts=${maxAttempts}`,
      `-max-stalls=${maxStalls}`,
      `-stop-timeout=${stopTimeoutMs}ms`,
    ];
    const child = ["/bin/sh", "-c", handlerScript, this.#runLog];
    return [this.#program, "queue", "run", "-follow", "-shell=false", ...flags, queueName, ...child];
  }
}
