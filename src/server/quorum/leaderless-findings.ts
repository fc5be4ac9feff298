/** Finds the main reason why no leader responds. Pure. */
import type { QuorumFinding, SurveyedServer } from "../../wire/structs/quorum.ts";
import { skippedBootstrapRemedy } from "../leader/absence.ts";
import { quorumOf } from "../leader/autopilot/autopilot-core.ts";
import { namesOf, type ClusterFacts, type RespondingServer } from "./cluster-facts.ts";
import { finding } from "./finding.ts";
import { pairRemedy, rebuildSteps, recoverySteps } from "./recovery-steps.ts";

export function leaderlessFindings(facts: ClusterFacts): readonly QuorumFinding[] {
  const { servers, responding, voters } = facts;
  if (servers.length === 0) {
    return [
      finding("critical", "no-servers", {
        fact: "This agent knows no server of its datacenter.",
        remedy:
          'Join one with "proconsul join ADDRESS". If that fails, compare the datacenter names and gossip keys.',
      }),
    ];
  }
  if (responding.length === 0) {
    return [
      finding("critical", "no-response", {
        fact: "No server responds to this agent.",
        remedy: servers.some(({ Gossip }) => Gossip === "alive")
          ? 'Gossip lists servers as alive. Resolve the other findings, or run "proconsul operator diagnose" on a server.'
          : 'Start the servers. If they are running, run "proconsul operator diagnose" on one of them.',
      }),
    ];
  }
  return [voters.length === 0 ? bootstrapFinding(facts) : electionFinding(facts)];
}

/** Covers servers that can use their external log. Each of the others has a finding of its own. */
export function externalLogFindings({ responding }: ClusterFacts): readonly QuorumFinding[] {
  const able = responding.filter(({ Report }) => Report.ExternalLogError === "");
  if (able.length === 0 || responding.some(({ Report }) => Report.ExternalLogLostEntries)) return [];
  return [
    finding("critical", "election", {
      fact: `No leader responds, although ${namesOf(able)} can use ${able[0]?.Report.ExternalLog}.`,
      remedy: able.every(({ ReadReplica }) => ReadReplica)
        ? "Start a server that is not a read replica. Its data directory may be empty."
        : "Another server takes over when the leader's lease has expired. If this lasts, check the path to the leader's RPC port.",
    }),
  ];
}

function bootstrapFinding({ servers, responding }: ClusterFacts): QuorumFinding {
  const damaged = responding.filter(({ Report }) => Report.Repairing && Report.Damage !== "");
  if (damaged.length > 0) {
    return finding("critical", "logs-lost", {
      fact: `No responding server has a log, and that of ${namesOf(damaged)} was damaged.`,
      remedy:
        'Start a server that has its data. If there is none, stop all servers. Then run "proconsul operator recover salvage DATA-DIR" on each, ' +
        `or ${rebuildSteps}`,
    });
  }

  const silent = servers.filter(({ Report }) => Report === null);
  const hasSkipped = responding.some(({ BootstrapExpect }) => BootstrapExpect === 1);
  if (silent.length > 0 && !hasSkipped) {
    return finding("critical", "servers-unreachable", {
      fact: `There is no Raft configuration on ${namesOf(responding)}, and no response from ${silent.map(({ Name, Error: error }) => `${Name} (${error})`).join(", ")}. A working cluster may exist there.`,
      remedy:
        `Start ${namesOf(silent)}, or restore the connection to the RPC port: a silent server does not count for bootstrap_expect. ` +
        'If one is running, run "proconsul operator diagnose" there. Do not bootstrap or recover. ' +
        `Only if no server has data any more, ${rebuildSteps}`,
    });
  }

  const candidates = servers.filter(({ ReadReplica }) => !ReadReplica);
  const expecting = candidates.filter(({ BootstrapExpect }) => BootstrapExpect > 0);
  const [expect, ...others] = new Set(expecting.map(({ BootstrapExpect }) => BootstrapExpect));
  if (others.length > 0) {
    return finding("critical", "bootstrap-expect-differs", {
      fact: `The servers disagree on bootstrap_expect: ${expecting.map((one) => `${one.Name} has ${one.BootstrapExpect}`).join(", ")}.`,
      remedy: "Set the same value on all servers and restart those that you changed.",
    });
  }

  if (expect === undefined) {
    return finding("critical", "not-bootstrapped", {
      fact: `No responding server has data or sets bootstrap_expect: ${namesOf(responding)}.`,
      remedy:
        'Join an existing cluster with "proconsul join ADDRESS". To rebuild a cluster from "cluster init", stop all servers, and run "proconsul cluster init -restore=FILE" on one. For a new cluster, run "proconsul cluster init" on one server, or restart the servers with -bootstrap-expect.',
    });
  }

  if (candidates.length < expect) {
    return finding("critical", "bootstrap-expect-not-reached", {
      fact: `${candidates.length} of ${expect} expected servers have joined: ${namesOf(candidates)}.`,
      remedy:
        'Start the others. If they are running, "proconsul join ADDRESS" joins them or shows why not, such as a cloned node ID.',
    });
  }

  if (expect === 1) {
    return finding("critical", "bootstrap-skipped", {
      fact: `${namesOf(expecting.filter(({ Report }) => Report !== null))} did not bootstrap, because its former cluster may have data.`,
      remedy: skippedBootstrapRemedy,
    });
  }

  return finding("critical", "bootstrap-pending", {
    fact: `All ${expect} expected servers have joined, but none has written a Raft configuration.`,
    remedy:
      'Each server first queries the others on their RPC port. Check that they can, and run "proconsul operator diagnose" again.',
  });
}

function lostQuorumRemedy(facts: ClusterFacts, missing: readonly SurveyedServer[]): string {
  const mayRun = missing.filter(({ Gossip }) => Gossip === "alive");
  if (mayRun.length > 0) {
    return `Gossip still lists ${namesOf(mayRun)} as alive. Restore the connection, or run "proconsul operator diagnose" in a minute. Do not recover yet.`;
  }

  const ofPair = pairRemedy(facts);
  if (ofPair !== undefined) return ofPair;

  const usable = facts.voters.filter(({ Report }) => Report?.Diverged === false);
  const neededCount = Math.min(missing.length, quorumOf(facts.voters.length) - usable.length);
  return (
    `Start ${neededCount} of them with their data directories: that loses nothing. ` +
    'If they run at new addresses, run "proconsul join ADDRESS" here with each. ' +
    `If they are lost for good, ${recoverySteps(facts)}`
  );
}

/** Tests whether a server has at most the configuration that a bootstrap writes, and shows no trace of a leader. */
function predatesFirstElection({ Report }: RespondingServer): boolean {
  return Report.LastIndex <= 1 && Report.ClusterID === "" && Report.Damage === "";
}

/** An empty server cannot tell whether it is new, and a silent one may have data. */
function firstElectionFinding(
  empty: readonly SurveyedServer[],
  missing: readonly SurveyedServer[],
): QuorumFinding {
  const fact = `No responding server has more than the initial Raft configuration, and there is no log on ${namesOf(empty)}.`;
  if (missing.length > 0) {
    return finding("critical", "servers-unreachable", {
      fact,
      remedy: `Start or reconnect ${namesOf(missing)}, which the election needs, and which may have data. Only if no server has data any more, ${rebuildSteps}`,
    });
  }

  return finding("critical", "election", {
    fact,
    remedy:
      'A new cluster elects its first leader once all servers reach each other, so run "proconsul operator diagnose" in a minute. ' +
      `If this cluster has had data before, no server has it now: ${rebuildSteps}`,
  });
}

function electionFinding(facts: ClusterFacts): QuorumFinding {
  const { servers, responding, voters } = facts;
  const followed = servers.find(
    ({ Address, Report }) => Report === null && responding.some((one) => one.Report.Leader === Address),
  );
  const quorum = quorumOf(voters.length);
  const present = responding.filter((one) => voters.includes(one));

  if (followed !== undefined) {
    return finding("critical", "leader-unreachable", {
      fact: `Some servers follow ${followed.Name}, which does not respond to this agent.`,
      remedy:
        'If it has just failed, run "proconsul operator diagnose" in a few seconds. Otherwise check the path to its RPC port. Do not recover.',
    });
  }

  if (present.length < quorum) {
    const missing = voters.filter(({ Report }) => Report === null);
    return finding("critical", "quorum-lost", {
      fact: `Only ${present.length} of ${voters.length} voters ${present.length === 1 ? "responds" : "respond"}, and an election needs ${quorum}. Missing: ${namesOf(missing)}.`,
      remedy: lostQuorumRemedy(facts, missing),
    });
  }

  const emptied = present.filter(({ Report }) => Report.Repairing);
  if (voters.length - (present.length - emptied.length) >= quorum) {
    const missing = servers.filter(({ Report }) => Report === null);
    if (responding.every(predatesFirstElection)) return firstElectionFinding(emptied, missing);

    return finding("critical", "logs-lost", {
      fact: `The log of ${namesOf(emptied)} is lost, and the other responding voters are no quorum.`,
      remedy:
        missing.length > 0
          ? `Start ${namesOf(missing)}, which may have the last copy of some writes. If that is impossible, or its log is lost too, ${recoverySteps(facts)}`
          : `An election needs all servers, and a log as new as the lost ones. If none succeeds within a minute, ${recoverySteps(facts)}`,
    });
  }

  const writable = present.filter(({ Report }) => Report.Disk === "");
  if (writable.length < quorum) {
    return finding("critical", "disks", {
      fact: `Only ${writable.length} of ${voters.length} voters can write to their disks, and an election needs ${quorum}.`,
      remedy: "Repair the disks. The servers then elect a leader without a restart.",
    });
  }

  const links = writable.map(({ Report }) =>
    writable.filter(({ ID }) => !(Report.Unreachable ?? []).some((one) => one.ID === ID)),
  );
  if (links.every((reached) => reached.length < quorum)) {
    return finding("critical", "partitioned", {
      fact: `${present.length} of ${voters.length} voters are running, but none can reach a quorum of ${quorum}.`,
      remedy: "Restore the connections between the servers' RPC ports. Do not recover: no data is lost.",
    });
  }

  return finding("critical", "election", {
    fact: `A quorum of voters responds, but none is the leader: ${present.map(({ Name, Report }) => `${Name} is ${Report.Role || "without a leader"}${Report.Term === 0 ? "" : ` in term ${Report.Term}`}`).join(", ")}.`,
    remedy:
      "An election takes up to 15 seconds. If this lasts, resolve the other findings and check the servers' load.",
  });
}
