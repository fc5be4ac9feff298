/** A caller that keeps its server, as Consul's agents do while it responds. Only the server can keep it current. */
import { must } from "../../../src/lib/assert.ts";
import { pause } from "../../../src/lib/async/pause.ts";
import type { ByteString } from "../../../src/lib/bytes/byte-string.ts";
import { messageOf } from "../../../src/lib/errors.ts";
import { clientPoolOptions, RpcPool } from "../../../src/rpc/rpc-pool.ts";
import type { RpcServer } from "../../../src/rpc/service.ts";
import type { RpcMethod } from "../../../src/wire/rpc/method.ts";
import { healthServiceNodes, kvsGet } from "../../../src/wire/rpc/methods.ts";
import type { SimHost } from "../../cluster/host.ts";
import type { SimProcess } from "../../cluster/process/process.ts";
import type { SimCluster } from "../cluster.ts";
import type { History, Observer, Request, Subject, View } from "./history.ts";
import { isKey } from "./subjects.ts";

const readIntervalMs = 1_500;
/** Longer than a run. */
const timeoutMs = 600_000;

interface Placement {
  /** The healthy machine that the calls come from. */
  readonly host: SimHost;
  readonly server: SimHost;
  readonly token: string;
}

interface Query {
  readonly AllowStale: boolean;
  readonly MinQueryIndex: number;
}

export class StayingCaller {
  readonly #cluster: SimCluster;
  readonly #history: History;
  readonly #machine: string;
  readonly #process: SimProcess;
  readonly #pool: RpcPool;
  readonly #server: RpcServer;
  readonly #token: string;

  constructor(cluster: SimCluster, history: History, { host, server, token }: Placement) {
    this.#cluster = cluster;
    this.#history = history;
    this.#machine = host.name;
    this.#process = must(host.life, "the caller's machine runs");
    this.#pool = new RpcPool(
      { net: cluster.network.netOf(this.#process), clock: this.#process.clock },
      clientPoolOptions,
    );
    this.#server = { name: server.name, rpc: { host: server.address, port: 8300 } };
    this.#token = token;
  }

  start(): void {
    for (const mode of ["default", "stale"] as const) {
      this.#cluster.spawn(() => this.#repeat("read", "key", mode));
      for (const subject of ["quiet", "web"] as const)
        this.#cluster.spawn(() => this.#repeat("wait", subject, mode));
    }
  }

  async #repeat(kind: "read" | "wait", subject: Subject, mode: "default" | "stale"): Promise<void> {
    const { scheduler } = this.#cluster;
    const source = { application: `staying:${kind}:${subject}:${mode}`, machine: this.#machine };
    const isWatch = kind === "wait";
    const views: Observer["views"] = [];
    this.#history.observers.push({ ...source, subject, isWatch, cacheAgeMs: 0, views });

    for (let MinQueryIndex = 0; ;) {
      const request: Request = { ...source, kind, startMs: scheduler.nowMs };
      this.#history.requests.push(request);
      try {
        const view = await this.#read(subject, { AllowStale: mode === "stale", MinQueryIndex });
        views.push({ ...view, atMs: isWatch ? scheduler.nowMs : request.startMs });
        if (isWatch) MinQueryIndex = view.index;
      } catch (error) {
        request.error = messageOf(error);
      }
      request.endMs = scheduler.nowMs;

      if (!isWatch || request.error !== undefined) await pause(this.#process.clock, readIntervalMs);
    }
  }

  async #read(subject: Subject, query: Query): Promise<View & { readonly index: number }> {
    if (isKey(subject)) {
      const { Entries, Index } = await this.#call(kvsGet, { ...query, Key: subject as ByteString });
      return { version: Number(Entries?.[0]?.Flags ?? 0), index: Index };
    }

    const { Nodes, Index } = await this.#call(healthServiceNodes, { ...query, ServiceName: subject });
    return { version: Nodes?.[0]?.Service?.Port ?? 0, index: Index };
  }

  #call<Q, R>(method: RpcMethod<Q, R>, fields: NoInfer<Partial<Q>>): Promise<R> {
    const request: Q = { ...method.request.zero, Datacenter: "dc1", Token: this.#token, ...fields };
    return this.#pool.call(this.#server, { method, request, timeoutMs });
  }
}
