/** Hex-encoded address names such as `0a000001.addr.consul.`. Source: Consul's DNS interface. */
import { dnsType, type DnsQuestion, type DnsRecord } from "../wire/dns/message.ts";
import { found, noSuchName, type LookupResult } from "./answers/answers.ts";
import { normalizeName, seconds, type DnsSettings } from "./settings.ts";

/** Answers an `addr` query; `hex` is the first label of the name. */
export function answerAddrLookup(settings: DnsSettings, question: DnsQuestion, hex: string): LookupResult {
  const size = Math.floor(hex.length / 2);
  if (size !== 4 && size !== 16) return found({ answers: [] });
  if (!/^(?:[\da-f]{2})+$/u.test(hex)) return noSuchName;
  const address = Uint8Array.fromHex(hex);
  const kind = size === 4 ? "A" : "AAAA";
  const name = normalizeName(settings, question.name);
  const record: DnsRecord = { name, ttl: seconds(settings.nodeTtlMs), data: { kind, address } };
  const isAsked = question.type === dnsType[kind] || question.type === dnsType.ANY;
  return isAsked ? found({ answers: [record] }) : found({ answers: [], additional: [record] });
}
