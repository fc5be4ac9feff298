/** Rules of key searches, lock queues, counters, TTLs and the key history, for the API reference. */

export const keyReadDetails = `A search with \`match\`, \`summary\` or \`locked\` never blocks, even with \`index\`.

* Words are matched after the prefix, at any depth. \`keys\` returns only names, and \`recurse\` whole entries.
* A response has up to 1,000 rows, or \`limit\`. If there may be more, \`X-Proconsul-Next\` holds a cursor for \`after\`.
  Without \`match\`, the first page includes \`X-Proconsul-Total-Count\`.
* One search scans up to 1,000,000 keys and 64 MiB of values. If it stops there, \`X-Proconsul-Cut-Off\` is \`true\`.

#### Ranges and reads at an index

\`start\`, \`end\`, \`reverse\` or \`at\` makes a read a range read. It never blocks, and an empty range gives \`[]\`.

* \`start\` and \`end\` are whole keys, and keep their meaning with \`reverse\`.
* A page has up to 10,000 rows, or \`limit\`, and ends early after 4 MiB. If there are more, \`X-Proconsul-Next\` holds a
  cursor for \`after\`.
* \`X-Proconsul-At\` is the index that the page shows. Pass it as \`at\` to read the other pages at the same index. An
  agent that omits this header has ignored the parameters.
* Entries are as they were at that index. Only \`ExpiresAt\` may be that of a later renewal.

| Status | Cause |
|---|---|
| 409 | The server has not applied that index. |
| 410 | A readable key of the page has changed since, and the history lacks its value. Or the server has since loaded a snapshot, at its start or in a restore. Or the deletions since then exceed an eighth to a quarter of the history's \`MaxTotalBytes\`, at 64 bytes plus the key each. |
| 501 | A server does not support ranges. |

#### Key versions

A key gets a version when it is created or deleted, and when its value or flags change. A transaction makes at most one
version per key. Acquiring or releasing a lock, or renewing a TTL, makes none unless it also changes the value.

| Field | Meaning |
|---|---|
| \`Version\` | Raft index of the change |
| \`Operation\` | \`set\`, \`revert\`, \`delete\`, \`expire\` (the key's TTL ran out) or \`session\` (deleted with its session) |
| \`Time\` | the leader's clock; absent for a value that is older than the history |
| \`AccessorID\` | the token's accessor ID; absent without ACLs, and if the servers made the change |
| \`Author\` | that token's name, or else, for a reader with \`acl:read\`, its login's subject, description or identity; absent once the activity timeline has dropped a deleted token, or if it is neither in this namespace nor in \`default\` |
| \`Deleted\` | \`true\` if the key did not exist after the change |
| \`Flags\`, \`Size\` | the flags, and the size of the value in bytes |
| \`Value\` | Base64; only with \`version\` or \`values\`, and absent if empty |
| \`ValueOmitted\` | \`true\` if the value, its size and the flags were not kept; \`version\` and \`values\` leave such a version out |

\`version\` returns a list of that one version, or with \`raw\` only its value. A version that is not retained gives status
404. \`deleted\` needs the same permission as \`keys\`, and returns 1,000 restorable keys per page. Each has the
\`LastVersion\` to revert to, and the \`Session\` and \`ExpiresAt\` that it had. \`all\` adds the keys with
\`ValueOmitted\`. \`Missing\` counts the readable keys under the prefix that the same deletion removed, and that the
history does not list. \`MayBeIncomplete\` means that the server cannot count them, as after a restart, and that the
limits may have dropped some.

These reads can block. Their header \`X-Proconsul-History\` is \`on\` if earlier values are kept, \`changes\` if only the
changes are listed, \`off\`, or \`mixed-cluster\`. \`X-Proconsul-Purge-Index\` is the index of the namespace's last purge.
It is absent if the server has applied none since it loaded a snapshot.`;

export const keyWriteDetails = `\`ttl\` is at least one millisecond, and works with \`cas\`, \`acquire\` and \`release\`.
After an election, no key expires for 10 seconds. In addition, each key gets back up to 5 minutes of the time that it had
left at the last KV write. A key can therefore outlive its \`ExpiresAt\`.`;

export const keyHistoryLimitsDetails = `| Field | Default | Meaning |
|---|---|---|
| \`Rules[].Prefix\` | \`""\` | The rule with the longest matching prefix applies. At most 64 rules beside the one for \`""\`. |
| \`Rules[].MaxVersions\` | 10 | Earlier values per key, up to 1,000. 0 without \`ListsChanges\` turns the history off and removes it. |
| \`Rules[].ListsChanges\` | \`false\` | Lists ten earlier changes per key without their values, if \`MaxVersions\` is 0 or omitted. Values that are already stored stay. |
| \`Rules[].MaxAge\` | \`720h\` | A replaced or deleted value is dropped after this, within a minute. \`0s\`: never. |
| \`Rules[].MaxBytes\` | 0 | Bytes for all keys of the rule together. 0 is no limit but the total. |
| \`MaxTotalBytes\` | 16 MiB | Bytes for all keys that keep values, 1 to 256 MiB, and as much again for the listed changes. When they are used up, the older half is dropped. |

Without a rule for \`""\`, the servers add one with \`ListsChanges\`.
A change counts as its key, the value that it replaced and 320 bytes. Versions beyond \`MaxVersions\` or \`MaxBytes\` are
not listed, but remain in memory and snapshots until the next compaction. They count towards \`MaxTotalBytes\`.`;

export const batchDetails = `A line has \`Verb\`, \`Key\`, \`Value\`, \`Flags\` and \`Index\`, as in a transaction. The verbs
are \`set\`, \`cas\`, \`delete\`, \`delete-cas\`, \`check-index\` and \`check-not-exists\`. A key may occur once, and
one operation must write. Each needs its permission, as in a transaction. The response has at most 100 errors.
A batch ignores an idempotency key: make its operations conditional with \`cas\` instead.

The agent reads the body only if the token may write some key. An empty body checks just that, and that the servers
support batches: otherwise the status is 501. Status 429 means that other batches are in progress. To turn batches off,
list the path in \`http_config.block_endpoints\`.`;

export const coordinationWriteDetails = `A write or deletion that succeeds has its log index in \`X-Proconsul-Index\`. For an
acquisition, that is the fencing token.

| Status | Cause |
|---|---|
| 409 | \`add\`: the value or the sum is not a 64-bit integer. \`queue\`: others use another \`limit\`, the session already uses the other mode, or the key is a barrier. |
| 429 | 1,024 sessions already hold or await the key. |
| 501 | A server does not support \`queue\`, \`add\`, \`sequence\` or \`renew\`. |

An agent that does not support these parameters ignores them and writes the body. To check for support first, call
\`GET /v1/status/coordination\`.`;
