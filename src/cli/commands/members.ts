/** Lists the members of the gossip pool. */
import { agentMembers, type AgentMember } from "../../client/agent/members.ts";
import { clientFlags, partitionFlag } from "../client-flags.ts";
import { connectForList } from "../list-client.ts";
import { defineCommand, orFail } from "../command.ts";
import { boolFlag, stringFlag } from "../../lib/go/flag-table.ts";
import { compileRegexp } from "../go-regexp.ts";
import { formatFlag, isJsonWanted, printJson } from "../output/format.ts";

/** Asks for the members of every segment. */
const allSegments = "_all";
const exitWithoutMembers = 2;
const anyStatus = ".*";
const statusNames = ["none", "alive", "leaving", "left", "failed"] as const;

function statusName(member: AgentMember): string {
  return statusNames[member.Status] ?? "unknown";
}

function typeName({ Tags: { role } }: AgentMember): string {
  return role === "consul" ? "server" : role === "node" ? "client" : "unknown";
}

function memberJson(member: AgentMember): object {
  const { Name, Addr, Port, Tags } = member;
  return { Name, Addr, Port, Status: statusName(member), Type: typeName(member), Tags };
}

function address(member: AgentMember): string {
  return member.Addr.includes(":") ? `[${member.Addr}]:${member.Port}` : `${member.Addr}:${member.Port}`;
}

/** Fills in display values for empty partition and segment tags. */
function withTenancy(member: AgentMember, segment: string): AgentMember {
  const partition = member.Tags["ap"] ?? "";
  const shown: Record<string, string> = { ...member.Tags, ap: partition === "" ? "default" : partition };
  if (shown["ap"] !== "default") shown["segment"] = "";
  else if (segment === allSegments && member.Tags["role"] === "consul") shown["segment"] = "<all>";
  else if ((member.Tags["segment"] ?? "") === "") shown["segment"] = "<default>";
  return { ...member, Tags: shown };
}

/** Servers first, then the default partition, then by segment, partition and name. */
function sortKey(member: AgentMember): readonly string[] {
  const partition = member.Tags["ap"] ?? "";
  return [
    member.Tags["role"] === "consul" ? "0" : "1",
    partition === "default" ? "0" : "1",
    member.Tags["segment"] ?? "",
    partition,
    member.Name,
  ];
}

function compareKeys(a: readonly string[], b: readonly string[]): number {
  const at = a.findIndex((part, i) => part !== b[i]);
  if (at < 0) return 0;
  return (a[at] ?? "") < (b[at] ?? "") ? -1 : 1;
}

function standardRow(member: AgentMember): readonly string[] {
  const { Tags: tags } = member;
  const start = [member.Name, address(member), statusName(member)];
  const type = typeName(member);
  if (type === "unknown") return [...start, type, "", "", "", "", ""];
  const build = (tags["build"] ?? "") === "" ? "< 0.3" : (tags["build"] ?? "").replace(/:.*$/u, "");
  const rest = [tags["vsn"], tags["dc"], tags["ap"], tags["segment"]];
  return [...start, type, build, ...rest.map((tag) => tag ?? "")];
}

function detailedRow(member: AgentMember): readonly string[] {
  const tags = Object.keys(member.Tags)
    .sort()
    .map((key) => `${key}=${member.Tags[key]}`);
  return [member.Name, address(member), statusName(member), tags.join(",")];
}

const standardHeader = [
  "Node",
  "Address",
  "Status",
  "Type",
  "Build",
  "Protocol",
  "DC",
  "Partition",
  "Segment",
];
const detailedHeader = ["Node", "Address", "Status", "Tags"];

export const membersCommand = defineCommand({
  usage: "members [options]",
  writes: "nothing",
  about: `Lists the members of the cluster as the agent sees them.

    $ {program} members
    $ {program} members -status=failed
    $ {program} members -format=json`,
  exitCodes: { 0: "success", 1: "error", 2: "no member matches" },
  flags: {
    ...clientFlags,
    format: formatFlag,
    ...partitionFlag,
    detailed: boolFlag("Show every tag of the members."),
    wan: boolFlag("Show the WAN pool; only servers are members of it."),
    status: stringFlag("Show only members whose status matches this regular expression.", {
      initial: anyStatus,
    }),
    segment: stringFlag("Show only members of this network segment (Consul Enterprise only).", {
      initial: allSegments,
    }),
    filter: stringFlag("Filter expression for the members."),
  },
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    const { flags } = context;
    const wanted = flags.status === anyStatus ? undefined : await compileRegexp(flags.status, "status");
    const client = await connectForList(context);
    const found = await orFail(
      agentMembers(client, { wan: flags.wan, segment: flags.segment, filter: flags.filter }),
      (reason) => `Error retrieving members: ${reason}`,
    );
    const members = found
      .filter((member) => wanted?.test(statusName(member)) ?? true)
      .map((member) => ({ member, shown: withTenancy(member, flags.segment) }))
      .sort((a, b) => compareKeys(sortKey(a.shown), sortKey(b.shown)));
    if (isJson) {
      printJson(
        context,
        members.map(({ member }) => memberJson(member)),
      );
    } else if (members.length > 0) {
      const [header, row] = flags.detailed ? [detailedHeader, detailedRow] : [standardHeader, standardRow];
      context.table([header, ...members.map(({ shown }) => row(shown))]);
    }
    return members.length === 0 ? exitWithoutMembers : 0;
  },
});
