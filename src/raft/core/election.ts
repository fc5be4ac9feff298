/**
 * One election round: a pre-vote or a real vote.
 *
 * A pre-vote checks that the server could win before it increments its term. Without it, a partitioned server would
 * keep raising its term and depose a healthy leader on its return (R13).
 *
 * In a real vote the candidate counts its own vote only once it is durable. Otherwise it could crash, vote again in the
 * same term and help to elect a second leader (R2, R3). Source: Ongaro 2014, §3.4 and §9.6.
 */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { term } from "../../domain/log-index.ts";
import type { ServerId } from "./entry.ts";
import type { RequestPreVoteRequest, RequestVoteRequest } from "./messages.ts";
import { rpcTimeoutMs } from "./options.ts";
import type { RaftState } from "./state.ts";

export type ElectionKind = "preVote" | "vote";

/** Matches the error of a peer that does not know pre-votes. */
export function lacksPreVote(remoteError: string | undefined): boolean {
  return hasCode(remoteError, codes.unexpectedCommand);
}

/** Vote tally of one candidate in one round. A set of voters, so duplicate responses count once. */
export class Election {
  readonly kind: ElectionKind;
  readonly leadershipTransfer: boolean;
  /** See `RequestPreVoteRequest`. */
  readonly leaseMs: number | undefined;
  /** Scales the timeout of the requests with the length of the round. */
  timeoutFactor = 1;
  readonly #granted = new Set<ServerId>();
  /** Grants of servers under repair. */
  readonly #provisional = new Set<ServerId>();

  constructor(kind: ElectionKind, leadershipTransfer: boolean, leaseMs?: number) {
    this.leaseMs = leaseMs;
    this.kind = kind;
    this.leadershipTransfer = leadershipTransfer;
  }

  /** Records a grant. Returns true for the first provisional one, after which the nonvoters' opinion matters too. */
  grant(voter: ServerId, isProvisional: boolean): boolean {
    this.#granted.add(voter);
    if (!isProvisional || this.#provisional.has(voter)) return false;
    return this.#provisional.add(voter).size === 1;
  }

  /** Requires a quorum of grants (§3.4). If some are provisional, the others must suffice by `quorumIsIntact`. */
  isWon(state: RaftState): boolean {
    const { voters, latest } = state.membership;
    if (!state.rules.electionIsWon(this.#granted, voters)) return false;
    const isUnanimous = latest.configuration.servers.every(({ id }) => this.#granted.has(id));
    return this.#isIntact(state, isUnanimous);
  }

  /** Tests a won election: a whole quorum may have lost entries that no other server had. */
  mayHaveLostEntries(state: RaftState): boolean {
    return !this.#isIntact(state, false);
  }

  #isIntact({ rules, membership: { voters } }: RaftState, isUnanimous: boolean): boolean {
    if (this.#provisional.size === 0) return true;
    return rules.quorumIsIntact({
      intactCount: voters.filter((id) => this.#granted.has(id) && !this.#provisional.has(id)).length,
      voterCount: voters.length,
      isUnanimous,
    });
  }
}

/**
 * Sends a vote request to the other servers among `ids` and returns the server for each request ID. Real vote requests
 * are held until the new term and the self-vote are durable. Pre-votes change no state and are sent immediately.
 */
export function requestVotes(
  state: RaftState,
  election: Election,
  ids: readonly ServerId[],
): ReadonlyMap<number, ServerId> {
  const requestIds = new Map<number, ServerId>();
  for (const id of ids) {
    const to = state.membership.find(id);
    if (id === state.id || to === undefined) continue;
    const draft = {
      to,
      lane: "control",
      timeoutMs: rpcTimeoutMs(state.options, state.options.electionTimeoutMs * election.timeoutFactor),
      message: election.kind === "preVote" ? preVoteRequest(state, election) : voteRequest(state, election),
    } as const;
    const requestId =
      election.kind === "preVote" ? state.outbox.request(draft) : state.outbox.requestAfterWrite(draft);
    requestIds.set(requestId, id);
  }
  return requestIds;
}

/** Proposes the next term without entering it, so that a failed pre-vote leaves no trace. */
function preVoteRequest(state: RaftState, { leaseMs }: Election): RequestPreVoteRequest {
  return {
    kind: "requestPreVote",
    header: state.header,
    term: term(state.term + 1),
    lastLogIndex: state.log.lastIndex,
    lastLogTerm: state.log.lastTerm,
    ...(leaseMs !== undefined && { leaseMs }),
  };
}

function voteRequest(state: RaftState, election: Election): RequestVoteRequest {
  return {
    kind: "requestVote",
    header: state.header,
    term: state.term,
    candidate: state.address,
    lastLogIndex: state.log.lastIndex,
    lastLogTerm: state.log.lastTerm,
    leadershipTransfer: election.leadershipTransfer,
  };
}
