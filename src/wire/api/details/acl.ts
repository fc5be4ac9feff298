/** ACL rules of single endpoints, for the API reference. */

export const catalogWriteDetails = `#### Permissions for catalog writes

A write requires permission on both the submitted row and the stored row that it replaces or removes. This applies to
\`/v1/catalog/register\`, \`/v1/txn\` and RPC alike.

| Write | Requires |
|---|---|
| a service | \`service:write\` on its name, on a proxy's destination, and on the stored instance with the same ID |
| a check | write on its service (on the node, if it has none), and on the owner of the stored check with the same ID |
| a node | \`node:write\` on its name, also in the stored letter case |
| a node with the ID of another node | \`node:write\` on both names: the other node is renamed and loses its services |
| a deregistration | \`node:write\` on the node, or \`service:write\` on the stored service |

Registering with an agent requires the same permissions. These IDs are protected even if the agent has no such row:

| ID | Requires |
|---|---|
| the service \`consul\` | \`service:write\` on \`consul\` |
| the checks \`serfHealth\` and \`_node_maintenance\` | \`node:write\` |
| the check \`_service_maintenance:ID\` | \`service:write\` on the service with that ID |`;

export const serviceListDetails = `No node permission is required. For an instance on a node that the token cannot read, the filter sees only
\`ServiceName\` and \`ServiceTags\`.`;

export const tokenDetails = `An item of \`TemplatedPolicies\` looks like this. Without \`Datacenters\`, it applies in all of them:

\`\`\`json
{"TemplateName": "builtin/service", "TemplateVariables": {"Name": "api"}, "Datacenters": ["dc1"]}
\`\`\`

The variable \`Name\` consists of lowercase letters, digits, \`-\` and \`_\`, so it cannot add rules. An unknown template, or a
missing, surplus or invalid \`Name\`, is rejected with status 400.

Responses spell the variable both \`Name\` and \`name\`, also in the \`BindVars\` of a binding rule. A request may use either
spelling. If it has both and they differ, it is rejected with status 400.`;

export const policyDetails = `A policy is rejected, with the line and column of the error, if part of it would be ignored:

| Mistake | Example |
|---|---|
| a misspelled resource | \`keyprefix "secret/" { … }\`, \`services "web" { … }\` |
| \`deny\` under any unknown keyword | \`intention = "deny"\`, or inside a \`namespace\` block |
| a rule without a name, or inside another rule | \`key_prefix { policy = "deny" }\` |
| a duplicate key in a block | \`key "a" { policy = "deny" policy = "write" }\` |
| a whole policy instead of its rules | \`{"Name": "x", "Rules": "…"}\` |

Other unknown keywords are ignored, as in Consul. Policies that are already stored keep their meaning.`;

export const recordingDetails = `Each name gets its own rule. Ten or more related names are merged into one prefix rule:

| Names | Merged rule |
|---|---|
| keys under one prefix, with the same access level | \`key_prefix "FOLDER/"\` |
| services, nodes and other resources that are only read | \`service_prefix ""\`, and so on |

Names are not merged if the token was denied access to any of them. A server records up to 16 tokens concurrently, with
up to 20,000 permissions each. The response reports if there were more.`;
