/** Injects refused connections to the leader, true and false ones, and checks that they cut no lease short (R22). */
import type { Rng } from "../../src/lib/rng.ts";
import { readLeaseMs } from "../../src/raft/core/options.ts";
import { Violation } from "./violation.ts";
import { optionsOf, type Plan } from "./plan.ts";
import type { SimServer } from "./sim-server.ts";
import type { World } from "./world.ts";

/** The 5 % that a follower adds to the lease cover this skew in both directions. */
const skewMax = 24;

/** Runs each millisecond of the fault phase. */
export function injectRefusals(world: World, plan: Plan, rng: Rng): void {
  const { servers, network } = world;
  // A leader that hands over, also for a full disk, asks its followers to ignore the lease.
  const checksLeases = plan.skew <= skewMax && plan.transferRate === 0 && plan.diskFullRate === 0;
  const leaseMsMax = Math.max(...servers.map((_, at) => readLeaseMs(optionsOf(plan, at))));
  let [crashCount, uncheckedUntilMs] = [0, 0];
  const tick = (): void => {
    if (world.nowMs < plan.durationMs) world.later(1, tick);
    for (const server of servers) {
      const leader = servers.find(({ id }) => id === server.core?.status().leader?.id);
      if (leader === undefined || leader === server) continue;
      // A firewall rejects in one or both directions. Rarely, a refusal has no cause at all.
      const hasCause =
        leader.core === undefined || network.isCut(server, leader) || network.isCut(leader, server);
      if (!rng.chance(plan.refusalRate, hasCause ? 1_000 : 50_000)) continue;
      world.record(server, () => `refused by ${leader.id}`);
      world.input(server, { kind: "connectionRefused", by: leader.id });
    }
    // A restarted server has forgotten its leader, and helps a candidate whose normal timeout has expired.
    const crashes = servers.reduce((sum, { incarnation }) => sum + incarnation, 0);
    if (crashes > crashCount) uncheckedUntilMs = world.nowMs + leaseMsMax + 2;
    crashCount = crashes;
    if (checksLeases && world.nowMs > uncheckedUntilMs) checkLeases(servers, world.nowMs);
  };
  if (plan.refusalRate > 0) tick();
}

function checkLeases(servers: readonly SimServer[], nowMs: number): void {
  const leaders = servers.filter(({ role }) => role === "leader");
  for (const old of leaders) {
    const { term, leadsUntilMs } = old.running.status();
    const successor = leaders.find(
      ({ running }) => (running.termAt(running.status().commitIndex) ?? 0) > term,
    );
    if (successor !== undefined && old.clockMs(nowMs) < leadsUntilMs)
      throw new Violation(`lease: ${successor.id} commits within the lease of ${old.id} in term ${term}`);
  }
}
