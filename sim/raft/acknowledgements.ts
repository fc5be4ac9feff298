/** Checks that a follower acknowledges only what it has stored, keeps it, and rejects only with reason. */
import { logIndex } from "../../src/domain/log-index.ts";
import type { Effects, Input, OutgoingReply } from "../../src/raft/core/effects.ts";
import type { LogEnd } from "../../src/raft/core/entry.ts";
import type { RaftRequest } from "../../src/raft/core/messages.ts";
import type { Checkers } from "./checkers.ts";
import type { SimServer } from "./sim-server.ts";
import { Violation } from "./violation.ts";

interface Step {
  readonly inputs: readonly Input[];
  readonly effects: Effects;
}

/** Call when a reply leaves. */
export function checkAcknowledgement(server: SimServer, request: RaftRequest, reply: OutgoingReply): void {
  if (request.kind !== "appendEntries" && request.kind !== "installSnapshot") return;
  if ("error" in reply || !("success" in reply.message) || !reply.message.success) return;

  const end: LogEnd =
    request.kind === "installSnapshot"
      ? { index: request.lastLogIndex, term: request.lastLogTerm }
      : {
          index: logIndex(request.prevLogIndex + request.entries.length),
          term: request.entries.at(-1)?.term ?? request.prevLogTerm,
        };
  // A later leader may have replaced the entries while the reply waited for the disk.
  if (end.index === 0 || server.running.status().term > request.term) return;

  if (!server.disk.holds(end)) {
    throw new Violation(
      `durability: ${server.id} acknowledges ${end.index} of term ${end.term} without storing it`,
    );
  }
  if (end.term === request.term) server.acknowledged = end;
}

/** Call after each step. Only a later leader may replace an acknowledged entry. */
export function checkRetention({ id, acknowledged, running }: SimServer, checkers: Checkers): void {
  if (acknowledged?.term !== checkers.lastLeaderTerm) return;

  const { lastIndex, lastTerm } = running.status();
  if (lastTerm < acknowledged.term || (lastTerm === acknowledged.term && lastIndex < acknowledged.index)) {
    throw new Violation(`durability: ${id} has discarded the acknowledged entry ${acknowledged.index}`);
  }
}

/** Call after each step, before its effects. Allows rejections only while the state is a forced snapshot. */
export function checkRejections(server: SimServer, step: Step, { history }: Checkers): void {
  const { id, machineIndex, machineDigest, rejectedTerm } = server;
  const rejected = step.effects.refused.map(({ message }) => message);
  const [first] = step.effects.refused;
  const { snapshotIndex, isDiverged } = server.running.status();
  const { digest } =
    (step.effects.installSnapshot && server.disk.findSnapshot(step.effects.installSnapshot)) ?? {};
  const isForced =
    history.findForced(machineIndex, machineDigest) ?? history.findForced(snapshotIndex, digest ?? -1);
  if (first !== undefined && isForced === undefined) {
    throw new Violation(`${id} refuses what a correct server sent: ${first.problem}`);
  }

  const requests = step.inputs.flatMap((one) =>
    one.kind === "request" && "leader" in one.message ? one.message : [],
  );
  const [next] = requests;
  const isRejectedLeader =
    isDiverged && next?.term === rejectedTerm && rejectedTerm === server.running.status().term;
  if (isRejectedLeader && next !== undefined && !rejected.includes(next)) {
    throw new Violation(`divergence: ${id} follows the leader of term ${next.term}, which it has rejected`);
  }

  server.rejectedTerm = isDiverged
    ? (requests.findLast((one) => rejected.includes(one))?.term ?? rejectedTerm)
    : undefined;
}
