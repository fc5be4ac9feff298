/** Selects the node or service address for a DNS answer. Source: Consul's address translation. */
import { isIpv4, parseIp } from "../lib/ip.ts";
import { dnsType } from "../wire/dns/message.ts";

export type AddressFamily = "ipv4" | "ipv6" | "any";

/** Returns the address family that a query type asks for. */
export function familyOf(questionType: number): AddressFamily {
  if (questionType === dnsType.A) return "ipv4";
  return questionType === dnsType.AAAA ? "ipv6" : "any";
}

export interface AddressChoice {
  readonly address: string;
  /** Looks up a tagged address. */
  readonly tagged: (tag: string) => string | undefined;
  /** Prefer WAN addresses. */
  readonly wan: boolean;
  readonly family: AddressFamily;
}

/** Returns the address to answer with, or "" if there is none. Tagged addresses of the family take precedence. */
export function chooseAddress({ address, tagged, wan, family }: AddressChoice): string {
  const pick = (lan: string, wide: string): string => (wan ? tagged(wide) : undefined) ?? tagged(lan) ?? "";
  const main = wan ? (tagged("wan") ?? address) : address;
  const v6 = family === "ipv4" ? "" : pick("lan_ipv6", "wan_ipv6");
  const v4 = family === "ipv6" ? "" : pick("lan_ipv4", "wan_ipv4");
  if (v6 !== "") return v6;
  if (v4 !== "") return v4;
  return main;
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
