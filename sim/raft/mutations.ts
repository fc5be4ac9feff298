/** Injected bugs, one broken Raft rule each, that prove that the simulator detects failures. */
import { term } from "../../src/domain/log-index.ts";
import { defaultRules, type Rules } from "../../src/raft/core/rules.ts";

/** A broken rule. */
export interface Mutation {
  readonly name: string;
  /** Production impact. */
  readonly harm: string;
  readonly rules: Rules;
}

interface MutationPlan {
  readonly harm: string;
  readonly rules: Partial<Rules>;
}

function mutation(name: string, { harm, rules }: MutationPlan): Mutation {
  return { name, harm, rules: { ...defaultRules, ...rules } };
}

/** Every mutation, in the order of `Rules`. */
export const mutations: readonly Mutation[] = [
  mutation("stays in its role when it sees a newer term", {
    harm: "a deposed leader goes on",
    rules: { isNewerTerm: () => false },
  }),
  mutation("votes for a candidate with an older log", {
    harm: "committed entries are overwritten",
    rules: { isUpToDate: () => true },
  }),
  mutation("votes twice in a term", {
    harm: "two leaders in a term",
    rules: { mayVote: () => true },
  }),
  mutation("forgets its vote in a crash", {
    harm: "two leaders in a term",
    rules: { voteToPersist: () => undefined },
  }),
  mutation("wins an election with any two votes", {
    harm: "two leaders in a term",
    rules: { electionIsWon: (granted, voters) => granted.size >= Math.min(2, voters.length) },
  }),
  mutation("trusts a server that has lost its log", {
    harm: "acknowledged writes are erased from the intact servers",
    rules: { quorumIsIntact: () => true },
  }),
  mutation("counts nonvoters", {
    harm: "agreement by those who have no say",
    rules: { isVoter: () => true },
  }),
  mutation("accepts entries wherever they fall", {
    harm: "logs that differ",
    rules: { previousMatches: () => true },
  }),
  mutation("cuts the log at every append", {
    harm: "stored entries vanish",
    rules: { countPresent: () => 0 },
  }),
  mutation("keeps entries that conflict", {
    harm: "logs that differ",
    rules: {
      countPresent: (entries, termAt) => entries.filter((entry) => termAt(entry.index) !== undefined).length,
    },
  }),
  mutation("commits what the leader committed, matched or not", {
    harm: "another entry is applied",
    rules: { followerCommit: (leaderCommit) => leaderCommit },
  }),
  mutation("answers before the disk has synced", {
    harm: "acknowledged entries are lost in a crash",
    rules: { replyWaitsForDisk: () => false },
  }),
  mutation("counts the leader's entries before they are on its disk", {
    harm: "acknowledged entries are lost in a crash",
    rules: { leaderMatch: (_durable, last) => last },
  }),
  mutation("commits what any one server has", {
    harm: "acknowledged entries are lost",
    rules: { storedByMajority: (matches) => Math.max(...matches) },
  }),
  mutation("commits an old term's entry by counting", {
    harm: "the case of figure 8: a committed entry is overwritten",
    rules: { mayCommitByCounting: () => true },
  }),
  mutation("applies what is not committed", {
    harm: "state machines differ",
    rules: { applyThrough: (_commit, last) => last },
  }),
  mutation("lets configuration changes overlap", {
    harm: "two majorities that do not meet",
    rules: { mayChangeConfiguration: () => true },
  }),
  mutation("changes the configuration before an entry of its term is committed", {
    harm: "two majorities that do not meet (the error in the thesis, corrected in 2015)",
    rules: { mayChangeConfiguration: (o) => o.commitIndex >= o.configurationIndex },
  }),
  mutation("proves a read without asking anybody", {
    harm: "stale reads",
    rules: { readIsConfirmed: () => true },
  }),
  mutation("never steps down", {
    harm: "a leader that is cut off never notices",
    rules: { stepDownMs: () => Infinity },
  }),
  mutation("steps down at the end of its lease", {
    harm: "a short pause causes an election",
    rules: { stepDownMs: (options) => options.leaderLeaseTimeoutMs },
  }),
  mutation("appends while it is cut off", {
    harm: "writes that a successor could take fail with an unknown outcome",
    rules: { cutOffMs: () => Infinity },
  }),
  mutation("starts its timer before its vote is durable", {
    harm: "slow disks waste terms",
    rules: { timerWaitsForDisk: () => false },
  }),
  mutation("never lengthens its rounds", {
    harm: "a candidate never waits for a slower voter",
    rules: { roundFactor: () => 1 },
  }),
  mutation("does not wait for the lease of a leader that refuses connections", {
    harm: "a leader behind a firewall serves stale reads",
    rules: { leaseWaitMs: () => 0 },
  }),
  mutation("loses the term of a snapshot", {
    harm: "entries after a snapshot attach to nothing",
    rules: { snapshotTerm: () => term(0) },
  }),
  mutation("takes all entries below its snapshot for compacted", {
    harm: "after an interrupted restore, it acknowledges entries without storing them",
    rules: { areContradictory: () => false },
  }),
  mutation("accepts the heartbeats of a leader that contradicts its snapshot", {
    harm: "a leader keeps its lease through a server that stores nothing",
    rules: { remembersDivergence: () => false },
  }),
  mutation("installs a snapshot after its sender's term", {
    harm: "an interrupted restore replaces the successor's entries",
    rules: { mayInstallSnapshot: () => true },
  }),
  mutation("starts from a snapshot that it was about to drop", {
    harm: "a crash replaces the successor's entries",
    rules: { isAbandoned: () => false },
  }),
  mutation("campaigns right after it has lost its quorum", {
    harm: "a leader with a recurring fault is elected again",
    rules: { campaignAfterStepDownMs: (options) => options.electionTimeoutMs },
  }),
  mutation("waits three timeouts after it has lost its quorum", {
    harm: "the only server that can win delays the election",
    rules: { campaignAfterStepDownMs: (options) => 3 * options.electionTimeoutMs },
  }),
];
