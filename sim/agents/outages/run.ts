/**
 * Runs one outage under applications.
 *
 * `npm run test:released` copies this folder into a release's checkout. It may therefore use only those parts of the
 * simulator that the last release has.
 */
import type { StateMachine } from "../../../src/ports/consensus.ts";
import { SimCluster } from "../cluster.ts";
import { Applications } from "./applications.ts";
import { playFault } from "./faults.ts";
import { prepareProbes, probeAgents } from "./probes.ts";
import { playProcedure } from "./procedures.ts";
import type { Progress } from "./progress.ts";
import { keepsQuorum, operatorMs, type Figures, type Outage } from "./table.ts";

/** A run ends once the servers are back, and everything has worked for this long. */
const steadyMs = 8_000;
/** Extends the run if all servers are wiped. They know no client, so a client's suspicion of them may still expire. */
const suspicionMs = 15_000;
/** Lets the agents finish the syncs and the gossip of their start. */
const settleMs = 5_000;
/** Covers an attempt of gossip to reconnect, and autopilot's promotion of a new server. */
const probingMsMax = 45_000;

/** Throws if an agent fails, or breaks an invariant of the simulator. */
export function runOutage(outage: Outage, seed: number, log?: (line: string) => void): Figures {
  const cluster = startCluster(outage, seed, log);
  const { scheduler } = cluster;
  const applications = new Applications(cluster);
  cluster.run(() => applications.start());
  cluster.run(() => prepareProbes(cluster));
  applications.tick();
  cluster.pass(settleMs + cluster.rng.fork("phase").below(settleMs));

  const originMs =
    "fault" in outage
      ? playFault(cluster, applications, outage)
      : playProcedure(cluster, applications, outage);

  const { writes, watches, registrations } = applications;
  const resumedMs = (progress: Progress): number => progress.resumedMs(scheduler.nowMs);
  const calmMs = scheduler.nowMs + (wipesAll(outage) ? suspicionMs : 0);
  const steadyAtMs = (): number =>
    Math.max(calmMs, ...[writes, watches, registrations].map(resumedMs)) + steadyMs;
  while (scheduler.nowMs < Math.min(steadyAtMs(), originMs + operatorMs)) applications.tick();

  const probingMs = Math.min(probingMsMax, originMs + operatorMs - scheduler.nowMs);
  const recoveryMs = (progress: Progress): number =>
    Math.min(operatorMs, Math.max(0, resumedMs(progress) - originMs));
  return {
    writesMs: recoveryMs(writes),
    watchesMs: recoveryMs(watches),
    registrationsMs: recoveryMs(registrations),
    failedRequests: applications.failedRequests,
    lostLocks: cluster.run(() => applications.countLostLocks()),
    ...cluster.run(() => probeAgents(cluster, probingMs)),
  };
}

function startCluster(outage: Outage, seed: number, log?: (line: string) => void): SimCluster {
  const { voterCount: serverCount, raftMultiplier } = outage;
  const cluster = new SimCluster({
    seed,
    log,
    // A server rejects a leader whose log conflicts with the one that `peers.json` has committed.
    hostWorld: { peersAreCorrect: !usesPeersFile(outage), hasOneHistory: !mayForkLog(outage) },
    plan: {
      serverCount,
      raftMultiplier,
      agentCount: 2,
      stepMs: 0,
      trailingLogs: 10_240,
      memoryLimitBytes: 2 ** 30,
    },
  });

  // These checkers assume one log.
  if (mayForkLog(outage)) {
    cluster.checkers.watch = (_host, machine): StateMachine => machine;
    cluster.checkers.becameLeader = (): void => undefined;
  }
  return cluster.start();
}

function usesPeersFile(outage: Outage): boolean {
  return "procedure" in outage && outage.procedure.startsWith("peers-");
}

function wipesAll(outage: Outage): boolean {
  if ("procedure" in outage) return outage.procedure === "restore-wiped";
  return outage.fault === "wiped" && outage.victimCount === outage.voterCount;
}

/** A wiped quorum may start a second log, and `peers.json` commits each server's own log. */
function mayForkLog(outage: Outage): boolean {
  if ("procedure" in outage) return usesPeersFile(outage) || wipesAll(outage);
  return outage.fault === "wiped" && !keepsQuorum(outage);
}
