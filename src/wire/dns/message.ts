/**
 * DNS message types. Source: RFC 1035 section 4, RFC 2782 (SRV), RFC 3596 (AAAA), RFC 6891 (EDNS0), RFC 7871 (client
 * subnet).
 */

/** Supported record and query types. */
export const dnsType = {
  A: 1,
  NS: 2,
  CNAME: 5,
  SOA: 6,
  PTR: 12,
  TXT: 16,
  AAAA: 28,
  SRV: 33,
  OPT: 41,
  AXFR: 252,
  ANY: 255,
} as const;

/** Response codes. */
export const rcode = {
  noError: 0,
  formatError: 1,
  serverFailure: 2,
  nameError: 3,
  notImplemented: 4,
  refused: 5,
  badVersion: 16,
} as const;

const rcodeNames = ["NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED"];

/** Returns the mnemonic that `dig` prints. */
export function rcodeName(code: number): string {
  return rcodeNames[code] ?? `RCODE${code}`;
}

/** Returns the mnemonic, or else the generic form of RFC 3597. */
export function typeName(type: number): string {
  return Object.entries(dnsType).find(([, known]) => known === type)?.[0] ?? `TYPE${type}`;
}

export const classInternet = 1;

export interface DnsQuestion {
  /** Preserves the letter case of the query. */
  readonly name: string;
  readonly type: number;
  readonly class: number;
}

/** Record data (RDATA). Names end in a dot. */
export type DnsData =
  | { readonly kind: "A" | "AAAA"; readonly address: Uint8Array }
  | { readonly kind: "CNAME" | "NS" | "PTR"; readonly target: string }
  | {
      readonly kind: "SRV";
      readonly priority: number;
      readonly weight: number;
      readonly port: number;
      readonly target: string;
    }
  | { readonly kind: "TXT"; readonly text: string }
  | {
      readonly kind: "SOA";
      readonly primary: string;
      readonly mailbox: string;
      readonly serial: number;
      readonly refresh: number;
      readonly retry: number;
      readonly expire: number;
      readonly minTtl: number;
    }
  /** An unsupported type, passed through unchanged. */
  | { readonly kind: "other"; readonly type: number; readonly bytes: Uint8Array };

export interface DnsRecord {
  readonly name: string;
  /** Seconds. */
  readonly ttl: number;
  readonly data: DnsData;
}

/** EDNS client subnet option. */
export interface ClientSubnet {
  readonly family: number;
  readonly sourceBits: number;
  readonly scopeBits: number;
  /** As received; a response echoes only the first `sourceBits` bits. */
  readonly address: Uint8Array;
}

export interface Edns {
  /** Defaults to 0, the only defined version. */
  readonly version?: number;
  readonly udpBytes: number;
  readonly subnet: ClientSubnet | undefined;
}

export interface DnsHeader {
  readonly id: number;
  readonly response: boolean;
  readonly opcode: number;
  readonly authoritative: boolean;
  readonly truncated: boolean;
  readonly recursionDesired: boolean;
  readonly recursionAvailable: boolean;
  readonly checkingDisabled: boolean;
  /** Codes above 15 need EDNS: the OPT record carries the upper bits. */
  readonly rcode: number;
}

export interface DnsMessage extends DnsHeader {
  readonly questions: readonly DnsQuestion[];
  readonly answers: readonly DnsRecord[];
  readonly authority: readonly DnsRecord[];
  readonly additional: readonly DnsRecord[];
  readonly edns: Edns | undefined;
}

/** Template for client queries, with only the recursion-desired flag set. */
export const blankQuery: DnsMessage = Object.freeze({
  id: 0,
  response: false,
  opcode: 0,
  authoritative: false,
  truncated: false,
  recursionDesired: true,
  recursionAvailable: false,
  checkingDisabled: false,
  rcode: 0,
  questions: [],
  answers: [],
  authority: [],
  additional: [],
  edns: undefined,
});

/** Section counts from the header. */
export interface DnsCounts {
  readonly questions: number;
  readonly answers: number;
  readonly authority: number;
  readonly additional: number;
}
