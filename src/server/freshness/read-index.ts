/**
 * Lets a default blocking query for a service's health wait at a follower. Source: the Raft thesis, section 6.4.
 *
 *     query arrives ─▶ follower asks ─▶ leader confirms its lease ─▶ follower applies that far ─▶ query runs
 *
 * The leader's commit index covers each write that was acknowledged before the request was sent. So queries may share a
 * request only until it is sent.
 */
import { isUnknownMethod } from "../../domain/errors/match.ts";
import { isBlocking, withWaitSpent, shortestWaitNs } from "../../domain/wait-spent.ts";
import { pause } from "../../lib/async/pause.ts";
import { serversFormQuorum } from "../../ports/consensus.ts";
import { healthServiceNodes } from "../../wire/rpc/methods.ts";
import { statusReadIndex } from "../../wire/rpc/status-methods.ts";
import type { ReadOptions } from "../blocking.ts";
import { endpoint, type RootContext } from "../context.ts";
import type { Forwarder } from "../forward.ts";
import { runsConsul } from "../known-servers.ts";
import { otherLeader, type RoutedCall } from "../routing.ts";

/** Limits the requests that the leader gets from one follower. */
const requestSpacingMs = 20;
const timeoutMs = 1_000;
const applyPollMs = 5;

/** `Server` runs it as any default read: once ready, and under the lease or after `verifyLeader`. */
export const readIndexEndpoint = endpoint({
  method: statusReadIndex,
  ignoresToken: () => true,
  handle: async ({ consensus }) => ({ Index: consensus.status().commitIndex }),
});

export class ReadIndex {
  readonly #context: RootContext;
  readonly #forwarder: Forwarder;
  /** The outcome of the request that is not sent yet. */
  #next: Promise<number> | undefined;
  #sentMs = -Infinity;
  #askedTerm = -1;
  /** A term whose leader lacks the method. */
  #unsupportedTerm = -1;

  constructor(context: RootContext, forwarder: Forwarder) {
    this.#context = context;
    this.#forwarder = forwarder;
  }

  covers({ method, request }: RoutedCall): boolean {
    if (method.name !== healthServiceNodes.name || !isBlocking(request)) return false;
    const { AllowStale, RequireConsistent, MaxQueryTime } = request as ReadOptions;
    // With the shortest wait, an agent asks for the leader's own result.
    return !AllowStale && !RequireConsistent && MaxQueryTime !== shortestWaitNs && this.#isUsable();
  }

  /** Resolves with the rest of the call. Without `hasReadIndex`, it must be forwarded. */
  async admit(call: RoutedCall): Promise<RoutedCall & { readonly request: ReadOptions }> {
    const { clock, settings } = this.#context;
    const startMs = clock.monotonicMs();
    this.#next ??= this.#reachReadIndex();
    const index = await this.#next;

    const request = withWaitSpent(call.request as ReadOptions, clock.monotonicMs() - startMs, settings);
    // Only the leader can tell that an index is from before a rebuild.
    return { ...call, request: request.MinQueryIndex > index ? request : { ...request, hasReadIndex: true } };
  }

  #isUsable(): boolean {
    const { clock, consensus, freshness } = this.#context;
    const status = consensus.status();
    if (status.role === "leader" || status.term === this.#unsupportedTerm || !serversFormQuorum(status)) {
      return false;
    }
    return freshness.assess(status, clock.monotonicMs()) === "current";
  }

  /** Resolves with the read index once it is applied here, and with 0 on any failure. */
  async #reachReadIndex(): Promise<number> {
    const { clock, consensus, pool } = this.#context;
    await pause(clock, Math.max(0, this.#sentMs + requestSpacingMs - clock.monotonicMs()));
    this.#next = undefined;
    this.#sentMs = clock.monotonicMs();

    const status = consensus.status();
    const leader = otherLeader(status);
    if (leader === undefined) return 0;

    // Consul would log an error for the request.
    if (status.term !== this.#askedTerm && runsConsul(pool, leader.id)) this.#unsupportedTerm = status.term;
    this.#askedTerm = status.term;
    if (status.term === this.#unsupportedTerm) return 0;

    const timeout = new AbortController();
    using _ = clock.after(timeoutMs, () => timeout.abort());
    try {
      const { Index } = await this.#forwarder.forward(
        leader,
        { method: statusReadIndex, request: {} },
        timeout.signal,
      );

      while (consensus.status().appliedIndex < Index) {
        timeout.signal.throwIfAborted();
        await pause(clock, applyPollMs);
      }
      return Index;
    } catch (error) {
      if (isUnknownMethod(error)) this.#unsupportedTerm = status.term;
      return 0;
    }
  }
}
