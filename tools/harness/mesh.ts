/** A small real mesh: an agent, services that report their id, and an Envoy sidecar each, started through the CLI. */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { connect, createServer, type Server, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePortRun } from "./free-ports.ts";
import { startAgent, type AgentProcess, type StartOptions } from "./agent-process.ts";
import { program } from "./program.ts";
import { eventually } from "./programs.ts";

/** Response of a test service. */
export interface ServiceReply {
  /** Id of the responding instance. */
  readonly id: string;
  /** The `x-forwarded-client-cert` header, which describes the caller's certificate. */
  readonly caller: string;
}

/** A service's response, or an error message. */
export type CallResult = ServiceReply | string;

export interface MeshService {
  readonly name: string;
  /** Absent for the default namespace. The ID must be unique across all. */
  readonly namespace?: string;
  /** Defaults to `name`. */
  readonly id?: string;
  readonly meta?: Readonly<Record<string, string>>;
  /** Service names, `NAMESPACE/SERVICE`, or `SERVICE:PORT` for a named port. */
  readonly upstreams?: readonly string[];
  /** Names of further ports. Each has an HTTP service that responds with `ID:PORT`. */
  readonly ports?: readonly string[];
  /** Upstreams in peer clusters, by peer name. */
  readonly peered?: Readonly<Record<string, readonly string[]>>;
  /** Runs a TCP echo server instead of HTTP. */
  readonly isEcho?: boolean;
}

/** A config entry. */
export interface Entry {
  readonly Kind: string;
  readonly Name: string;
  readonly Namespace?: string;
  readonly [member: string]: unknown;
}

interface Proxy {
  /** Flags that select the proxy and the Envoy binary. */
  readonly which: readonly string[];
  readonly adminPort: number;
  child: ChildProcess;
}

/** Disables stats tag extraction, which dominates Envoy's startup and which mesh tests do not need. */
const plainMetrics = { envoy_stats_config_json: "{}" };
const plainMetricsFlag =
  `-hcl=config_entries { bootstrap { kind = "proxy-defaults" name = "global" ` +
  `config { envoy_stats_config_json = "{}" } } }`;

/** Envoy starts slowly on a busy host. */
const timeoutMs = 150_000;

export class Mesh implements AsyncDisposable {
  /** ACL tokens for later API calls, which include registrations, and for later Envoys. */
  readonly tokens = { api: "", envoy: "" };
  readonly #envoys: readonly string[];
  readonly #agentFlags: readonly string[];
  readonly #program: string;
  readonly #folder = mkdtempSync(join(tmpdir(), "mesh-"));
  readonly #proxies = new Map<string, Proxy>();
  readonly #apps: AsyncDisposable[] = [];
  /** Local bind port of each upstream, by `CALLER/UPSTREAM`. */
  readonly #upstreamPorts = new Map<string, number>();
  #proxyOutput = "";
  #agent: AgentProcess | undefined;

  /** Proxies use the `envoys` binaries round-robin. `consul` replaces Proconsul as agent and CLI. */
  constructor(envoys: readonly string[], agentFlags: readonly string[] = [], consul?: string) {
    this.#envoys = envoys;
    this.#agentFlags = agentFlags;
    this.#program = consul ?? program;
  }

  get httpUrl(): string {
    return this.#agent?.httpUrl ?? "";
  }

  get dnsPort(): number {
    return this.#agent?.dnsPort ?? 0;
  }

  /** Serf WAN port. */
  get wanPort(): number {
    return Number(new URL(this.#agent?.httpUrl ?? "").port) + 4;
  }

  /** Starts the agent. A restart reuses its data and ports. */
  async startAgent(options: Pick<StartOptions, "nodeName" | "mayLackLeader" | "extra"> = {}): Promise<void> {
    const httpPort = this.#agent === undefined ? undefined : Number(new URL(this.#agent.httpUrl).port);
    this.#agent = await startAgent([this.#program], {
      ...options,
      dataDir: join(this.#folder, "data"),
      extra: [
        "-hcl=performance { raft_multiplier = 1 }",
        plainMetricsFlag,
        ...this.#agentFlags,
        ...(options.extra ?? []),
      ],
      ...(httpPort === undefined ? {} : { httpPort }),
    });
  }

  /** Starts a client agent of `server`. The proxies are configured through it. */
  async startClientOf(server: AgentProcess): Promise<void> {
    const gossipPort = Number(new URL(server.httpUrl).port) + 3;
    // Dev agents probe ten times a second and, on a busy host, soon declare the server dead.
    const calm = '-hcl=gossip_lan { probe_interval = "5s", probe_timeout = "3s" }';
    const extra = ["-server=false", `-retry-join=127.0.0.1:${gossipPort}`, calm, ...this.#agentFlags];
    this.#agent = await startAgent([program], { nodeName: "client", extra });
    await this.api("/config", { Kind: "proxy-defaults", Name: "global", Config: plainMetrics });
  }

  get agentLog(): string {
    return this.#agent?.output() ?? "";
  }

  /** Kills the agent but keeps its data. */
  async killAgent(): Promise<void> {
    await this.#agent?.[Symbol.asyncDispose]();
  }

  /** Calls the agent's HTTP API. Rejects on an error status. */
  async api(path: string, body?: unknown, method = body === undefined ? "GET" : "PUT"): Promise<string> {
    const sent = body === undefined ? {} : { body: JSON.stringify(body) };
    const headers = { "x-consul-token": this.tokens.api };
    const response = await fetch(`${this.#agent?.httpUrl}/v1${path}`, { method, headers, ...sent });
    const text = await response.text();
    if (!response.ok) throw new Error(`${path}: ${response.status} ${text}`);
    return text;
  }

  /** Writes config entries. Disposing the result deletes them. */
  async entries(...entries: readonly Entry[]): Promise<AsyncDisposable> {
    for (const entry of entries) await this.api("/config", entry);
    return {
      [Symbol.asyncDispose]: async () => {
        for (const { Kind, Name, Namespace } of entries.toReversed())
          await this.api(
            `/config/${Kind}/${Name}${Namespace === undefined ? "" : `?ns=${Namespace}`}`,
            undefined,
            "DELETE",
          );
      },
    };
  }

  /** Starts a service and its sidecar. Both are healthy immediately. */
  async add(service: MeshService): Promise<void> {
    const { name, id = name, meta = {}, upstreams = [], peered = {}, isEcho = false } = service;
    const app = isEcho ? await echo() : greeter(id);
    this.#apps.push(app);
    const named = (service.ports ?? []).map((Name) => {
      const other = greeter(`${id}:${Name}`);
      this.#apps.push(other);
      return { Name, Port: other.port };
    });
    const ports =
      named.length === 0 ? undefined : [{ Name: "main", Port: app.port, Default: true }, ...named];
    const called = [
      ...upstreams.map((text) => {
        const [qualified = "", DestinationPort] = text.split(":");
        return { ...destinationOf(qualified), DestinationPort };
      }),
      ...Object.entries(peered).flatMap(([DestinationPeer, names]) =>
        names.map((qualified) => ({ ...destinationOf(qualified), DestinationPeer })),
      ),
    ];
    const first = await freePortRun(2 + called.length);
    for (const [at, upstream] of [...upstreams, ...Object.values(peered).flat()].entries())
      this.#upstreamPorts.set(`${id}/${upstream}`, first + 2 + at);
    await this.api("/agent/service/register", {
      Namespace: service.namespace,
      ID: id,
      Name: name,
      Port: app.port,
      Ports: ports,
      Meta: meta,
    });
    await this.api("/agent/service/register", {
      Namespace: service.namespace,
      Kind: "connect-proxy",
      ID: `${id}-proxy`,
      Name: `${name}-proxy`,
      Port: first,
      Meta: meta,
      Proxy: {
        DestinationServiceName: name,
        DestinationServiceID: id,
        LocalServicePort: app.port,
        LocalServicePorts: ports,
        Upstreams: called.map((one, at) => ({ ...one, LocalBindPort: first + 2 + at })),
      },
    });
    this.#addProxy(id, first + 1, [
      `-proxy-id=${id}-proxy`,
      ...(service.namespace === undefined ? [] : [`-namespace=${service.namespace}`]),
    ]);
  }

  /** Starts a self-registering gateway and returns its address. */
  async addGateway(
    kind: "api" | "ingress" | "mesh" | "terminating",
    name: string,
    flags: readonly string[] = [],
  ): Promise<string> {
    const first = await freePortRun(2);
    const address = `127.0.0.1:${first}`;
    const gatewayArgs = [
      `-gateway=${kind}`,
      "-register",
      `-service=${name}`,
      `-address=${address}`,
      ...flags,
    ];
    this.#addProxy(
      name,
      first + 1,
      kind === "mesh" ? [...gatewayArgs, `-wan-address=${address}`] : gatewayArgs,
    );
    return address;
  }

  #addProxy(id: string, adminPort: number, flags: readonly string[]): void {
    const envoy = this.#envoys[this.#proxies.size % this.#envoys.length] ?? "";
    const which = [...flags, `-admin-bind=127.0.0.1:${adminPort}`, `-envoy-binary=${envoy}`];
    if (this.tokens.envoy !== "") which.push(`-token=${this.tokens.envoy}`);
    this.#proxies.set(id, { which, adminPort, child: this.#startEnvoy(id, which) });
  }

  #startEnvoy(id: string, which: readonly string[]): ChildProcess {
    const { httpUrl = "", grpcPort = 0 } = this.#agent ?? {};
    const addresses = [`-http-addr=${httpUrl}`, `-grpc-addr=http://127.0.0.1:${grpcPort}`];
    const quiet = ["--concurrency", "1", "--log-level", "error"];
    const argv = ["connect", "envoy", ...this.#versionFlags(), ...addresses, ...which, "--", ...quiet];
    const child = spawn(this.#program, argv, { stdio: ["ignore", "pipe", "pipe"] });
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding("utf8").on("data", (piece: string) => (this.#proxyOutput += `${id}: ${piece}`));
    return child;
  }

  /** Checks Envoy's version only once, and never with Consul, which rejects newer Envoys. */
  #versionFlags(): readonly string[] {
    return this.#proxies.size > 0 || this.#program !== program ? ["-ignore-envoy-compatibility"] : [];
  }

  get proxyIds(): readonly string[] {
    return [...this.#proxies.keys()];
  }

  /** Kills a service's proxy and restarts it. */
  async restartProxy(id: string): Promise<void> {
    const proxy = this.#proxies.get(id);
    if (proxy === undefined) throw new Error(`${id} has no proxy`);
    await ended(proxy.child);
    proxy.child = this.#startEnvoy(id, proxy.which);
  }

  /** Returns the sum of a proxy's counters that match `name`. */
  async counter(id: string, name: RegExp): Promise<number> {
    const url = `http://127.0.0.1:${this.#proxies.get(id)?.adminPort}/stats`;
    // The proxy may still be starting.
    const stats = await eventually(
      async () => (await fetch(url)).text(),
      (text) => text !== "",
    );
    const rows = stats.split("\n").map((row) => row.split(": "));
    return rows.reduce(
      (sum, [gatewayArgs = "", count = ""]) => sum + (name.test(gatewayArgs) ? Number(count) : 0),
      0,
    );
  }

  /** Sends an HTTP request from `from` to its upstream. */
  async call(from: string, upstream: string, { path = "/", ...init }: CallOptions = {}): Promise<CallResult> {
    const url = `http://127.0.0.1:${this.#upstreamPort(from, upstream)}${path}`;
    try {
      const response = await fetch(url, { ...init, signal: AbortSignal.timeout(10_000) });
      return response.ok
        ? ((await response.json()) as ServiceReply)
        : `${response.status} ${await response.text()}`;
    } catch (error) {
      return String(error);
    }
  }

  /** Opens a TCP connection to an upstream. */
  connect(from: string, upstream: string): Socket {
    return connect(this.#upstreamPort(from, upstream), "127.0.0.1");
  }

  #upstreamPort(from: string, upstream: string): number {
    const port = this.#upstreamPorts.get(`${from}/${upstream}`);
    if (port === undefined) throw new Error(`${from} does not call ${upstream}`);
    return port;
  }

  /** Retries until the response matches. Rejects with the last response and all logs. */
  async until(
    call: () => Promise<CallResult>,
    isWanted: (response: CallResult) => boolean,
  ): Promise<CallResult> {
    let last: CallResult = "";
    try {
      return await eventually(async () => (last = await call()), isWanted, timeoutMs);
    } catch {
      const output = `${this.#proxyOutput}\n${this.agentLog}`;
      throw new Error(`the last answer was ${JSON.stringify(last)}\n${output}`);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { child } of this.#proxies.values()) await ended(child);
    for (const app of this.#apps) await app[Symbol.asyncDispose]();
    await this.#agent?.[Symbol.asyncDispose]();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

function destinationOf(qualified: string): object {
  const [DestinationName, DestinationNamespace] = qualified.split("/").toReversed();
  return { DestinationName, DestinationNamespace };
}

interface CallOptions {
  readonly path?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

type App = AsyncDisposable & { readonly port: number };

/**
 * Starts an HTTP service that responds with its id and the caller's identity. The request header `x-status` sets the
 * status, and `x-hang` withholds the response. The response header `x-path` has the path.
 */
function greeter(id: string): App {
  const server = Bun.serve({
    port: 0,
    hostname: "127.0.0.1",
    fetch: ({ headers, url, signal }) => {
      if (headers.has("x-hang")) return once(signal, "abort").then(() => new Response());
      const reply = {
        status: Number(headers.get("x-status") ?? 200),
        headers: { "x-path": new URL(url).pathname },
      };
      return Response.json({ id, caller: headers.get("x-forwarded-client-cert") ?? "" }, reply);
    },
  });
  return { port: server.port ?? 0, [Symbol.asyncDispose]: () => server.stop(true) };
}

async function echo(): Promise<App> {
  const sockets = new Set<Socket>();
  const server: Server = createServer((socket) => {
    sockets.add(socket);
    socket.on("error", () => socket.destroy()).on("close", () => sockets.delete(socket));
    socket.pipe(socket);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const address = server.address();
  const end = async (): Promise<void> => {
    const closed = new Promise((resolve) => server.close(resolve));
    for (const socket of sockets) socket.destroy();
    await closed;
  };
  return { port: typeof address === "object" ? (address?.port ?? 0) : 0, [Symbol.asyncDispose]: end };
}

async function ended(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const gone = new Promise((resolve) => child.once("exit", resolve));
  child.kill("SIGKILL");
  await gone;
}
