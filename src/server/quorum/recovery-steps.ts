/** Words the recovery from a loss of quorum for the servers of a survey. Pure. */
import { shellWord } from "../../lib/text/shell-word.ts";
import { namesOf, newestLogFirst, type ClusterFacts } from "./cluster-facts.ts";

/**
 * Returns the end of a sentence that begins with a condition.
 *
 * A data directory does not show that its server has diverged, so a plan could keep that log. The steps leave it out,
 * unless no other is left.
 */
export function recoverySteps({ responding }: ClusterFacts): string {
  const withLog = responding.filter(({ Report }) => Report.LastIndex > 0).toSorted(newestLogFirst);
  const diverged = withLog.filter(({ Report }) => Report.Diverged);
  const [newest] = withLog;

  const isByHand = responding.some(({ Partial }) => Partial);
  const procedure = isByHand
    ? "write raft/peers.json by hand, since not all run a current Proconsul"
    : 'run "proconsul operator recover inspect DATA-DIR" on each that has a log';
  const steps = `stop the remaining servers and ${procedure}.`;

  if (newest === undefined) return steps;
  if (newest.Report.Diverged)
    return `${steps} Only the data of ${namesOf(diverged)} is left, so the restore takes effect, and later writes are lost.`;

  const choice = `${steps} The newest log is on ${newest.Name}.`;
  if (diverged.length === 0) return choice;

  const flags = diverged.map(({ ID }) => `-lost=${shellWord(ID)}`).join(" ");
  return `${choice} Leave ${namesOf(diverged)} out of ${isByHand ? "that file" : `the plan, with ${flags}`}.`;
}
