/** Words the causes that the agent finds for a DNS name, each with the next step if one follows from it. */
import { explainAcl } from "../../../client/acl/explain.ts";
import type { DnsCause, DnsCauseKind, DnsExplanation } from "../../../client/dns/explain.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { defaultNamespace, namespaceText } from "../../../domain/namespaces.ts";
import { nodeMaintenanceId } from "../../../domain/well-known-names.ts";
import { shellWord } from "../../../lib/text/shell-word.ts";
import { outputSummary } from "../health/check-output.ts";
import { orNoAdvice } from "../overrides/failures.ts";

export interface Finding {
  readonly Kind: string;
  readonly Fact: string;
  /** May be empty. */
  readonly Remedy: string;
}

export interface Inquiry {
  readonly lookup: DnsExplanation;
  /** Defaults to the namespace and the datacenter of the name. */
  readonly client: (where?: {
    readonly namespace?: string | undefined;
    readonly datacenter?: string | undefined;
  }) => HttpClient;
  /** Builds a command line for the same agent. */
  readonly command: (command: string, ...words: readonly string[]) => string;
  /** Also names the namespace and the datacenter. */
  readonly scopedCommand: Inquiry["command"];
}

export function dnsName({ Subject, Lookup, Namespace, Datacenter, Peer, Domain }: DnsExplanation): string {
  const namespace = Namespace === "" || Namespace === "default" ? "" : `${Namespace}.ns.`;
  const cluster = Peer === "" ? `${Datacenter}.dc.` : `${Peer}.peer.`;
  return `${Subject}.${Lookup}.${namespace}${cluster}${Domain}`;
}

type Wording = (inquiry: Inquiry, cause: DnsCause) => readonly [fact: string, remedy: string];

function instances({ Count, ServiceID, Node }: DnsCause): string {
  return `${ServiceID} on ${Node}${Count > 1 ? ` and ${Count - 1} more` : ""}`;
}

const detail = ({ Detail }: DnsCause): string => (Detail === "" ? "." : `: ${outputSummary(Detail)}`);
const setToken = ({ command }: Inquiry): string => command("acl set-agent-token", "dns", "SECRET_ID");

/** An older agent sends no status. */
function excludingCheck(cause: DnsCause): string {
  const { CheckID, CheckStatus, IsNodeCheck } = cause;
  const check = `${IsNodeCheck ? "node check" : "check"} ${CheckID}`;
  return CheckStatus === "" || CheckStatus === "critical"
    ? `The failing ${check} excludes ${instances(cause)}${detail(cause)}`
    : `dns_config.only_passing excludes ${instances(cause)}, since the ${check} has the status ${CheckStatus}${detail(cause)}`;
}

function hidden({ lookup }: Inquiry, cause: DnsCause): string {
  if (cause.ServiceID !== "") return instances(cause);
  return cause.Node === "" ? lookup.Subject : `the node ${cause.Node}`;
}

const wordings: Readonly<Record<Exclude<DnsCauseKind, "not-found">, Wording>> = {
  "outside-domain": ({ lookup }) => [
    `The name is outside the agent's domain, ${lookup.Domain} The agent has no recursors, so it refuses the query.`,
    `Use a name such as SERVICE.service.${lookup.Domain}`,
  ],
  "invalid-name": ({ lookup: { Domain } }) => [
    "The name has none of the forms that the agent serves.",
    `Use [TAG.]SERVICE.service[.DC].${Domain}, NODE.node[.DC].${Domain} or QUERY.query[.DC].${Domain}`,
  ],
  "unknown-datacenter": ({ lookup, command }) => [
    `The name refers to the datacenter ${lookup.Datacenter}, which the servers do not know.`,
    `For a namespace or a peer, write ${lookup.Datacenter}.ns or ${lookup.Datacenter}.peer. List the datacenters: ${command("catalog datacenters")}`,
  ],
  "wrong-tag": ({ lookup, scopedCommand }, { Detail }) => [
    `No instance of ${lookup.Subject} has the tag or port in the name. Existing tags: ${Detail || "none"}`,
    scopedCommand("health service", "-format=json", lookup.Subject),
  ],
  unhealthy: ({ scopedCommand }, cause) => [
    excludingCheck(cause),
    scopedCommand("health service", cause.Service),
  ],
  maintenance: ({ scopedCommand }, cause) => [
    `Maintenance mode excludes ${instances(cause)}${detail(cause)}`,
    `End it with "maint -disable${cause.CheckID === nodeMaintenanceId ? "" : ` -service=${shellWord(cause.ServiceID)}`}" at the agent of ${cause.Node}. See who began it: ${scopedCommand("activity", "maintenance", cause.Node)}`,
  ],
  drained: ({ scopedCommand }, cause) => [
    `A drain excludes ${instances(cause)}${detail(cause)}`,
    `End it with "services undrain". See who set it: ${scopedCommand("services overrides", `-name=${cause.Service}`)}`,
  ],
  "node-failed": ({ command }, cause) => [excludingCheck(cause), command("members", "-status=failed")],
  "token-missing": (inquiry, cause) => [
    `The agent has no ACL token for DNS, and the anonymous token may not read ${hidden(inquiry, cause)}.`,
    `Create a token with service:read and node:read, and set it: ${setToken(inquiry)}`,
  ],
  "token-denied": (inquiry, cause) => [
    `ACLs hide ${hidden(inquiry, cause)} from the agent's ${inquiry.lookup.TokenKind} token, which serves DNS.`,
    `Grant that token service:read and node:read, or replace it: ${setToken(inquiry)}`,
  ],
  "token-deleted": (inquiry) => [
    `The agent's ${inquiry.lookup.TokenKind} token, which serves DNS, is deleted or expired: ACL not found.`,
    `Set a valid token: ${setToken(inquiry)}`,
  ],
  "stale-cache": () => [
    "The agent responds from its cache (dns_config.use_cache), and the servers give another result or none.",
    "",
  ],
  "query-missing": ({ lookup }) => [
    `No prepared query matches ${lookup.Subject}.`,
    "List the queries with GET /v1/query.",
  ],
  "query-empty": ({ lookup }) => [
    `The prepared query ${lookup.Subject} finds no instance.`,
    `Show the query with GET /v1/query/${lookup.Subject}/explain.`,
  ],
  "query-token-deleted": ({ lookup }) => [
    `The prepared query ${lookup.Subject} has its own token, which is deleted or expired: ACL not found.`,
    "Replace or clear its Token with PUT /v1/query/ID.",
  ],
  "dangling-alias": ({ lookup, command }, { Detail }) => [
    `The name is an alias of ${Detail} The agent's answer has no address for that name.`,
    Detail.endsWith(`.${lookup.Domain}`) ? command("troubleshoot dns", Detail) : `dig ${shellWord(Detail)}`,
  ],
  "no-records": ({ lookup }) => [
    `The name exists, but has no record of the type ${lookup.Type}.`,
    "Try another -type, such as AAAA for an IPv6 address.",
  ],
  "no-leader": ({ lookup, command }) => [
    `The agent reaches no leader. ${lookup.Rcode === "SERVFAIL" ? "Lookups fail." : "It responds with stale data."}`,
    command("operator diagnose"),
  ],
  "lookup-failed": ({ command }, cause) => [
    `The lookup failed${detail(cause)}`,
    `Repeat the query, and read the agent's log: ${command("monitor", "-log-level=debug")}`,
  ],
  "no-listener": () => [
    "The agent does not listen for DNS queries.",
    "Set ports.dns, and restart the agent.",
  ],
};

export async function describeCause(inquiry: Inquiry, cause: DnsCause): Promise<Finding> {
  const { Kind } = cause;
  // A newer agent may know more kinds.
  const wording = (wordings as Partial<Record<string, Wording>>)[Kind] ?? wordings["lookup-failed"];
  const [Fact, Remedy] = wording(inquiry, cause);
  // A rule takes up to two requests, so only the first hidden instance gets one.
  const hiding = inquiry.lookup.Causes.find((one) => ["token-denied", "token-missing"].includes(one.Kind));
  const rule = cause === hiding ? await orNoAdvice(decidingRule(inquiry, cause)) : undefined;
  return {
    Kind,
    Fact: rule === undefined ? Fact : `${Fact} ${rule.fact}`,
    Remedy: Kind === "token-denied" ? (rule?.remedy ?? Remedy) : Remedy,
  };
}

/** Finds the permission that the DNS token lacks. The agent names that token only to a caller with `acl:read`. */
async function decidingRule(
  { lookup, client, command }: Inquiry,
  { Service, Node, Namespace }: DnsCause,
): Promise<{ readonly fact: string; readonly remedy: string } | undefined> {
  const [accessor, targetNamespace] = [lookup.TokenAccessorID, namespaceText(Namespace)];
  // Local rules do not cover the names of a peer.
  if (accessor === "" || lookup.Peer !== "") return undefined;
  for (const [right, name] of [
    ["service:read", Service],
    ["node:read", Node],
  ] as const) {
    if (name === "") continue;
    const query = { kind: "right", right, name, isPrefix: false, accessor, targetNamespace } as const;
    const { Allowed, Rights } = await explainAcl(client({ namespace: defaultNamespace }), query, {
      stale: true,
    });
    if (Allowed === "yes") continue;
    const rule = Rights[0]?.DecidedBy;
    const reason =
      rule === undefined ? "no rule grants it" : `the policy ${rule.PolicyName} has ${rule.Rule}`;
    const scope = targetNamespace === defaultNamespace ? [] : [`-target-namespace=${targetNamespace}`];
    return {
      fact: `It lacks ${right} on ${name}: ${reason}.`,
      remedy: `Add the rule that this prints: ${command("acl explain", `-accessor-id=${accessor}`, ...scope, right, name)}`,
    };
  }
  return undefined;
}
