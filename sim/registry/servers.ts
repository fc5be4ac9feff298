/** Simulated servers: a leader that commits calls in any order, and a lagging follower that serves stale reads. */
import { FakeCatalog } from "../../src/agent/testing/kit.ts";
import type { Clock } from "../../src/lib/clock.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { RpcError, type Rpc, type RpcMethod } from "../../src/wire/rpc/method.ts";
import { ServiceConfigResponse } from "../../src/wire/structs/service-config.ts";
import type { Scheduler } from "../cluster/scheduler.ts";
import { delay, type Plan } from "./plan.ts";

export class SimServers {
  readonly leader = new FakeCatalog();
  readonly #follower = new FakeCatalog();
  readonly #scheduler: Scheduler;
  readonly #rng: Rng;
  readonly #plan: Plan;
  isHealthy = false;
  staleReadCount = 0;

  constructor(scheduler: Scheduler, rng: Rng, plan: Plan) {
    this.#scheduler = scheduler;
    this.#rng = rng;
    this.#plan = plan;
  }

  /** Connects one process. A call that it has sent arrives also if it crashes. */
  connect(clock: Clock): Rpc {
    const latencyMs = (): number => this.#rng.below(this.#plan.networkMsMax);
    return {
      call: async (method, request) => {
        await new Promise<void>((resolve) => this.#scheduler.after(latencyMs(), undefined, resolve));
        const fails = !this.isHealthy && this.#rng.chance(this.#plan.serverErrorPercent, 100);
        const reply = fails && this.#rng.chance(1, 2) ? undefined : await this.#respond(method, request);
        await delay(clock, latencyMs());
        if (fails || reply === undefined) throw new RpcError("connection reset");
        return reply;
      },
    };
  }

  #respond<Q, R>(method: RpcMethod<Q, R>, request: Q): Promise<R> {
    const { AllowStale = false, MinQueryIndex } = request as { AllowStale?: boolean; MinQueryIndex?: number };
    if (method.name === "ConfigEntry.ResolveServiceConfig") {
      const defaults = { ...ServiceConfigResponse.zero, Index: 1, ProxyConfig: { protocol: "http" } };
      // The defaults never change, so a blocking query never returns.
      return MinQueryIndex === 0 ? Promise.resolve(defaults as R) : new Promise(() => undefined);
    }
    if (AllowStale) {
      this.staleReadCount += 1;
      return this.#follower.call(method, request);
    }
    this.#scheduler.after(this.#plan.lagMs, undefined, () => void this.#follower.call(method, request));
    return this.leader.call(method, request);
  }
}
