/** Keys that Consul 1.7 to 1.14 accept and Consul 1.16 rejects. Source: agent/config/config.go of each version. */

/** Removed keys, with the behavior that applies whatever their value. Files may set them, and the agent warns. */
export const removedKeys: ReadonlyMap<string, string> = new Map(
  Object.entries({
    "acl.disabled_ttl": "The agent's own acl.enabled decides whether it enforces ACLs.",
    acl_disabled_ttl: "The agent's own acl.enabled decides whether it enforces ACLs.",
    "connect.enable_serverless_plugin":
      "Service metadata no longer routes to AWS Lambda: use the builtin/aws/lambda Envoy extension in service-defaults.",
    "telemetry.disable_compat_1.9":
      "HTTP requests are measured only as consul.api.http, with labels, and not as consul.http.METHOD.PATH.",
  }),
);

/** Former names that are refused, with the key that the error recommends. */
export const renamedKeys: ReadonlyMap<string, string> = new Map([
  ["http_config.refuse_climbing_keys", "http_config.reject_kv_path_traversal"],
]);

/** The behavior that replaces `acl_enforce_version_8 = false`. */
export const version8AclsEffect =
  "ACLs always cover nodes, sessions and the agent API, so tokens need node, session and agent rules.";
