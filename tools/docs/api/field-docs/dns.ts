/** Explanations of DNS lookups. */
export const dns = `
[DNSExplanation]
Name: The full name that was resolved.
Type: The record type that was asked for.
Resolves: The response has a usable record. An alias that ends within the agent's domain is none.
Rcode: Response code, such as 'NOERROR', 'NXDOMAIN' or 'SERVFAIL'.
Answers: The records of the response, such as 'A 10.0.0.1'.
NegativeTTL: Seconds for which other resolvers may cache a negative response.
IsPartial: The request's token may not read everything that such a name can have. The explanation leaves that out, so a real query may find more.
Domain: The agent's domain that the name is in, or else its primary one.
Lookup: Form of the name: 'service', 'connect', 'ingress', 'api-gateway', 'virtual', 'role', 'node', 'query', 'address' or 'invalid'.
Subject: The service, role, node or prepared query that the name refers to.
Namespace: The namespace that the name refers to.
Datacenter: The datacenter that the name refers to.
Peer: The peer that the name refers to, if any.
TokenKind: The agent's token that serves DNS: 'dns', 'default' or 'anonymous'. Empty without ACLs.
TokenAccessorID: Accessor ID of that token. Needs 'acl:read'.
Causes: Reasons why the name does not resolve, or why its response lacks instances.

[DNSCause]
Kind: Identifies the cause, such as 'wrong-tag', 'unhealthy' or 'token-denied'.
Count: Number of instances with this cause. The following fields describe the first.
Node: Node of the instance.
Namespace: Namespace of the instance; empty for the default one.
Service: Service of the instance.
ServiceID: ID of the instance.
CheckID: The check that excludes the instance.
Detail: The check's output or reason, the existing tags, the alias's target, or the error.
`;
