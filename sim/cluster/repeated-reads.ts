/** Serves a simulated agent's recurring reads as its HTTP listener does: from retained and repeated responses. */
import { Renderings } from "../../src/http/rendering.ts";
import { RetainedResponses, type Caller } from "../../src/http/retained-responses.ts";
import type { HttpContext, HttpRequest, RepeatRequest } from "../../src/http/types.ts";
import type { Clock } from "../../src/lib/clock.ts";
import { noMetrics } from "../../src/lib/metrics.ts";
import { RepeatCache } from "../../src/lib/retention/repeat-cache.ts";
import { RepeatPermits } from "../../src/lib/retention/repeat-permits.ts";
import { Retention } from "../../src/lib/retention/retention.ts";
import type { Rpc } from "../../src/wire/rpc/method.ts";
import type { Result } from "../histories/history.ts";

export class RepeatedReads {
  readonly #clock: Clock;
  readonly #rpc: Rpc;
  readonly #cache: RepeatCache<Result>;
  readonly #responses: RetainedResponses;

  constructor(clock: Clock, rpc: Rpc) {
    const retention = new Retention();
    const permits = new RepeatPermits(clock);
    const context = { rpc, metrics: noMetrics, renderings: new Renderings(retention) } as HttpContext;
    this.#clock = clock;
    this.#rpc = rpc;
    this.#cache = new RepeatCache(retention, () => permits.words);
    this.#responses = new RetainedResponses({ context, permits });
  }

  find(request: string): Result | undefined {
    return this.#cache.find(request, this.#clock.monotonicMs());
  }

  async read(request: string, send: (rpc: Rpc) => Promise<Result>): Promise<Result> {
    const repeat: RepeatRequest = { isWanted: this.#cache.wantsPermit(request) };
    const sentMs = this.#clock.monotonicMs();
    const head = { method: "GET", path: `/v1/kv/${request}`, search: "", header: () => undefined, repeat };
    const handle: Caller["handle"] = async (recording) => {
      const result = await send(recording?.reads ?? this.#rpc);
      const status = result.kind === "read" && result.seen !== undefined ? 200 : 404;
      return { status, headers: {}, body: JSON.stringify(result) };
    };
    const job = this.#clock.slicer.startJob("");
    const { body } = await this.#responses.respond({ request: head as unknown as HttpRequest, handle, job });
    const value = JSON.parse(body as string) as Result;
    if (repeat.permit !== undefined)
      this.#cache.store(request, { value, bytes: 1, permit: repeat.permit, sentMs });
    return value;
  }
}
