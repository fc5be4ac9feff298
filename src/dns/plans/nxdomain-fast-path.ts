/**
 * NXDOMAIN fast path for agents with an in-process catalog.
 *
 * A stream of distinct missing names never hits the cache (`answer-plans.ts`), so this path must be cheap. It reads the
 * name from the query bytes, looks it up, and fills the question and time into a pre-encoded
 * response. Anything unusual falls back to the resolver, which gives the same answer.
 *
 * Measured with dnsperf on two agents at once: the resolver needs 1.5 to 1.7 times the CPU time for such a query.
 */
import { ProconsulError } from "../../lib/errors.ts";
import { headerBytes } from "../../wire/dns/decode.ts";
import { dnsType, rcode, type DnsRecord } from "../../wire/dns/message.ts";
import { splitName, pointerFlag } from "../../wire/dns/name.ts";
import { healthServiceNodes } from "../../wire/rpc/methods.ts";
import type { SimpleQuery } from "../simple-query.ts";
import { healthyInstances } from "../healthy.ts";
import { branchLocality, parseLookup, zoneLabels } from "../lookup.ts";
import { serviceRequest } from "../requests.ts";
import type { ResolverDeps } from "../resolver-deps.ts";
import { isTooStale, type DnsSettings } from "../settings.ts";
import { soaRecord } from "../answers/soa.ts";

export type MissingDeps = Pick<
  ResolverDeps,
  "settings" | "token" | "rpc" | "clock" | "log" | "metrics" | "timerLabels"
>;

/** A served domain with its pre-encoded SOA record. */
interface Zone {
  /** Wire format, including the root label. */
  readonly domain: Uint8Array;
  /** SOA template. The zone and domain pointers go at `pointers`, the time at `serialAt`. */
  readonly soa: Uint8Array;
}

/** QTYPE and QCLASS. */
const questionTailBytes = 4;
const optBytes = 11;
const dot = 0x2e;
const responseFlags = 0x8400 | rcode.nameError;
const recursionAvailableFlag = 0x0080;
const primaryLabel = [2, ...codes("ns")];
const mailboxLabel = [10, ...codes("hostmaster")];
/** Owner, type, class, TTL and RDLENGTH; two names and five integers follow. */
const soaHeadBytes = 12;
const pointers = [
  0,
  soaHeadBytes + primaryLabel.length,
  soaHeadBytes + primaryLabel.length + 2 + mailboxLabel.length,
];
const serialAt = (pointers[2] ?? 0) + 2;
const lower: Uint8Array = lowerCase();
const ascii = new TextDecoder();
const zoneTypes: readonly number[] = [dnsType.SOA, dnsType.NS, dnsType.AXFR];

export class NxdomainFastPath {
  readonly #deps: MissingDeps;
  #settings: DnsSettings | undefined;
  /** Derived from `#settings`. */
  #zones: readonly Zone[] = [];

  constructor(deps: MissingDeps) {
    this.#deps = deps;
  }

  /** Returns the NXDOMAIN response if the name is simple and known to be missing. */
  async answer(bytes: Uint8Array, asked: SimpleQuery): Promise<Uint8Array | undefined> {
    const { clock, timerLabels } = this.#deps;
    if (zoneTypes.includes(asked.questionType)) return undefined;

    const settings = this.#deps.settings();
    if (settings !== this.#settings) {
      this.#settings = settings;
      this.#zones = zonesOf(settings);
    }

    for (const zone of this.#zones) {
      const domainAt = asked.questionEnd - questionTailBytes - zone.domain.length;
      const name = nameBefore(bytes, domainAt, zone.domain);
      if (name === undefined) continue;

      const startMs = clock.monotonicMs();
      const labels = splitName(name);
      if (branchLocality(labels) !== undefined) return undefined;
      const zoneAt = zoneLabels(labels, settings.datacenter).reduce(
        (at, label) => at - label.length - 1,
        domainAt,
      );
      // The SOA owner must be lowercase, and here it is a pointer into the question.
      if (bytes.subarray(zoneAt, domainAt).some(isUpperCase)) return undefined;
      if (!(await this.#isMissing(settings, asked.questionType, name))) return undefined;

      const timeSeconds = Math.floor(clock.wallMs() / 1_000);
      const answer = write(bytes, asked, { zone, zoneAt, domainAt, timeSeconds, settings });
      this.#deps.metrics.timer("dns.domain_query", clock.monotonicMs() - startMs, timerLabels);
      return answer;
    }

    return undefined;
  }

  async #isMissing(settings: DnsSettings, questionType: number, name: string): Promise<boolean> {
    const { rpc, token, clock, log } = this.#deps;
    const lookup = parseLookup(name, questionType);
    // A missing tag or node may be an empty non-terminal, which the resolver finds out.
    if (lookup.kind !== "service" || lookup.variant !== "plain" || lookup.tag !== "") return false;
    // Services imported from peers are in the local catalog too.
    const { peer = "", datacenter, namespace } = lookup.locality;
    if (namespace !== undefined || datacenter !== undefined || !settings.allowStale) return false;
    try {
      const request = serviceRequest(settings, token(), { ...lookup, datacenter: settings.datacenter, peer });
      const reply = await rpc.call(healthServiceNodes, request);
      if (isTooStale(settings, reply.LastContact)) return false;
      // The resolver logs that.
      if (reply.ResultsFilteredByACLs && log.wants("debug")) return false;
      if ((reply.Nodes?.length ?? 0) === 0) return true;
      return (await clock.slicer.run(healthyInstances(reply, settings.onlyPassing))).length === 0;
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      // The resolver will hit the same error and report it.
      return false;
    }
  }
}

const isUpperCase = (byte: number): boolean => byte >= 0x41 && byte <= 0x5a;

/**
 * Returns the lowercase labels before `domain`, each followed by a dot; `undefined` if the name is outside it or has
 * unusual characters.
 */
function nameBefore(bytes: Uint8Array, domainAt: number, domain: Uint8Array): string | undefined {
  if (domainAt <= headerBytes) return undefined;
  for (let index = 0; index < domain.length; index += 1) {
    if (bytes[domainAt + index] !== domain[index]) return undefined;
  }
  const text = new Uint8Array(domainAt - headerBytes);
  let at = headerBytes;
  let length = 0;
  while (at < domainAt) {
    const end = at + 1 + (bytes[at] ?? 0);
    for (at += 1; at < end; at += 1) {
      const code = lower[bytes[at] ?? 0] ?? 0;
      if (code === 0) return undefined;
      text[length++] = code;
    }
    text[length++] = dot;
  }
  // Otherwise the domain bytes matched in the middle of a label.
  return at === domainAt ? ascii.decode(text) : undefined;
}

function write(
  bytes: Uint8Array,
  { id, flags, questionEnd, ednsBytes }: SimpleQuery,
  {
    zone,
    zoneAt,
    domainAt,
    timeSeconds,
    settings,
  }: {
    readonly zone: Zone;
    readonly zoneAt: number;
    readonly domainAt: number;
    readonly timeSeconds: number;
    readonly settings: DnsSettings;
  },
): Uint8Array {
  const { soa } = zone;
  const hasEdns = ednsBytes !== undefined;
  const answer = new Uint8Array(questionEnd + soa.length + (hasEdns ? optBytes : 0));
  for (let at = headerBytes; at < questionEnd; at += 1) answer[at] = bytes[at] ?? 0;
  answer.set(soa, questionEnd);

  const recursion = settings.recursors.length > 0 ? recursionAvailableFlag : 0;
  const all = responseFlags | recursion | flags;
  answer[0] = id >> 8;
  answer[1] = id & 255;
  answer[2] = all >> 8;
  answer[3] = all & 255;
  answer[5] = 1;
  answer[9] = 1;

  for (const pointer of pointers) {
    const target = pointer === 0 ? zoneAt : domainAt;
    answer[questionEnd + pointer] = pointerFlag | (target >> 8);
    answer[questionEnd + pointer + 1] = target & 255;
  }
  for (let index = 0; index < 4; index += 1) {
    answer[questionEnd + serialAt + index] = (timeSeconds >>> (24 - 8 * index)) & 255;
  }

  if (hasEdns) {
    const optAt = questionEnd + soa.length;
    answer[11] = 1;
    answer[optAt + 2] = dnsType.OPT;
    answer[optAt + 3] = ednsBytes >> 8;
    answer[optAt + 4] = ednsBytes & 255;
  }
  return answer;
}

/** Returns no zones, which disables the fast path, if the domains are nested or compression is off. */
function zonesOf(settings: DnsSettings): readonly Zone[] {
  const { domain, altDomain, compression } = settings;
  if (!compression || domain === ".") return [];
  if (altDomain === undefined || altDomain === domain) return zoneOf(settings, domain);
  if (altDomain.endsWith(`.${domain}`) || domain.endsWith(`.${altDomain}`) || altDomain === ".") return [];
  return [...zoneOf(settings, domain), ...zoneOf(settings, altDomain)];
}

function zoneOf(settings: DnsSettings, domain: string): readonly Zone[] {
  const bytes: number[] = [];
  for (const label of splitName(domain)) {
    if (!/^[a-z\d_-]{1,63}$/u.test(label)) return [];
    bytes.push(label.length, ...codes(label));
  }
  return [{ domain: Uint8Array.of(...bytes, 0), soa: encodeSoa(soaRecord(settings, domain, 0)) }];
}

function encodeSoa({ ttl, data }: DnsRecord): Uint8Array {
  if (data.kind !== "SOA") return new Uint8Array();
  const noPointer = [0, 0];
  const content = [
    ...primaryLabel,
    ...noPointer,
    ...mailboxLabel,
    ...noPointer,
    ...[0, data.refresh, data.retry, data.expire, data.minTtl].flatMap(u32),
  ];
  return Uint8Array.of(...noPointer, 0, dnsType.SOA, 0, 1, ...u32(ttl), 0, content.length, ...content);
}

function u32(value: number): readonly number[] {
  return [24, 16, 8, 0].map((shift) => (value >>> shift) & 255);
}

function codes(text: string): readonly number[] {
  return Array.from(text, (char) => char.charCodeAt(0));
}

/** Builds a table that maps simple label characters to lowercase and all other bytes to 0. */
function lowerCase(): Uint8Array {
  const table = new Uint8Array(256);
  for (const char of "abcdefghijklmnopqrstuvwxyz0123456789-_") {
    table[char.charCodeAt(0)] = char.charCodeAt(0);
    table[char.toUpperCase().charCodeAt(0)] = char.charCodeAt(0);
  }
  return table;
}
