/**
 * The successive blocking queries of one health subscription.
 *
 * Subscribers that hold the same list, with no row hidden, wait on the query of the first one. Each of the others takes
 * its reply if its own permissions are unchanged and cover the changed rows. In any other case it sends its own query.
 */
import type { Access } from "../../acl/access.ts";
import { peerAuthorizer } from "../../acl/authorizer.ts";
import { filterSliced } from "../../lib/async/sliced-work.ts";
import type { Clock } from "../../lib/clock.ts";
import { sharedEdits } from "../../lib/retention/list-bases.ts";
import type { Scope } from "../../state/store/scope.ts";
import { WatchSet } from "../../state/store/watch.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import { healthServiceNodes } from "../../wire/rpc/methods.ts";
import { instanceKey } from "../../wire/rpc/patches/row-keys.ts";
import type {
  IndexedCheckServiceNodes as Reply,
  ServiceSpecificRequest,
} from "../../wire/structs/catalog.ts";
import { isSameResolution, TokenCaller, type Resolution } from "../caller.ts";
import { mayReadInstance } from "./visible-rows.ts";

export interface SubscriberDeps {
  readonly rpc: Rpc;
  readonly store: Scope;
  readonly access: Access | undefined;
  readonly clock: Clock;
  readonly datacenter: string;
}

type Instances = NonNullable<Reply["Nodes"]>;
/** Gets the reply of the shared query, or nothing if the subscriber must send its own. */
type Wake = (reply?: Reply) => void;

interface SharedQuery {
  readonly index: number;
  readonly waiting: Set<Wake>;
}

export class SubscriberQueries implements Disposable {
  readonly #deps: SubscriberDeps;
  readonly #request: ServiceSpecificRequest;
  readonly #caller: TokenCaller;
  /** Anonymous callers are not told of hidden rows, so they share only among themselves. */
  readonly #key: string;
  /** The last reply, and the permissions from before its query. */
  #last: { readonly reply: Reply; readonly resolution: Resolution } | undefined;
  #tokenWatch: Disposable | undefined;
  #wake: Wake | undefined;
  readonly #interrupt = (): void => this.#wake?.();

  constructor(deps: SubscriberDeps, request: ServiceSpecificRequest, signal: AbortSignal) {
    const { access, store, clock } = deps;
    this.#deps = deps;
    this.#request = request;
    this.#caller = new TokenCaller(request, { access, signal, scope: store, job: clock.slicer.startJob("") });
    this.#key = JSON.stringify([
      request.ServiceName,
      request.PeerName,
      request.Connect,
      request.Token === "",
    ]);
    signal.addEventListener("abort", this.#interrupt);
  }

  /** Returns the present list at first, and then waits for a change. Rejects like `Rpc`. */
  async next(): Promise<Reply> {
    const queries = this.#sharedQueries();
    const running = queries?.get(this.#key);
    if (running === undefined) return queries === undefined ? this.#query() : this.#lead(queries);
    const reply = running.index === this.#last?.reply.Index ? await this.#follow(running) : undefined;
    return reply ?? this.#query();
  }

  [Symbol.dispose](): void {
    this.#caller.signal?.removeEventListener("abort", this.#interrupt);
    this.#tokenWatch?.[Symbol.dispose]();
  }

  /** Another datacenter has other permissions, and a namespace counts each query of its tokens. */
  #sharedQueries(): Map<string, SharedQuery> | undefined {
    if (this.#last === undefined || this.#caller.signal?.aborted === true) return undefined;
    const { reply, resolution } = this.#last;
    const { store, datacenter } = this.#deps;
    const mayShare =
      (this.#request.Datacenter || datacenter) === datacenter &&
      !reply.ResultsFilteredByACLs &&
      resolution.kind === "known" &&
      resolution.authorizer.tokenNamespace === "" &&
      isSameResolution(resolution, this.#caller.resolve());
    if (!mayShare || reply.Nodes === null) return undefined;
    return store.retention.derive(reply.Nodes, "subscribers", () => new Map<string, SharedQuery>());
  }

  async #query(): Promise<Reply> {
    const resolution = this.#caller.resolve();
    const last = this.#last;
    // A blocking query notices only the changes of permissions that happen while it waits.
    const MinQueryIndex =
      last && revisionOf(last.resolution) === revisionOf(resolution) ? last.reply.Index : 0;
    const request = { ...this.#request, MinQueryIndex };
    const reply = await this.#deps.rpc.call(healthServiceNodes, request, this.#caller.signal);
    this.#last = { reply, resolution };
    return reply;
  }

  async #lead(queries: Map<string, SharedQuery>): Promise<Reply> {
    const waiting = new Set<Wake>();
    queries.set(this.#key, { index: this.#last?.reply.Index ?? 0, waiting });
    let reply: Reply | undefined;
    try {
      reply = await this.#query();
      return reply;
    } finally {
      queries.delete(this.#key);
      const isUsable = reply?.ResultsFilteredByACLs === false && this.#caller.signal?.aborted !== true;
      for (const wake of waiting) wake(isUsable ? reply : undefined);
    }
  }

  async #follow({ waiting }: SharedQuery): Promise<Reply | undefined> {
    const { job } = this.#caller;
    const { promise, resolve } = Promise.withResolvers<Reply | undefined>();
    this.#tokenWatch ??= this.#watchToken();
    waiting.add((this.#wake = resolve));
    const reply = await promise;
    waiting.delete(resolve);
    await job.checkpoint("queries");
    if (reply === undefined || this.#last?.resolution.kind !== "known") return undefined;
    const { resolution } = this.#last;
    const authorizer = peerAuthorizer(resolution.authorizer, this.#request.PeerName);
    const lists: [Instances, Instances] = [this.#last.reply.Nodes ?? [], reply.Nodes ?? []];
    if (!authorizer.isUnlimited && lists[1].length > 0) {
      const { added } = await job.run(sharedEdits(this.#deps.store.retention, lists, instanceKey));
      const hidden = await job.run(filterSliced(added, (row) => !mayReadInstance(authorizer, row)));
      if (hidden.length > 0) return undefined;
    }
    if (!isSameResolution(resolution, this.#caller.resolve())) return undefined;
    this.#last = { reply, resolution };
    return reply;
  }

  #watchToken(): Disposable {
    const { store } = this.#deps;
    const watch = new WatchSet();
    this.#caller.watchToken(store.recording(watch));
    return store.watches.watch(watch, () => {
      this.#tokenWatch = undefined;
      this.#interrupt();
    });
  }
}

/** Unlike the authorizer itself, this outlasts an eviction from the token cache. */
function revisionOf(resolution: Resolution): string | undefined {
  return resolution.kind === "known" ? resolution.authorizer.revision : resolution.kind;
}
