/** View model for the cluster's servers, from the diagnosis or from autopilot. */
import type { AgentMember } from "../../../client/agent/members.ts";
import type { ClusterState } from "../../../client/operator/servers.ts";
import { millisecondNs, parseDuration } from "../../../lib/duration.ts";
import type { Diagnosis } from "./diagnosis.ts";
import { compareNames } from "../names.ts";

/** Effect of stopping a server now. `noVote` and `downNoVote`: there is no leader, and this one cannot elect one. */
export type Restart = "safe" | "losesQuorum" | "onlyVoter" | "noLeader" | "noVote" | "down" | "downNoVote";

export interface ServerRow {
  readonly name: string;
  readonly address: string;
  readonly health: "passing" | "warning" | "unreachable";
  /** `removed`: autopilot has taken it out of the Raft configuration. `unknown`: no server reports a configuration. */
  readonly role: "leader" | "voter" | "learner" | "replica" | "removed" | "unknown";
  /** Redundancy zone; empty if it has none. */
  readonly zone: string;
  /** Product and version, such as "Consul 1.16.4"; empty if unknown. */
  readonly version: string;
  /** Time since the last contact with the leader; undefined for the leader itself, or if unknown. */
  readonly lastContactMs: number | undefined;
  /** Number of Raft log entries that it lags behind the newest log; undefined if it does not respond. */
  readonly behindCount: number | undefined;
  readonly restart: Restart;
}

export interface ClusterView {
  /** Unreachable servers first, then the leader, then the others by name. */
  readonly rows: readonly ServerRow[];
  /** True if no server responds, so that a leader and a quorum may exist out of reach. */
  readonly isUnknown: boolean;
  readonly hasLeader: boolean;
  readonly voterCount: number;
  readonly failureTolerance: number;
  /** Names of the unreachable servers. */
  readonly lost: readonly string[];
  /** True if servers hold different data. Only the diagnosis reports that. */
  readonly hasMismatch?: boolean;
}

type Member = Pick<AgentMember, "Name" | "Addr" | "Status" | "Tags">;

/** Serf status of a member that stopped responding without leaving. */
const failedStatus = 4;

/** Names the servers that gossip has declared dead. */
export function failedNames(members: readonly Member[]): readonly string[] {
  return members.flatMap(({ Name, Status }) => (Status === failedStatus ? Name : [])).toSorted(compareNames);
}

/** Builds the view from autopilot, which forgets a failed server that it has removed. Gossip still lists that one. */
export function viewOfAutopilot(state: ClusterState, members: readonly Member[]): ClusterView {
  const { Servers, Leader, Voters, FailureTolerance } = state;
  const lastIndex = Servers[Leader]?.LastIndex ?? 0;
  const rows = Object.values(Servers).map((server): ServerRow => {
    const isVoter = Voters.includes(server.ID);
    const isDown = server.NodeStatus !== "alive";
    const isNeeded = isVoter && server.Healthy && FailureTolerance === 0;
    return {
      name: server.Name,
      address: server.Address,
      health: isDown ? "unreachable" : server.Healthy ? "passing" : "warning",
      role: server.ID === Leader ? "leader" : isVoter ? "voter" : server.ReadReplica ? "replica" : "learner",
      zone: server.RedundancyZone,
      version: versionOf(members, server.Name),
      lastContactMs: server.ID === Leader ? undefined : millisecondsOf(server.LastContact),
      behindCount: isDown ? undefined : Math.max(0, lastIndex - server.LastIndex),
      restart: isDown ? "down" : restartOf(isNeeded, Voters.length),
    };
  });

  const removed = members
    .filter(({ Name, Status }) => Status === failedStatus && !rows.some(({ name }) => name === Name))
    .map(({ Name, Addr }): ServerRow => ({
      name: Name,
      address: Addr,
      health: "unreachable",
      role: "removed",
      zone: "",
      version: versionOf(members, Name),
      lastContactMs: undefined,
      behindCount: undefined,
      restart: "down",
    }));

  return viewOf([...rows, ...removed], FailureTolerance);
}

/** Builds the view from each server's own report, which needs no leader. Only autopilot knows the zones. */
export function viewOfDiagnosis(
  { Servers, Leader, Voters, Critical, FailureTolerance }: Diagnosis,
  members: readonly Member[],
  state: ClusterState | undefined,
): ClusterView {
  const lastIndex = Math.max(0, ...Servers.map(({ Report }) => Report?.LastIndex ?? 0));
  const rows = Servers.map(({ Name, Address, ReadReplica, Report }): ServerRow => {
    const known = Object.values(state?.Servers ?? {}).find((one) => one.Name === Name);
    const isVoter = Voters.includes(Name);
    const silentRole = Voters.length === 0 ? "unknown" : "removed";
    const passiveRole = ReadReplica ? "replica" : Report === undefined ? silentRole : "learner";

    return {
      name: Name,
      address: Address,
      health:
        Report === undefined
          ? "unreachable"
          : Leader === "" || known?.Healthy === false
            ? "warning"
            : "passing",
      role: Name === Leader ? "leader" : isVoter ? "voter" : passiveRole,
      zone: known?.RedundancyZone ?? "",
      version: versionOf(members, Name),
      lastContactMs: Name === Leader ? undefined : millisecondsOf(Report?.LastContact ?? ""),
      behindCount: Report === undefined ? undefined : lastIndex - Report.LastIndex,
      restart: Report === undefined ? "down" : restartOf(Critical.includes(Name), Voters.length),
    };
  });

  const hasMismatch = Servers.some(({ Report }) => Report !== undefined && Report.Mismatches.length > 0);
  return { ...viewOf(rows, FailureTolerance), hasMismatch };
}

function viewOf(unsorted: readonly ServerRow[], failureTolerance: number): ClusterView {
  const rank = ({ health, role }: ServerRow): number =>
    health === "unreachable" ? 0 : role === "leader" ? 1 : 2;
  const hasLeader = unsorted.some(({ role }) => role === "leader");
  const rows = (hasLeader ? unsorted : unsorted.map(withoutLeader)).toSorted(
    (one, other) => rank(one) - rank(other) || compareNames(one.name, other.name),
  );
  return {
    rows,
    isUnknown: rows.every(({ health }) => health === "unreachable"),
    hasLeader,
    voterCount: rows.filter(({ role }) => role === "leader" || role === "voter").length,
    failureTolerance,
    lost: rows.filter(({ health }) => health === "unreachable").map(({ name }) => name),
  };
}

/** Only a leader can give a server a vote, so only the voters can restore the quorum. */
function withoutLeader(row: ServerRow): ServerRow {
  if (row.role === "unknown") return row;
  if (row.role !== "voter") return { ...row, restart: row.restart === "down" ? "downNoVote" : "noVote" };
  return row.restart === "down" ? row : { ...row, restart: "noLeader" };
}

/** Rates the cluster. A single server has no redundancy by design, which is no failure. */
export function healthOfCluster(view: ClusterView): "passing" | "warning" | "critical" {
  if (!view.hasLeader || view.hasMismatch === true || (view.lost.length > 0 && view.failureTolerance === 0)) {
    return "critical";
  }
  return view.lost.length > 0 || (view.failureTolerance === 0 && view.voterCount > 1) ? "warning" : "passing";
}

function restartOf(isNeeded: boolean, voterCount: number): Restart {
  return isNeeded ? (voterCount === 1 ? "onlyVoter" : "losesQuorum") : "safe";
}

function millisecondsOf(duration: string): number | undefined {
  const ns = parseDuration(duration);
  return ns === undefined || ns < 0 ? undefined : ns / millisecondNs;
}

/** Proconsul's `build` tag is the Consul version that it is compatible with. */
function versionOf(members: readonly Member[], name: string): string {
  const tags = members.find(({ Name }) => Name === name)?.Tags;
  if (tags === undefined) return "";
  if (tags["ft_proconsul"] !== undefined) return `Proconsul ${tags["proconsul"] ?? ""}`.trim();
  return `Consul ${tags["build"]?.split(":")[0] ?? ""}`.trim();
}
