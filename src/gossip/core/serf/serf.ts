// SPDX-License-Identifier: MPL-2.0
// Derived from Serf, Copyright HashiCorp, Inc. See NOTICE and https://mozilla.org/MPL/2.0/.

/**
 * The serf core: member status, user events and queries on top of SWIM.
 *
 * `Serf` is SWIM's delegate. SWIM detects that a node is gone; serf tells a graceful leave from a failure. It
 * piggybacks intents, events and queries on SWIM's packets. The core is deterministic and does no I/O: see `effects.ts`
 * for the contract with its driver.
 *
 * This file wires the components together: `member-table.ts` (members), `intents.ts` and `departure.ts` (joins and
 * leaves), `event-buffer.ts` (user events), `query-tracker.ts` (queries) and `internal.ts` (internal queries). The
 * invariants are S1… in docs/internals/serf.md.
 *
 * Source: protocol reference, gossip-serf.
 */
import { assert, unreachable } from "../../../lib/assert.ts";
import type { MonotonicMs } from "../../../lib/clock.ts";
import { DecodeError } from "../../../lib/errors.ts";
import { unpackIp } from "../../../lib/ip.ts";
import type { Member } from "../../../ports/members.ts";
import type { AliveMessage } from "../../../wire/gossip/messages.ts";
import type {
  RelayHeader,
  SerfMessage,
  SerfPushPull,
  SerfQuery,
} from "../../../wire/gossip/serf-messages.ts";
import { CoordinateCache } from "../coordinates/cache.ts";
import type { Coordinate } from "../coordinates/coordinate.ts";
import type { SwimDelegate, SwimNode } from "../swim/delegate.ts";
import { lamportTime, lamportTimeMax } from "./lamport.ts";
import type { KnownMember, MemberCheck } from "./member-checks.ts";
import { MemberTable } from "./member-table.ts";
import { SerfContext, type SerfContextStart } from "./context.ts";
import { Departure, type SerfState } from "./departure.ts";
import { sendDirect } from "./direct.ts";
import type {
  ReceivedQuery,
  KeyOperationResult,
  KeyringRequest,
  QueryRequest,
  SerfEffects,
  SerfStats,
} from "./effects.ts";
import { EventBuffer } from "./event-buffer.ts";
import { Intents, type ForcedLeave } from "./intents.ts";
import { InternalQueries, internalPrefix } from "./internal.ts";
import { BroadcastQueues } from "./broadcast-queues.ts";
import { claimedMember, readTags, toMember } from "./member.ts";
import { QueryTracker, type QueryListener, type QuerySpec } from "./query-tracker.ts";
import type { SerfSnapshot } from "./snapshot.ts";
import { SerfTimers } from "./timers.ts";
import { logConflict, type NameClaim } from "./name-conflict.ts";

export interface SerfStart extends SerfContextStart {
  /** At most 512 bytes when encoded. */
  readonly tags: Readonly<Record<string, string>>;
  /** Matches an untrusted RE2 expression. Returns `undefined` if the expression is invalid. */
  readonly matches: (expression: string, text: string) => boolean | undefined;
  /** Admission check; absent admits every node. */
  readonly check?: MemberCheck;
  /** True if the pool has a keyring. */
  readonly isEncrypted: boolean;
  /** Starts a vote if another node claims this node's name. Enabled on Consul clients, disabled on servers. */
  readonly resolveNameConflicts: boolean;
  readonly coordinates: boolean;
  /** Replayed snapshot. If absent, nothing persists across restarts. */
  readonly snapshot?: SerfSnapshot;
}

const metaBytesMax = 512;
const tagsTooLong = `Encoded length of tags exceeds limit of ${metaBytesMax} bytes`;

/** Serf instance of one node. Not re-entrant; owned by one driver. */
export class Serf implements SwimDelegate {
  nameConflict: NameClaim | undefined;
  readonly #context: SerfContext;
  readonly #start: SerfStart;
  readonly #members: MemberTable;
  readonly #events: EventBuffer;
  readonly #queries: QueryTracker;
  readonly #intents: Intents;
  readonly #internal: InternalQueries;
  readonly #queues: BroadcastQueues;
  readonly #departure: Departure;
  readonly #coordinates: CoordinateCache | undefined;
  readonly #timers: SerfTimers;
  #tags: Readonly<Record<string, string>>;
  #meta: Uint8Array;
  readonly #known: KnownMember = (name) => this.#members.get(name);
  /** Number of joins in progress that suppress old user events. */
  #joinsIgnoringOld = 0;

  /** Throws if the tags are too long. */
  constructor(start: SerfStart) {
    this.#start = start;
    this.#context = new SerfContext(start);
    this.#tags = start.tags;
    this.#meta = start.codec.encodeTags(start.tags);
    assert(this.#meta.length <= metaBytesMax, "the tags fit into the metadata of a node");

    this.#coordinates = start.coordinates ? new CoordinateCache(this.#context) : undefined;
    this.#members = new MemberTable(this.#context, (name) => this.#coordinates?.forget(name));
    this.#events = new EventBuffer(this.#context);
    this.#queries = new QueryTracker(this.#context, {
      members: this.#members,
      tags: () => this.#tags,
      matches: start.matches,
    });

    this.#queues = new BroadcastQueues(this.#context);
    this.#departure = new Departure(this.#context);
    this.#intents = new Intents(this.#context, {
      members: this.#members,
      queues: this.#queues,
      departure: this.#departure,
    });

    this.#internal = new InternalQueries(this.#context, {
      members: this.#members,
      queries: this.#queries,
      isEncrypted: start.isEncrypted,
      startQuery: (spec, listener) => this.#startQuery(spec, listener),
      lost: () => {
        this.#departure.shutdown();
        this.#context.push({ kind: "shutdown" });
      },
    });

    this.#timers = new SerfTimers(this.#context, {
      reap: () => this.#members.reap(),
      reconnect: () => this.#reconnect(),
      queueCheck: () => this.#queues.check(this.#members.size),
    });
    this.#resume();
  }

  get state(): SerfState {
    return this.#departure.state;
  }

  /** Advances the time and fires due timers. `nowMs` must not decrease. */
  clock(nowMs: MonotonicMs): void {
    assert(nowMs >= this.#context.nowMs, "the clock never runs backwards");
    this.#context.nowMs = nowMs;
    if (this.state !== "shutdown") this.#timers.fire();
  }

  /** Returns the effects accumulated since the last call. */
  takeEffects(): SerfEffects {
    for (const token of this.#queues.takeFinished()) this.#departure.broadcastFinished(token);
    const deadlines = [this.#departure.fire(), this.#queries.expire(), this.#members.prunePending()];
    this.#updateSnapshot();
    const list = this.#context.drain();
    deadlines.push(this.#timers.nextMs, this.#start.snapshot?.clockDueMs);
    const due = deadlines.filter((one) => one !== undefined);
    return { list, wakeAtMs: Math.min(...due) as MonotonicMs };
  }

  /** Returns all members not yet reaped. Includes this node once SWIM has started. */
  members(): readonly Member[] {
    return this.#members.list();
  }

  member(name: string): Member | undefined {
    return this.#members.get(name);
  }

  /** Returns this node's member, or `undefined` until SWIM has started. */
  localMember(): Member | undefined {
    return this.#members.get(this.#context.nodeName);
  }

  stats(): SerfStats {
    return {
      members: this.#members.size,
      failed: this.#members.failedCount,
      left: this.#members.leftCount,
      memberTime: this.#intents.clock.time,
      eventTime: this.#events.clock.time,
      queryTime: this.#queries.clock.time,
      intentQueue: this.#queues.size("intent"),
      eventQueue: this.#queues.size("event"),
      queryQueue: this.#queues.size("query"),
      coordinateResets: this.#coordinates?.resets ?? 0,
    };
  }

  /** Returns the local coordinate, or `undefined` if coordinates are disabled. */
  coordinate(): Coordinate | undefined {
    return this.#coordinates?.local;
  }

  /** The members' coordinates and round trips, or `undefined` if coordinates are disabled. */
  get measurements(): Pick<CoordinateCache, "of" | "roundTripMs"> | undefined {
    return this.#coordinates;
  }

  /** Broadcasts a user event. Returns serf's error message on failure. */
  userEvent(name: string, payload: Uint8Array): string | undefined {
    const bytes = this.#events.fire(name, payload);
    if (typeof bytes === "string") return bytes;
    this.#queues.add("event", bytes);
    return undefined;
  }

  /** Starts a query. Returns an error message on failure; otherwise `queryDone` eventually follows. */
  query({ queryId, ...spec }: QueryRequest): string | undefined {
    return this.#startQuery(spec, {
      ack: (from) => this.#context.push({ kind: "queryAck", queryId, from }),
      response: (from, payload) => this.#context.push({ kind: "queryResponse", queryId, from, payload }),
      done: () => this.#context.push({ kind: "queryDone", queryId }),
    });
  }

  /** Responds to a received query. Returns serf's error message on failure. */
  respond(query: ReceivedQuery, payload: Uint8Array): string | undefined {
    return this.#queries.respond(query, payload);
  }

  /** Starts a key operation on every node. Returns an error message on failure; otherwise `keyringAnswered` follows. */
  keyring(request: KeyringRequest): string | undefined {
    return this.#internal.keyring(request);
  }

  keyOperationDone(operationId: number, result: KeyOperationResult): void {
    this.#internal.keyOperationDone(operationId, result);
  }

  /** Replaces this node's tags. Returns serf's error message on failure. */
  setTags(tags: Readonly<Record<string, string>>): string | undefined {
    const meta = this.#context.codec.encodeTags(tags);
    if (meta.length > metaBytesMax) return tagsTooLong;
    this.#tags = tags;
    this.#meta = meta;
    this.#context.push({ kind: "announceMeta" });
    return undefined;
  }

  /** Must precede a SWIM join. `ignoreOld` suppresses earlier user events. Returns an error message on failure. */
  beginJoin(ignoreOld: boolean): string | undefined {
    if (this.state !== "running") return "Serf can't Join after Leave or Shutdown";
    if (ignoreOld) this.#joinsIgnoringOld += 1;
    return undefined;
  }

  /** Must follow each successful `beginJoin`. `joined` is the number of nodes reached. */
  endJoin(ignoreOld: boolean, joined: number): void {
    if (ignoreOld) this.#joinsIgnoringOld -= 1;
    assert(this.#joinsIgnoringOld >= 0, "a join must complete only once");
    if (joined > 0) this.#intents.announceJoin();
  }

  /** Starts a graceful leave; `leaveSwim` and `left` follow. Returns serf's error message on failure. */
  beginLeave(): string | undefined {
    const problem = this.#intents.leave();
    if (problem === undefined) this.#start.snapshot?.leave();
    return problem;
  }

  /** Completes a `leaveSwim` effect: SWIM has left or timed out. */
  swimHasLeft(): void {
    this.#departure.swimHasLeft();
  }

  /** Broadcasts a leave intent on behalf of another member; `forceLeft` follows. */
  forceLeave(request: ForcedLeave): void {
    this.#intents.forceLeave(request);
  }

  /** Shuts down without leaving and stops the periodic timers. */
  shutdown(): void {
    this.#departure.shutdown();
  }

  localMeta(): Uint8Array {
    return this.#meta;
  }

  userMessage(bytes: Uint8Array, nowMs: MonotonicMs): void {
    this.#context.nowMs = nowMs;
    if (bytes.length === 0) return;
    this.#context.sample("msgs.received", bytes.length);
    try {
      this.#receive(this.#context.codec.decode(bytes), bytes);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#context.log("error", `Error decoding message of type ${String(bytes[0])}: ${error.message}`);
    }
  }

  get hasBroadcasts(): boolean {
    return !this.#queues.isEmpty;
  }

  broadcasts(limits: { readonly overheadBytes: number; readonly bytesMax: number }): readonly Uint8Array[] {
    return this.#queues.take(limits, this.#members.size);
  }

  localState(_join: boolean): Uint8Array {
    return this.#context.encode({
      kind: "pushPull",
      body: {
        LTime: this.#intents.clock.time,
        StatusLTimes: this.#members.statusTimes(),
        LeftMembers: this.#members.leftNames(),
        EventLTime: this.#events.clock.time,
        Events: this.#events.slots(),
        QueryLTime: this.#queries.clock.time,
      },
    });
  }

  mergeState(bytes: Uint8Array, join: boolean, nowMs: MonotonicMs): void {
    this.#context.nowMs = nowMs;
    try {
      const message = this.#context.codec.decode(bytes);
      if (message.kind === "pushPull") return this.#merge(message.body, join);
      this.#context.log("error", `Remote state has bad type prefix: ${String(bytes[0])}`);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#context.log("error", `Failed to decode remote state: ${error.message}`);
    }
  }

  nodeJoined(node: SwimNode, nowMs: MonotonicMs): void {
    this.#context.nowMs = nowMs;
    this.#members.nodeJoined(node);
  }

  nodeLeft(node: SwimNode, nowMs: MonotonicMs): void {
    this.#context.nowMs = nowMs;
    this.#members.nodeLeft(node.name);
  }

  nodeUpdated(node: SwimNode, nowMs: MonotonicMs): void {
    this.#context.nowMs = nowMs;
    this.#members.nodeUpdated(node);
  }

  aliveProblem(message: AliveMessage): string | undefined {
    if (message.meta.length > metaBytesMax) return tagsTooLong;
    return this.#start.check?.([claimedMember(this.#context.codec, message)], this.#known);
  }

  mergeProblem(nodes: readonly SwimNode[]): string | undefined {
    if (nodes.some(({ meta }) => meta.length > metaBytesMax)) return tagsTooLong;
    const { codec } = this.#context;
    return this.#start.check?.(
      nodes.map((node) => toMember(codec, node, claimedStatuses[node.state])),
      this.#known,
    );
  }

  nodeIdOf(meta: Uint8Array): string {
    return readTags(this.#context.codec, meta)["id"] ?? "";
  }

  conflict(known: SwimNode, claimed: SwimNode, nowMs: MonotonicMs): void {
    this.#context.nowMs = nowMs;
    const { resolveNameConflicts } = this.#start;
    const address = logConflict(this.#context, { known, claimed }, resolveNameConflicts);
    if (known.name !== this.#context.nodeName) return;
    // The same ID at another address is this node before a restart.
    if (readTags(this.#context.codec, claimed.meta)["id"] !== this.#start.tags["id"]) {
      this.nameConflict = { address, atMs: nowMs };
    }
    if (resolveNameConflicts) this.#internal.vote(known);
  }

  ackPayload(): Uint8Array {
    return this.#coordinates?.payload() ?? nothing;
  }

  pingCompleted(node: SwimNode, rttMs: number, payload: Uint8Array): void {
    if (payload.length > 0) this.#coordinates?.measured(node.name, rttMs, payload);
  }

  /** Exposes internals for `checkSerfInvariants` only. */
  internals(): { readonly members: MemberTable; readonly meta: Uint8Array } {
    return { members: this.#members, meta: this.#meta };
  }

  /** Dispatches a message. Only new ones are rebroadcast, so gossip terminates; copies avoid pinning the packet. */
  #receive(message: SerfMessage, bytes: Uint8Array): void {
    switch (message.kind) {
      case "leave":
        if (this.#intents.handleLeaveIntent(message.body)) this.#queues.add("intent", bytes.slice());
        return;
      case "join":
        if (this.#intents.handleJoinIntent(message.body.Node, message.body.LTime)) {
          this.#queues.add("intent", bytes.slice());
        }
        return;
      case "userEvent":
        if (this.#events.receive(message.body)) this.#queues.add("event", bytes.slice());
        return;
      case "query":
        if (this.#handleQuery(message.body)) this.#queues.add("query", bytes.slice());
        return;
      case "queryResponse":
        return this.#queries.takeResponse(message.body);
      case "relay":
        return this.#forwardRelay(message.body, message.inner);
      case "pushPull":
      case "conflictResponse":
      case "keyRequest":
      case "keyResponse":
      case "unknown":
        return this.#context.log("warn", `Received message of unknown type: ${String(bytes[0])}`);
      default:
        return unreachable(message);
    }
  }

  #startQuery(spec: QuerySpec, listener: QueryListener): string | undefined {
    const started = this.#queries.start(spec, listener);
    if (typeof started === "string") return started;
    // The origin handles its own query too, and responds over the network like any other node.
    this.#handleQuery(started.query);
    this.#queues.add("query", started.bytes);
    return undefined;
  }

  /** Returns true if the query should be rebroadcast. */
  #handleQuery(query: SerfQuery): boolean {
    const { shouldRebroadcast, delivered } = this.#queries.receive(query);
    if (delivered !== undefined) {
      this.#start.snapshot?.query(delivered.lamportTime);
      if (delivered.name.startsWith(internalPrefix)) this.#internal.receive(delivered);
      else this.#context.push({ kind: "query", query: delivered });
    }
    return shouldRebroadcast;
  }

  #forwardRelay({ DestAddr, DestName }: RelayHeader, inner: Uint8Array): void {
    const host = unpackIp(DestAddr.IP ?? nothing);
    const { Port: port } = DestAddr;
    if (host === undefined || port < 1 || port > 0xffff || inner.length === 0) {
      return this.#context.log("error", "Error decoding relay header: no address");
    }
    sendDirect(this.#context, { to: { host, port }, node: DestName }, inner.slice());
  }

  /** Merges push/pull state through the gossip handlers, so that the same Lamport ordering applies (S5, S6). */
  #merge(state: SerfPushPull, join: boolean): void {
    // The peer's clocks hold the next time to use. No message carries that time yet, so witness one less.
    if (state.LTime > 0) this.#intents.clock.witness(lamportTime(state.LTime - 1));
    if (state.EventLTime > 0) this.#events.clock.witness(lamportTime(state.EventLTime - 1));
    if (state.QueryLTime > 0) this.#queries.clock.witness(lamportTime(state.QueryLTime - 1));
    const times = state.StatusLTimes ?? {};
    const left = new Set(state.LeftMembers ?? []);
    // Apply left members first. The leave's time is not sent, but it is later than the member's status time.
    for (const Node of left) {
      this.#intents.handleLeaveIntent({ Node, LTime: afterTime(times[Node] ?? 0), Prune: false });
    }
    for (const [name, time] of Object.entries(times)) {
      if (!left.has(name)) this.#intents.mergeStatusTime(name, time);
    }
    if (join && this.#joinsIgnoringOld > 0) this.#events.ignoreBefore(lamportTime(state.EventLTime));
    for (const slot of state.Events ?? []) {
      for (const event of slot?.Events ?? []) {
        this.#events.receive({ ...event, LTime: slot?.LTime ?? 0, CC: false });
      }
    }
  }

  #reconnect(): void {
    const address = this.state === "running" ? this.#members.pickReconnect() : undefined;
    if (address !== undefined) this.#context.push({ kind: "reconnect", address });
  }

  /** Restores the Lamport clocks from the snapshot, so that old events and queries are not delivered again (S6). */
  #resume(): void {
    const { snapshot } = this.#start;
    if (snapshot === undefined) return;
    for (const warning of snapshot.warnings) this.#context.log("warn", warning);
    this.#intents.clock.witness(lamportTime(snapshot.times.clock));
    this.#events.resumeAfter(snapshot.times.event);
    this.#queries.resumeAfter(snapshot.times.query);
  }

  /** Records the pending member events, user events and clock in the snapshot, and emits the write. */
  #updateSnapshot(): void {
    const { snapshot } = this.#start;
    if (snapshot === undefined) return;
    let urgent = false;
    for (const effect of this.#context.pending) {
      if (effect.kind === "member") snapshot.member(effect.event);
      if (effect.kind === "userEvent") snapshot.event(effect.event.lamportTime);
      urgent ||= effect.kind === "member";
    }
    snapshot.clock(this.#intents.clock.time, this.#context.nowMs, urgent);
    const write = snapshot.take();
    if (write === undefined) return;
    const kind = write.kind === "append" ? "snapshotAppend" : "snapshotReplace";
    this.#context.push({ kind, text: write.text });
  }
}

const nothing = new Uint8Array();

/** Maps a peer-reported SWIM state to the member status that the admission check sees. */
const claimedStatuses = { alive: "none", suspect: "none", dead: "failed", left: "left" } as const;

/** Returns `time + 1`, saturating at `lamportTimeMax`. */
function afterTime(time: number): number {
  return Math.min(time + 1, lamportTimeMax);
}
