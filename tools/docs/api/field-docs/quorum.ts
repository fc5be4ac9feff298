/** The quorum diagnosis and the restart interlock. */
export const quorum = `
[QuorumDiagnosis]
Status: 'passing', 'warning', or 'critical' if no leader can write, there is more than one cluster, servers hold different data, or etcd has lost data.
Leader: Name of the leader; empty if none responds.
Voters: Names of the voters.
Quorum: Number of voters that an election needs.
FailureTolerance: Number of voters that can fail without an outage.
Missing: Names of the servers that do not respond.
Critical: Names of the servers whose loss stops the cluster.
Findings: Explanations, the most severe first.
Servers: All known servers.

[QuorumFinding]
Kind: Stable identifier, such as 'quorum-lost'.
Severity: 'critical', 'warning' or 'info'.
Fact: Description of the state.
Remedy: Safe next step; empty if none is needed.

[SurveyedServer ServerReport ConfiguredServer FailedProbe]
ID: Node ID of the server.
Name: Node name, or the address if gossip does not know the server.
Address: Address of the RPC listener.
Voter: True if the server has a vote.
Gossip: Status in this agent's gossip pool, or 'unknown'.
BootstrapExpect: The server's 'bootstrap_expect'; 0 if it has none.
ReadReplica: True if the server never votes.
Error: Reason why the server did not respond.
Partial: True if the server reports only its leader, peers and log position.
Report: The server's own view; null if it did not respond.
ClusterID: Random ID of the server's Raft log; empty until the cluster has one.
Role: 'leader', 'follower' or 'candidate'; empty if unknown.
Term: Current Raft term.
VotedFor: Address of the candidate that got the server's vote in this term.
LastIndex: Index of the last log entry.
LastTerm: Term of the last log entry.
CommitIndex: Highest index known to be committed.
CompactedIndex: Index through which the server has discarded its log.
Leader: Address of the leader that the server follows.
LastContact: Time since the last contact with a leader, or 'never'.
Configuration: The server's latest Raft configuration.
Alive: IDs of the servers that are alive in its gossip pool.
Unreachable: Servers that did not respond to its ping.
Refused: Older servers that this leader does not add as Raft peers.
Disk: 'full' or 'stalled'; empty if the disk works.
Repairing: True while the server withholds its vote until a leader has filled its log.
Diverged: True while the server rejects a leader whose log contradicts its snapshot, as after an interrupted restore.
MayLackWrites: True on the first leader after most voters have lost log entries.
HasRaisedIndex: True once this leader has raised the index after a loss or a recovery, so that fencing tokens keep rising.
SkippedCommands: Types of the log commands that the server has skipped, because it does not support them.
Damage: The latest damage of stored data that the server's process has found; empty if none.
DiskShort: True while the server has only its reserve of disk space left.
HasCAKey: True if the server has the CA's key, and so renews its own certificate.
DamageRepaired: True once that damage is repaired.
LostWrites: Paths of the snapshots that the server saved before a leader overwrote its committed entries.
Mismatches: Raft peers whose data differs from that of this server.
Certificates: Problems of the server's TLS certificates, and on the leader of the service mesh CA.
WasOverdue: True if the server has returned from an outage longer than server_rejoin_age_max.
ClockOffsetMs: Milliseconds by which its wall clock is ahead of the cluster time; null if it does not know that time.
Stop: 'waiting' or 'granted' during a request to stop.
ShuttingDown: True after a signal or a request to leave.
Leaves: True if the announced stop also gives up the vote.
Overruled: Node IDs of up to 64 members that answered this server's pings in the last five minutes, although gossip had declared them failed.
OverruledSpanMs: Milliseconds from the first such answer to the latest. Five minutes without one reset it.
SnapshotBytes: Unpacked size of the last snapshot that the server has stored.
NewLogBytes: Size of the entries since that snapshot.
MemoryBytes: Resident memory of the server, without the pages of files on Linux.
MemoryLimitBytes: Memory that the server may use; 0 if it does not report it.
PausedObjects: Number of objects for which replication is paused; 0 except on the leader of a secondary datacenter.
ExternalLog: Store that holds the log in place of the servers, if any.
ExternalLogError: Reason why the server cannot use that store.
ExternalLogLostEntries: True if that store has lost entries, which the server may still have in memory.
Recovery: The last recovery; null if there was none.

[RecoveryMark]
Plan: ID of the recovery plan.
Time: Time of the recovery.
Source: ID of the server whose log was kept.
KeptIndex: Last index of that log.
Index: Index after which the recovered cluster's log begins.
Term: Term of that index.
Lost: IDs of the servers that were declared lost.

[ReportedCertificate]
Kind: Stable identifier, such as 'expiring', 'key-usage' or 'ca-cannot-sign'.
Stanzas: Sections of the configuration that use the certificate, such as 'tls.https'.
Fact: Description of the problem.
Remedy: Step that resolves it.

[RefusedServer]
ID: Node ID of the server.
Kinds: Kinds of data that it cannot read.
Remedies: Steps that let it join.

[RollbackVerdict RollbackObstacle]
Possible: True if a server of that release could join now.
Obstacles: The first 1,000 obstacles.
Total: Number of obstacles.
Kind: Kind of data that the release cannot read.
Fact: The object that has this data.
Remedy: Step that removes the obstacle.

[Verification]
Status: 'passing', 'warning' if a server could not be compared, or 'critical' if servers hold different data.
Leader: Name of the leader, with which the others were compared.
Index: Log index at which the states were captured.
Tables: Number of tables that have records on the leader.
Records: Number of records in these tables.
Servers: The other Raft peers.

[DataComparison]
ID: Node ID of the peer.
Name: Node name of the peer.
LogEqualThrough: Last index at which the checksums of both logs were equal; 0 if the logs differ or have no checkpoint in common.
LogDiffersFrom: First index of the earliest range in which an entry differs; 0 if there is none.
LogDiffersThrough: Last index of that range.
StateIndex: Log index at which the states were last compared; 0 if they were not.
StateDifferences: Tables that differ at that index.
Error: Reason why the peer was not compared completely; empty if it was.

[TableDifference]
Table: Name of the table.
IsOptional: True if Consul or an older release drops records of this table, so that the difference is no mismatch.
Records: Number of its records on the peer.
OwnRecords: Number of its records on the server that reports the difference.

[ReadyVerdict]
Ready: True if the agent should get traffic.
Reason: Explanation of the verdict.

[StopVerdict]
MayStop: True if stopping the agent does not cost the quorum.
Reason: Explanation of the verdict.
`;
