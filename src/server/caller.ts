/** Resolves a request's token and tracks its permissions for the duration of the request. */
import { unknownToken, type Access } from "../acl/access.ts";
import { allowAll, type Authorizer } from "../acl/authorizer.ts";
import { namespaceText } from "../domain/namespaces.ts";
import { NoLeaderError } from "../ports/consensus.ts";
import { messageOf } from "../lib/errors.ts";
import { namespaces } from "../state/namespaces/table.ts";
import type { Caller } from "./context.ts";
import { PermissionsChangedError } from "./reauthorize.ts";
import type { Scope } from "../state/store/scope.ts";
import { aclTokens, aclPolicies, aclRoles } from "../state/acl/tables.ts";

interface CallerDeps {
  readonly access: Access | undefined;
  readonly signal: AbortSignal | undefined;
  readonly scope: Scope;
}

/** Reads `Token`, which some request types lack, such as those for a server's own status. */
function secretOfRequest(request: unknown): string {
  return (request as { readonly Token?: string }).Token ?? "";
}

export class TokenCaller implements Caller {
  readonly secret: string;
  readonly signal: AbortSignal | undefined;
  readonly scope: Scope;
  /** The request counted against a rate, so its reply must not be served again. */
  isMetered = false;
  readonly #access: Access | undefined;
  /** The last authorizer, used while an expired one is resolved again; `#refusal` is the resolution error. */
  #lastAuthorizer: Authorizer | undefined;
  #refusal: unknown;
  /** The permissions that the endpoint has checked. */
  #firstAuthorizer: Authorizer | undefined;

  constructor(request: unknown, { access, signal, scope }: CallerDeps) {
    this.secret = secretOfRequest(request);
    this.signal = signal;
    this.scope = scope;
    this.#access = access;
  }

  get authorizer(): Authorizer {
    if (this.#access === undefined) return allowAll;
    // A request keeps its permissions while changed rules compile. Code that waits must call `refresh`.
    const urgency = this.#lastAuthorizer === undefined ? "urgent" : undefined;
    this.#lastAuthorizer = this.#access.authorizerNow(this.secret, urgency) ?? this.#lastAuthorizer;
    if (this.#lastAuthorizer === undefined)
      throw this.#refusal instanceof Error ? this.#refusal : unknownToken();
    this.#firstAuthorizer ??= this.#lastAuthorizer;
    return this.#lastAuthorizer;
  }

  /** Skips unknown tokens, since some reads need no permission. */
  watchToken(scope: Scope): void {
    if (this.#access === undefined) return;
    this.currentAclRevision();
    const authorizer = (this.#firstAuthorizer ??= this.#lastAuthorizer);
    if (authorizer === undefined) return;
    const { accessor, links, tokenNamespace } = this.#lastAuthorizer ?? authorizer;
    const home = scope.in(tokenNamespace);
    home.dependOn(aclTokens.table.rowTopic(accessor));
    scope.dependOn(namespaces.rowTopic(namespaceText(tokenNamespace)));
    // The defaults of a namespace are in the default one.
    for (const holder of tokenNamespace === "" ? [home] : [home, scope.cluster]) {
      for (const id of links?.policies ?? []) holder.dependOn(aclPolicies.table.rowTopic(id));
      for (const id of links?.roles ?? []) holder.dependOn(aclRoles.table.rowTopic(id));
    }
  }

  assertToken(): void {
    const first = this.#firstAuthorizer;
    if (first === undefined) return;
    const now = this.authorizer;
    if (now.accessor === first.accessor && now.revision === first.revision) return;
    this.#firstAuthorizer = now;
    throw new PermissionsChangedError(first);
  }

  /** The accessor ID of the last resolution; "" without one. */
  get knownAccessor(): string {
    return this.#lastAuthorizer?.accessor ?? "";
  }

  /** The current permissions; `undefined` if the token does not resolve, which the endpoint then reports. */
  get knownAuthorizer(): Authorizer | undefined {
    this.currentAclRevision();
    return this.#lastAuthorizer;
  }

  get tokenNamespace(): string {
    return this.knownAuthorizer?.tokenNamespace ?? "";
  }

  /** True if the token resolves without a remote call. */
  get isKnown(): boolean {
    return this.currentAclRevision() !== undefined;
  }

  /**
   * Returns a value that stays identical while the permissions, or the denial, are unchanged. Returns `undefined` if
   * resolution must wait.
   */
  currentAclRevision(): unknown {
    if (this.#access === undefined) return allowAll;
    try {
      const now = this.#access.authorizerNow(this.secret);
      this.#lastAuthorizer = now ?? this.#lastAuthorizer;
      return now;
    } catch (error) {
      if (error instanceof NoLeaderError) return undefined;
      // The error is thrown later, if an endpoint reads `authorizer`.
      return messageOf(error);
    }
  }

  /** Resolves the token, remotely if needed. Never rejects: only endpoints that check permissions should fail. */
  async learn(): Promise<void> {
    try {
      this.#lastAuthorizer = await this.#access?.authorizer(this.secret);
    } catch (error) {
      this.#lastAuthorizer = undefined;
      this.#refusal = error;
    }
  }

  refresh(): Promise<void> | undefined {
    return this.#lastAuthorizer === undefined || this.isKnown ? undefined : this.learn();
  }
}
