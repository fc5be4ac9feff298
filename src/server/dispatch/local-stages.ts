/** The stages of a request that this server handles itself, in their order. `server.ts` lists the whole path. */
import { assert } from "../../lib/assert.ts";
import { AbandonedError } from "../../lib/scheduling/callers.ts";
import type { Slicer } from "../../lib/scheduling/slicer.ts";
import { NoLeaderError } from "../../ports/consensus.ts";
import { isIdempotent, needsLeader, trustsLease } from "../../wire/rpc/method.ts";
import type { WriteQueue } from "../../wire/rpc/writes/write-queue.ts";
import type { TokenCaller } from "../caller.ts";
import type { Endpoint, RootContext } from "../context.ts";
import { acquisitionsOf, hasLongReply } from "../kv/acquisitions.ts";
import type { HeldRequests } from "../leader/held-requests.ts";
import type { ReadLease } from "../leader/read-lease.ts";
import { traceEndpoint } from "../load/tracing.ts";
import { NamespaceDispatcher, resolveNamespace } from "../namespaces/dispatch.ts";
import { isCancellable, type RoutedCall } from "../routing.ts";
import { ObjectOrder, type ObjectWrite } from "./object-order.ts";

interface LocalStagesDeps {
  readonly context: RootContext;
  readonly held: HeldRequests;
  readonly lease: ReadLease;
  readonly writes: WriteQueue;
  /** Returns true while this server leads, and has applied all previously acknowledged writes. */
  isReady(): boolean;
}

export class LocalStages {
  /** The writes that have joined an object's order here. Each stays until its reply, even from another leader. */
  readonly objectWriters = new Set<TokenCaller>();
  readonly #deps: LocalStagesDeps;
  readonly #objects = new ObjectOrder();
  readonly #namespaces: NamespaceDispatcher;

  constructor(deps: LocalStagesDeps) {
    this.#deps = deps;
    this.#namespaces = new NamespaceDispatcher(deps.context);
  }

  /**
   * A read, a denial and a write that changes nothing all answer from the state. Only a quorum that is asked after the
   * request's arrival shows that this state is current. For frequent requests, the lease stands in for it.
   */
  confirmLeadership(
    endpoint: Endpoint<unknown, unknown>,
    call: RoutedCall,
    caller: TokenCaller,
  ): Promise<unknown> {
    const object = endpoint.writtenObject?.(call.request, {
      server: this.#deps.context,
      scope: caller.scope,
      namespace: resolveNamespace({ endpoint, caller }, call.method.namespace ?? ""),
    });
    const confirmed = this.needsQuorum(endpoint, call)
      ? this.#deps.held.awaitQuorum(call, caller)
      : undefined;
    const run = (): Promise<unknown> => this.runEndpoint(endpoint, call, caller);
    if (object?.spelling !== undefined && this.#deps.lease.holds()) {
      // A replacement's own commit confirms the leader, so only a reply from the state waits for the check.
      confirmed?.catch(() => undefined);
      return this.#inObjectOrder({ object, confirmed: undefined }, caller, run).finally(() =>
        caller.turn?.proposed === undefined ? confirmed : undefined,
      );
    }
    if (object !== undefined) return this.#inObjectOrder({ object, confirmed }, caller, run);
    if (confirmed === undefined) return this.inCallerOrder(call, caller, run);

    // The caller's later writes wait for this one, and its keys do not expire.
    call.position?.requeue();
    return this.#deps.context.pendingWrites.during(call, caller, async () => {
      await confirmed;
      await (isIdempotent(call.method) ? caller.refresh() : resume(caller));
      return this.inCallerOrder(call, caller, run);
    });
  }

  needsQuorum({ method }: Endpoint<unknown, unknown>, { request }: RoutedCall): boolean {
    return needsLeader(method, request) && !(trustsLease(method, request) && this.#deps.lease.holds());
  }

  #inObjectOrder(
    write: Pick<ObjectWrite, "object" | "confirmed">,
    caller: TokenCaller,
    run: () => Promise<unknown>,
  ): Promise<unknown> {
    this.objectWriters.add(caller);
    return this.#objects.run({
      ...write,
      signal: caller.signal,
      // In its own share, a caller with a backlog would hold up the writes behind it, even without any permission.
      resume: () => resume(caller, this.#deps.context.clock.slicer.startJob("", "ordered-writes")),
      start: async (turn) => {
        // The write before this one may have lost its leader, and still commit at the next.
        if (this.#deps.context.consensus.status().role !== "leader") throw new NoLeaderError();
        caller.turn = turn;
        return run();
      },
    });
  }

  inCallerOrder(call: RoutedCall, caller: TokenCaller, send: () => Promise<unknown>): Promise<unknown> {
    const { method, request, position } = call;
    if (position === undefined || !this.#deps.writes.mayHold(method, request)) return send();
    return this.#deps.writes.run({
      method,
      request,
      position,
      job: caller.job,
      signal: caller.signal,
      whileHeld: (run) => this.#deps.context.pendingWrites.during(call, caller, run),
      resume: () => caller.refresh(),
      acquisitions: () => acquisitionsOf(position.targets, caller, method.namespace),
      hasLongReply: () => hasLongReply(call, caller),
      send,
    });
  }

  runEndpoint(endpoint: Endpoint<unknown, unknown>, call: RoutedCall, caller: TokenCaller): Promise<unknown> {
    const { method, request } = call;
    assert(method.name === endpoint.method.name, "a call runs at the endpoint of its method");
    assert(caller.scope.namespace === "", "only the dispatcher binds a caller to a namespace");
    assert(
      endpoint.readsPeers === true || caller.scope.peerName === "",
      "only an endpoint that reads peers gets a peer's scope",
    );
    if (caller.signal?.aborted === true && isCancellable(call)) return Promise.reject(new AbandonedError());
    // The leadership may have ended, or a restore begun, while the write has waited.
    if (method.kind === "write" && !this.#deps.isReady()) return Promise.reject(new NoLeaderError());
    return traceEndpoint(caller, call, () =>
      this.#namespaces.handle({ endpoint, request, caller, isFollowUp: method.isFollowUp }, method.namespace),
    );
  }
}

/** Spreads the endpoints of writes that wake together over time slices, and resolves an expired token again. */
function resume(caller: TokenCaller, share: Slicer = caller.job): Promise<void> {
  return share.checkpoint("requests").then(() => caller.refresh());
}
