/** Reads a peering token. Apart from `peering-writes.ts`, so that the UI does not load the decoder. */
import { parsePeeringToken } from "../../wire/peering/token.ts";

/** Returns the host:port of the acceptor's servers or mesh gateways. Throws `DecodeError`. */
export function tokenAddresses(token: string): readonly string[] {
  return parsePeeringToken(token).ServerAddresses ?? [];
}
