/** Discovery chain RPC. Source: Consul's discovery_chain_endpoint.go. */
import { DiscoveryChainRequest, DiscoveryChainResponse } from "../structs/discovery-chain.ts";
import { read } from "./method.ts";
import { qualifiedServiceRead } from "../acl/row-checks.ts";

export const discoveryChainGet = read("DiscoveryChain.Get", {
  request: DiscoveryChainRequest,
  reply: DiscoveryChainResponse,
  access: { checks: qualifiedServiceRead },
  tenancy: "namespace",
  carriesRestrictions: true,
});
