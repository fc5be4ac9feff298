/**
 * Faults between a client agent and its servers, at rates that partitions and pauses do not reach. Calls are reordered
 * and fail, stale reads lag, and a write may reach the leader long after the agent has abandoned it.
 */
import { must } from "../../../src/lib/assert.ts";
import { pause } from "../../../src/lib/async/pause.ts";
import type { Clock } from "../../../src/lib/clock.ts";
import type { Rng } from "../../../src/lib/rng.ts";
import { RpcAbandonedError } from "../../../src/wire/rpc/error-text.ts";
import { RpcError, type Rpc, type RpcMethod } from "../../../src/wire/rpc/method.ts";
import {
  catalogDeregister,
  catalogNodeServiceList,
  catalogRegister,
  healthNodeChecks,
} from "../../../src/wire/rpc/methods.ts";
import { Violation } from "../../raft/violation.ts";
import type { SimCluster } from "../cluster.ts";
import { lateMsMax, type Plan } from "./plan.ts";

export const updateMethods: ReadonlySet<string> = new Set([catalogRegister.name, catalogDeregister.name]);
const comparisonMethods = new Set([catalogNodeServiceList.name, healthNodeChecks.name]);

export class FaultyLink {
  readonly #cluster: SimCluster;
  readonly #rng: Rng;
  readonly #plan: Plan;
  /** By method and node, the state that a lagging server shows, and when it catches up. */
  readonly #lagging = new Map<string, { readonly reply: unknown; readonly untilMs: number }>();
  isHealthy = false;
  staleReadCount = 0;
  /** Abandoned writes that the leader refused. */
  lateCount = 0;
  #sentCount = 0;
  /** Highest position in the order of sending among the committed writes. */
  #committed = 0;

  constructor(cluster: SimCluster, plan: Plan) {
    this.#cluster = cluster;
    this.#rng = cluster.rng.fork("link");
    this.#plan = plan;
  }

  /** Wraps the RPCs of one process. */
  connect(rpc: Rpc, clock: Clock): Rpc {
    const travel = (): Promise<void> => pause(clock, this.#rng.below(this.#plan.networkMsMax));
    const hits = (percent: number): boolean => !this.isHealthy && this.#rng.chance(percent, 100);
    return {
      call: async (method, request, signal) => {
        const position = (this.#sentCount += 1);
        const isUpdate = updateMethods.has(method.name);
        await travel();
        if (isUpdate && hits(this.#plan.latePercent)) {
          this.#deliverLate(method, request);
          throw new RpcAbandonedError({ mayHaveArrived: true });
        }
        const fails = hits(this.#plan.serverErrorPercent);
        if (fails && this.#rng.chance(1, 2)) throw new RpcError("connection reset");
        const reply = await this.#withLag(method, request, () => rpc.call(method, request, signal));
        if (isUpdate) this.#committed = Math.max(this.#committed, position);
        await travel();
        if (fails) throw new RpcError("connection reset");
        return reply;
      },
    };
  }

  async #withLag<Q, R>({ name }: RpcMethod<Q, R>, request: Q, send: () => Promise<R>): Promise<R> {
    const { AllowStale, Node } = request as { readonly AllowStale?: boolean; readonly Node?: string };
    if (AllowStale !== true || !comparisonMethods.has(name)) return send();
    this.staleReadCount += 1;
    const { nowMs } = this.#cluster.scheduler;
    const old = this.#lagging.get(`${name} ${Node}`);
    if (old !== undefined && nowMs < old.untilMs) return old.reply as R;
    const reply = await send();
    this.#lagging.set(`${name} ${Node}`, { reply, untilMs: nowMs + this.#plan.lagMs });
    return reply;
  }

  /** Stands for a paused follower that forwards the write when it resumes. */
  #deliverLate<Q, R>(method: RpcMethod<Q, R>, request: Q): void {
    const cluster = this.#cluster;
    // Updates that were sent before this one is abandoned are concurrent with it, and may commit first.
    const lastConcurrent = this.#sentCount;
    cluster.scheduler.after(this.#rng.below(lateMsMax), undefined, () => {
      const isOvertaken = this.#committed > lastConcurrent;
      must(cluster.leader.core, "the leader runs")
        .rpc.call(method, request)
        .then(
          () => {
            if (isOvertaken)
              cluster.fail(new Violation(`an abandoned ${method.name} lands after a later update`));
          },
          () => (this.lateCount += 1),
        );
    });
  }
}
