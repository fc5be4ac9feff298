/** Resolves a request's token and tracks its permissions for the duration of the request. */
import { unknownToken, type Access } from "../acl/access.ts";
import { allowAll, type Authorizer } from "../acl/authorizer.ts";
import { namespaceText } from "../domain/namespaces.ts";
import { NoLeaderError } from "../ports/consensus.ts";
import { messageOf } from "../lib/errors.ts";
import { namespaces } from "../state/namespaces/table.ts";
import type { Caller } from "./context.ts";
import type { Turn } from "./dispatch/object-order.ts";
import { PermissionsChangedError } from "./reauthorize.ts";
import type { Scope } from "../state/store/scope.ts";
import { aclTokens, aclPolicies, aclRoles } from "../state/acl/tables.ts";
import type { OnChange, UpdateSequence } from "../wire/rpc/method.ts";
import type { Job } from "../lib/scheduling/slicer.ts";
import type { Wait } from "../lib/load/stopwatch.ts";
import type { WatchTopic } from "../state/store/watch.ts";

/** The state of a token at one moment. A `pending` one needs a leader, a remote call or a compilation of its rules. */
export type Resolution =
  | { readonly kind: "known"; readonly authorizer: Authorizer }
  | { readonly kind: "denied"; readonly text: string }
  | { readonly kind: "pending" };

const pending: Resolution = { kind: "pending" };
const withoutAcls: Resolution = { kind: "known", authorizer: allowAll };

/** A denial's text, or an authorizer. That is weak, since only the token cache is charged for its rules. */
export type PastResolution = string | WeakRef<Authorizer>;

/** Tests whether the permissions, or the denial, are certain to be unchanged. */
export function isSameResolution(before: PastResolution, now: Resolution): boolean {
  if (typeof before === "string") return now.kind === "denied" && now.text === before;
  return now.kind === "known" && now.authorizer === before.deref();
}

export function resolveNow(access: Access | undefined, secret: string): Resolution {
  if (access === undefined) return withoutAcls;
  try {
    const authorizer = access.authorizerNow(secret);
    return authorizer === undefined ? pending : { kind: "known", authorizer };
  } catch (error) {
    // The error is thrown later, if an endpoint reads `authorizer`.
    return error instanceof NoLeaderError ? pending : { kind: "denied", text: messageOf(error) };
  }
}

/** Identifies a token's present permissions. Unlike its authorizer, this outlasts an eviction from the token cache. */
export function revisionOf(access: Access | undefined, secret: string): string | undefined {
  const resolution = resolveNow(access, secret);
  return resolution.kind === "known" ? resolution.authorizer.revision : resolution.kind;
}

interface CallerDeps {
  readonly access: Access | undefined;
  readonly signal: AbortSignal | undefined;
  readonly job: Job;
  readonly scope: Scope;
  readonly sequence?: UpdateSequence | undefined;
}

/** Reads `Token`, which some request types lack, such as those for a server's own status. */
export function secretOfRequest(request: unknown): string {
  return (request as { readonly Token?: string }).Token ?? "";
}

interface TokenTopics {
  readonly token: WatchTopic;
  readonly namespace: WatchTopic;
  readonly links: readonly WatchTopic[];
}

function topicsOf({ accessor, links, tokenNamespace }: Authorizer): TokenTopics {
  return {
    token: aclTokens.table.rowTopic(accessor),
    namespace: namespaces.rowTopic(namespaceText(tokenNamespace)),
    links: [
      ...(links?.policies ?? []).map((id) => aclPolicies.table.rowTopic(id)),
      ...(links?.roles ?? []).map((id) => aclRoles.table.rowTopic(id)),
    ],
  };
}

export function watchPermissions(scope: Scope, watched: Authorizer): void {
  const { tokenNamespace } = watched;
  const { token, namespace, links } = scope.retention.derive(watched, "topics", () => topicsOf(watched));
  const home = scope.in(tokenNamespace);
  home.dependOn(token);
  scope.dependOn(namespace);
  for (const link of links) {
    home.dependOn(link);
    // The defaults of a namespace are in the default one.
    if (tokenNamespace !== "") scope.cluster.dependOn(link);
  }
}

export class TokenCaller implements Caller {
  readonly secret: string;
  readonly signal: AbortSignal | undefined;
  readonly job: Job;
  readonly scope: Scope;
  readonly sequence: UpdateSequence | undefined;
  onChange: OnChange | undefined;
  /** The request counted against a rate, so its reply must not be served again. */
  isMetered = false;
  /** The namespaces whose rate has admitted the request. A retry is not counted again. */
  admittedIn: Set<string> | undefined;
  turn: Turn | undefined;
  readonly #access: Access | undefined;
  /** The last authorizer, used while an expired one is resolved again; `#refusal` is the resolution error. */
  #lastAuthorizer: Authorizer | undefined;
  #refusal: unknown;
  /** The permissions that the endpoint has checked. */
  #firstAuthorizer: Authorizer | undefined;
  /** The wait that the trace has open while the endpoint runs. */
  endpointWait: Wait | undefined;
  /** Cleared once the first resolution is timed. */
  #meter: Access["meter"];

  constructor(request: unknown, { access, signal, job, scope, sequence }: CallerDeps) {
    this.secret = secretOfRequest(request);
    this.signal = signal;
    this.job = job;
    this.scope = scope;
    this.sequence = sequence;
    this.#access = access;
    this.#meter = access?.meter;
  }

  /** Caches the resolution, so that `assertToken` can tell whether permissions have changed since their first use. */
  get authorizer(): Authorizer {
    if (this.#access === undefined) return allowAll;
    // A request keeps its permissions while changed rules compile. Code that waits must call `refresh`.
    const urgency = this.#lastAuthorizer === undefined ? "urgent" : undefined;
    this.#lastAuthorizer = this.#access.authorizerNow(this.secret, urgency) ?? this.#lastAuthorizer;
    if (this.#lastAuthorizer === undefined) {
      throw this.#refusal instanceof Error ? this.#refusal : unknownToken();
    }
    this.#firstAuthorizer ??= this.#lastAuthorizer;
    return this.#lastAuthorizer;
  }

  /** Skips unknown tokens, since some reads need no permission. */
  watchToken(scope: Scope): void {
    if (this.#access === undefined) return;
    const latest = this.latestAuthorizer();
    this.#firstAuthorizer ??= latest;
    if (this.#firstAuthorizer !== undefined) watchPermissions(scope, latest ?? this.#firstAuthorizer);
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

  /** Returns the current permissions, or else the last known ones. The endpoint reports a token that has neither. */
  latestAuthorizer(): Authorizer | undefined {
    const resolution = this.resolve();
    return resolution.kind === "known" ? resolution.authorizer : this.#lastAuthorizer;
  }

  get tokenNamespace(): string {
    return this.latestAuthorizer()?.tokenNamespace ?? "";
  }

  /** Resolves the token without waiting. The request keeps known permissions while a later resolution is pending. */
  resolve(): Resolution {
    const startMs = this.#meter?.clock.monotonicMs();
    const resolution = resolveNow(this.#access, this.secret);
    if (resolution.kind === "known") this.#lastAuthorizer = resolution.authorizer;
    if (resolution.kind !== "pending") this.#measureSince(startMs);
    return resolution;
  }

  #measureSince(startMs: number | undefined): void {
    if (this.#meter === undefined || startMs === undefined) return;
    this.#meter.metrics.timer("acl.ResolveToken", this.#meter.clock.monotonicMs() - startMs);
    this.#meter = undefined;
  }

  /** Resolves the token, remotely if needed. Never rejects: only endpoints that check permissions should fail. */
  async learn(): Promise<void> {
    const startMs = this.#meter?.clock.monotonicMs();
    try {
      this.#lastAuthorizer = await this.#access?.authorizer(this.secret);
    } catch (error) {
      this.#lastAuthorizer = undefined;
      this.#refusal = error;
    }
    this.#measureSince(startMs);
  }

  refresh(): Promise<void> | undefined {
    return this.#lastAuthorizer !== undefined && this.resolve().kind === "pending" ? this.learn() : undefined;
  }
}
