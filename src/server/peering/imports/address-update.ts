/** Validates the server addresses received from a peer. */
import { peeringState, isDialer } from "../../../domain/peering-state.ts";
import { isSameValue } from "../../../lib/collections/same-value.ts";
import { quoteGo } from "../../../lib/go/quote.ts";
import { parseHostPort } from "../../../lib/net.ts";
import { ServerAddresses } from "../../../wire/peering/stream.ts";
import type { Peering } from "../../../wire/peering/structs.ts";
import { structMessage } from "../../../wire/protobuf/struct-message.ts";
import { RpcError } from "../../../wire/rpc/method.ts";

const addressesMessage = structMessage(ServerAddresses);

/** Returns the peering with new addresses, or `undefined` if they are unchanged. Throws `RpcError` or `DecodeError`. */
export function readServerAddresses(peering: Peering, message: Uint8Array): Peering | undefined {
  const PeerServerAddresses = addressesMessage.decode(message).Addresses ?? [];
  if (!isDialer(peering)) {
    throw new RpcError("this cluster does not dial the peer, and needs no addresses of it");
  }
  if (PeerServerAddresses.length === 0) throw new RpcError("the peer has no server addresses");
  const wrong = PeerServerAddresses.find((address) => parseHostPort(address) === undefined);
  if (wrong !== undefined) throw new RpcError(`${quoteGo(wrong)} is not a valid server address`);
  const isKnown = isSameValue(peering.PeerServerAddresses, PeerServerAddresses);
  // An undefined state keeps the stored one, which a termination ahead in the log may change.
  return isKnown ? undefined : { ...peering, PeerServerAddresses, State: peeringState.undefined };
}
