/**
 * Dispatches RPCs to endpoints. In-process and network requests take the same path, whose stages run in this order:
 *
 * 1. `#selectDatacenter` passes on a request for another datacenter.
 * 2. `#trace` and `#resolveToken` identify the caller.
 * 3. `#route` serves the request here if this is the leader, or if it needs none: a local method, or a stale read once
 *    this server has caught up. `#holdOrForward` takes all others, and those that the later stages refuse before any
 *    effect. It retries until `rpcHoldTimeoutMs`, and then fails with `No cluster leader`.
 * 4. `confirmLeadership` asks the quorum, unless the method trusts the read lease. Under the lease, a config entry's
 *    write runs during that check, and only a reply from the state waits for it.
 * 5. `inCallerOrder` holds a write of keys or the catalog behind its caller's waiting ones, and `#inObjectOrder` any
 *    write of a declared object behind the earlier ones. See docs/internals/write-order.md.
 * 6. `runEndpoint` enters the namespace, and runs the endpoint with its permission checks.
 *
 * `dispatch/local-stages.ts` has stages 4 to 6. Source: protocol reference, RPC section 5.
 */
import { assert } from "../lib/assert.ts";
import * as codes from "../domain/errors/codes.ts";
import { forwardingTarget, NoLeaderError } from "../ports/consensus.ts";
import { millisecondNs } from "../lib/duration.ts";
import { messageOf } from "../lib/errors.ts";
import { pause } from "../lib/async/pause.ts";
import { isSlowToCompile } from "../wire/filter/request-filter.ts";
import { wasInFlight } from "../wire/rpc/error-text.ts";
import { isIdempotent, RpcError, type RpcMethod, needsLeader } from "../wire/rpc/method.ts";
import type { Confirmation, Dependency, RetainedReply } from "../wire/rpc/dependency.ts";
import { addressedLike } from "../wire/rpc/namespaces.ts";
import { onlyWhile } from "../wire/rpc/retained.ts";
import { isBlocking, queryWaitMs } from "../domain/wait-spent.ts";
import type { RpcService } from "../rpc/service.ts";
import { WatchSet } from "../state/store/watch.ts";
import type { AnyEndpoint, Endpoint, RootContext } from "./context.ts";
import { contactMeta } from "./blocking.ts";
import type { TokenCaller } from "./caller.ts";
import { trackCatchUp, trackUnconfirmedStart } from "./catching-up.ts";
import { RetainedReplies } from "./retained-replies.ts";
import { HoldTime, type Forwarder, type LeaderAddress } from "./forward.ts";
import { forOlderLeader } from "./older-consul.ts";
import { refuseDroppedWrite } from "../wire/rpc/additions.ts";
import { traceRemote } from "../wire/load/traced-calls.ts";
import { endEndpoint, identify, setForwarded, traceOwnCall } from "./load/tracing.ts";
import { WriteQueue } from "../wire/rpc/writes/write-queue.ts";
import {
  callerOf,
  type CommonRequest,
  datacenterOf,
  type RoutedCall,
  withinMaxStale,
  failureFacts,
  hasLostItsWait,
  heldSinceMs,
} from "./routing.ts";
import { HeldRequests, holdTimeoutError } from "./leader/held-requests.ts";
import { LocalStages } from "./dispatch/local-stages.ts";
import { ReadLease } from "./leader/read-lease.ts";
import { sendDiverged } from "./freshness/diverged-query.ts";
import { restOfCall, untilRestore } from "./freshness/moved-query.ts";
import { ReadIndex } from "./freshness/read-index.ts";
import { ReadRelay } from "./freshness/relay.ts";
import { callDatacenter } from "./federation/call-datacenter.ts";
import { retryStep, type RetryFacts, type RetryStep } from "../wire/rpc/retries/retry-step.ts";
import { heldCallRules, ownEndpointRules } from "../wire/rpc/retries/retry-rules.ts";

/** Retry delay if the leader's barrier or initialization fails. */
const readyRetryMs = 1000;
/** A blocking query that has moved waits out rate limits, with retries at random intervals up to this. */
const throttledRetryMsMax = 4000;

/** A held call, and this server's view of the leader when its attempt began. */
interface AttemptStart {
  readonly call: RoutedCall;
  readonly startMs: number;
  readonly wasReady: boolean;
  readonly leader: string | undefined;
}

export class Server implements RpcService {
  readonly #context: RootContext;
  readonly #forwarder: Forwarder | undefined;
  readonly #endpoints = new Map<string, Endpoint<unknown, unknown>>();
  readonly #paths = new Map<string, RpcMethod<unknown, unknown>>();
  readonly #services = new Set<string>();
  readonly #leading: Disposable;
  readonly #held: HeldRequests;
  readonly #replies: RetainedReplies;
  readonly #writes: WriteQueue;
  readonly #lease: ReadLease;
  readonly #local: LocalStages;
  readonly #relay: ReadRelay | undefined;
  readonly #readIndex: ReadIndex | undefined;
  readonly #hasCaughtUp: () => boolean;
  readonly #mayHaveDiverged: () => boolean;
  /** This server is the leader and has applied all previously acknowledged writes. */
  #isReady = false;
  /** True from a snapshot restore at this leader until it is ready again. */
  #isRestored = false;
  /** Generation counter for leadership changes and restores, to ignore stale barriers. */
  #leadership = 0;

  /** Without a forwarder, requests that need another server fail with no leader. */
  constructor(context: RootContext, endpoints: readonly AnyEndpoint[], forwarder?: Forwarder) {
    this.#context = context;
    this.#forwarder = forwarder;
    this.#replies = new RetainedReplies(context);
    this.#writes = new WriteQueue({
      place: "leader",
      clock: context.clock,
      timeouts: context.settings,
      isForwarding: () => !this.#isReady,
    });
    this.#held = new HeldRequests(context, forwarder);
    this.#lease = new ReadLease(context);
    this.#local = new LocalStages({
      context,
      held: this.#held,
      lease: this.#lease,
      writes: this.#writes,
      isReady: () => this.#isReady,
    });
    this.#relay = forwarder && new ReadRelay(context, forwarder);
    this.#readIndex = forwarder && new ReadIndex(context, forwarder);
    this.#hasCaughtUp = trackCatchUp(context.consensus);
    this.#mayHaveDiverged = trackUnconfirmedStart(context.consensus, context.freshness);

    for (const one of endpoints) {
      const known = one as unknown as Endpoint<unknown, unknown>;
      const { name, grpc } = known.method;
      assert(!this.#endpoints.has(name), "a method has one endpoint");
      this.#endpoints.set(name, known);
      if (grpc !== undefined) this.#paths.set(grpc, known.method);
      this.#services.add(name.slice(0, name.lastIndexOf(".")));
    }

    context.expiryClock.attach(context.store);
    let isLeading = false;
    const begin = (): void => {
      this.#isReady = false;
      this.#replies.outdateAll();
      this.#leadership += 1;
      if (isLeading) void this.#becomeReady(this.#leadership);
    };

    const changing = context.consensus.onLeadership((leading) => {
      isLeading = leading;
      if (leading) this.#writes.closeForwardedOrders();
      begin();
    });
    // A restored state may lack what this leader has written.
    const replacing = context.store.watches.onReplaced(() => {
      this.#isRestored = isLeading;
      begin();
    });

    this.#leading = {
      [Symbol.dispose]: () => {
        changing[Symbol.dispose]();
        replacing[Symbol.dispose]();
        this.#leadership += 1;
      },
    };
  }

  /**
   * Waits for a Raft barrier before serving as leader. Otherwise reads could miss writes acknowledged by the previous
   * leader, or before a restart.
   */
  async #becomeReady(leadership: number): Promise<void> {
    try {
      await this.#context.consensus.barrier();
      await this.#context.prepareToLead?.({ isRestored: this.#isRestored });
    } catch (error) {
      // A leadership change or restore has started a new attempt, or the server has closed.
      if (leadership !== this.#leadership) return;
      this.#context.log.warn("not ready to serve as leader, will retry", { error: messageOf(error) });
      this.#context.clock.after(readyRetryMs, () => {
        if (leadership === this.#leadership) void this.#becomeReady(leadership);
      });
      return;
    }

    if (leadership !== this.#leadership) return;
    assert(!this.#isReady, "a leader becomes ready once for each election or restore");
    this.#isReady = true;
    this.#isRestored = false;
    this.#held.wakeAll();
  }

  get context(): RootContext {
    return this.#context;
  }

  get isHoldingWrites(): boolean {
    return this.#writes.isHolding || this.#local.objectWriters.size > 0;
  }

  methodNamed(name: string): RpcMethod<unknown, unknown> | undefined {
    return this.#endpoints.get(name)?.method;
  }

  methodAt(path: string): RpcMethod<unknown, unknown> | undefined {
    return this.#paths.get(path);
  }

  hasService(name: string): boolean {
    return this.#services.has(name);
  }

  call<Q, R>(method: RpcMethod<Q, R>, request: Q, signal?: AbortSignal): Promise<R> {
    // Not `async`, which would add a promise to each request.
    try {
      return this.#selectDatacenter(method, request, signal);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  #selectDatacenter<Q, R>(method: RpcMethod<Q, R>, request: Q, signal: AbortSignal | undefined): Promise<R> {
    const endpoint = this.#endpoints.get(method.name);
    if (endpoint === undefined) throw new RpcError(`${codes.unknownMethod.text} ${method.name}`);

    const datacenter = datacenterOf(request);
    if (datacenter !== undefined && datacenter !== "" && datacenter !== this.#context.settings.datacenter) {
      return callDatacenter(
        this.#context,
        { method, request },
        { datacenter, forwarder: this.#forwarder, signal },
      );
    }

    const call = {
      method,
      request: withinMaxStale(this.#context, request),
      position: undefined,
    } as RoutedCall;
    const caller = callerOf(this.#context, call, { endpoint, signal });
    const { onChange } = method;
    // A query that needs the leader is routed again after each change, for its lease.
    if (onChange !== undefined && !needsLeader(endpoint.method, request)) {
      caller.onChange = (reply) =>
        (this.#isReady || this.#canServeLocally(endpoint, request)) && onChange(reply);
    }

    return this.#trace(endpoint, call, caller) as Promise<R>;
  }

  /** Neither blocking nor consistent reads are retained, nor those of another datacenter. */
  async retain<Q, R>(method: RpcMethod<Q, R>, request: Q, signal?: AbortSignal): Promise<RetainedReply<R>> {
    const endpoint = this.#endpoints.get(method.name);
    const { MinQueryIndex = 0, RequireConsistent = false } = request as CommonRequest;
    const isPlain =
      MinQueryIndex === 0 &&
      !RequireConsistent &&
      datacenterOf(request) === this.#context.settings.datacenter;
    if (endpoint?.method.isRetainable !== true || !isPlain) {
      return { reply: await this.call(method, request, signal), dependency: undefined };
    }

    const watch = new WatchSet("content and indexes");
    const caller = callerOf(this.#context, { method, request } as RoutedCall, { endpoint, signal, watch });
    using reading = this.#replies.follow(watch);
    const resolution = caller.resolve();
    const leader = this.#otherLeader()?.id;

    let forwarded: Dependency | undefined;
    const onDependency = (dependency: Dependency): void => {
      forwarded = dependency;
    };
    const reply = (await this.#trace(endpoint, { method, request, onDependency } as RoutedCall, caller)) as R;
    if (forwarded !== undefined) return { reply, dependency: this.#whileFollowing(leader, forwarded) };
    if (reading.isOvertaken()) return { reply, dependency: undefined };

    const freshness = this.#freshnessOf(
      endpoint,
      request,
      (reply as { readonly KnownLeader: boolean }).KnownLeader,
    );
    const isLeading = this.#isReady;
    return {
      reply,
      dependency: this.#replies.dependencyOf({ watch, caller, resolution, isLeading, freshness }),
    };
  }

  #whileFollowing(leader: string | undefined, dependency: Dependency): Dependency | undefined {
    return onlyWhile(dependency, () => !this.#held.isClosed && this.#otherLeader()?.id === leader);
  }

  #freshnessOf(
    endpoint: Endpoint<unknown, unknown>,
    request: unknown,
    knewLeader: boolean,
  ): () => Confirmation {
    const { MaxStaleDuration: maxStaleNs = 0 } = request as CommonRequest;
    return () => {
      if (this.#held.isClosed) return undefined;
      if (this.#isReady) return this.#lease.holds() ? 0 : undefined;
      if (!this.#canServeLocally(endpoint, request)) return undefined;
      const { KnownLeader, LastContact } = contactMeta(this.#context);
      const isTooStale = maxStaleNs > 0 && LastContact > maxStaleNs;
      return KnownLeader === knewLeader && !isTooStale ? LastContact / millisecondNs : undefined;
    };
  }

  #trace(endpoint: Endpoint<unknown, unknown>, call: RoutedCall, caller: TokenCaller): Promise<unknown> {
    if (caller.job.trace !== undefined) return this.#resolveToken(endpoint, call, caller);
    return traceOwnCall(caller.job, call.method.name, () => this.#resolveToken(endpoint, call, caller));
  }

  #resolveToken(
    endpoint: Endpoint<unknown, unknown>,
    call: RoutedCall,
    caller: TokenCaller,
  ): Promise<unknown> {
    if (caller.resolve().kind !== "pending" || endpoint.ignoresToken?.(call.request) === true) {
      return this.#route(endpoint, call, caller);
    }
    return this.#context.pendingWrites.during(call, caller, () =>
      caller.learn().then(() => this.#route(endpoint, call, caller)),
    );
  }

  async #route(
    endpoint: Endpoint<unknown, unknown>,
    call: RoutedCall,
    caller: TokenCaller,
  ): Promise<unknown> {
    identify(caller, call);
    const position = this.#writes.issuePosition(call, caller.job);
    call.position = position;
    if (position === undefined && isSlowToCompile((call.request as CommonRequest).Filter)) {
      await caller.job.checkpoint("requests");
      await caller.refresh();
    }

    const { epoch } = this.#context.store.changes;
    let sinceMs: number | undefined;
    try {
      if (this.#isReady || this.#canServeLocally(endpoint, call.request)) {
        if (isBlocking(call.request)) sinceMs = this.#context.clock.monotonicMs();
        try {
          return await this.#local.confirmLeadership(endpoint, call, caller);
        } catch (error) {
          if (retryStep(ownEndpointRules, failureFacts(endpoint, error)) === "fail") throw error;
          this.#isReady &&= this.#context.consensus.status().role === "leader";
          position?.requeue();
        } finally {
          endEndpoint(caller);
        }
      }

      const method = addressedLike(endpoint.method, call.method);
      const held = { ...call, method, sinceMs, epoch };
      if (position === undefined || !this.#isReady) return await this.#holdOrForward(endpoint, held, caller);
      // This leader has refused the write for now, and must not expire its keys meanwhile.
      return await this.#context.pendingWrites.during(call, caller, () =>
        this.#holdOrForward(endpoint, held, caller),
      );
    } finally {
      position?.leave();
      if (endpoint.writtenObject !== undefined) this.#local.objectWriters.delete(caller);
    }
  }

  /** Holds requests past their hold timeout until this server is ready or leaving, or `limit` resolves. */
  async holdUntilReady(limit: Promise<void>): Promise<void> {
    if (!this.#isReady && !this.#held.isClosed) await this.#held.suspendTimeouts(limit);
  }

  /** Lets a snapshot save wait for a leader, as a read does. */
  holdSave<T>(save: () => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    return this.#held.retrySave(save, signal);
  }

  /** Stops forwarding and holding requests, because the server is shutting down. */
  leave(): void {
    this.#held.close();
    this.#replies.outdateAll();
  }

  /** Ends the waiting blocking queries with their current results. Returns their number. */
  releaseQueries(): number {
    return this.#context.waitingQueries.releaseAll();
  }

  close(): void {
    this.#leading[Symbol.dispose]();
    this.#relay?.[Symbol.dispose]();
    this.leave();
  }

  /** Returns true for requests that need no leader: local ones, and stale reads once caught up. */
  #canServeLocally(endpoint: Endpoint<unknown, unknown>, request: unknown): boolean {
    if (endpoint.method.kind === "local") return true;
    if (needsLeader(endpoint.method, request) || this.#relay?.takes(endpoint.method, request) === true) {
      return false;
    }
    return this.#hasCompleteState() && !this.#mayHaveDiverged();
  }

  #hasCompleteState(): boolean {
    const { lastContactMs, repairFromIndex, isDiverged } = this.#context.consensus.status();
    // Its data and its tokens are not the cluster's, however stale a read may be.
    if (isDiverged === true) return false;
    return lastContactMs !== undefined && repairFromIndex === undefined && this.#hasCaughtUp();
  }

  async #holdOrForward(
    endpoint: Endpoint<unknown, unknown>,
    call: RoutedCall & { readonly epoch: number },
    caller: TokenCaller,
  ): Promise<unknown> {
    const { clock, random, settings } = this.#context;
    const isWait = isBlocking(call.request);
    let hasMoved = call.sinceMs !== undefined;
    const hold = new HoldTime(clock, settings.rpcHoldTimeoutMs);
    hold.renew(heldSinceMs(call));

    for (let firstMs = call.sinceMs; ;) {
      if (this.#held.isClosed) throw new NoLeaderError();
      const leader = this.#otherLeader();
      const silence = this.#held.pauseForSilence(call, caller, hold);
      if (silence !== undefined) {
        await silence;
        call.lastLeader = this.#held.silenceLeftMs(hold) > 0 ? undefined : leader;
        continue;
      }

      const startMs = clock.monotonicMs();
      const progress = { spentMs: startMs - (firstMs ?? startMs), hasMoved, epoch: call.epoch };
      const rest = firstMs === undefined ? call : restOfCall(this.#context, call, progress);
      firstMs ??= startMs;
      const wasReady = this.#isReady;

      let facts: RetryFacts;
      try {
        return await this.#attempt(endpoint, rest, caller);
      } catch (error) {
        const leftMs = hasMoved
          ? firstMs + queryWaitMs(call.request as CommonRequest, settings) - startMs
          : 0;
        facts = {
          ...failureFacts(endpoint, error),
          isBlocking: isWait,
          isCancelled: caller.signal?.aborted === true,
          movedWaitLeftMs: hasMoved ? leftMs : undefined,
        };

        const step = retryStep(heldCallRules, facts);
        if (step === "fail") throw error;
        if (step === "pause-throttled") {
          await pause(clock, Math.min(leftMs, 1 + random(throttledRetryMsMax)), caller.signal);
          hold.renew();
          continue;
        }

        call.lastLeader = undefined;
        call.position?.requeue();
        setForwarded(caller.job, false);
      } finally {
        endEndpoint(caller);
      }

      // The time that a blocking query has spent at a working leader is no wait for a leader.
      if (!hasMoved && hasLostItsWait(facts)) {
        hasMoved = true;
        hold.renew();
      }

      const step = this.#continueHold(hold, facts, { call, startMs, wasReady, leader: leader?.id });
      if (step === "pause") await this.#held.pause(caller, !isWait);
    }
  }

  /**
   * Decides again with the hold timeout, which a write knows only once it is back in its order. Throws if that has
   * passed.
   */
  #continueHold(
    hold: HoldTime,
    facts: RetryFacts,
    { call, startMs, wasReady, leader }: AttemptStart,
  ): RetryStep {
    const { clock, settings } = this.#context;
    // Restart the hold timeout for a long blocking query whose leader went away.
    const tookMs = clock.monotonicMs() - startMs;
    if (wasInFlight(facts.error) && tookMs > settings.rpcHoldTimeoutMs) {
      hold.renew(call.position?.heldSinceMs);
    }

    const step = retryStep(heldCallRules, {
      ...facts,
      isWindowOver: this.#held.isOver(hold),
      // A pause would have missed these wake-ups.
      hasNewLeader: (this.#otherLeader()?.id ?? leader) !== leader,
      hasBecomeLeader: !wasReady && this.#isReady,
    });
    assert(step !== "fail", "only its hold timeout ends a request that may be retried");

    if (step === "time-out") throw holdTimeoutError(facts.error);
    if (step === "restart") hold.renew();
    return step;
  }

  #attempt(endpoint: Endpoint<unknown, unknown>, call: RoutedCall, caller: TokenCaller): Promise<unknown> {
    const handle = (): Promise<unknown> => this.#local.confirmLeadership(endpoint, call, caller);
    const serve = (): Promise<unknown> => caller.refresh()?.then(handle) ?? handle();
    if (this.#isReady || this.#canServeLocally(endpoint, call.request)) return serve();

    if (this.#relay?.takes(call.method, call.request) === true && this.#hasCompleteState()) {
      return this.#relay.pass(call, caller).then((passed) => (passed === undefined ? serve() : passed.reply));
    }

    if (this.#readIndex?.covers(call) === true && this.#hasCompleteState()) {
      return this.#readIndex.admit(call).then(async (admitted) => {
        if (this.#held.isClosed) throw new NoLeaderError();
        if (admitted.request.hasReadIndex !== true) return this.#forward(admitted, caller);
        if (caller.resolve().kind === "pending") await caller.learn();
        return this.#local.runEndpoint(endpoint, admitted, caller);
      });
    }

    // If this server is elected meanwhile and must ask its quorum, `#forward` refuses the write, which starts again.
    return this.#local.inCallerOrder(call, caller, () =>
      this.#isReady && !this.#local.needsQuorum(endpoint, call)
        ? this.#local.runEndpoint(endpoint, call, caller)
        : this.#forward(call, caller),
    );
  }

  #forward(call: RoutedCall, caller: TokenCaller): Promise<unknown> {
    assert(call.method.kind !== "local", "a local method is never forwarded");
    const status = this.#context.consensus.status();
    const leader = forwardingTarget(status) ?? (status.role === "leader" ? undefined : call.lastLeader);
    const forwarder = this.#forwarder;
    if (leader === undefined || forwarder === undefined) return Promise.reject(new NoLeaderError());
    // A refused write can go to another server, but one that was sent in vain cannot.
    if (this.#context.freshness.isLeaderUnreachable && !isIdempotent(call.method)) {
      return Promise.reject(new NoLeaderError());
    }
    refuseDroppedWrite({ pool: this.#context.pool, datacenter: this.#context.settings.datacenter }, call);
    const reply = untilRestore({ server: this.#context, caller }, call, (signal) => {
      const adapted = forOlderLeader(this.#context, call);
      if (this.#context.consensus.isDiverged?.() !== true) return forwarder.forward(leader, adapted, signal);
      return sendDiverged(this.#context, { ...call, ...adapted }, (one) =>
        forwarder.forward(leader, one, signal),
      );
    });
    setForwarded(caller.job, true);
    return traceRemote(caller.job.trace, call, reply);
  }

  #otherLeader(): LeaderAddress | undefined {
    return forwardingTarget(this.#context.consensus.status());
  }
}
