/**
 * Simulated servers: a leader that commits calls in any order, and a lagging follower that serves stale reads. A paused
 * server may hand the leader a write long after the agent has abandoned it.
 */
import { FakeCatalog } from "../../src/agent/testing/kit.ts";
import type { Clock } from "../../src/lib/clock.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { UpdateOrder } from "../../src/server/catalog/update-order.ts";
import { RpcAbandonedError } from "../../src/wire/rpc/error-text.ts";
import { RpcError, type Rpc, type RpcMethod } from "../../src/wire/rpc/method.ts";
import { ServiceConfigResponse } from "../../src/wire/structs/service-config.ts";
import type { Scheduler } from "../cluster/scheduler.ts";
import { delay, lateMsMax, type Plan } from "./plan.ts";

interface Call<Q, R> {
  readonly method: RpcMethod<Q, R>;
  readonly request: Q;
  /** Place in the order of sending, across all processes. */
  readonly position: number;
}

export class SimServers {
  readonly leader = new FakeCatalog();
  readonly #follower = new FakeCatalog();
  readonly #order = new UpdateOrder();
  readonly #scheduler: Scheduler;
  readonly #rng: Rng;
  readonly #plan: Plan;
  isHealthy = false;
  staleReadCount = 0;
  /** Abandoned writes that the leader refused. */
  lateCount = 0;
  /** Describes the first abandoned write that was committed after a write that was sent later. */
  overwrite: string | undefined;
  #sentCount = 0;
  /** Highest position in the order of sending among the committed writes. */
  #committed = 0;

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
        const position = (this.#sentCount += 1);
        if (method.kind === "write" && !this.isHealthy && this.#rng.chance(this.#plan.latePercent, 100)) {
          await delay(clock, latencyMs());
          this.#deliverLate({ method, request, position: this.#sentCount });
          throw new RpcAbandonedError({ mayHaveArrived: true });
        }
        await new Promise<void>((resolve) => this.#scheduler.after(latencyMs(), undefined, resolve));
        const fails = !this.isHealthy && this.#rng.chance(this.#plan.serverErrorPercent, 100);
        const reply =
          fails && this.#rng.chance(1, 2) ? undefined : await this.#respond({ method, request, position });
        await delay(clock, latencyMs());
        if (fails || reply === undefined) throw new RpcError("connection reset");
        return reply;
      },
    };
  }

  /** `position` counts the calls that were sent until the agent abandoned this one. */
  #deliverLate<Q, R>(call: Call<Q, R>): void {
    this.#scheduler.after(this.#rng.below(lateMsMax), undefined, () => {
      const isOvertaken = this.#committed > call.position;
      this.#respond(call).then(
        () => {
          if (isOvertaken) this.overwrite ??= `an abandoned ${call.method.name} lands after a later update`;
        },
        () => (this.lateCount += 1),
      );
    });
  }

  async #respond<Q, R>({ method, request, position }: Call<Q, R>): Promise<R> {
    const { AllowStale = false, MinQueryIndex } = request as { AllowStale?: boolean; MinQueryIndex?: number };
    if (method.name === "ConfigEntry.ResolveServiceConfig") {
      const defaults = { ...ServiceConfigResponse.zero, Index: 1, ProxyConfig: { protocol: "http" } };
      // The defaults never change, so a blocking query never returns.
      return MinQueryIndex === 0 ? (defaults as R) : new Promise(() => undefined);
    }
    if (AllowStale) {
      this.staleReadCount += 1;
      return this.#follower.call(method, request);
    }
    if (method.sequence !== undefined) this.#order.admit(method.sequence);
    if (method.kind === "write") this.#committed = Math.max(this.#committed, position);
    this.#scheduler.after(this.#plan.lagMs, undefined, () => void this.#follower.call(method, request));
    return this.leader.call(method, request);
  }
}
