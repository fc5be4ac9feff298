/**
 * The members of the pool. Runs each through the status table, and removes it some time after it has gone.
 *
 * Source: Serf 0.10.1, for the timeouts and log lines; Consul 1.16, for the tag `rc_tm`.
 */
import { dropOldest } from "../../../lib/collections/drop-oldest.ts";
import { DecodeError, unlessThrown } from "../../../lib/errors.ts";
import { parseGoDurationMs } from "../../../lib/go/duration.ts";
import type { Member, MemberStatus } from "../../../ports/members.ts";
import type { SwimNode } from "../swim/delegate.ts";
import type { SerfContext } from "./context.ts";
import { toMember } from "./member.ts";
import { expired, pruned, transitions, type Notification, type StatusInput } from "./status-table.ts";

interface Row {
  member: Member;
  /** Lamport time of the latest intent. */
  intentTime: number;
  intentKind: "join" | "leave" | undefined;
  /** Time at which the member went down, or began to leave. A force-leave of a failed member keeps it. */
  sinceMs: number;
  /** Set if the first join event showed the member as leaving. Listeners then need an event when it turns alive. */
  needsUpdate: boolean;
}

/** An intent that arrived before SWIM reported its node. */
interface EarlyIntent {
  readonly kind: "join" | "leave";
  readonly time: number;
  readonly receivedAtMs: number;
}

export class MemberList {
  readonly #context: SerfContext;
  readonly #onRemoved: (name: string) => void;
  readonly #rows = new Map<string, Row>();
  /** Indexes of the rarer statuses, in order of entry. */
  readonly #byStatus: Partial<Record<MemberStatus, Set<Row>>> = {
    leaving: new Set(),
    failed: new Set(),
    left: new Set(),
  };
  /** Oldest first. */
  readonly #earlyIntents = new Map<string, EarlyIntent>();
  readonly #pruneAtMs = new Map<Row, number>();
  #cached: readonly Member[] | undefined;

  constructor(context: SerfContext, onRemoved: (name: string) => void) {
    this.#context = context;
    this.#onRemoved = onRemoved;
  }

  get size(): number {
    return this.#rows.size;
  }

  /** Number of members that may answer a query; at least 1. */
  get presentCount(): number {
    return Math.max(1, this.size - this.count("failed") - this.count("left"));
  }

  count(status: "failed" | "left"): number {
    return this.#byStatus[status]?.size ?? 0;
  }

  get(name: string): Member | undefined {
    return this.#rows.get(name)?.member;
  }

  /** Lists the members in order of arrival. Returns the same array until one of them changes. */
  all(): readonly Member[] {
    this.#cached ??= Array.from(this.#rows.values(), ({ member }) => member);
    return this.#cached;
  }

  withStatus(status: "failed" | "left"): readonly Member[] {
    return Array.from(this.#byStatus[status] ?? [], ({ member }) => member);
  }

  /** Returns the Lamport time of a member's latest intent, or `undefined` if it is no member. */
  intentTime(name: string): number | undefined {
    return this.#rows.get(name)?.intentTime;
  }

  /** Returns a table without a prototype, because peers choose the names. */
  intentTimes(): Readonly<Record<string, number>> {
    const times = Object.create(null) as Record<string, number>;
    for (const [name, row] of this.#rows) times[name] = row.intentTime;
    return times;
  }

  /** Reports whether `time` is later than that of all known intents about a node. */
  isLatestIntent(name: string, time: number): boolean {
    return time > (this.intentTime(name) ?? this.#earlyIntents.get(name)?.time ?? -1);
  }

  /** Returns false for a member whose join intent has overtaken SWIM's report of its return. */
  hasLeft(name: string): boolean {
    const row = this.#rows.get(name);
    return row?.member.status === "left" && row.intentKind === "leave";
  }

  /** Applies a report from SWIM. */
  observe(node: SwimNode, input: "up" | "down" | "updated"): void {
    const row = this.#rows.get(node.name);
    if (row === undefined) {
      if (input === "up") this.#add(node);
      return;
    }

    const { status } = row.member;
    if (input !== "down") this.#transition(row, input, toMember(this.#context.codec, node, status));
    else if (!this.#transition(row, input)) this.#context.log("warn", `Bad state when leave: ${status}`);
  }

  /** Applies a new intent. */
  applyIntent(name: string, kind: "join" | "leave", time: number): void {
    const row = this.#rows.get(name);
    if (row === undefined) return this.#buffer(name, { kind, time, receivedAtMs: this.#context.nowMs });

    row.intentTime = time;
    row.intentKind = kind;
    if (this.#transition(row, kind) && kind === "join" && row.needsUpdate) {
      row.needsUpdate = false;
      this.#context.push({ kind: "member", event: { kind: "update", member: row.member } });
    }
  }

  /** Removes a member that has left. A leaving one first gets the time to refute its leave, or to finish it. */
  prune(name: string): void {
    const row = this.#rows.get(name);
    if (row?.member.status === "left") this.#remove(row, pruned);
    else if (row !== undefined) this.#pruneAtMs.set(row, this.#context.nowMs + this.#leaveDurationMs);
  }

  /** Lists the members that have been leaving for longer than a leave takes. */
  overdueLeaves(): readonly Readonly<Row>[] {
    const beforeMs = this.#context.nowMs - this.#leaveDurationMs;
    return [...(this.#byStatus.leaving ?? [])].filter(({ sinceMs }) => sinceMs < beforeMs);
  }

  /** Runs the prunes that are due. Returns the next deadline, or `Infinity`. */
  fire(): number {
    let nextMs = Infinity;
    for (const [row, atMs] of this.#pruneAtMs) {
      if (atMs > this.#context.nowMs) nextMs = Math.min(nextMs, atMs);
      else if (row.member.status === "alive") this.#pruneAtMs.delete(row);
      else this.#remove(row, pruned);
    }
    return nextMs;
  }

  /** Removes the departed members and the early intents whose retention has passed. */
  expire(): void {
    const { nowMs, options } = this.#context;
    for (const row of [...(this.#byStatus.failed ?? []), ...(this.#byStatus.left ?? [])]) {
      if (nowMs - row.sinceMs > this.#retentionMs(row.member)) this.#remove(row, expired);
    }

    for (const [name, { receivedAtMs }] of this.#earlyIntents) {
      if (nowMs - receivedAtMs > options.recentIntentTimeoutMs) this.#earlyIntents.delete(name);
    }
  }

  get #leaveDurationMs(): number {
    return this.#context.options.broadcastTimeoutMs + this.#context.options.leavePropagateDelayMs;
  }

  #add(node: SwimNode): void {
    const early = this.#earlyIntents.get(node.name);
    const row: Row = {
      member: toMember(this.#context.codec, node, "none"),
      intentTime: early?.time ?? 0,
      intentKind: early?.kind,
      sinceMs: 0,
      needsUpdate: early?.kind === "leave",
    };
    this.#rows.set(node.name, row);
    this.#transition(row, early?.kind ?? "up");
  }

  #buffer(name: string, intent: EarlyIntent): void {
    this.#earlyIntents.delete(name);
    this.#earlyIntents.set(name, intent);
    dropOldest(this.#earlyIntents, this.#context.options.recentIntentsMax);
  }

  /** Applies a cell of the status table, and returns false if it is empty. `latest` has the new address and tags. */
  #transition(row: Row, input: StatusInput, latest = row.member): boolean {
    const before = row.member.status;
    const cell = transitions[before][input];
    if (cell === undefined) return false;

    const [status, notification] = cell;
    row.member = { ...latest, status };
    this.#cached = undefined;
    if (status !== before) {
      this.#byStatus[before]?.delete(row);
      this.#byStatus[status]?.add(row);
    }

    const { nowMs, options } = this.#context;
    if (input === "down" || (input === "leave" && status === "leaving")) row.sinceMs = nowMs;
    if (before === "failed" && status === "alive" && nowMs - row.sinceMs < options.flapTimeoutMs) {
      this.#context.count("member.flap");
    }
    if (notification !== undefined) this.#notify(row.member, notification);
    return true;
  }

  #remove(row: Row, notification: Notification): void {
    const { name, status } = row.member;
    this.#rows.delete(name);
    this.#byStatus[status]?.delete(row);
    this.#pruneAtMs.delete(row);
    this.#cached = undefined;

    this.#onRemoved(name);
    this.#notify(row.member, notification);
  }

  #notify(member: Member, { event, label, omitsAddress, counter }: Notification): void {
    this.#context.log("info", `${label}: ${member.name}${omitsAddress ? "" : ` ${member.address}`}`);
    if (counter !== undefined) this.#context.count(counter);
    this.#context.push({ kind: "member", event: { kind: event, member } });
  }

  /** Returns how long a departed member stays listed. It may advertise a time of its own. */
  #retentionMs({ name, status, tags }: Member): number {
    const { reconnectTimeoutMs, tombstoneTimeoutMs } = this.#context.options;
    const text = tags["rc_tm"];
    const advertisedMs = text === undefined ? 0 : unlessThrown(DecodeError, () => parseGoDurationMs(text));
    if (advertisedMs === undefined) {
      const details = `member=${name} rc_tm=${String(text)}`;
      this.#context.log("warn", `Member is advertising a malformed reconnect timeout: ${details}`);
    }

    if (advertisedMs !== undefined && advertisedMs !== 0) return advertisedMs;
    return status === "failed" ? reconnectTimeoutMs : tombstoneTimeoutMs;
  }
}
