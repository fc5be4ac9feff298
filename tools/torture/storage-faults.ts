/**
 * Storage faults on real files: damage to stopped and running servers, wiped servers and failed syncs.
 *
 * The rule under test: with an intact copy on any server that returns, nothing acknowledged is lost or changed. So a
 * fault that can cost data waits until all servers are intact, and then hits one server, or all but the leader. The
 * repair overlaps with the faults that follow.
 */
import { join } from "node:path";
import { must, unreachable } from "../../src/lib/assert.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { readEndMarker } from "../../src/runtime/raft-store/end-marker.ts";
import { logFolderOf } from "../../src/runtime/raft-store/log-folder.ts";
import { until } from "../../src/runtime/testing/until.ts";
import type { QuorumDiagnosis } from "../../src/wire/structs/quorum.ts";
import { failSyncs } from "./failed-syncs.ts";
import { exchange, type Answer } from "./http.ts";
import { damageRaftFile, wipe } from "./raft-files.ts";
import type { Servers } from "./servers.ts";

/** `damage` hits stopped servers, and `live-damage` a running one. */
export const storageFaultNames = ["sync", "damage", "wipe", "live-damage"] as const;
export type StorageFaultName = (typeof storageFaultNames)[number];

/** Frequent snapshots and a short log, so that snapshots exist, matter at a start, and are sent. */
export const storageSettings =
  'raft_snapshot_threshold = 300 raft_snapshot_interval = "2s" raft_trailing_logs = 200';

/** Covers the rest between two scrubs, and one scrub. */
const scrubMs = 35_000;
const unscrubbedMs = 3_000;
const failingMs = 3_000;
const keeperDownMs = 4_000;
const requestMs = 5_000;

/** Log messages, by their name in the report. */
const events = {
  "found while running": "found damaged data: repairing it from memory",
  "repaired from memory": "repaired the damaged data",
  "found at a start": "found damaged data: setting it aside",
  "repaired by a leader": "the log is complete again",
} as const;

/** A server that was damaged while it ran. Its next start may lose its data, so it does not count as intact. */
interface Suspect {
  readonly number: number;
  readonly incarnation: number;
  readonly repairCount: number;
  /** Time of the restart that verifies its files, unless it has repaired them by then. */
  readonly restartMs: number;
}

interface Leader {
  readonly number: number;
  readonly term: number;
  /** An election among fewer servers may need an operator. */
  readonly hasAllMembers: boolean;
}

export function isStorageFault(name: string): name is StorageFaultName {
  return storageFaultNames.some((one) => one === name);
}

export class StorageFaults {
  readonly #servers: Servers;
  readonly #rng: Rng;
  readonly #say: (line: string) => void;
  readonly #counts = {
    "damaged files": 0,
    "wiped servers": 0,
    "losses of a majority": 0,
    "failed syncs": 0,
    exits: 0,
  };
  /** Incarnations that may exit with 1, by server. */
  readonly #mayExit = new Map<number, number>();
  #suspect: Suspect | undefined;
  #roundCount = 0;

  constructor(servers: Servers, rng: Rng, say: (line: string) => void) {
    this.#servers = servers;
    this.#rng = rng;
    this.#say = say;
  }

  /** Counts the faults, and the detections and repairs that the servers have logged. */
  counts(): Readonly<Record<string, number>> {
    const logged = Object.entries(events).map(([name, text]): [string, number] => [
      name,
      this.#servers.numbers().reduce((sum, number) => sum + this.#logged(number, text), 0),
    ]);
    return { ...this.#counts, ...Object.fromEntries(logged) };
  }

  /** Reports whether the fault must be skipped, because a suspect is waiting for its scrub. */
  isBlocked(name: StorageFaultName): boolean {
    return name !== "sync" && this.#isSuspected() && performance.now() < (this.#suspect?.restartMs ?? 0);
  }

  /** Injects one fault, and leaves all servers running. */
  async inject(name: StorageFaultName, victim: number): Promise<void> {
    this.#roundCount += 1;
    // The number of draws depends on the files, so each round has its own stream.
    const rng = this.#rng.fork(`round ${this.#roundCount}`);
    switch (name) {
      case "damage":
      case "wipe":
        return this.#hitStopped(name, victim, rng);
      case "live-damage":
        return this.#hitRunning(victim, rng);
      case "sync":
        return this.#failSyncs(victim, rng);
      default:
        return unreachable(name);
    }
  }

  /** Restarts the servers that a storage fault has made exit, as a supervisor would. Throws on any other exit. */
  restartExited(): void {
    const servers = this.#servers;
    for (const number of servers.numbers().filter((one) => !servers.isRunning(one))) {
      if (
        this.#mayExit.get(number) !== servers.endpoint(number).incarnation ||
        servers.exitCode(number) !== 1
      )
        throw new Error(`server ${number} ended by itself\n${servers.output()}`);
      this.#say(`server ${number} has exited`);
      this.#counts.exits += 1;
      servers.start(number);
    }
  }

  /** Waits until every server is intact, and follows one leader. Throws if a repair does not finish. */
  async settle(): Promise<Leader> {
    const servers = this.#servers;
    const suspect = this.#isSuspected() ? this.#suspect : undefined;
    this.#suspect = undefined;
    if (suspect !== undefined) {
      await this.#stop(suspect.number, this.#rng.fork(`stop ${this.#roundCount}`).chance(1, 2));
      servers.start(suspect.number);
    }
    const found = await until(
      "all servers to be intact",
      async () => {
        try {
          this.restartExited();
        } catch (error) {
          return { error };
        }
        return this.#leaderOfIntact();
      },
      { explain: () => servers.output() },
    );
    if ("error" in found) throw found.error;
    return found;
  }

  async #hitStopped(name: "damage" | "wipe", victim: number, rng: Rng): Promise<void> {
    const servers = this.#servers;
    const wantsMany = rng.chance(1, 3);
    const isClean = rng.chance(1, 2);
    const leader = await this.settle();
    const others = servers.numbers().filter((one) => one !== leader.number);
    const stopped = wantsMany && leader.hasAllMembers ? others : [victim];
    // The restart interlock lets only one server stop cleanly.
    for (const [at, number] of stopped.entries()) await this.#stop(number, isClean && at === 0);
    const isMany = stopped.length > 1 && this.#hasLedThroughout(leader, stopped);
    if (isMany) this.#counts["losses of a majority"] += 1;
    for (const number of isMany ? stopped : stopped.slice(0, 1)) {
      if (name === "damage") this.#damage(number, rng);
      else {
        this.#counts["wiped servers"] += 1;
        this.#say(`  server ${number}: ${wipe(servers.dataDir(number), !isMany && rng.chance(1, 3))}`);
      }
    }
    // The intact copy returns last, so that the others have time to do harm without it.
    const late = rng.chance(1, 2) ? servers.numbers().find((one) => !stopped.includes(one)) : undefined;
    if (late !== undefined) await servers.kill(late);
    for (const number of stopped) servers.start(number);
    if (late === undefined) return;
    await Bun.sleep(rng.below(keeperDownMs));
    servers.start(late);
  }

  async #hitRunning(number: number, rng: Rng): Promise<void> {
    await this.settle();
    const { incarnation } = this.#servers.endpoint(number);
    const restartMs = performance.now() + (rng.chance(1, 2) ? scrubMs : unscrubbedMs);
    const repairCount = this.#logged(number, events["repaired from memory"]);
    this.#suspect = { number, incarnation, repairCount, restartMs };
    this.#mayExit.set(number, incarnation);
    this.#damage(number, rng);
  }

  async #failSyncs(number: number, rng: Rng): Promise<void> {
    const servers = this.#servers;
    // Only the journal is certain to be synced while the fault lasts.
    const target = this.#counts["failed syncs"] === 0 || rng.chance(1, 2) ? "journal" : "files";
    const pid = must(servers.pid(number), "a started server has a process");
    this.#mayExit.set(number, servers.endpoint(number).incarnation);
    const count = await failSyncs({ pid, logFolder: this.#logFolder(number) }, target, failingMs);
    this.#counts["failed syncs"] += count;
    this.#say(`  server ${number}: ${count} failed syncs of its ${target}`);
    // A server that went on would acknowledge writes on top of a lost one.
    if (target === "journal" && count > 0) await this.#exitOf(number);
    this.restartExited();
  }

  #damage(number: number, rng: Rng): void {
    this.#counts["damaged files"] += 1;
    this.#say(`  server ${number}: ${damageRaftFile(this.#servers.dataDir(number), rng)}`);
  }

  async #stop(number: number, isClean: boolean): Promise<void> {
    if (!isClean) return this.#servers.kill(number);
    this.#servers.signal(number, "SIGTERM");
    await this.#exitOf(number);
  }

  async #exitOf(number: number): Promise<void> {
    const servers = this.#servers;
    await until(`server ${number} to exit`, () => !servers.isRunning(number), {
      explain: () => servers.output(),
    });
  }

  #isSuspected(): boolean {
    if (this.#suspect === undefined) return false;
    const { number, incarnation, repairCount } = this.#suspect;
    return (
      this.#servers.endpoint(number).incarnation === incarnation &&
      this.#logged(number, events["repaired from memory"]) === repairCount
    );
  }

  /** Reports whether the stopped servers have no entry of a later leader, so that `leader` has all that they had. */
  #hasLedThroughout(leader: Leader, stopped: readonly number[]): boolean {
    return stopped.every((number) => readEndMarker(this.#logFolder(number))?.end.term === leader.term);
  }

  /** Returns the leader if all servers follow it, none is under repair, and the voters can spare one. */
  async #leaderOfIntact(): Promise<Leader | undefined> {
    const { count } = this.#servers;
    const response = await this.#get(1, "/v1/agent/diagnose");
    const { Servers: surveyed, Voters } = JSON.parse(response.body) as QuorumDiagnosis;
    const leader = surveyed?.find(({ Report }) => Report?.Role === "leader");
    const term = leader?.Report?.Term ?? 0;
    const intact = (surveyed ?? []).filter(
      ({ Report }) =>
        Report?.LastTerm === term && !Report.Repairing && (Report.Damage === "" || Report.DamageRepaired),
    );
    if (leader === undefined || intact.length < count || (Voters?.length ?? 0) < Math.min(3, count))
      return undefined;
    const hasAllMembers = leader.Report?.Configuration?.length === count;
    return { number: Number(leader.Name.slice(1)), term, hasAllMembers };
  }

  async #get(number: number, path: string): Promise<Answer> {
    const host = { address: this.#servers.network.address(number), port: 8500 };
    const response = await exchange(host, { method: "GET", path }, requestMs);
    if (response.kind !== "answer") throw new Error(response.why);
    return response;
  }

  #logFolder(number: number): string {
    return logFolderOf(join(this.#servers.dataDir(number), "raft"));
  }

  #logged(number: number, text: string): number {
    return this.#servers.fullOutput(number).split(text).length - 1;
  }
}
