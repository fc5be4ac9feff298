/** The input and the output of the rules that judge a migration. */
import type { RequestedNames } from "../../domain/certificates/dns-names.ts";
import type { ReplayReport } from "../snapshot/replay.ts";
import type { AgentFacts, MemberFacts } from "./cluster-facts.ts";
import type { DataFacts } from "./data-facts.ts";

export interface MigrationFacts {
  readonly agent: AgentFacts;
  readonly lan: readonly MemberFacts[];
  /** The servers of other datacenters; empty at a client agent. */
  readonly remote: readonly MemberFacts[];
  /** Numbers of members that the agent counts, but did not list. */
  readonly unlisted: { readonly lan: number; readonly wan: number };
  /** All federated datacenters, including this one. ACLs do not filter them. */
  readonly datacenters: readonly string[];
  readonly peers: readonly { readonly Node: string; readonly Leader: boolean; readonly Voter: boolean }[];
  readonly replay: ReplayReport;
  readonly data: DataFacts;
  /** Accessor IDs of the legacy tokens. */
  readonly legacyTokens: readonly string[];
  /** `undefined` if no configuration was given. */
  readonly config:
    | {
        readonly errors: readonly string[];
        readonly warnings: readonly string[];
        /** Certificates that TLS peers would refuse. */
        readonly refusals: readonly string[];
        readonly ipv4Wildcards?: readonly string[];
        readonly bootstraps?: boolean;
        readonly requestedNames?: RequestedNames | undefined;
        /** Agent flags without which the files are invalid. */
        readonly flags: readonly string[];
      }
    | undefined;
}

export interface Finding {
  /** Stable name for scripts. */
  readonly Code: string;
  /** `critical` blocks the switch, `warning` needs an action or a decision, and `info` needs neither. */
  readonly Severity: "critical" | "warning" | "info";
  readonly Fact: string;
  /** May be empty. */
  readonly Remedy: string;
  /** Affected agents, records or messages. */
  readonly Items: readonly string[];
}

export interface Rule extends Omit<Finding, "Items"> {
  /** Returns the affected items, or whether a rule without items applies. */
  readonly find: (facts: MigrationFacts) => readonly string[] | boolean;
}

export function describeMembers(members: readonly MemberFacts[]): readonly string[] {
  return members.map(({ name, version }) => (version === "" ? name : `${name} (${version})`));
}
