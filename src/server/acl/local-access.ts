/**
 * Resolves tokens from the server's state store. Caches each authorizer until its token, roles or policies change.
 *
 * Source: Consul 1.16's ACLResolver with the server backend.
 */
import * as codes from "../../domain/errors/codes.ts";
import {
  anonymousSecret,
  normalizeSecret,
  unknownToken,
  type Access,
  type AccessSettings,
  type Urgency,
} from "../../acl/access.ts";
import { allowAll, type Authorizer } from "../../acl/authorizer.ts";
import type { RemoteAccess } from "../../acl/remote-access.ts";
import { PolicyCache } from "../../acl/policy-cache.ts";
import { TokenCache } from "../../acl/token-cache.ts";
import { tokenExpirationMs } from "../../acl/token-expiration.ts";
import {
  tokenAuthorizer,
  pinnedLookup,
  type PolicyLookup,
  type TokenAuthorizerDeps,
} from "../../acl/token-authorizer.ts";
import { namespaceOf } from "../../domain/namespaces.ts";
import { namespaceDefaults } from "../../state/acl/namespace-acls.ts";
import {
  aclPolicies,
  aclRoles,
  aclTokens,
  findTokenBySecret,
  grantsTopic,
  bootstrapIndex,
} from "../../state/acl/tables.ts";
import type { Clock } from "../../lib/clock.ts";
import { NoLeaderError } from "../../ports/consensus.ts";
import { namespaces } from "../../state/namespaces/table.ts";
import { WatchSet } from "../../state/store/watch.ts";
import { PermissionDeniedError } from "../../wire/rpc/method.ts";
import { AclToken } from "../../wire/structs/acl.ts";
import type { Scope } from "../../state/store/scope.ts";
import { getSystemMetadata } from "../../state/cluster/system-metadata.ts";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { hasLongRules, requireBoundedRules } from "../../acl/rules-limit.ts";
import type { Meter, Metrics } from "../../lib/metrics.ts";
import { anonymousId } from "../../domain/well-known-names.ts";

export interface LocalAccessDeps {
  readonly store: Scope;
  readonly clock: Clock;
  readonly settings: AccessSettings;
  readonly metrics?: Metrics | undefined;
  /** Resolver for the primary datacenter; absent in the primary itself. */
  readonly primary?: RemoteAccess;
  /** Returns true once the state is as recent as before the restart. Assumed true if absent. */
  readonly hasCaughtUp?: () => boolean;
  /** This server's recovery token. A stored token with the same secret takes precedence. */
  readonly recovery?: { secret(): string; readonly authorizer: Authorizer };
}

/** System metadata key of the server management token, also used as its accessor. */
export const serverTokenKey = "server-management-token";

/** Returns the server management token; "" until the first leader has created it. */
export function serverSecret(scope: Scope): string {
  return getSystemMetadata(scope, serverTokenKey) ?? "";
}

const notBootstrapped = `${codes.bootstrapOpen.text}: ${codes.aclNotFound.text}`;

interface CacheEntry extends Disposable {
  readonly authorizer: Authorizer;
  /** Unix milliseconds; `null` if the token never expires. */
  readonly expiresMs: number | null;
}

interface TokenSource {
  readonly secret: string;
  readonly token: AclToken;
  /** The rows that the token's permissions depend on. */
  readonly watch: WatchSet;
}

export class LocalAccess implements Access {
  readonly settings: AccessSettings;
  readonly meter: Meter | undefined;
  readonly #deps: LocalAccessDeps;
  readonly #known: TokenCache<CacheEntry>;
  /** Tokens with long rules that are being compiled. */
  readonly #compiling = new Map<string, Promise<void>>();
  #lastCompilation = Promise.resolve();
  readonly #authorizerDeps: TokenAuthorizerDeps;

  constructor(deps: LocalAccessDeps) {
    this.#deps = deps;
    this.#known = new TokenCache(deps.store.retention, (entry) => entry[Symbol.dispose]());
    this.settings = deps.settings;
    const cache = new PolicyCache(deps.store.retention, ({ id, namespace = "" }) =>
      aclPolicies.table.get(deps.store.in(namespace), id.toLowerCase()),
    );
    this.#authorizerDeps = { settings: deps.settings, cache };
    this.meter = deps.metrics && { clock: deps.clock, metrics: deps.metrics };
    if (deps.primary !== undefined) this.#invalidateOnChange(deps.primary);
  }

  /** Policies and roles are replicated even where tokens are not: their changes need not wait for a TTL. */
  #invalidateOnChange(primary: RemoteAccess): void {
    const watch = new WatchSet();
    watch.topic(grantsTopic);
    watch.topic(namespaces.topic);
    this.#deps.store.watches.watch(watch, () => {
      primary.invalidate();
      this.#invalidateOnChange(primary);
    });
  }

  authorizerNow(given: string, urgency?: Urgency): Authorizer | undefined {
    const secret = normalizeSecret(given);
    const known = this.#known.get(secret) ?? this.#resolveAndCache(secret, urgency);
    if (known === "compiling") return undefined;
    if (known === undefined) return this.#deps.primary?.authorizerNow(given);
    if (known.expiresMs !== null && known.expiresMs <= this.#deps.clock.wallMs()) throw unknownToken();
    return known.authorizer;
  }

  async authorizer(given: string): Promise<Authorizer> {
    const now = this.authorizerNow(given);
    if (now !== undefined) return now;
    const compiling = this.#compiling.get(normalizeSecret(given));
    if (compiling !== undefined) return compiling.then(() => this.authorizer(given));
    if (this.#deps.primary === undefined) throw unknownToken();
    return this.#deps.primary.authorizer(given);
  }

  /** Resolves a token and caches it until a source row changes. Returns `undefined` if the primary must be asked. */
  #resolveAndCache(secret: string, urgency?: Urgency): CacheEntry | "compiling" | undefined {
    const { store } = this.#deps;
    if (serverSecret(store) === secret) return serverTokenEntry;
    const token = findTokenBySecret(store, secret) ?? this.#handleUnknownSecret(secret);
    if (token === undefined || "authorizer" in token) return token;
    const watch = new WatchSet();
    const scope = store.recording(watch).in(namespaceOf(token));
    aclTokens.table.get(scope, token.AccessorID.toLowerCase());
    const rows = {
      policy: (id: string) => aclPolicies.get(scope, id) ?? aclPolicies.get(scope.cluster, id),
      role: (id: string) => aclRoles.get(scope, id) ?? aclRoles.get(scope.cluster, id),
      defaults: namespaceDefaults(scope),
    };
    const source = { secret, token, watch };
    if (urgency === "urgent" || !hasLongRules(token, rows)) {
      return this.#cache(source, completeWork(tokenAuthorizer(token, rows, this.#authorizerDeps)));
    }
    if (!this.#compiling.has(secret)) this.#compileSliced(source, rows);
    return "compiling";
  }

  /** Caches nothing if a source row changes meanwhile. */
  #compileSliced(source: TokenSource, rows: PolicyLookup): void {
    const { store, clock } = this.#deps;
    const { secret, token, watch } = source;
    requireBoundedRules(token, rows);
    const work = tokenAuthorizer(token, pinnedLookup(token, rows), this.#authorizerDeps);
    let isOutdated = false;
    const watching = store.watches.watch(watch, () => {
      isOutdated = true;
    });
    // One token at a time, since a changed policy can outdate many.
    const compiling = this.#lastCompilation
      .then(async () => {
        await clock.slicer.checkpoint();
        const authorizer = await clock.slicer.run(work);
        if (!isOutdated && this.#known.get(secret) === undefined) this.#cache(source, authorizer);
      })
      .finally(() => {
        watching[Symbol.dispose]();
        this.#compiling.delete(secret);
      });
    this.#compiling.set(secret, compiling);
    this.#lastCompilation = compiling.catch(() => undefined);
  }

  #cache({ secret, token, watch }: TokenSource, authorizer: Authorizer): CacheEntry {
    const watching = this.#deps.store.watches.watch(watch, () => this.#known.delete(secret));
    const known: CacheEntry = {
      authorizer,
      expiresMs: tokenExpirationMs(token),
      [Symbol.dispose]: () => watching[Symbol.dispose](),
    };
    this.#known.set(secret, known);
    return known;
  }

  /** Handles a secret that is not in the store: returns a built-in token, defers to the primary, or throws. */
  #handleUnknownSecret(secret: string): AclToken | CacheEntry | undefined {
    const { store, primary, recovery } = this.#deps;
    if (primary !== undefined && aclTokens.index(store) === 0) return undefined;
    if (primary !== undefined && !this.settings.tokenReplication) return undefined;
    if (secret === anonymousSecret && primary === undefined) {
      return AclToken.make({ AccessorID: anonymousId, SecretID: anonymousSecret });
    }
    // The first leader writes the anonymous token last. Until then callers wait, as they do without a leader.
    if (primary === undefined && aclTokens.get(store, anonymousId) === undefined) throw new NoLeaderError();
    if (this.#deps.hasCaughtUp?.() === false) throw new NoLeaderError();
    if (recovery?.secret() === secret) return uncachedEntry(recovery.authorizer);
    const isBootstrapped = store.maxIndex(bootstrapIndex) > 0;
    throw isBootstrapped ? unknownToken() : PermissionDeniedError.relayed(notBootstrapped);
  }
}

function uncachedEntry(authorizer: Authorizer): CacheEntry {
  return { authorizer, expiresMs: null, [Symbol.dispose]: () => undefined };
}

const serverTokenEntry = uncachedEntry({ ...allowAll, accessor: serverTokenKey });
