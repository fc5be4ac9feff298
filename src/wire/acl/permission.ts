/** ACL permission names, shared by rules, routes and denial messages. Source: Consul's acl/authorizer.go. */

/** Resources that ACL rules apply to. */
export const resources = [
  "acl",
  "agent",
  "event",
  "intention",
  "key",
  "keyring",
  "mesh",
  "node",
  "operator",
  "peering",
  "query",
  "service",
  "session",
] as const;
export type Resource = (typeof resources)[number];

/** An ACL permission. `key:list` applies only if `acl.enable_key_list_policy` is set. */
export type Permission = `${Resource}:${"read" | "write"}` | "key:list";

/** Resources of which each namespace has its own. */
export const namespacedResources: readonly Resource[] = ["acl", "intention", "key", "service", "session"];

/** Returns true if the permission is granted per namespace. */
export function isNamespaced(permission: Permission): boolean {
  return permission === "node:read" || namespacedResources.some((one) => permission.startsWith(`${one}:`));
}
