/**
 * Resolves tokens by RPC, caches their authorizers, and applies `down_policy` while that fails.
 *
 * Client agents ask the servers of their own datacenter; servers without a replica of the tokens ask the primary one.
 * One expanded `ACL.TokenRead` returns the token with its roles and policies. `ACL.PolicyResolve` would not do: Consul
 * omits the policies that are scoped to other datacenters than the responding one.
 */
import * as codes from "../domain/errors/codes.ts";
import { hasCode } from "../domain/errors/match.ts";
import type { Clock } from "../lib/clock.ts";
import { messageOf } from "../lib/errors.ts";
import { quoteGo } from "../lib/go/quote.ts";
import type { Log } from "../lib/log.ts";
import { Retention } from "../lib/retention/retention.ts";
import type { OutageSource } from "../ports/server-outage.ts";
import { aclTokenRead } from "../wire/rpc/acl-methods.ts";
import { PermissionDeniedError, type Rpc } from "../wire/rpc/method.ts";
import { AclTokenGetRequest, type AclTokenResponse } from "../wire/structs/acl-requests.ts";
import { normalizeSecret, unknownToken, type Access, type AccessSettings } from "./access.ts";
import { allowAll, type Authorizer } from "./authorizer.ts";
import { PolicyCache } from "./policy-cache.ts";
import { ruleAuthorizer } from "./rules/authorizer.ts";
import { TokenCache } from "./token-cache.ts";
import { tokenExpirationMs } from "./token-expiration.ts";
import { expandedLookup, tokenAuthorizer, type TokenAuthorizerDeps } from "./token-authorizer.ts";
import type { SlicedWork } from "../lib/async/sliced-work.ts";
import type { Metrics } from "../lib/metrics.ts";

export interface RemoteAccessDeps {
  readonly rpc: Rpc;
  /** Ends the wait for a lookup early, unless `down_policy` would deny everything. */
  readonly outages?: OutageSource;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics?: Metrics | undefined;
  readonly settings: AccessSettings;
  readonly role: "client" | "server";
  /** The agent's budget. Defaults to a separate one. */
  readonly retention?: Retention | undefined;
}

/** Interval at which a client asks again after its servers said that ACLs are disabled. */
const disabledMs = 30_000;
/** In a secondary datacenter `down_policy` applies after this time without an answer; a late one is still cached. */
const primaryTimeoutMs = 5000;
/** Refused connections cost little time, so the servers are asked again soon. */
const unreachableTtlMs = 1000;

interface CacheEntry {
  readonly authorizer: Authorizer;
  /** Monotonic milliseconds. */
  readonly validUntilMs: number;
  /** The token's expiration in wall clock milliseconds; `null`: never. */
  readonly expiresMs: number | null;
  /** As in Consul, `role_ttl` applies only then. Its default is 0. */
  readonly hasRoles: boolean;
  /** The cache's generation when the lookup began. */
  readonly generation: number;
}

export class RemoteAccess implements Access {
  readonly settings: AccessSettings;
  readonly #deps: RemoteAccessDeps;
  readonly #cache: TokenCache<CacheEntry>;
  readonly #policies: PolicyCache;
  #lookups = new Map<string, Promise<Authorizer>>();
  #generation = 0;
  #disabledUntilMs = 0;

  constructor(deps: RemoteAccessDeps) {
    this.#deps = deps;
    const { retention = new Retention() } = deps;
    this.#cache = new TokenCache(retention);
    this.#policies = new PolicyCache(retention);
    this.settings = deps.settings;
  }

  authorizerNow(given: string): Authorizer | undefined {
    const { clock } = this.#deps;
    if (clock.monotonicMs() < this.#disabledUntilMs) return allowAll;
    const secret = normalizeSecret(given);
    const known = this.#cache.get(secret);
    if (known === undefined) return undefined;
    this.#requireUnexpired(known);
    if (known.generation !== this.#generation) return undefined;
    if (clock.monotonicMs() >= known.validUntilMs) {
      if (this.settings.downPolicy !== "async-cache") return undefined;
      void this.#lookUp(secret);
    } else this.#deps.metrics?.count("acl.token.cache_hit");
    return known.authorizer;
  }

  async authorizer(given: string): Promise<Authorizer> {
    const cached = this.authorizerNow(given);
    if (cached !== undefined) return cached;
    const secret = normalizeSecret(given);
    const { clock, metrics, role } = this.#deps;
    const startMs = clock.monotonicMs();
    try {
      const authorizer = await this.#lookUp(secret);
      this.#requireUnexpired(this.#cache.get(secret));
      return authorizer;
    } finally {
      // A server times the token of each RPC instead.
      if (role === "client") metrics?.timer("acl.ResolveToken", clock.monotonicMs() - startMs);
    }
  }

  #requireUnexpired(known: CacheEntry | undefined): void {
    if ((known?.expiresMs ?? Infinity) <= this.#deps.clock.wallMs()) throw unknownToken();
  }

  /**
   * Makes the next use of each token resolve it at the leader. Cached authorizers remain as the fallback of
   * `down_policy`.
   */
  invalidate(): void {
    this.#generation += 1;
    this.#lookups = new Map();
  }

  expire(namespace: string, validSecret: string): void {
    for (const [secret, known] of this.#cache) {
      if (known.authorizer.tokenNamespace === namespace && secret !== validSecret) {
        this.#cache.set(secret, { ...known, generation: this.#generation - 1 });
      }
    }
  }

  /** Concurrent callers share one lookup, and its fallback once it has timed out or the servers have stalled. */
  #lookUp(secret: string): Promise<Authorizer> {
    this.#deps.metrics?.count("acl.token.cache_miss");
    const lookups = this.#lookups;
    const running = lookups.get(secret);
    if (running !== undefined) return running;

    const { clock, settings, outages } = this.#deps;
    const { promise, resolve, reject } = Promise.withResolvers<Authorizer>();
    const timeout =
      settings.datacenter === settings.primaryDatacenter
        ? undefined
        : clock.after(primaryTimeoutMs, () => resolve(this.#fallback(secret, "the request timed out")));

    const abandoning = new AbortController();
    const watch = outages?.watch((outage) => {
      if (settings.downPolicy === "deny") return;
      const known = this.#cache.get(secret);
      // A stall grants nothing new, and the lookup goes on: its result applies as soon as a server responds.
      if (outage === "stalled") {
        if (known !== undefined) resolve(known.authorizer);
      } else if (
        known !== undefined ||
        settings.downPolicy === "allow" ||
        settings.defaultPolicy === "allow"
      ) {
        abandoning.abort();
      }
    });

    void this.#fetch(secret, abandoning.signal)
      .finally(() => {
        timeout?.[Symbol.dispose]();
        watch?.[Symbol.dispose]();
        lookups.delete(secret);
      })
      .then(resolve, reject);
    // A background refresh has no caller to reject; its outcome is in the cache.
    promise.catch(() => undefined);
    lookups.set(secret, promise);
    return promise;
  }

  /** Aborting `signal` applies `down_policy` without further retries. */
  async #fetch(secret: string, signal: AbortSignal): Promise<Authorizer> {
    const { clock, log, settings, role } = this.#deps;
    const generation = this.#generation;
    try {
      const reply = await this.#read(secret, signal);
      const found = await clock.slicer.run(resolved(reply, { settings, cache: this.#policies }));
      this.#store(secret, { ...found, generation });
      return found.authorizer;
    } catch (error) {
      if (error instanceof PermissionDeniedError) {
        // Misses are not cached: the token may be created a moment later.
        this.#cache.delete(secret);
        throw error instanceof ForeignTokenError || hasCode(error, codes.rulesLimit) ? error : unknownToken();
      }
      if (signal.aborted) return this.#fallback(secret, "no server is reachable", unreachableTtlMs);
      const text = messageOf(error);
      if (role === "server" || !hasCode(error, codes.aclDisabled)) return this.#fallback(secret, text);
      log.debug("ACLs disabled on servers, will retry", { retry_interval: `${disabledMs / 1000}s` });
      this.#disabledUntilMs = clock.monotonicMs() + disabledMs;
      return allowAll;
    }
  }

  /** Asks any server first. The leader confirms a miss, and answers after an invalidation: followers may lag. */
  async #read(secret: string, signal: AbortSignal): Promise<AclTokenResponse> {
    const { rpc, settings, role, outages } = this.#deps;
    const request = AclTokenGetRequest.make({
      Datacenter: role === "server" ? settings.primaryDatacenter : settings.datacenter,
      Token: secret,
      TokenID: secret,
      TokenIDType: "secret",
      Expanded: true,
      KnowsNamespaces: true,
    });

    const isInvalidated = (this.#cache.get(secret)?.generation ?? this.#generation) !== this.#generation;
    // An election counts as a stall, which grants the cached authorizer unless a follower has reported a miss.
    if (isInvalidated && outages === undefined) return rpc.call(aclTokenRead, request, signal);

    try {
      const reply = await rpc.call(aclTokenRead, { ...request, AllowStale: true }, signal);
      if (!isInvalidated) return reply;
    } catch (miss) {
      if (!(miss instanceof PermissionDeniedError)) throw miss;
      // The miss stands unless the leader corrects it, so that an outage revives no deleted token. After a stall,
      // the shared lookup holds the cached authorizer too.
      if (this.#cache.get(secret) !== undefined) this.#lookups.delete(secret);
      this.#cache.delete(secret);
      return rpc.call(aclTokenRead, request, signal).catch((error: unknown) => {
        throw error instanceof PermissionDeniedError ? error : miss;
      });
    }

    return rpc.call(aclTokenRead, request, signal);
  }

  /** Applies `down_policy`. A cached authorizer gets another TTL, so that not every request waits for a timeout. */
  #fallback(secret: string, error: string, ttlMsMax = Infinity): Authorizer {
    const { log, settings } = this.#deps;
    log.error("Error resolving token", { error });
    const { downPolicy, defaultPolicy, keyListPolicy } = settings;
    const isFixed = downPolicy === "allow" || downPolicy === "deny";
    const known = this.#cache.get(secret);
    if (known !== undefined && !isFixed) {
      this.#store(secret, { ...known, generation: this.#generation }, ttlMsMax);
      return known.authorizer;
    }
    return ruleAuthorizer({
      accessor: "primary-dc-down",
      policies: [],
      defaultPolicy: isFixed ? downPolicy : defaultPolicy,
      keyListPolicy,
    });
  }

  #store(secret: string, found: Omit<CacheEntry, "validUntilMs">, ttlMsMax = Infinity): void {
    const { token, policy, role } = this.settings.ttlMs;
    const validUntilMs =
      this.#deps.clock.monotonicMs() + Math.min(ttlMsMax, token, policy, found.hasRoles ? role : Infinity);
    this.#cache.set(secret, { ...found, validUntilMs });
  }
}

/** A local token of another datacenter. */
class ForeignTokenError extends PermissionDeniedError {}

/** Builds the token's authorizer for this datacenter. Throws `PermissionDeniedError` if it is not valid here. */
function* resolved(
  { Token: token, SourceDatacenter, ...info }: AclTokenResponse,
  deps: TokenAuthorizerDeps,
): SlicedWork<Pick<CacheEntry, "authorizer" | "expiresMs" | "hasRoles">> {
  if (token === null) throw unknownToken();
  if (token.Local && SourceDatacenter !== deps.settings.datacenter) {
    throw new ForeignTokenError(`This is a local token in datacenter ${quoteGo(SourceDatacenter)}`);
  }
  return {
    authorizer: yield* tokenAuthorizer(token, expandedLookup(info), deps),
    expiresMs: tokenExpirationMs(token),
    hasRoles: (info.ExpandedRoles ?? []).length > 0,
  };
}
