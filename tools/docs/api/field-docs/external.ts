/** Leases and external checks. */
export const external = `
[LeaseState]
Status: Status of the lease's check.
LastRenewal: Time of the last renewal; absent if the current leader has received none, or did not respond.

[Lease LeaseState LeaseRegistration LeaseHealth]
ID: Identifies the lease: the node's name, a slash and the service ID.
Node: Node of the service. Defaults to 'lease-' and the address, with dashes for its dots or colons.
Address: Address of the node. Defaults to that of the service, then to the caller's.
NodeMeta: Metadata of a node that the lease creates.
Service: The service instance, with checks for external monitors.
ServiceID: ID of the service instance.
TTL: The instance turns critical after this time without a renewal; '1s' to '24h'.
DeregisterAfter: The instance is deregistered this long after the lease has expired. Defaults to '1m'.
Status: Health that the service reports: 'passing' (the default), 'warning' or 'critical'.
Output: Explains the status. Stored only when the status changes.

[ServiceUpdate WeightsUpdate]
Tags: Replaces all tags. An empty list removes them.
AddTags: Tags to append, unless the instance has them.
RemoveTags: Tags to remove.
SetMeta: Metadata to set. Other keys stay.
RemoveMeta: Metadata keys to remove.
Weights: New weights. An omitted one stays.
Passing: Weight while the instance is passing, from 1 to 65535.
Warning: Weight while the instance has a warning, from 0 to 65535.

[UpdatedService]
Node: Node of the instance.
ID: ID of the instance.
Service: Name of the service.
DestinationServiceID: For a sidecar, the instance whose overrides it inherits.
Tags: Tags after the update.
Meta: Metadata after the update.
Weights: Registered weights after the update, without any override.
FromFile: True if a configuration file defines the service, so that a reload or restart undoes the update.
SyncError: Set if the agent has the update, but the servers refused it.

[ExternalChecks ExternalMonitor ExternalCheck]
Monitors: The agents that run external checks.
Checks: The checks that neither a local agent nor a lease updates.
Node: Name of the node.
NodeMeta: Metadata of the nodes whose checks the agent runs.
AllowedNetworks: CIDR blocks to which its checks may connect; empty for the default.
Problem: Explains why some of its checks have no results; usually empty.
CheckID: ID of the check on its node.
ServiceID: ID of the check's service; empty for a check of the node.
Status: Status in the catalog; empty before the first ping.
Monitor: Node name of the agent that runs the check; empty if none does.
Reason: Explains why no agent runs the check.
`;
