/** Checks when one server campaigns, appends and steps down, by its own clock (R12, R22 to R24). */
import type { RaftCore } from "../../src/raft/core/core.ts";
import type { Effects, Input } from "../../src/raft/core/effects.ts";
import type { RaftOptions } from "../../src/raft/core/options.ts";
import type { RaftStatus } from "../../src/raft/core/status.ts";
import { Violation } from "./violation.ts";

export class TimingChecker {
  readonly #core: RaftCore;
  readonly #options: RaftOptions;
  #before: RaftStatus;
  #nowMs = 0;
  #leaseEndMs = 0;
  /** Token of the write that holds a vote, until it is durable or a leader is heard. */
  #voteToken: number | undefined;
  /** Earliest campaign of a leader that has lost its quorum, until an input may have reset its timer. */
  #campaignFromMs: number | undefined;

  constructor(core: RaftCore, options: RaftOptions) {
    this.#core = core;
    this.#options = options;
    this.#before = core.status();
  }

  /** Call after each step. Throws `Violation`. */
  check(inputs: readonly Input[], effects: Effects): void {
    const status = this.#core.status();
    const accepted = inputs.filter(
      (one) => one.kind !== "request" || !effects.refused.some(({ message }) => message === one.message),
    );
    for (const input of accepted) this.#observe(input, status);

    const problem =
      this.#campaignProblem(effects) ??
      this.#leaderProblem(status, effects) ??
      this.#formerLeaderProblem(status, inputs);
    if (problem !== undefined) throw new Violation(`timing: ${status.id} ${problem}`);
    const hasVoted = status.term > this.#before.term && status.votedFor !== undefined;
    if (hasVoted && !inputs.some(isFromLeader)) this.#voteToken = effects.write?.token;
    this.#before = status;
  }

  #observe(input: Input, { term }: RaftStatus): void {
    if (input.kind === "clock") this.#nowMs = input.nowMs;
    if (isFromLeader(input) || (input.kind === "written" && input.token >= (this.#voteToken ?? 0)))
      this.#voteToken = undefined;
    if (input.kind !== "request") return;
    const { message } = input;
    if (message.kind === "timeoutNow") this.#leaseEndMs = 0;
    if (message.kind === "appendEntries" && message.term === term)
      this.#leaseEndMs = Math.max(this.#leaseEndMs, this.#nowMs + (message.leaseMs ?? 0));
  }

  #campaignProblem({ send }: Effects): string | undefined {
    // A provisional grant makes a round ask the nonvoters later.
    const { servers } = this.#before.configuration;
    const startsRound = send.some(
      (one) =>
        one.kind === "request" &&
        one.message.kind === "requestPreVote" &&
        servers.some(({ id, suffrage }) => id === one.to && suffrage === "voter"),
    );
    if (!startsRound) return undefined;
    if (this.#nowMs < this.#leaseEndMs) return "campaigns within its leader's lease";
    return this.#voteToken === undefined ? undefined : "campaigns before its vote is durable";
  }

  #formerLeaderProblem(status: RaftStatus, inputs: readonly Input[]): string | undefined {
    const { electionTimeoutMs } = this.#options;
    const { quorumContactMs, configurationIndex, committedConfigurationIndex, term } = this.#before;
    const isDisturbed = inputs.some(
      ({ kind }) => kind !== "clock" && kind !== "failed" && kind !== "propose",
    );
    if (isDisturbed || status.diskProblem !== undefined) {
      this.#campaignFromMs = undefined;
      return undefined;
    }

    const hasSteppedDown = status.role !== "leader" && status.term === term;
    if (
      quorumContactMs !== undefined &&
      hasSteppedDown &&
      configurationIndex === committedConfigurationIndex
    ) {
      this.#campaignFromMs = Math.max(quorumContactMs + 2 * electionTimeoutMs, this.#nowMs + 1);
    }
    if (this.#campaignFromMs === undefined) return undefined;

    const waitedMs = this.#nowMs - this.#campaignFromMs;
    if (status.role === "follower") {
      return waitedMs > electionTimeoutMs / 2 ? "campaigns late after the loss of its quorum" : undefined;
    }
    this.#campaignFromMs = undefined;
    return waitedMs < 0 ? "campaigns before its followers after the loss of its quorum" : undefined;
  }

  #leaderProblem(status: RaftStatus, { outcomes }: Effects): string | undefined {
    const { quorumContactMs, term, configurationIndex, snapshotIndex } = this.#before;
    if (quorumContactMs === undefined || status.term !== term) return undefined;
    // Another configuration has another quorum, and a restore appends when its snapshot is stored.
    if (status.configurationIndex !== configurationIndex || status.snapshotIndex !== snapshotIndex)
      return undefined;
    const silenceMs = this.#nowMs - (status.quorumContactMs ?? quorumContactMs);
    if (silenceMs > this.#options.leaderLeaseTimeoutMs && status.role === "leader")
      return outcomes.some(({ kind }) => kind === "proposed") ? "appends while it is cut off" : undefined;
    const isVoter = status.configuration.servers.some(
      ({ id, suffrage }) => id === status.id && suffrage === "voter",
    );
    const isEarly = status.role !== "leader" && isVoter && silenceMs <= this.#options.electionTimeoutMs;
    return isEarly ? "steps down before an election timeout" : undefined;
  }
}

function isFromLeader(input: Input): boolean {
  if (input.kind !== "request") return input.kind === "snapshotReceived";
  return input.message.kind === "appendEntries" || input.message.kind === "installSnapshot";
}
