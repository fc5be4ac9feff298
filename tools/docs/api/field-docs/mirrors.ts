/** Mirrors. */
export const mirrors = `
[Mirror MirrorDefinition]
Name: Name of the mirror: lowercase letters, digits, hyphens and underscores.
From: URLs of agents of the source cluster, which are tried in turn.
Prefix: Folder of the source to copy; empty or '/' for all keys. The keys under '_rollouts/' are never copied.
TargetPrefix: Local folder of the copy. Defaults to 'Prefix'; '/' is the root.
Exclude: Prefixes of source keys that are not copied, without wildcards. Their local keys stay writable.
SourceNamespace: Namespace of the source's keys. Defaults to that of the token.
Delay: Time that each change waits before it is applied; at most '24h'. The first copy does not wait.
MaxDeletePercent: Share of the keys that may be deleted at once, or within an hour, without confirmation. Defaults to 50.
Token: Token for the source. It is never returned. If absent, the stored one stays.
HasToken: True if a token for the source is stored.
TLS: Settings for HTTPS addresses.
Status: State of the mirror on the leader.

[MirrorTls MirrorTlsInfo]
CACert: PEM certificates to trust instead of the system's.
ClientCert: PEM certificate to present to the source.
PrivateKey: PEM key of that certificate. It is never returned. If absent, the stored one stays.
ServerName: Name to expect in the source's certificate. Defaults to the host of the address.

[MirrorStatus]
State: 'connecting', 'following', 'failing', 'paused', or 'stopped' until a deletion is confirmed or the source has the keys again.
Address: The address in use; empty without a connection.
SourceIndex: Index of the source's state that the keys have.
Keys: Number of local keys that the mirror covers.
Pending: Number of received states that wait to be applied.
Lag: Time without contact to the source, by which a change is overdue, or by which a halted mirror upstream is behind. It excludes 'Delay'.
LastSync: Last time at which the source is known to have had the local state; absent before the first copy.
LastError: Cause of the failure; absent unless the mirror is failing, or is stopped and cannot read its source.
LastErrorAt: Time of the last failed attempt.
Deletion: The deletion that has stopped the mirror.
UpstreamState: 'paused', 'stopped' or 'failing' if a mirror that feeds the source is in that state; otherwise absent.
SourceRestoredAt: Time at which the mirror last noticed a restore of its source, or of a cluster that feeds it. An update clears it.
Warnings: Conditions that do not stop the mirror, such as an exclusion that matches no key.

[MirrorDeletion]
ID: Identifies the keys to delete. Pass it as 'confirm' to allow the deletion.
Reason: 'empty' if no key would remain, 'large', 'unreadable' if the token may not read them, or 'local' at the first copy.
Count: Number of keys to delete.
Total: Number of local keys.
Keys: The readable ones among the first 20 keys to delete.
Time: Time at which the mirror stopped.

[MirrorFeed]
Cluster: History ID of the cluster that the keys come from.
Namespace: Their namespace in that cluster.
Prefix: Their prefix in that cluster.
Path: Their path below the requested prefix.
State: 'paused', 'stopped' or 'failing' if the entry reports a mirror that should fill this range; otherwise absent.
LagSeconds: Lag of that mirror.
`;
