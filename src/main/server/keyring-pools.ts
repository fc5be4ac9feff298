/** Wires a server's keyring operations to its own pools and to other datacenters. */
import type { Config } from "../../config/config.ts";
import type { GossipNode } from "../../gossip/node/gossip-node.ts";
import type { RemoteDatacenters } from "../../rpc/failover/remote-datacenters.ts";
import type { KeyringPools } from "../../server/endpoints/gossip.ts";
import { otherDatacenters } from "../../server/federation/other-datacenters.ts";

export interface KeyringPoolsDeps {
  readonly lan: GossipNode;
  readonly wan: GossipNode | undefined;
  readonly datacenters: RemoteDatacenters;
  readonly config: Pick<Config, "datacenter">;
}

export function keyringPools({ lan, wan, datacenters, config }: KeyringPoolsDeps): KeyringPools {
  if (wan === undefined) return { lan };
  const others = otherDatacenters({ wan, ownDatacenter: config.datacenter, datacenters });
  return { lan, wan, others };
}
