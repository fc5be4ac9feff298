/** Source address of outgoing RPC and Raft connections. */
import type { Config } from "../config/config.ts";
import { isIpv4, parseIp } from "../lib/ip.ts";
import type { Net } from "../lib/net.ts";

/**
 * Wraps `net` so that connections originate from `bind_addr`, as in Consul. Firewalls and `rpc_max_conns_per_client`
 * identify an agent by that address. The OS chooses for a wildcard, and for a target of another IP family.
 */
export function fromBindAddress(net: Net, { addresses }: Config): Net {
  const localHost = addresses.rpcBind.host;
  const source = parseIp(localHost);
  if (source === undefined || localHost === "0.0.0.0" || source.every((byte) => byte === 0)) return net;
  return {
    ...net,
    connect: (to, options) => {
      const target = parseIp(to.host);
      const isSameFamily = target !== undefined && isIpv4(target) === isIpv4(source);
      return net.connect(to, isSameFamily ? { ...options, localHost } : options);
    },
  };
}
