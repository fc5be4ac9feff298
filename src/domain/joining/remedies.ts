/** Remedies for an agent that cannot join, shared by its log and its diagnosis. */
import { shellWord } from "../../lib/text/shell-word.ts";

export const nameConflictRemedy = "Give the newer agent another node_name, and restart it.";

export const lostNameRemedy =
  "If this machine is a clone, stop its agent, and set it up again with an empty data directory and another node name. To keep the name, stop the other agent for good, and restart this one.";

/** Matches text, because Consul's agents send these errors too. Specific causes precede network errors. */
const joinRemedies: readonly (readonly [RegExp, string])[] = [
  [
    /could decrypt|encryption is (?:not )?configured/iu,
    'The gossip keys differ. Set encrypt to the key that "proconsul keyring -list" shows on a member, if any. Then move serf/*.keyring out of this agent\'s data directory, and restart it.',
  ],
  [
    /wrong datacenter/u,
    "Set datacenter to that of the cluster and restart this agent, or join an address in its own datacenter.",
  ],
  [
    /conflicting node ID/u,
    "On the cloned machine, remove node_id from the configuration and node-id from the data directory, and restart the agent.",
  ],
  [/Failed to resolve|No servers to join/u, "Check the names and cloud queries in retry_join."],
];

export function joinRemedy(problem: string): string {
  return (
    joinRemedies.find(([pattern]) => pattern.test(problem))?.[1] ??
    'Check that an agent runs there, and that its gossip port (by default 8301, or 8302 for the WAN) is open for TCP and UDP. "proconsul members" on a member shows the addresses.'
  );
}

export function agentTokenRemedy(nodeName: string, datacenter: string): string {
  return `"proconsul acl token create -node-identity=${shellWord(nodeName)}:${datacenter}", then "proconsul acl set-agent-token agent SECRET"`;
}

export function absentMachinesText(names: string): string {
  const former = names.includes("(token ")
    ? ' For a "former" one, a member with newer tokens has the name: run "proconsul acl token delete -accessor-id=ID" instead.'
    : "";
  return `The snapshot has valid tokens of machines that are not members now: ${names}. Run "proconsul cluster remove NODE" for each that will not return.${former}`;
}

export const awaitsRestoreText = "this server has lost its data, and awaits a restore";

const leaderlessRemedy =
  'An invitation needs a leader. If that cluster has none, stop any agent here, and first recover the quorum as "proconsul operator diagnose" there advises.';

/** Follows the refusal to start a cluster beside a running server. */
export function survivorRemedy(nodeName: string): string {
  return [
    "To test a backup, leave that cluster running, and follow the restore drill in the manual: docs/operate/restore-drill.md.",
    `To add this machine to that cluster, run "proconsul cluster invite -server -node=${shellWord(nodeName)}" there, stop any agent here, and run the printed "cluster join".`,
    leaderlessRemedy,
    "Only to replace that cluster and discard its data, stop all its servers first.",
  ].join("\n");
}

/** Lists the ways to end the wait for a restore. `flags` follow `cluster init`, each after a space. */
export function awaitsRestoreRemedies(
  nodeName: string,
  { flags = "", restoreFlags = "" } = {},
): readonly string[] {
  return [
    `If another server has the data, run "proconsul cluster invite -server -node=${shellWord(nodeName)}" there, stop this agent, and run the printed "cluster join" here. ${leaderlessRemedy}`,
    `If every server is lost, run "proconsul snapshot restore${restoreFlags} FILE" with the management token while this agent runs.`,
    `To start without data, stop this agent, and run "proconsul cluster init -empty${flags}".`,
  ];
}
