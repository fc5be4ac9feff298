/** Addresses for dialing a peer. Source: Consul's peering_backend.go. */
import { addressesToDial } from "../../domain/peering-state.ts";
import type { Peering } from "../../wire/peering/structs.ts";
import { gatewayAddresses, peersThroughGateways } from "./own-addresses.ts";
import type { Scope } from "../../state/store/scope.ts";

/**
 * Returns the local mesh gateways if peering goes through them, otherwise none. They route to the peer's servers by
 * SNI.
 */
export function gatewaysToDial(scope: Scope): readonly string[] {
  return peersThroughGateways(scope) ? gatewayAddresses(scope, true) : [];
}

/** Returns the groups of equivalent addresses in dial order: mesh gateways first, then the peer's servers. */
export function dialAddresses(scope: Scope, peering: Peering): readonly (readonly string[])[] {
  return [gatewaysToDial(scope), addressesToDial(peering)].filter((group) => group.length > 0);
}
