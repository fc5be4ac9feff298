/** Caches compiled discovery chains until a config entry they depend on changes. */
import { entriesOf } from "../../state/mesh/config-entries.ts";
import { trustDomainOf } from "../../domain/spiffe.ts";
import { type ChainRequest, compileChain } from "../../mesh/chain/compile.ts";
import { ChainError } from "../../mesh/chain/error.ts";
import { getPeering } from "../../state/peering/peerings.ts";
import { virtualIpsOf } from "../../state/mesh/virtual-ips.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { CompiledDiscoveryChain } from "../../wire/structs/discovery-chain.ts";
import { readCaConfig } from "../../state/mesh/ca.ts";
import { checkChainOptions } from "./config/chain-admission.ts";
import type { Scope } from "../../state/store/scope.ts";

function trustDomainIn(scope: Scope): string {
  const ca = readCaConfig(scope);
  if (ca === undefined) throw new RpcError("no cluster ca config setup");
  return trustDomainOf(ca.ClusterID);
}

/** Adds the locality of peer targets. */
function withPeerLocalities(chain: CompiledDiscoveryChain, scope: Scope): CompiledDiscoveryChain {
  const targets = Object.entries(chain.Targets ?? {});
  if (targets.every(([, target]) => (target?.Peer ?? "") === "")) return chain;
  const withLocality = targets.map(([id, target]) => {
    if (target === null || target.Peer === "") return [id, target] as const;
    const peering = getPeering(scope, target.Peer).value;
    return [id, { ...target, Locality: peering?.Remote?.Locality ?? null }] as const;
  });
  return { ...chain, Targets: Object.fromEntries(withLocality) };
}

/** Returns a service's discovery chain with its virtual IPs. Throws `RpcError`. */
export function discoveryChain(
  scope: Scope,
  request: Omit<ChainRequest, "trustDomain">,
): CompiledDiscoveryChain {
  try {
    return scope.cached("discovery chain", request, (recording, request) => {
      const trustDomain = trustDomainIn(recording);
      checkChainOptions(recording, request);
      const compiled = compileChain(entriesOf(recording), { ...request, trustDomain });
      const chain = withPeerLocalities(compiled, recording);
      const addresses = virtualIpsOf(recording, request.service);
      if (addresses === undefined) return chain;
      return { ...chain, AutoVirtualIPs: [addresses.assigned], ManualVirtualIPs: addresses.manualIps };
    });
  } catch (error) {
    if (!(error instanceof ChainError)) throw error;
    throw new RpcError(`failed to compile discovery chain: ${error.message}`, { cause: error });
  }
}
