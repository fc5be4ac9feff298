/** Reports what the agent observes when it resolves a name. */
import { explainDns, type DnsCause, type DnsExplanation } from "../../../client/dns/explain.ts";
import { queryExplain } from "../../../client/queries/queries.ts";
import { stringFlag } from "../../../lib/go/flag-table.ts";
import { shellWord } from "../../../lib/text/shell-word.ts";
import { clientFlags, clientOf, clientSettings } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail, takeArgument, type CommandContext } from "../../command.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";
import { pasteableCommand } from "../../output/pasteable.ts";
import { printable } from "../health/check-output.ts";
import { isUnsupported, orNoAdvice } from "../overrides/failures.ts";
import { findAbsence, findRefusals } from "./dns-absence.ts";
import { describeCause, dnsName, type Finding, type Inquiry } from "./dns-causes.ts";

const flags = {
  ...clientFlags,
  format: formatFlag,
  type: stringFlag("Record type: A, AAAA, SRV, TXT or ANY. The default is A, or SRV if NAME begins with _."),
};

type Context = CommandContext<typeof flags>;

/** Distinguishes a name that does not resolve from a failure, which exits with 1. */
const unresolvedExitCode = 2;
const answersShownMax = 10;

export const troubleshootDnsCommand = defineCommand({
  usage: "troubleshoot dns [options] NAME",
  writes: "nothing",
  about: `Resolves a name as the agent's DNS server does, and prints how it was parsed, what matched, and what omitted an
instance.

    $ {program} troubleshoot dns web
    $ {program} troubleshoot dns -type=SRV v2.web.service.dc2.consul

A NAME without dots means NAME.service.consul. Ask the agent that serves the DNS queries, since its token and its cache
matter. Requires agent:read, and read access to the service, node or prepared query. What your token may not read
counts as absent.`,
  exitCodes: { 0: "the name resolves", 1: "error", 2: "it does not resolve" },
  flags,
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    const name = takeArgument(context.args, "one", "NAME");
    const host = hostOf(name);
    const refusal = `NAME must be a host name, not a URL or a name with a port or spaces. Use: ${shellWord(host)}`;
    if (host !== name) throw new CommandFailure(refusal);

    const settings = await clientSettings(context);
    const agent = clientOf(context, { ...settings, namespace: undefined, datacenter: undefined });
    const explain = (one: string): Promise<DnsExplanation> =>
      explainDns(agent, { name: one, type: context.flags.type || undefined });
    const inquire = (lookup: DnsExplanation): Inquiry => ({
      lookup,
      client: (where = {}) =>
        clientOf(context, {
          ...settings,
          namespace: lookup.Namespace,
          datacenter: lookup.Datacenter,
          ...where,
        }),
      command: (command, ...words) => pasteableCommand(context, command, words),
      scopedCommand: (command, ...words) => scopedCommand(context, lookup, { command, words }),
    });

    const lookup = await orFail(explain(name), (reason, error) =>
      isUnsupported(error) ? unsupportedText(context, name) : `Error explaining the name: ${reason}`,
    );
    const findings = await findingsOf(inquire(lookup), async (other) => inquire(await explain(other)));
    if (isJson) printJson(context, { ...lookup, Causes: findings });
    else for (const line of render(lookup, findings)) context.out(printable(line));
    return lookup.Resolves ? 0 : unresolvedExitCode;
  },
});

/** Removes a scheme, a user, a port, a path and outer spaces. A tag may have a colon or a slash, as in `a:b.web`. */
function hostOf(name: string): string {
  const text = name.trim();
  const authority =
    /^[\w+.:-]+:\/\/(?:[^/]*@)?([^/?#]*)/u.exec(text) ?? /^([^/]*(?:\.[^/]*|:\d+))\//u.exec(text);
  return (authority?.[1] ?? text).replace(/:\d+$/u, "");
}

function unsupportedText({ host }: Context, name: string): string {
  return `This agent cannot explain DNS lookups: it runs Consul or an older Proconsul.
Ask an upgraded agent with -http-addr. Its DNS token and its cache may differ from this one's.
Or query this agent for ${shellWord(name)} with dig, and compare that with "${host.programName} health service".`;
}

/** Addresses the namespace and the datacenter of the name, whatever the environment says. */
function scopedCommand(
  { host, flags: given }: Context,
  { Namespace, Datacenter }: DnsExplanation,
  { command, words }: { readonly command: string; readonly words: readonly string[] },
): string {
  const namespace = Namespace === "default" && !host.env["CONSUL_NAMESPACE"] ? undefined : Namespace;
  return pasteableCommand({ host, flags: { ...given, namespace, datacenter: Datacenter } }, command, words);
}

async function findingsOf(
  inquiry: Inquiry,
  inquire: (name: string) => Promise<Inquiry>,
): Promise<readonly Finding[]> {
  const describe = async (cause: DnsCause): Promise<readonly Finding[]> => {
    if (cause.Kind === "not-found") return findAbsence(inquiry);
    const finding = await describeCause(inquiry, cause);
    return cause.Kind === "query-empty"
      ? [finding, ...((await orNoAdvice(findBehindQuery(inquiry, inquire))) ?? [])]
      : [finding];
  };
  const refusals = orNoAdvice(findRefusals(inquiry)).then((found) => found ?? []);
  return (await Promise.all([refusals, ...inquiry.lookup.Causes.map(describe)])).flat();
}

/** Explains the service of a prepared query, but not its failover. */
async function findBehindQuery(
  { lookup, client }: Inquiry,
  inquire: (name: string) => Promise<Inquiry>,
): Promise<readonly Finding[]> {
  const { Service: wanted } = await queryExplain(client(), lookup.Subject, { stale: true });
  const { Service: Subject, Namespace, Peer, Connect } = wanted;
  const name = dnsName({ ...lookup, Lookup: Connect ? "connect" : "service", Subject, Namespace, Peer });
  const inquiry = await inquire(name);
  const filter = {
    Kind: "query-filter",
    Fact: `Its service resolves as ${name}`,
    Remedy: `Compare the query with: ${inquiry.scopedCommand("health service", Subject)}`,
  };
  return [...(inquiry.lookup.Resolves ? [filter] : []), ...(await findingsOf(inquiry, inquire))];
}

function render(lookup: DnsExplanation, findings: readonly Finding[]): readonly string[] {
  const { Name, Type, Resolves, Rcode, Answers, NegativeTTL, IsPartial } = lookup;
  const failure = IsPartial ? "does not resolve to anything that your token may read" : "does not resolve";
  const more = Answers.length - answersShownMax;
  const isCacheable = !Resolves && (Rcode === "NXDOMAIN" || Rcode === "NOERROR");
  return [
    `${Name} (${Type}) ${Resolves ? "resolves" : failure}: ${Rcode}`,
    ...Answers.slice(0, answersShownMax).map((answer) => `    ${answer}`),
    ...(more > 0 ? [`    and ${more} more`] : []),
    ...observations(lookup),
    ...findings.flatMap(({ Fact, Remedy }, at) => [
      ...(Remedy === findings[at - 1]?.Remedy ? [] : [""]),
      `${Resolves ? "Note: " : "Cause:"} ${Fact}`,
      ...(Remedy === "" || Remedy === findings[at + 1]?.Remedy ? [] : [`Next:  ${Remedy}`]),
    ]),
    ...(isCacheable
      ? ["", `Negative TTL: ${NegativeTTL}s. Other resolvers may repeat this response for that long.`]
      : []),
  ];
}

/** Describes the parsed name, its matches and the limits of the answer. An older agent reports only the name. */
function observations(lookup: DnsExplanation): readonly string[] {
  const { Lookup, Subject, Tag, Namespace, Datacenter, Peer } = lookup;
  const { Instances, Node, Answers, UDPAnswers, RecordLimit } = lookup;
  const where = Peer === "" ? `datacenter ${Datacenter}` : `peer ${Peer}`;
  const byId = Node.toLowerCase() === Subject.toLowerCase() ? "" : `, whose ID begins with ${Subject}`;
  const lines = [
    Subject !== "" && `Name:  ${Lookup} ${Subject}${Tag && `, tag ${Tag}`}, namespace ${Namespace}, ${where}`,
    Instances > 0 && `Match: ${Instances} ${Instances === 1 ? "instance" : "instances"}`,
    Node !== "" && `Match: the node ${Node}${byId}`,
    RecordLimit > 0 && `Note:  The answer has reached dns_config.a_record_limit, which is ${RecordLimit}.`,
    UDPAnswers > 0 &&
      UDPAnswers < Answers.length &&
      `Note:  A UDP query without EDNS gets ${UDPAnswers} of these ${Answers.length} records. Its limits are dns_config.udp_answer_limit and 512 bytes.`,
  ].filter((line) => line !== false);
  return lines.length === 0 ? [] : ["", ...lines];
}
