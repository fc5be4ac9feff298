/** Addresses for dialing a peer. Source: Consul's peering_backend.go. */
import { addressesToDial } from "../../domain/peering-state.ts";
import type { Peering } from "../../wire/peering/structs.ts";
import { gatewayAddresses, peersThroughGateways } from "./own-addresses.ts";
import type { Scope } from "../../state/store/scope.ts";

/**
 * Returns the local mesh gateways if peering goes through them, otherwise none. They route to the peer's servers by
 * SNI.
 */
export function gatewaysToDial(store: Scope): readonly string[] {
  return peersThroughGateways(store) ? gatewayAddresses(store, true) : [];
}

/** Returns all addresses in dial order: mesh gateways first, then the peer's servers. */
export function dialAddresses(store: Scope, peering: Peering): readonly string[] {
  return [...gatewaysToDial(store), ...addressesToDial(peering)];
}
