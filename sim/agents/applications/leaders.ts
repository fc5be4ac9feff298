/** Aims faults at the leader and at a client agent, and bounds the time for which a deposed leader goes on. */
import { leaderOf } from "../../cluster/convergence.ts";
import type { Faults } from "../../cluster/faults.ts";
import type { SimHost } from "../../cluster/host.ts";
import { Violation } from "../../raft/violation.ts";
import type { Context } from "./context.ts";
import type { Keys } from "./keys.ts";
import type { Operator } from "./operators.ts";

const pollMs = 100;
/** The leader lease, with a margin for a slow clock and for the polling. */
const noticeMsMax = 500 + 250;

/** Rejects with `Violation` if a deposed leader runs for longer than its lease. Never resolves. */
export async function watchLeases(context: Context): Promise<void> {
  const { cluster } = context;
  for (let runningMs = new Map<SimHost, number>(); ; await cluster.sleep(pollMs)) {
    const running = context.deposedLeaders().filter((host) => host.stalledUntilMs <= cluster.scheduler.nowMs);
    const before = runningMs;
    runningMs = new Map(running.map((host) => [host, (before.get(host) ?? 0) + pollMs]));
    for (const [{ name }, ms] of runningMs)
      if (ms > noticeMsMax * cluster.plan.raftMultiplier)
        throw new Violation(`freshness: ${name} still leads ${ms} ms after it was deposed`);
  }
}

/** Pauses the leader, writes through its successor, and has requests waiting for it when it resumes. */
export async function deposeLeader(
  context: Context,
  { faults, keys, operator }: { readonly faults: Faults; readonly keys: Keys; readonly operator: Operator },
): Promise<void> {
  const { cluster } = context;
  const paused = leaderOf(cluster.servers);
  if (paused === undefined) return;
  faults.pause(paused, 3_500);
  // Makes the process poll its connections before its timers.
  cluster.spawn(() => keys.read(paused, ""));
  while (paused.stalledUntilMs > cluster.scheduler.nowMs) {
    await cluster.sleep(pollMs);
    const successor: SimHost = leaderOf(cluster.servers) ?? paused;
    if (successor === paused) continue;
    await Promise.all([operator.change(successor, "PUT"), keys.write(successor)]);
    await Promise.all([
      operator.change(paused, "DELETE"),
      keys.read(successor, ""),
      keys.read(paused, ""),
      keys.read(paused, "&consistent"),
    ]);
    return context.count("deposedLeaders");
  }
}

/** Holds back all that is sent to the client agent, for longer than it waits for a confirmation. */
export async function delayReplies(context: Context): Promise<void> {
  const { cluster } = context;
  cluster.log(`FAULT nothing reaches ${cluster.client.name}`);
  for (const { address } of cluster.servers) cluster.network.cut(address, cluster.client.address);
  await cluster.sleep(2_800);
  cluster.network.heal();
  context.count("delayedReplies");
}
