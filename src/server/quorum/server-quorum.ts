/** A server's side of the diagnosis and the restart interlock: its own report, and the endpoint that serves it. */
import {
  describeExternalLog,
  serversFormQuorum,
  type Consensus,
  type ConsensusStatus,
} from "../../ports/consensus.ts";
import type { Log } from "../../lib/log.ts";
import { getAutopilotConfig } from "../../state/cluster/autopilot.ts";
import { statusReport } from "../../wire/rpc/status-methods.ts";
import {
  ServerReport,
  type QuorumDiagnosis,
  type ReadyVerdict,
  type StopVerdict,
  type SurveyedServer,
} from "../../wire/structs/quorum.ts";
import type { DataVerifier } from "../checksums/data-verifier.ts";
import { endpoint, type AnyEndpoint } from "../context.ts";
import type { FreshnessTracker } from "../freshness/tracker.ts";
import type { ExpiryClock } from "../expiry-clock.ts";
import { serverMembers } from "../known-servers.ts";
import { refusedServers } from "../rollback/obstacles.ts";
import { lastContactText } from "../telemetry/raft-stats.ts";
import { Interlock, type StopRequest } from "./interlock.ts";
import { checkServer, withLastVerdict } from "./readiness.ts";
import { readRecoveryMarker } from "./recovery-marker.ts";
import type { SkippedCommands } from "./skipped-commands.ts";
import type { StopQuery } from "./stop-rules.ts";
import {
  lastIndexAt,
  probeServers,
  responseTimeoutMs,
  survey,
  toConfiguredServer,
  type SurveyDeps,
} from "./survey.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { ReplicationGuard } from "../federation/guard/guard.ts";
import type { JoiningHost } from "../../ports/joining.ts";
import { withoutOtherClusters } from "./other-clusters.ts";

/** Returns the nodes that a caller may read. */
export type NodeFilter = (names: readonly string[]) => Promise<readonly string[]>;

/** Quorum operations of an agent. They need no leader, and never reject. */
export interface QuorumService {
  /** Names no client without `readable`. */
  diagnose(readable?: NodeFilter): Promise<QuorumDiagnosis>;
  readiness(): Promise<ReadyVerdict>;
  requestStop(request: StopRequest): Promise<StopVerdict>;
}

export interface ServerQuorumDeps extends SurveyDeps {
  readonly ownId: string;
  readonly consensus: Pick<Consensus, "status">;
  readonly store: Scope;
  readonly expiryClock: ExpiryClock;
  readonly freshness: FreshnessTracker;
  readonly log: Log;
  readonly joining?: JoiningHost | undefined;
  readonly replicationGuard?: ReplicationGuard;
  /** Lists the snapshots of overwritten committed entries. Never rejects. */
  readonly lostWrites?: () => Promise<readonly string[]>;
  readonly verifier?: Pick<DataVerifier, "findMismatches" | "differsFrom" | "mismatches">;
  readonly skipped?: Pick<SkippedCommands, "types">;
  readonly certificateProblems?: () => ServerReport["Certificates"];
  /** `quorum_wait_time`. */
  readonly waitMs: number;
}

export class ServerQuorum implements QuorumService {
  readonly #deps: ServerQuorumDeps;
  readonly #interlock: Interlock;
  readonly readiness = withLastVerdict(() =>
    checkServer({
      ...this.#deps,
      lastIndexAt: (address) => lastIndexAt(this.#deps, address),
      differsFrom: async (id) => (await this.#deps.verifier?.differsFrom(id, responseTimeoutMs)) === true,
      mayStandBy: () => this.#mayStandBy(),
    }),
  );
  #overdueUntilMs = -Infinity;

  constructor(deps: ServerQuorumDeps) {
    this.#deps = deps;
    this.#interlock = new Interlock({
      ...deps,
      exemption: (query) => localExemption(deps.consensus.status(), query),
      survey: () => this.survey(),
    });
  }

  /** Serves `Status.Report`. Like the other status RPCs it needs no token, which could not be resolved in an outage. */
  get endpoint(): AnyEndpoint {
    return endpoint({
      method: statusReport,
      ignoresToken: () => true,
      handle: async (_server, { Probe }) => (Probe ? this.#probedReport() : this.#report()),
    });
  }

  async diagnose(): Promise<QuorumDiagnosis> {
    const { diagnoseCluster } = await import("./diagnosis.ts");
    return diagnoseCluster(this.#deps, await this.#probedReport());
  }

  requestStop(request: StopRequest): Promise<StopVerdict> {
    return this.#interlock.request(request);
  }

  /** Reports whether the interlock delays a server that will keep its vote. */
  async isRestartWaiting(): Promise<boolean> {
    return (await this.survey()).some(({ Report }) => Report?.Stop === "waiting" && !Report.Leaves);
  }

  #mayStandBy(): boolean {
    const { ownId, pool, store } = this.#deps;
    const { RedundancyZoneTag = "", UpgradeVersionTag = "" } = getAutopilotConfig(store) ?? {};
    const isReadReplica = serverMembers(pool).some(({ info }) => info.id === ownId && info.nonVoter);
    return isReadReplica || RedundancyZoneTag !== "" || UpgradeVersionTag !== "";
  }

  /** Reports for `forMs` that this server has returned from an outage longer than `server_rejoin_age_max`. */
  markOverdue(forMs: number): void {
    this.#overdueUntilMs = this.#deps.clock.monotonicMs() + forMs;
  }

  /** Asks all servers for their reports. Those of another cluster count as unresponsive. Never rejects. */
  async survey(): Promise<readonly SurveyedServer[]> {
    const localReport = this.#report();
    return withoutOtherClusters(
      await survey(this.#deps, { localReport, timeoutMs: responseTimeoutMs }),
      localReport,
    );
  }

  async #probedReport(): Promise<ServerReport> {
    const [Unreachable, LostWrites = []] = await Promise.all([
      probeServers(this.#deps, this.#report(), responseTimeoutMs),
      this.#deps.lostWrites?.(),
      this.#deps.verifier?.findMismatches(responseTimeoutMs),
    ]);
    const report = this.#report();
    const pause = report.Role === "leader" ? this.#deps.replicationGuard?.status() : undefined;
    const overruled = this.#deps.pool.overruled?.();
    return {
      ...report,
      Unreachable,
      Refused: refusedServers(this.#deps),
      Overruled: overruled?.ids ?? [],
      OverruledSpanMs: overruled?.spanMs ?? 0,
      LostWrites,
      Certificates: this.#deps.certificateProblems?.() ?? [],
      PausedObjects: pause?.Count ?? 0,
      ...this.#sizes(),
    };
  }

  #sizes(): Pick<ServerReport, "SnapshotBytes" | "NewLogBytes" | "MemoryBytes" | "MemoryLimitBytes"> {
    const { consensus, clock } = this.#deps;
    const { lastSnapshotBytes = 0, newLogBytes = 0 } = consensus.status();
    return {
      SnapshotBytes: lastSnapshotBytes,
      NewLogBytes: newLogBytes,
      MemoryBytes: clock.heap?.usedBytes() ?? 0,
      MemoryLimitBytes: clock.heap?.limitBytes ?? 0,
    };
  }

  #report(): ServerReport {
    const { ownId, consensus, pool, store } = this.#deps;
    const status = consensus.status();
    return ServerReport.make({
      ID: ownId,
      ClusterID: status.clusterId ?? "",
      Role: status.role,
      Term: status.term,
      VotedFor: status.votedFor ?? "",
      LastIndex: status.lastIndex,
      LastTerm: status.lastTerm,
      CommitIndex: status.commitIndex,
      CompactedIndex: status.compactedIndex ?? 0,
      Leader: status.leaderAddress ?? "",
      LastContact: lastContactText(status),
      Configuration: status.servers.map(toConfiguredServer),
      Alive: serverMembers(pool).flatMap(({ member, info }) => (member.status === "alive" ? [info.id] : [])),
      Disk: status.diskProblem ?? "",
      DiskShort: status.isDiskShort === true,
      Repairing: status.repairFromIndex !== undefined,
      Diverged: status.isDiverged === true,
      Mismatches: this.#deps.verifier?.mismatches ?? [],
      MayLackWrites: status.mayLackWrites === true,
      HasRaisedIndex: status.hasRaisedIndex === true,
      SkippedCommands: this.#deps.skipped?.types ?? [],
      Damage: status.damage?.message ?? "",
      DamageRepaired: status.damage?.isRepaired === true,
      HasCAKey: this.#deps.joining?.caHash() !== undefined,
      WasOverdue: this.#deps.clock.monotonicMs() < this.#overdueUntilMs,
      ClockOffsetMs: this.#deps.expiryClock.wallOffsetMs(this.#deps.clock) ?? null,
      ...this.#interlock.refreshAnnouncements(),
      ExternalLog: describeExternalLog(status),
      ExternalLogError: status.externalLog?.problem ?? "",
      ExternalLogLostEntries: status.externalLog?.hasLostEntries === true,
      Recovery: readRecoveryMarker(store) ?? null,
    });
  }
}

/** Spares the survey, and its timeouts, where the answer is known. */
function localExemption(
  status: ConsensusStatus,
  { leaves, shutsDown }: Pick<StopQuery, "leaves" | "shutsDown">,
): string | undefined {
  if (shutsDown && !serversFormQuorum(status)) return "the log is external, so the servers form no quorum";
  if (status.externalLog?.problem !== undefined) return undefined;
  if (status.servers.length === 0) return "this server is not a voter";
  const isAlone = status.role === "leader" && status.servers.length === 1;
  return isAlone && !leaves ? "this server is the only voter" : undefined;
}
