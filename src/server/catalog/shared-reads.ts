/** The runs and watches that the queries of `shared-wait.ts` have in common. No query owns one. */
import type { Authorizer } from "../../acl/authorizer.ts";
import { assert } from "../../lib/assert.ts";
import type { RetainedMap, Retention } from "../../lib/retention/retention.ts";
import type { Scope } from "../../state/store/scope.ts";
import { WatchSet } from "../../state/store/watch.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";

interface Member {
  wake(): void;
}

/** A read that runs at most once for each change, and lasts while it has members. */
export class SharedRead<T> {
  readonly members = new Set<Member>();
  readonly #onUnused: (() => void) | undefined;
  /** Absent once a commit has changed a row or an index that the run has read. */
  #run: { readonly result: T } | undefined;
  #watching: readonly Disposable[] = [];

  constructor(onUnused?: () => void) {
    this.#onUnused = onUnused;
  }

  /** Returns the result for the present state, whose change wakes the members. A failed run is not kept. */
  result(scope: Scope, read: (scope: Scope) => T): T {
    this.#run ??= this.#start(scope, read);
    return this.#run.result;
  }

  leave(member: Member): void {
    const wasMember = this.members.delete(member);
    assert(wasMember, "a member leaves a shared read once");
    if (this.members.size > 0) return;
    this.#unwatch();
    this.#onUnused?.();
  }

  #start(scope: Scope, read: (scope: Scope) => T): { readonly result: T } {
    assert(this.members.size > 0, "a member will end the watches of a run");
    const all = new WatchSet("content and indexes");
    const content = new WatchSet();
    const result = read(scope.recording(all));
    content.include(all);
    this.#unwatch();
    this.#watching = [
      scope.watches.watchFirst(all, () => {
        this.#run = undefined;
      }),
      scope.watches.watch(content, () => this.members.forEach((member) => member.wake())),
    ];
    return { result };
  }

  #unwatch(): void {
    for (const one of this.#watching) one[Symbol.dispose]();
  }
}

/** Keeps the watch of a token between its queries. */
const retained: Member = { wake: () => undefined };

export class SharedReads {
  readonly #reads = new Map<string, SharedRead<unknown>>();
  readonly #tokens: RetainedMap<symbol, SharedRead<void>>;
  /** An authorizer as the key would keep its rules beyond its entry in the token cache. */
  readonly #tokenKeys = new WeakMap<Authorizer, symbol>();

  constructor(retention: Retention) {
    this.#tokens = retention.map((token) => token.leave(retained));
  }

  /** `name` must determine the read within its scope, and begin with a letter. */
  join<T>(member: Member, { isDefault, peerName, namespace, isHidden }: Scope, name: string): SharedRead<T> {
    const key = isDefault && peerName === "" ? name : JSON.stringify([peerName, namespace, isHidden, name]);
    let shared = this.#reads.get(key);
    if (shared === undefined) {
      shared = new SharedRead(() => this.#reads.delete(key));
      this.#reads.set(key, shared);
    }
    shared.members.add(member);
    return shared as SharedRead<T>;
  }

  /** Joins the read of the rows that a token's permissions come from. */
  joinToken(member: Member, authorizer: Authorizer): SharedRead<void> {
    const key = getOrCreate(this.#tokenKeys, authorizer, () => Symbol("token"));
    let shared = this.#tokens.get(key);
    if (shared === undefined) {
      shared = new SharedRead();
      shared.members.add(retained);
      this.#tokens.set(key, shared);
    }
    shared.members.add(member);
    return shared;
  }
}
