/** A server with a real Raft node, the leader's routines and all HTTP routes, on a `StepLoop`. */
import { AgentTokens } from "../../src/agent/access/tokens.ts";
import { pause } from "../../src/lib/async/pause.ts";
import type { Clock } from "../../src/lib/clock.ts";
import type { SnapshotMetadata } from "../../src/raft/core/entry.ts";
import type { Chunks, SnapshotMeta } from "../../src/raft/node/snapshot-store.ts";
import { openAuthority } from "../../src/main/certificates/open-authority.ts";
import type { RootContext } from "../../src/server/context.ts";
import { createAgent } from "../../src/agent/agent.ts";
import { noFiles } from "../../src/agent/files.ts";
import { MetricsRegistry } from "../../src/agent/metrics/registry.ts";
import { testHost, testSettings } from "../../src/agent/testing/kit.ts";
import { testLoad } from "../../src/config/testing/kit.ts";
import { allRoutes } from "../../src/http/all-routes.ts";
import { createApp, type App } from "../../src/http/app.ts";
import { createExternalCheckRoutes } from "../../src/http/catalog/external-check-routes.ts";
import type { HttpResponse } from "../../src/http/types.ts";
import { must } from "../../src/lib/assert.ts";
import { silentLog } from "../../src/lib/log.ts";
import { noMetrics } from "../../src/lib/metrics.ts";
import { seededRng } from "../../src/lib/rng.ts";
import { startServer, type RunningServer } from "../../src/main/server/server.ts";
import type { MirrorSource, SourceEvent } from "../../src/ports/mirror-source.ts";
import { MemoryLogStore } from "../../src/raft/node/memory-log-store.ts";
import { MemorySnapshotStore } from "../../src/raft/node/memory-snapshot-store.ts";
import { Snapshots } from "../../src/server/endpoints/snapshot.ts";
import type { Scope } from "../../src/state/store/scope.ts";
import type { RpcMethod } from "../../src/wire/rpc/method.ts";
import type { StepLoop } from "./step-loop.ts";
import type { Scheduler } from "../../src/lib/scheduling/scheduler.ts";
import { simArchiveTools } from "../../sim/cluster/process/archives.ts";

export const secret = "5ec2e700-0000-4000-8000-000000000001";
const settings = { acl: { enabled: true, default_policy: "deny", tokens: { initial_management: secret } } };
const refuse = (): Promise<never> => Promise.reject(new Error("this test has no network"));

/** Lets the event loop turn after each chunk, as a write to a disk does. */
class TurnTakingStore extends MemorySnapshotStore {
  readonly #clock: Clock;

  constructor(clock: Clock) {
    super(clock);
    this.#clock = clock;
  }

  override write(metadata: SnapshotMetadata, chunks: Chunks): Promise<SnapshotMeta> {
    return super.write(metadata, this.#inTurns(chunks));
  }

  async *#inTurns(chunks: Chunks): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      await pause(this.#clock, 0);
      yield chunk;
    }
  }
}

export class World {
  readonly loop: StepLoop;
  /** The number of rows of each kind. */
  readonly size: number;
  /** The state that the source of a mirror has. */
  source: SourceEvent = { kind: "state", entries: new Map(), index: 1, position: "1" };
  /** The room that the last response held when its sending began. */
  replyRoomBytes = 0;
  #running: { readonly server: RunningServer; readonly app: App } | undefined;
  #uuidCount = 0;

  constructor(loop: StepLoop, size: number) {
    this.loop = loop;
    this.size = size;
  }

  get context(): RootContext {
    return must(this.#running, "the server has started").server.context;
  }

  get rpc(): RunningServer["server"] {
    return must(this.#running, "the server has started").server.server;
  }

  get store(): Scope {
    return this.context.store;
  }

  async start(): Promise<void> {
    const { clock } = this.loop;
    const { config, tokens } = testLoad("-dev -node=server -config-file=/a.json", { "/a.json": settings });
    const server = await startServer({
      config,
      tokens: new AgentTokens(tokens),
      nodeId: this.#uuid(),
      version: "1.16.4",
      clock,
      rng: seededRng(1),
      log: silentLog,
      metrics: noMetrics,
      host: {
        stores: { store: new MemoryLogStore(), snapshots: new TurnTakingStore(clock) },
        defer: (run) => void clock.after(0, run),
        uuid: () => this.#uuid(),
        watch: (machine) => machine,
        pool: (pool) => pool,
        mirrorSources: () => this.#mirrorSource(),
      },
      failed: (error) => {
        throw error;
      },
    });
    // A simulated host has no CA, which intentions need. This one never starts.
    const initial = { provider: "consul", settings: {} };
    const authority = openAuthority({ ...server.context, datacenter: "dc1", initial, primary: undefined });
    Object.assign(server.context, { authority });
    this.#running = { server, app: this.#appOf(server) };
    await this.loop.pass(2_000);
  }

  /** `line` is a method and a path below `/v1/`. Rejects unless the status is 200. */
  async open(line: string, body: unknown = "", signal = new AbortController().signal): Promise<HttpResponse> {
    const [method = "", path = "", search = ""] = line.split(/[ ?]/u);
    const bytes =
      body instanceof Uint8Array ? body : Buffer.from(typeof body === "string" ? body : JSON.stringify(body));
    const sending: (() => void)[] = [];
    const response = await must(this.#running, "the server has started").app({
      method,
      path: path.startsWith("/") ? path : `/v1/${path}`,
      search,
      header: (name) => (name === "x-consul-token" ? secret : undefined),
      body: () => Promise.resolve(bytes),
      signal,
      remoteAddress: "127.0.0.1",
      onSent: (sent) => sending.push(sent) > 0,
    });
    this.replyRoomBytes = (this.loop.clock.slicer as Scheduler).budgets().transfers.heldBytes;
    for (const sent of sending) sent();
    if (response.status !== 200)
      throw new Error(`${line}: ${response.status} ${String(await bytesOf(response))}`);
    return response;
  }

  async send(line: string, body?: unknown): Promise<Buffer> {
    return bytesOf(await this.open(line, body));
  }

  /** Sends a request that creates something, and returns its ID. */
  async create(line: string, body: unknown): Promise<string> {
    return (JSON.parse(String(await this.send(line, body))) as { ID: string }).ID;
  }

  /** Calls a method that has no route. */
  call<Q extends { readonly Token: string }, R>(
    method: RpcMethod<Q, R>,
    fields: Partial<Q> = {},
  ): Promise<R> {
    const request = { ...method.request.zero, ...fields, Token: secret };
    return must(this.#running, "the server has started").server.server.call(method, request);
  }

  /** Lets time pass until `isDone`. */
  async until(isDone: () => boolean): Promise<void> {
    while (!isDone()) await this.loop.pass(5_000);
  }

  #uuid(): string {
    return `bbbbbbbb-0000-4000-8000-${String((this.#uuidCount += 1)).padStart(12, "0")}`;
  }

  #mirrorSource(): MirrorSource {
    const { source } = this;
    return {
      async *follow(_, signal) {
        yield source;
        await new Promise((resolve) => signal.addEventListener("abort", resolve));
      },
      feeds: () => Promise.resolve([]),
      lacksKeys: () => Promise.resolve(false),
      hidesAny: () => Promise.resolve(false),
      [Symbol.dispose]: () => undefined,
    };
  }

  #appOf({ server: rpc, consensus, context: { store, clock, access } }: RunningServer): App {
    const shared = { rpc, clock, log: silentLog, metrics: noMetrics };
    const agent = createAgent({
      ...shared,
      settings: { ...testSettings, aclEnabled: true },
      access: must(access, "ACLs are enabled"),
      random: () => 0,
      uuid: () => this.#uuid(),
      registry: new MetricsRegistry(clock),
      files: noFiles,
      io: {
        http: refuse,
        tcp: refuse,
        udp: refuse,
        h2ping: refuse,
        grpc: refuse,
        docker: refuse,
        run: refuse,
      },
      host: testHost,
      logs: { subscribe: () => ({ [Symbol.dispose]: () => undefined }) },
      leafTools: refuse,
    });
    const snapshots = new Snapshots({
      consensus,
      store,
      clock,
      access,
      tools: simArchiveTools,
      datacenter: "dc1",
    });
    const limits = { kvValueBytesMax: 1 << 19, txnBytesMax: 1 << 19 };
    return createApp({
      routes: [...allRoutes(agent), ...createExternalCheckRoutes(agent, () => "consul-esm/")],
      context: { ...shared, ...limits, datacenter: "dc1", nodeName: "server", cache: agent.cache, snapshots },
      clock,
      blockedEndpoints: [],
      responseHeaders: {},
      unprintableCharFilter: true,
    });
  }
}

async function bytesOf({ body }: HttpResponse): Promise<Buffer> {
  if (typeof body === "string" || body instanceof Uint8Array) return Buffer.from(body);
  const parts: Buffer[] = [];
  for await (const part of body) parts.push(Buffer.from(part));
  return Buffer.concat(parts);
}
