/**
 * The receiving side of queries: deduplicates them, evaluates their filters, and sends acks and responses.
 *
 * Source: Serf 0.10.1, for the meaning of the flags and filters, and for the error messages.
 */
import type { MonotonicMs } from "../../../lib/clock.ts";
import { DecodeError } from "../../../lib/errors.ts";
import { unpackIp } from "../../../lib/ip.ts";
import type { SerfMessage, SerfQuery } from "../../../wire/gossip/serf-messages.ts";
import type { BroadcastQueues } from "./broadcast-queues.ts";
import { Channel } from "./channel.ts";
import { copyBytes, type SerfContext } from "./context.ts";
import { DedupWindow } from "./dedup-window.ts";
import { relay, sendDirect } from "./direct.ts";
import type { ReceivedQuery } from "./effects.ts";
import type { LamportTime } from "./lamport-time.ts";
import type { MemberList } from "./member-list.ts";

export type Query = Extract<SerfMessage, { kind: "query" }>;

/** Bits of `Flags`. `ack` requests an ack in a query, and marks one in a reply. */
export const queryFlags = { ack: 1, noBroadcast: 2 } as const;

interface QueryDeps {
  readonly queues: BroadcastQueues;
  readonly members: MemberList;
  /** Matches one of this node's tags. Returns `undefined` for an invalid expression. */
  readonly tagMatches: (tag: string, expression: string) => boolean | undefined;
  /** Receives each new query that selects this node. */
  readonly handle: (query: ReceivedQuery) => void;
}

export class QueryChannel {
  readonly channel: Channel<Query>;
  readonly window: DedupWindow<SerfQuery, number>;
  readonly #context: SerfContext;
  readonly #deps: QueryDeps;
  readonly #answered = new WeakSet<ReceivedQuery>();

  constructor(context: SerfContext, deps: QueryDeps) {
    this.#context = context;
    this.#deps = deps;
    this.window = new DedupWindow(context, {
      noun: "query",
      counter: "queries",
      identify: ({ ID }) => ID,
      isSame: (seen, { ID }) => seen === ID,
    });
    this.channel = new Channel<Query>(deps.queues, {
      queue: "query",
      admit: ({ body }, clock) => this.window.admit(body, clock),
      deliver: ({ body }) => {
        this.#deliver(body);
        return (body.Flags & queryFlags.noBroadcast) === 0;
      },
    });
  }

  /** Reports whether a response with this payload is within the size limit. */
  fits(query: ReceivedQuery, payload: Uint8Array): boolean {
    return this.#encodeReply(query, payload).length <= this.#context.options.queryResponseBytesMax;
  }

  /** Sends the one response to a query, or returns an error message. */
  respond(query: ReceivedQuery, payload: Uint8Array): string | undefined {
    const { nowMs, options } = this.#context;
    if (!this.fits(query, payload)) return `response exceeds limit of ${options.queryResponseBytesMax} bytes`;
    if (this.#answered.has(query)) return "response already sent";
    if (nowMs > query.deadlineMs) return "response is past the deadline";

    this.#answered.add(query);
    return this.#reply(query, payload);
  }

  #deliver(body: SerfQuery): void {
    const host = unpackIp(copyBytes(body.Addr));
    if (host === undefined || !(body.Filters ?? []).every((filter) => this.#passes(filter))) return;

    const query: ReceivedQuery = {
      lamportTime: body.LTime as LamportTime,
      id: body.ID,
      name: body.Name,
      payload: copyBytes(body.Payload),
      source: { host, port: body.Port },
      sourceNode: body.SourceNode,
      relayFactor: body.RelayFactor,
      deadlineMs: (this.#context.nowMs + body.Timeout / 1e6) as MonotonicMs,
    };
    if ((body.Flags & queryFlags.ack) !== 0) {
      const problem = this.#reply(query, "ack");
      if (problem !== undefined) this.#context.log("error", `failed to relay ack: ${problem}`);
    }
    this.#deps.handle(query);
  }

  /** Evaluates a filter for this node. An invalid filter selects nobody. */
  #passes(encoded: Uint8Array | null): boolean {
    try {
      const filter = this.#context.codec.decodeFilter(copyBytes(encoded));
      if (filter.kind === "nodes") return filter.nodes.includes(this.#context.nodeName);

      const matches = this.#deps.tagMatches(filter.tag, filter.expression);
      if (matches !== undefined) return matches;
      this.#context.log("warn", `failed to compile filter regex (${filter.expression})`);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#context.log("warn", error.message);
    }
    return false;
  }

  /** Sends a reply to the query's source, directly and through relays. Returns the error of relaying, if any. */
  #reply(query: ReceivedQuery, content: Uint8Array | "ack"): string | undefined {
    const inner = this.#encodeReply(query, content);
    const source = { to: query.source, node: query.sourceNode };
    sendDirect(this.#context, source, inner);
    const members = this.#deps.members.all();
    return relay(this.#context, source, { relayFactor: query.relayFactor, inner, members });
  }

  #encodeReply({ lamportTime, id }: ReceivedQuery, content: Uint8Array | "ack"): Uint8Array {
    const fields =
      content === "ack" ? { Flags: queryFlags.ack, Payload: null } : { Flags: 0, Payload: content };
    const body = { LTime: lamportTime, ID: id, From: this.#context.nodeName, ...fields };
    return this.#context.encode({ kind: "queryResponse", body });
  }
}
