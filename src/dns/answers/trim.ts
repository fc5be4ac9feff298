/**
 * Trims responses: a few records for UDP without EDNS, the advertised size with EDNS, 64 KiB over TCP.
 *
 * The additional section keeps only the targets of the remaining SRV records. Source: Consul's trimming; RFC 1035
 * section 4.2.1, RFC 6891 section 6.2.5.
 */
import { encodeMessage } from "../../wire/dns/encode.ts";
import { dnsType, type DnsMessage, type DnsRecord } from "../../wire/dns/message.ts";

export type DnsNetwork = "udp" | "tcp";

export interface TrimOptions {
  readonly network: DnsNetwork;
  /** Maximum number of answers for a client without EDNS; capped at 8. */
  readonly udpAnswerLimit: number;
  readonly compress: boolean;
}

const plainUdpBytes = 512;
const udpHeaderBytes = 8;
const udpBytesMax = 65_535 - 68;
const udpAnswersMax = 8;
const tcpBytesMax = 65_523;
/** More do not fit in 64 KiB, even compressed. */
const tcpAnswersMax = 4_096;
const tcpServicesMax = 1_024;
/** Minimum record size: a pointer, a 10-byte header and an IPv4 address. */
const recordBytesMin = 16;

/** Query properties that determine the response size limit. */
export interface SizeHints {
  /** QTYPE. */
  readonly type: number;
  /** EDNS UDP payload size; `undefined` without an OPT record. */
  readonly ednsBytes: number | undefined;
}

/** Returns the number of answers worth building: one more than can fit, so that truncation is detected. */
export function maxAnswers(hints: SizeHints, { network, udpAnswerLimit }: TrimOptions): number {
  if (network === "tcp") return hints.type === dnsType.SRV ? tcpServicesMax : tcpAnswersMax;
  const bytes = udpBytes(hints.ednsBytes);
  if (bytes === plainUdpBytes) return answerLimit(udpAnswerLimit) + 1;
  return Math.ceil(bytes / recordBytesMin) + 1;
}

/** Returns the maximum number of answers for a client without EDNS. */
export function answerLimit(udpAnswerLimit: number): number {
  return Math.min(udpAnswersMax, udpAnswerLimit);
}

/** Returns the maximum response size in bytes. */
export function maxResponseBytes(hints: SizeHints, network: DnsNetwork): number {
  return network === "tcp" ? tcpBytesMax : udpBytes(hints.ednsBytes) - udpHeaderBytes;
}

/** Reports whether the classic 512-byte UDP limit applies. */
export function isPlainUdp(hints: SizeHints, network: DnsNetwork): boolean {
  return network === "udp" && udpBytes(hints.ednsBytes) === plainUdpBytes;
}

/** Counts the leading aliases with the record after them, or returns 0. A stub resolver needs all of these. */
export function aliasChainLength(records: readonly DnsRecord[]): number {
  const aliasCount = records.findIndex(({ data }) => data.kind !== "CNAME");
  return aliasCount > 0 ? aliasCount + 1 : 0;
}

/** Returns the trimmed message, and whether answers were dropped. */
export function trim(
  request: DnsMessage,
  answer: DnsMessage,
  options: TrimOptions,
): { readonly message: DnsMessage; readonly trimmed: boolean } {
  const hints = { type: request.questions[0]?.type ?? 0, ednsBytes: request.edns?.udpBytes };
  const bytesMax = maxResponseBytes(hints, options.network);
  const neededCount = aliasChainLength(answer.answers);
  const limit = Math.max(answerLimit(options.udpAnswerLimit), neededCount);
  const isCut = isPlainUdp(hints, options.network) && answer.answers.length > limit;
  const shorter = isCut ? withAnswers(answer, answer.answers.slice(0, limit)) : answer;
  // Measure non-EDNS responses uncompressed, since a forwarder may decompress them.
  // An alias chain with one address cannot be shortened, so it counts compressed.
  const fitted = fit(shorter, { bytesMax, compress: options.compress && (!isCut || limit === neededCount) });
  if (fitted.message.answers.length < neededCount) {
    return { message: { ...fitted.message, truncated: true }, trimmed: true };
  }
  return { message: fitted.message, trimmed: isCut || fitted.trimmed };
}

function udpBytes(ednsBytes = 0): number {
  return Math.min(udpBytesMax, Math.max(plainUdpBytes, ednsBytes));
}

/** Always keeps one answer, however large. With a single answer, drops the additional records that do not fit. */
function fit(
  answer: DnsMessage,
  { bytesMax, compress }: { readonly bytesMax: number; readonly compress: boolean },
): { readonly message: DnsMessage; readonly trimmed: boolean } {
  const size = (message: DnsMessage): number => encodeMessage(message, { compress }).length;
  if (size(answer) <= bytesMax) return { message: answer, trimmed: false };
  if (answer.answers.length <= 1) {
    const { additional } = answer;
    const alone = (count: number): DnsMessage => ({ ...answer, additional: additional.slice(0, count) });
    // Only additional records were dropped, so this is not a truncation.
    return {
      message: alone(mostThatFit(additional.length, (count) => size(alone(count)) - bytesMax)),
      trimmed: false,
    };
  }
  const bare = { ...answer, authority: [] };
  const first = (count: number): DnsMessage => withAnswers(bare, bare.answers.slice(0, count));
  const fits = Math.max(
    1,
    mostThatFit(bare.answers.length, (count) => size(first(count)) - bytesMax),
  );
  return { message: first(fits), trimmed: fits < answer.answers.length };
}

/** Records of similar size need about three interpolations. After that, bisection bounds the work for the others. */
const interpolationsMax = 4;

/** Returns the largest count up to `total` without excess bytes, or 0. Assumes that the excess grows with the count. */
function mostThatFit(total: number, excessOf: (count: number) => number): number {
  let tooMany = { count: total, excess: excessOf(total) };
  if (tooMany.excess <= 0) return total;
  let fits = { count: 0, excess: Math.min(0, excessOf(0)) };
  for (let step = 0; tooMany.count - fits.count > 1; step += 1) {
    const share = step < interpolationsMax ? fits.excess / (fits.excess - tooMany.excess) : 0.5;
    const count = fits.count + Math.max(1, Math.floor(share * (tooMany.count - fits.count)));
    const tried = { count, excess: excessOf(count) };
    if (tried.excess <= 0) fits = tried;
    else tooMany = tried;
  }
  return fits.count;
}

function withAnswers(message: DnsMessage, answers: readonly DnsRecord[]): DnsMessage {
  if (message.additional.length === 0) return { ...message, answers };
  const byName = new Map<string, DnsRecord>();
  for (const record of message.additional) {
    const name = record.name.toLowerCase();
    if (!byName.has(name)) byName.set(name, record);
  }
  const additional = new Set<DnsRecord>();
  for (const { data } of answers) {
    let target = data.kind === "SRV" ? data.target.toLowerCase() : undefined;
    while (target !== undefined) {
      const record = byName.get(target);
      if (record === undefined || additional.has(record)) break;
      additional.add(record);
      target = record.data.kind === "CNAME" ? record.data.target.toLowerCase() : undefined;
    }
  }
  return { ...message, answers, additional: [...additional] };
}
