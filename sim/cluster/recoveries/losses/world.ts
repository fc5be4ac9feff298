/** A cluster on a healthy network that loses servers or log entries. Only the scenario writes. */
import { must } from "../../../../src/lib/assert.ts";
import { getOrCreate } from "../../../../src/lib/collections/get-or-create.ts";
import { firstEntry } from "../../../../src/main/server/raft-stores.ts";
import type { QuorumDiagnosis } from "../../../../src/wire/structs/quorum.ts";
import { pick, type RunOptions } from "../../../agents/scenario.ts";
import { healMsMax, QuorumWorld } from "../../../quorum/world.ts";
import { leaderOf } from "../../convergence.ts";
import type { SimHost } from "../../host.ts";
import { defaultTiming, drawsDefaultTiming } from "../../plan.ts";
import type { StoredData } from "../../stored-data.ts";
import { keyIn } from "../ledger.ts";
import { SimLostWrites } from "./folder.ts";

export class LossWorld extends QuorumWorld {
  /** Outcomes, for the summary. */
  readonly events: string[] = [];
  /** Acknowledged writes that a loss has left on no disk. */
  readonly destroyed = new Set<string>();
  /** A server that has compacted its log cannot tell what its dropped entries held. */
  hasCompacted = false;
  readonly #folders: ReadonlyMap<StoredData, SimLostWrites>;

  constructor(seed: number, serverCount: number, { log }: RunOptions) {
    const raftMultiplier = drawsDefaultTiming(seed) ? defaultTiming : 1;
    // The servers start within `super`, before the fields exist.
    const folders = new Map<StoredData, SimLostWrites>();
    super(seed, log, {
      planned: { serverCount, raftMultiplier, snapshotThreshold: 16_384 },
      peersAreCorrect: false,
      serverHost: ({ disk }, plain) => ({
        ...plain,
        lostWrites: getOrCreate(folders, disk.data, () => new SimLostWrites()),
      }),
    });
    this.#folders = folders;
    this.isWriting = false;
  }

  get running(): SimHost[] {
    return this.hosts.filter(({ core }) => core !== undefined);
  }

  /** Returns the keys of each archive that this server has saved. */
  archivesOf({ disk }: SimHost): (readonly string[])[] {
    return [...(this.#folders.get(disk.data)?.archives.values() ?? [])];
  }

  /** Waits until all servers are intact voters that know each other, and have the same writes. */
  form(): void {
    const { hosts } = this;
    this.converge();
    this.wait(healMsMax, () =>
      hosts
        .find(({ disk }) => disk.data.log.hardState.clusterId === undefined)
        ?.name.concat(" has no cluster ID"),
    );
    for (const host of hosts)
      host.disk.knownVoters = hosts.filter((one) => one !== host).map(({ address }) => `${address}:8300`);

    this.writeAt(hosts);
    this.converge();
  }

  /** Writes at the leader of these servers until some writes are acknowledged. Returns their keys. */
  writeAt(servers: readonly SimHost[], count = 1 + this.rng.below(30)): string[] {
    const { length } = this.acknowledged;
    this.until(
      () => {
        if (this.acknowledged.length >= length + count) return undefined;
        const leader = leaderOf(servers);
        if (leader !== undefined) this.write(leader);
        return "no write succeeds";
      },
      { stepMs: 100 },
    );

    this.pass(500);
    return this.acknowledged.slice(length);
  }

  awaitLeader(servers: readonly SimHost[]): SimHost {
    this.until(() => (leaderOf(servers) === undefined ? "nobody leads" : undefined), { stepMs: 2 });
    return must(leaderOf(servers), "it has just been found");
  }

  compactLogs(servers: readonly SimHost[]): void {
    this.hasCompacted = true;
    for (const { core } of servers) {
      const consensus = core?.consensus;
      this.run(async () => consensus?.compactLog?.(consensus.status().appliedIndex));
    }
  }

  /** Cuts a stopped server's log back, and marks it as under repair, as `operator recover salvage` does. */
  salvage({ name, disk: { data } }: SimHost): void {
    const { log, snapshots } = data;
    // The cut spares the changes of the members, which precede the workload.
    const writes = data
      .entriesFrom((snapshots[0]?.meta.index ?? 0) + 1)
      .filter((entry) => keyIn(entry) !== undefined);
    // A short loss could hide behind the entries of the next election.
    const truncateFrom = pick(this.rng, writes.slice(0, Math.ceil(writes.length / 3))).index;
    const hardState = { ...log.hardState, votedFor: undefined, repair: firstEntry };

    this.log(`OPERATOR salvages ${name} before ${truncateFrom}`);
    void log.commit({ changes: [{ hardState, restartAfter: undefined, truncateFrom, entries: [] }] });
  }

  diagnose({ core }: SimHost): QuorumDiagnosis {
    return this.run(() => must(core, "the server runs").quorum.diagnose());
  }
}
