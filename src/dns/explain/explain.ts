/**
 * Explains why a name does not resolve. Runs the resolver as the listener does, then without the cache, and then with
 * the caller's token. `ResultsFilteredByACLs` cannot replace that comparison, since it is never set without a token.
 */
import type { Access } from "../../acl/access.ts";
import { probing, type Authorizer } from "../../acl/authorizer.ts";
import type { AgentTokens } from "../../agent/access/tokens.ts";
import { isDenial } from "../../domain/errors/match.ts";
import { namespaceText } from "../../domain/namespaces.ts";
import type { Clock } from "../../lib/clock.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { unpackIp } from "../../lib/ip.ts";
import { DnsExplanation } from "../../wire/dns/explanation.ts";
import {
  blankQuery,
  classInternet,
  rcode,
  rcodeName,
  typeName,
  type DnsQuestion,
  type DnsRecord,
} from "../../wire/dns/message.ts";
import { fullName, isEncodable } from "../../wire/dns/name.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import { trim } from "../answers/trim.ts";
import type { DnsServer } from "../dns-server.ts";
import { parseLookup, type Lookup } from "../lookup.ts";
import { domainOf, isInDomain, type DnsSettings } from "../settings.ts";
import { cause, findCauses, resolves, selected, type Evidence } from "./causes.ts";
import { narrowedRpc, readsAll, requireTarget, type Target } from "./disclosure.ts";
import { recordRun, type Run } from "./run.ts";

interface ExplainDeps {
  readonly settings: DnsSettings;
  /** The addresses that the agent serves DNS on. */
  readonly addresses: readonly string[];
  readonly rpc: Rpc;
  readonly cachedRpc: Rpc;
  readonly tokens: Pick<AgentTokens, "dns" | "of">;
  readonly access: Access | undefined;
  readonly clock: Clock;
  /** Returns a resolver that leaves no trace in the log or the metrics. */
  readonly resolverFor: (rpc: Rpc, token: string) => Pick<DnsServer, "answer">;
}

interface ExplainRequest {
  /** A name without a dot means a service. */
  readonly name: string;
  readonly type: number;
  readonly token: string;
  readonly authorizer: Authorizer;
}

/** Returns a reason instead if the agent does not answer the name from the catalog. Rejects with a denial. */
export async function explainName(
  deps: ExplainDeps,
  request: ExplainRequest,
): Promise<DnsExplanation | string> {
  const { settings } = deps;
  const { type, authorizer } = request;
  const Name = fullName(
    request.name.includes(".") ? request.name : `${request.name}.service.${settings.domain}`,
  );
  const name = Name.toLowerCase();
  const Domain = domainOf(settings, name);
  const asked = { Name, Type: typeName(type), Domain, Answers: [] };
  if (!isEncodable(Name)) return "Invalid name: a label has 1 to 63 bytes, and a name at most 255";
  if (!isInDomain(settings, name)) {
    if (`.${name}`.endsWith(".arpa.")) {
      return "Reverse lookups are not explained: give the name of the node or service";
    }
    if (settings.recursors.length > 0) return `The agent forwards names outside ${Domain} to its recursors`;
    const Causes = [cause("outside-domain")];
    return DnsExplanation.make({ ...asked, Rcode: rcodeName(rcode.refused), Lookup: "invalid", Causes });
  }

  const lookup = parseLookup(name.slice(0, -Domain.length), type, settings.preferNamespace);
  const target = targetOf(lookup, Name, settings);
  requireTarget(authorizer, target);

  const runs = await resolveThrice(deps, request, { name: Name, type, class: classInternet });
  const [first] = runs.caller.reads;
  if (lookup.kind !== "query" && isDenial(first?.error)) throw first?.error;
  const isAnonymous = deps.tokens.dns === "";
  const causes = await deps.clock.slicer.run(findCauses({ ...runs, settings, lookup, isAnonymous }));

  const { response } = runs.listener;
  return {
    ...asked,
    ...target,
    ...(await describeToken(deps, authorizer)),
    Namespace: namespaceText(target.Namespace),
    Tag: lookup.kind === "service" ? lookup.tag : "",
    Instances: (await deps.clock.slicer.run(selected({ lookup }, runs.caller))).length,
    Node: first?.node ?? "",
    Resolves: resolves(settings, runs.listener),
    Rcode: rcodeName(response.rcode),
    Answers: response.answers.map(recordText).toSorted(),
    ...limitsOf(settings, runs.listener),
    NegativeTTL: response.authority.find(({ data }) => data.kind === "SOA")?.ttl ?? 0,
    IsPartial:
      first !== undefined &&
      (first.error === undefined || isDenial(first.error)) &&
      !readsAll({ ...request, hasAcls: deps.access !== undefined }, first, settings.datacenter),
    Causes: deps.addresses.length === 0 ? [cause("no-listener"), ...causes] : causes,
  };
}

function limitsOf(settings: DnsSettings, { response }: Run): Record<"UDPAnswers" | "RecordLimit", number> {
  const { udpAnswerLimit, compression: compress, aRecordLimit = 0 } = settings;
  const { questions, answers } = response;
  const udp = trim({ ...blankQuery, questions }, response, { network: "udp", udpAnswerLimit, compress });
  const isLimited = answers[0]?.data.kind !== "SRV" && answers.length === aRecordLimit;
  return { UDPAnswers: udp.message.answers.length, RecordLimit: isLimited ? aRecordLimit : 0 };
}

async function resolveThrice(
  { settings, rpc, cachedRpc, tokens, access, clock, resolverFor }: ExplainDeps,
  request: ExplainRequest,
  question: DnsQuestion,
): Promise<Pick<Evidence, "listener" | "uncached" | "caller">> {
  const run = (through: Rpc, token: string): Promise<Run> =>
    recordRun(through, question, (recording) => resolverFor(recording, token));
  const narrowing = { rpc, datacenter: settings.datacenter, slicer: clock.slicer };
  const withDnsToken = (through: Rpc): Promise<Run> =>
    run(narrowedRpc(through, { ...request, hasAcls: access !== undefined }, narrowing), tokens.dns);

  // Equal runs would differ only by a concurrent change, which is no cause.
  const direct = withDnsToken(rpc);
  const isSameToken = request.token === tokens.dns || access === undefined;
  const [listener, uncached, caller] = await Promise.all([
    settings.useCache ? withDnsToken(cachedRpc) : direct,
    direct,
    isSameToken ? direct : run(rpc, request.token),
  ]);
  return { listener, uncached, caller };
}

/** Spells the subject as `name` does. */
function targetOf(
  lookup: Lookup,
  name: string,
  settings: DnsSettings,
): Target & { readonly Datacenter: string } {
  const where: {
    readonly namespace?: string;
    readonly datacenter?: string | undefined;
    readonly peer?: string | undefined;
  } =
    "locality" in lookup
      ? lookup.locality
      : lookup.kind === "query" || lookup.kind === "virtual"
        ? lookup
        : {};
  const {
    service,
    node,
    query,
    role,
  }: Partial<Record<"kind" | "service" | "node" | "query" | "role", string>> = lookup;
  const subject = service ?? node ?? query ?? role ?? "";
  return {
    Lookup: lookup.kind === "service" && lookup.variant !== "plain" ? lookup.variant : lookup.kind,
    Subject: new RegExp(RegExp.escape(subject), "iu").exec(name)?.[0] ?? subject,
    Namespace: where.namespace ?? "",
    Datacenter: where.datacenter ?? settings.datacenter,
    Peer: where.peer ?? "",
  };
}

async function describeToken(
  { access, tokens }: ExplainDeps,
  caller: Authorizer,
): Promise<Pick<DnsExplanation, "TokenKind" | "TokenAccessorID">> {
  if (access === undefined) return { TokenKind: "", TokenAccessorID: "" };
  const TokenKind = tokens.dns === "" ? "anonymous" : tokens.of("dns") === "" ? "default" : "dns";
  try {
    const { accessor, tokenNamespace } = await (access.forDiagnosis?.() ?? access).authorizer(tokens.dns);
    return { TokenKind, TokenAccessorID: probing(caller).in(tokenNamespace).may("acl:read") ? accessor : "" };
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    return { TokenKind, TokenAccessorID: "" };
  }
}

function recordText({ data }: DnsRecord): string {
  if ("address" in data) return `${data.kind} ${unpackIp(data.address)}`;
  if (data.kind === "SRV") return `SRV ${data.priority} ${data.weight} ${data.port} ${data.target}`;
  if (data.kind !== "other") return `${data.kind} ${"target" in data ? data.target : ""}`;
  // The decoder leaves TXT data as it is. The encoder has put a length byte before each 255 bytes.
  const text = new TextDecoder().decode(data.bytes.filter((_, at) => at % 256 !== 0));
  return `${typeName(data.type)} ${JSON.stringify(text)}`;
}
