/** Agents, servers and their operation. */
export const cluster = `
[Namespace NamespaceACLConfig]
Name: Name of the namespace: a DNS label.
ACLs: Policies and roles that apply to all tokens of the namespace.
PolicyDefaults: Policies of the default namespace, by ID or name.
RoleDefaults: Roles of the default namespace, by ID or name.
Quota: Limits of the namespace; 0 is unlimited. A write without it keeps the stored one.
Usage: Current amounts, if the request asks for them.
DeletedAt: Time at which the deletion began.

[NamespaceQuota NamespaceUsage]
Keys: Number of keys.
Bytes: Bytes in the names and values of all keys.
Instances: Number of service instances.
Checks: Number of checks.
Sessions: Number of sessions.
Objects: ACL objects and config entries.
RequestsPerSecond: Requests per second at each server.

[NamespacedService]
Namespace: Namespace of the service.
Name: Name of the service.
Tags: Tags of all its instances.

[AgentHost AgentSelf AgentSelfConfig AgentVersion AgentXds AgentXdsPorts AgentToken]
Memory: Memory statistics of the host.
CPU: Processors of the host.
Host: Operating system and uptime of the host.
Disk: Disk usage of the host.
CollectionTime: Time of the measurement, in Unix nanoseconds.
Errors: Errors during the measurement.
Config: Stable subset of the agent's configuration.
DebugConfig: Full runtime configuration, without secrets. Its format may change.
Coord: Network coordinate of the agent.
Member: The agent as a member of the gossip pool.
Stats: Runtime statistics by subsystem.
xDS: Envoy support of the agent.
PrimaryDatacenter: Datacenter that is authoritative for ACLs and the mesh CA.
NodeName: Name of the agent's node.
NodeID: UUID of the agent's node.
Revision SHA: Source revision of the build.
Server: True if the agent is a server.
Version HumanVersion: Version of the agent.
BuildDate: Time of the build.
FIPS: FIPS 140 mode of the build; empty if none.
SupportedProxies: Supported proxy versions by proxy name.
Port: Port of the xDS server.
Ports: Ports of the xDS server.
Plaintext: gRPC port without TLS.
TLS: gRPC port with TLS.
Token: Secret ID of the ACL token that the agent is to use.

[AgentMetrics MetricGauge MetricPoint MetricSample]
Timestamp: Start of the interval.
Gauges: Current values.
Points: Series of single values.
Counters: Counters, aggregated over the interval.
Samples: Timings, aggregated over the interval.
Name: Name of the metric.
Value: Current value.
Labels: Labels of the metric.
Count: Number of observations.
Rate: Sum per second.
Sum: Sum of the observations.
Min: Smallest observation.
Max: Largest observation.
Mean: Mean of the observations.
Stddev: Standard deviation of the observations.

[Member]
Name: Name of the member.
Addr: Gossip address.
Port: Gossip port.
Tags: Gossip tags, such as 'role' and 'dc'.
Status: 1 alive, 2 leaving, 3 left, 4 failed.
ProtocolMin: Lowest memberlist protocol version that it understands.
ProtocolMax: Highest memberlist protocol version that it understands.
ProtocolCur: Memberlist protocol version that it speaks.
DelegateMin: Lowest Serf protocol version that it understands.
DelegateMax: Highest Serf protocol version that it understands.
DelegateCur: Serf protocol version that it speaks.

[Coordinate CoordinatePoint CoordinateUpdateRequest DatacenterMap KeyringResponse keyringArgs]
Segment: Network segment; Consul Enterprise only.
Coord: Network coordinate of the node.
Vec: Euclidean part of the coordinate, in seconds.
Adjustment: Offset added to distances, in seconds.
Height: Latency of the node's access link, in seconds.
Error: Estimated error of the coordinate.
AreaID: ID of the WAN gossip pool.
Coordinates: Coordinates of the datacenter's servers.
WAN: True for the WAN gossip pool.
Messages: Messages by node.
Keys: Number of members that have each key.
PrimaryKeys: Number of members that encrypt with each key.
NumNodes: Number of members in the pool.
Key: Base64-encoded gossip encryption key.
Token: ACL token of the operation.
RelayFactor: Number of members through which responses are also relayed, up to 5.
LocalOnly: Limits a listing to the local datacenter.

[KeyringResponse]
Error: Error message of the pool.

[AutopilotConfig AutopilotServer AutopilotState AutopilotZone AutopilotUpgrade AutopilotZoneUpgradeVersions OperatorHealthReply ServerHealth RaftServer RaftConfigurationResponse TransferLeaderResponse]
CleanupDeadServers: Removes failed servers automatically.
LastContactThreshold: A server is unhealthy after this time without contact to the leader.
MaxTrailingLogs: A server is unhealthy if it lags by more log entries.
MinQuorum: Number of servers below which none is removed automatically.
ServerStabilizationTime: Time for which a new server must be healthy before it votes.
RedundancyZoneTag: Node metadata key of redundancy zones; empty turns them off.
DisableUpgradeMigration: Turns off upgrade migration.
UpgradeVersionTag: Node metadata key of the version for upgrade migration; empty turns it off.
ID: Raft ID of the server.
Name: Node name of the server.
Address: Raft address of the server.
NodeStatus SerfStatus: Gossip status, such as 'alive'.
Version: Version of the server.
LastTerm: Raft term of the server's last log entry.
LastIndex: Index of the server's last log entry.
Healthy: True if Autopilot considers it healthy.
StableSince: Time of the last change of 'Healthy'.
ReadReplica: True for a read replica.
ReadReplicas: IDs of the read replicas.
RedundancyZone: Redundancy zone of the server.
RedundancyZones: The redundancy zones, by name.
UpgradeVersion: Version of the server for upgrade migration.
Upgrade: Progress of the upgrade migration.
Warnings: Roles that Autopilot cannot assign or keep, and why.
TargetVersion: Highest 'UpgradeVersion' of all servers.
TargetVersionVoters: IDs of the voters with the target version.
TargetVersionNonVoters: IDs of the non-voters with the target version.
TargetVersionReadReplicas: IDs of the read replicas with the target version.
OtherVersionVoters: IDs of the voters with another version.
OtherVersionNonVoters: IDs of the non-voters with another version.
OtherVersionReadReplicas: IDs of the read replicas with another version.
Status: Raft role, such as 'leader', 'voter' or 'non-voter'.
NodeType: Role that Autopilot intends for the server.
FailureTolerance: Number of voters that can fail without losing the quorum.
OptimisticFailureTolerance: Number of servers that can fail one by one, if non-voters are promoted.
Servers: The servers.
Leader: True for the leader.
Voter: True if the server votes.
Voters: IDs of the voters.
ProtocolVersion: Raft protocol version.
Index: Raft index of the configuration.
ExternalLog: Store that holds the log and forms the quorum in place of the servers, if any.
Success: True if leadership was transferred.

[AutopilotZone]
Servers: IDs of the zone's servers.
FailureTolerance: Number of servers that can fail before the zone has no healthy one.

[AutopilotUpgrade]
Status: Step of the migration: 'idle' (one version), 'await-new-voters' (too few new servers are stable), 'promoting', 'demoting', 'leader-transfer', 'await-new-servers' (the new servers have taken over, but are fewer than the old ones), 'await-server-removal' (done), or 'disabled' (turned off, or a new server does not support it).

[AutopilotState]
Leader: ID of the leader.

[BackupReport BackupStatus]
VerifiedAt: Time of the last verified backup; absent if none was reported.
MaxAge: Age at which the backup counts as too old.

[ReplicationPause]
ID: Identifies this set of objects; empty if there are none.
PrimaryDatacenter: The datacenter from which objects are replicated.
Count: Number of objects that replication would delete or overwrite.
Objects: Their kinds and names. A diagnosis names at most ten policies, roles, tokens and config entries each.

[FeatureGate FeatureGateSetRequest FeatureGateSetResponse]
Name: Name of the feature.
Stage: Maturity of the feature.
MinVersion: Lowest server version that has the feature.
DefaultEnabled: Setting that applies unless an operator changes it.
BeforeMinimumVersion: Behaviour while a server is older than 'MinVersion'.
Owner: Component that owns the feature.
DesiredEnabled: The operator's setting, or the default. It changes no behaviour in Proconsul.
EffectiveEnabled: True if the feature works, whatever the setting.
Eligible: True if the cluster can run the feature.
Source: Origin of the setting.
Reason: Reason for the effective state.
PolicyIndex: Index of the last change to any gate, for check-and-set.
StatusIndex: Index of the effective state. Equals 'PolicyIndex' in Proconsul.
Applied: False if the check-and-set failed.
Feature: The feature's resulting state.

[SecurityPoint]
Name: Stable ID of the finding.
Title: Short name of the finding, for display.
Open: True if it needs attention.
Fact: Current state.
Remedy: Setting or action that fixes it.

[FederationState FederationStateAnswer]
State: Federation state of the datacenter.
MeshGateways: Mesh gateway instances of the datacenter.
UpdatedAt: Time of the last update.
PrimaryModifyIndex: Raft index of the last change in the primary datacenter.

[Peering PeeringEstablishRequest PeeringGenerateTokenRequest PeeringGenerateTokenResponse PeeringStreamStatus PeeringTrustBundle PeeringServiceMeta PeeredServiceName ImportedService]
ID: ID of the peering in this cluster.
Name PeerName: Local name of the peer.
DeletedAt: Time at which deletion began.
State: State of the peering, such as 'PENDING', 'ACTIVE' or 'FAILING'.
PeerID: ID of the peering in the other cluster.
PeerCAPems: CA certificates of the peer's servers.
PeerServerName: TLS name of the peer's servers.
PeerServerAddresses: Addresses of the peer's servers.
StreamStatus: State of the replication stream.
Remote: Location of the peer.
PeeringToken: Secret with which the other cluster establishes the peering.
ServerExternalAddresses: Addresses to put in the token instead of the servers' own.
ImportedServices: Services imported from the peer.
ExportedServices: Services exported to the peer.
LastHeartbeat: Time of the last heartbeat from the peer.
LastReceive: Time of the last message from the peer.
LastSend: Time of the last message to the peer.
LastError: Last error of the stream.
TrustDomain: SPIFFE trust domain of the peer.
RootPEMs: Root certificates of the peer's mesh CA.
ExportedPartition: Partition of the peer that exports the services.
SpiffeID: SPIFFE IDs of the service in the peer.
SourcePeer: Peer from which the service is imported.
`;
