/** A cluster that began as one server with `-bootstrap-expect=1`, and got its other servers later. */
import { must } from "../../src/lib/assert.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { cutPower, joinGossip, kill, pick, restore, untilDown, type Actions } from "./actions.ts";
import { requireWorking, untilAdvised } from "./advice.ts";
import type { Machine } from "./machine.ts";
import { loseServer } from "./remedies.ts";
import { timeoutMs, type Site } from "./site.ts";

const expectOne = "-bootstrap-expect=1";

function firstOf({ servers }: Site): Machine {
  return must(servers[0], "a site has a server");
}

function setFlags(site: Site, machine: Machine, retryJoin: readonly Machine[]): void {
  machine.agentFlags = [
    `-node=${machine.name}`,
    `-data-dir=${machine.path("data")}`,
    `-bind=${machine.address}`,
    ...(machine.isServer ? ["-server"] : []),
    ...(machine === firstOf(site) ? [expectOne] : []),
    ...retryJoin.map(({ address }) => `-retry-join=${address}`),
  ];
}

export async function startWithFlags(site: Site): Promise<void> {
  const first = firstOf(site);
  for (const machine of new Set([first, ...site.clients, ...site.servers])) {
    setFlags(site, machine, machine === first ? [] : [first]);
    await machine.start();
    await requireWorking(site, machine);
  }
  await site.saveBackup();
}

/** Every server has `retry_join` here, so even the first must find its cluster. */
async function reinstall(site: Site, rng: Rng): Promise<void> {
  const machine = rng.chance(1, 2) ? firstOf(site) : pick(rng, site.machines);
  await kill([machine]);
  if (rng.chance(1, 2)) await untilDown(site, machine);
  machine.reinstall();
  setFlags(site, machine, site.servers);
  await machine.start();
}

/** Reinstalls the first server without `retry_join`, and lets its new cluster into the gossip pool. */
async function split(site: Site, rng: Rng): Promise<void> {
  const first = firstOf(site);
  const others = site.servers.slice(1);
  const client = pick(rng, site.clients);
  await kill([first]);
  await untilDown(site, first);
  first.reinstall();
  setFlags(site, first, []);
  {
    // Otherwise the leader might reach it before it bootstraps.
    using _ = first.isolateFrom([...others, ...site.clients]);
    await first.start();
    await requireWorking(site, first);
  }
  await joinGossip(first, client);
  await untilAdvised(site, client, "snapshot save -stale");
  await until("a write beside the second cluster", () => site.write(client).then(() => true), { timeoutMs });
  // Now only the wrong cluster has a leader.
  await kill(others);
  await Promise.allSettled([site.write(client)]);
  for (const server of others) await server.start();
  for (const server of [first, await site.manager(first)])
    await server.runOk(["snapshot", "save", "-stale", server.path("split.snap")]);
  await first.stop();
  first.erase("data/raft");
  first.agentFlags = first.agentFlags.filter((flag) => flag !== expectOne);
  await first.start();
}

export const flagActions: Actions = {
  "flags-reinstall": reinstall,
  "flags-lost-server": async (site, rng) => {
    const machine = await loseServer(site, rng);
    setFlags(site, machine, site.servers);
    await machine.start();
  },
  "flags-split": split,
  "flags-power-cut": cutPower,
  "flags-restore": restore,
};
