/** The operator's actions and mishaps. Each begins with a healthy cluster. */
import { assert, must } from "../../src/lib/assert.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { createAuthority } from "../../src/runtime/cli/certificates.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { program } from "../harness/program.ts";
import {
  init,
  invite,
  requireWorking,
  runSetup,
  setGossipKey,
  settle,
  setUp,
  startQuarantined,
} from "./advice.ts";
import { advisedCommands } from "./command-tally.ts";
import type { Machine } from "./machine.ts";
import { timeoutMs, type Site } from "./site.ts";

export type Actions = Readonly<Record<string, (site: Site, rng: Rng) => Promise<void>>>;

export function pick<T>(rng: Rng, items: readonly T[]): T {
  const item = items[rng.below(items.length)];
  assert(item !== undefined, "there is an item to pick");
  return item;
}

export async function kill(machines: readonly Machine[]): Promise<void> {
  await Promise.all(machines.map((machine) => machine.stop("SIGKILL")));
}

/** Repeats the machine's last command, or uses a new invitation with or without its name. */
async function joinAgain(site: Site, rng: Rng, machine: Machine): Promise<void> {
  const kind = pick(rng, ["repeated", "named", "unnamed"]);
  const repeated = kind === "repeated" ? machine.lastJoin : undefined;
  await setUp(site, machine, repeated ?? (await invite(site, machine, kind === "named")));
}

/** Tries one of the things that an operator tries first on a stopped machine. */
async function bringBack(site: Site, rng: Rng, machine: Machine): Promise<void> {
  await pick(rng, [
    () => machine.start(),
    () => setUp(site, machine, init),
    () => joinAgain(site, rng, machine),
  ])();
}

async function pickRunningOrStopped(site: Site, rng: Rng): Promise<Machine> {
  const machine = pick(rng, site.machines);
  if (rng.chance(1, 3)) await machine.stop();
  return machine;
}

async function loseData(site: Site, rng: Rng): Promise<void> {
  const machine = pick(rng, site.machines);
  const isOutage = machine.isServer && rng.chance(1, 3);
  await kill(isOutage ? site.servers : [machine]);
  machine.erase(machine.isServer && rng.chance(1, 4) ? "data/raft" : "data");
  if (!isOutage) return bringBack(site, rng, machine);
  // Beside stopped servers, `init` cannot tell the loss of one from the loss of all.
  const { isOk, output } = await runSetup(machine, init);
  const awaitsRestore = isOk && output.includes("awaits a restore");
  if (awaitsRestore) await startQuarantined(site, machine);
  for (const server of site.servers) await server.start();
  if (isOk && !awaitsRestore) await requireWorking(site, machine);
}

export async function cutPower(site: Site, rng: Rng): Promise<void> {
  const machines = pick(rng, [
    site.machines,
    site.servers,
    [pick(rng, site.machines), pick(rng, site.servers)],
  ]);
  await kill(machines);
  for (const machine of machines) await machine.start();
}

export async function restore(site: Site, rng: Rng): Promise<void> {
  const { path, keys } = pick(rng, site.backups);
  const output = await site.ledger.rewind(keys, () => site.manage(["snapshot", "restore", path]));
  for (const [, id = ""] of output.matchAll(/former \S+ \(token ([\da-f-]+)\)/gu))
    await site.manage(["acl", "token", "delete", `-accessor-id=${id}`]);
}

/** Restores a backup on one server. The others have lost their data too, or stay stopped until they join. */
async function rebuild(site: Site, rng: Rng): Promise<void> {
  const [{ path, keys }, first] = [pick(rng, site.backups), pick(rng, site.servers)];
  await site.ledger.rewind(keys, () => kill(site.servers));
  for (const server of site.servers) if (rng.chance(2, 3)) server.erase("data");
  setGossipKey(site, first);
  await setUp(site, first, [...init, `-restore=${path}`]);
  for (const server of site.servers) if (server !== first) await joinAgain(site, rng, server);
}

/** Makes a stopped server lose its data and await a restore. Returns the commands that `init` advised. */
async function awaitRestore(site: Site, machine: Machine): Promise<readonly (readonly string[])[]> {
  machine.erase("data");
  setGossipKey(site, machine);
  const { output } = await runSetup(machine, init);
  if (!output.includes("awaits a restore")) throw new Error(`init on an emptied server: ${output}`);
  await startQuarantined(site, machine);
  return advisedCommands(output);
}

/** Runs the advised `snapshot restore` beside the other servers, where it must fail, and then without them. */
async function restoreAwaited(site: Site, rng: Rng): Promise<void> {
  const { path, keys } = await site.saveBackup();
  const first = pick(rng, site.servers);
  const others = site.servers.filter((one) => one !== first);
  await kill(site.servers);
  const advised = (await awaitRestore(site, first)).find((argv) => argv[0] === "snapshot");
  const argv = must(advised, "init advises a restore").with(-1, path);
  for (const server of others) await server.start();
  await site.manager(first);
  if ((await first.run(argv)).isOk) throw new Error(`${first.name} took a restore beside its live cluster`);
  if (rng.chance(1, 2)) return setUp(site, first, await invite(site, first));
  await site.ledger.rewind(keys, () => kill(others));
  await first.runOk(argv);
  for (const server of others) await joinAgain(site, rng, server);
}

/** Gives up all data with the advised `init -empty`. The client keeps running. */
async function startEmpty(site: Site, rng: Rng): Promise<void> {
  const first = pick(rng, site.servers);
  await site.ledger.rewind([], () => kill(site.servers));
  const advised = (await awaitRestore(site, first)).find((argv) => argv.includes("-empty"));
  await first.stop();
  await first.runOk(must(advised, "init advises -empty"));
  site.token = first.read("config/management.token");
  await first.start();
  await requireWorking(site, first);
  for (const one of site.machines) if (one !== first) await setUp(site, one, await invite(site, one));
  // The earlier backups may lack the new management token.
  site.backups.length = 0;
  await site.saveBackup();
}

/** Repeats `proconsul join` until the agents at both ends run. */
export async function joinGossip(machine: Machine, { address }: Machine): Promise<void> {
  const join = (): Promise<string> => machine.runOk(["join", address], machine.read("config/recovery.token"));
  await until(`${machine.name} to join ${address}`, join, { timeoutMs });
}

/** Moves all machines at once, and gives each the new address of one server, as the manual says. */
async function renumber(site: Site, rng: Rng): Promise<void> {
  await kill(site.machines);
  for (const machine of site.machines) machine.changeAddress();
  const first = site.servers.find(({ lastJoin }) => lastJoin === undefined) ?? pick(rng, site.servers);
  await first.start();
  for (const machine of site.machines.filter((one) => one !== first)) {
    const argv = machine.lastJoin
      ?.filter((word) => !/^-(?:address|bind)=/u.test(word))
      .toSpliced(2, 0, `-address=${first.address}`);
    // An invitation that the machine has never used is verified first, and its CA may be gone.
    const hasJoined = argv !== undefined && (await runSetup(machine, argv)).isOk;
    await machine.start();
    if (!hasJoined) await joinGossip(machine, first);
  }
  for (const machine of site.machines) await requireWorking(site, machine);
}

async function changeAddress(site: Site, rng: Rng): Promise<void> {
  const machine = pick(rng, site.machines);
  await machine.stop(pick(rng, ["SIGTERM", "SIGKILL"] as const));
  machine.changeAddress();
  await bringBack(site, rng, machine);
}

export async function untilDown({ servers, token }: Site, machine: Machine): Promise<void> {
  for (const server of servers.filter((one) => one !== machine))
    await until(
      `${machine.name} to fail or leave`,
      async () => {
        const members = await server.call<{ Name: string; Status: number }[]>("agent/members", { token });
        return !members.some(({ Name, Status }) => Name === machine.name && Status <= 2);
      },
      { timeoutMs },
    );
}

async function missKeyRotation(site: Site, rng: Rng): Promise<void> {
  const machine = pick(rng, site.machines);
  await kill([machine]);
  await untilDown(site, machine);
  const [server, { token }] = [await site.manager(), site];
  const rings = await until(
    "the keyring",
    () => server.call<{ Keys: object }[]>("operator/keyring", { token }),
    { timeoutMs },
  );
  const change = (method: string, Key: string): Promise<unknown> =>
    until(
      `${method} of a gossip key`,
      () => server.call("operator/keyring", { token, method, body: JSON.stringify({ Key }) }),
      { timeoutMs },
    );
  site.gossipKey = rng.bytes(32).toBase64();
  await change("POST", site.gossipKey);
  await change("PUT", site.gossipKey);
  for (const key of rings.flatMap(({ Keys }) => Object.keys(Keys))) await change("DELETE", key);
  await bringBack(site, rng, machine);
}

/** Takes the three steps of the manual. One machine may miss them. */
async function replaceCa(site: Site, rng: Rng): Promise<void> {
  const machine = await pickRunningOrStopped(site, rng);
  const { cert, key } = await createAuthority({
    commonName: "",
    days: 3_650,
    nowMs: Date.now() - 3_600_000,
    permittedDnsNames: [],
    uris: [],
  });
  for (const [machines, file, text] of [
    [site.machines, "ca.pem", `${machine.read("config/tls/ca.pem")}\n${cert}`],
    [site.servers, "ca-key.pem", key],
    [site.machines, "ca.pem", cert],
  ] as const)
    for (const one of machines.filter(({ isRunning }) => isRunning)) {
      one.write(`config/tls/${file}`, text);
      await one.call("agent/reload", { token: one.read("config/recovery.token"), body: "" });
    }
  // Open connections would hide a mistake.
  await machine.stop();
  await bringBack(site, rng, machine);
}

/** The machine then returns with its files, or a new one takes its name. */
async function remove(site: Site, rng: Rng): Promise<void> {
  const machine = pick(rng, site.machines);
  const argv = ["cluster", "remove", machine.name];
  if (rng.chance(1, 3)) {
    const { isOk, output } = await (await site.manager(machine)).run(argv, site.token);
    if (isOk) throw new Error(`the live ${machine.name} was removed`);
    if (rng.chance(1, 2) && output.includes("cluster invite"))
      return setUp(site, machine, await invite(site, machine));
  }
  await machine.stop(pick(rng, ["SIGTERM", "SIGKILL"] as const));
  await untilDown(site, machine);
  await site.manage(argv);
  if (rng.chance(1, 2)) return bringBack(site, rng, machine);
  machine.reinstall();
  await setUp(site, machine, await invite(site, machine, false));
}

/** Restarts one machine at a time, servers first. A playbook may repeat its command in the mixed cluster. */
export async function upgrade(site: Site, rng: Rng): Promise<void> {
  for (const machine of site.machines) {
    await machine.stop();
    machine.program = program;
    await (rng.chance(1, 2) ? machine.start() : setUp(site, machine, machine.lastJoin ?? init));
    await settle(site);
  }
}

/** Takes the manual's steps back to the old program, and upgrades again. */
export async function rollBack(site: Site, rng: Rng): Promise<void> {
  await using spare = site.openSpare();
  spare.program = must(site.options.oldProgram, "the cluster began with an old program");
  const release = /Proconsul v([^\s,]+)/u.exec(await spare.runOk(["version"]))?.[1];
  await site.manage(["operator", "rollback", "check", `-to=${release}`]);
  await spare.runOk(["operator", "upgrade", "check", (await site.saveBackup()).path]);
  const leader = await (await site.manager()).call<string>("status/leader", { token: site.token });
  const rankOf = ({ address }: Machine): number => Number(`${address}:8300` === leader);
  for (const machine of [...site.servers.toSorted((a, b) => rankOf(a) - rankOf(b)), ...site.clients]) {
    await machine.stop();
    machine.program = spare.program;
    await machine.start();
    await until(`${machine.name} to catch up`, () => machine.call("agent/ready", { token: "" }), {
      timeoutMs,
    });
    await settle(site);
  }
  await upgrade(site, rng);
}

export const actions: Actions = {
  init: async (site, rng) => setUp(site, await pickRunningOrStopped(site, rng), init),
  join: async (site, rng) => joinAgain(site, rng, await pickRunningOrStopped(site, rng)),
  "lost-data": loseData,
  "power-cut": cutPower,
  restore,
  rebuild,
  "awaited-restore": restoreAwaited,
  empty: startEmpty,
  address: changeAddress,
  renumber,
  "gossip-key": missKeyRotation,
  ca: replaceCa,
  remove,
};
