/** Selects the requests that an audit log sink records. */
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import type { AuditedCall, AuditedObject, KeyRange } from "../../ports/audit.ts";

const kvPrefix = "/v1/kv/";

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

/** Endpoints are decoded, but a rule may be written either way. */
function spellingsOf(prefix: string): readonly string[] {
  try {
    return [...new Set([prefix, decodeURIComponent(prefix)])];
  } catch {
    // A malformed escape is part of the name.
    return [prefix];
  }
}

const concernsKeys = ({ prefix }: Rule): boolean =>
  prefix.startsWith(kvPrefix) || kvPrefix.startsWith(prefix);

export class AuditFilter {
  /** Longest first. */
  readonly #rules: readonly Rule[];
  /** The rules that apply to keys, by key prefix and longest first. Empty if none of them keeps a key. */
  readonly #keyRules: readonly Rule[];
  readonly #keepsOthers: boolean;
  readonly #methods: ReadonlySet<string>;
  readonly #statuses: readonly string[];
  /** By status, of which HTTP and gRPC have a few dozen. */
  readonly #verdicts = new Map<string, boolean>();
  /** A request asks several times in a row. */
  #lastEndpoint: string | undefined;
  #lastRule: Rule | undefined;

  constructor({ endpoints, methods, statuses }: AuditFilterOptions) {
    this.#rules = endpoints
      .flatMap((text) =>
        spellingsOf(text.replace(/^[-+]/u, "")).map((prefix) => ({ prefix, keeps: !text.startsWith("-") })),
      )
      .toSorted((a, b) => b.prefix.length - a.prefix.length);
    const keyRules = this.#rules
      .filter(concernsKeys)
      .map(({ prefix, keeps }) => ({ prefix: prefix.slice(kvPrefix.length), keeps }));
    this.#keyRules = keyRules.some(({ keeps }) => keeps) ? keyRules : [];
    this.#keepsOthers = this.#rules.every(({ keeps }) => !keeps);
    this.#methods = new Set(methods.map((method) => method.toLowerCase()));
    this.#statuses = statuses.map((status) => status.toLowerCase());
  }

  /** True if the filter depends on the response status, so nothing can be logged before the response. */
  get needsStatus(): boolean {
    return this.#statuses.length > 0;
  }

  /** Returns `maybe` if the keys in the body decide; see `wantsObjects`. */
  verdictOn(call: AuditedCall): "yes" | "no" | "maybe" {
    const { operation, endpoint } = call;
    if (this.#methods.size > 0 && !this.#methods.has(operation.toLowerCase())) return "no";
    if (endpoint !== this.#lastEndpoint) {
      this.#lastRule = this.#rules.find(({ prefix }) => endpoint.startsWith(prefix));
    }
    this.#lastEndpoint = endpoint;
    const rule = this.#lastRule;
    if (rule?.keeps ?? this.#keepsOthers) return "yes";

    // An exclusion of the route itself, such as `-/v1/txn`, holds for all keys.
    if (this.#keyRules.length === 0 || (rule !== undefined && !concernsKeys(rule))) return "no";
    const { keys = [] } = call;
    if (keys === "in body") return "maybe";
    return keys.some((range) => this.#wantsKeys(range)) ? "yes" : "no";
  }

  wantsObjects(objects: Iterable<AuditedObject>): boolean {
    for (const { kind, name: key = "" } of objects) {
      const isPrefix = kind === "key-prefix";
      if ((isPrefix || kind === "key") && this.#wantsKeys({ key, isPrefix })) return true;
    }
    return false;
  }

  #wantsKeys({ key, isPrefix }: KeyRange): boolean {
    if (this.#keyRules.find(({ prefix }) => key.startsWith(prefix))?.keeps === true) return true;
    if (!isPrefix) return false;
    // A prefix is bytes, and may end within a character, which is then decoded as U+FFFD.
    const whole = key.endsWith("\ufffd") ? key.slice(0, -1) : key;
    return this.#keyRules.some(({ prefix, keeps }) => keeps && prefix.startsWith(whole));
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
