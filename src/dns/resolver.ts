/**
 * Answers DNS queries from the catalog.
 *
 * Names below `domain` are answered authoritatively. `arpa.` names get a reverse lookup in the catalog first.
 * Everything else is forwarded to the recursors or refused. Source: Consul's DNS documentation and server.
 */
import * as codes from "../domain/errors/codes.ts";
import { hasCode } from "../domain/errors/match.ts";
import { unreachable } from "../lib/assert.ts";
import { shuffled } from "../lib/collections/shuffled.ts";
import { ProconsulError } from "../lib/errors.ts";
import { Retention } from "../lib/retention/retention.ts";
import type { CheckServiceNode, Node } from "../wire/structs/catalog.ts";
import {
  classInternet,
  dnsType,
  rcode,
  type DnsMessage,
  type DnsQuestion,
  type DnsRecord,
} from "../wire/dns/message.ts";
import { fullName } from "../wire/dns/name.ts";
import { recordAddress } from "./address.ts";
import { parseSimpleQuery } from "./simple-query.ts";
import { AnswerPlans, type Shortcut } from "./plans/answer-plans.ts";
import { AiRoles, serviceNameRecords } from "./ai-roles.ts";
import { answerAddrLookup } from "./addr-lookup.ts";
import { found, noData, noSuchName, reply, subnetAddress, type LookupResult } from "./answers/answers.ts";
import { CatalogReader } from "./catalog-reader.ts";
import { buildInstanceAnswer } from "./answers/instance-answers.ts";
import { NonTerminals } from "./answers/non-terminals.ts";
import { NxdomainFastPath } from "./plans/nxdomain-fast-path.ts";
import { answerReverse } from "./reverse.ts";
import { executeQuery, queryTtl } from "./query.ts";
import { parseLookup, type Lookup } from "./lookup.ts";
import { addressRecord, metaRecords, nodeAddress, type RecordContext } from "./answers/records.ts";
import type { DnsClient, DnsReply, ResolverDeps } from "./resolver-deps.ts";
import { domainOf, isInDomain, normalizeName, seconds, serviceTtl, type DnsSettings } from "./settings.ts";
import { soaRecord, zoneOf } from "./answers/soa.ts";
import type { AnswerDependencies } from "./plans/answer-dependencies.ts";
import { aliasChainLength, maxAnswers, trim, type DnsNetwork } from "./answers/trim.ts";
import { markKeptAsPassing } from "../wire/summaries/healthy.ts";
import { RequestCalls } from "../wire/rpc/namespaces.ts";

interface QueryContext {
  readonly settings: DnsSettings;
  readonly question: DnsQuestion;
  readonly hasEdns: boolean;
  /** Maximum number of answers worth building. */
  readonly answersMax: number;
  /** Remaining CNAME hops within the Consul domain. */
  readonly depth: number;
  /** Client IP address, or its EDNS Client Subnet address. */
  readonly source: string;
  /** Tracks dependencies if the answer may be cached. */
  readonly sources: AnswerDependencies | undefined;
  readonly calls: RequestCalls;
}

const aliasDepthMax = 3;
const nameserversMax = 3;
/** Maximum number of resolved CNAME target records for a client without EDNS. */
const outsideRecordsMax = 5;

export class DnsResolver {
  readonly #deps: ResolverDeps;
  readonly #catalog: CatalogReader;
  readonly #nonTerminals: NonTerminals;
  readonly #roles: AiRoles;
  readonly #retention: Retention;
  readonly #plans: AnswerPlans;
  readonly #missing: NxdomainFastPath;
  readonly #random = (limit: number): number => this.#deps.random(limit);

  constructor(deps: ResolverDeps) {
    this.#deps = deps;
    this.#retention = deps.retention ?? new Retention();
    this.#plans = new AnswerPlans(deps);
    this.#catalog = new CatalogReader(deps);
    this.#nonTerminals = new NonTerminals(deps, this.#catalog);
    this.#roles = new AiRoles(this.#catalog, deps.clock);
    this.#missing = new NxdomainFastPath(deps);
  }

  /**
   * Answers without decoding the query: from a retained answer or the NXDOMAIN fast path. On `undefined`, call
   * `answer`. Never rejects because of the query's content.
   */
  shortcut(bytes: Uint8Array, network: DnsNetwork): Shortcut | Promise<Shortcut> {
    const query = parseSimpleQuery(bytes, network);
    if (query === undefined) return undefined;
    const planned = this.#plans.answer(bytes, query);
    if (planned !== undefined || !this.#deps.hasLocalCatalog || this.#plans.hasSeen(bytes, query)) {
      return planned;
    }
    return this.#missing.answer(bytes, query).then((missing) => {
      if (missing !== undefined) this.#plans.admits(bytes, query);
      return missing;
    });
  }

  /** `bytes` is the encoded `request`. Never rejects because of the query's content. */
  async answer(request: DnsMessage, bytes: Uint8Array, client: DnsClient): Promise<DnsReply> {
    const { network } = client;
    const settings = this.#deps.settings();
    const [question] = request.questions;
    if (question === undefined) return message(reply(request, rcode.formatError));

    const startMs = this.#deps.clock.monotonicMs();
    const name = question.name.toLowerCase();
    if (isInDomain(settings, name)) {
      const answer = await this.#answerAuthoritative(request, question, { ...client, bytes });
      this.#deps.metrics.timer(
        "dns.domain_query",
        this.#deps.clock.monotonicMs() - startMs,
        this.#deps.timerLabels,
      );
      return message(answer);
    }

    if (name === "arpa." || name.endsWith(".arpa.")) {
      const answer = await answerReverse({ ...this.#deps, retention: this.#retention }, settings, request);
      this.#deps.metrics.timer(
        "dns.ptr_query",
        this.#deps.clock.monotonicMs() - startMs,
        this.#deps.timerLabels,
      );
      return answer === undefined ? this.#recurse(request, bytes, network) : message(answer);
    }

    if (settings.recursors.length === 0) return message(reply(request, rcode.refused));
    return this.#recurse(request, bytes, network);
  }

  async #recurse(request: DnsMessage, bytes: Uint8Array, network: DnsNetwork): Promise<DnsReply> {
    const { recursors, log } = this.#deps;
    try {
      return { kind: "bytes", bytes: await recursors.forward(bytes, this.#deps.settings(), network) };
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      log.error("all resolvers failed for question from client", { question: request.questions[0]?.name });
      return message({ ...reply(request, rcode.serverFailure), recursionAvailable: true });
    }
  }

  async #answerAuthoritative(
    request: DnsMessage,
    question: DnsQuestion,
    { network, address, bytes }: DnsClient & { readonly bytes: Uint8Array },
  ): Promise<DnsMessage> {
    const settings = this.#deps.settings();
    const trimming = { network, udpAnswerLimit: settings.udpAnswerLimit, compress: settings.compression };
    const token = this.#deps.token();
    const sources = this.#plans.sourcesFor(bytes, network);
    const found = await this.#find({
      settings,
      question,
      hasEdns: request.edns !== undefined,
      answersMax: maxAnswers({ type: question.type, ednsBytes: request.edns?.udpBytes }, trimming),
      depth: aliasDepthMax,
      source: subnetAddress(request) ?? address,
      sources,
      calls: new RequestCalls(),
    });

    const needsSoa = found.code === rcode.nameError || found.isEmpty;
    const untrimmed: DnsMessage = {
      ...reply(request, found.code, found.isForSubnet === true ? "subnet" : "everyone"),
      authoritative: true,
      recursionAvailable: settings.recursors.length > 0,
      answers: found.answers,
      authority: needsSoa
        ? [...found.authority, this.#soa(settings, found.zone ?? zoneOf(settings, question.name))]
        : found.authority,
      additional: found.additional,
    };

    if (sources !== undefined) this.#plans.retain(bytes, { message: untrimmed, settings, token }, sources);
    const { message: fitted, trimmed } = trim(request, untrimmed, trimming);
    return trimmed && settings.enableTruncate ? { ...fitted, truncated: true } : fitted;
  }

  async #find(queryContext: QueryContext): Promise<LookupResult> {
    const { settings, question } = queryContext;
    const { type } = question;
    if (type === dnsType.AXFR) return { ...noSuchName, code: rcode.notImplemented };
    const name = question.name.toLowerCase();
    if (name === domainOf(settings, name)) return this.#apex(queryContext, name);
    const result = await this.#dispatch(queryContext);
    if (result.code !== rcode.noError || result.answers.length > 0) return result;
    // Subzones have no NS records: a resolver would follow them to port 53.
    const isSubzone = name === (result.zone ?? zoneOf(settings, name));
    if (isSubzone && type === dnsType.SOA) return found({ answers: [this.#soa(settings, name)] });
    return type === dnsType.SOA || type === dnsType.NS ? { ...result, isEmpty: true } : result;
  }

  async #apex(queryContext: QueryContext, domain: string): Promise<LookupResult> {
    const { type } = queryContext.question;
    if (type !== dnsType.SOA && type !== dnsType.NS && type !== dnsType.ANY) return noData;
    const { names, glue } = await this.#nameservers(queryContext);
    if (type === dnsType.NS) return found({ answers: names, additional: glue });
    return found({ answers: [this.#soa(queryContext.settings, domain)], authority: names, additional: glue });
  }

  async #dispatch(queryContext: QueryContext): Promise<LookupResult> {
    const { settings, question } = queryContext;
    const fqdn = question.name.toLowerCase();
    const domain = domainOf(settings, fqdn);
    const name = fqdn.slice(0, -domain.length);
    const lookup = parseLookup(name, question.type, settings.preferNamespace);
    const result = await this.#lookupOrFail(queryContext, lookup);
    if (result.code !== rcode.nameError) return result;
    if (await this.#nonTerminals.isBranch(queryContext, name, domain)) {
      const zone = zoneOf(settings, fqdn);
      return { ...noData, zone: zone === domain && !name.startsWith("_") ? fqdn : zone };
    }
    if (await this.#nonTerminals.isDottedSuffix(queryContext, lookup)) return noData;
    if (lookup.kind !== "invalid") return result;
    if (await this.#nonTerminals.hasOnlySrv(queryContext, name)) return noData;
    this.#deps.log.warn("QName invalid", { qname: question.name });
    return result;
  }

  async #lookupOrFail(queryContext: QueryContext, lookup: Lookup): Promise<LookupResult> {
    try {
      return await this.#lookup(queryContext, lookup);
    } catch (error) {
      queryContext.sources?.invalidate();
      if (!(error instanceof ProconsulError)) throw error;
      if (hasCode(error, codes.noPathToDatacenter, codes.queryNotFound)) return noSuchName;
      this.#deps.log.error("rpc error", { name: queryContext.question.name, error: error.message });
      return { ...noSuchName, code: rcode.serverFailure };
    }
  }

  async #lookup(queryContext: QueryContext, lookup: Lookup): Promise<LookupResult> {
    switch (lookup.kind) {
      case "service":
        return this.#service(queryContext, lookup);
      case "role":
        return this.#role(queryContext, lookup);
      case "node":
        return this.#node(queryContext, lookup);
      case "address":
        return answerAddrLookup(queryContext.settings, queryContext.question, lookup.hex);
      case "virtual":
        return this.#virtual(queryContext, lookup);
      case "query":
        return { ...(await this.#query(queryContext, lookup)), isForSubnet: true };
      case "invalid":
        return noSuchName;
      default:
        return unreachable(lookup);
    }
  }

  async #service(
    queryContext: QueryContext,
    lookup: Extract<Lookup, { kind: "service" }>,
  ): Promise<LookupResult> {
    const { settings, question } = queryContext;
    // Connect and gateway lookups ignore the peer.
    const peer = lookup.variant === "plain" ? (lookup.locality.peer ?? "") : "";
    const datacenter = lookup.locality.datacenter ?? settings.datacenter;
    const wanted = { ...lookup, datacenter, peer, namespace: lookup.locality.namespace };
    const instances = await this.#catalog.instances(queryContext, wanted);
    if (instances.length === 0) return noSuchName;

    const isGateway = lookup.variant === "ingress" || lookup.variant === "api-gateway";
    const hasListeners = isGateway && question.type === dnsType.SRV;
    const nodes = hasListeners ? await this.#catalog.listeners(queryContext, wanted, instances) : instances;

    const context: RecordContext = {
      settings,
      questionName: question.name,
      questionType: question.type,
      ...localityOf(datacenter, peer),
      ttl: serviceTtl(settings, lookup.service),
    };
    const chosen = await this.#chosen(queryContext, context, shuffled(nodes, this.#random));
    if (queryContext.sources !== undefined && !chosen.isEmpty) {
      queryContext.sources.choice = { nodes, context };
    }
    return chosen;
  }

  async #role(
    queryContext: QueryContext,
    { role, locality }: Extract<Lookup, { kind: "role" }>,
  ): Promise<LookupResult> {
    const { settings, question } = queryContext;
    const { datacenter = settings.datacenter, peer = "" } = locality;
    const instances = await this.#roles.instances(queryContext, { role, datacenter, peer });
    if (instances.length === 0) return noSuchName;
    const context: RecordContext = {
      settings,
      questionName: question.name,
      questionType: question.type,
      ...localityOf(datacenter, peer),
      ttl: serviceTtl(settings, role),
    };
    if (question.type === dnsType.PTR) {
      return found({ answers: await this.#deps.clock.slicer.run(serviceNameRecords(context, instances)) });
    }
    return this.#chosen(queryContext, context, shuffled(instances, this.#random));
  }

  /** Answers a prepared query lookup, preserving the server's result order. */
  async #query(
    queryContext: QueryContext,
    lookup: Extract<Lookup, { kind: "query" }>,
  ): Promise<LookupResult> {
    const { settings, question } = queryContext;
    queryContext.sources?.invalidate();
    const reply = await executeQuery(this.#deps, settings, { ...lookup, source: queryContext.source });
    const nodes = await this.#deps.clock.slicer.run(markKeptAsPassing(reply));
    if (nodes.length === 0) return noSuchName;
    const context: RecordContext = {
      settings,
      questionName: question.name,
      questionType: question.type,
      ...localityOf(reply.Datacenter, reply.PeerName),
      ttl: queryTtl(settings, reply),
    };
    return this.#chosen(queryContext, context, nodes);
  }

  #chosen(
    queryContext: QueryContext,
    context: RecordContext,
    nodes: Iterable<CheckServiceNode>,
  ): Promise<LookupResult> {
    const resolve = (name: string, ttl: number): Promise<readonly DnsRecord[]> =>
      this.#resolveTarget(queryContext, name, ttl);
    return buildInstanceAnswer(
      { answersMax: queryContext.answersMax, clock: this.#deps.clock, resolve },
      context,
      nodes,
    );
  }

  /** Resolves a host name to the records that accompany its CNAME or SRV record. */
  async #resolveTarget(queryContext: QueryContext, name: string, ttl: number): Promise<readonly DnsRecord[]> {
    const records = await this.#alias(queryContext, name);
    const useful = records.filter(
      ({ data: { kind } }) => kind === "CNAME" || kind === "A" || kind === "AAAA",
    );
    const limit = queryContext.hasEdns ? Infinity : Math.max(outsideRecordsMax, aliasChainLength(useful));
    return useful.slice(0, limit).map((record) => ({ ...record, ttl }));
  }

  async #alias(queryContext: QueryContext, name: string): Promise<readonly DnsRecord[]> {
    const { settings } = queryContext;
    queryContext.sources?.invalidate();
    const types = addressTypes(queryContext.question.type);
    if (!isInDomain(settings, name)) return this.#deps.recursors.addresses(name, types, settings);
    if (queryContext.depth < 1) {
      this.#deps.log.error("Infinite recursion detected for name, won't perform any CNAME resolution.", {
        name,
      });
      return [];
    }
    const question = {
      name,
      type: types.length === 1 ? queryContext.question.type : dnsType.ANY,
      class: classInternet,
    };
    const { answers } = await this.#dispatch({ ...queryContext, question, depth: queryContext.depth - 1 });
    return answers;
  }

  /** Returns the service's virtual IP regardless of the query type. */
  async #virtual(
    queryContext: QueryContext,
    lookup: Extract<Lookup, { kind: "virtual" }>,
  ): Promise<LookupResult> {
    const { settings, question } = queryContext;
    queryContext.sources?.invalidate();
    const address = recordAddress(await this.#catalog.virtualIp(lookup));
    if (address === undefined) return found({ answers: [] });
    const name = normalizeName(settings, question.name);
    const data = { kind: address.kind, address: address.bytes };
    return found({ answers: [{ name, ttl: seconds(settings.nodeTtlMs), data }] });
  }

  async #node(queryContext: QueryContext, lookup: Extract<Lookup, { kind: "node" }>): Promise<LookupResult> {
    const { settings, question } = queryContext;
    const wanted: readonly number[] = [dnsType.ANY, dnsType.A, dnsType.AAAA, dnsType.TXT];
    const { datacenter = settings.datacenter, peer = "" } = lookup.locality;
    const node = await this.#catalog.node(queryContext, { node: lookup.node, datacenter, peer });
    if (node === undefined) return noSuchName;
    if (!wanted.includes(question.type)) return found({ answers: [] });
    const ttl = seconds(settings.nodeTtlMs);
    const records =
      question.type === dnsType.TXT
        ? []
        : await this.#nodeRecords(queryContext, node, {
            name: question.name,
            ...localityOf(datacenter, peer),
          });
    const isMetaAsked = question.type === dnsType.TXT || question.type === dnsType.ANY;
    const meta = isMetaAsked || settings.nodeMetaTxt ? metaRecords(question.name, node.Meta, ttl) : [];
    return found({
      answers: isMetaAsked ? [...records, ...meta] : records,
      additional: isMetaAsked ? [] : meta,
    });
  }

  async #nodeRecords(
    queryContext: QueryContext,
    node: Node,
    { name, ...locality }: { readonly name: string } & Pick<RecordContext, "datacenter" | "peer">,
  ): Promise<readonly DnsRecord[]> {
    const { settings, question } = queryContext;
    const ttl = seconds(settings.nodeTtlMs);
    const context: RecordContext = {
      settings,
      questionName: name,
      questionType: question.type,
      ...locality,
      ttl,
    };
    const chosen = nodeAddress(context, node);
    const address = recordAddress(chosen);
    if (address !== undefined) {
      const record = addressRecord(name, address, context);
      return record === undefined ? [] : [record];
    }
    const target = fullName(chosen || node.Address);
    return [{ name, ttl, data: { kind: "CNAME", target } }, ...(await this.#alias(queryContext, target))];
  }

  async #nameservers(
    queryContext: QueryContext,
  ): Promise<{ readonly names: readonly DnsRecord[]; readonly glue: readonly DnsRecord[] }> {
    const { settings, question } = queryContext;
    const names: DnsRecord[] = [];
    const glue: DnsRecord[] = [];

    let servers: readonly CheckServiceNode[] = [];
    try {
      const { datacenter } = settings;
      queryContext.sources?.invalidate();
      servers = await this.#catalog.instances(queryContext, {
        service: "consul",
        tag: "",
        variant: "plain",
        datacenter,
        peer: "",
      });
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      this.#deps.log.warn("Unable to get list of servers", { error: error.message });
    }

    const zone = domainOf(settings, question.name);
    for (const { Node: node } of shuffled(servers, this.#random)) {
      if (node === null || /[^A-Za-z0-9\\-]/u.test(node.Node)) continue;
      const target = `${node.Node}.node.${node.Datacenter}.${zone}`.toLowerCase();
      const ttl = seconds(settings.nodeTtlMs);
      names.push({ name: zone, ttl, data: { kind: "NS", target } });

      const any = { ...queryContext, question: { ...question, type: dnsType.ANY } };
      const locality = localityOf(node.Datacenter, "");
      glue.push(...(await this.#nodeRecords(any, node, { name: target, ...locality })));
      if (names.length >= nameserversMax) break;
    }

    return { names, glue };
  }

  #soa(settings: DnsSettings, zone: string): DnsRecord {
    return soaRecord(settings, zone, this.#deps.clock.wallMs());
  }
}

/** Returns the address types to resolve a CNAME's target with: the question's own, or both. */
function addressTypes(questionType: number): readonly number[] {
  const both: readonly number[] = [dnsType.A, dnsType.AAAA];
  return both.includes(questionType) ? [questionType] : both;
}

/** Clears the datacenter for peer results, since a peer's datacenter cannot be named here. */
function localityOf(datacenter: string, peer: string): Pick<RecordContext, "datacenter" | "peer"> {
  return { datacenter: peer === "" ? datacenter : "", peer };
}

function message(value: DnsMessage): DnsReply {
  return { kind: "message", message: value };
}
