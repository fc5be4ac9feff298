/** Explanations of DNS lookups. */
export const dns = `
[DNSExplanation]
Name: The full name that was resolved.
Type: The record type that was asked for.
Resolves: The response has a usable record. An alias that ends within the agent's domain is none.
Rcode: Response code, such as 'NOERROR', 'NXDOMAIN' or 'SERVFAIL'.
Answers: The records of the response, such as 'A 10.0.0.1'.
UDPAnswers: Number of records that a UDP query without EDNS gets.
RecordLimit: The value of 'dns_config.a_record_limit', if the response has reached it.
NegativeTTL: Seconds for which other resolvers may cache a negative response.
IsPartial: The request's token may not read everything that such a name can have. The explanation leaves that out, so a real query may find more.
Domain: The agent's domain that the name is in, or else its primary one.
Lookup: Form of the name: 'service', 'connect', 'ingress', 'api-gateway', 'virtual', 'role', 'node', 'query', 'address' or 'invalid'.
Subject: The service, role, node or prepared query that the name refers to.
Tag: The tag or port in the name, if any.
Namespace: The namespace that the name refers to.
Datacenter: The datacenter that the name refers to.
Peer: The peer that the name refers to, if any.
Instances: Number of instances that match the name, healthy or not.
Node: The node that matches the name, by its own name or the start of its ID.
TokenKind: The agent's token that serves DNS: 'dns', 'default' or 'anonymous'. Empty without ACLs.
TokenAccessorID: Accessor ID of that token. Needs 'acl:read'.
Causes: Reasons why the name does not resolve, or why its response lacks instances.

[DNSCause]
Kind: Identifies the cause, such as 'wrong-tag', 'unhealthy' or 'token-denied'.
Count: Number of instances, of which the following fields describe the first. Each has its own cause, until the hundredth of a kind counts the rest.
Node: Node of the instance.
Namespace: Namespace of the instance; empty for the default one.
Service: Service of the instance.
ServiceID: ID of the instance.
CheckID: The check that excludes the instance.
CheckStatus: Status of that check. Any but 'critical' excludes the instance only with 'dns_config.only_passing'.
IsNodeCheck: The check belongs to the node.
Detail: The check's output or reason, the existing tags, the alias's target, or the error.
`;
