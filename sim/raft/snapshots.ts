/**
 * The driver's part in taking, receiving and restoring snapshots, with a chance of an interruption after each step.
 *
 * As in the real driver, a server stores no further snapshot until it has installed or removed the last one.
 */
import { must } from "../../src/lib/assert.ts";
import type { Rng } from "../../src/lib/rng.ts";
import type { Effects, Input } from "../../src/raft/core/effects.ts";
import type { LogEnd, SnapshotMetadata } from "../../src/raft/core/entry.ts";
import type { Plan } from "./plan.ts";
import type { StoredSnapshot } from "./sim-disk.ts";
import type { Rpc, SimServer } from "./sim-server.ts";
import type { Environment } from "./environment.ts";

const fastMs = 20;

export class Snapshots {
  readonly #world: Environment;
  readonly #rng: Rng;
  /** InstallSnapshot requests by inbound ID. */
  readonly arriving = new Map<number, Rpc>();
  /** Longest time to decode or store a snapshot. */
  #slowMs: number;

  constructor(world: Environment, plan: Plan, rng: Rng) {
    this.#world = world;
    this.#rng = rng;
    this.#slowMs = plan.snapshotMs;
  }

  heal(): void {
    this.#slowMs = fastMs;
  }

  /** Starts a snapshot of a server's state machine. */
  take(server: SimServer): void {
    const metadata = server.core?.snapshotMetadata();
    if (metadata?.index !== server.machineIndex || metadata.index === server.running.status().snapshotIndex)
      return;

    const snapshot = { metadata, digest: server.machineDigest };
    this.#world.record(server, () => `snapshot at ${metadata.index}`);
    this.#withStore(server, this.#rng.below(fastMs), () => {
      if (this.#isFull(server)) return;
      server.disk.storeSnapshot(snapshot);
      this.#world.input(server, { kind: "snapshotTaken", snapshot: metadata });
    });
  }

  /** Stores a planned user snapshot, and then installs it if the leadership has lasted. */
  restore(server: SimServer, proposalId: number, snapshot: StoredSnapshot): void {
    const world = this.#world;
    const { metadata, digest } = snapshot;
    const install = (): void => {
      if (!server.running.isRestoring(proposalId)) return this.#drop(server, metadata);

      server.isStoreBusy = false;
      server.machineIndex = metadata.index;
      server.machineDigest = digest;
      server.waiting.set(proposalId, { kind: "propose", proposals: [] });
      world.stepFirst(server, { kind: "restored", proposalId });
      world.interruptions.roll("restore installed", server);
    };

    world.interruptions.roll("restore planned", server);
    this.#withStore(server, 1 + this.#rng.below(this.#slowMs), () => {
      if (this.#isFull(server)) return world.input(server, { kind: "restoreFailed", proposalId });

      this.#store(server, snapshot);
      world.checkers.history.force({ ...metadata, digest });
      world.interruptions.roll("restore stored", server);
      world.whileUp(server, 1 + this.#rng.below(3), install);
    });
  }

  /** Executes a step's effects on snapshots, which precede its committed entries. */
  execute(server: SimServer, inputs: readonly Input[], effects: Effects): void {
    for (const { inboundId } of effects.receiveSnapshot) this.#receive(server, inboundId);

    const [dropped] = effects.dropSnapshots;
    if (dropped !== undefined) this.#drop(server, dropped);
    else if (inputs.some((one) => one.kind === "snapshotReceived" && one.ok)) server.isStoreBusy = false;

    if (effects.installSnapshot !== undefined) this.#install(server, effects.installSnapshot);
  }

  #receive(server: SimServer, inboundId: number): void {
    const world = this.#world;
    const { from, snapshot } = must(this.arriving.get(inboundId), "the request has arrived");
    world.interruptions.roll("snapshot sent", from);
    world.interruptions.roll("snapshot decoding", server);

    this.#withStore(server, 1 + this.#rng.below(this.#slowMs), () => {
      const ok = !this.#isFull(server) && this.#rng.chance(9, 10);
      if (ok) {
        this.#store(server, must(snapshot, "snapshots come with their bytes"));
        world.interruptions.roll("snapshot stored", server);
      }
      world.input(server, { kind: "snapshotReceived", inboundId, ok });
    });
  }

  #install(server: SimServer, metadata: SnapshotMetadata): void {
    const world = this.#world;
    const { digest } = must(server.disk.findSnapshot(metadata), "an installed snapshot is on disk");
    world.record(server, () => `install snapshot ${metadata.index}`);
    world.checkers.installed(server.id, metadata.index, digest);
    server.machineIndex = metadata.index;
    server.machineDigest = digest;

    // A server that is short of space does this at once, perhaps before the reset of its log is durable.
    if (this.#rng.chance(1, 2)) server.disk.removeSnapshotsBefore(metadata);
    world.interruptions.roll("snapshot installed", server);
  }

  #drop(server: SimServer, end: LogEnd): void {
    this.#world.record(server, () => `drop snapshot ${end.index}`);
    this.#world.interruptions.roll("snapshot dropped", server);
    this.#world.whileUp(server, 1 + this.#rng.below(fastMs), () => {
      server.disk.removeSnapshot(end);
      server.isStoreBusy = false;
    });
  }

  #store(server: SimServer, snapshot: StoredSnapshot): void {
    this.#world.record(server, () => `store snapshot ${snapshot.metadata.index}`);
    server.disk.storeSnapshot(snapshot);
    server.isStoreBusy = true;
  }

  #withStore(server: SimServer, delayMs: number, act: () => void): void {
    this.#world.whileUp(server, delayMs, () =>
      server.isStoreBusy ? this.#withStore(server, 2, act) : act(),
    );
  }

  #isFull(server: SimServer): boolean {
    return this.#world.nowMs < server.diskFullUntilMs;
  }
}
