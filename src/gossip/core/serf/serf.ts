/**
 * The layer above SWIM: member statuses, user events, queries and keyring operations.
 *
 *     gossip, push/pull ──▶ IntentChannel ──▶ MemberList ◀── SWIM's reports
 *                       ──▶ EventChannel
 *                       ──▶ QueryChannel ──▶ application, KeyQueries, NameVote ──▶ QueryCollector ◀── replies
 *
 * This class connects the parts, and routes each input to one of them. It is pure; `effects.ts` has its contract.
 *
 * Source: the wire protocol of Serf 0.10.1, its log lines and its error messages.
 */
import { assert, unreachable } from "../../../lib/assert.ts";
import type { MonotonicMs } from "../../../lib/clock.ts";
import { hostPort } from "../../../lib/net.ts";
import { ownValue } from "../../../lib/own-value.ts";
import type { KeyOperationKind } from "../../../ports/keyring-pool.ts";
import type { Member, MemberStatus } from "../../../ports/members.ts";
import type { AliveMessage, NodeState } from "../../../wire/gossip/messages.ts";
import { CoordinateCache } from "../coordinates/cache.ts";
import type { Coordinate } from "../coordinates/coordinate.ts";
import type { SwimDelegate, SwimNode } from "../swim/delegate.ts";
import { BroadcastQueues } from "./broadcast-queues.ts";
import { SerfContext, type SerfContextStart } from "./context.ts";
import { Departure, type SerfState } from "./departure.ts";
import { forwardRelayed } from "./direct.ts";
import type {
  KeyOperationResult,
  KeyringRequest,
  QueryRequest,
  ReceivedQuery,
  SerfEffects,
  SerfStats,
} from "./effects.ts";
import { EventChannel } from "./event-channel.ts";
import { IntentChannel } from "./intent-channel.ts";
import { KeyQueries, keyQueryNames } from "./key-queries.ts";
import type { MemberCheck } from "./member-checks.ts";
import { MemberList } from "./member-list.ts";
import { claimedMember, readTags, toMember } from "./member.ts";
import { NameVote, type NameClaim } from "./name-vote.ts";
import { QueryChannel } from "./query-channel.ts";
import { QueryCollector } from "./query-collector.ts";
import type { SerfSnapshot } from "./snapshot.ts";
import { SerfTimers } from "./timers.ts";

type Tags = Readonly<Record<string, string>>;

export interface SerfStart extends SerfContextStart {
  /** At most 512 bytes when encoded. */
  readonly tags: Tags;
  /** Evaluates the regular expression of a query's filter. Returns `undefined` if it is invalid. */
  readonly matches: (expression: string, text: string) => boolean | undefined;
  readonly check?: MemberCheck;
  readonly isEncrypted: boolean;
  readonly resolveNameConflicts: boolean;
  readonly coordinates: boolean;
  readonly snapshot?: SerfSnapshot;
}

const tagsBytesMax = 512;
const tagsTooLong = `Encoded length of tags exceeds limit of ${tagsBytesMax} bytes`;
const internalPrefix = "_serf_";

/** The statuses under which an admission check sees the nodes of a joining peer. */
const claimedStatuses: Readonly<Record<NodeState, MemberStatus>> = {
  alive: "none",
  suspect: "none",
  dead: "failed",
  left: "left",
};

export class Serf implements SwimDelegate {
  readonly #context: SerfContext;
  readonly #check: MemberCheck | undefined;
  readonly #snapshot: SerfSnapshot | undefined;
  readonly #coordinates: CoordinateCache | undefined;
  readonly #queues: BroadcastQueues;
  readonly #departure: Departure;
  readonly #members: MemberList;
  readonly #intents: IntentChannel;
  readonly #events: EventChannel;
  readonly #queries: QueryChannel;
  readonly #collector: QueryCollector;
  readonly #keys: KeyQueries;
  readonly #nameVote: NameVote;
  readonly #timers: SerfTimers;
  #tags: Tags;
  #meta: Uint8Array;
  /** Number of running joins that skip the pool's earlier events. */
  #joinsIgnoringOld = 0;

  constructor(start: SerfStart) {
    this.#tags = start.tags;
    this.#meta = start.codec.encodeTags(start.tags);
    assert(this.#meta.length <= tagsBytesMax, "the tags fit into SWIM's metadata");

    const context = new SerfContext(start);
    const queues = new BroadcastQueues(context);
    const departure = new Departure(context);
    const members = new MemberList(context, (name) => this.#coordinates?.forget(name));
    const queries = new QueryChannel(context, {
      queues,
      members,
      tagMatches: (tag, expression) => start.matches(expression, ownValue(this.#tags, tag) ?? ""),
      handle: (query) => this.#routeQuery(query),
    });
    const collector = new QueryCollector(context, members, queries.channel);

    this.#context = context;
    this.#check = start.check;
    this.#snapshot = start.snapshot;
    this.#coordinates = start.coordinates ? new CoordinateCache(context) : undefined;
    this.#queues = queues;
    this.#departure = departure;
    this.#members = members;
    this.#intents = new IntentChannel(context, { queues, members, departure });
    this.#events = new EventChannel(context, queues);
    this.#queries = queries;
    this.#collector = collector;
    this.#keys = new KeyQueries(context, { queries, collector, isEncrypted: start.isEncrypted });
    this.#nameVote = new NameVote(context, {
      members,
      queries,
      collector,
      departure,
      nodeId: start.tags["id"],
      isEnabled: start.resolveNameConflicts,
    });
    this.#timers = new SerfTimers(context, {
      reap: () => members.expire(),
      reconnect: () => this.#reconnect(),
      queueCheck: () => queues.check(members.size),
    });

    if (start.snapshot !== undefined) this.#restore(start.snapshot);
  }

  // Time and effects

  clock(nowMs: MonotonicMs): void {
    assert(nowMs >= this.#context.nowMs, "time does not decrease");
    this.#context.nowMs = nowMs;
    if (this.state !== "shutdown") this.#timers.fire();
  }

  takeEffects(): SerfEffects {
    for (const token of this.#queues.takeFinished()) this.#departure.broadcastFinished(token);
    // The snapshot comes last, because it records the effects of the others.
    const wakeAtMs = Math.min(
      this.#timers.nextMs,
      this.#departure.fire() ?? Infinity,
      this.#collector.fire(),
      this.#members.fire(),
      this.#snapshot?.flush(this.#context, this.#intents.channel.time - 1) ?? Infinity,
    );
    return { list: this.#context.drain(), wakeAtMs: wakeAtMs as MonotonicMs };
  }

  // Views

  get state(): SerfState {
    return this.#departure.state;
  }

  get nameConflict(): NameClaim | undefined {
    return this.#nameVote.lastClaim;
  }

  get measurements(): Pick<CoordinateCache, "of" | "roundTripMs"> | undefined {
    return this.#coordinates;
  }

  coordinate(): Coordinate | undefined {
    return this.#coordinates?.local;
  }

  members(): readonly Member[] {
    return this.#members.all();
  }

  member(name: string): Member | undefined {
    return this.#members.get(name);
  }

  localMember(): Member | undefined {
    return this.member(this.#context.nodeName);
  }

  /** Returns the Lamport time of each member's latest intent. */
  intentTimes(): Readonly<Record<string, number>> {
    return this.#members.intentTimes();
  }

  stats(): SerfStats {
    return {
      members: this.#members.size,
      failed: this.#members.count("failed"),
      left: this.#members.count("left"),
      memberTime: this.#intents.channel.time,
      eventTime: this.#events.channel.time,
      queryTime: this.#queries.channel.time,
      intentQueue: this.#queues.size("intent"),
      eventQueue: this.#queues.size("event"),
      queryQueue: this.#queues.size("query"),
      coordinateResets: this.#coordinates?.resets ?? 0,
    };
  }

  // Commands. A returned string is an error message.

  /** Precedes SWIM's join. With `ignoreOld`, the pool's earlier user events are skipped, except sticky ones. */
  beginJoin(ignoreOld: boolean): string | undefined {
    if (this.state !== "running") return "Serf can't Join after Leave or Shutdown";
    if (ignoreOld) this.#joinsIgnoringOld += 1;
    return undefined;
  }

  /** Follows SWIM's join, which reached `joined` peers. */
  endJoin(ignoreOld: boolean, joined: number): void {
    if (ignoreOld) this.#joinsIgnoringOld -= 1;
    assert(this.#joinsIgnoringOld >= 0, "a join ends once, after it has begun");
    if (joined > 0) this.#intents.announceJoin();
  }

  beginLeave(): string | undefined {
    const problem = this.#departure.begin();
    if (problem !== undefined) return problem;

    this.#snapshot?.recordLeave();
    this.#intents.announceLeave(this.#context.nodeName, false);
    return undefined;
  }

  swimHasLeft(): void {
    this.#departure.swimHasLeft();
  }

  shutdown(): void {
    this.#departure.shutdown();
  }

  forceLeave(request: { readonly requestId: number; readonly node: string; readonly prune: boolean }): void {
    this.#intents.announceLeave(request.node, request.prune, request.requestId);
  }

  /** Changes the tags. The local member shows them once SWIM reports the update. */
  setTags(tags: Tags): string | undefined {
    const meta = this.#context.codec.encodeTags(tags);
    if (meta.length > tagsBytesMax) return tagsTooLong;

    this.#tags = tags;
    this.#meta = meta;
    this.#context.push({ kind: "announceMeta" });
    return undefined;
  }

  userEvent(name: string, payload: Uint8Array): string | undefined {
    return this.#events.send(name, payload);
  }

  query(request: QueryRequest): string | undefined {
    const { queryId } = request;
    return this.#collector.start(request, {
      onAck: (from) => this.#context.push({ kind: "queryAck", queryId, from }),
      onResponse: (from, payload) => this.#context.push({ kind: "queryResponse", queryId, from, payload }),
      onEnd: () => this.#context.push({ kind: "queryDone", queryId }),
    });
  }

  respond(query: ReceivedQuery, payload: Uint8Array): string | undefined {
    return this.#queries.respond(query, payload);
  }

  keyring(request: KeyringRequest): string | undefined {
    return this.#keys.start(request, this.#members.presentCount);
  }

  keyOperationDone(operationId: number, result: KeyOperationResult): void {
    this.#keys.finish(operationId, result);
  }

  // SWIM's delegate: messages

  userMessage(bytes: Uint8Array, nowMs: MonotonicMs): void {
    const context = this.#context;
    context.nowMs = nowMs;
    if (bytes.length === 0) return;

    context.sample("msgs.received", bytes.length);
    const message = context.decode(bytes);
    switch (message.kind) {
      case "join":
      case "leave":
        return this.#intents.channel.receive(message, bytes);
      case "userEvent":
        return this.#events.channel.receive(message, bytes);
      case "query":
        return this.#queries.channel.receive(message, bytes);
      case "queryResponse":
        return this.#collector.receive(message.body);
      case "relay":
        return forwardRelayed(context, message.body, message.inner);
      case "malformed":
        return context.log("error", `Error decoding message of type ${String(bytes[0])}: ${message.problem}`);
      case "pushPull":
      case "conflictResponse":
      case "keyRequest":
      case "keyResponse":
      case "unknown":
        return context.log("warn", `Received message of unknown type: ${String(bytes[0])}`);
      default:
        return unreachable(message);
    }
  }

  get hasBroadcasts(): boolean {
    return !this.#queues.isEmpty;
  }

  broadcasts(limits: { readonly overheadBytes: number; readonly bytesMax: number }): readonly Uint8Array[] {
    return this.#queues.take(limits, this.#members.size);
  }

  localState(_join: boolean): Uint8Array {
    const body = {
      LTime: this.#intents.channel.time,
      StatusLTimes: this.intentTimes(),
      LeftMembers: this.#members.withStatus("left").map(({ name }) => name),
      EventLTime: this.#events.channel.time,
      Events: this.#events.recent(),
      QueryLTime: this.#queries.channel.time,
    };
    return this.#context.encode({ kind: "pushPull", body });
  }

  mergeState(bytes: Uint8Array, join: boolean, nowMs: MonotonicMs): void {
    this.#context.nowMs = nowMs;
    const message = this.#context.decode(bytes);
    if (message.kind === "malformed") {
      return this.#context.log("error", `Failed to decode remote state: ${message.problem}`);
    }
    if (message.kind !== "pushPull") {
      return this.#context.log("error", `Remote state has bad type prefix: ${String(bytes[0])}`);
    }

    // A clock holds the time of its next message, which nobody has seen yet.
    const state = message.body;
    this.#intents.channel.advancePast(state.LTime - 1);
    this.#events.channel.advancePast(state.EventLTime - 1);
    this.#queries.channel.advancePast(state.QueryLTime - 1);

    this.#intents.merge(state);
    if (join && this.#joinsIgnoringOld > 0) {
      this.#events.merge(state.Events ?? [], "beforeJoin");
      this.#events.window.ignoreBefore(state.EventLTime);
    }
    this.#events.merge(state.Events ?? [], "late");
  }

  // SWIM's delegate: nodes

  nodeJoined(node: SwimNode, nowMs: MonotonicMs): void {
    this.#context.nowMs = nowMs;
    this.#members.observe(node, "up");
  }

  nodeLeft(node: SwimNode, nowMs: MonotonicMs): void {
    this.#context.nowMs = nowMs;
    this.#members.observe(node, "down");
  }

  nodeUpdated(node: SwimNode, nowMs: MonotonicMs): void {
    this.#context.nowMs = nowMs;
    this.#members.observe(node, "updated");
  }

  conflict(known: SwimNode, claimed: SwimNode, nowMs: MonotonicMs): void {
    this.#context.nowMs = nowMs;
    this.#nameVote.reportConflict(known, claimed);
  }

  aliveProblem(message: AliveMessage): string | undefined {
    if (message.meta.length > tagsBytesMax) return tagsTooLong;
    return this.#check?.([claimedMember(this.#context.codec, message)], (name) => this.member(name));
  }

  mergeProblem(nodes: readonly SwimNode[]): string | undefined {
    if (nodes.some(({ meta }) => meta.length > tagsBytesMax)) return tagsTooLong;
    return this.#check?.(
      nodes.map((node) => toMember(this.#context.codec, node, claimedStatuses[node.state])),
      (name) => this.member(name),
    );
  }

  localMeta(): Uint8Array {
    return this.#meta;
  }

  nodeIdOf(meta: Uint8Array): string {
    return readTags(this.#context.codec, meta)["id"] ?? "";
  }

  ackPayload(): Uint8Array {
    return this.#coordinates?.payload() ?? new Uint8Array();
  }

  pingCompleted(node: SwimNode, rttMs: number, payload: Uint8Array): void {
    if (payload.length > 0) this.#coordinates?.measured(node.name, rttMs, payload);
  }

  /** Resumes the clocks of the last run, and skips the events and queries that it delivered. */
  #restore({ warnings, times }: SerfSnapshot): void {
    for (const warning of warnings) this.#context.log("warn", warning);

    this.#intents.channel.advancePast(times.clock);
    this.#events.channel.advancePast(times["event-clock"]);
    this.#events.window.ignoreBefore(times["event-clock"] + 1);
    this.#queries.channel.advancePast(times["query-clock"]);
    this.#queries.window.ignoreBefore(times["query-clock"] + 1);
  }

  #routeQuery(query: ReceivedQuery): void {
    this.#snapshot?.recordTime("query-clock", query.lamportTime);
    if (!query.name.startsWith(internalPrefix)) return this.#context.push({ kind: "query", query });

    const name = query.name.slice(internalPrefix.length);
    const operations = Object.keys(keyQueryNames) as KeyOperationKind[];
    const operation = operations.find((kind) => keyQueryNames[kind] === name);
    if (operation !== undefined) this.#keys.handle({ operation, query });
    else if (name === "conflict") this.#nameVote.handle(query);
    else if (name !== "ping") this.#context.log("warn", `Unhandled internal query '${name}'`);
  }

  /** Tries to reach a failed member. The odds are such that the whole pool tries each about once in an interval. */
  #reconnect(): void {
    const context = this.#context;
    const failed = this.#members.withStatus("failed");
    if (this.state !== "running" || failed.length === 0) return;
    if (!context.rng.chance(failed.length, this.#members.presentCount)) {
      return context.log("debug", "forgoing reconnect for random throttling");
    }

    const { name, address, port } = failed[context.rng.below(failed.length)] as Member;
    const target = hostPort({ host: address, port });
    context.log("info", `attempting reconnect to ${name} ${target}`);
    context.push({ kind: "reconnect", address: `${name}/${target}` });
  }
}
