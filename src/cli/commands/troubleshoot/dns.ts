/** Explains why a name does not resolve. */
import { catalogDatacenters } from "../../../client/catalog/catalog.ts";
import { explainDns, type DnsCause, type DnsExplanation } from "../../../client/dns/explain.ts";
import { queryExplain } from "../../../client/queries/queries.ts";
import { stringFlag } from "../../../lib/go/flag-table.ts";
import { shellWord } from "../../../lib/text/shell-word.ts";
import { clientFlags, clientOf, clientSettings } from "../../client-flags.ts";
import { defineCommand, orFail, takeArgument, type CommandContext } from "../../command.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";
import { pasteableCommand } from "../../output/pasteable.ts";
import { printable } from "../health/check-output.ts";
import { isUnsupported, orNoAdvice } from "../overrides/failures.ts";
import { findAbsence } from "./dns-absence.ts";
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
  about: `Resolves a name as the agent's DNS server does, and explains why it fails or lacks instances.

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
  return (await Promise.all(inquiry.lookup.Causes.map(describe))).flat();
}

/** Explains the service of a prepared query, also at each failover target that has it. */
async function findBehindQuery(
  { lookup, client }: Inquiry,
  inquire: (name: string) => Promise<Inquiry>,
): Promise<readonly Finding[]> {
  const { Service: wanted } = await queryExplain(client(), lookup.Subject, { stale: true });
  const { Service: Subject, Namespace, Peer, Connect, Failover } = wanted;
  const home = { ...lookup, Lookup: Connect ? "connect" : "service", Subject, Namespace, Peer };
  const others = (await catalogDatacenters(client())).filter((name) => name !== lookup.Datacenter);
  const datacenters = [...others.slice(0, Math.max(0, Failover.NearestN)), ...Failover.Datacenters];
  const targets = [
    ...datacenters.map((Datacenter) => ({ Datacenter, Peer: "", Namespace })),
    ...Failover.Targets,
  ];
  const names = new Set(
    [home, ...targets].map((one) =>
      dnsName({
        ...home,
        Peer: one.Peer,
        Datacenter: one.Datacenter || home.Datacenter,
        Namespace: one.Namespace || (one.Peer === "" ? Namespace : ""),
      }),
    ),
  );

  const explain = async (name: string, at: number): Promise<readonly Finding[]> => {
    const inquiry = await inquire(name);
    if (at > 0 && inquiry.lookup.Causes.some(({ Kind }) => Kind === "not-found")) return [];
    const findings = [
      ...(inquiry.lookup.Resolves ? [queryFilter(lookup, inquiry)] : []),
      ...(await findingsOf(inquiry, inquire)),
    ];
    return at === 0 ? findings : findings.map((one) => ({ ...one, Fact: `Failover to ${name} ${one.Fact}` }));
  };
  const found = await Promise.all(
    [...names].map(async (name, at) => (await orNoAdvice(explain(name, at))) ?? []),
  );
  // Drops the advice to query a name that the failover covers.
  return found.flat().filter(({ Remedy }) => !names.has(Remedy.replace("Query ", "")));
}

function queryFilter(query: DnsExplanation, { lookup: { Subject }, scopedCommand }: Inquiry): Finding {
  return {
    Kind: "query-filter",
    Fact: `Its service ${Subject} has healthy instances, but the query's Tags, metadata, OnlyPassing or Token exclude them.`,
    Remedy: `Compare GET /v1/query/${query.Subject}/explain with: ${scopedCommand("health service", Subject)}`,
  };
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
    ...findings.flatMap(({ Fact, Remedy }) => [
      "",
      `${Resolves ? "Note: " : "Cause:"} ${Fact}`,
      `Next:  ${Remedy}`,
    ]),
    ...(isCacheable
      ? ["", `Negative TTL: ${NegativeTTL}s. Other resolvers may repeat this response for that long.`]
      : []),
    ...(Resolves && findings.length === 0
      ? ["", "If a program still fails, check its resolver's forwarding and cache."]
      : []),
  ];
}
