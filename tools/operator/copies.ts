/** Copies of a machine or of the data, on the spare machine. None may disturb the site. */
import { execSync } from "node:child_process";
import { must } from "../../src/lib/assert.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { kill, pick, untilDown, type Actions } from "./actions.ts";
import { init, invite, requireWorking, runSetup, settle, setUp } from "./advice.ts";
import type { Machine } from "./machine.ts";
import { timeoutMs, type Site } from "./site.ts";

/** Returns the refusal of `init` or `join`, or without `argv` that of the agent. */
async function requireRefusal(clone: Machine, argv?: readonly string[]): Promise<string> {
  const agent = ["agent", `-config-dir=${clone.path("config")}`];
  const { isOk, output } = await (argv === undefined ? clone.run(agent) : runSetup(clone, argv));
  if (isOk || !output.includes("this machine is a clone"))
    throw new Error(`a clone of ${clone.name} was not refused: ${output}`);
  return output;
}

/** Stops `holder`, and joins the reinstalled `machine` under its name. */
async function replace(site: Site, holder: Machine, machine: Machine): Promise<void> {
  await kill([holder]);
  await untilDown(site, machine);
  machine.reinstall();
  await setUp(site, machine, await invite(site, machine));
}

async function separate(site: Site, clone: Machine, refusal: string): Promise<void> {
  execSync(must(/^\s+mv .*/mu.exec(refusal)?.[0], "the refusal prints a move"));
  clone.name = "spare";
  await setUp(site, clone, await invite(site, clone, false));
  await clone.stop();
  await untilDown(site, clone);
  await site.manage(["cluster", "remove", clone.name]);
}

async function takeOver(site: Site, clone: Machine, refusal: string): Promise<void> {
  const printed = /^\s+proconsul (.*)/mu.exec(refusal)?.[1]?.split(" ");
  if (printed === undefined) {
    const bind = must(/-bind=[\d.]+\d/u.exec(refusal)?.[0], "the refusal names an address");
    return setUp(site, clone, (await invite(site, clone)).toSpliced(2, 0, bind));
  }
  await clone.runOk(printed);
  await clone.start();
  await requireWorking(site, clone);
}

/** Tries a clone beside its original and during the original's reboot, and then follows one of the two remedies. */
async function cloneMachine(site: Site, rng: Rng, original: Machine): Promise<void> {
  const isSuccessor = rng.chance(1, 2);
  // Only a detected address is protected.
  if (!original.read("config/cluster-node.hcl").includes("# Detected")) {
    await replace(site, original, original);
    await settle(site);
  }
  await using clone = site.openSpare();
  clone.copyDisk(original);
  const refusal = await requireRefusal(clone, [undefined, init, original.lastJoin][rng.below(3)]);
  await kill([original]);
  await requireRefusal(clone);
  if (isSuccessor) {
    await takeOver(site, clone, refusal);
    return replace(site, clone, original);
  }
  await original.start();
  await settle(site);
  await separate(site, clone, refusal);
}

/** Restores a backup in a second cluster, by `init -restore` or `snapshot restore`, and runs it beside the site. */
async function restoreCopy(site: Site, rng: Rng): Promise<void> {
  const { path, keys } = await site.saveBackup();
  const { token } = site;
  await using copy = site.openSpare();
  const rebuild = [...init, `-restore=${path}`];
  const refusal = await runSetup(copy, rebuild);
  if (refusal.isOk || !refusal.output.includes("restore drill"))
    throw new Error(`init -restore beside the live cluster: ${refusal.output}`);
  const isDrill = rng.chance(1, 2);
  {
    using _ = copy.isolateFrom(isDrill ? site.machines : []);
    const { isOk, output } = await runSetup(copy, isDrill ? rebuild : init);
    if (!isOk) throw new Error(`init of a second cluster: ${output}`);
  }
  await copy.start();
  await until("the second cluster", () => copy.call("agent/ready", { token: "" }), { timeoutMs });
  if (!isDrill) await copy.runOk(["snapshot", "restore", path], copy.read("config/management.token"));
  await until("a write in the copy", () => copy.call("kv/copy", { token, body: "" }), { timeoutMs });
  const copied = new Set(await copy.call<string[]>("kv/?keys", { token }));
  if (!keys.every((key) => copied.has(key))) throw new Error("the copy lacks writes of its backup");
  await settle(site);
  if ((await copy.call<unknown[]>("agent/members", { token })).length > 1)
    throw new Error("the copy has entered the site's gossip pool");
}

export const copyActions: Actions = {
  "clone-client": (site, rng) => cloneMachine(site, rng, pick(rng, site.clients)),
  "clone-server": (site, rng) => cloneMachine(site, rng, pick(rng, site.servers)),
  "second-cluster": restoreCopy,
};
