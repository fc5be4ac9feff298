/** Address families of questions, and the data of address records. */
import { isIpv4, parseIp } from "../lib/ip.ts";
import { dnsType } from "../wire/dns/message.ts";
import type { AddressFamily } from "../wire/summaries/addresses.ts";

/** Returns the address family that a query type asks for. */
export function familyOf(questionType: number): AddressFamily {
  if (questionType === dnsType.A) return "ipv4";
  return questionType === dnsType.AAAA ? "ipv6" : "any";
}

/** An IP address as the data of an A or AAAA record. */
export interface RecordAddress {
  readonly kind: "A" | "AAAA";
  readonly bytes: Uint8Array;
}

/** Parses an IP address; returns `undefined` for a host name. */
export function recordAddress(text: string): RecordAddress | undefined {
  const ip = parseIp(text);
  if (ip === undefined) return undefined;
  return isIpv4(ip) ? { kind: "A", bytes: ip.subarray(12) } : { kind: "AAAA", bytes: ip };
}
