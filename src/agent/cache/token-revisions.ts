/** Detects changes of a token's permissions for the cache. A blocking query only wakes when its data changes. */
import type { Access } from "../../acl/access.ts";
import type { Clock } from "../../lib/clock.ts";
import { PermissionDeniedError } from "../../wire/rpc/method.ts";

/** Timeout for token resolution. Cached reads must keep working while servers are unreachable. */
const resolveTimeoutMs = 500;
/** Revision of a token that is deleted, expired or unknown. */
const refused = "refused";

/** `undefined` means unknown, which counts as unchanged. */
export type Revision = string | undefined;

export class TokenRevisions {
  readonly #access: Access;
  readonly #clock: Clock;
  /** Resolutions in flight, by secret. Each promise settles at the timeout at the latest. */
  readonly #resolving = new Map<string, Promise<Revision>>();

  constructor(access: Access, clock: Clock) {
    this.#access = access;
    this.#clock = clock;
  }

  /**
   * Returns the revision of the token's permissions, or a promise that never rejects if the servers must resolve it.
   */
  of(secret: string): Revision | Promise<Revision> {
    const known = resolveNow(this.#access, secret);
    if (known !== undefined) return known.revision;
    return this.#resolving.get(secret) ?? this.#resolve(secret);
  }

  #resolve(secret: string): Promise<Revision> {
    const bounded = new Promise<Revision>((resolve) => {
      const timer = this.#clock.after(resolveTimeoutMs, () => resolve(undefined));
      const done = (revision: Revision): void => {
        timer[Symbol.dispose]();
        this.#resolving.delete(secret);
        resolve(revision);
      };
      this.#access.authorizer(secret).then(
        ({ revision }) => done(revision),
        (error: unknown) => done(revisionOfFailure(error)),
      );
    });
    this.#resolving.set(secret, bounded);
    return bounded;
  }
}

/** Returns `undefined` if the servers must resolve the token. */
function resolveNow(access: Access, secret: string): { readonly revision?: Revision } | undefined {
  try {
    return access.authorizerNow(secret);
  } catch (error) {
    return { revision: revisionOfFailure(error) };
  }
}

function revisionOfFailure(error: unknown): Revision {
  return error instanceof PermissionDeniedError ? refused : undefined;
}
