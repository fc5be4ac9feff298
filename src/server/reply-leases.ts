/**
 * Grants leases on the replies of a ready leader: promises that a read returns the same reply until revoked.
 *
 * Only the listed methods qualify. Their replies must depend on nothing but the state store, the token, and the request
 * without `Source.Ip`, which the clients that share a response do not have in common.
 */
import { normalizeSecret } from "../acl/access.ts";
import { tokenExpirationMs } from "../acl/token-expiration.ts";
import { aclPolicies, aclRoles, aclTokens } from "../state/acl/tables.ts";
import { deletionFloorTopic } from "../state/kv/tombstones.ts";
import { anyChangeTopic, WatchSet } from "../state/store/watch.ts";
import type { ReplyLease, RpcMethod } from "../wire/rpc/method.ts";
import * as methods from "../wire/rpc/methods.ts";
import type { ReadOptions } from "./blocking.ts";
import type { ServerContext } from "./context.ts";
import { watchInstances } from "./endpoints/health.ts";
import type { Scope } from "../state/store/scope.ts";

type Dependencies<Q> = (request: Q, scope: Scope) => void;

function leasable<Q, R>(
  { name }: RpcMethod<Q, R>,
  depends: Dependencies<Q> = (_, scope) => scope.dependOn(anyChangeTopic),
): readonly [string, Dependencies<unknown>] {
  return [name, depends as Dependencies<unknown>];
}

function watchListing(scope: Scope, prefix: string): void {
  scope.dependOnPrefix(prefix);
  scope.dependOn(deletionFloorTopic);
}

/** An empty KV result has the table's index, which these watches miss. Its response, a 404, is never repeated. */
const dependencies = new Map([
  leasable(methods.kvsGet, ({ Key }, scope) => scope.dependOnKey(Key)),
  leasable(methods.kvsList, ({ Key }, scope) => watchListing(scope, Key)),
  leasable(methods.kvsListKeys, ({ Prefix }, scope) => watchListing(scope, Prefix)),
  leasable(methods.healthServiceNodes, (request, scope) => watchInstances(scope, request)),
  leasable(methods.healthChecksInState),
  leasable(methods.healthNodeChecks),
  leasable(methods.healthServiceChecks),
  leasable(methods.catalogNodes),
  leasable(methods.catalogServices),
  leasable(methods.catalogServiceNodes),
  leasable(methods.catalogNodeServices),
  leasable(methods.catalogNodeServiceList),
]);

type LeasedRequest = ReadOptions & { readonly Datacenter: string; readonly Token: string };

export class ReplyLeases {
  readonly #server: ServerContext;
  readonly #revokers = new Set<() => void>();

  constructor(server: ServerContext) {
    this.#server = server;
    server.access?.recorder?.onStart(() => this.revokeAll());
  }

  /** See `Rpc.lease`. Call it on a ready leader only, and `revokeAll` when that ends. */
  grant(method: string, given: unknown, revoke: () => void): ReplyLease<unknown> | undefined {
    const depends = dependencies.get(method);
    if (depends === undefined) return undefined;
    const request = given as LeasedRequest;
    const { settings, consensus, store } = this.#server;
    if (request.MinQueryIndex > 0 || request.RequireConsistent) return undefined;
    if (request.Datacenter !== settings.datacenter) return undefined;
    const watch = new WatchSet();
    const scope = store.recording(watch);
    const validForMs = Math.min(consensus.status().leaseMs ?? 0, this.#watchToken(request.Token, scope));
    if (validForMs <= 0) return undefined;
    depends(request, scope);
    const watching = store.watches.watchFirst(watch, revoke);
    const wrapper = (): void => revoke();
    this.#revokers.add(wrapper);
    return {
      validForMs,
      [Symbol.dispose]: () => {
        watching[Symbol.dispose]();
        this.#revokers.delete(wrapper);
      },
    };
  }

  revokeAll(): void {
    for (const revoke of this.#revokers) revoke();
  }

  /** Returns the token's remaining lifetime; 0 if another datacenter resolves it or its checks are being recorded. */
  #watchToken(secret: string, scope: Scope): number {
    const { access, clock } = this.#server;
    if (access === undefined) return Infinity;
    const token = aclTokens.byAlias(scope, secret === "" ? normalizeSecret(secret) : secret);
    if (token === undefined || access.recorder?.isRecording(token.AccessorID) === true) return 0;
    scope.dependOn(aclPolicies.table.topic);
    scope.dependOn(aclRoles.table.topic);
    return (tokenExpirationMs(token) ?? Infinity) - clock.wallMs();
  }
}
