/** Rules of service registrations and leases, for the API reference. */

export const serviceRegistrationDetails = `Requests for the same service or check take effect in order of arrival, as do reloads.
A registration or deregistration returns once it is on disk and the servers have it. If they are unreachable, it returns
anyway and the agent syncs it later. After a disk error the status is 500: the change is live, and the agent retries
saving it every 5 seconds. No registration ends maintenance mode, even with \`replace-existing-checks\`.

With \`EnableTagOverride\`, others can change the service's tags in the catalog, and the agent adopts them at its next
full sync. Check results and unchanged registrations do not affect them. A registration that differs from the agent's
copy resets the tags.

#### Named ports

\`Ports\` is also accepted in catalog registrations and transactions. Names are unique and have at most 63 bytes. Numbers
may repeat. \`Port\` may be set too, but only to the default port. Responses have \`Ports\`, and the default port in \`Port\`.
\`/v1/catalog/service\` calls them \`ServicePorts\` and \`ServicePort\`.

In the mesh, a sidecar forwards to up to 256 ports. A proxy that is registered separately lists them in
\`local_service_ports\`. So does a sidecar whose \`local_service_port\` is not the service's default port.

* The sidecar keeps one public port. The caller names the port in the TLS handshake, as the ALPN protocol
  \`consul-port/NAME\`.
* Intentions, the protocol, Envoy extensions, routers, splitters and resolvers apply to every port. A target without
  the port has no healthy instance. \`max_inbound_connections\` and rate limits count for each port separately.
* Mesh gateways between datacenters pass the name on, but do not choose instances by it. A proxy with other named ports
  rejects the connection, and one without any uses its only port.
* Transparent proxies, virtual IPs, and ingress, API and terminating gateways reach the default port. A transparent
  proxy can have explicit upstreams with \`destination_port\`.
* An upstream to a peer or a prepared query cannot have \`destination_port\`.
* The built-in proxy and \`envoy_public_listener_json\` do not support named ports. The built-in proxy skips such an
  upstream, and forwards all inbound connections to the default port.
* Envoy's clusters are \`local_app~port~NAME\` at the service and \`port~NAME~SERVICE.…\` at the caller.

#### AI roles

Each role has an optional block. [Configuration](configuration.md#services) lists all their fields.

| Role | Block | Required in the block |
|---|---|---|
| \`inference-model\` | \`inference_model\` | \`protocol\`: \`openai\`, \`anthropic\` or \`passthrough\` |
| \`mcp-server\` | \`mcp_server\` | \`transport\`: \`streamable-http\`, \`sse\` or \`stdio\` |
| \`ai-agent\` | \`agent\` | |

Filters select it as \`AI\` on the agent, \`Service.AI\` in health queries and \`ServiceAI\` in the catalog.`;

export const leaseDetails = `| Field | Meaning |
|---|---|
| \`Service\` | a service definition without \`sidecar_service\` |
| \`TTL\` | the instance turns critical after this time without a renewal; \`1s\` to \`24h\` |
| \`DeregisterAfter\` | it is deregistered this long after that; \`1s\` to \`24h\`, by default \`1m\` |
| \`Address\` | defaults to the service's address, then to the caller's. Set it behind a proxy or NAT |
| \`Node\` | defaults to \`lease-\` and the address, such as \`lease-192-168-1-7\` |
| \`NodeMeta\` | metadata of the node. The lease adds \`external-node\` and \`leased-node\` |
| \`Status\`, \`Output\` | the health that the service reports, by default \`passing\`. A renewal may have them as its body |

* The service's checks become external checks, with IDs that begin with \`lease:SERVICE-ID:\`. They need an \`Interval\`,
  and have no thresholds or damping of their own.
* A lease is the check \`lease:SERVICE-ID\` in the catalog, so it is part of snapshots. A renewal writes to the Raft log
  only if the status or the output changes. Catalog writes cannot create a lease.
* Time without a leader does not count. A new leader restarts every TTL, and adds 10 seconds.
* A node that a lease created is removed when nothing is left on it. A registration changes its address and metadata
  only while no other service is on it. Other nodes are never changed or removed.
* To avoid \`node:write\`, register one node in the catalog and let all instances name it, each with its own
  \`Service.ID\`. The check IDs \`serfHealth\`, \`_node_maintenance\` and \`externalNodeHealth\` need \`node:write\`.
  \`lease:ID\` and \`_service_maintenance:ID\` need \`service:write\` on the service that they name.
* \`Service.ID\` defaults to the name. If a process on another port holds that ID, it defaults to \`NAME-PORT\`, so use the
  \`ID\` of the response. Processes that share a node and a port need IDs of their own.
* The lease's ID is a URL path, so it has no empty, \`.\` or \`..\` segment.
* Status 409 means that the node has an agent, or that the ID belongs to another service or has no lease.`;

export const ownershipDetails = `\`Why\` and \`Advice\` explain the result in words. A service that the token cannot read is reported as absent.

| \`Owner\` | The service is registered by |
|---|---|
| \`agent\` | the node's agent. If you ask that agent, \`Source\` is \`configuration\` or \`api\` |
| \`leader\` | the leader; these entries are the servers themselves |
| \`catalog\` | a direct catalog write; there is no agent with that name |`;

export const stickyDetails = `\`sticky\` also needs \`operator:write\`, and permission to fire the event \`_proconsul_deregister\`.
An unreachable agent receives the event when it returns, if other members still have it, and keeps a later registration.`;

export const nodeSummaryDetails = `In a summary, \`LastTransition\` is when the node entered the status of its worst check.
\`AgentStatus\` is the agent's status in gossip: \`critical\` when the node is unreachable. Nodes without an agent have
none. A node that is imported from a peer has \`PeerName\`.`;

export const serviceSummaryDetails = `A summary has the fields that Consul returns, and these:

| Field | Meaning |
|---|---|
| \`LastTransition\` | when the service entered the status of its worst check |
| \`InstancesWarning\`, \`InstancesCritical\` | the counts of unhealthy instances |
| \`Ports\` | the eight lowest ports of its instances |
| \`AIRoles\` | the roles of their \`AI\` blocks |
| \`Upstreams\` | the services that its proxies declare, each with \`Name\` and, if remote, \`Peer\` or \`Datacenter\` |
| \`PeerName\` | the peer from which it is imported |`;
