/** The part of an agent below its local state and listeners: gossip pools and RPC access to the servers. */
import type { Access } from "../acl/access.ts";
import type { Config } from "../config/config.ts";
import type { PeerStreamAcceptor } from "../grpc/peer-stream.ts";
import type { ReadyServers } from "../grpc/server-discovery.ts";
import type { Consensus } from "../ports/consensus.ts";
import type { XdsStreamLimiter } from "../mesh/xds-stream-limiter.ts";
import type { NodeFilter, QuorumService } from "../server/quorum/server-quorum.ts";
import type { OutageSource } from "../ports/server-outage.ts";
import type { AdmitRequest, Rpc } from "../wire/rpc/method.ts";
import type { Scope } from "../state/store/scope.ts";
import type { AgentPools } from "./agent-host.ts";
import type { GatherLoad } from "../wire/load/methods.ts";
import type { AuditLog } from "../ports/audit.ts";
import type { QuorumFinding } from "../wire/structs/quorum.ts";
import type { SnapshotService } from "../ports/snapshots.ts";

export interface FirstElection {
  /** Called when the agent's listeners are open. */
  start(): void;
  /** Resolves when the server is ready to lead, is stopping, or has taken too long. Never rejects. */
  readonly over: Promise<void>;
}

/** Common interface of the server and client cores. */
export interface AgentCore {
  readonly rpc: Rpc;
  /** For gRPC services, which `admit` each call and then use an `rpc` without limits. Servers only. */
  readonly admission?: { readonly admit: AdmitRequest; readonly rpc: Rpc };
  /** Clients only. */
  readonly outages?: OutageSource;
  readonly snapshots: SnapshotService;
  /** Resolves tokens. Absent if ACLs are disabled. */
  readonly access?: Access;
  /** Returns a server's token for its own RPCs. Absent on clients. */
  readonly ownSecret?: () => string;
  readonly pools: AgentPools;
  /** Servers only. */
  readonly consensus: Consensus | undefined;
  /** The local copy of the replicated state. Servers only. */
  readonly store?: Scope | undefined;
  readonly quorum: QuorumService;
  /** Asks each server directly, since a client's own server may be frozen or older. Clients only. */
  readonly gatherLoad?: GatherLoad | undefined;
  /** Holds RPCs briefly, until the first join finds a server. Clients only. */
  readonly expectServers?: () => void;
  /** Resets a client's choice of cluster, after an operator has made it join this address. */
  readonly onJoined?: (address: string) => Promise<void>;
  /** Calls the listener whenever a client has moved to another cluster. */
  readonly onClusterMove?: (listener: () => void) => Disposable;
  /** Servers that clients can be directed to. Servers only. */
  readonly readyServers: ReadyServers | undefined;
  /** Limits the xDS sessions of proxies that can use any server. Servers only. */
  readonly proxyStreamLimiter?: XdsStreamLimiter;
  /** Accepts peering streams. Absent on clients and if peering is disabled. */
  readonly peerStreams?: PeerStreamAcceptor;
  /** Present on a sole voter that has deferred its election. */
  readonly firstElection?: FirstElection;
  /** Returns a promise of the restore while this server is quarantined until one. */
  readonly pendingRestore?: () => Promise<void> | undefined;
  /** Names the live members without tokens. Servers only. */
  readonly findMissingTokens?: (readable?: NodeFilter) => Promise<QuorumFinding | undefined>;
  /** Lets a server audit the uses of invitations. */
  readonly attachAudit?: (audit: AuditLog) => void;
  /** Returns the number of servers available for RPCs. */
  knownServers(): number;
  /** Applies reloadable settings: RPC limits and timeouts, and the snapshot schedule. */
  reload(config: Config): void;
  /** Leaves the cluster gracefully. Call `close` afterwards. Never rejects. */
  leave(): Promise<void>;
  close(): Promise<void>;
}
