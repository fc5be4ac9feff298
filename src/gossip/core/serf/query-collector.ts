/**
 * The asking side of queries. Collects one ack and one response from each node until a deadline.
 *
 * Application queries, key operations and the name vote differ only in their listener.
 *
 * Source: Serf 0.10.1, for the default timeout, the log lines and the counters.
 */
import { packIp } from "../../../lib/ip.ts";
import type { QueryFilter, SerfQueryResponse } from "../../../wire/gossip/serf-messages.ts";
import type { Channel } from "./channel.ts";
import { copyBytes, type SerfContext } from "./context.ts";
import type { QueryRequest } from "./effects.ts";
import type { MemberList } from "./member-list.ts";
import { queryFlags, type Query } from "./query-channel.ts";

/** Payloads by sender, in order of arrival. */
export type Responses = ReadonlyMap<string, Uint8Array>;

interface QueryListener {
  /** Number of responses that ends the query before its deadline. */
  readonly expected?: number;
  readonly onAck?: (from: string) => void;
  readonly onResponse?: (from: string, payload: Uint8Array) => void;
  readonly onEnd: (responses: Responses) => void;
}

interface OpenQuery {
  readonly time: number;
  readonly id: number;
  readonly deadlineMs: number;
  /** Bounds the memory that replies under made-up names can take. */
  readonly sendersMax: number;
  readonly replies: Readonly<Record<"acks" | "responses", Map<string, Uint8Array>>>;
  readonly listener: QueryListener;
}

type OutgoingQuery = Omit<QueryRequest, "queryId">;

export class QueryCollector {
  readonly #context: SerfContext;
  readonly #members: MemberList;
  readonly #channel: Channel<Query>;
  /** Oldest first. Replaced on each change, so a listener may run while it is iterated. */
  #open: readonly OpenQuery[] = [];

  constructor(context: SerfContext, members: MemberList, channel: Channel<Query>) {
    this.#context = context;
    this.#members = members;
    this.#channel = channel;
  }

  /** Broadcasts a query. If that fails, it returns an error message and never calls the listener. */
  start(request: OutgoingQuery, listener: QueryListener): string | undefined {
    const { nodeName, nowMs, options, rng } = this.#context;
    const self = this.#members.get(nodeName);
    if (self === undefined) return "this node is not in the pool yet";
    if (this.#open.length >= options.queriesMax) return `more than ${options.queriesMax} concurrent queries`;

    const timeoutMs = request.timeoutMs ?? this.#defaultTimeoutMs();
    const filters = filtersOf(request).map((filter) => this.#context.codec.encodeFilter(filter));
    const body = {
      LTime: this.#channel.time,
      ID: rng.below(0x7fff_ffff),
      Addr: packIp(self.address) ?? null,
      Port: self.port,
      SourceNode: nodeName,
      Filters: filters.length > 0 ? filters : null,
      Flags: request.ack === true ? queryFlags.ack : 0,
      RelayFactor: request.relayFactor ?? 0,
      Timeout: timeoutMs * 1e6,
      Name: request.name,
      Payload: request.payload,
    };
    const bytes = this.#context.encode({ kind: "query", body });
    if (bytes.length > options.queryBytesMax) return `query exceeds limit of ${options.queryBytesMax} bytes`;

    this.#open = this.#open.concat({
      time: body.LTime,
      id: body.ID,
      deadlineMs: nowMs + timeoutMs,
      sendersMax: Math.max(64, 2 * this.#members.size),
      replies: { acks: new Map(), responses: new Map() },
      listener,
    });
    this.#channel.publish({ kind: "query", body }, bytes);
    return undefined;
  }

  receive(reply: SerfQueryResponse): void {
    const query = this.#open.find(({ time, id }) => time === reply.LTime && id === reply.ID);
    if (query === undefined) return this.#context.log("warn", this.#describeStray(reply));

    const kind = (reply.Flags & queryFlags.ack) === 0 ? "responses" : "acks";
    const received = query.replies[kind];
    if (received.has(reply.From)) return this.#context.count(`query_duplicate_${kind}`);
    if (received.size >= query.sendersMax) {
      return this.#context.log("warn", "Failed to deliver query response, dropping");
    }

    const payload = copyBytes(reply.Payload);
    received.set(reply.From, payload);
    this.#context.count(`query_${kind}`);
    if (kind === "acks") return query.listener.onAck?.(reply.From);
    query.listener.onResponse?.(reply.From, payload);
    if (received.size === query.listener.expected) this.#end(query);
  }

  /** Ends the queries that are due. Returns the next deadline, or `Infinity`. */
  fire(): number {
    let nextMs = Infinity;
    for (const query of this.#open) {
      if (query.deadlineMs <= this.#context.nowMs) this.#end(query);
      else nextMs = Math.min(nextMs, query.deadlineMs);
    }
    return nextMs;
  }

  #end(query: OpenQuery): void {
    this.#open = this.#open.filter((other) => other !== query);
    query.listener.onEnd(query.replies.responses);
  }

  /** Grows with log n, as does the number of gossip rounds that reach all nodes. */
  #defaultTimeoutMs(): number {
    const { gossipIntervalMs, queryTimeoutMult } = this.#context.options;
    return gossipIntervalMs * queryTimeoutMult * Math.ceil(Math.log10(this.#members.presentCount + 1));
  }

  #describeStray({ LTime, ID, From }: SerfQueryResponse): string {
    const sameTime = this.#open.find(({ time }) => time === LTime);
    if (sameTime !== undefined) return `query reply ID mismatch (Local: ${sameTime.id}, Response: ${ID})`;
    return `reply for non-running query (LTime: ${LTime}, ID: ${ID}) From: ${From}`;
  }
}

function filtersOf({ nodes = [], tags = {} }: OutgoingQuery): readonly QueryFilter[] {
  const byTag = Object.entries(tags).map(([tag, expression]): QueryFilter => ({
    kind: "tag",
    tag,
    expression,
  }));
  return nodes.length > 0 ? [{ kind: "nodes", nodes }, ...byTag] : byTag;
}

/** Formats a payload for an error message, as Go does: `[8 193]`. */
export function formatPayload(payload: Uint8Array): string {
  return `[${payload.join(" ")}]`;
}
