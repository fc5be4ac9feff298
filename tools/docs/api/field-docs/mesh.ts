/** Proxies, config entries, intentions and certificates. */
export const mesh = `
[*]
MeshGateway: Use of mesh gateways for traffic to other datacenters and peers.
TransparentProxy: Settings of transparent proxy mode.
EnvoyExtensions: Envoy extensions to apply.
AccessLogs: Envoy access log settings.
Expose: HTTP paths that the proxy exposes without mutual TLS.
MutualTLSMode: 'strict', or 'permissive' to also accept traffic from outside the mesh.
MaxConnections: Maximum connections to the upstream.
MaxPendingRequests: Maximum requests that wait for a connection.
MaxConcurrentRequests: Maximum requests in flight.
PassiveHealthCheck: Outlier detection, which ejects failing instances.
Limits: Connection and request limits.
RateLimits: Request rate limits.
InstanceLevel: Limits that apply to each instance separately.
RequestsPerSecond: Average request rate allowed.
RequestsMaxBurst: Maximum requests in a burst.
MaxRequestHeadersKB: Size limit of request headers in kilobytes.
RequestHeaders: Changes to the request headers.
ResponseHeaders: Changes to the response headers.
ConnectTimeout: Timeout for establishing a connection.
RequestTimeout: Timeout of a whole request.
IdleTimeout: Timeout of a request without activity.
NumRetries: Maximum number of retries.
RetryOn: Envoy retry conditions, such as '5xx' or 'reset'.
RetryOnStatusCodes: Response statuses that cause a retry.
RetryOnConnectFailure: Retries if the connection fails.
PathExact: Matches exactly this path.
PathPrefix: Matches paths with this prefix.
PathRegex: Matches paths by regular expression.
Methods: HTTP methods to match; empty matches all.
TLSMinVersion: Lowest TLS version, such as 'TLSv1_2'.
TLSMaxVersion: Highest TLS version, such as 'TLSv1_3'.
CipherSuites: Allowed cipher suites for TLS 1.2 and earlier.
SDS: Loads certificates from a secret discovery service.
JWT: JSON Web Token that requests must carry.
LoadBalancer: Load balancing policy.
PrioritizeByLocality: Preference for instances in the same region and zone.

[*ConfigEntry]
Kind: Kind of the config entry.
Name: Name of the config entry. For the entries of a service or gateway, its name.
Status: Conditions that the servers report.
Mode: Proxy mode: 'direct' or 'transparent'.
Listeners: Ports on which the gateway listens.
Defaults: Default limits for the gateway's services.
ExtAuthz: External authorization; Consul Enterprise only.
Services: Services to which the entry applies.
Parents: Gateway listeners to which the route attaches.
Rules: Rules that match requests and send them to services.
Hostnames: Host names to which the route applies.
Certificate: Certificate in PEM; for 'file-system-certificate', its path.
PrivateKey: Private key in PEM; for 'file-system-certificate', its path.
JSONWebKeySet: Keys that verify the tokens.
Issuer: Required 'iss' claim.
Audiences: Accepted 'aud' claims.
Locations: Places in a request where the token may be.
Forwarding: Passes the verified payload to the service.
ClockSkewSeconds: Tolerance for the time claims.
CacheConfig: Cache of verified tokens.
AllowEnablingPermissiveMutualTLS: Allows services to set 'MutualTLSMode' to 'permissive'.
HTTP: Mesh-wide HTTP settings.
Peering: Mesh-wide cluster peering settings.
ValidateClusters: Makes Envoy reject routes to unknown clusters.
Config: Opaque proxy settings, such as 'protocol'.
FailoverPolicy: Default order of failover targets.
DefaultForFailover: Makes the group the failover target of services without their own.
IncludeLocal: Puts the local partition first in the group.
Members: Partitions and peers of the group, in failover order.
ExternalSNI: TLS server name for a service outside the mesh.
UpstreamConfig: Settings of the service's upstreams.
Destination: External addresses, reached through a terminating gateway.
MaxInboundConnections: Maximum inbound connections per instance.
LocalConnectTimeoutMs: Timeout for connecting to the local application.
LocalRequestTimeoutMs: Timeout of requests to the local application.
BalanceInboundConnections: 'exact_balance' spreads inbound connections evenly over Envoy's threads.
Sources: Intentions by source service.
DefaultSubset: Subset to use when none is requested.
Subsets: Named subsets of the instances.
Redirect: Sends all traffic to another service, datacenter or peer.
Failover: Failover targets by subset; '*' applies to all.
Routes: Routes in order; the first match applies.
Splits: Shares of the traffic. Their weights add up to 100.
CredentialInjection: Processor that adds credentials to requests. Consul Enterprise only; rejected if set.

[ConnectProxyConfig ApiProxy Upstream ApiUpstream ServiceConnect ApiConnect TransparentProxyConfig TransparentProxyMeshConfig UpstreamConfig UpstreamConfiguration]
DestinationServiceName: Name of the service that the sidecar represents.
DestinationServiceID: ID of the instance that the sidecar represents.
LocalServiceAddress: Address of the local application. Defaults to 127.0.0.1.
LocalServicePort: Port of the local application.
LocalServicePorts: Named ports of the local application.
LocalServiceSocketPath: Unix socket of the local application.
Mode: Proxy mode: 'direct' or 'transparent'.
Config: Opaque settings for the proxy.
Upstreams: Services that the application calls through the proxy.
DestinationType: 'service' or 'prepared_query'.
DestinationName Name: Name of the upstream.
DestinationPort: Named port of the upstream. Defaults to its default port.
DestinationPeer: Cluster peer from which the upstream is imported.
DestinationNamespace: Namespace of the upstream; the proxy's own by default.
DestinationPartition: Partition of the upstream; Consul Enterprise only.
LocalBindAddress: Address on which the proxy listens for this upstream. Defaults to 127.0.0.1.
LocalBindPort: Port on which the proxy listens for this upstream.
LocalBindSocketPath: Unix socket on which the proxy listens for this upstream.
LocalBindSocketMode: File mode of that socket, in octal.
CentrallyConfigured: True if the upstream comes from a config entry.
Native: True if the service joins the mesh without a proxy.
SidecarService: Registers a sidecar with the service; an empty object takes the defaults.
PeerMeta: Mesh identity of an imported service.
OutboundListenerPort: Port to which outbound traffic is redirected. Defaults to 15001.
DialedDirectly: Lets transparent proxies dial single instances by IP address.
MeshDestinationsOnly: Blocks traffic to destinations outside the mesh.
EnvoyListenerJSON: Replaces the upstream's Envoy listener.
EnvoyClusterJSON: Replaces the upstream's Envoy cluster.
ConnectTimeoutMs: Timeout for connecting to the upstream.
BalanceOutboundConnections: 'exact_balance' spreads outbound connections evenly over Envoy's threads.
Overrides: Settings of single upstreams.
Defaults: Settings of all upstreams.

[MeshGatewayConfig]
Mode: 'none', 'local' or 'remote'.

[ExposeConfig ExposePath ApiExpose ApiExposePath]
Checks: Exposes the paths of the service's HTTP and gRPC checks.
Paths: Paths to expose.
Path: The HTTP path.
ListenerPort: Port on which the proxy exposes the path.
LocalPathPort: Port on which the application serves the path.
ParsedFromCheck: True if the path comes from a health check.

[AccessLogsConfig EnvoyExtension]
DisableListenerLogs: Omits connections that match no listener filter.
Type: Destination of the log: 'stdout', 'stderr' or 'file'.
Path: Path of the log file.
JSONFormat: Envoy format of JSON log lines.
TextFormat: Envoy format of text log lines.
Name: Name of the extension, such as 'builtin/lua'.
Required: Fails the proxy's configuration if the extension cannot be applied.
Arguments: Settings of the extension.
ConsulVersion: Version constraint on the agent.
EnvoyVersion: Version constraint on Envoy.

[PassiveHealthCheck]
Interval: Time between ejection sweeps.
MaxFailures: Consecutive failures that eject an instance.
Consecutive5xx: Consecutive 5xx responses that eject an instance.
ConsecutiveGatewayFailure: Consecutive 502, 503 or 504 responses that eject an instance.
EnforcingConsecutive5xx: Percentage of the ejections for 5xx responses that are enforced.
EnforcingConsecutiveGatewayFailure: Percentage of the ejections for gateway failures that are enforced.
MaxEjectionPercent: Maximum percentage of ejected instances.
BaseEjectionTime: Duration of an ejection, multiplied by the number of ejections.

[LoadBalancer HashPolicy CookieConfig RingHashConfig LeastRequestConfig]
Policy: 'random', 'round_robin', 'least_request', 'ring_hash' or 'maglev'.
RingHashConfig: Settings of 'ring_hash'.
LeastRequestConfig: Settings of 'least_request'.
HashPolicies: Request attributes to hash, in order.
Field: Attribute type: 'header', 'cookie' or 'query_parameter'.
FieldValue: Name of the header, cookie or query parameter.
CookieConfig: Generates the cookie if it is missing.
SourceIP: Hashes the client's IP address.
Terminal: Skips the remaining policies once this one yields a hash.
Session: Generates a session cookie.
TTL: Lifetime of the generated cookie.
Path: Path of the generated cookie.
MinimumRingSize: Minimum entries of the hash ring.
MaximumRingSize: Maximum entries of the hash ring.
ChoiceCount: Number of random instances to compare.

[MeshTLSConfig MeshHTTPConfig MeshDirectionalHTTPConfig MeshDirectionalTLSConfig RequestNormalizationMeshConfig PeeringMeshConfig]
Incoming: Settings for inbound traffic.
Outgoing: Settings for outbound traffic.
ECDHCurves: Allowed key exchange curves.
SanitizeXForwardedClientCert: Removes the 'X-Forwarded-Client-Cert' header.
RequestNormalization: Normalization of requests before intentions apply.
InsecureDisablePathNormalization: Turns off path normalization, which lets requests bypass path intentions.
MergeSlashes: Merges consecutive slashes in paths.
PathWithEscapedSlashesAction: Envoy's action for escaped slashes in paths.
HeadersWithUnderscoresAction: Envoy's action for header names with underscores.
PeerThroughMeshGateways: Sends peering control traffic through mesh gateways.

[Intention SourceIntention IntentionPermission IntentionDecisionSummary IntentionQueryCheckResponse ConnectAuthorizeRequest connectAuthorizeResp]
ID LegacyID: UUID of a legacy intention.
CreatedAt LegacyCreateTime: Creation time of a legacy intention.
UpdatedAt LegacyUpdateTime: Time of the last change of a legacy intention.
LegacyMeta: Metadata of a legacy intention.
Name SourceName: Name of the calling service, or '*'.
DestinationName: Name of the called service, or '*'.
SourceNS DestinationNS: Namespace of the service.
SourcePartition DestinationPartition: Partition of the service; Consul Enterprise only.
SourcePeer: Cluster peer of the calling service.
SourceSamenessGroup: Sameness group of the calling service.
Type SourceType: Type of the source: 'consul'.
Action: 'allow' or 'deny'.
Permissions: HTTP rules in order, instead of 'Action'; the first match applies.
HTTP: HTTP requests to which the permission applies.
Precedence: Rank among matching intentions, computed by the servers; the highest applies.
Allowed Authorized: True if the connection is allowed.
HasPermissions: True if the deciding intention has HTTP rules.
ExternalSource: System that manages the intention.
HasExact: True if an intention names both services exactly.
DefaultAllow: True if connections without an intention are allowed.
Target: Name of the called service.
ClientCertURI: SPIFFE ID in the caller's certificate.
ClientCertSerial: Serial number of the caller's certificate.
Reason: Reason for the decision.

[IntentionHTTPPermission IntentionHTTPHeaderPermission ServiceRoute ServiceRouteMatch ServiceRouteHTTPMatch ServiceRouteHTTPMatchHeader ServiceRouteHTTPMatchQueryParam ServiceRouteDestination]
Match: Requests to which the route applies.
Destination: Target of the matching requests.
HTTP: Conditions on the HTTP request.
Header: Conditions on headers; all must match.
QueryParam: Conditions on query parameters; all must match.
Name: Name of the header or query parameter.
Present: Matches any value.
Exact: Matches exactly this value.
Prefix: Matches values with this prefix.
Suffix: Matches values with this suffix.
Contains: Matches values that contain this text.
Regex: Matches values by regular expression.
Invert: Negates the match.
IgnoreCase CaseInsensitive: Matches regardless of case.
PrefixRewrite: Replaces the matched path prefix.

[IntentionJWTRequirement IntentionJWTProvider IntentionJWTClaimVerification]
Providers: Accepted JWT providers.
Name: Name of a 'jwt-provider' config entry.
VerifyClaims: Claims that the token must have.
Path: Path to the claim.
Value: Required value of the claim.

[JSONWebKeySet LocalJWKS RemoteJWKS JWKSCluster JWKSRetryPolicy RetryPolicyBackOff JWKSTLSCertificate JWKSTLSCertProviderInstance JWKSTLSCertTrustedCA JWTCacheConfig JWTForwardingConfig JWTLocation JWTLocationCookie JWTLocationHeader JWTLocationQueryParam]
Local: Key set given inline or in a file.
Remote: Key set fetched from a server.
JWKS: Base64-encoded key set.
Filename: Path of the file on the proxy's host.
URI: URL of the key set.
RequestTimeoutMs: Timeout for fetching the key set.
CacheDuration: Time for which the key set is cached.
FetchAsynchronously: Fetches the key set at startup instead of on the first request.
UseSNI: Sends the host name in the TLS handshake.
RetryPolicy: Retries of a failed fetch.
RetryPolicyBackOff: Backoff between retries.
BaseInterval: First delay.
MaxInterval: Longest delay.
JWKSCluster: Envoy cluster that fetches the key set.
DiscoveryType: Envoy's service discovery type, such as 'STRICT_DNS'.
TLSCertificates: Verification of the server's certificate.
CaCertificateProviderInstance: Envoy certificate provider that supplies the CAs.
TrustedCA: CA certificates to trust.
InstanceName: Name of the provider instance.
CertificateName: Name of the certificate in the provider.
EnvironmentVariable: Variable of the proxy that holds the certificates.
InlineString InlineBytes: The certificates themselves.
Size: Number of tokens to cache.
HeaderName: Header that receives the payload.
PadForwardPayloadHeader: Pads the Base64 encoding of the payload.
Header: Takes the token from a header.
QueryParam: Takes the token from a query parameter.
Cookie: Takes the token from a cookie.
Name: Name of the header, query parameter or cookie.
ValuePrefix: Text before the token, such as 'Bearer '.
Forward: Keeps the header in the forwarded request.

[CompiledDiscoveryChain DiscoveryChain DiscoveryChainOverrides DiscoveryFailover DiscoveryGraphNode DiscoveryResolver DiscoveryRoute DiscoverySplit DiscoveryTarget ServiceSplit ServiceResolverFailover ServiceResolverFailoverPolicy ServiceResolverPrioritizeByLocality ServiceResolverSubset]
Chain: The compiled discovery chain.
CustomizationHash: Hash of the overrides that affected the chain.
Default: True if no config entry shaped it.
StartNode: Key of the first node in 'Nodes'.
Nodes: Routers, splitters and resolvers by key.
Targets: Targets that can receive the traffic.
AutoVirtualIPs: Virtual IP addresses that the servers assigned.
ManualVirtualIPs: Virtual IP addresses that were assigned manually.
OverrideMeshGateway: Mesh gateway mode to compile with.
OverrideProtocol: Protocol to compile with.
OverrideConnectTimeout: Connect timeout to compile with.
Policy: Order of the failover targets.
Mode: Name of the policy.
Regions: Regions to fail over to, in order.
Datacenters: Datacenters to fail over to, in order.
Type: 'router', 'splitter' or 'resolver'.
Name: Unique name in the chain.
Routes: Routes of a router.
Splits: Splits of a splitter.
Resolver: Settings of a resolver.
Target: ID of the primary target.
Failover: Fallback when the target has no healthy instance.
Definition: The route or split as its config entry defines it.
NextNode: Key of the node that receives the traffic.
Weight: Percentage of the traffic.
ID: ID of the target.
Subset: Definition of the target's subset.
External: True if the target is outside the mesh.
Filter: Filter expression that selects the instances.
OnlyPassing: Also omits instances with a warning.

[CAConfiguration CARoot IndexedCARoots IssuedCert]
Provider: CA provider, such as 'consul' or 'vault'.
Config: Settings of the provider.
State: State that the provider keeps.
ForceWithoutCrossSigning: Rotates the root even without cross-signing, which interrupts connections.
ID: ID of the root.
Name: Name of the root.
SerialNumber: Serial number of the certificate.
SigningKeyID: ID of the key that signs leaf certificates.
ExternalTrustDomain: Cluster ID under which the root was created.
TrustDomain: SPIFFE trust domain of the cluster.
NotBefore ValidAfter: Start of the validity period.
NotAfter ValidBefore: End of the validity period.
DaysRemaining: Days until the certificate expires.
RootCert: Root certificate in PEM.
IntermediateCerts: Intermediate certificates in PEM.
SigningCert SigningKey: Signing material of the CA; empty in responses.
Active: True for the root that signs new certificates.
ActiveRootID: ID of the root that signs new certificates.
Roots: All trusted roots.
PrivateKeyType: 'ec' or 'rsa'.
PrivateKeyBits: Key size in bits.
CertPEM: Leaf certificate in PEM.
PrivateKeyPEM: Its private key in PEM.
Agent: Node to which an agent certificate was issued.
Kind: Kind of gateway to which the certificate was issued.
ServiceURI AgentURI ServerURI KindURI: SPIFFE ID, if the certificate has an identity of this type.

[ExportedService ResolvedExportedService ResolvedConsumers ManualVirtualIps AssignServiceManualVIPsResponse DestinationConfig InstanceLevelRateLimits]
Name: Name of the service, or '*' for all.
Consumers: Peers that may use the service.
Peers: Names of the peers.
ManualVIPs: Virtual IP addresses to assign.
Found: True if the service has a virtual IP entry.
UnassignedFrom: Services that lost one of the addresses.
Addresses: Host names or IP addresses of the destination.
Port: Port of the destination.
Routes: Limits for single paths.

[ExportResource ExportResourceWrite ExportData ExportConsumer ResourceId ResourceTenancy ResourceType]
id: Identity of the resource.
uid: Same as the name.
type: Type of the resource.
group: API group, always multicluster.
groupVersion: Version of the API group, always v2.
kind: Always ExportedServices.
tenancy: Partition and namespace of the resource.
partition: Always default.
namespace: Always default.
name: Name of the resource.
data: Content of the resource.
services: Names of the services to export.
consumers: Peers that may use the services.
peer: Name of the cluster peer.
`;
