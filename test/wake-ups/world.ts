/** One server with all HTTP routes, in process. Writes commit at once and time stands still. */
import { allowAll } from "../../src/acl/authorizer.ts";
import { testAccess } from "../../src/acl/testing/kit.ts";
import { createAgent } from "../../src/agent/agent.ts";
import { noFiles } from "../../src/agent/files.ts";
import { MetricsRegistry } from "../../src/agent/metrics/registry.ts";
import { testHost, testSettings } from "../../src/agent/testing/kit.ts";
import { allRoutes } from "../../src/http/all-routes.ts";
import { createApp } from "../../src/http/app.ts";
import type { HttpBody } from "../../src/http/types.ts";
import type { Clock } from "../../src/lib/clock.ts";
import { silentLog, type Log, type LogFields } from "../../src/lib/log.ts";
import { noMetrics } from "../../src/lib/metrics.ts";
import { settled } from "../../src/lib/testing/manual-clock.ts";
import { openAuthority } from "../../src/main/certificates/open-authority.ts";
import { soloGossip } from "../../src/main/server/server.ts";
import { LocalAccess } from "../../src/server/acl/local-access.ts";
import { loginEndpoints } from "../../src/server/acl/login.ts";
import { rootSecret } from "../../src/server/acl/testing/kit.ts";
import type { RootContext } from "../../src/server/context.ts";
import { gossipEndpoints } from "../../src/server/endpoints/gossip.ts";
import { AclMaintenance } from "../../src/server/acl/acl-maintenance.ts";
import { gatewayBinding } from "../../src/server/mesh/gateway-binding.ts";
import { healthRecording } from "../../src/server/catalog/health-recording.ts";
import { VirtualIpFlags } from "../../src/server/mesh/virtual-ip-flags.ts";
import { leaseEndpoints } from "../../src/server/leases/endpoints.ts";
import { LeaseStore } from "../../src/server/leases/lease-store.ts";
import { serverEndpoints } from "../../src/server/server-endpoints.ts";
import { Server } from "../../src/server/server.ts";
import { InstantConsensus, stoppedClock, testContext } from "../../src/server/testing/kit.ts";
import { StateStore } from "../../src/state/store/store.ts";
import type { Rpc } from "../../src/wire/rpc/method.ts";
import { stateMachine } from "../../src/fsm/state-machine.ts";
import type { Scope } from "../../src/state/store/scope.ts";
import { newRequestState } from "../../src/server/request-state.ts";
import { withSlicer } from "../../src/lib/scheduling/scheduler.ts";

export interface Answer {
  readonly status: number;
  readonly text: string;
  /** `undefined` without the header. */
  readonly index: bigint | undefined;
  /** Cursor of the next page. */
  readonly next: string | undefined;
}

export interface TestRequest {
  readonly method: string;
  /** The path with its query. */
  readonly path: string;
  readonly body?: string | undefined;
  /** Of the body. Defaults to UTF-8. */
  readonly encoding?: BufferEncoding;
  /** Defaults to the world's. */
  readonly sender?: Sender;
}

export interface Sender {
  readonly token: string;
  /** "" names none. */
  readonly namespace: string;
}

const refuse = (): Promise<never> => Promise.reject(new Error("this test has no network"));

/** Short timers that have not fired. */
const pending = new Set<unknown>();

/** Fires only the short timers with which work yields to other requests. */
export const yieldingClock: Clock = {
  ...stoppedClock,
  after: (delayMs, fn) => {
    if (delayMs > 1) return stoppedClock.after(delayMs, fn);
    const timer = setImmediate(() => pending.delete(timer) && fn());
    pending.add(timer);
    return { [Symbol.dispose]: () => void pending.delete(timer) };
  },
};

function accessOf(scope: Scope, clock: Clock): LocalAccess {
  return new LocalAccess({ store: scope, clock, settings: testAccess(() => allowAll).settings });
}

function serverOf(context: RootContext): Server {
  const extra = [...loginEndpoints(refuse), ...gossipEndpoints(soloGossip("n1"))];
  return new Server(context, [...serverEndpoints(), ...extra, ...leaseEndpoints(new LeaseStore(context))]);
}

export class World {
  readonly context: RootContext;
  readonly server: Server;
  sender: Sender = { token: rootSecret, namespace: "" };
  /** The fields of the HTTP API's warnings. */
  readonly warnings: (LogFields | undefined)[] = [];
  readonly send: (request: TestRequest) => Promise<Answer>;
  readonly #agent: ReturnType<typeof createAgent>;
  readonly #uuid: () => string;
  readonly #authority: ReturnType<typeof openAuthority>;

  /** With a running `time`, long work is sliced as in production. */
  constructor(time?: Partial<Pick<Clock, "monotonicMs" | "cpuMs" | "wallMs" | "after">>) {
    const clock = time === undefined ? yieldingClock : withSlicer({ ...yieldingClock, ...time });
    const store = new StateStore();
    const consensus = new InstantConsensus(stateMachine(store));
    let count = 0;
    const uuid = (): string => `bbbbbbbb-0000-4000-8000-${String((count += 1)).padStart(12, "0")}`;
    const base = { ...testContext(store, consensus), clock, uuid };
    const initial = { provider: "consul", settings: {} };
    this.#authority = openAuthority({ ...base, datacenter: "dc1", initial, primary: undefined });
    const peering = {
      streams: { stateOf: () => undefined },
      dialer: { exchangeSecret: refuse },
      grpcTlsPort: 1,
    };
    this.context = { ...base, access: accessOf(store, clock), authority: this.#authority, peering };
    this.server = serverOf(this.context);
    this.#uuid = uuid;
    this.#agent = this.#agentOf(this.server);
    this.send = clientOf(this.#agent, this.server, this);
  }

  /** Runs what a new leader writes, and the routines that follow writes, unless the test has its own. */
  async start({ withRoutines = true } = {}): Promise<void> {
    const { context } = this;
    await new AclMaintenance({ context, log: silentLog, initialManagement: () => rootSecret }).start();
    await new VirtualIpFlags(context, silentLog).start();
    if (withRoutines) {
      healthRecording(context, silentLog).start();
      gatewayBinding(context, silentLog).start();
    }
    this.#authority.start();
    while (!(await this.send({ method: "GET", path: "/v1/connect/ca/roots" })).text.includes("RootCert"))
      await settled();
  }

  /** Resolves when every request has a response or waits for a change. */
  async settle(): Promise<void> {
    do await settled();
    while (pending.size > 0);
  }

  /** Opens a second server and agent on the current rows. They have no caches, so a missing watch hides nothing. */
  async copy(): Promise<{ readonly server: Server; readonly send: World["send"] } & Disposable> {
    const store = StateStore.copyOf(this.context.store);
    const { sharedReads, checkedLists } = newRequestState(store.retention);
    const server = serverOf({
      ...this.context,
      sharedReads,
      checkedLists,
      store,
      access: accessOf(store, this.context.clock),
    });
    await settled();
    const agent = this.#agentOf(server);
    for (const event of this.#agent.events.list("")) agent.events.receive(event);
    return { server, send: clientOf(agent, server, this), [Symbol.dispose]: () => agent.cache.close() };
  }

  #agentOf(server: Server): ReturnType<typeof createAgent> {
    const { store, clock } = server.context;
    return createAgent({
      settings: { ...testSettings, aclEnabled: true },
      rpc: server,
      access: accessOf(store, clock),
      clock,
      random: () => 0,
      uuid: this.#uuid,
      log: silentLog,
      metrics: noMetrics,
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
  }
}

function clientOf(agent: ReturnType<typeof createAgent>, rpc: Rpc, world: World): World["send"] {
  const limits = { kvValueBytesMax: 1 << 19, txnBytesMax: 1 << 19 };
  const log: Log = { ...silentLog, warn: (_, fields) => void world.warnings.push(fields) };
  const context = { rpc, datacenter: "dc1", nodeName: "n1", log, metrics: noMetrics, ...limits };
  const app = createApp({
    routes: allRoutes(agent),
    context: { ...context, cache: agent.cache },
    clock: world.context.clock,
    blockedEndpoints: [],
    responseHeaders: {},
    unprintableCharFilter: true,
  });
  return async ({ method, path: target, body = "", encoding, sender = world.sender }) => {
    const [path = "", search = ""] = target.split("?");
    const response = await app({
      method,
      path,
      search,
      header: (name) => ({ "x-consul-token": sender.token, "x-consul-namespace": sender.namespace })[name],
      body: () => Promise.resolve(Buffer.from(body, encoding)),
      signal: new AbortController().signal,
      remoteAddress: "127.0.0.1",
    });
    const index = response.headers["X-Consul-Index"];
    const text = await textOf(response.body);
    const next = response.headers["X-Proconsul-Next"];
    return { status: response.status, text, next, index: index === undefined ? undefined : BigInt(index) };
  };
}

async function textOf(body: HttpBody): Promise<string> {
  if (typeof body === "string") return body;
  if (body instanceof Uint8Array) return new TextDecoder().decode(body);
  let text = "";
  for await (const part of body) text += await textOf(part);
  return text;
}
