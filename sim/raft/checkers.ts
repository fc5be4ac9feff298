/**
 * Raft safety checkers with a global view of the cluster.
 *
 * Source: Ongaro & Ousterhout 2014, figure 3 (the five properties), plus the guarantees to clients.
 */
import type { LogIndex, Term } from "../../src/domain/log-index.ts";
import { entryType, type Entry, type HardState, type ServerId } from "../../src/raft/core/entry.ts";
import type { RaftCore } from "../../src/raft/core/core.ts";
import { digestOf, History } from "./history.ts";
import { Violation } from "./violation.ts";

/** A leader's status before a step. */
export interface LeaderBefore {
  readonly term: Term;
  readonly commitIndex: LogIndex;
  readonly configurationIndex: LogIndex;
}

/** One instance per run. Methods throw `Violation`. */
export class Checkers {
  readonly #leaders = new Map<Term, ServerId>();
  readonly history = new History();
  readonly #appliedProposals = new Set<number>();
  readonly #refusedProposals = new Set<number>();
  #lastLeaderTerm = 0;
  #acknowledged = 0;
  #readCount = 0;
  #acknowledgedCount = 0;

  /** Highest index acknowledged to a client. */
  get acknowledgedIndex(): number {
    return this.#acknowledged;
  }
  get appliedIndex(): number {
    return this.history.end?.index ?? 0;
  }
  get leaderCount(): number {
    return this.#leaders.size;
  }

  get lastLeaderTerm(): number {
    return this.#lastLeaderTerm;
  }
  get readCount(): number {
    return this.#readCount;
  }
  get acknowledgedCount(): number {
    return this.#acknowledgedCount;
  }

  /** Election safety, and leader completeness for what has been applied anywhere. */
  becameLeader(id: ServerId, core: RaftCore): void {
    const { term, firstIndex, snapshotTerm, configuration, committedConfiguration } = core.status();
    if (
      ![...configuration.servers, ...committedConfiguration.servers].some(
        (s) => s.id === id && s.suffrage === "voter",
      )
    ) {
      throw new Violation(`membership: ${id} leads and is no voter`);
    }
    const other = this.#leaders.get(term);
    if (other !== undefined && other !== id)
      throw new Violation(`election safety: ${other} and ${id} lead in term ${term}`);
    this.#leaders.set(term, id);
    this.#lastLeaderTerm = Math.max(this.#lastLeaderTerm, term);

    for (const { index, term: entryTerm } of this.history.versions()) {
      const hasEntry = index < firstIndex ? entryTerm <= snapshotTerm : core.termAt(index) === entryTerm;
      if (entryTerm < term && !hasEntry) {
        throw new Violation(
          `leader completeness: ${id} leads in term ${term} without entry ${index} of term ${entryTerm}`,
        );
      }
    }
  }

  /** Checks state machine safety and returns the digest after the entry. `before` is the server's current digest. */
  applied(o: { id: ServerId; after: number; before: number; entry: Entry }): number {
    const { entry } = o;
    if (entry.index !== o.after + 1)
      throw new Violation(`order: ${o.id} applied ${entry.index} after ${o.after}`);
    if (this.history.apply(entry, o.before)) this.#appliedFirst(entry);
    return digestOf(o.before, entry);
  }

  /** Checks that an installed snapshot matches the applied entries, or was forced. */
  installed(id: ServerId, index: LogIndex, digest: number): void {
    if (!this.history.has(index, digest) && this.history.findForced(index, digest) === undefined)
      throw new Violation(`state machine safety: ${id} installed a wrong snapshot at ${index}`);
  }

  /**
   * Checks a leader's step: it commits by counting only entries of its own term, and changes the configuration only
   * after such a commit, one change at a time.
   */
  led(before: LeaderBefore, core: RaftCore): void {
    const s = core.status();
    if (s.role !== "leader" || s.term !== before.term) return;
    if (s.commitIndex > before.commitIndex && core.termAt(s.commitIndex) !== s.term) {
      throw new Violation(`commit: ${s.id} committed ${s.commitIndex} of an earlier term by counting`);
    }
    if (s.configurationIndex === before.configurationIndex) return;
    if (core.termAt(s.commitIndex) !== s.term)
      throw new Violation(`membership: ${s.id} changed it before a commit of its term`);
    if (s.commitIndex < before.configurationIndex)
      throw new Violation(`membership: ${s.id} has two changes under way`);
  }

  /** Checks that a vote is durable before it is sent. */
  voted(o: { id: ServerId; term: Term; candidate: string; disk: HardState }): void {
    const { term, votedFor } = o.disk;
    if (term > o.term || (term === o.term && votedFor === o.candidate)) return;
    throw new Violation(
      `durability: ${o.id} votes for ${o.candidate} in term ${o.term}, its disk says ${votedFor} in ${term}`,
    );
  }

  /** Checks that an acknowledged entry is on the disks of a quorum. */
  acknowledgedOnDisks(o: { entry: Entry; core: RaftCore; holds: (id: ServerId) => boolean }): void {
    const { configuration, configurationIndex, id } = o.core.status();
    // A later configuration says nothing about the quorum that committed the entry.
    if (configurationIndex >= o.entry.index) return;
    const voters = configuration.servers.filter((server) => server.suffrage === "voter");
    const holders = voters.filter((server) => o.holds(server.id)).length;
    if (holders * 2 > voters.length) return;
    throw new Violation(
      `durability: ${id} acknowledged ${o.entry.index}, which ${holders} of ${voters.length} disks hold`,
    );
  }

  acknowledged(index: number): void {
    this.#acknowledgedCount += 1;
    if (index > this.#acknowledged) this.#acknowledged = index;
  }

  refused(proposal: number): void {
    this.#refusedProposals.add(proposal);
    if (this.#appliedProposals.has(proposal))
      throw new Violation(`proposal ${proposal} was refused and applied`);
  }

  /** Checks that a read sees everything acknowledged before it began. */
  verified(o: { id: ServerId; acknowledgedAtStart: number; readIndex: number }): void {
    this.#readCount += 1;
    if (o.readIndex < o.acknowledgedAtStart) {
      throw new Violation(
        `stale read: ${o.id} reads at ${o.readIndex}, but ${o.acknowledgedAtStart} was acknowledged before`,
      );
    }
  }

  /**
   * Checks that a quorum confirmed a read. `responded` reports whether a peer acked a request sent after the read
   * began.
   */
  provedByMajority(core: RaftCore, responded: (id: ServerId) => boolean): void {
    const { configuration, id } = core.status();
    const voters = configuration.servers.filter((server) => server.suffrage === "voter");
    const proofs = voters.filter((server) => server.id === id || responded(server.id)).length;
    if (proofs * 2 <= voters.length)
      throw new Violation(`read: ${id} proved one by ${proofs} of ${voters.length} voters`);
  }

  /** Log matching: logs with the same term at an index agree on all earlier entries. */
  matchLogs(cores: readonly RaftCore[]): void {
    for (const [at, a] of cores.entries()) {
      for (const b of cores.slice(at + 1)) matchPair(a, b);
    }
  }

  #appliedFirst(entry: Entry): void {
    if (entry.type !== entryType.command) return;
    const proposal = proposalOf(entry);
    if (this.#appliedProposals.has(proposal)) throw new Violation(`proposal ${proposal} was applied twice`);
    if (this.#refusedProposals.has(proposal))
      throw new Violation(`proposal ${proposal} was applied and refused`);
    this.#appliedProposals.add(proposal);
  }
}

/** Encodes a unique proposal number as command data. */
export function commandData(proposal: number): Uint8Array {
  return Uint8Array.of(
    proposal & 0xff,
    (proposal >> 8) & 0xff,
    (proposal >> 16) & 0xff,
    (proposal >> 24) & 0xff,
  );
}

function proposalOf(entry: Entry): number {
  return entry.data.reduce((value, byte, at) => value | (byte << (8 * at)), 0);
}

function matchPair(a: RaftCore, b: RaftCore): void {
  const [x, y] = [a.status(), b.status()];
  const first = Math.max(x.firstIndex, y.firstIndex);
  let matches = false;
  for (let index = Math.min(x.lastIndex, y.lastIndex); index >= first; index -= 1) {
    const same = a.termAt(index as LogIndex) === b.termAt(index as LogIndex);
    if (matches && !same)
      throw new Violation(`log matching: ${x.id} and ${y.id} differ at ${index} but agree after it`);
    matches = same;
  }
}
