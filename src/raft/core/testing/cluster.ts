/** Test harness for Raft cores. The test triggers every message delivery and disk sync. */
import { must } from "../../../lib/assert.ts";
import { monotonicMs } from "../../../lib/clock.ts";
import { logIndex, term, type LogIndex, type Term } from "../../../domain/log-index.ts";
import { seededRng } from "../../../lib/rng.ts";
import { RaftCore } from "../core.ts";
import type {
  Effects,
  Input,
  LogWrite,
  Outcome,
  Outgoing,
  OutgoingRequest,
  SendSnapshot,
} from "../effects.ts";
import {
  entryType,
  type Configuration,
  type ConfigurationCodec,
  type Entry,
  type HardState,
  type LogEnd,
  type LogView,
  type ServerId,
  type SnapshotMetadata,
  type Suffrage,
} from "../entry.ts";
import { checkInvariants } from "./invariants.ts";
import { protocolVersion, type RaftRequest, type RaftResponse } from "../messages.ts";
import { defaultRaftOptions, type RaftOptions } from "../options.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Configurations as JSON. */
export const jsonCodec: ConfigurationCodec = {
  encode: (configuration) => encoder.encode(JSON.stringify(configuration)),
  decode: (data) => JSON.parse(decoder.decode(data)) as Configuration,
};

/** A log in memory that holds exactly the writes it was given. */
export class TestLog implements LogView {
  #entries: Entry[] = [];
  #first = 1;

  get firstIndex(): LogIndex {
    return logIndex(this.#first);
  }
  get lastIndex(): LogIndex {
    return logIndex(this.#first + this.#entries.length - 1);
  }
  termAt(index: LogIndex): Term | undefined {
    return this.#entries[index - this.#first]?.term;
  }
  entries(from: LogIndex, through: LogIndex, bytesMax: number): readonly Entry[] {
    let bytes = 0;
    const found = this.#entries.slice(from - this.#first, through - this.#first + 1);
    return found.filter((entry, at) => at === 0 || (bytes += entry.data.length) <= bytesMax);
  }
  write(write: Pick<LogWrite, "restartAfter" | "truncateFrom" | "entries">): void {
    if (write.restartAfter !== undefined) {
      this.#entries = [];
      this.#first = write.restartAfter + 1;
    }
    if (write.truncateFrom !== undefined) {
      this.#entries = this.#entries.slice(0, write.truncateFrom - this.#first);
    }
    this.#entries.push(...write.entries);
  }
  compact(through: LogIndex): void {
    this.#entries = this.#entries.slice(through + 1 - this.#first);
    this.#first = through + 1;
  }
}

/** Builds a configuration from names: "n1" is a voter, "n2?" a nonvoter. */
export function configurationOf(...names: readonly string[]): Configuration {
  return {
    servers: names.map((name) => {
      const id = name.replace("?", "");
      const suffrage: Suffrage = name.endsWith("?") ? "nonvoter" : "voter";
      return { id: id as ServerId, address: `${id}:8300`, suffrage };
    }),
  };
}

/** Commands with these terms at 1, 2, …; the data is the index. */
export function commands(...terms: readonly number[]): Entry[] {
  return terms.map((value, at) => ({
    index: logIndex(at + 1),
    term: term(value),
    type: entryType.command,
    data: Uint8Array.of(at + 1),
  }));
}

/** Initial state of a test server. */
export interface TestStart {
  readonly id?: string;
  /** Names as for `configurationOf`. Stored in the snapshot or in the entry before `terms`. */
  readonly members?: readonly string[];
  /** Terms of the entries after the configuration's, which is entry 1 of term 1. */
  readonly terms?: readonly number[];
  readonly hardState?: {
    readonly term: number;
    readonly votedFor?: string;
    readonly repair?: LogEnd;
    readonly clusterId?: string;
  };
  readonly newClusterId?: string;
  readonly wasMember?: boolean;
  readonly snapshot?: SnapshotMetadata;
  /** An existing log, used instead of `members` and `terms`. */
  readonly log?: TestLog;
  readonly options?: Partial<RaftOptions>;
  /** Default: JSON. */
  readonly codec?: ConfigurationCodec;
  readonly commandProblem?: (entry: Entry) => string | undefined;
  readonly electsEarly?: () => boolean;
  readonly seed?: number;
}

/** A core with a fake disk. `step` records the effects, and writes become durable only on `sync`. */
export class TestServer {
  readonly id: ServerId;
  readonly log: TestLog;
  readonly core: RaftCore;
  readonly applied: Entry[] = [];
  readonly outcomes: Outcome[] = [];
  readonly sent: Outgoing[] = [];
  readonly sentSnapshots: SendSnapshot[] = [];
  hardState: HardState;
  effects: Effects;
  nowMs = 0;
  #writes: LogWrite[] = [];
  #held: { readonly token: number; readonly outgoing: readonly Outgoing[] }[] = [];
  #token = 0;
  #inboundId = 0;

  constructor(start: TestStart) {
    this.id = (start.id ?? "n1") as ServerId;
    this.log = start.log ?? logOf(start);
    const lastTerm = this.log.termAt(this.log.lastIndex) ?? start.snapshot?.term ?? 0;
    this.hardState = {
      ...start.hardState,
      term: term(start.hardState?.term ?? lastTerm),
      votedFor: start.hardState?.votedFor,
    };

    this.core = new RaftCore({
      id: this.id,
      address: `${this.id}:8300`,
      options: { ...defaultRaftOptions, ...start.options },
      rng: seededRng(start.seed ?? 1),
      codec: start.codec ?? jsonCodec,
      ...(start.commandProblem === undefined ? {} : { commandProblem: start.commandProblem }),
      log: this.log,
      hardState: this.hardState,
      snapshot: start.snapshot,
      wasMember: start.wasMember,
      electsEarly: start.electsEarly,
      newClusterId: start.newClusterId,
      nowMs: monotonicMs(0),
    });
    this.effects = this.step();
  }

  /** Steps the core and executes the effects that need no disk. */
  step(...inputs: readonly Input[]): Effects {
    const effects = this.core.step([{ kind: "clock", nowMs: monotonicMs(this.nowMs) }, ...inputs]);
    const problems = checkInvariants(this.core);
    if (problems.length > 0) throw new Error(problems.join("; "));

    this.sent.push(...effects.send);
    this.sentSnapshots.push(...effects.sendSnapshot);
    if (effects.write !== undefined) {
      this.#writes.push(effects.write);
      this.#token = effects.write.token;
    }
    if (effects.sendAfterWrite.length > 0) {
      this.#held.push({ token: this.#token, outgoing: effects.sendAfterWrite });
    }

    this.applied.push(...effects.apply);
    this.outcomes.push(...effects.outcomes);
    if (effects.compactThrough !== undefined) this.log.compact(effects.compactThrough);
    this.effects = effects;
    return effects;
  }

  /** Makes all writes durable and notifies the core. */
  sync(): Effects {
    const last = this.#writes.at(-1);
    for (const write of this.#writes) {
      this.log.write(write);
      this.hardState = write.hardState ?? this.hardState;
    }
    this.#writes = [];
    for (const { outgoing } of this.#held) this.sent.push(...outgoing);
    this.#held = [];
    return last === undefined ? this.step() : this.step({ kind: "written", token: last.token });
  }

  /** Advances the time in one jump. */
  pass(ms: number): Effects {
    this.nowMs += ms;
    return this.step();
  }

  /** Delivers a peer's request and returns its inbound ID. */
  receive(message: RaftRequest): number {
    this.#inboundId += 1;
    this.step({ kind: "request", inboundId: this.#inboundId, message });
    return this.#inboundId;
  }

  /** Delivers a peer's request, syncs and returns the reply. */
  send(message: RaftRequest): RaftResponse | string | undefined {
    const inboundId = this.receive(message);
    this.sync();
    return this.replyTo(inboundId);
  }

  /** Returns the reply to `inboundId`, if it was sent. */
  replyTo(inboundId: number): RaftResponse | string | undefined {
    const reply = this.sent.find((o) => o.kind === "reply" && o.inboundId === inboundId);
    if (reply?.kind !== "reply") return undefined;
    return "error" in reply ? reply.error : reply.message;
  }

  /** Returns the requests sent since the last call. */
  takeRequests(): OutgoingRequest[] {
    const requests = this.sent.filter((o) => o.kind === "request");
    this.sent.length = 0;
    return requests;
  }

  /** Campaigns and grants the vote requests until this server is leader. */
  elect(): void {
    for (let turn = 0; turn < 50 && this.core.status().role !== "leader"; turn += 1) {
      if (this.core.status().role === "follower") this.pass(2_000);
      this.sync();
      for (const request of this.takeRequests()) this.#grant(request);
    }
    if (this.core.status().role !== "leader") throw new Error("the election was not won");
    this.outcomes.length = 0;
  }

  #grant(request: OutgoingRequest): void {
    const header = { protocolVersion, id: request.to };
    const { message, requestId } = request;
    if (message.kind === "requestPreVote") {
      const response = { kind: "requestPreVoteResponse", header, term: message.term, granted: true } as const;
      this.step({ kind: "response", requestId, message: response });
    } else if (message.kind === "requestVote") {
      const response = { kind: "requestVoteResponse", header, term: message.term, granted: true } as const;
      this.step({ kind: "response", requestId, message: response });
    }
  }

  /** Acknowledges every AppendEntries sent, or only those sent to `from`. */
  acknowledge(...from: readonly string[]): void {
    for (const request of this.takeRequests()) {
      const { requestId, to, message } = request;
      if (message.kind !== "appendEntries") continue;
      if (from.length > 0 && !from.includes(to)) this.sent.push(request);
      else this.respond(requestId, { to, success: true });
    }
  }

  /** Answers one AppendEntries. */
  respond(
    requestId: number,
    o: { to: string; success: boolean; lastLog?: number; term?: number; lacksRoom?: boolean },
  ): Effects {
    return this.step({
      kind: "response",
      requestId,
      message: {
        kind: "appendEntriesResponse",
        header: { protocolVersion, id: o.to as ServerId },
        term: term(o.term ?? this.core.status().term),
        lastLog: logIndex(o.lastLog ?? 0),
        success: o.success,
        noRetryBackoff: !o.success,
        ...(o.lacksRoom === true && { lacksRoom: true }),
      },
    });
  }

  /** Proposes one command; returns the outcome. */
  propose(...data: readonly number[]): Outcome {
    const entries = (data.length === 0 ? [0] : data).map((byte) => ({
      type: entryType.command,
      data: Uint8Array.of(byte),
    }));
    const effects = this.step({ kind: "propose", proposalId: 99, entries });
    return must(
      effects.outcomes.find((o) => o.proposalId === 99),
      "a proposal is answered at once",
    );
  }

  termsOfLog(): (number | undefined)[] {
    const { firstIndex, lastIndex } = this.core.status();
    return Array.from({ length: lastIndex - firstIndex + 1 }, (_, at) =>
      this.core.termAt(logIndex(firstIndex + at)),
    );
  }
}

function logOf(start: TestStart): TestLog {
  const members = start.members ?? ["n1", "n2", "n3"];
  const entries =
    members.length === 0 || start.snapshot !== undefined ? [] : [configurationEntry(members, start.codec)];
  for (const value of start.terms ?? []) {
    const index = logIndex((start.snapshot?.index ?? 0) + entries.length + 1);
    entries.push({ index, term: term(value), type: entryType.command, data: Uint8Array.of(index) });
  }
  const log = new TestLog();
  log.write({ restartAfter: start.snapshot?.index, truncateFrom: undefined, entries });
  return log;
}

function configurationEntry(members: readonly string[], codec = jsonCodec): Entry {
  return {
    index: logIndex(1),
    term: term(1),
    type: entryType.configuration,
    data: codec.encode(configurationOf(...members)),
  };
}

/** Builds an AppendEntries request, from "n2" by default. */
export function appendFrom(o: {
  term: number;
  from?: string;
  previous?: readonly [index: number, term: number];
  terms?: readonly number[];
  commit?: number;
}): RaftRequest {
  const from = o.from ?? "n2";
  const [index, previousTerm] = o.previous ?? [0, 0];
  return {
    kind: "appendEntries",
    header: { protocolVersion, id: from as ServerId, address: `${from}:8300` },
    term: term(o.term),
    leader: `${from}:8300`,
    prevLogIndex: logIndex(index),
    prevLogTerm: term(previousTerm),
    entries: (o.terms ?? []).map((value, at) => ({
      index: logIndex(index + 1 + at),
      term: term(value),
      type: entryType.command,
      data: Uint8Array.of(index + 1 + at),
    })),
    leaderCommit: logIndex(o.commit ?? 0),
  };
}

/** Builds a vote request, from "n2" by default. `last` is the candidate's last index and term. */
export function voteFrom(o: {
  term: number;
  from?: string;
  last: readonly [index: number, term: number];
  transfer?: boolean;
}): RaftRequest {
  const from = o.from ?? "n2";
  return {
    kind: "requestVote",
    header: { protocolVersion, id: from as ServerId, address: `${from}:8300` },
    term: term(o.term),
    candidate: `${from}:8300`,
    lastLogIndex: logIndex(o.last[0]),
    lastLogTerm: term(o.last[1]),
    leadershipTransfer: o.transfer ?? false,
  };
}

/** Builds a pre-vote request, from "n2" by default. */
export function preVoteFrom(o: {
  term: number;
  from?: string;
  last: readonly [number, number];
}): RaftRequest {
  const from = o.from ?? "n2";
  return {
    kind: "requestPreVote",
    header: { protocolVersion, id: from as ServerId, address: `${from}:8300` },
    term: term(o.term),
    lastLogIndex: logIndex(o.last[0]),
    lastLogTerm: term(o.last[1]),
  };
}
