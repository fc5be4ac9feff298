/** `Internal.AssignManualServiceVIPs`. Source: Consul's internal_endpoint.go. */
import { qualify, splitQualified } from "../../domain/qualified-name.ts";
import { propose } from "../../fsm/propose.ts";
import { manualVirtualIps } from "../../fsm/mesh/virtual-ip-commands.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { isIpv4, parseIp } from "../../lib/ip.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { internalManualVirtualIps } from "../../wire/rpc/virtual-ip-methods.ts";
import { ServiceVirtualIp } from "../../wire/structs/virtual-ip.ts";
import { endpoint, type AnyEndpoint } from "../context.ts";

const addressesMax = 8;

const assign = endpoint({
  method: internalManualVirtualIps,
  handle: async (server, { Service: name, ManualVIPs: addresses }, { scope }) => {
    const { consensus } = server.unbound ?? server;
    if ((addresses ?? []).length > addressesMax) {
      throw new RpcError(
        `cannot associate more than ${addressesMax} manual virtual IPs with the same service`,
      );
    }
    for (const address of addresses ?? []) {
      const ip = parseIp(address);
      if (ip === undefined || !isIpv4(ip)) {
        throw new RpcError(`${quoteGo(address)} is not a valid IPv4 address`);
      }
    }
    const Service = { Peer: "", ServiceName: splitQualified(qualify(scope.namespace, name)), Name: "" };
    return propose(consensus, manualVirtualIps, ServiceVirtualIp.make({ Service, ManualIPs: addresses }));
  },
});

export const virtualIpEndpoints: readonly AnyEndpoint[] = [assign];
