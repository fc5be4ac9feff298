/** Facts about a Consul cluster's agents that matter for a migration. They hold no secret. */
import { unsupportedProviders } from "../../domain/auto-join.ts";
import { at, listAt, textAt } from "../../lib/text/json-path.ts";
import { featureLevelOf } from "../../wire/gossip/agent-tags.ts";
import type { AgentMember } from "../agent/agent.ts";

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
  readonly usesCirconus: boolean;
  readonly unsupportedProviders: readonly string[];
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
      version: /^\d+\.\d+\.\d+/u.exec(Tags["build"] ?? "")?.[0] ?? "",
      tags: Tags,
    }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Selects the Consul agents from the release series `from` up to, but excluding, `before`. Both are like "1.9". */
export function consulBetween(
  members: readonly MemberFacts[],
  { from = "0.0", before = "999.0" }: { readonly from?: string; readonly before?: string },
): readonly MemberFacts[] {
  return members.filter(
    ({ isProconsul, version }) =>
      !isProconsul && version !== "" && rankOf(version) >= rankOf(from) && rankOf(version) < rankOf(before),
  );
}

function rankOf(version: string): number {
  const [major = 0, minor = 0] = version.split(".").map(Number);
  return major * 1_000 + minor;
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
    // The API token reads "hidden" even if it is unset.
    usesCirconus: ["APIApp", "APIURL", "SubmissionURL", "CheckID", "BrokerID"].some(
      (name) => textAt(config, "Telemetry", `Circonus${name}`) !== "",
    ),
    unsupportedProviders: unsupportedProviders.filter((name) => providers.includes(name)),
  };
}
