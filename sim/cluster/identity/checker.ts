/** Checks that the servers of one cluster never have two IDs, and end with one (C12). */
import { Violation } from "../../raft/violation.ts";
import type { SimHost } from "../host.ts";
import type { StoredData } from "../stored-data.ts";

function storedIdOf({ disk }: SimHost): string | undefined {
  return disk.data.log.hardState.clusterId;
}

export class ClusterIdChecker {
  /** By `raft` directory, since an ID ends with its log. */
  readonly #stored = new WeakMap<StoredData, string | undefined>();

  /** Throws `Violation`. Stopped servers count too. */
  check(servers: readonly SimHost[]): void {
    const holders = new Map<string, string>();
    for (const host of servers) {
      const [before, stored] = [this.#stored.get(host.disk.data), storedIdOf(host)];
      if (before !== undefined && before !== stored)
        throw new Violation(`cluster ID: ${host.name} has replaced ${before} with ${stored ?? "none"}`);
      this.#stored.set(host.disk.data, stored);
      for (const id of [stored, host.core?.consensus?.status().clusterId])
        if (id !== undefined) holders.set(id, `${host.name} has ${id}`);
    }
    if (holders.size > 1) throw new Violation(`cluster ID: ${[...holders.values()].join(", and ")}`);
  }

  /** Names a server that has not stored an ID yet. */
  problem(servers: readonly SimHost[]): string | undefined {
    return servers.find((host) => storedIdOf(host) === undefined)?.name.concat(" has no cluster ID");
  }
}
