/**
 * The peering token: base64-encoded JSON that the acceptor generates and the dialer uses.
 *
 * Source: Consul's structs.PeeringToken.
 */
import { fromBase64 } from "../../lib/bytes/base64.ts";
import { Locality } from "../definitions/service.ts";
import type { Infer } from "../schema/codec.ts";
import { list, ptr } from "../schema/collections.ts";
import { parseJsonText } from "../schema/parse-json.ts";
import { str } from "../schema/scalars.ts";
import { fromJsonValue, struct } from "../schema/struct.ts";

export const PeeringToken = struct("PeeringToken", {
  /** CA certificates (PEM) to trust when dialing. If empty, the connection is plaintext. */
  CA: list(str),
  /** Set by the operator; they take precedence. */
  ManualServerAddresses: list(str),
  ServerAddresses: list(str),
  ServerName: str,
  /** The acceptor's ID for the peering. */
  PeerID: str,
  /** Valid for one exchange. */
  EstablishmentSecret: str,
  Remote: struct("PeeringTokenRemote", { Partition: str, Datacenter: str, Locality: ptr(Locality) }),
});
export type PeeringToken = Infer<typeof PeeringToken>;

export function renderPeeringToken(token: PeeringToken): string {
  return new TextEncoder().encode(PeeringToken.json(token)).toBase64();
}

/** Ignores whitespace, such as line breaks added by a terminal. Throws `DecodeError`. */
export function parsePeeringToken(text: string): PeeringToken {
  const bytes = fromBase64(text.replaceAll(/\s/gu, ""));
  return fromJsonValue(PeeringToken, parseJsonText(new TextDecoder().decode(bytes)));
}
