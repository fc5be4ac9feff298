/** The top-level commands by task, in the order of the overview. */

export const commandsByTask: Readonly<Record<string, readonly string[]>> = {
  "Run agents": ["agent", "cluster", "join", "leave", "members", "reload", "validate", "version"],
  "Register and find services": ["catalog", "health", "maint", "services"],
  "Store data and coordinate": ["barrier", "event", "exec", "kv", "lock", "mirror", "queue", "watch"],
  "Connect services": ["config", "connect", "intention", "peering"],
  "Control access": ["acl", "keygen", "keyring", "login", "logout", "namespace", "tls"],
  "Operate clusters": ["force-leave", "migrate", "operator", "sites", "snapshot"],
  "Find problems": ["activity", "debug", "info", "monitor", "rtt", "top", "troubleshoot"],
};
