/** Fault injection. The seed determines the faults, their timing and their duration. */
import { spawnSync } from "node:child_process";
import { must } from "../../src/lib/assert.ts";
import type { Rng } from "../../src/lib/rng.ts";
import type { EtcdCluster } from "../harness/etcd-server.ts";
import { namespacesMissing } from "../harness/test-network.ts";
import { clockLibrary } from "./clocks.ts";
import type { DefaultTiming } from "./default-timing.ts";
import { doEtcdFault, etcdFaultNames } from "./etcd-faults.ts";
import { straceMissing } from "./failed-syncs.ts";
import { fillAllDisks } from "./full-disks.ts";
import { forcedRecovery, rollingRestart } from "./quorum-faults.ts";
import type { Recorder } from "./recorder.ts";
import type { Servers } from "./servers.ts";
import { isStorageFault, storageFaultNames, type StorageFaults } from "./storage-faults.ts";

/** Names as `--faults` takes them. */
export const defaultFaultNames = ["kill", "pause", "partition", "failover", "disk", "clock"] as const;
/** These take many seconds each, so they run only on request. */
export const slowFaultNames = ["restart", "recover", "disks", ...storageFaultNames] as const;
export const faultNames = [...defaultFaultNames, ...slowFaultNames, ...etcdFaultNames] as const;
export type FaultName = (typeof faultNames)[number];

const quietMs = { least: 800, more: 2_500 };
const killedMs = { least: 0, more: 3_000 };
const pausedMs = { least: 200, more: 5_000 };
const cutMs = { least: 1_000, more: 7_000 };
const fullMs = { least: 1_000, more: 3_000 };
const wrongMs = { least: 2_000, more: 6_000 };
/** Size of a clock jump, in either direction. */
const jumpSeconds = { least: 1, more: 86_400 };

/** Returns the reason why a fault is unavailable here, or `undefined`. */
export function faultMissing(name: FaultName, serverCount: number): string | undefined {
  switch (name) {
    case "kill":
    case "pause":
    case "etcd-kill":
    case "etcd-pause":
    case "etcd-compact":
    case "replace":
      return undefined;
    case "etcd-partition":
      return namespacesMissing();
    case "restart":
    case "recover":
    case "damage":
    case "live-damage":
    case "wipe":
      return serverCount < 3 ? "it needs three servers" : undefined;
    case "sync":
      return straceMissing();
    case "failover":
      return serverCount < 3 ? "it needs three servers" : namespacesMissing();
    case "partition":
      if (serverCount < 2) return "one server has nobody to be cut off from";
      return namespacesMissing();
    case "disk":
    case "disks":
      if (process.getuid?.() !== 0) return "small disks need root";
      return spawnSync("mount", ["-V"]).status === 0 ? undefined : "small disks need `mount`";
    case "clock":
      return clockLibrary() === undefined ? "clocks that jump need libfaketime" : undefined;
    default:
      return name satisfies never;
  }
}

export interface FaultDeps {
  readonly servers: Servers;
  /** Absent with Raft. */
  readonly etcd?: EtcdCluster | undefined;
  /** The fault `failover` needs it. */
  readonly timing?: DefaultTiming | undefined;
  readonly storage: StorageFaults;
  readonly recorder: Recorder;
  readonly rng: Rng;
  readonly names: readonly FaultName[];
  /** Logs progress. */
  readonly say: (line: string) => void;
}

/** Injects faults one at a time until `isOver`, which gets their number. Each is undone before the next. */
export async function injectFaults(deps: FaultDeps, isOver: (count: number) => boolean): Promise<void> {
  const { rng, names, storage } = deps;
  for (let count = 0, round = 0; ; round += 1) {
    await Bun.sleep(draw(rng, quietMs));
    if (isOver(count)) return;
    storage.restartExited();
    // The first rounds take each fault in turn, so that a short run has them all.
    const name = names[round < names.length ? round : rng.below(names.length)];
    // Always drawn, so that enabling or disabling a fault kind does not change the rest.
    const candidates = await chooseVictims(deps);
    if (name === undefined || (isStorageFault(name) && storage.isBlocked(name))) continue;
    const isForAll = name === "restart" || name === "recover" || name === "disks";
    if ((isForAll || name === "failover") && names.some(isStorageFault)) await storage.settle();
    const victims = isForAll
      ? deps.servers.numbers()
      : candidates.slice(0, victimsMax(name, deps.servers.count));
    const startUs = Math.floor(deps.recorder.nowUs());
    deps.say(describe(name, victims));
    await doFault(deps, name, victims);
    count += 1;
    deps.recorder.fault({ name, servers: victims, startUs, endUs: Math.ceil(deps.recorder.nowUs()) });
  }
}

type SingleFaultDeps = Omit<FaultDeps, "recorder" | "names">;

/** Injects one of `defaultFaultNames` at once, and undoes it. */
export async function injectFault(deps: SingleFaultDeps, name: FaultName): Promise<void> {
  const victims = (await chooseVictims(deps)).slice(0, victimsMax(name, deps.servers.count));
  deps.say(describe(name, victims));
  await doFault(deps, name, victims);
}

function describe(name: FaultName, victims: readonly number[]): string {
  return isStorageFault(name) || name === "failover" ? name : `${name} of ${victims.join(" and ")}`;
}

/** Often picks the leader, which hurts most. Occasionally picks enough servers to lose quorum, or all. */
async function chooseVictims({ servers, rng }: SingleFaultDeps): Promise<readonly number[]> {
  const wantsLeader = rng.chance(1, 2);
  const wantsMany = rng.chance(1, 5);
  const start = rng.below(servers.count);
  const count = wantsMany ? 1 + rng.below(servers.count) : 1;
  const leader = wantsLeader ? await servers.leader() : undefined;
  const order = servers.numbers().map((_, at) => 1 + ((start + at) % servers.count));
  const rest = order.filter((one) => one !== leader);
  return (leader === undefined ? rest : [leader, ...rest]).slice(0, count);
}

/** A partition must leave a server on the other side; `disks` fills more than one disk. */
function victimsMax(name: FaultName, serverCount: number): number {
  if (name === "disk" || name === "etcd-partition" || isStorageFault(name)) return 1;
  return name === "partition" ? serverCount - 1 : serverCount;
}

async function doFault(deps: SingleFaultDeps, name: FaultName, victims: readonly number[]): Promise<void> {
  const { servers, rng } = deps;
  switch (name) {
    case "kill": {
      const ms = draw(rng, killedMs);
      await Promise.all(victims.map((one) => servers.kill(one)));
      await Bun.sleep(ms);
      for (const one of victims) servers.start(one);
      return;
    }
    case "pause":
      for (const one of victims) servers.signal(one, "SIGSTOP");
      await Bun.sleep(draw(rng, pausedMs));
      for (const one of victims) servers.signal(one, "SIGCONT");
      return;
    case "partition": {
      const others = servers.numbers().filter((one) => !victims.includes(one));
      servers.network.cut(victims, others);
      await Bun.sleep(draw(rng, cutMs));
      servers.network.heal();
      return;
    }
    case "failover":
      return must(deps.timing, "the servers have the default timing").interruptLeader();
    case "disk": {
      const [victim = 1] = victims;
      servers.fill(victim);
      await Bun.sleep(draw(rng, fullMs));
      // The server must recover once space is free, even if it restarted in between.
      if (rng.chance(1, 2)) {
        await servers.kill(victim);
        servers.start(victim);
        await Bun.sleep(draw(rng, fullMs));
      }
      servers.unfill(victim);
      return;
    }
    case "etcd-kill":
    case "etcd-pause":
    case "etcd-partition":
    case "etcd-compact":
    case "replace":
      return doEtcdFault(deps, name, victims);
    case "damage":
    case "live-damage":
    case "wipe":
    case "sync":
      return deps.storage.inject(name, victims[0] ?? 1);
    case "disks":
      return fillAllDisks(servers, rng);
    case "restart":
      return rollingRestart(servers, rng);
    case "recover":
      return forcedRecovery(servers, rng);
    case "clock":
      // Independent offsets: the same jump on all servers would cause no skew.
      for (const one of victims) servers.moveClock(one, draw(rng, jumpSeconds) * (rng.chance(1, 2) ? 1 : -1));
      await Bun.sleep(draw(rng, wrongMs));
      for (const one of victims) servers.moveClock(one, 0);
      return;
    default:
      return name satisfies never;
  }
}

function draw(rng: Rng, range: { readonly least: number; readonly more: number }): number {
  return range.least + rng.below(range.more);
}
