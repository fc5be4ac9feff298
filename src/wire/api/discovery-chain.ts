/** Discovery chain endpoints. */
import { discoveryChainCache } from "../rpc/cache-types.ts";
import { discoveryChainGet } from "../rpc/discovery-chain-methods.ts";
import { DiscoveryChainHttpResponse, DiscoveryChainOverrides } from "../structs/discovery-chain.ts";
import { keylessArea, text } from "./operation.ts";
import { cached, reads } from "./parameters.ts";
import { parsedRpc, rpc } from "./rpc-operation.ts";

const query = {
  ...reads,
  ...cached,
  "compile-dc": text("Compiles the chain for a proxy in this datacenter."),
} as const;
const outputs = { cache: discoveryChainCache, reportsConsistency: true } as const;

export const discoveryChainApi = keylessArea(
  "Discovery chains",
  "A discovery chain describes how mesh traffic to a service is routed, split and resolved.",
  {
    "/v1/discovery-chain/{service}": {
      GET: rpc(discoveryChainGet, {
        summary: "Compiles the discovery chain of a service.",
        query,
        response: DiscoveryChainHttpResponse,
        example: "curl http://127.0.0.1:8500/v1/discovery-chain/web",
        request: { Name: "{service}", EvaluateInDatacenter: "?compile-dc" },
        missing: "Missing chain name",
        ...outputs,
      }),
      POST: parsedRpc(discoveryChainGet, {
        summary: "Compiles the discovery chain of a service, with overrides from the body.",
        query,
        body: DiscoveryChainOverrides,
        response: DiscoveryChainHttpResponse,
        ...outputs,
      }),
    },
  },
);
