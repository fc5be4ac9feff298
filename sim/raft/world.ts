/**
 * Simulated time, network and disks around the Raft cores, all derived from one seed.
 *
 * Implements the driver contract (effects.ts) adversarially: delayed, lost, duplicated and reordered messages, slow
 * syncs, and crashes at any moment.
 */
import { assert, must, unreachable } from "../../src/lib/assert.ts";
import type { Rng } from "../../src/lib/rng.ts";
import type {
  Effects,
  Input,
  Outcome,
  Outgoing,
  OutgoingReply,
  SendSnapshot,
} from "../../src/raft/core/effects.ts";
import type { Entry, ServerId } from "../../src/raft/core/entry.ts";
import { checkInvariants } from "../../src/raft/core/testing/invariants.ts";
import type { Rules } from "../../src/raft/core/rules.ts";
import { EventQueue } from "../event-queue.ts";
import { checkAcknowledgement, checkRejections, checkRetention } from "./acknowledgements.ts";
import { Checkers } from "./checkers.ts";
import { Interruptions, repairStepOf } from "./interruptions.ts";
import { renderMessage, renderWrite } from "./render.ts";
import { Network } from "./network.ts";
import { optionsOf, type Plan } from "./plan.ts";
import { SimServer, type Rpc, type Waiting } from "./sim-server.ts";
import { Snapshots } from "./snapshots.ts";
import { Violation } from "./violation.ts";
import type { OwnEvent, WorldEvent } from "./world-event.ts";

/** Maximum retry delay for a write to a full disk. */
const diskRetryMs = 10;

/** Livelock threshold: hundreds of times the steps of a normal run. */
const stepsMax = 500_000;

export class World {
  readonly servers: readonly SimServer[];
  readonly checkers = new Checkers();
  readonly network: Network;
  readonly snapshots: Snapshots;
  readonly interruptions: Interruptions;
  /** The notable events of recoveries, for tests that check what the seeds cover. */
  readonly events: string[] = [];
  readonly #plan: Plan;
  readonly #rules: Rules;
  readonly #rng: Rng;
  readonly #queue = new EventQueue<WorldEvent>();
  readonly #log: ((line: string) => void) | undefined;
  #proposalId = 0;
  #inboundId = 0;
  /** Time at which all servers were last stopped for longer than any message travels. */
  #stoppedMs = -1;
  nowMs = 0;
  stepCount = 0;

  constructor(o: { plan: Plan; rules: Rules; rng: Rng; log?: (line: string) => void }) {
    const { plan, rng } = o;
    this.#plan = plan;
    this.#rules = o.rules;
    this.#rng = rng.fork("world");
    this.#log = o.log;
    this.network = new Network(plan, this.#rng);
    this.snapshots = new Snapshots(this, plan, rng.fork("snapshots"));
    this.interruptions = new Interruptions(this, plan, rng.fork("interruptions"));
    this.servers = Array.from({ length: plan.serverCount + plan.spareCount }, (_, index) => {
      const serverRng = rng.fork(`server ${index}`);
      const rate = 1000 + (plan.skew === 0 ? 0 : serverRng.below(2 * plan.skew + 1) - plan.skew);
      return new SimServer({ index, rng: serverRng, rate });
    });
    for (const server of this.servers) this.#start(server);
  }

  /** Appends to the event log. `text` is evaluated only if logging is on. */
  record(server: SimServer | undefined, text: () => string): void {
    this.#log?.(`${String(this.nowMs).padStart(5)} ${(server?.id ?? "").padEnd(3)} ${text()}`);
  }

  count(server: SimServer, event: string): void {
    this.events.push(event);
    this.record(server, () => event);
  }

  /** Like `later`, unless the server is down or crashes first. */
  whileUp(server: SimServer, delayMs: number, act: () => void): void {
    if (server.core !== undefined) this.#schedule(server, delayMs, { kind: "act", act });
  }

  later(delayMs: number, act: () => void): void {
    this.#queue.add(this.nowMs + delayMs, { kind: "act", act });
  }

  /** Runs all events due through `untilMs`. */
  runUntil(untilMs: number): void {
    for (;;) {
      const next = this.#queue.take(untilMs);
      if (next === undefined) break;
      assert(next.atMs >= this.nowMs, "time does not run backwards");
      this.nowMs = next.atMs;
      this.#dispatch(next.event);
    }
    this.nowMs = untilMs;
  }

  /** Queues an input for a running server. */
  input(server: SimServer, input: Input): void {
    server.inbox.push(input);
    this.#processSoon(server);
  }

  /** Queues an input ahead of the others, and without a delay. */
  stepFirst(server: SimServer, input: Input): void {
    server.inbox.unshift(input);
    this.#processAt(server, this.nowMs);
  }

  /** Submits a client request. The server reports an outcome unless it crashes first. */
  send(server: SimServer, waiting: Waiting, toInput: (proposalId: number) => Input): void {
    this.#proposalId += 1;
    server.waiting.set(this.#proposalId, waiting);
    this.input(server, toInput(this.#proposalId));
  }

  crash(server: SimServer): void {
    if (server.core === undefined) return;
    const survivingWrites = this.#rng.below(server.disk.pendingCount + 1);
    this.record(server, () => `crash, ${server.disk.pendingCount} writes under way, ${survivingWrites} kept`);
    for (const rpc of server.inbound.values()) {
      if (rpc !== undefined) this.#queue.add(this.nowMs + this.network.delayMs(), { kind: "fail", rpc });
    }
    server.crash(survivingWrites);
  }

  /** Crashes all servers, and discards the messages in flight. */
  stopAll(): void {
    for (const server of this.servers) this.crash(server);
    this.#stoppedMs = this.nowMs;
  }

  restart(server: SimServer): void {
    if (server.core === undefined) this.#start(server);
  }

  restartLater(server: SimServer, delayMs: number): void {
    this.#queue.add(this.nowMs + delayMs, { kind: "restart", server });
  }

  pause(server: SimServer, forMs: number): void {
    this.record(server, () => `pause ${forMs} ms`);
    server.pausedUntilMs = this.nowMs + forMs;
  }

  /** Makes the server's disk full for `forMs`. In-flight writes wait. */
  fillDisk(server: SimServer, forMs: number): void {
    this.record(server, () => `disk full for ${forMs} ms`);
    server.diskFullUntilMs = this.nowMs + forMs;
  }

  #start(server: SimServer): void {
    this.record(
      server,
      () =>
        `start with log ${server.disk.firstIndex}…${server.disk.lastIndex}, term ${server.disk.hardState.term}`,
    );
    if (server.disk.removeAbandoned(this.#rules)) this.count(server, "abandoned snapshot removed");
    server.start(this.nowMs, optionsOf(this.#plan, server.index), this.#rules);
    this.#processSoon(server);
  }

  #dispatch(event: WorldEvent): void {
    switch (event.kind) {
      case "act":
        return event.act();
      case "restart":
        return this.restart(event.server);
      case "deliver":
        return this.#deliver(event.rpc, event.isCopy);
      case "answer":
        return this.#respond(event.rpc, event.reply);
      case "fail":
        if (event.rpc.from.incarnation !== event.rpc.incarnation) return;
        return this.input(event.rpc.from, { kind: "failed", requestId: event.rpc.requestId });
      case "own":
        if (event.server.incarnation === event.incarnation) this.#dispatchToServer(event.server, event.what);
        return;
      default:
        return unreachable(event);
    }
  }

  #dispatchToServer(server: SimServer, what: OwnEvent): void {
    switch (what.kind) {
      case "process":
        return this.#process(server);
      case "synced":
        return this.#synced(server, what.token);
      case "act":
        return what.act();
      default:
        return unreachable(what);
    }
  }

  #schedule(server: SimServer, delayMs: number, what: OwnEvent): void {
    this.#queue.add(this.nowMs + delayMs, { kind: "own", server, incarnation: server.incarnation, what });
  }

  /** Adds a random delay, so that inputs are sometimes batched. */
  #processSoon(server: SimServer): void {
    const atMs = Math.max(this.nowMs + this.#rng.below(2), server.pausedUntilMs);
    this.#processAt(server, atMs);
  }

  #processAt(server: SimServer, atMs: number): void {
    if (server.processAtMs <= atMs) return;
    server.processAtMs = atMs;
    this.#schedule(server, atMs - this.nowMs, { kind: "process" });
  }

  #process(server: SimServer): void {
    // Ignore an event that an earlier one superseded.
    if (this.nowMs < server.processAtMs || server.core === undefined) return;
    server.processAtMs = Infinity;
    if (this.nowMs < server.pausedUntilMs) return this.#processAt(server, server.pausedUntilMs);
    const inputs: Input[] = [{ kind: "clock", nowMs: server.clockMs(this.nowMs) }, ...server.inbox];
    server.inbox = [];
    this.stepCount += 1;
    if (this.stepCount > stepsMax) throw new Violation(`livelock: ${stepsMax} steps by ${this.nowMs} ms`);
    const before = server.role === "leader" ? server.core.status() : undefined;
    const effects = server.core.step(inputs);
    if (before !== undefined) this.checkers.led(before, server.core);
    const [problem] = checkInvariants(server.core);
    if (problem !== undefined) throw new Violation(`${server.id}: ${problem}`);
    server.timing?.check(inputs, effects);
    checkRetention(server, this.checkers);
    checkRejections(server, { inputs, effects }, this.checkers);

    this.snapshots.execute(server, inputs, effects);
    this.#applyEffects(server, effects);
    if (effects.hasMore) this.#processAt(server, this.nowMs);
    if (effects.wakeAtMs !== undefined) this.#processAt(server, server.worldMs(this.nowMs, effects.wakeAtMs));
  }

  #applyEffects(server: SimServer, effects: Effects): void {
    for (const outgoing of effects.send) this.#send(server, outgoing);
    if (effects.write !== undefined) this.#write(server, effects.write.token, effects);
    if (effects.sendAfterWrite.length > 0) {
      if (server.syncedToken >= server.lastToken)
        throw new Violation(`${server.id} waits for a write that does not exist`);
      server.held.push({ token: server.lastToken, outgoing: effects.sendAfterWrite });
    }
    if (effects.compactThrough !== undefined) server.disk.beginCompact(effects.compactThrough);
    for (const snapshot of effects.sendSnapshot) this.#sendSnapshot(server, snapshot);
    if (effects.lostFrom !== undefined) {
      for (const index of server.unacknowledged.keys())
        if (index >= effects.lostFrom) server.unacknowledged.delete(index);
    }
    this.#apply(server, effects);
    for (const outcome of effects.outcomes) this.#outcome(server, outcome);
    if (effects.leadership === undefined) return;
    const { role, term, leader } = effects.leadership;
    this.record(server, () => `${role} in term ${term}, leader ${leader?.id ?? "unknown"}`);
    if (role === "leader" && server.role !== "leader") this.checkers.becameLeader(server.id, server.running);
    server.role = role;
  }

  #write(server: SimServer, token: number, effects: Effects): void {
    const write = must(effects.write, "there is a write");
    this.record(server, () => renderWrite(write));
    server.disk.begin(write);
    if (server.wasWiped && !server.disk.isIntact) this.interruptions.roll(repairStepOf(write), server);
    const votedFor = write.hardState?.votedFor;
    if (
      votedFor !== undefined &&
      votedFor !== server.address &&
      this.#rng.chance(this.network.rates.crashAfterVoteRate, 1000)
    ) {
      this.#crashSoon(server);
    }
    server.lastToken = token;
    const syncMs = 1 + server.slowSyncMs + this.#rng.below(this.#plan.syncMs);
    server.syncDueMs = Math.max(server.syncDueMs, this.nowMs + syncMs);
    this.#schedule(server, server.syncDueMs - this.nowMs, { kind: "synced", token });
  }

  /** Crashes when the vote is probably durable and sent, but other candidates' requests are still to come. */
  #crashSoon(server: SimServer): void {
    const { incarnation } = server;
    this.later(1 + this.#rng.below(2 * this.#plan.syncMs), () => {
      if (server.incarnation !== incarnation) return;
      this.crash(server);
      this.restartLater(server, this.#rng.below(3));
    });
  }

  #synced(server: SimServer, token: number): void {
    // A retry of an earlier write that a later sync has already covered.
    if (token < server.syncedToken) return;
    const isFull = this.nowMs < server.diskFullUntilMs;
    if (isFull !== server.knowsDiskFull) this.input(server, { kind: "diskFull", isFull });
    server.knowsDiskFull = isFull;
    if (isFull) return this.#schedule(server, 1 + this.#rng.below(diskRetryMs), { kind: "synced", token });
    server.disk.sync(token);
    server.syncedToken = token;
    this.input(server, { kind: "written", token });
    const { held } = server;
    while (held[0] !== undefined && held[0].token <= token) {
      for (const outgoing of must(held.shift(), "just seen").outgoing) this.#send(server, outgoing);
    }
  }

  #apply(server: SimServer, effects: Effects): void {
    for (const entry of effects.apply) {
      server.machineDigest = this.checkers.applied({
        id: server.id,
        after: server.machineIndex,
        before: server.machineDigest,
        entry,
      });
      server.machineIndex = entry.index;
      const term = server.unacknowledged.get(entry.index);
      if (term === undefined) continue;
      server.unacknowledged.delete(entry.index);
      if (term === entry.term) this.#acknowledge(server, entry);
    }
    if (effects.apply.length > 0) this.record(server, () => `apply through ${server.machineIndex}`);
  }

  #acknowledge(server: SimServer, entry: Entry): void {
    this.checkers.acknowledgedOnDisks({
      entry,
      core: server.running,
      holds: (id) => this.#find(id).disk.holds(entry) || this.#find(id).lostThrough >= entry.index,
    });
    this.checkers.acknowledged(entry.index);
  }

  #outcome(server: SimServer, outcome: Outcome): void {
    const waiting = server.waiting.get(outcome.proposalId);
    if (waiting === undefined)
      throw new Violation(`${server.id} answers ${outcome.proposalId}, which nobody asks`);
    server.waiting.delete(outcome.proposalId);
    this.record(server, () => `outcome ${JSON.stringify(outcome)}`);
    if (outcome.kind === "verified" && waiting.kind === "read") {
      const { acknowledgedAtStart, startMs } = waiting;
      this.checkers.verified({ id: server.id, acknowledgedAtStart, readIndex: outcome.readIndex });
      const responded = (id: ServerId): boolean => (server.respondedMs.get(id) ?? -1) >= startMs;
      this.checkers.provedByMajority(server.running, responded);
    } else if (outcome.kind === "restorePlanned" && waiting.kind === "restore") {
      this.snapshots.restore(server, outcome.proposalId, {
        metadata: outcome.metadata,
        digest: waiting.digest,
      });
    } else if (outcome.kind === "proposed" && waiting.kind === "propose") {
      for (let at = 0; at < outcome.count; at += 1)
        server.unacknowledged.set(outcome.firstIndex + at, outcome.term);
    } else if (outcome.kind === "refused" && waiting.kind === "propose") {
      for (const proposal of waiting.proposals) this.checkers.refused(proposal);
    }
  }

  #send(server: SimServer, outgoing: Outgoing): void {
    if (outgoing.kind === "reply") {
      const rpc = server.inbound.get(outgoing.inboundId);
      server.inbound.delete(outgoing.inboundId);
      if (rpc === undefined) return;
      this.record(
        server,
        () => `-> ${rpc.from.id} ${"error" in outgoing ? outgoing.error : renderMessage(outgoing.message)}`,
      );
      this.#watchVote(server, rpc, outgoing);
      checkAcknowledgement(server, rpc.message, outgoing);
      if (this.network.loses(server, rpc.from)) return this.#lose(rpc);
      this.#queue.add(this.network.arrivalMs({ sender: server, rpc, nowMs: this.nowMs }), {
        kind: "answer",
        rpc,
        reply: outgoing,
      });
      return;
    }
    const { requestId, to, message, timeoutMs, lane } = outgoing;
    this.#sendRpc({
      from: server,
      to: this.#find(to),
      requestId,
      lane,
      message,
      timeoutMs,
      snapshot: undefined,
    });
  }

  #watchVote(server: SimServer, rpc: Rpc, reply: OutgoingReply): void {
    if ("error" in reply || reply.message.kind !== "requestVoteResponse" || !reply.message.granted) return;
    if (rpc.message.kind !== "requestVote") throw new Violation(`${server.id} grants a vote to nobody`);
    const { term, candidate } = rpc.message;
    this.checkers.voted({ id: server.id, term, candidate, disk: server.disk.hardState });
  }

  #sendSnapshot(server: SimServer, send: SendSnapshot): void {
    const snapshot = server.disk.findSnapshot({
      index: send.message.lastLogIndex,
      term: send.message.lastLogTerm,
    });
    const { snapshotTimeoutMs } = this.#plan.options;
    const { requestId, to, message } = send;
    this.#sendRpc({
      from: server,
      to: this.#find(to),
      requestId,
      lane: "snapshot",
      message,
      timeoutMs: snapshotTimeoutMs,
      snapshot,
    });
  }

  #sendRpc(o: Omit<Rpc, "incarnation" | "sentMs">): void {
    const rpc: Rpc = { ...o, incarnation: o.from.incarnation, sentMs: this.nowMs };
    this.record(rpc.from, () => `-> ${rpc.to.id} ${renderMessage(rpc.message)}`);
    if (this.network.loses(rpc.from, rpc.to)) return this.#lose(rpc);
    if (rpc.message.kind === "installSnapshot" && rpc.snapshot === undefined) return this.#lose(rpc);
    this.#queue.add(this.network.arrivalMs({ sender: rpc.from, rpc, nowMs: this.nowMs }), {
      kind: "deliver",
      rpc,
      isCopy: false,
    });
    if (!this.network.duplicates()) return;
    this.#queue.add(this.nowMs + this.network.delayMs(), { kind: "deliver", rpc, isCopy: true });
  }

  /** A duplicate is processed normally, but its response is dropped: each request gets one response. */
  #deliver(rpc: Rpc, isCopy: boolean): void {
    const { to } = rpc;
    if (to.core === undefined || rpc.sentMs <= this.#stoppedMs || this.network.isCut(rpc.from, to))
      return isCopy ? undefined : this.#lose(rpc);
    this.#inboundId += 1;
    to.inbound.set(this.#inboundId, isCopy ? undefined : rpc);
    if (rpc.snapshot !== undefined) this.snapshots.arriving.set(this.#inboundId, rpc);
    this.input(to, { kind: "request", inboundId: this.#inboundId, message: rpc.message });
  }

  #respond(rpc: Rpc, reply: OutgoingReply): void {
    const { from, requestId } = rpc;
    if (from.incarnation !== rpc.incarnation) return;
    if (this.network.isCut(rpc.to, from)) return this.#lose(rpc);
    if ("error" in reply) this.input(from, { kind: "failed", requestId, remoteError: reply.error });
    else {
      if (reply.message.kind === "appendEntriesResponse") {
        from.respondedMs.set(rpc.to.id, Math.max(rpc.sentMs, from.respondedMs.get(rpc.to.id) ?? 0));
      }
      this.input(from, { kind: "response", requestId, message: reply.message });
    }
  }

  /** Fails the request at the sender when its timeout expires. */
  #lose(rpc: Rpc): void {
    this.#queue.add(Math.max(this.nowMs, rpc.sentMs + rpc.timeoutMs), { kind: "fail", rpc });
  }

  #find(id: string): SimServer {
    return must(
      this.servers.find((server) => server.id === id),
      "requests go to servers that exist",
    );
  }
}
