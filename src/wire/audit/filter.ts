/** Selects the requests that an audit log sink records. */
import { getOrCreate } from "../../lib/collections/get-or-create.ts";

export interface AuditFilterOptions {
  /** Path prefixes; a leading `-` excludes. */
  readonly endpoints: readonly string[];
  readonly methods: readonly string[];
  readonly statuses: readonly string[];
}

interface Rule {
  readonly prefix: string;
  readonly keeps: boolean;
}

export class AuditFilter {
  /** Longest first. */
  readonly #rules: readonly Rule[];
  readonly #keepsOthers: boolean;
  readonly #methods: ReadonlySet<string>;
  readonly #statuses: readonly string[];
  /** By status, of which HTTP and gRPC have a few dozen. */
  readonly #verdicts = new Map<string, boolean>();
  /** A request asks several times in a row. */
  #lastEndpoint: string | undefined;
  #keepsLast = false;

  constructor({ endpoints, methods, statuses }: AuditFilterOptions) {
    this.#rules = endpoints
      .map((text) => ({ prefix: text.replace(/^[-+]/u, ""), keeps: !text.startsWith("-") }))
      .toSorted((a, b) => b.prefix.length - a.prefix.length);
    this.#keepsOthers = this.#rules.every(({ keeps }) => !keeps);
    this.#methods = new Set(methods.map((method) => method.toLowerCase()));
    this.#statuses = statuses.map((status) => status.toLowerCase());
  }

  /** True if the filter depends on the response status, so nothing can be logged before the response. */
  get needsStatus(): boolean {
    return this.#statuses.length > 0;
  }

  wants(operation: string, endpoint: string): boolean {
    if (this.#methods.size > 0 && !this.#methods.has(operation.toLowerCase())) return false;
    if (endpoint !== this.#lastEndpoint) {
      this.#keepsLast =
        this.#rules.find(({ prefix }) => endpoint.startsWith(prefix))?.keeps ?? this.#keepsOthers;
    }
    this.#lastEndpoint = endpoint;
    return this.#keepsLast;
  }

  wantsStatus(status: string): boolean {
    return this.#statuses.length === 0 || getOrCreate(this.#verdicts, status, () => this.#matches(status));
  }

  #matches(status: string): boolean {
    const isFailure = status !== "OK" && !/^[123]/u.test(status);
    return this.#statuses.some(
      (one) =>
        one === status.toLowerCase() ||
        (one === "error" && isFailure) ||
        (/^\dxx$/u.test(one) && /^\d{3}$/u.test(status) && one[0] === status[0]),
    );
  }
}
