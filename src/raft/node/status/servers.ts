/** Converts between the core's configuration and the servers of the consensus port. */
import type { ConsensusServer } from "../../../ports/consensus.ts";
import { serverId, type Configuration } from "../../core/entry.ts";

/** Each read asks for the status, and the configuration rarely changes. */
const converted = new WeakMap<Configuration, readonly ConsensusServer[]>();

export function toServers(configuration: Configuration): readonly ConsensusServer[] {
  const known = converted.get(configuration);
  if (known !== undefined) return known;
  const servers = configuration.servers.map(({ id, address, suffrage }) => ({
    id,
    address,
    voter: suffrage === "voter",
  }));
  converted.set(configuration, servers);
  return servers;
}

export function fromServers(servers: readonly ConsensusServer[]): Configuration {
  return {
    servers: servers.map(({ id, address, voter }) => ({
      id: serverId(id),
      address,
      suffrage: voter ? "voter" : "nonvoter",
    })),
  };
}
