/**
 * Evaluates the hardening checklist (docs/secure/checklist.md) against a configuration.
 *
 * Each item states a fact and leaves the judgment to the operator: a laptop needs less hardening than a cluster.
 */
import { shellWord } from "../lib/text/shell-word.ts";
import { addressFilter } from "../wire/external/networks.ts";
import type { Config, ListenAddress, TlsProtocolConfig } from "./config.ts";

export interface ExposurePoint {
  /** Stable ID that programs match. */
  readonly name: string;
  /** Short name for people. */
  readonly title: string;
  readonly isOpen: boolean;
  /** Description of the current state. */
  readonly fact: string;
  /** The fix; also set if the item passes. */
  readonly remedy: string;
}

/** Host properties that the configuration does not show. */
export interface HostExposure {
  /** The agent runs as root. */
  readonly isRoot: boolean;
  /** Other local users can read the data directory. */
  readonly isDataOpen: boolean;
  /** World-readable files that contain secrets. */
  readonly openFiles: readonly string[];
}

/** A checklist item with descriptions of both states. */
interface ChecklistItem {
  readonly name: string;
  readonly title: string;
  readonly isOpen: boolean;
  readonly open: string;
  readonly closed: string;
  readonly remedy: string;
}

/** Returns the items that apply to this agent, in checklist order. */
export function exposureOf(config: Config, host: HostExposure): readonly ExposurePoint[] {
  return [
    ...aclItems(config),
    ...network(config),
    ...listenerItems(config),
    ...externalItems(config),
    ...hostItems(config, host),
  ].map(({ name, title, isOpen, open, closed, remedy }) => ({
    name,
    title,
    isOpen,
    fact: isOpen ? open : closed,
    remedy,
  }));
}

/** The configurations of a running agent. */
export interface Reloaded {
  readonly started: Config;
  readonly latest: Config;
  /** Keys whose latest value takes effect only at a restart. */
  readonly pendingKeys: readonly string[];
}

/** Like `exposureOf`, but judges the settings in effect after a reload, and names those that await a restart. */
export function exposureInEffect(
  { started, latest, pendingKeys }: Reloaded,
  host: HostExposure,
): readonly ExposurePoint[] {
  // Of the settings that the checklist reads, a reload applies only these.
  const { tls, limits, debug, externalChecks } = latest;
  const later = exposureOf(latest, host);
  const points = exposureOf({ ...started, tls, limits, debug, externalChecks }, host).map((point) => {
    const isFixed = point.isOpen && later.some(({ name, isOpen }) => name === point.name && !isOpen);
    return isFixed
      ? { ...point, remedy: "restart the agent, since a reload cannot apply the new setting" }
      : point;
  });
  if (pendingKeys.length === 0) return points;

  const fact = `changed, but not in effect until a restart: ${pendingKeys.join(", ")}`;
  return [
    ...points,
    { name: "pending", title: "pending settings", isOpen: false, fact, remedy: "restart the agent" },
  ];
}

function aclItems({ acl, audit }: Config): readonly ChecklistItem[] {
  return [
    {
      name: "rights",
      title: "ACLs",
      isOpen: !acl.enabled || acl.defaultPolicy !== "deny",
      open: acl.enabled
        ? "requests that match no policy are allowed"
        : "anyone who can reach the agent has full read and write access",
      closed: "ACLs deny requests by default",
      remedy: 'acl { enabled = true, default_policy = "deny" }',
    },
    {
      name: "audit log",
      title: "audit log",
      isOpen: audit === undefined || audit.length === 0,
      open: "requests are not audited",
      closed: "requests are written to the audit log",
      remedy: "audit { enabled = true, … }",
    },
  ];
}

function network({ gossip, server, tls: { internalRpc } }: Config): readonly ChecklistItem[] {
  const isEncrypted = gossip.encryptKey !== undefined;

  return [
    {
      name: "gossip",
      title: "gossip encryption",
      isOpen: !isEncrypted || !gossip.verifyIncoming || !gossip.verifyOutgoing,
      open: isEncrypted
        ? "unencrypted gossip is accepted or sent"
        : "anyone on the network can join the cluster and read gossip",
      closed: "gossip is encrypted and requires the key",
      remedy: isEncrypted
        ? "encrypt_verify_incoming = true, encrypt_verify_outgoing = true"
        : 'encrypt = "…", with a key from "keygen"',
    },
    {
      name: "calls between agents",
      title: "RPC TLS",
      isOpen: !isMutual(internalRpc, server),
      open: server
        ? "anyone who can reach port 8300 can send RPCs to this server"
        : "RPCs to servers can be read and modified in transit",
      closed: "RPC between agents uses verified TLS",
      remedy: server
        ? "tls { internal_rpc { verify_incoming = true, verify_outgoing = true } }"
        : "tls { internal_rpc { verify_outgoing = true } }",
    },
    {
      name: "names of servers",
      title: "server hostname verification",
      isOpen: !internalRpc.verifyServerHostname,
      open: "any agent with a certificate can impersonate a server",
      closed: "server hostnames are verified",
      remedy: "tls { internal_rpc { verify_server_hostname = true } }",
    },
  ];
}

function isMutual({ verifyIncoming, verifyOutgoing }: TlsProtocolConfig, server: boolean): boolean {
  return verifyOutgoing && (verifyIncoming || !server);
}

function listenerItems({
  addresses,
  limits,
  http,
  checksConfig,
  debug,
  acl,
}: Config): readonly ChecklistItem[] {
  const isHttpRemote = [...addresses.http, ...addresses.https].some(isRemotelyReachable);
  const isDnsRemote = addresses.dns.some(({ host }) => !isLoopback(host));
  const isLimited = limits.httpRatePerClient !== undefined || limits.httpRatePerToken !== undefined;

  return [
    {
      name: "HTTP in the clear",
      title: "plaintext HTTP",
      isOpen: addresses.http.some(isRemotelyReachable),
      open: "tokens and values can be read on the network",
      closed: "plaintext HTTP is limited to this host",
      remedy: 'client_addr = "127.0.0.1", or ports { http = -1, https = 8501 }',
    },
    {
      name: "gRPC in the clear",
      title: "plaintext gRPC",
      isOpen: addresses.grpc.some(isRemotelyReachable),
      open: "tokens can be read on the network",
      closed: "plaintext gRPC is limited to this host",
      remedy: "ports { grpc = -1 }",
    },
    {
      name: "busy callers",
      title: "HTTP rate limit",
      isOpen: isHttpRemote && !isLimited,
      open: "a single client can overload the agent",
      closed: isHttpRemote ? "requests are rate limited per client" : "HTTP is limited to this host",
      remedy: "limits { http_max_rate_per_client = 100 }",
    },
    {
      name: "DNS",
      title: "DNS rate limit",
      isOpen: isDnsRemote && limits.dnsRatePerClient === undefined,
      open: "the DNS server can be used for reflection attacks",
      closed: isDnsRemote ? "queries are rate limited per source address" : "DNS is limited to this host",
      remedy: "limits { dns_max_rate_per_client = 100 }",
    },
    {
      name: "scripts",
      title: "script checks",
      isOpen: checksConfig.enableScriptChecks,
      open: "anyone who can register a check over HTTP can run commands on this host",
      closed: "script checks cannot be registered over HTTP",
      remedy: "enable_script_checks = false; enable_local_script_checks allows those in configuration files",
    },
    {
      name: "keys that climb",
      title: "KV path traversal",
      isOpen: !http.rejectsKeyTraversal,
      open: "tools that use keys as file names are exposed to path traversal",
      closed: "new keys with a . or .. segment are rejected",
      remedy: "http_config { reject_kv_path_traversal = true }",
    },
    {
      name: "profiles",
      title: "profiling",
      isOpen: debug && !acl.enabled,
      open: "anyone can capture profiles, which slow the agent and expose its memory",
      closed: debug ? "profiling requires an authorized token" : "profiling is disabled",
      remedy: "enable_debug = false",
    },
  ];
}

/** The agent's own listeners, and the cloud metadata service. */
const sensitiveAddresses = ["127.0.0.1", "::1", "169.254.169.254"];

/** Applies only to agents that run external checks. */
function externalItems({ externalChecks }: Config): readonly ChecklistItem[] {
  const { enabled, allowedNetworks, includesResponseBody } = externalChecks;
  const isUnbounded = allowedNetworks.length === 0 || sensitiveAddresses.some(addressFilter(allowedNetworks));
  const reach = allowedNetworks.length === 0 ? "other hosts" : allowedNetworks.join(", ");
  const item = {
    name: "external checks",
    title: "external checks",
    isOpen: isUnbounded || includesResponseBody,
    open: `anyone who can write to the catalog can make this agent send requests to ${reach}${includesResponseBody ? ", and read the responses" : ""}`,
    closed: `external checks reach only ${reach}, and show no response bodies`,
    remedy: 'external_checks { allowed_networks = ["…"], include_response_body = false }',
  };
  return enabled ? [item] : [];
}

function hostItems(
  { dataDir }: Config,
  { isRoot, isDataOpen, openFiles }: HostExposure,
): readonly ChecklistItem[] {
  const data: ChecklistItem = {
    name: "data folder",
    title: "data directory permissions",
    isOpen: isDataOpen,
    open: "other local users can read it",
    closed: "only the agent's user can read it",
    remedy: `chmod 700 ${dataDir === undefined ? "" : shellWord(dataDir)}`,
  };

  const user: ChecklistItem = {
    name: "user",
    title: "agent user",
    isOpen: isRoot,
    open: "the agent runs as root, and so do its checks",
    closed: "the agent runs as an ordinary user",
    remedy: "run it as a dedicated user",
  };

  const files: ChecklistItem = {
    name: "files with secrets",
    title: "secret file permissions",
    isOpen: openFiles.length > 0,
    open: `all local users can read ${openFiles.join(", ")}`,
    closed: "configuration files and TLS keys are not world-readable",
    remedy: `chmod o= ${openFiles.length > 0 ? openFiles.map(shellWord).join(" ") : "FILES"}`,
  };

  return dataDir === undefined ? [files, user] : [data, files, user];
}

/** Reports whether other hosts can reach the address. */
function isRemotelyReachable(address: ListenAddress): boolean {
  return address.kind === "tcp" && !isLoopback(address.host);
}

function isLoopback(host: string): boolean {
  return host === "::1" || host.startsWith("127.");
}

/** Startup warnings for script checks without ACLs. `checkConfig` already reports the case that anyone can add one. */
export function scriptCheckWarnings({ acl, http, checksConfig }: Config): readonly string[] {
  if (acl.enabled) return [];
  if (checksConfig.enableScriptChecks) {
    const risk = "every client in http_config.allow_write_http_from can run commands on this host";
    return http.allowWriteFrom.length === 0 ? [] : [`script checks are enabled without ACLs: ${risk}`];
  }
  const risk = "HTTP clients can read their output, and start newly written ones by a reload";
  return checksConfig.enableLocalScriptChecks
    ? [`local script checks are enabled without ACLs: ${risk}`]
    : [];
}
