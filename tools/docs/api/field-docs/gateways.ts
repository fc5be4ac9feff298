/** API, ingress and terminating gateways. */
export const gateways = `
[APIGatewayListener BoundAPIGatewayListener APIGatewayTLSConfiguration IngressListener GatewayTLSSDSConfig]
Name: Name of the listener, unique in the gateway.
Hostname: Host name that the listener accepts.
Port: Port on which it listens.
Override: Policy that takes precedence over those of the routes.
Default: Policy for routes without their own.
Routes: Routes bound to the listener.
Certificates: Certificate config entries of the listener.
MinVersion: Lowest TLS version, such as 'TLSv1_2'.
MaxVersion: Highest TLS version, such as 'TLSv1_3'.
Services: Services that the listener exposes.
ClusterName: Envoy cluster of the secret discovery service.
CertResource: Name of the certificate in that service.

[IngressService LinkedService GatewayService HTTPService TCPService GatewayServiceCredential GatewayCredentialInjection]
Name: Name of the service.
Gateway: Name of the gateway.
GatewayKind: Kind of the gateway.
ServiceKind: Distinguishes a service in the catalog from an external destination.
Port: Port of the gateway's listener.
Hosts: Host names that route to the service.
CAFile: Path of the CAs that verify the service.
CertFile: Path of the gateway's client certificate.
KeyFile: Path of the gateway's private key.
FromWildcard: True if the service is linked through '*'.
DisableAutoHostRewrite: Keeps the request's 'Host' header.
Credential: Credential to add to requests. Consul Enterprise only; rejected if set.
Mode: Mode of the credential injection.
BindingID: ID of the credential's binding.
UDSPath: Unix socket of the credential processor.
MessageTimeout: Timeout of a message to the processor.
Weight: Relative share of the requests.

[HTTPRouteRule HTTPService HTTPFilters HTTPResponseFilters HTTPHeaderFilter HTTPHeaderModifiers URLRewrite]
Filters: Changes to the requests.
ResponseFilters: Changes to the responses.
Matches: Conditions, of which one must match.
Services: Services that receive the requests.
Headers: Changes to the headers.
URLRewrite: Rewrites the path.
Path: Replacement for the matched path prefix.
RetryFilter: Retry policy.
TimeoutFilter: Timeouts.
ExtProc: External processing; Consul Enterprise only.
ExtAuthz: External authorization; Consul Enterprise only.
Add: Headers to append.
Set: Headers to set or replace.
Remove: Names of the headers to remove.

[HTTPMatch HTTPHeaderMatch HTTPPathMatch HTTPQueryMatch]
Headers: Conditions on headers; all must match.
Method: HTTP method to match; empty matches all.
Path: Condition on the path.
Query: Conditions on query parameters; all must match.
Match: Type of comparison, such as 'exact' or 'regex'.
Name: Name of the header or query parameter.
Value: Value to compare with.
Invert: Negates the match.

[Status Condition ResourceReference]
Conditions: Results of the last reconciliation.
Type: Type of the condition, such as 'Accepted' or 'Bound'.
Status: 'True', 'False' or 'Unknown'.
Reason: Reason for programs.
Message: Human-readable reason.
Resource: Config entry to which the condition refers.
LastTransitionTime: Time of the last change.
Kind: Kind of the config entry.
Name: Name of the config entry.
SectionName: Name of a listener in the entry; empty means all.
`;
