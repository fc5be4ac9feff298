/**
 * Turns what a read has recorded into the dependency of its reply.
 *
 * A reply is current while no commit touches its rows or indexes, its token resolves to the same permissions, and this
 * server would still serve the request itself. A change of leadership outdates all replies.
 */
import { assert } from "../lib/assert.ts";
import { normalizeSecret } from "../acl/access.ts";
import { tokenExpirationMs } from "../acl/token-expiration.ts";
import { findTokenBySecret } from "../state/acl/tables.ts";
import { WatchSet } from "../state/store/watch.ts";
import type { Confirmation, Dependency, Guarantee } from "../wire/rpc/dependency.ts";
import {
  type TokenCaller,
  isSameResolution,
  resolveNow,
  watchPermissions,
  type PastResolution,
  type Resolution,
} from "./caller.ts";
import type { RootContext } from "./context.ts";

/** A read that this server has just served. */
export interface ServedRead {
  readonly watch: WatchSet;
  readonly caller: TokenCaller;
  /** The caller's token before the read. */
  readonly resolution: Resolution;
  /** Served by a ready leader. */
  readonly isLeading: boolean;
  /** Applies the request's consistency mode to the server's present state. */
  readonly freshness: () => Confirmation;
}

export class RetainedReplies {
  readonly #server: RootContext;
  readonly #revokers = new Set<() => void>();
  #generation = 0;

  constructor(server: RootContext) {
    this.#server = server;
    server.access?.recorder?.onStart(() => this.outdateAll());
  }

  /** Follows a read in progress. It cannot be retained if something that it has read changes before it ends. */
  follow(watch: WatchSet): Disposable & { isOvertaken(): boolean } {
    const generation = this.#generation;
    let hasChanged = false;
    const watching = this.#server.store.watches.watchGrowing(watch, () => {
      hasChanged = true;
    });
    return {
      isOvertaken: () => hasChanged || generation !== this.#generation,
      [Symbol.dispose]: () => watching[Symbol.dispose](),
    };
  }

  /** Returns `undefined` while the checks of the caller's token are being recorded. */
  dependencyOf(read: ServedRead): Dependency | undefined {
    const { watch, caller, resolution, isLeading, freshness } = read;
    const { access, store } = this.#server;
    assert(watch.recordsIndexes, "a reply depends on the last indexes that it reports");
    if (resolution.kind === "pending" || watch.isEmpty || caller.isMetered) return undefined;
    if (access?.recorder?.isRecording(caller.knownAccessor) === true) return undefined;

    const generation = this.#generation;
    // The closures must not capture the caller or its resolution, which hold the token's rules.
    const { secret } = caller;
    const past: PastResolution =
      resolution.kind === "known" ? new WeakRef(resolution.authorizer) : resolution.text;
    let isUnchanged = true;
    const watching = store.watches.watchFirst(watch, () => {
      isUnchanged = false;
    });

    const confirm = (): Confirmation =>
      isUnchanged && generation === this.#generation && isSameResolution(past, resolveNow(access, secret))
        ? freshness()
        : undefined;
    return {
      confirm,
      guarantee: (revoke) =>
        isLeading && confirm() === 0 ? this.#guarantee(watch, secret, revoke) : undefined,
      [Symbol.dispose]: () => {
        isUnchanged = false;
        watching[Symbol.dispose]();
      },
    };
  }

  outdateAll(): void {
    this.#generation += 1;
    for (const revoke of this.#revokers) revoke();
  }

  /** Watches the token too, because nobody resolves it meanwhile. */
  #guarantee(watch: WatchSet, secret: string, revoke: () => void): Guarantee | undefined {
    const { access, consensus, store } = this.#server;
    const validForMs = Math.min(consensus.status().leaseMs ?? 0, this.#tokenLifetimeMs(secret));
    if (validForMs <= 0) return undefined;
    const ofToken = new WatchSet();
    const now = access && resolveNow(access, secret);
    if (now?.kind === "known") watchPermissions(store.recording(ofToken), now.authorizer);
    const withToken = new WatchSet("content and indexes");
    withToken.include(watch);
    withToken.include(ofToken);
    const watching = store.watches.watchFirst(withToken, revoke);
    const own = (): void => revoke();
    this.#revokers.add(own);
    return {
      validForMs,
      [Symbol.dispose]: () => {
        watching[Symbol.dispose]();
        this.#revokers.delete(own);
      },
    };
  }

  /** Returns 0 for a token that another datacenter resolves. */
  #tokenLifetimeMs(secret: string): number {
    const { access, clock, store } = this.#server;
    if (access === undefined) return Infinity;
    const token = findTokenBySecret(store, secret === "" ? normalizeSecret(secret) : secret);
    return token === undefined ? 0 : (tokenExpirationMs(token) ?? Infinity) - clock.wallMs();
  }
}
