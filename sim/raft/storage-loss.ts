/**
 * Makes servers lose their storage: wiped by an operator, or found damaged at a start and set aside.
 *
 * The rule under test: with an intact copy on any server that returns, nothing acknowledged is lost or changed. So a
 * loss is injected only while another voter keeps such a copy.
 */
import { term } from "../../src/domain/log-index.ts";
import type { Rng } from "../../src/lib/rng.ts";
import type { Plan } from "./plan.ts";
import type { SimServer } from "./sim-server.ts";
import type { World } from "./world.ts";

/** Rolls for one loss. */
export function rollStorageLoss(world: World, plan: Plan, rng: Rng): void {
  if (plan.storageLossRate === 0 || !rng.chance(plan.storageLossRate, 1000)) return;
  const victim = world.servers[rng.below(world.servers.length)];
  const others = world.servers.filter((server) => server !== victim);
  if (victim === undefined || !others.some((server) => keepsCopy(world, server))) return;
  const isOnlyLoss = others.every(({ disk }) => disk.isIntact);
  // Several losses end only by a unanimous election, or by an operator if configurations or known ends prevent one.
  if (!isOnlyLoss && (plan.membershipRate > 0 || plan.knowsLostEnd)) return;
  world.crash(victim);
  const { disk } = victim;
  const end = {
    index: disk.lastIndex,
    term: disk.termAt(disk.lastIndex) ?? disk.snapshot?.metadata.term ?? term(0),
  };
  const isDamage = plan.knowsLostEnd && end.index > 0 && others.some((one) => one.disk.holds(end));
  world.record(victim, () => (isDamage ? `storage damaged, log ended at ${end.index}` : "storage wiped"));
  victim.loseStorage(isDamage ? end : undefined);
  world.restartLater(victim, rng.below(plan.restartMs));
}

/** Reports whether an intact voter of every configuration in use has all that was committed, and the last term. */
function keepsCopy({ checkers, servers }: World, { id, disk }: SimServer): boolean {
  const statuses = servers.flatMap(({ core }) => core?.status() ?? []);
  const configurations = statuses.flatMap((status) => [status.configuration, status.committedConfiguration]);
  const votesIn = configurations.every(
    (one) =>
      one.servers.length === 0 ||
      one.servers.some((member) => member.id === id && member.suffrage === "voter"),
  );
  const end = checkers.history.end;
  // A term that every intact server has missed can get a second leader; see docs/internals/raft.md.
  const knowsTerm = disk.hardState.term >= checkers.lastLeaderTerm;
  // A server under repair denies its vote to a log that is shorter than its last leader's.
  const isElectable = servers.every((one) => (one.disk.hardState.repair?.index ?? 0) <= disk.lastIndex);
  return votesIn && knowsTerm && isElectable && end !== undefined && disk.isIntact && disk.holds(end);
}
