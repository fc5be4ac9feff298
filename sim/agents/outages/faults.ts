/** Plays an outage that ends without an operator. */
import type { SimHost } from "../../cluster/host.ts";
import type { SimCluster } from "../cluster.ts";
import type { Applications } from "./applications.ts";
import { isolate, wipe } from "./machines.ts";
import { keepsQuorum, type FaultOutage } from "./table.ts";

/** Returns the time from which the recovery counts. */
export function playFault(cluster: SimCluster, applications: Applications, outage: FaultOutage): number {
  // The first tick coincides with the fault, so a surviving leader has a write in flight.
  const faultMs = cluster.scheduler.nowMs;
  const victims = selectVictims(cluster, outage);
  for (const victim of victims) injectFault(cluster, victim, outage);
  applications.runFor(outage.durationMs);

  cluster.log("FAULT ends");
  cluster.network.heal();
  for (const victim of victims) if (!victim.isUp) victim.start();
  return keepsQuorum(outage) ? faultMs : cluster.scheduler.nowMs;
}

function selectVictims({ leader, servers }: SimCluster, outage: FaultOutage): readonly SimHost[] {
  const followers = servers.filter((server) => server !== leader);
  return (outage.hitsLeader ? [leader, ...followers] : followers).slice(0, outage.victimCount);
}

function injectFault(cluster: SimCluster, victim: SimHost, { fault }: FaultOutage): void {
  cluster.log(`FAULT ${victim.name} is ${fault}`);
  if (fault === "cut") return isolate(cluster, victim);

  victim.crash(false);
  if (fault === "wiped") wipe(cluster, victim);
}
