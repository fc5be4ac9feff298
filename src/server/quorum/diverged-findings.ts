/** Explains servers whose snapshot contradicts their leader's log. Pure. */
import { recoveryIndexRaise } from "../../domain/index-raise.ts";
import type { QuorumFinding, SurveyedServer } from "../../wire/structs/quorum.ts";
import { mismatchFindings } from "../checksums/mismatch-findings.ts";
import { quorumOf } from "../leader/autopilot/autopilot-core.ts";
import { namesOf, type ClusterFacts, type RespondingServer } from "./cluster-facts.ts";
import { finding } from "./finding.ts";
import { recoverySteps } from "./recovery-steps.ts";

/** `healthy` has the voters that store the leader's entries. */
export function divergedFindings(
  facts: ClusterFacts,
  healthy: readonly SurveyedServer[],
): readonly QuorumFinding[] {
  const othersCommit = healthy.length >= quorumOf(facts.voters.length);

  return facts.responding
    .filter(({ Report }) => Report.Diverged)
    .map((server) =>
      finding("critical", "diverged", {
        fact: `${server.Name} rejects the leader's log, because its snapshot contradicts it, as after an interrupted restore, or peers.json with unequal logs.`,
        remedy: othersCommit
          ? replacementRemedy(facts, server)
          : `Keep the data of ${server.Name} for now: the other voters do not commit without it. If it wins an election, its data replaces theirs. ${quorumRemedy(facts)}`,
      }),
    );
}

/** Returns a further sentence for a voter that may have diverged, which Consul does not report. */
export function divergenceHint({ Report, Partial }: SurveyedServer, { leader }: ClusterFacts): string {
  if (Report === null || leader === undefined || Report.LastTerm >= leader.Report.LastTerm) return "";
  if (!Partial && Report.LastIndex <= leader.Report.LastIndex) return "";

  return ' If this lasts after a failed restore, it cannot catch up: follow "A restore that fails" in docs/operate/backups.md.';
}

function replacementRemedy(facts: ClusterFacts, { Name, Report }: RespondingServer): string {
  if (mismatchFindings(facts).length > 0) {
    return `Keep the data of ${Name} for now: the other servers differ too. Include it when you compare them.`;
  }

  return (
    "The other voters commit without it, but it may have writes that they lack. " +
    `First run "proconsul snapshot save -stale FILE" on ${Name}, with a management token of its own data if ACLs are on. ` +
    `Stop ${Name}, move its raft directory aside, and start it again. Keep that directory if the save has failed. ` +
    'Then "proconsul snapshot diff FILE" shows what differs, and docs/operate/data-mismatch.md how to restore keys.' +
    raiseRemedy(Report.LastIndex - (facts.leader?.Report.LastIndex ?? Infinity))
  );
}

/** A recovered server has issued fencing tokens beyond the leader's log. */
function raiseRemedy(leadCount: number): string {
  if (leadCount <= 0) return "";
  const amount = (Math.ceil(leadCount / recoveryIndexRaise) + 1) * recoveryIndexRaise;
  return (
    " Its index exceeds the leader's. If it has granted locks, their fencing tokens do too: finally stop the applications that write, " +
    `save a snapshot of the cluster, and restore it with -raise-index-by=${amount}.`
  );
}

function quorumRemedy(facts: ClusterFacts): string {
  const others = facts.voters.filter(({ Report }) => Report?.Diverged !== true);
  const missing = others.filter(({ Report }) => Report === null);

  if (missing.length > 0) {
    return `Start or reconnect ${namesOf(missing)} first, and run "proconsul operator diagnose" again. Only if too few can ever return, ${recoverySteps(facts)}`;
  }
  if (others.length < quorumOf(facts.voters.length)) {
    return `The others are too few for a quorum. If this lasts for a minute, ${recoverySteps(facts)}`;
  }
  return 'Resolve the other findings, and run "proconsul operator diagnose" again.';
}
