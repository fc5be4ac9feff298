/** Discovery chain RPC. Source: Consul's discovery_chain_endpoint.go. */
import { DiscoveryChainRequest, DiscoveryChainResponse } from "../structs/discovery-chain.ts";
import { read, withRestrictions } from "./method.ts";

export const discoveryChainGet = withRestrictions(
  read("DiscoveryChain.Get", DiscoveryChainRequest, DiscoveryChainResponse),
);
