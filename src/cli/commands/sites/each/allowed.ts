/** Classifies the commands for `sites each`. A test fails for a missing one, unless it changes the cluster. */

export interface Allowance {
  /** A write needs a confirmation. A read may send only GET requests, and a query any. */
  readonly kind: "read" | "query" | "write";
  /** Flags that make the command write, or wait. */
  readonly refusedFlags?: readonly string[];
}

const names = (list: string): readonly string[] => list.trim().split(/\s*,\s*/u);

const all = (kind: Allowance["kind"], list: string): readonly (readonly [string, Allowance])[] =>
  names(list).map((name) => [name, { kind }]);

export const allowedCommands: ReadonlyMap<string, Allowance> = new Map([
  ...all(
    "read",
    `acl auth-method list, acl binding-rule list, acl binding-rule read, acl policy list, acl policy read,
    acl record show, acl role list, acl role read, acl templated-policy list, acl templated-policy read, activity,
    catalog datacenters, catalog nodes, catalog services, config list, config read, health history, health service,
    info, intention check, intention get, intention list, intention match, kv export, kv get, kv history, kv locks,
    members, mirror list, mirror read, namespace list, namespace read, namespace services, namespace usage,
    operator autopilot get-config, operator autopilot state, operator diagnose, operator external-checks,
    operator feature get, operator feature list, operator raft list-peers, operator security,
    operator usage instances, peering exported-services, peering list, peering read, queue dead, queue status, rtt,
    services explain, services exported-services, services imported-services, services overrides, top,
    troubleshoot dns, troubleshoot route`,
  ),
  ["health min-healthy", { kind: "read", refusedFlags: ["percent"] }],
  ["maint", { kind: "read", refusedFlags: ["enable", "disable"] }],
  ["operator may-stop", { kind: "read", refusedFlags: ["wait", "hold"] }],
  ...all("query", "acl explain, acl templated-policy preview, operator verify"),
  ...all("write", "mirror create, mirror delete, mirror pause, mirror resume, mirror update"),
]);

/** The other commands, by the reason, which continues "it". An unlisted one changes the cluster. */
export const refusedCommands: Readonly<Record<string, readonly string[]>> = {
  "prints secrets": names(
    "acl auth-method read, acl token list, acl token read, cluster invite, connect ca get-config, keyring",
  ),
  "does not end by itself, or runs a program": names(
    `agent, barrier, connect envoy, connect envoy pipe-bootstrap, connect proxy, exec, lock, monitor, queue run,
    snapshot agent, watch`,
  ),
  "works with this machine or its files": names(
    `cluster init, cluster join, config export, config sync,
    connect redirect-traffic, debug, keygen, login, migrate check, operator recover apply, operator recover inspect,
    operator recover plan, operator recover salvage, operator upgrade check, snapshot decode, snapshot diff,
    snapshot inspect, snapshot save, tls ca create, tls cert create, troubleshoot ports, troubleshoot proxy,
    troubleshoot upstreams, validate, version`,
  ),
  "already asks all sites": names(
    "sites diff, sites each, sites find, sites rollout, sites status, sites ui",
  ),
  'writes keys; use "sites rollout" or a mirror': names(
    "kv add, kv delete, kv import, kv purge, kv put, kv renew, kv revert, kv sync",
  ),
};
