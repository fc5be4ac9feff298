/** Recovered servers meet the others, which have returned with their data and elected a leader of their own. */
import { http } from "../../../agents/http.ts";
import { pick } from "../../../agents/scenario.ts";
import { recover } from "../../../quorum/recovery.ts";
import type { SimHost } from "../../host.ts";
import { requireHistoryOrAlarm } from "./rules.ts";
import type { LossWorld } from "./world.ts";

/** Covers a reconnect of gossip, a leader's reconciliation and a comparison of the logs. */
export const meetingMs = 90_000;

export interface Meeting {
  readonly survivorCount: number;
  /** `salvage` cuts the survivors' logs back before their `peers.json`. */
  readonly method: "peers" | "plan" | "salvage";
  /** Otherwise the others' new entries are only their leader's bookkeeping. */
  readonly othersWrite: boolean;
}

export function meet(world: LossWorld, { survivorCount, method, othersWrite }: Meeting): void {
  const { hosts, rng, network } = world;
  const survivors = world.some(survivorCount);
  const others = hosts.filter((host) => !survivors.includes(host));
  for (const host of survivors) host.crash(false);
  if (othersWrite && rng.chance(1, 3)) world.writeAt(others);
  for (const host of others) host.crash(false);

  for (const a of survivors) {
    for (const b of others) {
      network.cut(a.address, b.address);
      network.cut(b.address, a.address);
    }
  }
  if (method === "salvage") for (const host of survivors) world.salvage(host);
  if (method === "plan") world.run(() => recover(survivors, false));
  else writePeersFiles(survivors);

  for (const host of hosts) host.start();
  for (const side of [survivors, others]) goOn(world, side, side === survivors || othersWrite);

  world.log("FAULT all heal");
  network.heal();
  const [from, to] = rng.chance(1, 2) ? [survivors, others] : [others, survivors];
  world.spawn(() => http(pick(rng, from), `PUT /v1/agent/join/${pick(rng, to).address}`));
  world.pass(meetingMs);
  requireHistoryOrAlarm(world);
}

function writePeersFiles(survivors: readonly SimHost[]): void {
  const peers = survivors.map(({ id, address }) => ({ id, address: `${address}:8300` }));
  for (const { disk } of survivors) disk.data.writePeersFile(JSON.stringify(peers), undefined);
}

/** Lets one side elect and write. It may then compact its logs, and restart, which forgets the commit index. */
function goOn(world: LossWorld, side: readonly SimHost[], writes: boolean): void {
  const { rng } = world;
  world.awaitLeader(side);
  if (writes) world.writeAt(side);
  world.pass(1_000 + rng.below(5_000));

  if (writes && rng.chance(1, 4)) world.compactLogs(side);
  if (rng.chance(3, 4)) return;
  for (const host of side) host.crash(false);
  for (const host of side) host.start();
  world.pass(rng.below(15_000));
}
