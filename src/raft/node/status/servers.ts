/** Converts between the core's configuration and the servers of the consensus port. */
import type { ConsensusServer } from "../../../ports/consensus.ts";
import { serverId, type Configuration } from "../../core/entry.ts";

/** Converts a configuration once: each read asks for the status, and the configuration rarely changes. */
export class CurrentServers {
  #configuration: Configuration | undefined;
  #servers: readonly ConsensusServer[] = [];

  of(configuration: Configuration): readonly ConsensusServer[] {
    if (configuration !== this.#configuration) this.#servers = toServers(configuration);
    this.#configuration = configuration;
    return this.#servers;
  }
}

export function toServers({ servers }: Configuration): readonly ConsensusServer[] {
  return servers.map(({ id, address, suffrage }) => ({ id, address, voter: suffrage === "voter" }));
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
