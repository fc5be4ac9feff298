/** Rules of the activity timeline, for the API reference. */

export const activityDetails = `| \`Kind\` | \`Name\` | \`Operation\` | Needs |
|---|---|---|---|
| \`health\` | the check | the new status; \`From\` is the previous one | read on the node and the service |
| \`key\` | the key | \`create\`, \`update\`, \`delete\`, \`revert\`, \`expire\` or \`session\` | list on the key |
| \`config\` | the entry, of the kind \`ConfigKind\` | \`create\`, \`update\` or \`delete\` | read on the entry |
| \`service\` | the service, with the instance in \`ServiceID\` | the same | read on the node and the service |
| \`node\` | the node | the same | read on the node |
| \`leader\` | the server | \`elect\`, or \`restore\` for a restored snapshot | read on the node |
| \`acl\` | the object, with its \`ACLKind\` and \`ID\` | \`create\`, \`update\`, \`delete\` or \`login\` | \`acl:read\` |

* An update of an entry, an instance, a node or an ACL object names the changed \`Fields\`.
* The use of an invitation is a \`join\` of a node, with the role and the ID in \`Output\`. Its author is the inviter.
* An override of an instance or node is a \`drain\`, \`undrain\`, \`weight\` or \`unweight\`, with its reason in \`Output\`.
* Maintenance mode is a \`maintenance\`, with its reason in \`Output\`, and a \`maintenance-end\`.
* An automatic \`delete\` has a \`Cause\`, which \`Output\` explains: \`critical\` for too long, \`unowned\` by the node's agent,
  a lease that \`expired\`, its \`unused\` node, a node that \`left\` or was \`reaped\`, or a server \`demoted\` to a client.
* An ACL event has the grants \`Before\` and \`After\` it, up to 32 KiB. They include a policy's rules if those changed.
  An unnamed token has its description as \`Name\`; in a stream, only at its deletion.
  The logout or expiry of a login's token is not listed. A secondary datacenter lists its own writes, and the deletions
  of tokens with the \`Cause\` \`replicated\`.
* The \`Author\` of a \`login\` is its verified subject, up to 256 characters.
* A change of a namespace's default policies or roles has the \`ACLKind\` \`namespace\`, and is listed in that namespace.
  The events of its tokens have the same grants, \`default-policy\` and \`default-role\`.
* Events hold no values or secrets. The \`Index\` of a key's event is the \`?version\` of its new value.
* \`X-Proconsul-Total-Count\` counts the readable matches. \`X-Proconsul-Next\` is the \`after\` of the next page.
* \`X-Proconsul-Hidden-Count\` counts the matches that \`?hide-sequence-keys\` left out, if there are any.
  \`X-Proconsul-Hidden-Logins\` does the same for \`?hide-logins\`.
* \`X-Proconsul-History\` is \`mixed-cluster\` while an older server may leave changes unrecorded, and otherwise \`on\`.`;
