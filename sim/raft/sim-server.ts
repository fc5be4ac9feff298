/** One simulated server: a Raft core, its state machine and its disk. */
import { must } from "../../src/lib/assert.ts";
import { monotonicMs, type MonotonicMs } from "../../src/lib/clock.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { RaftCore } from "../../src/raft/core/core.ts";
import type { Input, Lane, Outgoing, Role } from "../../src/raft/core/effects.ts";
import type { Configuration, ConfigurationCodec, LogEnd, ServerId } from "../../src/raft/core/entry.ts";
import type { RaftRequest } from "../../src/raft/core/messages.ts";
import type { RaftOptions } from "../../src/raft/core/options.ts";
import type { Rules } from "../../src/raft/core/rules.ts";
import { SimDisk, type StoredSnapshot } from "./sim-disk.ts";
import { TimingChecker } from "./timing.ts";

/** A request in flight. */
export interface Rpc {
  readonly from: SimServer;
  readonly incarnation: number;
  readonly requestId: number;
  readonly to: SimServer;
  readonly lane: Lane | "snapshot";
  readonly message: RaftRequest;
  readonly sentMs: number;
  readonly timeoutMs: number;
  readonly snapshot: StoredSnapshot | undefined;
}

/** A pending client request. */
export type Waiting =
  | { readonly kind: "propose"; readonly proposals: readonly number[] }
  | { readonly kind: "read"; readonly acknowledgedAtStart: number; readonly startMs: number }
  | { readonly kind: "restore"; readonly digest: number }
  | { readonly kind: "other" };

const textEncoder = new TextEncoder();
const textDecoder = new TextDecoder();

/** Encodes configurations as JSON, for the simulator only. */
export const simCodec: ConfigurationCodec = {
  encode: (configuration) => textEncoder.encode(JSON.stringify(configuration)),
  decode: (data) => JSON.parse(textDecoder.decode(data)) as Configuration,
};

/** Fields are public and mutable because `World` drives them. */
export class SimServer {
  readonly index: number;
  readonly id: ServerId;
  readonly address: string;
  readonly disk = new SimDisk();
  readonly #rng: Rng;
  readonly #rate: number;
  readonly #offsetMs: number;
  /** Incremented on each crash, which invalidates earlier events. */
  incarnation = 0;
  core: RaftCore | undefined;
  timing: TimingChecker | undefined;
  slowSyncMs = 0;
  role: Role = "follower";
  inbox: Input[] = [];
  processAtMs = Infinity;
  wakeAtMs = Infinity;
  pausedUntilMs = 0;
  /** The disk is full until then, even across restarts. */
  diskFullUntilMs = 0;
  /** The core has been notified that the disk is full. */
  knowsDiskFull = false;
  /** Messages that wait for write `token`. */
  held: { readonly token: number; readonly outgoing: readonly Outgoing[] }[] = [];
  lastToken = 0;
  syncedToken = 0;
  syncDueMs = 0;
  readonly inbound = new Map<number, Rpc | undefined>();
  readonly waiting = new Map<number, Waiting>();
  /** Client entries appended but not yet applied: index to term. */
  readonly unacknowledged = new Map<number, number>();
  /** Send time of the newest AppendEntries that each peer has answered. */
  readonly respondedMs = new Map<ServerId, number>();
  /** Highest index that this server has lost with its storage. */
  lostThrough = 0;
  wasWiped = false;
  /** The last entry of a leader's own term that this server has acknowledged. */
  acknowledged: LogEnd | undefined;
  /** Term of the leader that this process rejects. */
  rejectedTerm: number | undefined;
  /** True while a stored snapshot awaits its installation or removal. */
  isStoreBusy = false;
  machineIndex = 0;
  machineDigest = 0;

  constructor(o: { index: number; rng: Rng; rate: number }) {
    this.index = o.index;
    this.id = `n${o.index + 1}` as ServerId;
    this.address = `10.0.0.${o.index + 1}:8300`;
    this.#rng = o.rng;
    this.#rate = o.rate;
    this.#offsetMs = o.rng.below(100_000);
  }

  /** Converts simulated time to this server's skewed clock. */
  clockMs(nowMs: number): MonotonicMs {
    return monotonicMs(this.#offsetMs + Math.floor((nowMs * this.#rate) / 1000));
  }

  /** Converts this server's clock to simulated time, never earlier than now. */
  worldMs(nowMs: number, clockMs: number): number {
    const left = clockMs - this.clockMs(nowMs);
    return left <= 0 ? nowMs : nowMs + Math.max(1, Math.ceil((left * 1000) / this.#rate));
  }

  start(nowMs: number, options: RaftOptions, rules: Rules): void {
    const { snapshot, hardState } = this.disk;
    this.machineIndex = snapshot?.metadata.index ?? 0;
    this.machineDigest = snapshot?.digest ?? 0;
    this.role = "follower";
    this.core = new RaftCore({
      id: this.id,
      address: this.address,
      options,
      rules,
      rng: this.#rng,
      codec: simCodec,
      log: this.disk,
      hardState,
      snapshot: snapshot?.metadata,
      wasMember: this.wasWiped,
      nowMs: this.clockMs(nowMs),
    });
    this.timing = new TimingChecker(this.core, options);
  }

  /** Drops all volatile state. The first `survivingWrites` queued disk operations survive. */
  crash(survivingWrites: number): void {
    this.disk.crash(survivingWrites);
    this.incarnation += 1;
    this.core = undefined;
    this.role = "follower";
    this.inbox = [];
    this.processAtMs = Infinity;
    this.wakeAtMs = Infinity;
    this.pausedUntilMs = 0;
    this.knowsDiskFull = false;
    this.rejectedTerm = undefined;
    this.isStoreBusy = false;
    this.held = [];
    this.lastToken = 0;
    this.syncedToken = 0;
    this.syncDueMs = 0;
    this.inbound.clear();
    this.waiting.clear();
    this.unacknowledged.clear();
    this.respondedMs.clear();
  }

  /** Empties the disk of a stopped server. `damagedEnd` is the end of a damaged log that was set aside. */
  loseStorage(damagedEnd: LogEnd | undefined): void {
    const { disk } = this;
    this.lostThrough = Math.max(this.lostThrough, disk.lastIndex, disk.snapshot?.metadata.index ?? 0);
    this.wasWiped = true;
    this.acknowledged = undefined;
    disk.lose(damagedEnd);
  }

  /** The core; asserts that the server is up. */
  get running(): RaftCore {
    return must(this.core, "the server is up");
  }
}
