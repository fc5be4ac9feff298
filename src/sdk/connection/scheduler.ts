/**
 * Sends requests within the connection budget, and within the timeouts of proxies and of `fetch`.
 *
 * Short requests queue. A request that waits keeps a connection if one is left, and polls otherwise, so that any number
 * of watches and streams stay live.
 */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { TransportError, StatusError } from "../../client/http/errors.ts";
import { replay } from "../../client/http/http-client.ts";
import { RequestTimeout, requestWaitMsMax } from "../../client/http/request-timeout.ts";
import type { HttpReply } from "../../client/http/transport.ts";
import { assert } from "../../lib/assert.ts";
import { backoffMs } from "../../lib/async/backoff.ts";
import { pause } from "../../lib/async/pause.ts";
import type { BaseClock } from "../../lib/clock.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { endingWith } from "./bodies.ts";
import type { ConnectionBudget } from "./budget.ts";
import type { TrackedRequest } from "../../client/http/delivery.ts";
import { parseWait, type Wait } from "../../client/http/waits.ts";
import { retry, type RetryPolicy } from "../../lib/async/retry.ts";
import { bufferReply, type BufferedReply } from "../../client/http/buffered-reply.ts";

type Request = TrackedRequest & { readonly signal: AbortSignal };

interface Agents {
  send(request: TrackedRequest): Promise<HttpReply>;
  linkFor(traits: TrackedRequest["traits"]): { readonly budget: ConnectionBudget };
}

/** Ends a change stream that has no connection of its own. The subscriber resumes it, and reports no error. */
export class StreamPolledError extends TransportError {}

class ConnectionLimitError extends StatusError {}

const pollIntervalMs = 1_000;
/** Time for which a polled stream stays open after its first resume position. */
const streamPollMs = 20;
const refusalBackoff = { firstMs: 25, maxMs: 500 };
const decoder = new TextDecoder();

export class Scheduler {
  readonly #agents: Agents;
  readonly #clock: BaseClock;

  constructor(agents: Agents, clock: BaseClock) {
    this.#agents = agents;
    this.#clock = clock;
  }

  /** Rejects like `AgentPool.send`. A streamed response may never end, so it counts only until its headers arrive. */
  async send(request: Request, isStreamed = false): Promise<HttpReply> {
    const { traits, signal, body } = request;
    assert(body === undefined || body instanceof Uint8Array, "a request that may be repeated is buffered");
    const isSubscription = traits.waitsFor === "events";
    if (isSubscription && !isStreamed) return this.#subscribe(request);
    const wait = isSubscription ? undefined : parseWait(request);
    if (wait !== undefined) return this.#wait(request, wait);
    return this.#budget(request).run(traits.isRenewal === true ? "renewal" : "call", signal, () =>
      isStreamed ? this.#exchange(request) : this.#read(request),
    );
  }

  async #wait(request: Request, wait: Wait): Promise<HttpReply> {
    const clock = this.#clock;
    const endMs = clock.monotonicMs() + wait.totalMs;
    const remainingMs = (): number => Math.max(1, Math.ceil(endMs - clock.monotonicMs()));

    let last: Uint8Array | undefined;
    for (let leftMs = wait.totalMs; ; leftMs = remainingMs()) {
      const startMs = clock.monotonicMs();
      const waitMs = Math.min(leftMs, requestWaitMsMax);
      const target = waitMs === wait.totalMs ? request.target : wait.target(waitMs, leftMs);
      const held = await this.#hold({ ...request, target });
      const poll = (): Promise<BufferedReply> => {
        leftMs = remainingMs();
        return this.#read({ ...request, target: wait.target(1, leftMs) });
      };
      const reply = held ?? (await this.#budget(request).run("poll", request.signal, poll));

      // The agent ends a wait early if the route cannot block, the session has ended or a snapshot was restored.
      const isOver =
        held === undefined
          ? leftMs === 1
          : waitMs === leftMs || clock.monotonicMs() - startMs < 0.99 * waitMs;
      if (isOver || !wait.isPending(reply, reply.bytes) || differs(last, reply.bytes)) return reply;

      last = reply.bytes;
      if (held === undefined) await pause(clock, Math.min(pollIntervalMs, remainingMs()), request.signal);
    }
  }

  /** Returns `undefined` if no connection is left, or if the request was preempted. */
  async #hold(request: Request): Promise<BufferedReply | undefined> {
    using link = new RequestTimeout(this.#clock, request.signal);
    const waiter = { preempt: link.end, hasPriority: request.method !== "GET" };
    using reservation = this.#budget(request).reserve(this.#clock.monotonicMs(), waiter);
    if (reservation === undefined) return undefined;
    try {
      const reply = await this.#read({ ...request, signal: link.signal });
      link.release();
      return reply;
    } catch (error) {
      if (link.signal.aborted && !request.signal.aborted) return undefined;
      throw error;
    }
  }

  async #subscribe(request: Request): Promise<HttpReply> {
    const budget = this.#budget(request);
    const link = new RequestTimeout(this.#clock, request.signal);
    const waiter = { preempt: link.end, hasPriority: true };
    const reservation = link.signal.aborted ? undefined : budget.reserve(this.#clock.monotonicMs(), waiter);
    if (reservation === undefined) {
      link.end();
      return budget.run("poll", request.signal, () => this.#pollStream(request));
    }

    link.signal.addEventListener("abort", () => reservation[Symbol.dispose]());
    const fail = (error: unknown): never => {
      const isPreempted = link.signal.aborted && !request.signal.aborted;
      link.end();
      throw isPreempted ? new StreamPolledError("the stream was preempted") : error;
    };

    const reply = await this.#exchange({ ...request, signal: link.signal }).catch(fail);
    const body = async function* (): AsyncGenerator<Uint8Array> {
      try {
        yield* reply.body;
      } catch (error) {
        fail(error);
      }
    };
    return { ...reply, body: endingWith(body(), link) };
  }

  /** Buffers the events, so that a slow subscriber occupies no connection. */
  async #pollStream(request: Request): Promise<HttpReply> {
    using link = new RequestTimeout(this.#clock, request.signal);
    const reply = await this.#exchange({ ...request, signal: link.signal });
    const chunks: Uint8Array[] = [];
    const marker = "\nid: ";
    let tail = "";
    try {
      for await (const chunk of reply.body) {
        chunks.push(chunk);
        if (tail.includes(marker)) continue;
        tail = tail.slice(-marker.length) + decoder.decode(chunk);
        if (tail.includes(marker)) link.renew(streamPollMs);
      }
    } catch (error) {
      if (!(error instanceof NetworkError) || !link.signal.aborted) throw error;
    }
    return { ...reply, body: link.signal.aborted ? this.#thenPause(chunks, request.signal) : replay(chunks) };
  }

  async *#thenPause(chunks: readonly Uint8Array[], signal: AbortSignal): AsyncGenerator<Uint8Array> {
    yield* chunks;
    await pause(this.#clock, pollIntervalMs, signal);
    throw new StreamPolledError("no connection is left for the stream");
  }

  async #read(request: Request): Promise<BufferedReply> {
    return bufferReply(await this.#exchange(request));
  }

  /** Repeats a request whose connection exceeded the agent's limit. The agent has not read it. */
  #exchange(request: Request): Promise<HttpReply> {
    const policy: RetryPolicy = {
      clock: this.#clock,
      signal: request.signal,
      isRetryable: (error) => error instanceof ConnectionLimitError,
      retryMs: (count) => backoffMs(refusalBackoff, count),
      onRetry: () => this.#budget(request).recordRefusal(this.#clock.monotonicMs()),
    };
    return retry(policy, async () => {
      const reply = await this.#agents.send(request);
      if (reply.status !== 429 || request.signal.aborted) return reply;
      const refusal = await bufferReply(reply);
      const text = decoder.decode(refusal.bytes).trim();
      if (hasCode(text, codes.tooManyConnections)) throw new ConnectionLimitError(reply.status, text);
      return refusal;
    });
  }

  #budget({ traits }: Request): ConnectionBudget {
    return this.#agents.linkFor(traits).budget;
  }
}

function differs(last: Uint8Array | undefined, bytes: Uint8Array): boolean {
  return last !== undefined && (last.length !== bytes.length || last.some((byte, at) => byte !== bytes[at]));
}
