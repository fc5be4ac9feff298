/**
 * Distinguishes a slow RPC from an outage of all servers, by asking them for their leader while a caller waits.
 *
 * Concurrent callers share one probe. It asks the other servers only if the preferred one does not name a leader in
 * time, so that slow RPCs open no further connections.
 */
import type { Clock } from "../../lib/clock.ts";
import type { Outage, OutageSource } from "../../ports/server-outage.ts";
import { RpcConnectionError, RpcTimeoutError } from "../../wire/rpc/error-text.ts";
import { statusLeader } from "../../wire/rpc/methods.ts";
import type { RpcPool } from "../rpc-pool.ts";
import type { RpcServer } from "../service.ts";

/** Most RPCs end sooner, and cause no probe. */
const probeDelayMs = 50;
/** Least time between probes while a server accepts connections. */
const probeIntervalMs = 500;

export interface OutageProbeDeps {
  readonly pool: RpcPool;
  readonly clock: Clock;
  /** In order of preference. */
  servers(): readonly RpcServer[];
  responseTimeoutMs(server: RpcServer): number;
}

interface Watcher {
  readonly onOutage: (outage: Outage) => void;
}

export class OutageProbe implements OutageSource {
  readonly #deps: OutageProbeDeps;
  /** The watchers that have waited for `probeDelayMs`. */
  readonly #watchers = new Set<Watcher>();
  #isProbing = false;

  constructor(deps: OutageProbeDeps) {
    this.#deps = deps;
  }

  watch(onOutage: (outage: Outage) => void): Disposable {
    const watcher = { onOutage };
    const delay = this.#deps.clock.after(probeDelayMs, () => {
      this.#watchers.add(watcher);
      if (!this.#isProbing) void this.#run();
    });
    return {
      [Symbol.dispose]: () => {
        delay[Symbol.dispose]();
        this.#watchers.delete(watcher);
      },
    };
  }

  /** A stall counts only if two probes in a row find it: one may time out because this process has stalled. */
  async #run(previous?: Outage): Promise<void> {
    const { clock } = this.#deps;
    const watchers = [...this.#watchers];
    this.#isProbing = watchers.length > 0;
    if (!this.#isProbing) return;
    const startMs = clock.monotonicMs();
    const outage = await this.#probe(previous);
    for (const watcher of watchers) {
      const isConfirmed = outage === "unreachable" || (outage === "stalled" && previous === "stalled");
      if (isConfirmed && this.#watchers.delete(watcher)) watcher.onOutage(outage);
    }
    const nextMs = startMs + (outage === "unreachable" ? probeDelayMs : probeIntervalMs);
    clock.after(Math.max(0, nextMs - clock.monotonicMs()), () => void this.#run(outage));
  }

  async #probe(previous: Outage | undefined): Promise<Outage | undefined> {
    const [preferred, ...others] = this.#deps.servers();
    if (preferred === undefined) return "unreachable";
    const first = this.#check(preferred);
    if (previous === undefined && (await first) === undefined) return undefined;
    const results = await Promise.all([first, ...others.map((server) => this.#check(server))]);
    if (results.includes(undefined)) return undefined;
    return results.includes("stalled") ? "stalled" : "unreachable";
  }

  /** Returns `undefined` if the server works. */
  async #check(server: RpcServer): Promise<Outage | undefined> {
    const { pool, clock, responseTimeoutMs } = this.#deps;
    const startMs = clock.monotonicMs();
    const timeoutMs = responseTimeoutMs(server);
    const call = { method: statusLeader, request: statusLeader.request.zero, timeoutMs };
    // The call's own timeout does not cover the dial.
    const deadline = Promise.withResolvers<never>();
    using _ = clock.after(timeoutMs, () => deadline.reject(new RpcTimeoutError("the probe timed out")));
    try {
      return (await Promise.race([pool.call(server, call), deadline.promise])) === "" ? "stalled" : undefined;
    } catch (error) {
      if (error instanceof RpcConnectionError) return error.mayHaveArrived ? "stalled" : "unreachable";
      return error instanceof RpcTimeoutError && pool.lastReceivedMs(server) < startMs
        ? "stalled"
        : undefined;
    }
  }
}
