/**
 * Cache of answer plans for frequent questions.
 *
 * A question is cached only after several queries, so one-off names and working sets larger than the cache cost
 * nothing. An entry is valid while its dependencies (`AnswerDependencies`) are, and for at most a second, which bounds
 * the effect of a missed dependency.
 */
import type { DnsMessage } from "../../wire/dns/message.ts";
import { DnsEncodeError } from "../../wire/dns/name.ts";
import { AnswerPlan } from "./answer-plan.ts";
import { AnswerWriter } from "./answer-writer.ts";
import { parseSimpleQuery, type SimpleQuery } from "../simple-query.ts";
import type { ResolverDeps } from "../resolver-deps.ts";
import type { DnsSettings } from "../settings.ts";
import { AnswerDependencies } from "./sources.ts";
import type { DnsNetwork } from "../answers/trim.ts";

export type PlansDeps = Pick<
  ResolverDeps,
  "settings" | "token" | "rpc" | "clock" | "metrics" | "timerLabels" | "planAfter" | "random"
>;

interface Entry {
  readonly question: Uint8Array;
  readonly plan: AnswerPlan;
  readonly sources: AnswerDependencies;
  readonly settings: DnsSettings;
  readonly token: string;
  readonly madeMs: number;
  /** Staleness of the sources at creation; `undefined` if they were current or are revalidated on each use. */
  readonly lastContactMs: number | undefined;
  useCount: number;
}

/** Maximum number of entries; the oldest is evicted first. */
const plansMax = 2_048;
const planAgeMsMax = 1_000;
const questionStart = 12;
/** Size of the frequency table; must be a power of two. */
const frequencySlots = 16_384;
/** Window in which a question must occur `planAfter` times to be cached. */
const frequencyWindowMs = 1_000;

export class AnswerPlans {
  readonly #deps: PlansDeps;
  readonly #writer = new AnswerWriter();
  /** Keyed by question hash; only one of two colliding questions is cached. */
  readonly #entries = new Map<number, Entry>();
  /** Frequency table: hashes of recent questions. */
  readonly #recentHashes = new Uint32Array(frequencySlots);
  /** Query count for each slot of the frequency table. */
  readonly #recentCounts = new Uint8Array(frequencySlots);
  #windowStartMs = 0;

  constructor(deps: PlansDeps) {
    this.#deps = deps;
  }

  get size(): number {
    return this.#entries.size;
  }

  /** Returns the cached response, or `undefined` if there is no valid entry. */
  answer(bytes: Uint8Array, query: SimpleQuery): Uint8Array | undefined {
    const hash = hashOf(bytes, query.questionEnd);
    const entry = this.#entries.get(hash);
    if (entry === undefined || !isQuestion(entry.question, bytes, query)) return undefined;
    const startMs = this.#deps.clock.monotonicMs();
    if (!this.#isFresh(entry, startMs) || !entry.sources.isCurrent()) {
      // Keep the entry, so that the question is cached again right away.
      if (!entry.sources.isRefreshable) entry.sources.invalidate();
      return undefined;
    }
    return this.#write({ hash, entry, startMs }, query);
  }

  /**
   * Revalidates an entry with the servers and returns its response. Returns `undefined` if there is no such entry or it
   * is outdated. Rejects with RPC errors.
   */
  async refreshed(bytes: Uint8Array, network: DnsNetwork): Promise<Uint8Array | undefined> {
    const query = parseSimpleQuery(bytes, network);
    if (query === undefined) return undefined;
    const hash = hashOf(bytes, query.questionEnd);
    const entry = this.#entries.get(hash);
    if (entry?.sources.isRefreshable !== true || !isQuestion(entry.question, bytes, query)) return undefined;
    const startMs = this.#deps.clock.monotonicMs();
    if (!this.#isFresh(entry, startMs)) return undefined;
    const { sources, settings } = entry;
    await sources.refresh();
    const isTooStale = settings.allowStale && (sources.lastContactMs ?? 0) > settings.maxStaleMs;
    return sources.isCurrent() && !isTooStale ? this.#write({ hash, entry, startMs }, query) : undefined;
  }

  #write(
    { hash, entry, startMs }: { readonly hash: number; readonly entry: Entry; readonly startMs: number },
    query: SimpleQuery,
  ): Uint8Array | undefined {
    const { clock, metrics, timerLabels } = this.#deps;
    try {
      const answer = entry.plan.write(this.#writer, query, Math.floor(clock.wallMs() / 1_000));
      if (answer === undefined) return undefined;
      entry.useCount += 1;
      metrics.timer("dns.domain_query", clock.monotonicMs() - startMs, timerLabels);
      return answer;
    } catch (error) {
      if (!(error instanceof DnsEncodeError)) throw error;
      // The resolver will hit the same name and log it.
      this.#forget(hash, entry);
      return undefined;
    }
  }

  /** Returns a dependency tracker if the question should be cached. */
  sourcesFor(bytes: Uint8Array, network: DnsNetwork): AnswerDependencies | undefined {
    const query = parseSimpleQuery(bytes, network);
    if (query === undefined || this.#deps.rpc.keep === undefined) return undefined;
    if (this.shouldCache(bytes, query)) return new AnswerDependencies(this.#deps.rpc);
    this.countQuery(bytes, query);
    const hash = hashOf(bytes, query.questionEnd);
    this.#forget(hash, this.#entries.get(hash));
    return undefined;
  }

  /** Reports whether a question is frequent enough and the cache has room. */
  shouldCache(
    bytes: Uint8Array,
    { questionEnd }: SimpleQuery,
    planAfter: number = this.#deps.planAfter,
  ): boolean {
    const hash = hashOf(bytes, questionEnd);
    const nowMs = this.#deps.clock.monotonicMs();
    const entry = this.#entries.get(hash);
    // An expired entry is recreated if it was used often enough.
    if (entry !== undefined && (this.#isFresh(entry, nowMs) || entry.useCount >= planAfter)) return true;
    if (nowMs - this.#windowStartMs >= frequencyWindowMs) {
      this.#recentHashes.fill(0);
      this.#windowStartMs = nowMs;
    }
    const slot = hash & (frequencySlots - 1);
    const isFrequent = this.#recentHashes[slot] === hash && (this.#recentCounts[slot] ?? 0) >= planAfter - 1;
    return isFrequent && this.#hasRoom(nowMs);
  }

  /** Counts a query in the frequency table. */
  countQuery(bytes: Uint8Array, { questionEnd }: SimpleQuery): void {
    const hash = hashOf(bytes, questionEnd);
    const slot = hash & (frequencySlots - 1);
    const isKnown = this.#recentHashes[slot] === hash;
    this.#recentHashes[slot] = hash;
    this.#recentCounts[slot] = isKnown ? Math.min(255, (this.#recentCounts[slot] ?? 0) + 1) : 1;
  }

  /** Caches an answer; `message` is the response before trimming. */
  remember(bytes: Uint8Array, message: DnsMessage, sources: AnswerDependencies): void {
    const query = parseSimpleQuery(bytes, "udp");
    if (query === undefined || !sources.isCurrent()) {
      sources[Symbol.dispose]();
      return;
    }
    const question = bytes.slice(questionStart, query.questionEnd);
    const { clock, random } = this.#deps;
    const settings = this.#deps.settings();
    try {
      const content = { message, choice: sources.choice, settings, question };
      const plan = new AnswerPlan(content, (limit) => random.call(this.#deps, limit));
      const hash = hashOf(bytes, query.questionEnd);
      this.#forget(hash, this.#entries.get(hash));
      const token = this.#deps.token();
      const lastContactMs = sources.isRefreshable ? undefined : sources.lastContactMs;
      const madeMs = clock.monotonicMs();
      this.#entries.set(hash, {
        question,
        plan,
        sources,
        settings,
        token,
        madeMs,
        lastContactMs,
        useCount: 0,
      });
      this.#evict();
    } catch (error) {
      sources[Symbol.dispose]();
      if (!(error instanceof DnsEncodeError)) throw error;
    }
  }

  /** Checks age, staleness, settings and token, but not the sources. */
  #isFresh({ settings, token, madeMs, lastContactMs }: Entry, nowMs: number): boolean {
    const ageMs = nowMs - madeMs;
    // Upper bound on staleness: the initial staleness plus the entry's age.
    const isTooStale =
      lastContactMs !== undefined && settings.allowStale && lastContactMs + ageMs > settings.maxStaleMs;
    return (
      ageMs < planAgeMsMax &&
      !isTooStale &&
      settings === this.#deps.settings() &&
      token === this.#deps.token()
    );
  }

  /** Admits into a full cache only if the oldest entry has expired. This prevents thrashing. */
  #hasRoom(nowMs: number): boolean {
    if (this.#entries.size < plansMax) return true;
    for (const { madeMs } of this.#entries.values()) return nowMs - madeMs >= planAgeMsMax;
    return true;
  }

  #forget(hash: number, entry: Entry | undefined): void {
    entry?.sources[Symbol.dispose]();
    this.#entries.delete(hash);
  }

  #evict(): void {
    // Avoid iterating: reaching a Map's first entry scans past all deleted ones.
    if (this.#entries.size <= plansMax) return;
    for (const [hash, entry] of this.#entries) {
      if (this.#entries.size <= plansMax) return;
      this.#forget(hash, entry);
    }
  }
}

function isQuestion(question: Uint8Array, bytes: Uint8Array, { questionEnd }: SimpleQuery): boolean {
  if (question.length !== questionEnd - questionStart) return false;
  for (let index = 0; index < question.length; index += 1)
    if (question[index] !== bytes[questionStart + index]) return false;
  return true;
}

/** FNV-1a of the question. */
function hashOf(bytes: Uint8Array, end: number): number {
  let hash = 0x811c9dc5;
  for (let at = questionStart; at < end; at += 1) hash = Math.imul(hash ^ (bytes[at] ?? 0), 0x01000193);
  return hash >>> 0;
}
