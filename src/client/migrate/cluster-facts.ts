/** Facts about a Consul cluster's agents that matter for a migration. They hold no secret. */
import { unsupportedProviders } from "../../domain/auto-join.ts";
import type { RequestedNames } from "../../domain/certificates/dns-names.ts";
import { at, listAt, textAt } from "../../lib/text/json-path.ts";
import { featureLevelOf } from "../../wire/gossip/agent-tags.ts";
import type { AgentMember } from "../agent/members.ts";

export interface MemberFacts {
  readonly name: string;
  readonly datacenter: string;
  readonly isServer: boolean;
  readonly isAlive: boolean;
  readonly isProconsul: boolean;
  /** Such as "1.7.3"; "" if the `build` tag has none. */
  readonly version: string;
  readonly tags: AgentMember["Tags"];
}

/** A setting that configuration files need, and that is often given as a flag instead. */
export interface FlagSetting {
  readonly flag: string;
  readonly key: string;
  readonly value: string | boolean;
}

/** Settings of the queried agent. */
export interface AgentFacts {
  readonly name: string;
  readonly datacenter: string;
  /** "" if it is not configured. */
  readonly primaryDatacenter: string;
  readonly isServer: boolean;
  readonly hasAcls: boolean;
  readonly isMeshDisabled: boolean;
  readonly skipsVersion8Acls: boolean;
  readonly hasGrpcPort: boolean;
  readonly hasHttpsPort: boolean;
  /** Client listeners at 0.0.0.0, where only Consul also accepts IPv6. */
  readonly ipv4Wildcards: readonly string[];
  /** Configured with `bootstrap` or `bootstrap_expect = 1`, which a Proconsul server may no longer advertise. */
  readonly bootstraps: boolean;
  /** A server that issues the certificates of clients, with `auto_encrypt` or `auto_config`. */
  readonly certifiesClients: boolean;
  readonly requestedNames: RequestedNames;
  readonly usesCirconus: boolean;
  /** Entries of `block_endpoints` for keys. */
  readonly blockedKeys: readonly string[];
  readonly unsupportedProviders: readonly string[];
  readonly flagSettings: readonly FlagSetting[];
  /** Sizes of the gossip pools, which ACLs do not filter. They include the members that have left. */
  readonly poolSizes: { readonly lan: number; readonly wan: number };
  /** Fields that every supported version reports, and this agent did not. */
  readonly missingFields: readonly string[];
}

const [aliveStatus, leftStatus] = [1, 3];

/** Omits the members that have left. Sorts by name. */
export function memberFactsOf(members: readonly AgentMember[]): readonly MemberFacts[] {
  return members
    .filter(({ Status }) => Status !== leftStatus)
    .map(({ Name, Status, Tags }) => ({
      name: Name,
      datacenter: Tags["dc"] ?? "",
      isServer: Tags["role"] === "consul",
      isAlive: Status === aliveStatus,
      isProconsul: featureLevelOf({ tags: Tags }) > 0,
      version: parseVersion(Tags["build"]),
      tags: Tags,
    }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Returns "" unless the text begins with a version. */
export function parseVersion(text = ""): string {
  return /^\d+\.\d+\.\d+/u.exec(text)?.[0] ?? "";
}

/** Returns the version of each Raft peer, or "". In the WAN pool, names have a `suffix` such as ".dc1". */
export function peerVersions(
  peers: readonly { readonly Node: string }[],
  members: readonly MemberFacts[],
  suffix = "",
): readonly string[] {
  return peers.map(({ Node }) => members.find(({ name }) => name === Node + suffix)?.version ?? "");
}

/** Selects the Consul agents from the release series `from` up to, but excluding, `before`. Both are like "1.9". */
export function consulBetween(
  members: readonly MemberFacts[],
  { from = "0.0", before = "999.0" }: { readonly from?: string; readonly before?: string },
): readonly MemberFacts[] {
  return members.filter(
    ({ isProconsul, version }) =>
      !isProconsul && version !== "" && !isBefore(version, from) && isBefore(version, before),
  );
}

export function isBefore(version: string, series: string): boolean {
  return rankOf(version) < rankOf(series);
}

function rankOf(version: string): number {
  const [major = 0, minor = 0] = version.split(".").map(Number);
  return major * 1_000 + minor;
}

const expectedFields = [
  ...["NodeName", "Datacenter", "Server"].map((name) => `Config.${name}`),
  ...[
    "PrimaryDatacenter",
    "ACLsEnabled",
    "ConnectEnabled",
    "GRPCPort",
    "HTTPSPort",
    "RetryJoinLAN",
    "RetryJoinWAN",
    "Telemetry",
  ].map((name) => `DebugConfig.${name}`),
  "Stats.serf_lan.members",
];

function flagSettingsOf(self: unknown): readonly FlagSetting[] {
  return [
    { flag: "-data-dir", key: "data_dir", value: textAt(self, "DebugConfig", "DataDir") },
    { flag: "-server", key: "server", value: at(self, "Config", "Server") === true },
    { flag: "-datacenter", key: "datacenter", value: textAt(self, "Config", "Datacenter") },
    {
      flag: "-bind or -advertise",
      key: "advertise_addr",
      value: textAt(self, "DebugConfig", "AdvertiseAddrLAN"),
    },
  ].filter(({ value }) => value !== "");
}

function ipv4WildcardsOf(config: unknown): readonly string[] {
  const keepsIpv6 =
    textAt(config, "BindAddr") === "0.0.0.0" &&
    textAt(config, "AdvertiseAddrLAN").includes(":") &&
    listAt(config, "ClientAddrs").includes("0.0.0.0");
  if (keepsIpv6) return [];
  return ["HTTP", "HTTPS", "DNS", "GRPC", "GRPCTLS"]
    .flatMap((name) => listAt(config, `${name}Addrs`))
    .flatMap((address) => /^tcp:\/\/(0\.0\.0\.0:\d+)$/u.exec(String(address))?.[1] ?? []);
}

function requestedNamesOf(self: unknown): RequestedNames {
  const config = at(self, "DebugConfig");
  const isAutoConfig = at(config, "AutoConfig", "Enabled") === true;
  const autoEncrypt = at(config, "AutoEncryptTLS") === true ? listAt(config, "AutoEncryptDNSSAN") : [];
  return {
    key: isAutoConfig ? "auto_config.dns_sans" : "auto_encrypt.dns_san",
    node: textAt(self, "Config", "NodeName"),
    dnsNames: (isAutoConfig ? listAt(config, "AutoConfig", "DNSSANs") : autoEncrypt).map(String),
    domains: [textAt(config, "DNSDomain"), textAt(config, "DNSAltDomain")].filter((one) => one !== ""),
  };
}

/** Reads the response of `/v1/agent/self`. */
export function agentFactsOf(self: unknown): AgentFacts {
  const config = at(self, "DebugConfig");
  const joins = ["RetryJoinLAN", "RetryJoinWAN", "PrimaryGateways"].flatMap((name) => listAt(config, name));
  const providers = joins.map((join) => /\bprovider="?(\w+)/u.exec(String(join))?.[1]);

  return {
    name: textAt(self, "Config", "NodeName"),
    datacenter: textAt(self, "Config", "Datacenter"),
    primaryDatacenter: textAt(config, "PrimaryDatacenter"),
    isServer: at(self, "Config", "Server") === true,
    hasAcls: at(config, "ACLsEnabled") === true,
    isMeshDisabled: at(config, "ConnectEnabled") === false,
    skipsVersion8Acls: at(config, "ACLEnforceVersion8") === false,
    hasGrpcPort: Number(at(config, "GRPCPort")) > 0,
    hasHttpsPort: Number(at(config, "HTTPSPort")) > 0,
    ipv4Wildcards: ipv4WildcardsOf(config),
    bootstraps: at(config, "Bootstrap") === true,
    certifiesClients:
      at(config, "AutoEncryptAllowTLS") === true ||
      at(config, "AutoConfig", "Authorizer", "Enabled") === true,
    requestedNames: requestedNamesOf(self),
    blockedKeys: listAt(config, "HTTPBlockEndpoints")
      .map(String)
      .filter((path) => /^\/v1\/kv\b/u.test(path)),
    // The API token reads "hidden" even if it is unset.
    usesCirconus: ["APIApp", "APIURL", "SubmissionURL", "CheckID", "BrokerID"].some(
      (name) => textAt(config, "Telemetry", `Circonus${name}`) !== "",
    ),
    unsupportedProviders: unsupportedProviders.filter((name) => providers.includes(name)),
    flagSettings: flagSettingsOf(self),
    poolSizes: {
      lan: Number(textAt(self, "Stats", "serf_lan", "members")),
      wan: Number(textAt(self, "Stats", "serf_wan", "members")),
    },
    missingFields: expectedFields.filter((path) => at(self, ...path.split(".")) === undefined),
  };
}
