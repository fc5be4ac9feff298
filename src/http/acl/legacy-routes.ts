/** Names the successors of the legacy ACL routes, which Consul removed in 1.11. */

const successors: ReadonlyMap<string, string> = new Map([
  ["create", "PUT /v1/acl/policy and PUT /v1/acl/token"],
  ["update", "PUT /v1/acl/policy/{id} and PUT /v1/acl/token/{accessor}"],
  ["destroy", "DELETE /v1/acl/token/{accessor}"],
  ["info", "GET /v1/acl/token/{accessor} or GET /v1/acl/token/self"],
  ["clone", "PUT /v1/acl/token/{accessor}/clone"],
  ["list", "GET /v1/acl/tokens"],
  ["rules/translate", 'the command "proconsul migrate tokens"'],
]);

/** Returns `undefined` for any other path. Never repeats the path, which may end in a secret. */
export function legacyAclAdvice(path: string): string | undefined {
  for (const [name, successor] of successors) {
    if (`${path}/`.startsWith(`/v1/acl/${name}/`)) {
      return `/v1/acl/${name} belongs to the legacy ACL system, which was removed; use ${successor}`;
    }
  }
  return undefined;
}
