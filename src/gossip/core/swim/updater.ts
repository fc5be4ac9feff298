/**
 * Applies updates to the membership list. They come from peers, from suspicion timeouts, and from this node.
 *
 *     update ──▶ drop stale ───▶ admit ──┬── from another address ──▶ move, hold or report a conflict
 *                                        ├── about this node ───────▶ refute
 *                                        ├── about a suspect again ─▶ confirm
 *                                        └── otherwise ─────────────▶ adopt
 *
 * Every change of a record goes through `#commit`, which derives the effects.
 *
 * Source: SWIM (2002) section 4.2; Lifeguard (2018). Log texts and metric names are memberlist 0.5.0's.
 */
import { assert } from "../../../lib/assert.ts";
import type { MonotonicMs } from "../../../lib/clock.ts";
import type { AliveMessage, SuspectMessage } from "../../../wire/gossip/messages.ts";
import { admit, metaBytesMax } from "./admission.ts";
import { DeadlineQueue } from "./deadline-queue.ts";
import type { Dissemination } from "./dissemination.ts";
import type { SwimOutcome } from "./effects.ts";
import { addAccuser, startSuspicion, suspicionBounds, type SuspicionBounds } from "./lifeguard.ts";
import { PendingMoves } from "./moves.ts";
import { lastAliveMessage, toSwimNode, type NodeRecord, type Suspected } from "./node-state.ts";
import { formatAddress, type SwimState } from "./state.ts";
import {
  allowsMove,
  hasSameAddress,
  isEcho,
  notificationFor,
  overrides,
  restates,
  type Update,
} from "./update-rules.ts";

const incarnationMax = 0xffff_ffff;
const counterNames = { alive: "msg.alive", suspect: "msg.suspect", dead: "msg.dead" } as const;

export class MembershipUpdater {
  readonly moves: PendingMoves;
  readonly #state: SwimState;
  readonly #dissemination: Dissemination;
  readonly #timers = new DeadlineQueue<Suspected>(({ suspicion }, atMs) => suspicion.deadlineMs === atMs);
  /** Shared by the suspicions that start at one pool size. */
  #cached: { readonly nodeCount: number; readonly bounds: SuspicionBounds } | undefined;
  #incarnation: number;
  #isLeaving = false;

  constructor(state: SwimState, dissemination: Dissemination) {
    this.moves = new PendingMoves(state);
    this.#state = state;
    this.#dissemination = dissemination;
    this.#incarnation = state.incarnationBefore;
  }

  get incarnation(): number {
    return this.#incarnation;
  }

  get isLeaving(): boolean {
    return this.#isLeaving;
  }

  /** Handles an update. Nearly all are duplicates, which return before any allocation. */
  receive(message: Update): void {
    const isOwn = message.node === this.#state.name;
    if (isOwn && this.#isLeaving) return;
    const update = this.#withPort(message);
    const record = this.#state.table.get(update.node);

    const isMove = update.kind === "alive" && record !== undefined && !hasSameAddress(update, record);
    // A restatement matters in two cases: it may confirm a suspicion, or misdescribe this node.
    const mayRestate = isOwn || update.kind === "suspect";
    const isRelevant = isMove || overrides(update, record) || (mayRestate && restates(update, record));
    if (!isRelevant || (message.kind === "alive" && !admit(this.#state, message, isMove))) return;

    if (isMove) this.#resolveMove(this.#state.intern(update), record);
    else if (isOwn) this.#refute(update);
    else if (update.kind === "suspect" && record?.kind === "suspect") this.#confirm(update, record);
    else this.#adopt(update.kind === "alive" ? this.#state.intern(update) : update);
  }

  /** Broadcasts this node's current metadata. Reports `outcome` when the broadcast finishes. */
  announce(outcome?: SwimOutcome): void {
    const { name, address, options, delegate, outbox } = this.#state;
    if (this.#isLeaving) return outcome === undefined ? undefined : outbox.outcome(outcome);
    const meta = delegate.localMeta();
    assert(meta.length <= metaBytesMax, "a node's metadata fits an alive message");
    const incarnation = this.#raiseIncarnation(0);
    this.#commit({ kind: "alive", node: name, address, meta, vsn: options.vsn, incarnation }, outcome);
  }

  /** Declares this node left. Reports `outcome` when the broadcast finishes, or at once if it has no receiver. */
  leave(outcome: SwimOutcome): void {
    const { name, self, outbox } = this.#state;
    if (this.#isLeaving) return outbox.outcome(outcome);
    this.#isLeaving = true;
    const hasReceivers = this.#state.hasOthers();
    const update = { kind: "dead", node: name, from: name, incarnation: self.incarnation } as const;
    this.#adopt(update, hasReceivers ? outcome : undefined);
    if (!hasReceivers) outbox.outcome(outcome);
  }

  /** Returns the earliest suspicion deadline. */
  nextMs(): MonotonicMs | undefined {
    return this.#timers.nextMs();
  }

  /** Declares the suspects dead whose deadline has come. */
  fire(): void {
    const { name, nowMs, outbox, table } = this.#state;
    for (let due = this.#timers.takeDue(nowMs); due !== undefined; due = this.#timers.takeDue(nowMs)) {
      const { node, incarnation } = due;
      assert(table.get(node) === due, "a suspicion times out only while it is the node's record");
      const { confirmations, bounds } = due.suspicion;
      if (confirmations < bounds.confirmationsMax) outbox.count("degraded.timeout");
      outbox.log(
        "info",
        `Marking ${node} as failed, suspect timeout reached (${confirmations} peer confirmations)`,
      );
      this.#adopt({ kind: "dead", node, from: name, incarnation });
    }
  }

  #withPort(message: Update): Update {
    if (message.kind !== "alive" || message.address.port !== 0) return message;
    return { ...message, address: this.#state.withPort(message.address) };
  }

  /** Adopts a claim from another address, holds it until the known address is probed, or reports a name conflict. */
  #resolveMove(claim: AliveMessage, record: NodeRecord): void {
    const { name, options, delegate, outbox, nowMs } = this.#state;
    const { node } = claim;
    const known = lastAliveMessage(record);
    const [from, to] = [formatAddress(known.address), formatAddress(claim.address)];
    const id = delegate.nodeIdOf?.(known.meta) ?? "";
    const hasSameId = id !== "" && id === delegate.nodeIdOf?.(claim.meta);
    const isSameNode = hasSameId && overrides(claim, record) && !this.moves.isClone(claim);

    if (allowsMove(record, { isSameNode, nowMs, reclaimMs: options.deadNodeReclaimMs })) {
      this.moves.drop(node);
      outbox.log("info", `Updating address for left or failed node ${node} from ${from} to ${to}`);
      this.#adopt(claim);
    } else if (hasSameId && this.moves.hold(claim)) {
      // Peers may still hold this node's previous address. That is no sign of poor health.
      if (node === name && claim.incarnation >= record.incarnation) this.#supersede(claim);
    } else {
      outbox.log(
        "error",
        `Conflicting address for ${node}. Mine: ${from} Theirs: ${to} Old state: ${record.kind}`,
      );
      delegate.conflict(toSwimNode(record), toSwimNode(claim), nowMs);
    }
  }

  /** Contradicts an update about this node, unless it is the node's own announcement (G1). */
  #refute(update: Update): void {
    const { self, outbox } = this.#state;
    const own = lastAliveMessage(self);
    if (update.kind === "alive") {
      outbox.count(counterNames.alive);
      if (isEcho(update, own)) return;
    }
    outbox.log("warn", describeRefutation(update, own));
    this.#supersede(update);
    this.#state.adjustHealthScore(1);
  }

  /** Repeats this node's last announcement with an incarnation that overrides `update`. */
  #supersede(update: Update): void {
    const incarnation = this.#raiseIncarnation(update.incarnation);
    this.#commit({ ...lastAliveMessage(this.#state.self), incarnation });
  }

  #raiseIncarnation(above: number): number {
    assert(!this.#isLeaving, "a node that has left never claims to be alive");
    this.#incarnation = Math.min(Math.max(this.#incarnation, above) + 1, incarnationMax);
    return this.#incarnation;
  }

  #confirm(update: SuspectMessage, record: Suspected): void {
    if (!addAccuser(record.suspicion, update.from)) return;
    this.#timers.add(record.suspicion.deadlineMs, record);
    this.#dissemination.broadcast(update);
  }

  /** Commits and counts an update. An accusation releases the claim that waited for the known address to fail. */
  #adopt(update: Update, outcome?: SwimOutcome): void {
    this.#state.outbox.count(counterNames[update.kind]);
    this.#commit(update, outcome);
    if (update.kind === "alive" || update.node === this.#state.name) return;
    const pending = this.moves.take(update.node);
    if (pending !== undefined) this.receive(pending);
  }

  /** Replaces a node's record, and derives the broadcast, the timer (G4) and the notification. */
  #commit(update: Update, outcome?: SwimOutcome): void {
    const { table, delegate, nowMs } = this.#state;
    const before = table.get(update.node);
    const after = this.#nextRecord(update, before);
    table.set(after);

    this.#dissemination.broadcast(update, outcome);
    if (before?.kind === "suspect") before.suspicion.deadlineMs = Infinity as MonotonicMs;
    if (after.kind === "suspect") this.#timers.add(after.suspicion.deadlineMs, after);
    const notification = notificationFor(before, after);
    if (notification !== undefined) delegate[notification](toSwimNode(after), nowMs);
  }

  #nextRecord(update: Update, before: NodeRecord | undefined): NodeRecord {
    if (update.kind === "alive") return update;
    assert(before !== undefined, "an accusation names a known node");
    const { nowMs } = this.#state;
    const { kind, from, incarnation } = update;
    const { node } = before;
    const claim = lastAliveMessage(before);
    if (kind === "dead") {
      return { kind: from === node ? "left" : "dead", node, claim, incarnation, sinceMs: nowMs };
    }
    return { kind, node, claim, incarnation, suspicion: startSuspicion(this.#bounds(), from, nowMs) };
  }

  #bounds(): SuspicionBounds {
    const { table, options } = this.#state;
    if (this.#cached?.nodeCount !== table.size) {
      this.#cached = { nodeCount: table.size, bounds: suspicionBounds(options, table.size) };
    }
    return this.#cached.bounds;
  }
}

function describeRefutation(update: Update, own: AliveMessage): string {
  if (update.kind !== "alive") return `Refuting a ${update.kind} message (from: ${update.from})`;
  const versus = (field: "meta" | "vsn"): string =>
    `${field}:([${update[field].join(" ")}] VS [${own[field].join(" ")}])`;
  return `Refuting an alive message for '${own.node}' (${formatAddress(own.address)}) ${versus("meta")}, ${versus("vsn")}`;
}
