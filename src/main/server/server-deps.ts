/** Dependencies of a server. */
import type { ArchiveTools } from "../../wire/snapshot/archive.ts";
import type { AgentTokens } from "../../agent/access/tokens.ts";
import type { Config } from "../../config/config.ts";
import type { LogChecksum } from "../../domain/checksums/log-checksums.ts";
import type { GossipNode } from "../../gossip/node/gossip-node.ts";
import type { Clock } from "../../lib/clock.ts";
import type { Log } from "../../lib/log.ts";
import type { MemberPool } from "../../ports/members.ts";
import type { Metrics } from "../../lib/metrics.ts";
import type { Retention } from "../../lib/retention/retention.ts";
import type { Rng } from "../../lib/rng.ts";
import type { Consensus, ConsensusServer, PeerPosition, StateMachine } from "../../ports/consensus.ts";
import type { RaftOptions } from "../../raft/core/options.ts";
import type { Rules } from "../../raft/core/rules.ts";
import type { PrivateFile } from "../../agent/files.ts";
import type { PlannedPeersFile } from "../../runtime/raft-store/peers-file.ts";
import type { Reserve } from "../../runtime/raft-store/reserve.ts";
import type { ByteSource } from "../../lib/bytes/byte-stream.ts";
import type { CommitMarker } from "../../raft/node/commit-watch.ts";
import type { LogStore } from "../../raft/node/log-store.ts";
import type { SnapshotSettings } from "../../raft/node/compaction/policy.ts";
import type { SnapshotStore } from "../../raft/node/snapshot-store.ts";
import type { Transport } from "../../raft/node/transport/transport.ts";
import type { Forwarder } from "../../server/forward.ts";
import type { GossipDependencies } from "../../server/endpoints/gossip.ts";
import type { WanPool } from "../../server/federation/datacenter-maps.ts";
import type { RemoteDatacenters } from "../../rpc/failover/remote-datacenters.ts";
import type { CallOneServer } from "../../server/quorum/survey.ts";
import type { StateStore } from "../../state/store/store.ts";
import type { CallServer } from "./datacenter-rpc.ts";
import type { ServerInfo } from "../../wire/gossip/agent-tags.ts";
import type { ClusterMembership } from "../../server/leader/autopilot/autopilot.ts";
import type { RaftStats } from "../../wire/rpc/status-methods.ts";
import type { OpenMirrorSource } from "../../ports/mirror-source.ts";
import type { OwnCertificates } from "../certificates/own-certificates.ts";
import type { JoiningHost } from "../../ports/joining.ts";

export interface ServerDeps {
  readonly config: Config;
  readonly nodeId: string;
  readonly version: string;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly log: Log;
  readonly metrics: Metrics;
  /** The agent's budget for retained reads. Default: one of the server's own. */
  readonly retention?: Retention;
  readonly tokens: AgentTokens;
  readonly joining?: JoiningHost;
  readonly ownCertificates?: OwnCertificates;
  /** Access to the gossip pools and other servers. Absent for a standalone server. */
  readonly cluster?: ServerCluster;
  /** Replaces Raft. */
  readonly external?: ExternalEngine | undefined;
  /** Makes a sole voter wait for `Engine.campaignIfAlone`, or else for its election timeout. */
  readonly defersElection?: boolean;
  /** Replaces the real host; for the simulator. */
  readonly host?: ServerHost;
  /** Called on a fatal Raft error: a disk failure or a bug. */
  failed(error: unknown): void;
}

export interface Engine extends Consensus {
  /** Absent unless the log is in the data directory. */
  readonly reserve?: Reserve;
  /** Returns the checksums of the applied log. */
  logChecksums(): readonly LogChecksum[];
  /** Sets the peers that a leadership transfer chooses last. Absent if all servers read one log. */
  avoidSuccessors?(ids: readonly string[]): void;
  configureSnapshots(settings: SnapshotSettings): void;
  /** Writes the first configuration. Absent if the engine needs none. */
  bootstrap?(servers: readonly ConsensusServer[]): Promise<void>;
  /** Starts the election of a sole voter without waiting for its timeout. Absent if the engine never waits. */
  campaignIfAlone?(): void;
}

/** A connection to a log outside the servers, which exists before the server joins gossip. */
export interface ExternalEngine {
  /** Value of `externalLogTag`. */
  readonly logTag: string;
  /** Loads the state and starts. */
  open(
    machine: StateMachine,
    peerPositions: (servers: readonly ConsensusServer[]) => Promise<readonly PeerPosition[]>,
  ): Promise<Engine>;
  close(): void;
}

/** The file `raft/log-committed`, and the archives in `raft/lost-writes`. */
export interface LostWritesFolder {
  openMarker(): CommitMarker;
  /** Returns the path, once the archive is durable. */
  store(name: string, archive: ByteSource): Promise<string>;
  list(): Promise<readonly string[]>;
}

/** Host dependencies that the simulator replaces, and its observation hooks. */
export interface ServerHost {
  /** Replaces the stores in the data directory. */
  readonly stores: { readonly store: LogStore; readonly snapshots: SnapshotStore };
  /** Replaces the file `known-voters`. */
  readonly knownVoters?: readonly string[] | undefined;
  /** Replaces the files `peers.json` and `recovery.json`. */
  readonly peersFile?: PlannedPeersFile | undefined;
  /** Replaces the file `raft/index-floor`. */
  readonly indexFloor?: PrivateFile;
  /** Without it, a simulated server saves no overwritten entries. */
  readonly lostWrites?: LostWritesFolder | undefined;
  /** Wraps Raft's transport. */
  readonly transport?: (transport: Transport) => Transport;
  /** Overrides options that the configuration cannot set. */
  readonly raftOptions?: Partial<RaftOptions> | undefined;
  /** Replaces `afterIo`. */
  defer(run: () => void): void;
  /** Ends a slice of the state machine at each step of a long command, since no simulated time passes within one. */
  readonly pausesAtEachYield?: boolean;
  /** Replaces `systemUuid`. */
  uuid(): string;
  /** Wraps the state machine that Raft drives. */
  watch(machine: StateMachine, store: StateStore): StateMachine;
  /** Wraps the pool that the leader's tasks and autopilot use. */
  pool(pool: MemberPool): MemberPool;
  /** Replaces HTTP as the way to the sources of mirrors. */
  readonly mirrorSources?: OpenMirrorSource;
  /** Replaces the compression of snapshot archives, which uses other threads. */
  readonly archiveTools?: ArchiveTools;
  /** Overrides Raft's rules, to break one on purpose. */
  readonly raftRules?: Rules;
}

/** A server's connections to the rest of the cluster. */
export interface ServerCluster {
  readonly pool: MemberPool;
  readonly lan: Pick<GossipNode, "preview" | "localMember" | "setTags" | "formerPeers">;
  /** Calls Status.RaftStats of another server. */
  raftStats(server: ServerInfo): Promise<RaftStats>;
  /** Calls Status.Leader and Status.Peers of another server. */
  membershipOf(server: ServerInfo): Promise<ClusterMembership>;
  /** Reports whether the primary datacenter was reachable. */
  recordPrimaryContact?(isReached: boolean): void;
  /** Sends the user event of a new leader. */
  announceLeader(): void;
  /** Absent if there is no WAN pool. */
  readonly wan?: WanPool;
  readonly datacenters?: RemoteDatacenters;
  /** Calls a specific server, without retries. */
  readonly callServer?: CallServer;
  /** Calls a server of this datacenter, which need not be in gossip. */
  readonly callOne: CallOneServer;
  readonly transport: Transport;
  /** Forwards RPCs to the leader. */
  readonly forwarder: Forwarder;
  /** Gossip pools for user events and keyring operations. */
  readonly gossip: GossipDependencies;
}
