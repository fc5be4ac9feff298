/** Fields without which a route fails. The client's types require them. */

/** Required fields of the body by route. Config entries are covered by `requiredEntryFields`. */
export const requiredFields: Readonly<Record<string, readonly string[]>> = {
  "PUT /v1/agent/service/register": ["Name"],
  "PUT /v1/agent/check/register": ["Name"],
  "PUT /v1/agent/check/update/{id}": ["Status"],
  "PUT /v1/lease/register": ["Service", "TTL"],
  "PUT /v1/catalog/register": ["Node"],
  "PUT /v1/catalog/deregister": ["Node"],
  "POST /v1/query": ["Service"],
  "PUT /v1/query/{id}": ["Service"],
  "POST /v1/operator/keyring": ["Key"],
  "PUT /v1/operator/keyring": ["Key"],
  "DELETE /v1/operator/keyring": ["Key"],
  "PUT /v1/coordinate/update": ["Node", "Coord"],
  "PUT /v1/acl/policy": ["Name"],
  "PUT /v1/acl/policy/{id}": ["Name"],
  "PUT /v1/acl/role": ["Name"],
  "PUT /v1/acl/role/{id}": ["Name"],
  "POST /v1/acl/login": ["AuthMethod", "BearerToken"],
  "POST /v1/acl/oidc/auth-url": ["AuthMethod", "RedirectURI"],
  "POST /v1/acl/oidc/callback": ["AuthMethod", "State", "Code"],
  "PUT /v1/acl/auth-method": ["Name", "Type"],
  "PUT /v1/acl/binding-rule": ["AuthMethod", "BindType", "BindName"],
  "PUT /v1/acl/binding-rule/{id}": ["BindType", "BindName"],
  "POST /v1/connect/intentions": ["SourceName", "DestinationName"],
  "PUT /v1/connect/intentions/{id}": ["SourceName", "DestinationName"],
  "POST /v1/agent/connect/authorize": ["Target", "ClientCertURI"],
  "POST /v1/peering/token": ["PeerName"],
  "POST /v1/peering/establish": ["PeerName", "PeeringToken"],
};

/** Returns the required fields of a config entry's struct. Kinds with only one entry need no name. */
export function requiredEntryFields(struct: string): readonly string[] {
  return ["MeshConfigEntry", "ProxyConfigEntry"].includes(struct) ? ["Kind"] : ["Kind", "Name"];
}
