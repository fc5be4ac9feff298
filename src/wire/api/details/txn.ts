/** Rules of extended transactions, for the API reference. */

export const txnDetails = `Proconsul adds these KV verbs. \`set\`, \`cas\`, \`lock\`, \`unlock\`, \`add\` and \`sequence\` also take
a \`TTL\`, such as \`"30s"\`.

| Verb | Effect |
|---|---|
| \`add\` | Adds the integer \`Delta\`. The result has the new value. |
| \`sequence\` | Creates the next key with the prefix \`Key\`. The result has its name. No worker gets it during its \`Delay\`. It also sorts after imported keys that have been deleted; the servers remember those for about 3,000 prefixes per namespace. |
| \`restore\`, \`restore-cas\` | Like \`set\` and \`cas\`, with an optional \`TTL\`, and store a sequence key as a delayed item or a dead letter. \`Item\` is its state as \`GET /v1/kv/KEY?items\` returns it: \`State\` is \`dead\`, or \`delayed\` with a \`DueAt\`. |
| \`renew\` | Gives a key that has a TTL the new \`TTL\`. |
| \`check-exists\` | Fails if the key is missing. |
| \`check-value\` | Compares the stored value with \`Value\`. \`Compare\` is \`=\` (the default) or \`!=\` to compare bytes; a missing key then differs from every value. \`<\`, \`<=\`, \`>\` and \`>=\` compare integers; a missing key then counts as 0. |

The body can also be \`{"If": [...], "Then": [...], "Else": [...]}\`, where \`If\` has only \`check-\` verbs. The response
then has the results of one branch, and \`Succeeded\` is \`true\` for \`Then\`. Permissions and lock delays are checked for
both branches. \`OpIndex\` and the limit on operations count through all three lists.

Each operation may name [its own namespace](../secure/namespaces.md#transactions-across-namespaces).

A transaction that can write has its log index in \`X-Proconsul-Index\`, unless it is rolled back.`;
