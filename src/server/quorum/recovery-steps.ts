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
  if (newest.Report.Diverged) {
    return `${steps} Only the data of ${namesOf(diverged)} is left, so the restore takes effect, and later writes are lost.`;
  }

  const choice = `${steps} The newest log is on ${newest.Name}.`;
  if (diverged.length === 0) return choice;

  const flags = diverged.map(({ ID }) => `-lost=${shellWord(ID)}`).join(" ");
  return `${choice} Leave ${namesOf(diverged)} out of ${isByHand ? "that file" : `the plan, with ${flags}`}. If no restore has failed, include that data instead: it may have writes that the others lack.`;
}

/** Covers two servers of which one is down, as when a sole server has stopped after its replacement has joined. */
export function pairRemedy({ servers, responding: [survivor] }: ClusterFacts): string | undefined {
  const missing = servers.find(({ Report }) => Report === null);
  if (servers.length !== 2 || missing === undefined) return undefined;
  if (survivor === undefined || survivor.Partial || survivor.Report.Diverged) return undefined;

  return (
    `Start ${missing.Name} with its data directory: that loses nothing. If it runs at a new address, run "proconsul join ADDRESS" on ${survivor.Name}. ` +
    `If ${survivor.Name} is to replace it, wait until both vote, and run "proconsul leave" on ${missing.Name}, with a management token if ACLs are on. ` +
    `If it is lost for good, stop ${survivor.Name}, and keep the data that it has received: run "proconsul operator recover plan -format=json -lost=${shellWord(missing.ID)} DATA-DIR > plan.json" and "proconsul operator recover apply -plan=plan.json DATA-DIR", and start it. ` +
    'To start empty instead, follow "Replace a single server" in docs/operate/upgrades.md.'
  );
}

/** The commands depend on how the cluster was set up, which a survey does not show. */
export const rebuildSteps = 'follow "All servers are lost" in docs/operate/recovery.md.';
