/** Nodes, services, health checks and prepared queries. */
export const catalog = `
[Node NodeInfo NodeState ServiceNode RegisterRequest DeregisterRequest]
ID: UUID of the node.
Address: IP address or host name of the node.
TaggedAddresses: Further addresses of the node by tag, such as 'lan' and 'wan'.
Services: Service instances on the node.
Check: A health check to register.
Checks: Health checks on the node.
CheckID: ID of the check to deregister.
Service: A service instance to register.
SkipNodeUpdate: Leaves an existing node unchanged.
IsServer: True if the node is a server.
AgentStatus: Status of the Serf health check; empty if the node has none.
ServiceKind: Kind of the service; empty for an ordinary one.
ServiceAddress: Address of the instance; empty means that of the node.
ServiceTaggedAddresses: Further addresses of the instance by tag.
ServiceWeights: Relative share of the instance's traffic, by health.
ServicePort: Port of the instance, or its default named port.
ServicePorts: Named ports of the instance.
ServiceSocketPath: Unix socket of the instance.
ServiceEnableTagOverride: True if tags may be changed in the catalog.
ServiceProxy: Proxy settings of the instance.
ServiceConnect: Service mesh settings of the instance.
ServiceLocality: Region and zone of the instance.
ServiceAI: Role of the instance in AI workloads.

[ServiceDefinition NodeService AgentService ServiceAddress]
Kind: Empty for an ordinary service; otherwise 'connect-proxy' or a gateway kind such as 'mesh-gateway'.
ID: Instance ID, unique on its node. Defaults to the service's name.
Name: Name under which the service is discovered.
Tags: Tags, by which queries can filter.
Address: Address of the instance; empty means that of the node.
TaggedAddresses: Further addresses by tag, such as 'lan' and 'wan'.
Port: Port of the instance, or its default named port.
Ports: Named ports. Exactly one is the default.
SocketPath: Unix socket on which the instance listens.
Check: A health check of the instance.
Checks: Health checks of the instance.
Weights: Relative share of the traffic, by health.
Token: ACL token with which the agent syncs the instance to the catalog.
EnableTagOverride: Keeps tags that were changed in the catalog, instead of restoring the agent's.
AI: Role in AI workloads.
Proxy: Proxy settings, for sidecars and gateways.
Connect: Service mesh settings.
SyncError: The servers' reason for refusing the service or one of its checks. Only in the agent's list of services.
ContentHash: Hash of the definition. Pass it as 'hash' to block until a change.

[ServicePort Weights]
Name: Name of the port, unique in the instance.
Port: Port number.
Default: True for the port that is used when no name is given.
Passing: Weight while all checks pass.
Warning: Weight while a check warns.

[ServiceAI AIAgent AIAgentInference AIAgentInterceptor AIAgentMCP AIAgentMCPHITL AIAgentRateLimits AIInferenceModel AIMCPServer AIModelDefaults]
Role: Role of the service, which selects one of the other fields. Proconsul stores these, and changes no traffic.
InferenceModel: Settings of an inference model.
MCPServer: Settings of a Model Context Protocol server.
Agent: Settings of an AI agent.
Inference: Kind of model that the agent needs.
MCP: Model Context Protocol settings of the agent.
RateLimits: Limits on the agent's tool calls. Proconsul does not enforce them.
Interceptor: Interceptor of the agent's traffic.
Specialization: Specializations of the model.
Vendor: Vendor of the model.
Port: Port number.
HITL: Human-in-the-loop approval of tool calls. Proconsul does not enforce it.
ApprovalTimeout: Time to wait for an approval.
ToolCallsPerMinute: Maximum tool calls per minute.
ToolCallsPerHour: Maximum tool calls per hour.
Protocol: API that the model speaks.
Path: URL path of the endpoint.
Defaults: Default request parameters.
Transport: Transport of the Model Context Protocol.
ProtocolVersion: Version of the Model Context Protocol.
MaxTokens: Maximum tokens in a response.
Temperature: Sampling temperature.

[CheckType CheckDefinition ApiCheckDefinition HealthCheckDefinition HealthCheck ApiHealthCheck CheckUpdate ServiceCheck]
ID CheckID: Check ID, unique on its node.
Name: Name of the check.
Status: 'passing', 'warning' or 'critical'. A new check is critical by default.
Notes: Free-form notes.
Output: Output of the last run or update.
Type: Check type, such as 'http', 'tcp' or 'ttl'.
Definition: Settings with which the check runs.
ExposedPort: Port on which the sidecar exposes the check.
ScriptArgs: Command and arguments of a script check.
HTTP: URL of an HTTP check. Status 2xx passes, and 429 warns.
H2PING: Address of an HTTP/2 ping check.
H2PingUseTLS: Uses TLS for the HTTP/2 ping.
Header: Request headers of an HTTP check.
Method: Request method of an HTTP check. Defaults to GET.
Body: Request body of an HTTP check.
DisableRedirects: Does not follow HTTP redirects.
TCP: Address of a TCP check, as 'host:port'.
TCPUseTLS: Also performs a TLS handshake in a TCP check.
UDP: Address of a UDP check, as 'host:port'.
GRPC: Address of a gRPC health check, as 'host:port' or 'host:port/service'.
GRPCUseTLS: Uses TLS for the gRPC check.
OSService: Name of the operating system service to check.
Interval: Time between runs. Required except for TTL and alias checks.
Timeout: Time limit of one run.
TTL: The check turns critical unless it is updated within this duration.
AliasNode: Node whose health an alias check mirrors.
AliasService: ID of the service instance whose health an alias check mirrors.
DockerContainerID: Container in which a Docker check runs its script.
Shell: Shell of a Docker check.
TLSServerName: Name to expect in the target's certificate.
TLSSkipVerify: Skips verification of the target's certificate.
DeregisterCriticalServiceAfter: Deregisters the service once the check has been critical for this long; at least one minute.
OutputMaxSize: Maximum bytes of output to keep.
SuccessBeforePassing: Consecutive successes before the check passes.
FailuresBeforeWarning: Consecutive failures before the check warns.
FailuresBeforeCritical: Consecutive failures before the check turns critical.
Damping: Holds the worse status while the check flaps. A Proconsul extension.
ProxyHTTP: URL of the HTTP check through the sidecar; set by the agent.
ProxyGRPC: Address of the gRPC check through the sidecar; set by the agent.
SessionName: Name of the session whose existence the check reflects.
Token: ACL token with which the agent syncs the check to the catalog.

[AgentServiceHealth]
AggregatedStatus: Worst status of the instance's checks.
Service: The service instance.
Checks: Its health checks.

[CatalogSummary HealthSummary]
Nodes: Health counts of the nodes.
Services: Health counts by service.
Checks: Health counts by check.
Name: Name of the counted item.
Total: Total number.
Passing: Number that pass.
Warning: Number that warn.
Critical: Number that are critical.

[ServiceSummary ServiceListingSummary ServiceState ServiceTopologySummary ServiceTopology NodeState GatewayConfig UpstreamSummary ServiceName]
Kind: Kind of the service; empty for an ordinary one.
Name: Name of the service.
Tags: Distinct tags of the instances.
Nodes: Nodes that have an instance.
ExternalSources: Distinct 'external-source' metadata of the instances.
InstanceCount: Number of service instances.
InstancesWarning: Number of instances whose worst check warns.
InstancesCritical: Number of instances with a critical check.
ChecksPassing: Number of passing checks.
ChecksWarning: Number of checks that warn.
ChecksCritical: Number of critical checks.
GatewayConfig: Summary of a gateway's configuration.
AssociatedServiceCount: Number of services behind the gateway.
Addresses: Addresses at which the gateway exposes the service.
TransparentProxy: True if the service's proxies are in transparent mode.
ConnectNative: True if the service joins the mesh without a proxy.
ConnectedWithProxy: True if the service has a sidecar.
ConnectedWithGateway: True if a gateway serves the service.
Ports: Distinct ports of the instances, ascending.
AIRoles: Distinct AI roles of the instances.
Upstreams: Services that it calls.
Downstreams: Services that call it.
LastTransition: Time at which it entered its current worst status.
Source: Origin of the relation, such as a proxy's registration or an intention.
Intention: Decision of the intentions for this relation.

[ServiceExplanation]
InCatalog: True if the catalog has the instance.
Agent: State of the agent on its node.
Owner: Owner of the registration.
Source: Origin of the registration.
ComesBack: True if the instance returns after it is deregistered.
Why: Human-readable explanation.
Advice: Steps that remove the instance for good.
KeptByFloor: Present if the instance is failing, but a minimum healthy share keeps it in discovery.
Drain: Present if the instance is drained, or would be on its return.
Weight: Present if its weight is overridden.

[EffectiveOverride]
Value: The weight. Absent in a drain.
Reason: Reason that its author gave.
Time: Time at which it was set.
ExpiresAt: Time at which it ends, if it has an end.
AccessorID: Accessor ID of the token that set it.
Author: Name of that token, or with \`acl:read\` its description.
SetOn: Holder of the override: "instance", "node", or "destination" for the instance of a sidecar.

[CheckDamping]
HalfLife: Time in which the penalty halves. Each change of status adds 1000. Default: 2m.
MaxHold: Longest duration of one hold. Default: 15m.
SuppressThreshold: Penalty from which a change for the worse starts a hold. Default: 3500.
ReuseThreshold: Penalty at which the hold ends. Default: 750.

[HealthTransition]
Name: Name of the check.
CheckID: ID of the check.
From: Status before the change.
To: Status after the change.
Output: Output of the check at the change, truncated to 1,024 bytes.
Time: Time of the change, by the leader's clock.
Index: Raft index of the change.

[HealthFloor HealthFloorSetting KeptInstance]
MinHealthyPercent: Share of the instances that discovery returns at least, from 1 to 100.
Instances: Number of instances that are not in maintenance.
Passing: Number of these instances whose checks are all passing.
Kept: Failing instances that discovery returns, best first.
Status: Worst status of the instance's checks.

[ServiceUsage Usage]
Usage: Counts by datacenter.
Services: Number of distinct services.
ServiceInstances: Number of service instances.
ConnectServiceInstances: Number of mesh instances by kind.
BillableServiceInstances: Number of instances that are not proxies, gateways or servers.
Nodes: Number of nodes.

[PreparedQuery PreparedQueryExecuteResponse PreparedQueryExplainResponse QueryDNSOptions QueryFailoverOptions QueryTemplateOptions]
ID: Query ID, assigned by the servers.
Name: Name by which the query can be executed. For a template, the prefix of such names.
Session: Session whose invalidation deletes the query.
Token: ACL token with which the query executes.
Template: Makes the query a template that matches many names.
DNS: DNS settings of the results.
TTL: TTL of the DNS records.
Nodes: The matching instances.
HealthFloor: The minimum healthy share of the service, applied to the instances of the query.
Failovers: Number of failover targets that were tried.
Query: The query after template interpolation.
NearestN: Number of nearest datacenters to fail over to.
Datacenters: Datacenters to fail over to, in order.
Targets: Peers and datacenters to fail over to, in order.
Type: Template type: 'name_prefix_match'.
Regexp: Regular expression whose groups the template can interpolate.
RemoveEmptyTags: Drops tags that are empty after interpolation.

[PreparedQuery ServiceQuery]
Failover: Fallback when the datacenter has no healthy instance.
OnlyPassing: Also omits instances with a warning.
IgnoreCheckIDs: IDs of checks to ignore.
Near: Sorts by round-trip time from this node, from '_agent' or from '_ip'.
Tags: Tags that instances must have, or must lack if prefixed with '!'.
Connect: Selects only mesh-capable instances.

[PreparedQuery]
Service: Selection of the instances.
`;
