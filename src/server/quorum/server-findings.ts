/** Finds problems of single servers and between servers, with or without a leader. Pure. */
import { shellWord } from "../../lib/text/shell-word.ts";
import * as codes from "../../domain/errors/codes.ts";
import { hasCode, isTlsFailure } from "../../domain/errors/match.ts";
import { replicationPausedKind, type QuorumFinding, type SurveyedServer } from "../../wire/structs/quorum.ts";
import { mismatchFindings } from "../checksums/mismatch-findings.ts";
import { quorumOf, tolerantVotersMin } from "../leader/autopilot/autopilot-core.ts";
import {
  countsOtherVoters,
  hasOtherData,
  namesOf,
  newestLogFirst,
  type ClusterFacts,
  type RespondingServer,
} from "./cluster-facts.ts";
import { finding } from "./finding.ts";
import { rebuildSteps } from "./recovery-steps.ts";
import { predatesRecovery } from "./recovery-marker.ts";
import { twoClustersFinding } from "./other-clusters.ts";
import { restoreFindings } from "../snapshot/restore-findings.ts";

export function serverFindings(facts: ClusterFacts): readonly QuorumFinding[] {
  return [
    ...lostEntriesFindings(facts),
    ...lostMajorityFindings(facts),
    ...refusedDataFindings(facts),
    ...skippedCommandFindings(facts),
    ...membershipFindings(facts),
    ...mismatchFindings(facts),
    ...facts.servers.flatMap((server) => (server.Report === null ? [missingFinding(facts, server)] : [])),
    ...facts.responding.flatMap((server) => [
      ...linkFindings(facts, server),
      ...damageFindings(server),
      ...lostWritesFindings(server),
      ...restoreFindings(server),
      ...ownFindings(facts, server),
    ]),
    ...replicationFindings(facts),
    ...recoveryFindings(facts),
    ...partialFindings(facts),
  ];
}

/** A server that has not noticed the loss follows etcd's older history, whatever its index. */
function lostEntriesFindings({ responding }: ClusterFacts): readonly QuorumFinding[] {
  const holders = responding.filter(({ Report }) => Report.ExternalLogLostEntries).toSorted(newestLogFirst);
  const [newest] = holders;
  if (newest === undefined) return [];
  return [
    finding("critical", "external-log-lost-entries", {
      fact: `${newest.Report.ExternalLog} has lost entries. They exist only in the memory of ${namesOf(holders)}, and the newest state is on ${newest.Name}, at index ${newest.Report.LastIndex}.`,
      remedy: `Stop no server yet. Run "proconsul snapshot save -stale FILE" on ${newest.Name}, restart ${namesOf(holders)}, then run "proconsul snapshot restore FILE".`,
    }),
  ];
}

function lostMajorityFindings({ leader }: ClusterFacts): readonly QuorumFinding[] {
  if (leader?.Report.MayLackWrites !== true) return [];

  const loss = `${leader.Name} was elected after most voters had lost log entries`;
  if (leader.Report.HasRaisedIndex) {
    return [
      finding("warning", "writes-may-be-missing", {
        fact: `${loss}. Acknowledged writes may be missing. It has raised the index, so fencing tokens keep rising.`,
        remedy: `Check your data, and restore what is missing from a backup: "proconsul snapshot diff FILE" shows the differences. A restart of ${leader.Name} or the next election ends this finding.`,
      }),
    ];
  }

  return [
    finding("warning", "writes-may-be-missing", {
      fact: `${loss}, and has not raised the index. Acknowledged writes may be missing, and fencing tokens may repeat.`,
      remedy:
        'Raise the index: stop the applications that write, then run "proconsul snapshot save FILE" and "proconsul snapshot restore -raise-index FILE", with a management token if ACLs are on. ' +
        "That brings no write back. The next election ends this finding, but not the risk.",
    }),
  ];
}

/** Follows `LeaderState.lacksRoom`. Without a leader, `leaderlessFindings` reports the disks. */
function refusedDataFindings({ leader, voters }: ClusterFacts): readonly QuorumFinding[] {
  if (leader === undefined || leader.Report.ExternalLog !== "") return [];
  const full = voters.filter(({ Report }) => Report?.DiskShort === true || Report?.Disk === "full");
  const withRoom = voters.filter((one) => one.Report !== null && !full.includes(one));
  const isRefused = full.includes(leader) || (full.length > 0 && withRoom.length < quorumOf(voters.length));
  if (!isRefused) return [];

  return [
    finding("critical", "new-data-refused", {
      fact: `The cluster refuses new data, because it needs ${namesOf(full)}, whose disk space has run out.`,
      remedy: "Free some space there, or start a voter that has room. Writes then resume without a restart.",
    }),
  ];
}

function skippedCommandFindings({ responding }: ClusterFacts): readonly QuorumFinding[] {
  const incomplete = responding.filter(({ Report }) => (Report.SkippedCommands ?? []).length > 0);
  if (incomplete.length === 0) return [];

  const types = new Set(incomplete.flatMap(({ Report }) => Report.SkippedCommands ?? []));
  const first =
    incomplete.length < responding.length
      ? "Keep the other servers until you have deleted the data that only they support."
      : "Write again what is missing.";
  return [
    finding("critical", "skipped-commands", {
      fact: `The data and snapshots of ${namesOf(incomplete)} lack log commands that this version does not support, of type ${[...types].join(", ")}.`,
      remedy: `${first} Then stop the applications that write, and run "proconsul snapshot save FILE" and "proconsul snapshot restore FILE", which gives all servers the leader's data.`,
    }),
  ];
}

function membershipFindings({
  responding,
  leader,
  servers,
  configuration,
}: ClusterFacts): readonly QuorumFinding[] {
  const configured = responding.filter(({ Report }) => (Report.Configuration ?? []).length > 0);
  const votersOf = ({ Report }: RespondingServer): string[] =>
    (Report.Configuration ?? []).flatMap(({ ID, Voter }) => (Voter ? [ID] : []));
  const describe = (one: RespondingServer): string =>
    namesOf(servers.filter(({ ID }) => votersOf(one).includes(ID)));
  const views = [...new Set(configured.map(describe))].map(
    (voters) => [voters, configured.filter((one) => describe(one) === voters)] as const,
  );
  const text = views.map(([voters, holders]) => `[${voters}] according to ${namesOf(holders)}`).join("; ");

  const leaders = responding.filter(({ Report }) => Report.Role === "leader");
  // A deposed leader of the same cluster is a voter of its successor, and the reverse.
  const isSplit =
    leaders.some((a) => leaders.some((b) => a !== b && !votersOf(a).includes(b.ID))) ||
    (leader === undefined &&
      configured.some((a) => configured.some((b) => !votersOf(a).some((id) => votersOf(b).includes(id)))));
  if (isSplit) {
    return [twoClustersFinding(configured, `The servers form separate clusters. The voters are ${text}.`)];
  }

  // A leader sends nothing to a server that it has removed. One with other data has a finding of its own.
  const peers = configured.filter(
    (server) =>
      !server.Report.Diverged &&
      !hasOtherData(server, leader) &&
      (leader === undefined || configuration.some(({ ID }) => ID === server.ID)),
  );
  if (!peers.some((a) => peers.some((b) => countsOtherVoters(a, b)))) return [];
  return [
    finding("warning", "configurations-differ", {
      fact: `The servers have different Raft configurations. The voters are ${text}.`,
      remedy:
        leader !== undefined
          ? 'A server that is catching up adopts the configuration of the leader. If this lasts, stop no server: run "proconsul operator raft transfer-leader -id=ID" for a server that got the right peers.json, or add a server.'
          : "The newest log wins once a quorum of its voters is running. Do not write peers.json on only some servers.",
    }),
  ];
}

function missingFinding(facts: ClusterFacts, server: SurveyedServer): QuorumFinding {
  const { responding, configuration } = facts;
  const { ID, Name, Address, Gossip, Error: error } = server;
  const successor = responding.find((one) => one.Address === Address);
  // A lost server that has rejoined with an empty log is a member again.
  const isMember = configuration.some((one) => one.ID === ID);
  if (successor !== undefined && !isMember && Gossip !== "unknown") {
    return finding("info", "replaced", {
      fact: `${Name} (${ID}) was replaced by ${successor.Name} at ${Address}, and is no longer a Raft peer.`,
      remedy: `Run "proconsul force-leave ${shellWord(Name)}" once there is a leader, to remove it from the members and the catalog.`,
    });
  }
  if (successor !== undefined) {
    return finding("warning", "replaced", {
      fact: `The server ${ID} at ${Address} was replaced by ${successor.Name}, which has the new ID ${successor.ID} and does not inherit its vote.`,
      remedy:
        "A leader replaces the entry by itself. Without one, restore the old data directory, or treat the old server as lost.",
    });
  }

  const who = Name === Address ? `The server ${ID} at ${Address}` : `${Name} (${Address})`;
  if (!isMember && responding.some(({ Report }) => Report.Recovery?.Lost?.includes(ID) === true)) {
    return finding("warning", "lost", {
      fact: `${who} was declared lost in the recovery, and does not respond: ${error}.`,
      remedy: `If it still has its old raft directory, move that away before it runs again. If it is gone for good, run "proconsul force-leave ${shellWord(Name)}" once there is a leader.`,
    });
  }

  if (isTlsFailure(error)) {
    return finding("warning", "tls", {
      fact: `${who} fails the TLS handshake: ${error}.`,
      remedy: hasCode(error, codes.handshakeClosed) ? closedRemedy : tlsRemedy,
    });
  }
  if (Gossip === "alive") {
    return finding("warning", "rpc", {
      fact: `${who} is alive in gossip, but its RPC port does not respond: ${error}.`,
      remedy:
        "Unless it has just stopped, check the firewall, its load, and that all agents agree on tls.internal_rpc.",
    });
  }

  return finding("warning", "down", {
    fact: `${who} is down: ${error}.`,
    remedy: startRemedy(facts, server),
  });
}

function startRemedy({ leader, servers }: ClusterFacts, server: SurveyedServer): string {
  if (hasOtherData(server, leader)) {
    return "Its data differs from the leader's, and a start may overwrite it. Move its raft directory aside first, and keep that.";
  }
  // No other server could become the leader that removes it.
  if (servers.every((one) => one === server || one.ReadReplica)) {
    return `Start it. If its data is lost, ${rebuildSteps}`;
  }
  return server.Gossip === "failed"
    ? `Start it. If it is gone for good, run "proconsul force-leave ${shellWord(server.Name)}" once there is a leader.`
    : "Start it.";
}

const tlsRemedy =
  'Run "proconsul validate -strict CONFIG-DIR" on both sides, and check that tls.internal_rpc has the same CA on both.';

const closedRemedy =
  'A server closes all connections while it awaits a restore: "proconsul operator diagnose" there shows that. ' +
  `If so, it has no data: stop it, and treat it as lost. Otherwise the TLS settings may differ. ${tlsRemedy}`;

/** Reports the servers that respond to this agent, but not to `from`. */
function linkFindings({ responding }: ClusterFacts, from: RespondingServer): readonly QuorumFinding[] {
  return (from.Report.Unreachable ?? []).flatMap(({ ID, Error: error }) => {
    const to = responding.find((one) => one.ID === ID);
    if (to === undefined) return [];
    const isOneWay = !to.Partial && !(to.Report.Unreachable ?? []).some((one) => one.ID === from.ID);
    const fact = `${from.Name} cannot reach ${to.Name}${isOneWay ? ", although the reverse works" : ""}: ${error}.`;
    if (isTlsFailure(error)) return [finding("warning", "tls", { fact, remedy: tlsRemedy })];
    const remedy = `Allow TCP from ${from.Name} to ${to.Address}.`;
    return [finding("warning", isOneWay ? "one-way" : "unreachable", { fact, remedy })];
  });
}

function lostWritesFindings({ Name, Report }: RespondingServer): readonly QuorumFinding[] {
  return (Report.LostWrites ?? []).map((path) =>
    finding("warning", "lost-writes", {
      fact: `The cluster has lost acknowledged writes, probably in a recovery, or because a server started from an old copy of its data directory. ${Name} had them, and saved its state as ${path}.`,
      remedy: `These commands need a leader, and a management token if ACLs are on. On ${Name}, "proconsul snapshot diff FILE" shows the differences, and "proconsul snapshot restore -kind=kv FILE" writes the keys back, also over newer values unless you select keys with -prefix. Then move the file away.`,
    }),
  );
}

function damageFindings({ Name, Report }: RespondingServer): readonly QuorumFinding[] {
  if (Report.Damage === "") return [];
  const remedy =
    "Check its disk and the kernel log. The damaged files are in raft/damaged, and may be deleted once all is well.";
  if (Report.DamageRepaired) {
    return [
      finding("info", "damage-repaired", {
        fact: `${Name} has repaired damaged data: ${Report.Damage}.`,
        remedy,
      }),
    ];
  }
  const how = Report.Repairing
    ? "It does not vote until a leader has sent the data again"
    : "It is repairing it from memory";
  return [
    finding("warning", "damage", {
      fact: `${Name} has found damaged data: ${Report.Damage}. ${how}.`,
      remedy,
    }),
  ];
}

function ownFindings(facts: ClusterFacts, server: RespondingServer): readonly QuorumFinding[] {
  const { ID, Name, Address, Report, ReadReplica } = server;
  const { leader, configuration, voters } = facts;
  const entry = configuration.find((one) => one.ID === ID);
  const found: QuorumFinding[] = [];
  const warn = (kind: string, fact: string, remedy: string): void =>
    void found.push(finding("warning", kind, { fact, remedy }));

  if (Report.Disk === "full") {
    warn(
      "disk-full",
      `The disk of ${Name} is full, so it neither votes nor stores entries.`,
      "Free some space. Delete nothing in its raft directory.",
    );
  } else if (Report.DiskShort) {
    warn(
      "disk-short",
      `${Name} is short of disk space and uses its reserve. New data is refused unless a quorum has room.`,
      'Free some space, or delete keys and run "kv purge" on them. Delete nothing in its raft directory.',
    );
  }
  if (Report.Disk === "stalled") {
    warn(
      "disk-stalled",
      `The disk of ${Name} does not complete writes.`,
      "Check the volume and the kernel log.",
    );
  }

  if (Report.ExternalLogError !== "") {
    found.push(
      finding(server === leader ? "critical" : "warning", "external-log", {
        fact: `${Name} cannot use ${Report.ExternalLog}: ${Report.ExternalLogError}.`,
        remedy:
          "Repair that store or the connection to it. If it has lost data, follow the advice above before any restart.",
      }),
    );
  }

  if (Report.ExternalLog !== "" || voters.length === 0) return found;
  const refusal = leader?.Report.Refused?.find((one) => one.ID === ID);
  if (refusal !== undefined) {
    warn(
      "older-server-refused",
      `${Name} is not added as a Raft peer, because it runs Consul or an earlier release, which cannot read: ${(refusal.Kinds ?? []).join(", ")}.`,
      `${(refusal.Remedies ?? []).join(" ")} "proconsul operator rollback check" lists each obstacle.`,
    );
  } else if (entry === undefined && leader === undefined) {
    warn(
      "not-a-member",
      `${Name} (${ID}) is not in the Raft configuration, so it cannot vote.`,
      "Only a leader can add it. New servers do not restore a lost quorum.",
    );
  } else if (entry === undefined) {
    warn(
      "not-a-member",
      `${Name} (${ID}) is not in the Raft configuration.`,
      "The leader adds it within seconds. If this lasts, resolve the other findings and read the leader's log.",
    );
  } else if (!ReadReplica && !entry.Voter) found.push(nonVoterFinding(facts, server));

  if (entry !== undefined && entry.Address !== Address) {
    warn(
      "address-changed",
      `${Name} has moved from ${entry.Address} to ${Address}.`,
      "Servers find it through gossip, and a leader updates the configuration. Check that it has joined all of them.",
    );
  }
  return found;
}

/** A standby is normal, but below three voters autopilot promotes every server, and the cluster needs that. */
function nonVoterFinding({ voters, leader }: ClusterFacts, server: RespondingServer): QuorumFinding {
  const { Name, Report } = server;
  // Waiting does not help a server with other data, whose own finding has the remedy.
  if (
    leader === undefined ||
    Report.Diverged ||
    hasOtherData(server, leader) ||
    voters.length >= tolerantVotersMin
  ) {
    return finding("info", "non-voter", { fact: `${Name} is not a voter.` });
  }
  return finding("warning", "non-voter", {
    fact: `${Name} is not a voter yet.`,
    remedy:
      "Autopilot promotes it once it is stable, unless an upgrade migration has replaced it. Until then, stop no other server.",
  });
}

function replicationFindings({ leader }: ClusterFacts): readonly QuorumFinding[] {
  const count = leader?.Report.PausedObjects ?? 0;
  if (count === 0) return [];
  return [
    finding("warning", replicationPausedKind, {
      fact: `Replication is paused for ${count} ${count === 1 ? "object" : "objects"} that did not come from the current cluster in the primary datacenter.`,
      remedy: `With a management token, "proconsul operator resume-replication -dry-run" lists them. If the primary was rebuilt, restore its snapshot. Otherwise create there what you still need. Then "proconsul operator resume-replication FILE" saves a snapshot and deletes or overwrites the rest.`,
    }),
  ];
}

function recoveryFindings({ responding }: ClusterFacts): readonly QuorumFinding[] {
  const markers = responding.flatMap(({ Report }) => Report.Recovery ?? []);
  const [marker] = markers.toSorted((a, b) => b.Index - a.Index);
  if (marker === undefined) return [];
  const source = responding.find(({ ID }) => ID === marker.Source)?.Name ?? marker.Source;
  return [
    ...responding
      .filter(({ ID, Report }) => predatesRecovery(marker, ID, Report.LastIndex))
      .map(({ Name }) =>
        finding("warning", "lost-server-returned", {
          fact: `${Name} was declared lost in the recovery and has returned with its old log, so it is kept out.`,
          remedy: "Stop it, move its raft directory away and start it again.",
        }),
      ),
    finding("info", "recovered", {
      fact: `The cluster was recovered at ${marker.Time} from the log of ${source}, which ended at index ${marker.KeptIndex} (plan ${marker.Plan}).`,
    }),
  ];
}

function partialFindings({ responding }: ClusterFacts): readonly QuorumFinding[] {
  const partial = responding.filter(({ Partial }) => Partial);
  if (partial.length === 0) return [];
  return [
    finding("info", "partial", {
      fact: `Term, vote, suffrage, disk, connectivity and pending stops are unknown for the servers that run Consul: ${namesOf(partial)}.`,
    }),
  ];
}
