/** The state machine, and its position in the log. */
import { LogChains } from "../domain/checksums/log-checksums.ts";
import { joinBytesSliced } from "../lib/bytes/join-bytes.ts";
import { applyAfter, type StateMachine } from "../ports/consensus.ts";
import {
  endOf,
  entryKind,
  serversCodec,
  type Configuration,
  type LogRecord,
  type Manifest,
  type Position,
} from "../wire/etcd/layout.ts";
import { origin, rollbackError } from "./log-space.ts";
import { ApplyQueue, type ApplyQueueDeps, type Waiter } from "./apply-queue.ts";
import type { EncodedChunks } from "../lib/bytes/sized-chunks.ts";

/** The state at one position. */
export interface Capture {
  readonly position: Position;
  readonly configuration: Configuration;
  readonly chunks: EncodedChunks;
}

export class Replica {
  readonly machine: StateMachine;
  readonly commands: ApplyQueue;
  /** The state follows it through `commands`. */
  position: Position = origin;
  configuration: Configuration = { index: 0, servers: [] };
  /** The newest snapshot known to be published. */
  manifest: Manifest | undefined;
  /** Approximate size of the entries after that snapshot. */
  logBytes = 0;
  /** A manifest stores no checksums, so the first chain begins after the snapshot. */
  chains = new LogChains(origin);
  /** Fragments of a large command. */
  #parts: Uint8Array[] = [];

  constructor(machine: StateMachine, deps: ApplyQueueDeps) {
    this.machine = machine;
    this.commands = new ApplyQueue(deps);
  }

  /** False between the fragments of a command, where no snapshot may be published. */
  get isAtCommandEnd(): boolean {
    return this.#parts.length === 0;
  }

  /**
   * Applies the record at the next index. `waiters` correspond to its entries. Throws `EtcdError` if the record
   * continues another history; any other error is a bug.
   */
  apply(record: LogRecord, waiters: readonly (Waiter | undefined)[] = []): void {
    const { previous, entries, epoch, term } = record;
    if (previous.index !== this.position.index || previous.epoch !== this.position.epoch) {
      throw rollbackError(this.position, previous);
    }
    // The previous leader did not finish its last command.
    if (epoch !== previous.epoch) this.#parts = [];
    for (const [at, { kind, data }] of entries.entries()) {
      const index = previous.index + 1 + at;
      const waiter = waiters[at];
      let apply = (): unknown => undefined;
      this.chains.add({ index, term, data });
      this.logBytes += data.length;
      if (kind === entryKind.part) this.#parts.push(data);
      else if (kind === entryKind.servers) this.configuration = { index, servers: serversCodec.decode(data) };
      else if (this.#parts.length === 0) apply = () => this.machine.apply(index, data, waiter?.decoded);
      else {
        const joining = joinBytesSliced([...this.#parts.splice(0), data]);
        apply = () => applyAfter(joining, (command) => this.machine.apply(index, command, waiter?.decoded));
      }
      this.commands.push({ index, apply, waiter });
    }
    this.position = endOf(record);
  }

  /** Jumps to a snapshot. `replace` comes from the state machine's `prepare`. */
  install(manifest: Manifest, replace: () => void): void {
    this.#parts = [];
    this.position = manifest.position;
    this.chains = new LogChains(manifest.position);
    this.configuration = manifest.configuration;
    this.recordManifest(manifest);
    this.commands.push({ index: manifest.position.index, apply: replace });
  }

  recordManifest(manifest: Manifest | undefined): void {
    if (manifest === undefined || manifest.position.index <= (this.manifest?.position.index ?? 0)) return;
    this.manifest = manifest;
    this.logBytes = 0;
  }

  /** Resolves with the state at the present position, once the state machine has reached it. */
  capture(): Promise<Capture> {
    const { position, configuration } = this;
    return this.commands.read(() => ({ position, configuration, chunks: this.machine.snapshot() }));
  }
}
