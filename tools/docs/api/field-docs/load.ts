/** The heaviest callers and the slow requests. */
export const load = `
[LoadReport]
Agents: The agents that were asked.
Callers: Totals of the last minute, heaviest first. A last row with the address '(other)' sums the rest.
Slow: Slow requests, newest first. Each agent on a request's way has its own entry.

[AgentLoad]
Name: Node name.
Error: Reason why the agent's load is missing; empty if it responded.
Busy: Share of one core that its main thread has recently used, from 0 to 1.
SlowThresholdMs: Its 'telemetry.slow_request_threshold'.

[CallerLoad SlowRequest]
AccessorID: Accessor ID of the caller's token; empty without ACLs, for an unknown token, for a call that has and needs none, and on a client agent.
Description: Description of the token. Needs 'acl:read', and is empty in '/v1/agent/load'.
Node: The only member with that address. Needs 'node:read'.
Address: IP address of the client, or of its agent if it called over loopback.
ViaNode: Node of the agent that the client called. Needs 'node:read'. Empty if it is 'Node' or unknown, and for the agent's own clients in '/v1/agent/load'.
ViaAddress: Address of that node, also without 'node:read'.
Operation: RPC method, HTTP method and route, or 'DNS'.

[CallerLoad]
Requests: Number of requests.
Errors: Number of failed requests. A missing key or name is no failure.
Bytes: Size of the requests and responses, without HTTP headers.
ThreadMs: Measured time on the main thread, without applying the log.
Watches: Blocking queries, lock waits and streams that are open now.

[SlowRequest]
TimeMs: End of the request, in Unix milliseconds.
Agent: Name of the agent that measured it.
Namespace: Namespace of the key or service; empty for the default or an unknown one.
Key: The key or prefix. Needs 'key:read'.
Service: The service. Needs 'service:read'.
Failed: True if the request failed.
DurationMs: Duration without a blocking query's or a lock's own wait.
Phase: The longest phase, such as 'disk'.
Phases: Parts of the duration.
TraceID: Trace ID of the request's 'traceparent' header, if that is valid.

[SlowPhases]
LeaderMs: Waiting for a leader.
RoomMs: Waiting for the caller's share of memory.
DiskMs: Waiting for the leader's disk.
QuorumMs: Waiting for the followers, including their disks.
ApplyingMs: Applying this write or earlier ones.
SendingMs: Waiting for the caller to read a large response.
ThreadMs: Computing, or waiting for a turn on the thread.
ForwardedMs: Waiting for another agent.
OtherMs: The rest, such as an upload or the resolution of a token.
`;
