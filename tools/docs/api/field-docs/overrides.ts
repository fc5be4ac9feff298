/** Drains and weight overrides. */
export const overrides = `
[Override]
Node: Name of the node.
ServiceID: ID of the instance; empty for a whole node.
ServiceName: Name of the service; empty for a whole node.
Drain: The drain, if there is one.
Weight: The weight override, if there is one.
OwnerWeights: Weights that the owner last registered, while an override replaces them.
IsAbsent: True if the instance or node is not in the catalog.
RetainedUntil: Time at which the record is deleted, unless its instance or node returns.

[OverrideSetting]
Value: The passing weight; absent in a drain.
Reason: Reason that the operator gave.
Time: Time at which it was set.
ExpiresAt: Time at which it ends; absent if it has no end.
AccessorID: Accessor ID of the token that set it.
Author: Name of that token, or with \`acl:read\` its description.
`;
