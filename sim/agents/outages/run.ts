/**
 * Runs one outage under applications.
 *
 * `npm run test:released` copies this folder into a release's checkout. It may therefore use only those parts of the
 * simulator that every release since 0.6 has.
 */
import type { StateMachine } from "../../../src/ports/consensus.ts";
import type { SimHost } from "../../cluster/host.ts";
import { SimFiles } from "../../cluster/process/files.ts";
import { SimCluster } from "../cluster.ts";
import { Applications, tickMs } from "./applications.ts";
import type { Progress } from "./progress.ts";
import { keepsQuorum, operatorMs, type Figures, type Outage } from "./table.ts";

/** A run ends once the servers are back, and everything has worked for this long. */
const steadyMs = 8_000;
/** Extends the run if all servers are wiped. They know no client, so a client's suspicion of them may still expire. */
const suspicionMs = 15_000;
/** Lets the agents finish the syncs and the gossip of their start. */
const settleMs = 5_000;

/** Throws if an agent fails, or breaks an invariant of the simulator. */
export function runOutage(outage: Outage, seed: number, log?: (line: string) => void): Figures {
  const cluster = startCluster(outage, seed, log);
  const { scheduler } = cluster;
  const applications = new Applications(cluster);
  cluster.run(() => applications.start());
  applications.tick();
  cluster.pass(settleMs + cluster.rng.fork("phase").below(settleMs));

  // The first tick coincides with the fault, so a surviving leader has a write in flight.
  const faultMs = scheduler.nowMs;
  const victims = selectVictims(cluster, outage);
  for (const victim of victims) injectFault(cluster, victim, outage);
  for (let ms = 0; ms < outage.durationMs; ms += tickMs) applications.tick();

  const returnMs = scheduler.nowMs;
  cluster.log("FAULT ends");
  cluster.network.heal();
  for (const victim of victims) if (!victim.isUp) victim.start();

  const { writes, watches, registrations } = applications;
  const originMs = keepsQuorum(outage) ? faultMs : returnMs;
  const resumedMs = (progress: Progress): number => progress.resumedMs(scheduler.nowMs);
  const isRebuilt = outage.fault === "wiped" && outage.victimCount === outage.voterCount;
  const calmMs = returnMs + (isRebuilt ? suspicionMs : 0);
  const steadyAtMs = (): number =>
    Math.max(calmMs, ...[writes, watches, registrations].map(resumedMs)) + steadyMs;
  while (scheduler.nowMs < Math.min(steadyAtMs(), originMs + operatorMs)) applications.tick();

  const recoveryMs = (progress: Progress): number =>
    Math.min(operatorMs, Math.max(0, resumedMs(progress) - originMs));
  return {
    writesMs: recoveryMs(writes),
    watchesMs: recoveryMs(watches),
    registrationsMs: recoveryMs(registrations),
    failedRequests: applications.failedRequests,
    lostLocks: cluster.run(() => applications.countLostLocks()),
  };
}

function startCluster(outage: Outage, seed: number, log?: (line: string) => void): SimCluster {
  const { voterCount: serverCount, raftMultiplier } = outage;
  const cluster = new SimCluster({
    seed,
    log,
    plan: {
      serverCount,
      raftMultiplier,
      agentCount: 2,
      stepMs: 0,
      trailingLogs: 10_240,
      memoryLimitBytes: 2 ** 30,
    },
  });

  // A wiped quorum may start a second log. Releases before 0.8 lack `hasTwoClusters`.
  if (outage.fault === "wiped" && !keepsQuorum(outage)) {
    cluster.checkers.watch = (_host, machine): StateMachine => machine;
    cluster.checkers.becameLeader = (): void => undefined;
  }
  return cluster.start();
}

function selectVictims({ leader, servers }: SimCluster, outage: Outage): readonly SimHost[] {
  const followers = servers.filter((server) => server !== leader);
  return (outage.hitsLeader ? [leader, ...followers] : followers).slice(0, outage.victimCount);
}

function injectFault({ hosts, network, rng, log }: SimCluster, victim: SimHost, { fault }: Outage): void {
  log(`FAULT ${victim.name} is ${fault}`);
  if (fault === "cut") {
    for (const { address } of hosts.filter((host) => host !== victim)) {
      network.cut(victim.address, address);
      network.cut(address, victim.address);
    }
    return;
  }

  victim.crash(false);
  if (fault === "killed") return;

  victim.disk.wipe();
  Object.assign(victim, { id: `a${victim.id.slice(1)}`, files: new SimFiles(rng.fork(victim.name)) });
}
