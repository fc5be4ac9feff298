/** Losses of log entries that the next leader knows of, since its voters are under repair. */
import { pick } from "../../../agents/scenario.ts";
import { keysOnDisk } from "../../../quorum/recovery.ts";
import { Violation } from "../../../raft/violation.ts";
import type { SimHost } from "../../host.ts";
import { consensusOf } from "../../identity/world.ts";
import { meetingMs } from "./meetings.ts";
import { requireHistoryOrAlarm, requireRaises, requireRisingTokens } from "./rules.ts";
import type { LossWorld } from "./world.ts";

export function salvageAll(world: LossWorld): void {
  const { hosts } = world;
  const issuedIndex = writeAndStop(world, hosts);
  for (const host of hosts) world.salvage(host);
  resumeAfterLoss(world, issuedIndex);
}

/** A majority takes writes without the others, and returns empty. One of its disks may turn up later. */
export function emptyMajority(world: LossWorld): void {
  const { hosts, rng } = world;
  const majority = world.some(Math.floor(hosts.length / 2) + 1);
  for (const host of hosts) if (!majority.includes(host)) host.crash(false);
  const issuedIndex = writeAndStop(world, majority);

  const host = pick(rng, majority);
  const { data } = host.disk;
  const keys = world.run(() => keysOnDisk(host));
  for (const { disk } of majority) disk.wipe();
  resumeAfterLoss(world, issuedIndex);
  if (rng.chance(1, 2)) return;

  world.log(`OPERATOR returns the disk of ${host.name}`);
  host.crash(false);
  host.disk.data = data;
  for (const key of keys) world.destroyed.delete(key);
  host.start();
  world.pass(meetingMs);
  requireHistoryOrAlarm(world);
}

/** The others are intact, and take writes meanwhile. So nothing is lost, and no leader raises the index. */
export function salvageOne(world: LossWorld): void {
  const { hosts } = world;
  const host = pick(world.rng, hosts);
  host.crash(false);
  world.salvage(host);
  world.writeAt(hosts);

  host.start();
  world.converge();
  world.until(() => (host.disk.data.isIntact ? undefined : `${host.name} is under repair`));
  if (world.leader !== host) world.run(() => consensusOf(world.leader).transferLeadership(host.id));
  world.writeAt(hosts);
  requireRaises(hosts, 0);
  requireHistoryOrAlarm(world);
}

/** Returns the highest index that the servers have issued. */
function writeAndStop(world: LossWorld, servers: readonly SimHost[]): number {
  world.writeAt(servers, 40);
  const { commitIndex } = consensusOf(world.leader).status();
  for (const host of servers) host.crash(false);
  return commitIndex;
}

function resumeAfterLoss(world: LossWorld, issuedIndex: number): void {
  const { hosts, rng } = world;
  const surviving = world.run(() => Promise.all(hosts.map(keysOnDisk))).flat();
  for (const key of world.acknowledged) if (!surviving.includes(key)) world.destroyed.add(key);
  for (const host of hosts) host.start();

  const isInterrupted = rng.chance(1, 2);
  if (isInterrupted)
    restartLeader(world, rng.below(10 * (world.plan.disk.syncMs + world.plan.network.delayMs)));
  requireRisingTokens(world, world.writeAt(hosts), issuedIndex);
  world.events.push(isInterrupted ? "tokens rise after an interruption" : "tokens rise");
  // An interrupted raise may leave a server diverged, as an interrupted restore does.
  if (isInterrupted) return;

  requireRaises(hosts, 1);
  if (world.diagnose(world.leader).Findings?.some(({ Kind }) => Kind === "writes-may-be-missing") !== true)
    throw new Violation("the diagnosis does not report the loss");

  world.until(() => hosts.find(({ disk }) => !disk.data.isIntact)?.name.concat(" is under repair"));
  restartLeader(world, 0);
  world.writeAt(hosts);
  world.converge();
  requireRaises(hosts, 1);
  requireHistoryOrAlarm(world);
}

/** Crashes the leader `afterMs` after it is found, and starts it again. */
function restartLeader(world: LossWorld, afterMs: number): void {
  const leader = world.awaitLeader(world.hosts);
  world.pass(afterMs);
  world.log(`FAULT ${leader.name} restarts`);
  leader.crash(false);
  world.pass(world.rng.below(3_000));
  leader.start();
}
