/** Retains the answers to recurring questions, for as long as the servers confirm their dependencies. */
import { Recurrence } from "../../lib/retention/recurrence.ts";
import type { RetainedMap } from "../../lib/retention/retention.ts";
import type { DnsMessage } from "../../wire/dns/message.ts";
import { DnsEncodeError } from "../../wire/dns/name.ts";
import type { Confirmation } from "../../wire/rpc/dependency.ts";
import type { DnsNetwork } from "../answers/trim.ts";
import type { ResolverDeps } from "../resolver-deps.ts";
import { countStale, isTooStale, type DnsSettings } from "../settings.ts";
import { parseSimpleQuery, type SimpleQuery } from "../simple-query.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { AnswerDependencies } from "./answer-dependencies.ts";
import { AnswerPlan } from "./answer-plan.ts";
import { AnswerWriter } from "./answer-writer.ts";
import { afterWork } from "../../lib/async/sliced-work.ts";

interface Entry {
  readonly hash: number;
  readonly question: Uint8Array;
  readonly plan: AnswerPlan;
  readonly sources: AnswerDependencies;
  readonly settings: DnsSettings;
  readonly token: string;
}

/** An encoded response, or `undefined` if the resolver must look the name up. */
export type Shortcut = Uint8Array | undefined;

const questionStart = 12;
/** A decoded instance and its prepared records. */
const instanceBytes = 1_536;

export class AnswerPlans {
  readonly #deps: ResolverDeps;
  readonly #writer = new AnswerWriter();
  /** By the hash of the question; only one of two colliding questions is retained. */
  readonly #entries: RetainedMap<number, Entry> | undefined;
  readonly #recurrence = new Recurrence();

  constructor(deps: ResolverDeps) {
    this.#deps = deps;
    this.#entries = deps.retention?.map(({ sources }) => sources[Symbol.dispose]());
  }

  /** Returns a promise, which never rejects, if another server must confirm the answer or its drawing pauses. */
  answer(bytes: Uint8Array, query: SimpleQuery): Shortcut | Promise<Shortcut> {
    const entry = this.#entries?.get(hashOf(bytes, query));
    if (entry === undefined || !isQuestion(entry.question, bytes, query)) return undefined;
    const { clock, settings, token } = this.#deps;
    const startMs = clock.monotonicMs();
    const isSameSetup = entry.settings === settings() && entry.token === token();
    const confirmation = isSameSetup ? entry.sources.confirm() : undefined;
    if (!(confirmation instanceof Promise)) return this.#write(entry, confirmation, { query, startMs });
    return confirmation.then((lastContactMs) => this.#write(entry, lastContactMs, { query, startMs }));
  }

  #write(
    entry: Entry,
    lastContactMs: Confirmation,
    { query, startMs }: { readonly query: SimpleQuery; readonly startMs: number },
  ): Shortcut | Promise<Shortcut> {
    const { clock } = this.#deps;
    if (lastContactMs === undefined || isTooStale(entry.settings, lastContactMs * millisecondNs)) {
      return this.#drop(entry);
    }
    const use = { lastContactMs, startMs };
    try {
      const answer = entry.plan.encodeResponse(this.#writer, query, Math.floor(clock.wallMs() / 1_000));
      if (answer === undefined || answer instanceof Uint8Array) return this.#record(entry, answer, use);
      const recorded = clock.slicer.run(
        afterWork(answer, (bytes: Shortcut) => this.#record(entry, bytes, use)),
      );
      return recorded instanceof Promise
        ? recorded.catch((error: unknown) => this.#fail(entry, error))
        : recorded;
    } catch (error) {
      return this.#fail(entry, error);
    }
  }

  #record(
    { hash, settings }: Entry,
    answer: Shortcut,
    { lastContactMs, startMs }: { readonly lastContactMs: number; readonly startMs: number },
  ): Shortcut {
    if (answer === undefined) return undefined;
    const { clock, metrics, timerLabels } = this.#deps;
    this.#recurrence.used(hash);
    countStale(metrics, settings, lastContactMs * millisecondNs);
    metrics.timer("dns.domain_query", clock.monotonicMs() - startMs, timerLabels);
    return answer;
  }

  #fail(entry: Entry, error: unknown): undefined {
    if (!(error instanceof DnsEncodeError)) throw error;
    // The resolver will hit the same name and log it.
    return this.#drop(entry);
  }

  #drop(entry: Entry): undefined {
    this.#entries?.delete(entry.hash, entry);
  }

  hasSeen(bytes: Uint8Array, query: SimpleQuery): boolean {
    return this.#recurrence.hasSeen(hashOf(bytes, query));
  }

  /** Records a question that had no plan. Returns true if its answer should be retained. */
  admits(bytes: Uint8Array, query: SimpleQuery): boolean {
    return this.#entries !== undefined && this.#recurrence.admits(hashOf(bytes, query));
  }

  /** Returns a recorder for the reads of an answer that should be retained. */
  sourcesFor(bytes: Uint8Array, network: DnsNetwork): AnswerDependencies | undefined {
    const query = parseSimpleQuery(bytes, network);
    return query && this.admits(bytes, query) ? new AnswerDependencies(this.#deps.rpc) : undefined;
  }

  /** Takes ownership of `sources`. `message` is the response before trimming. */
  retain(bytes: Uint8Array, { message, settings, token }: Resolved, sources: AnswerDependencies): void {
    const query = parseSimpleQuery(bytes, "udp");
    if (query === undefined || !sources.isComplete) return sources.invalidate();
    const question = bytes.slice(questionStart, query.questionEnd);
    const { choice } = sources;
    try {
      const plan = new AnswerPlan({ message, choice, settings, question }, (max) => this.#deps.random(max));
      const entry = { hash: hashOf(bytes, query), question, plan, sources, settings, token };
      this.#entries?.set(entry.hash, entry, (1 + (choice?.nodes.length ?? 0)) * instanceBytes);
    } catch (error) {
      sources.invalidate();
      if (!(error instanceof DnsEncodeError)) throw error;
    }
  }
}

/** A response, with the settings and the token that its lookup began with. */
interface Resolved {
  readonly message: DnsMessage;
  readonly settings: DnsSettings;
  readonly token: string;
}

function isQuestion(question: Uint8Array, bytes: Uint8Array, { questionEnd }: SimpleQuery): boolean {
  if (question.length !== questionEnd - questionStart) return false;
  for (let index = 0; index < question.length; index += 1) {
    if (question[index] !== bytes[questionStart + index]) return false;
  }
  return true;
}

/** FNV-1a of the question. */
function hashOf(bytes: Uint8Array, { questionEnd }: SimpleQuery): number {
  let hash = 0x811c9dc5 | 0;
  for (let at = questionStart; at < questionEnd; at += 1) {
    hash = Math.imul(hash ^ (bytes[at] ?? 0), 0x01000193);
  }
  return hash;
}
