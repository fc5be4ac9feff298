/**
 * Fast-path parser for simple queries, which nearly all are: one question with an uncompressed name, and at most a
 * trailing OPT record without a client subnet.
 */
import { headerBytes } from "../wire/dns/decode.ts";
import { dnsType } from "../wire/dns/message.ts";
import type { DnsNetwork } from "./answers/trim.ts";

export interface SimpleQuery {
  readonly network: DnsNetwork;
  readonly id: number;
  /** Flags that the response echoes: RD and CD. */
  readonly flags: number;
  /** End offset of the question, which starts at byte 12. */
  readonly questionEnd: number;
  readonly questionType: number;
  /** EDNS UDP payload size; `undefined` without an OPT record. */
  readonly ednsBytes: number | undefined;
}

const labelBytesMax = 63;
const nameBytesMax = 255;
const optType = dnsType.OPT;
const optBytes = 11;
const subnetOption = 8;
const echoedFlags = 0x0110;

/** Returns `undefined` if the query is not simple and needs the full decoder. */
export function parseSimpleQuery(bytes: Uint8Array, network: DnsNetwork): SimpleQuery | undefined {
  // Require a standard query with one question, no answers and no authority records.
  if (bytes.length < headerBytes + 5 || ((bytes[2] ?? 0) & 0xf8) !== 0) return undefined;
  if (u16(bytes, 4) !== 1 || u16(bytes, 6) !== 0 || u16(bytes, 8) !== 0) return undefined;
  let at = headerBytes;
  for (let size = bytes[at] ?? 0; size !== 0; size = bytes[at] ?? 0) {
    if (size > labelBytesMax) return undefined;
    at += size + 1;
    if (at >= bytes.length || at - headerBytes >= nameBytesMax) return undefined;
  }
  const questionEnd = at + 5;
  if (questionEnd > bytes.length) return undefined;
  const ednsBytes = readEdns(bytes, questionEnd, u16(bytes, 10));
  if (ednsBytes === undefined) return undefined;
  return {
    network,
    id: u16(bytes, 0),
    flags: u16(bytes, 2) & echoedFlags,
    questionEnd,
    questionType: u16(bytes, at + 1),
    ednsBytes: ednsBytes === "none" ? undefined : ednsBytes,
  };
}

/**
 * Returns the EDNS payload size, or `undefined` for a non-OPT record, another EDNS version or a client subnet option.
 */
function readEdns(bytes: Uint8Array, at: number, count: number): number | "none" | undefined {
  if (count === 0) return at === bytes.length ? "none" : undefined;
  if (count !== 1 || at + optBytes > bytes.length) return undefined;
  const isOpt = bytes[at] === 0 && bytes[at + 1] === 0 && bytes[at + 2] === optType;
  if (!isOpt || bytes[at + 6] !== 0 || at + optBytes + u16(bytes, at + 9) !== bytes.length) return undefined;
  for (let option = at + optBytes; option < bytes.length; option += 4 + u16(bytes, option + 2)) {
    const end = option + 4 + u16(bytes, option + 2);
    if (option + 4 > bytes.length || end > bytes.length || u16(bytes, option) === subnetOption) {
      return undefined;
    }
  }
  return u16(bytes, at + 3);
}

function u16(bytes: Uint8Array, at: number): number {
  return ((bytes[at] ?? 0) << 8) | (bytes[at + 1] ?? 0);
}
