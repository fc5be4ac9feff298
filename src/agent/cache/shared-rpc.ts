/**
 * Deduplicates concurrent identical reads, such as those of a client agent's DNS, and detects unchanged replies.
 *
 * Only stale reads are shared, because a caller that joins an RPC in flight may get a slightly older reply. An equal
 * index implies an equal reply, as blocking queries also assume.
 */
import type { Clock } from "../../lib/clock.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { healthServiceNodes, catalogNodeServices } from "../../wire/rpc/methods.ts";
import type { RetainedReply, Rpc, RpcMethod } from "../../wire/rpc/method.ts";

export interface SharedDeps {
  readonly rpc: Rpc;
  readonly clock: Clock;
  /** Runs a callback at the end of the current event loop iteration. */
  readonly defer: (run: () => void) => void;
}

interface SharedRequest {
  readonly AllowStale?: boolean;
  readonly MinQueryIndex?: number;
}

interface SharedReply {
  readonly Index?: number;
  /** Nanoseconds. */
  readonly LastContact?: number;
}

/** The last reply to a request. */
interface Seen {
  readonly reply: unknown;
  readonly index: number;
  /** Equal for replies with the same content. */
  readonly version: number;
  /** Arrival time of the first reply with this version. */
  readonly sinceMs: number;
  /** Event loop iteration in which it arrived. */
  readonly turn: number;
}

const sharedMethods: ReadonlySet<string> = new Set([healthServiceNodes.name, catalogNodeServices.name]);
/** Maximum lifetime of a version, which bounds the damage of a wrong index. */
const versionAgeMsMax = 1_000;
/** Size at which a generation is rotated early. */
const seenMax = 8_192;

export class SharedRpc implements Rpc {
  readonly #deps: SharedDeps;
  readonly #inFlight = new Map<string, Promise<unknown>>();
  /** Current and previous generation of replies. A whole generation is dropped at once. */
  #seen = new Map<string, Seen>();
  #seenBefore = new Map<string, Seen>();
  #periodStartMs = 0;
  #versions = 0;
  #turn = 0;
  #isTurnEnding = false;

  constructor(deps: SharedDeps) {
    this.#deps = deps;
  }

  call<Q, R>(method: RpcMethod<Q, R>, request: Q, signal?: AbortSignal): Promise<R> {
    if (signal !== undefined || !isShared(method, request))
      return this.#deps.rpc.call(method, request, signal);
    return this.#share(keyOf(method, request), method, request);
  }

  callNow<Q, R>(method: RpcMethod<Q, R>, request: Q): R | undefined {
    return this.#deps.rpc.callNow?.(method, request);
  }

  keep<Q, R>(method: RpcMethod<Q, R>, request: Q): RetainedReply<R> | undefined {
    const retained = this.#deps.rpc.keep?.(method, request);
    if (retained !== undefined || !isShared(method, request)) return retained;
    const key = keyOf(method, request);
    const first = this.#fresh(key);
    if (first === undefined) return undefined;
    const lastContactMs = (): number => {
      const { LastContact = 0 } = (this.#fresh(key) ?? first).reply as SharedReply;
      return LastContact / millisecondNs;
    };
    return {
      reply: first.reply as R,
      get lastContactMs() {
        return lastContactMs();
      },
      isCurrent: () => this.#fresh(key)?.version === first.version,
      refresh: async () => void (await this.#share(key, method, request)),
      [Symbol.dispose]: () => undefined,
    };
  }

  #share<Q, R>(key: string, method: RpcMethod<Q, R>, request: Q): Promise<R> {
    const known = this.#inFlight.get(key);
    if (known !== undefined) return known as Promise<R>;
    const call = this.#send(key, method, request);
    this.#inFlight.set(key, call);
    return call;
  }

  async #send<Q, R>(key: string, method: RpcMethod<Q, R>, request: Q): Promise<R> {
    try {
      const reply = await this.#deps.rpc.call(method, request);
      this.#recordReply(key, reply as SharedReply);
      return reply;
    } finally {
      this.#inFlight.delete(key);
    }
  }

  /** Returns the reply if it arrived in this event loop iteration. */
  #fresh(key: string): Seen | undefined {
    const seen = this.#seen.get(key);
    return seen?.turn === this.#turn ? seen : undefined;
  }

  #recordReply(key: string, reply: SharedReply): void {
    const nowMs = this.#deps.clock.monotonicMs();
    this.#forgetOld(nowMs);
    const { Index: index = 0 } = reply;
    const before = this.#seen.get(key) ?? this.#seenBefore.get(key);
    const isSame =
      before !== undefined && index > 0 && before.index === index && nowMs - before.sinceMs < versionAgeMsMax;
    const { version, sinceMs } = isSame ? before : { version: (this.#versions += 1), sinceMs: nowMs };
    this.#seen.set(key, { reply, index, version, sinceMs, turn: this.#turn });
    if (this.#isTurnEnding) return;
    this.#isTurnEnding = true;
    // Deferred, so that the reply's waiters run first.
    this.#deps.defer(() => {
      this.#isTurnEnding = false;
      this.#turn += 1;
    });
  }

  #forgetOld(nowMs: number): void {
    if (nowMs - this.#periodStartMs < versionAgeMsMax && this.#seen.size < seenMax) return;
    this.#seenBefore = this.#seen;
    this.#seen = new Map();
    this.#periodStartMs = nowMs;
  }
}

function keyOf<Q, R>({ name }: RpcMethod<Q, R>, request: Q): string {
  return `${name} ${JSON.stringify(request)}`;
}

function isShared<Q, R>({ name }: RpcMethod<Q, R>, request: Q): boolean {
  const { AllowStale, MinQueryIndex = 0 } = request as SharedRequest;
  return AllowStale === true && MinQueryIndex === 0 && sharedMethods.has(name);
}
