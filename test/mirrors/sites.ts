/** Independent one-server clusters in one process, on one manual clock. Their mirrors use the real HTTP routes. */
import { expect } from "bun:test";
import { testAccess } from "../../src/acl/testing/kit.ts";
import type { Agent } from "../../src/agent/agent.ts";
import type { HttpTransport } from "../../src/client/http/transport.ts";
import { httpMirrorSources } from "../../src/client/mirrors/mirror-source.ts";
import { stateMachine } from "../../src/fsm/state-machine.ts";
import { createApp, type App } from "../../src/http/app.ts";
import { serverRoutes } from "../../src/http/server-routes.ts";
import { createStreamRoutes } from "../../src/http/stream/stream-routes.ts";
import { authorizerOf, clientOf, type Send } from "../../src/http/testing/in-process.ts";
import { orAborted } from "../../src/lib/async/or-aborted.ts";
import { NetworkError } from "../../src/lib/errors/network-error.ts";
import { silentLog } from "../../src/lib/log.ts";
import { noMetrics, type Metrics } from "../../src/lib/metrics.ts";
import { ManualClock } from "../../src/lib/testing/manual-clock.ts";
import { localTransport } from "../../src/main/agent-watches.ts";
import type { Member } from "../../src/ports/members.ts";
import type { RootContext } from "../../src/server/context.ts";
import { ensureHistoryId } from "../../src/server/leader/history-id.ts";
import { mirrorRoutine } from "../../src/server/mirrors/routine.ts";
import { perNamespace, type Routine } from "../../src/server/namespaces/per-namespace.ts";
import { serverEndpoints } from "../../src/server/server-endpoints.ts";
import { Server } from "../../src/server/server.ts";
import { InstantConsensus, testContext, testPool, gated } from "../../src/server/testing/kit.ts";
import { StateStore } from "../../src/state/store/store.ts";

export class Sites {
  readonly clock = new ManualClock();
  readonly #byHost = new Map<string, Site>();

  /** The site answers at `http://NAME`. */
  async add(name: string): Promise<Site> {
    const site = new Site(this, name);
    this.#byHost.set(name, site);
    await ensureHistoryId(site.context, { isRestored: false });
    site.routine.start();
    return site;
  }

  transportTo(host: string): HttpTransport {
    const closing = new AbortController();
    return {
      close: () => closing.abort(),
      send: async (request) => {
        const site = this.#byHost.get(host);
        if (site === undefined || site.mode === "down" || site.mode === "full")
          throw new NetworkError("connection refused", {
            errno: "ECONNREFUSED",
            address: host,
            cause: undefined,
          });
        site.requests.push(request.target);
        if (site.mode === "frozen") return orAborted(new Promise(() => undefined), request.signal);
        const signals = [request.signal ?? [], closing.signal, site.connections.signal].flat();
        const isUnknown = site.mode === "consul" && /^\/v1\/(?:stream|mirror)/u.test(request.target);
        const target = isUnknown ? "/v1/unknown" : request.target;
        return localTransport(site.app).send({ ...request, target, signal: AbortSignal.any(signals) });
      },
    };
  }
}

export class Site {
  /** `full` is set without `become`, so that only new requests fail. */
  mode: "proconsul" | "consul" | "down" | "frozen" | "full" = "proconsul";
  connections = new AbortController();
  /** Targets of the requests of mirrors. */
  readonly requests: string[] = [];
  /** ACL rules by secret. Any other secret is its own rules. */
  readonly tokens = new Map<string, string>();
  readonly members: Member[] = [testPool.localMember()];
  readonly gauges = new Map<string, number>();
  readonly store = new StateStore();
  readonly context: RootContext;
  readonly routine: Routine;
  readonly app: App;
  readonly send: Send;

  constructor(sites: Sites, name: string) {
    const { clock } = sites;
    let uuidCount = 0;
    const metrics: Metrics = {
      ...noMetrics,
      gauge: (gauge, value, labels = []) =>
        void this.gauges.set([gauge, ...labels.map((label) => label.value)].join(" "), value),
    };
    const open = (endpoint: object): HttpTransport =>
      sites.transportTo(String(Reflect.get(endpoint, "host")));
    this.context = gated({
      ...testContext(this.store, new InstantConsensus(stateMachine(this.store))),
      clock,
      metrics,
      pool: { members: () => this.members, localMember: testPool.localMember, onMember: testPool.onMember },
      uuid: () =>
        `${Buffer.from(name.padEnd(4)).toString("hex", 0, 4)}-0000-4000-8000-${String((uuidCount += 1)).padStart(12, "0")}`,
      access: testAccess((secret) => authorizerOf(this.tokens.get(secret) ?? secret)),
      mirrorSources: httpMirrorSources({ transports: { open }, clock }),
    });
    const rpc = new Server(this.context, serverEndpoints());
    const limits = { kvValueBytesMax: 1 << 23, txnBytesMax: 1 << 19 };
    this.send = clientOf(rpc);
    this.routine = perNamespace(this.context, (bound) => [mirrorRoutine(bound, silentLog)]);
    this.app = createApp({
      routes: [...serverRoutes, ...createStreamRoutes({ clock } as unknown as Agent)],
      context: { rpc, clock, datacenter: "dc1", nodeName: "n", log: silentLog, metrics, ...limits },
      blockedEndpoints: [],
      responseHeaders: {},
      unprintableCharFilter: true,
    });
  }

  get lastIndex(): number {
    return this.context.consensus.status().lastIndex;
  }

  /** Changes how the site answers mirrors, and drops their connections. */
  become(mode: Site["mode"]): void {
    this.mode = mode;
    this.connections.abort();
    this.connections = new AbortController();
  }

  /** Sends a request that must succeed. */
  async ok(line: string, body?: unknown): Promise<string> {
    const { status, text } = await this.send(line, body);
    expect(`${status} ${text}`, line).toStartWith("200");
    return text;
  }

  /** Returns the status and the body. */
  async outcome(line: string, body?: unknown, token?: string): Promise<string> {
    const { status, text } = await this.send(line, body, token);
    return `${status} ${text}`;
  }

  /** Writes one transaction. `null` deletes. */
  async commit(changes: Readonly<Record<string, string | null>>, query = ""): Promise<void> {
    const ops = Object.entries(changes).map(([Key, value]) => ({
      KV: value === null ? { Verb: "delete", Key } : { Verb: "set", Key, Value: btoa(value) },
    }));
    await this.ok(`PUT txn?${query}`, ops);
  }

  async keys(query = ""): Promise<Record<string, string>> {
    const { status, text } = await this.send(`GET kv/?recurse&${query}`);
    const rows = status === 404 ? [] : (JSON.parse(text) as { Key: string; Value: string | null }[]);
    return Object.fromEntries(rows.map(({ Key, Value }) => [Key, atob(Value ?? "")]));
  }

  async status(name = "m"): Promise<Status> {
    return (JSON.parse(await this.ok(`GET mirror/${name}`)) as { readonly Status: Status }).Status;
  }

  async snapshot(): Promise<Uint8Array> {
    return Buffer.concat([...(await this.context.consensus.snapshot()).state]);
  }

  async restore(state: Uint8Array): Promise<void> {
    this.routine.stop();
    await this.context.consensus.restore([state], 0);
    await ensureHistoryId(this.context, { isRestored: true });
    this.routine.start();
  }
}

interface Status {
  readonly State: string;
  readonly Lag: string;
  readonly Keys: number;
  readonly LastError?: string;
  readonly Warnings?: readonly string[];
  readonly Deletion?: { readonly ID: string; readonly Reason: string; readonly Count: number };
}

/** Returns the keys `app/FROM` up to `app/TO`, exclusive, with one value. */
export function numbered<Value>(from: number, to: number, value: Value): Record<string, Value> {
  return Object.fromEntries(Array.from({ length: to - from }, (_, at) => [`app/${from + at}`, value]));
}

export const fromHub = { From: ["http://hub"], Prefix: "app/" };

interface Setup {
  readonly mode?: Site["mode"];
  readonly keys?: Readonly<Record<string, string>>;
  readonly mirror?: object;
}

/** Returns a site that has copied `app/` of a hub. */
export async function mirrored({ mode = "proconsul", keys = numbered(0, 20, "v"), mirror }: Setup = {}) {
  const sites = new Sites();
  const [hub, site] = [await sites.add("hub"), await sites.add("site")];
  hub.mode = mode;
  hub.tokens.set("s3cr3t", `key_prefix "" { policy = "list" }`);
  await hub.commit(keys);
  await site.ok("PUT mirror/m", { ...fromHub, Token: "s3cr3t", ...mirror });
  const pass = (ms = 50): Promise<void> => sites.clock.pass(ms);
  await pass();
  return { sites, hub, site, pass };
}
