/** Fields with the same meaning in most structs. A struct's own section overrides them. */
export const common = `
[*]
CreateIndex: Raft index at which it was created.
ModifyIndex: Raft index of its last change, for check-and-set.
Hash: Hash of its content, set by the servers.
Description: Free-form description.
Meta: Key-value metadata.
Namespace: Namespace. Responses omit 'default', unless the request names it.
Partition: Admin partition; only the default one exists.
Datacenter: Name of the datacenter.
Node: Name of the node.
NodeMeta: Key-value metadata of the node.
Peer: Name of the cluster peer.
PeerName: Cluster peer from which it is imported; empty if it is local.
SamenessGroup: Name of a sameness group.
Locality: Region and zone in which it runs.
Region: Name of the region.
Zone: Name of the zone within the region.
Service ServiceName: Name of the service.
ServiceID: ID of the service instance.
ServiceTags: Tags of the service instance.
ServiceMeta: Key-value metadata of the service.
ServiceSubset: Subset of the service, as its resolver defines it.
AccessorID: Public ID of the ACL token.
Index: Index of the result, for blocking queries.
LastContact: Time since the server last heard from the leader.
KnownLeader: True if the server knew a leader.
ConsistencyLevel: Consistency mode with which the result was read.
NotModified: True if the result is unchanged since the requested index.
Backend: Mechanism that served the query: blocking queries or streaming.
ResultsFilteredByACLs FilteredByACLs: True if ACLs removed results.
Enabled: True if it is turned on.
Protocol: Application protocol, such as 'tcp', 'http', 'http2' or 'grpc'.
TLS: TLS settings.
SNI: TLS server name.

[DirEntry EntryWithItem ClaimedItem DeadLetter KeyState KeyVersion DeletedKey KVTxnOp]
Key: The key.
Value: The value; null if it is empty.
Flags: An opaque integer stored with the value.
LockIndex: Number of times that the key's lock was acquired.
Session: ID of the session that holds the key's lock.
ExpiresAt: Time at which the key's TTL ends.
TTL: Deletes the key after this duration.
Delta: The integer that 'add' adds.
Compare: The comparison of 'check-value'; equality by default.
IsFolder: True if the row stands for all keys with this prefix.
Size: Size of the value in bytes.
Version: Raft index of the change.
LastVersion: Version before the deletion. Reverting to it restores the key.
Operation: 'set', 'revert', 'delete', 'expire' (by TTL) or 'session' (deleted with its session).
Time: Time of the change.
AccessorID: Accessor ID of the writer's token.
Author: Name of the writer's token, or else its description.
Deleted: True if the change deleted the key.
ValueOmitted: True if the value, its size and the flags were not kept.
Missing: Number of further keys that the same deletion removed, and that the history does not list.
MayBeIncomplete: True if the server cannot count those keys.
Verb: Operation, such as 'set', 'cas', 'get', 'lock', 'delete' or 'check-index'.
Index: Expected 'ModifyIndex', for the verbs that compare it.

[ActivityEvent ActivityCount]
Kind: \`health\`, \`key\`, \`config\`, \`service\`, \`node\` or \`leader\`.
Operation: The change, such as \`update\`, or a check's new status.

[ActivityEvent]
Index: Raft index of the change.
Name: Name of the check, key, config entry, service, node or server.
Time: Time of the change, by the leader's clock; absent if unknown.
CheckID: ID of the check.
ConfigKind: Kind of the config entry.
From: Previous status of the check.
Cause: Cause of an automatic removal.
Output: Output of the check at that moment, or the reason of an override, maintenance or a removal.
Fields: Names of the fields that an update changed.
ACLKind: \`token\`, \`policy\`, \`role\`, \`auth-method\`, \`binding-rule\` or \`namespace\`.
ID: Accessor ID of the token, name of the auth method or namespace, or ID of another ACL object.
Before: Grants of the ACL object before the change.
After: Its grants after the change.
IsCut: Some grants are missing.
Author: Name of the token that made the change, or with \`acl:read\` its login's subject or its description.

[ACLGrant]
Kind: Such as \`policy\`, \`role\`, \`service\`, \`node\`, \`rule\`, \`selector\` or \`expires\`.
Value: Name, rule or limit, as text.
ID: ID of the linked policy or role.

[ActivityCount]
Time: Start of the interval.
Count: Number of events.

[MetricsHistory]
Start: Start of the first interval.
Interval: Length of an interval.
Series: One value for each interval, or null, by name. Rates are per second, times in milliseconds and sizes in bytes.

[HealthTimeline]
Name: Name of the service or node.
Statuses: First letter of the worst status in each two minutes, oldest first.
RecentChanges: Most status changes of one check in the last ten minutes.

[KeyHistoryLimits KeyHistoryRule]
MaxTotalBytes: Size limit of the kept values, and separately of the listed changes.
Rules: Limits by key prefix.
Prefix: Prefix of the keys to which the rule applies.
MaxVersions: Earlier values kept per key.
ListsChanges: With 'MaxVersions' 0, lists the changes without their values. Otherwise 0 turns the history off.
MaxAge: Age at which versions are dropped; 0 for no limit.
MaxBytes: Size limit shared by all keys of the rule; 0 for none but the total.

[ConditionalTxn]
If: Conditions: KV operations with a 'check-' verb.
Then: Operations that run if all conditions hold.
Else: Operations that run otherwise.

[TxnOp TxnResult]
KV: Set for a key.
Node: Set for a node.
Service: Set for a service instance.
Check: Set for a health check.

[TxnCheckOp TxnNodeOp TxnServiceOp TxnError TxnResponse]
Verb: Operation: 'set', 'cas', 'get', 'delete' or 'delete-cas'.
Check: The health check.
Service: The service instance.
OpIndex: Position of the failed operation, from 0.
What: Error message.
Results: Results of the operations, if the transaction was applied.
Errors: Reasons why the transaction was rolled back.
Succeeded: True if all conditions held; only for a transaction with branches.

[KVBatchResponse]
Index: Log index of the change; 0 if nothing was written.
Errors: Reasons why nothing was written.

[LockState LockParty]
Key: The lock's key.
Holders: The sessions that hold the lock.
Waiters: The waiting sessions, in order of service.
Session: ID of the session.
Name: Name of the session; only with 'session:read', like 'Node'.
Mode: 'exclusive', 'shared' or 'barrier'.
Limit: Slots of a semaphore, or the count of a barrier.
Index: A holder's fencing token, or the index of a waiter's arrival.
Since: Time of the grant or the arrival; absent for a plain acquisition that the server's key history lacks.
LockDelay: Present if the holder's session has ended: its slot stays occupied for this long.

[TxnNodeOp CheckServiceNode NodeServiceList NodeServices]
Node: The node.
Service: The service instance.
Services: Service instances on the node.
Checks: Health checks of the node and of the instance.

[Session]
ID: Session ID, assigned by the servers.
Name: Human-readable name.
Node: Node to which the session is bound. Defaults to the agent's.
LockDelay: Time after invalidation during which its locks cannot be acquired. Defaults to 15 s.
Behavior: Action on its locked keys when the session ends: 'release' or 'delete'.
TTL: The session is invalidated unless it is renewed within this duration.
NodeChecks: IDs of the node checks whose failure invalidates the session. Defaults to 'serfHealth'.
ServiceChecks: Service checks whose failure invalidates the session.
Checks: Older form of 'NodeChecks' and 'ServiceChecks'.

[CreatedId]
ID: ID of the created resource.

[UserEvent]
ID: Event ID, assigned by the agent.
Name: Event name.
Payload: Opaque data of the event.
NodeFilter: Regular expression for the names of the receiving nodes.
ServiceFilter: Regular expression for a service that receiving nodes must have.
TagFilter: Regular expression for a tag of that service.
Version: Version of the event format.
LTime: Lamport time of the event.
`;
