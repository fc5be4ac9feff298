/**
 * Finds equal blocking queries, and answers them from one `SharedQuery`.
 * See docs/internals/retention.md#equal-blocking-queries.
 *
 * One handler reveals the RPC. Later requests wait without a handler. The first of them to wake runs its handler on the
 * shared reply, and the others copy its response if that is small.
 */
import type { Clock } from "../../lib/clock.ts";
import { queryWaitMs } from "../../domain/wait-spent.ts";
import type { Rpc, RpcMethod } from "../../wire/rpc/method.ts";
import { RecordedReads } from "../../wire/rpc/retained.ts";
import type { Recording } from "../request-context.ts";
import type { Caller, Responding } from "../retained-responses.ts";
import type { HttpContext, HttpResponse } from "../types.ts";
import { requestKey, Variant } from "./equal-reads.ts";
import { restOf, SharedQuery, type BlockingCall, type Outcome } from "./shared-query.ts";

/** Sharing costs two RPCs, so this many equal queries run alone. */
const aloneCountMax = 2;
/** A larger response takes a turn and memory for each caller. */
const copiedBytesMax = 64 * 1024;
/** A consistent read needs its own quorum check, and the agent cache shares its queries itself. */
const unshared = /(?:^|&)(?:consistent|cached)(?:[=&]|$)/u;

export interface QueryTimes {
  readonly defaultQueryTimeMs: number;
  readonly maxQueryTimeMs: number;
}

interface Deps extends Pick<HttpContext, "rpc" | "agentToken"> {
  readonly clock: Clock;
  readonly times: () => QueryTimes | undefined;
}

interface Shared extends Pick<Recording, "vary"> {
  readonly query: SharedQuery;
  readonly namespace: string | undefined;
}

/** The requests in flight with one key. */
interface Group {
  count: number;
  shared: Shared | undefined;
}

interface Joiner extends Caller {
  readonly arrivedMs: number;
}

interface Copy extends Pick<Recording, "vary" | "measurements"> {
  readonly response: HttpResponse;
}

type Send = (method: RpcMethod<unknown, unknown>, args: unknown, signal?: AbortSignal) => Promise<unknown>;

export class ParkedQueries {
  readonly #deps: Deps;
  readonly #groups = new Map<string, Group>();
  readonly #copies = new WeakMap<Outcome, Copy>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Requires a `GET` of a retainable route. Throws or rejects as the handler does. */
  respond(caller: Caller): Responding {
    const key = requestKey(caller.request, this.#deps);
    if (key === undefined) return caller.handle();
    const group = this.#groups.get(key) ?? { count: 0, shared: undefined };
    const response = group.count < aloneCountMax ? caller.handle() : this.#share(caller, group);
    if (!(response instanceof Promise)) return response;
    if ((group.count += 1) === 1) this.#groups.set(key, group);
    const leave = (): void => {
      if ((group.count -= 1) > 0) return;
      this.#groups.delete(key);
      group.shared?.query[Symbol.dispose]();
    };
    void response.then(leave, leave);
    return response;
  }

  #share(caller: Caller, group: Group): Responding {
    const { request, handle, job } = caller;
    const { shared } = group;
    const times = this.#deps.times();
    if (times === undefined) return handle();
    const arrivedMs = this.#deps.clock.monotonicMs();
    const joiner = { request, handle, job, arrivedMs };
    if (shared === undefined) {
      return unshared.test(request.search) ? handle() : this.#open(joiner, group, times);
    }
    if (!shared.query.isOpen || !shared.vary.matches(request)) return handle();
    if (shared.namespace !== undefined) request.namespace = shared.namespace;
    const { query } = shared;
    return new Promise((resolve) => {
      const settle = (outcome?: Outcome): void =>
        resolve(this.#copy(joiner, outcome) ?? this.#render(joiner, query.call, outcome));
      query.join({ arrivedMs, signal: request.signal, trace: job.trace, settle });
    });
  }

  /** Runs the handler, and shares its first RPC if that is a blocking query. */
  #open(joiner: Joiner, group: Group, times: QueryTimes): Responding {
    const { request, handle, arrivedMs } = joiner;
    const recording: Recording = this.#intercept(async (method, args, signal) => {
      const call = blockingCall(method, args, times);
      if (call === undefined || (group.shared !== undefined && !group.shared.vary.matches(request))) {
        return this.#deps.rpc.call(method, args, signal);
      }
      const { query } = (group.shared ??= {
        query: new SharedQuery(this.#deps, call),
        vary: recording.vary,
        namespace: request.namespace,
      });
      const outcome = await new Promise<Outcome | undefined>((settle) =>
        query.join({ arrivedMs, signal: request.signal, trace: joiner.job.trace, settle }),
      );
      return this.#reply(joiner, call, outcome);
    });
    return handle(recording);
  }

  #copy({ request, arrivedMs }: Joiner, outcome: Outcome | undefined): HttpResponse | undefined {
    const copy = outcome && this.#copies.get(outcome);
    if (copy === undefined || !copy.vary.matches(request)) return undefined;
    const waitedMs = this.#deps.clock.monotonicMs() - arrivedMs;
    for (const replay of copy.measurements) replay(waitedMs);
    return copy.response;
  }

  /** Runs the handler in a turn of its own, unless another has left a copy by then. */
  async #render(joiner: Joiner, call: BlockingCall, outcome: Outcome | undefined): Promise<HttpResponse> {
    joiner.job.principal = call.method.job?.principal ?? "";
    await joiner.job.checkpoint("queries");
    const copied = this.#copy(joiner, outcome);
    if (copied !== undefined) return copied;
    const recording = this.#intercept((method) => this.#reply(joiner, { ...call, method }, outcome));
    const { vary, measurements } = recording;
    const waitedMs = this.#deps.clock.monotonicMs() - joiner.arrivedMs;
    const response = await joiner.handle({ ...recording, waitedMs });
    const { body } = response;
    const isSmall = (typeof body === "string" || body instanceof Uint8Array) && body.length <= copiedBytesMax;
    if (outcome !== undefined && isSmall && recording.callCount() === 1) {
      this.#copies.set(outcome, { response, vary, measurements });
    }
    return response;
  }

  async #reply({ request, arrivedMs }: Joiner, call: BlockingCall, outcome?: Outcome): Promise<unknown> {
    const { rpc, clock } = this.#deps;
    if (outcome === undefined) {
      const args =
        call.request.MaxQueryTime > 0 ? restOf(call, clock.monotonicMs() - arrivedMs) : call.request;
      return rpc.call(call.method, args, request.signal);
    }
    if ("error" in outcome) throw outcome.error;
    return outcome.reply;
  }

  /** Returns a recording that passes the handler's first RPC to `first`. */
  #intercept(first: Send): Recording & { callCount(): number } {
    let count = 0;
    const call: Send = (method, args, signal) =>
      (count += 1) === 1 ? first(method, args, signal) : this.#deps.rpc.call(method, args, signal);
    const reads = new RecordedReads({ call: call as Rpc["call"] });
    return { reads, vary: new Variant(), measurements: [], callCount: () => count };
  }
}

function blockingCall(
  method: BlockingCall["method"],
  args: unknown,
  times: QueryTimes,
): BlockingCall | undefined {
  if (method.isRetainable !== true) return undefined;
  const request = args as BlockingCall["request"] & { readonly RequireConsistent: boolean };
  if (request.MinQueryIndex === 0 || request.RequireConsistent) return undefined;
  return { method, request, waitMs: queryWaitMs(request, times) };
}
