/**
 * Subscription state for one resource type on one xDS stream. Pure.
 *
 * Each resource version is sent once. A NACKed version counts as sent, so the resource is resent only when it changes.
 * At most one response is unacknowledged at a time. Source: Envoy's "xDS REST and gRPC protocol", section "Incremental
 * xDS".
 */
import type { ProtoJson } from "../../mesh/envoy/resources.ts";

/** An xDS resource. The version changes whenever the content does. */
export interface Resource {
  readonly version: string;
  readonly value: ProtoJson;
}

/** A discovery request for one resource type. */
export interface Request {
  /** Nonce of the response being ACKed or NACKed; "" if none. */
  readonly nonce: string;
  /** Error detail of a NACK. */
  readonly refusal: string | undefined;
  readonly subscribe: readonly string[];
  readonly unsubscribe: readonly string[];
  /** `initial_resource_versions`: versions by name from an earlier stream. */
  readonly versions: Readonly<Record<string, string>>;
}

/** Names of the resources to send and to remove. */
export interface Changes {
  readonly put: readonly string[];
  readonly removed: readonly string[];
}

const wildcard = "*";

export class Subscription {
  #isOpen = false;
  #isWildcard = false;
  readonly #names = new Set<string>();
  /** Sent versions, by name. */
  readonly #sentVersions = new Map<string, string>();
  #unacked: { readonly nonce: string; readonly put: readonly string[] } | undefined;
  #hasResponded = false;
  /** Resources NACKed as a batch. They are resent one by one, so that a bad one does not block the rest. */
  readonly #sendIndividually = new Set<string>();
  /** Resources invalidated before the first request; their initial versions are ignored. */
  readonly #forgotten = new Set<string>();

  /** True while a response is unacknowledged. */
  get isBusy(): boolean {
    return this.#unacked !== undefined;
  }

  /** Explicitly subscribed names. */
  get names(): ReadonlySet<string> {
    return this.#names;
  }

  /** Names of all resources that the proxy has. */
  get sentNames(): Iterable<string> {
    return this.#sentVersions.keys();
  }

  has(name: string): boolean {
    return this.#sentVersions.has(name);
  }

  /** Handles a request. Returns `true` for a NACK. */
  receive({ nonce, refusal, subscribe, unsubscribe, versions }: Request): boolean {
    const isRefused = this.#settle(nonce, refusal !== undefined);

    const isFirst = !this.#isOpen;
    this.#isOpen = true;
    if (isFirst) {
      this.#isWildcard = subscribe.length === 0;
      for (const [name, version] of Object.entries(versions)) {
        if (!this.#forgotten.has(name)) this.#sentVersions.set(name, version);
      }
    }

    for (const name of subscribe) {
      if (name === wildcard) this.#isWildcard = true;
      else {
        this.#names.add(name);
        // Resend on resubscription: the proxy may have dropped the resource. The first request reports versions
        // instead.
        if (!isFirst) this.#sentVersions.delete(name);
      }
    }

    for (const name of unsubscribe) {
      if (name === wildcard) this.#isWildcard = false;
      this.#names.delete(name);
      if (!this.#isWildcard) this.#sentVersions.delete(name);
    }

    return isRefused;
  }

  #settle(nonce: string, isRefused: boolean): boolean {
    const { put } = this.#unacked ?? {};
    if (put === undefined || this.#unacked?.nonce !== nonce) return false;
    this.#unacked = undefined;
    if (!isRefused) return false;
    for (const name of put.length > 1 ? put : []) {
      this.#sentVersions.delete(name);
      this.#sendIndividually.add(name);
    }
    return true;
  }

  /** Marks resources for resending. The proxy drops them with their parent and does not request them again. */
  forget(names: readonly string[]): void {
    for (const name of names) {
      this.#sentVersions.delete(name);
      if (!this.#isOpen) this.#forgotten.add(name);
    }
  }

  /**
   * Returns the changes to send now, if any. The first wildcard response is sent even if empty, since the proxy waits
   * for it. A resource that the proxy `keeps` is sent only if it has none.
   */
  changes(
    resources: ReadonlyMap<string, Resource>,
    part: keyof Changes | "both",
    keeps?: (name: string) => boolean,
  ): Changes | undefined {
    if (!this.#isOpen || this.isBusy) return undefined;
    const put = part === "removed" ? [] : this.#due(resources, keeps);
    const removed =
      part === "put" || !this.#isWildcard
        ? []
        : [...this.#sentVersions.keys()].filter((name) => !resources.has(name) && keeps?.(name) !== true);
    const isAwaited = this.#isWildcard && !this.#hasResponded && part !== "removed";
    return put.length + removed.length > 0 || isAwaited ? { put, removed } : undefined;
  }

  #due(resources: ReadonlyMap<string, Resource>, keeps?: (name: string) => boolean): readonly string[] {
    const due = [...(this.#isWildcard ? resources.keys() : this.#names)].filter((name) => {
      if (keeps?.(name) === true && this.has(name)) return false;
      const resource = resources.get(name);
      return resource !== undefined && resource.version !== this.#sentVersions.get(name);
    });
    const together = due.filter((name) => !this.#sendIndividually.has(name));
    return together.length > 0 ? together : due.slice(0, 1);
  }

  /** Records changes as sent, also if none of them can be encoded. */
  markSent({ put, removed }: Changes, resources: ReadonlyMap<string, Resource>): void {
    for (const name of put) {
      this.#sentVersions.set(name, resources.get(name)?.version ?? "");
      this.#sendIndividually.delete(name);
    }
    for (const name of removed) this.#sentVersions.delete(name);
  }

  /** Records that a response has gone out. */
  awaitAck(nonce: string, put: readonly string[]): void {
    this.#hasResponded = true;
    this.#unacked = { nonce, put };
  }
}
