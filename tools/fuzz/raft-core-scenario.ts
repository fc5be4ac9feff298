/** Fuzz scenario for one Raft core: Byzantine peers, crashes, proposals and timers. */
import { must, unreachable } from "../../src/lib/assert.ts";
import { logIndex, term } from "../../src/domain/log-index.ts";
import type { Effects, Input, OutgoingRequest } from "../../src/raft/core/effects.ts";
import { serverId, type SnapshotEnd, type SnapshotMetadata } from "../../src/raft/core/entry.ts";
import { indexMax, termMax } from "../../src/raft/core/message-problem.ts";
import { protocolVersion, type RaftRequest, type RaftResponse } from "../../src/raft/core/messages.ts";
import type { RaftStatus } from "../../src/raft/core/status.ts";
import { TestServer, type TestStart } from "../../src/raft/core/testing/cluster.ts";
import { configurationCodec } from "../../src/raft/node/configuration-codec.ts";
import type { Choices } from "./choices.ts";
import { ByzantinePeer } from "./byzantine-peer.ts";

const eventsMax = 800;
const snapshotsMax = 2;
const requestsMax = 64;

const options = {
  trailingLogs: 3,
  applyEntriesMax: 5,
  windowEntriesMax: 8,
  windowBytesMax: 64,
  uncommittedEntriesMax: 20,
};

/** Serializes the state that a rejected message must not change. */
function storedState({
  role,
  term: currentTerm,
  votedFor,
  leader,
  lastIndex,
  commitIndex,
  configurationIndex,
}: RaftStatus): string {
  return JSON.stringify([role, currentTerm, votedFor, leader, lastIndex, commitIndex, configurationIndex]);
}

export class RaftCoreScenario {
  readonly #choices: Choices;
  readonly #peer: ByzantinePeer;
  #server: TestServer;
  #snapshots: SnapshotMetadata[] = [];
  #receiving = new Map<number, SnapshotMetadata>();
  #open: OutgoingRequest[] = [];
  #requests = new Set<number>();
  #appliedIndex = 0;
  #terms = new Map<number, number>();
  #commitIndex = 0;
  #term = 0;
  #inboundId = 0;
  #proposalId = 0;
  #plan: { readonly proposalId: number; readonly metadata: SnapshotMetadata } | undefined;

  constructor(choices: Choices) {
    this.#choices = choices;
    const members = choices.pick([["n1", "n2", "n3"], ["n1"], [], ["n1", "n2", "n3", "n4", "n5"]]);
    const terms =
      members.length === 0 ? [] : Array.from({ length: choices.below(4) }, (_, at) => 1 + (at >> 1));
    this.#server = this.#begin({ members, terms });
    const listener = {
      status: () => this.#server.core.status(),
      termAt: (index: number) => this.#server.core.termAt(logIndex(index)),
    };
    const commands = [Uint8Array.of(1), Uint8Array.of(2, 3), new Uint8Array(0), Uint8Array.of(255, 1)];
    this.#peer = new ByzantinePeer(choices, listener, { encode: configurationCodec.encode, commands });
  }

  /** Throws on an invariant violation. */
  run(): void {
    for (let event = 0; event < eventsMax && !this.#choices.isOver; event += 1) this.#event();
    this.#settle();
  }

  #begin(start: TestStart): TestServer {
    const seed = this.#choices.byte();
    const commandProblem = ({ data }: { readonly data: Uint8Array }): string | undefined =>
      data[0] === 255 ? "no command" : undefined;
    return new TestServer({ ...start, seed, options, codec: configurationCodec, commandProblem });
  }

  #event(): void {
    const choices = this.#choices;
    switch (choices.below(16)) {
      case 0:
        this.#server.nowMs += choices.pick([1, 20, 100, 1_500]);
        return void this.#step();
      case 1:
        return this.#reply();
      case 2:
        return this.#reply();
      case 3:
        return this.#currentTerm();
      case 4:
        return this.#transferred();
      case 5:
        return this.#snapshot();
      case 6:
        return choices.chance(1, 4) ? this.#restart() : this.#sync();
      case 7:
      case 8:
        return this.#sync();
      default:
        return this.#send(this.#peer.request());
    }
  }

  #send(message: RaftRequest): void {
    this.#inboundId += 1;
    this.#requests.add(this.#inboundId);
    const before = this.#server.core.status();
    const effects = this.#step({ kind: "request", inboundId: this.#inboundId, message });

    // A server that finds its snapshot contradicted stops reporting a leader (R16).
    const after = this.#server.core.status();
    const expected = after.isDiverged ? { ...before, leader: undefined } : before;
    this.#expect(
      effects.refused.length === 0 || storedState(expected) === storedState(after),
      "a refused request changes nothing",
    );
  }

  #reply(): void {
    const [request] = this.#open.splice(this.#choices.below(Math.max(1, this.#open.length)), 1);
    if (request === undefined) return;
    const { requestId } = request;
    if (this.#choices.chance(1, 5)) {
      const remoteError = this.#choices.pick(["unexpected command", "nonsense"]);
      return void this.#step({ kind: "failed", requestId, remoteError });
    }
    const before = storedState(this.#server.core.status());
    const { refused } = this.#step({ kind: "response", requestId, message: this.#response(request) });
    // A rejected response counts as lost: at most it ends a transfer or slows a follower.
    this.#expect(
      refused.length === 0 || before === storedState(this.#server.core.status()),
      "a refused answer changes nothing",
    );
  }

  #response({ to, message }: OutgoingRequest): RaftResponse {
    const choices = this.#choices;
    const header = { protocolVersion, id: to };
    const currentTerm = "term" in message ? message.term : this.#server.core.status().term;
    const common = { header, term: term(choices.chance(1, 6) ? choices.number(currentTerm) : currentTerm) };
    const yes = choices.chance(2, 3);
    switch (message.kind) {
      case "appendEntries": {
        const lastLog = logIndex(
          choices.chance(1, 2) ? message.prevLogIndex : choices.number(message.prevLogIndex),
        );
        const noRetryBackoff = choices.chance(1, 2);
        return { kind: "appendEntriesResponse", ...common, lastLog, success: yes, noRetryBackoff };
      }
      case "requestVote":
        return { kind: "requestVoteResponse", ...common, granted: yes };
      case "requestPreVote":
        return { kind: "requestPreVoteResponse", ...common, granted: yes };
      case "installSnapshot":
        return { kind: "installSnapshotResponse", ...common, success: yes };
      case "timeoutNow":
        return { kind: "timeoutNowResponse", header };
      default:
        return unreachable(message);
    }
  }

  /** Performs a random local operation. */
  #currentTerm(): void {
    const choices = this.#choices;
    this.#proposalId += 1;
    const proposalId = this.#proposalId;
    const id = serverId(choices.pick(["n1", "n2", "n3", "n6"]));
    const requestOptions: readonly Input[] = [
      { kind: "propose", proposalId, entries: [{ type: 0, data: choices.bytes(choices.below(4)) }] },
      { kind: "verifyLeader", proposalId },
      { kind: "changeConfiguration", proposalId, change: { kind: "addVoter", id, address: `${id}:8300` } },
      { kind: "changeConfiguration", proposalId, change: { kind: "removeServer", id } },
      { kind: "changeConfiguration", proposalId, change: { kind: "demoteVoter", id } },
      { kind: "transferLeadership", proposalId },
      { kind: "planRestore", proposalId, index: logIndex(choices.number(this.#commitIndex)) },
      { kind: "bootstrap", proposalId, configuration: this.#peer.configuration() },
    ];
    const { outcomes } = this.#step(choices.pick(requestOptions));
    for (const outcome of outcomes)
      if (outcome.kind === "restorePlanned")
        this.#plan = { proposalId: outcome.proposalId, metadata: outcome.metadata };
    if (this.#plan === undefined || choices.chance(1, 2)) return;
    const plan = this.#plan;
    this.#plan = undefined;
    if (!this.#server.core.isRestoring(plan.proposalId) || choices.chance(1, 4))
      return void this.#step({ kind: "restoreFailed", proposalId: plan.proposalId });
    this.#keep(plan.metadata);
    this.#appliedIndex = plan.metadata.index;
    this.#step({ kind: "restored", proposalId: plan.proposalId });
  }

  /** Completes or fails a snapshot transfer. */
  #transferred(): void {
    const inboundId = this.#choices.pick([...this.#receiving.keys()]);
    const metadata = this.#receiving.get(inboundId);
    if (metadata === undefined) return;
    this.#receiving.delete(inboundId);
    const ok = this.#choices.chance(4, 5);
    if (ok) this.#keep(metadata);
    this.#step({ kind: "snapshotReceived", inboundId, ok });
  }

  #snapshot(): void {
    const snapshot = this.#server.core.snapshotMetadata();
    if (snapshot === undefined) return;
    this.#keep(snapshot);
    this.#step({ kind: "snapshotTaken", snapshot });
  }

  /** Retains the two newest snapshots by term and index, like the real store. */
  #keep(metadata: SnapshotMetadata): void {
    this.#snapshots = [metadata, ...this.#snapshots]
      .toSorted((a, b) => b.term - a.term || b.index - a.index)
      .slice(0, snapshotsMax);
  }

  #drop(end: SnapshotEnd): void {
    this.#snapshots = this.#snapshots.filter(
      ({ index, term: snapshotTerm }) => index !== end.index || snapshotTerm !== end.term,
    );
  }

  /** Simulates a crash, which loses unsynced writes. */
  #restart(): void {
    const { log, hardState, nowMs } = this.#server;
    const [snapshot] = this.#snapshots;
    const end = snapshot?.index ?? 0;
    this.#expect(
      log.firstIndex <= end + 1,
      `the log begins at ${log.firstIndex}, the newest snapshot ends at ${end}`,
    );
    const start = { log, ...(snapshot === undefined ? {} : { snapshot }) };
    const { votedFor } = hardState;
    const hard = { term: hardState.term, ...(votedFor === undefined ? {} : { votedFor }) };
    this.#server = this.#begin({ ...start, hardState: hard });
    this.#server.nowMs = nowMs;
    this.#open = [];
    this.#requests.clear();
    this.#receiving.clear();
    // Entries that a Byzantine leader reported as committed may not have been.
    this.#terms.clear();
    this.#appliedIndex = end;
    this.#commitIndex = 0;
    this.#term = 0;
    this.#plan = undefined;
    this.#watch(this.#server.effects);
    // The clock continues from before the crash.
    this.#step();
  }

  #sync(): void {
    this.#watch(this.#server.sync());
  }

  #step(...inputs: readonly Input[]): Effects {
    const effects = this.#server.step(...inputs);
    this.#watch(effects);
    return effects;
  }

  #watch(effects: Effects): void {
    for (const { inboundId, message } of effects.receiveSnapshot) {
      const { lastLogIndex: index, lastLogTerm, configuration, configurationIndex } = message;
      this.#receiving.set(inboundId, { index, term: lastLogTerm, configuration, configurationIndex });
    }
    for (const end of effects.dropSnapshots) this.#drop(end);
    if (effects.installSnapshot !== undefined) this.#appliedIndex = effects.installSnapshot.index;
    for (const { index, term: entryTerm } of effects.apply) {
      this.#expect(index === this.#appliedIndex + 1, `${index} is applied after ${this.#appliedIndex}`);
      this.#appliedIndex = index;
      this.#terms.set(index, entryTerm);
    }
    for (const { requestId, to, message } of effects.sendSnapshot)
      this.#open.push({
        kind: "request",
        requestId,
        to,
        address: "",
        lane: "control",
        timeoutMs: 1,
        message,
      });
    this.#take();
    const { term: currentTerm, commitIndex } = this.#server.core.status();
    this.#expect(
      currentTerm >= this.#term && currentTerm <= termMax,
      `term ${currentTerm} after ${this.#term}`,
    );
    this.#expect(commitIndex >= this.#commitIndex, `commit index ${commitIndex} after ${this.#commitIndex}`);
    this.#term = currentTerm;
    this.#commitIndex = commitIndex;
  }

  /** Collects sent messages: requests await a response, and each inbound request gets only one. */
  #take(): void {
    for (const outgoing of this.#server.sent.splice(0)) {
      if (outgoing.kind === "request") this.#open.push(outgoing);
      else this.#expect(this.#requests.delete(outgoing.inboundId), `${outgoing.inboundId} is answered once`);
    }
    // Fails the oldest requests when too many are open.
    while (this.#open.length > requestsMax) {
      const { requestId } = must(this.#open.shift(), "there are too many");
      this.#step({ kind: "failed", requestId });
    }
  }

  /** After a sync, every request must be answered, applied entries unchanged, and a correct leader accepted. */
  #settle(): void {
    for (let turn = 0; turn < 3; turn += 1) this.#sync();
    for (const inboundId of this.#requests)
      this.#expect(this.#receiving.has(inboundId), `${inboundId} has no answer`);
    for (const [index, entryTerm] of this.#terms) {
      const now = this.#server.core.termAt(logIndex(index));
      this.#expect(now === undefined || now === entryTerm, `entry ${index} was applied, and is another now`);
    }
    const { term: last, lastIndex } = this.#server.core.status();
    // No progress is possible at the maximum term or index.
    if (last >= termMax || lastIndex >= indexMax) return;
    const honest = this.#peer.honest();
    const before = this.#server.effects.refused.length;
    this.#expect(before === 0, "nothing is refused without a message");
    this.#send(honest);
    this.#sync();
    const { commitIndex } = this.#server.core.status();
    this.#expect(
      commitIndex === honest.leaderCommit,
      `a correct leader commits ${honest.leaderCommit}, not ${commitIndex}`,
    );
  }

  #expect(holds: boolean, claim: string): void {
    if (!holds) throw new Error(claim);
  }
}
