/** Faults of the machines that run the servers. */
import type { SimHost } from "../../cluster/host.ts";
import { SimFiles } from "../../cluster/process/files.ts";
import type { SimCluster } from "../cluster.ts";

/** Cuts the host off from all others, until the network heals. */
export function isolate({ hosts, network }: SimCluster, victim: SimHost): void {
  for (const { address } of hosts.filter((host) => host !== victim)) {
    network.cut(victim.address, address);
    network.cut(address, victim.address);
  }
}

/** Gives a stopped server an empty disk and a new node ID. */
export function wipe({ rng }: SimCluster, server: SimHost): void {
  server.disk.wipe();
  Object.assign(server, { id: `a${server.id.slice(1)}`, files: new SimFiles(rng.fork(server.name)) });
}

/** Wipes a stopped server, and also gives it a new name and address. */
export function replace(cluster: SimCluster, server: SimHost): void {
  wipe(cluster, server);
  Object.assign(server, { name: `new-${server.name}`, address: `10.0.0.${server.index + 101}` });
}
