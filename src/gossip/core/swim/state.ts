/** State shared by the SWIM components: node identity, membership list, health score and pending effects. */
import { assert, must } from "../../../lib/assert.ts";
import { monotonicMs, type MonotonicMs } from "../../../lib/clock.ts";
import type { NetAddress } from "../../../lib/net.ts";
import type { Rng } from "../../../lib/rng.ts";
import type { AliveMessage, GossipMessage } from "../../../wire/gossip/messages.ts";
import { clampHealthScore } from "./lifeguard.ts";
import type { NodeRecord } from "./node-state.ts";
import type { SwimDelegate } from "./delegate.ts";
import { OwnNameSlots, type NameSlots } from "../name-slots.ts";
import { NodeTable } from "./node-table.ts";
import { checkSwimOptions, type SwimOptions } from "./options.ts";
import { SwimOutbox } from "./outbox.ts";

/** Constructor arguments of `Swim`. */
export interface SwimSetup {
  /** Unique in the pool. */
  readonly name: string;
  /** Advertised address, for both UDP and TCP. */
  readonly address: NetAddress;
  /** Replaces port 0 in messages from old peers. Defaults to the port of `address`. */
  readonly bindPort?: number;
  readonly options: SwimOptions;
  readonly rng: Rng;
  readonly delegate: SwimDelegate;
  /** Encodes a message with its type byte. The result is retained and must not be modified. */
  readonly encode: (message: GossipMessage) => Uint8Array;
  /** Upper bound on the incarnations of this node's previous runs. Defaults to 0. */
  readonly incarnationBefore?: number;
  /** IP allowlist for advertised and source addresses; absent allows all. */
  readonly allowsHost?: (host: string) => boolean;
  /** Name tables for the membership list and the broadcast queue. Default to private tables. */
  readonly slots?: NameSlots;
  readonly broadcastSlots?: NameSlots;
  /** Interns equal alive messages, so that nodes in one process share them. Defaults to no interning. */
  readonly intern?: (claim: AliveMessage) => AliveMessage;
}

export class SwimState {
  readonly name: string;
  readonly address: NetAddress;
  readonly bindPort: number;
  readonly options: SwimOptions;
  readonly rng: Rng;
  readonly delegate: SwimDelegate;
  readonly encode: (message: GossipMessage) => Uint8Array;
  readonly allowsHost: (host: string) => boolean;
  readonly incarnationBefore: number;
  readonly broadcastSlots: NameSlots;
  readonly intern: (claim: AliveMessage) => AliveMessage;
  readonly outbox = new SwimOutbox();
  readonly table: NodeTable;
  #nowMs: MonotonicMs = monotonicMs(0);
  #sequence = 0;
  #healthScore = 0;

  constructor(setup: SwimSetup) {
    const problems = checkSwimOptions(setup.options);
    assert(problems.length === 0, `SWIM options must be valid: ${problems.join("; ")}`);
    assert(setup.name.length > 0, "a node has a name");
    this.name = setup.name;
    this.address = setup.address;
    this.bindPort = setup.bindPort ?? setup.address.port;
    this.options = setup.options;
    this.rng = setup.rng;
    this.delegate = setup.delegate;
    this.encode = setup.encode;
    this.allowsHost = setup.allowsHost ?? (() => true);
    this.incarnationBefore = setup.incarnationBefore ?? 0;
    this.broadcastSlots = setup.broadcastSlots ?? new OwnNameSlots();
    this.intern = setup.intern ?? ((claim) => claim);
    this.table = new NodeTable(setup.rng, setup.slots);
  }

  get nowMs(): MonotonicMs {
    return this.#nowMs;
  }

  setNow(nowMs: MonotonicMs): void {
    assert(nowMs >= this.#nowMs, "time never runs backwards");
    this.#nowMs = nowMs;
  }

  /** The local node's record. */
  get self(): NodeRecord {
    return must(this.table.get(this.name), "a started node knows itself");
  }

  /** Reports whether any other node is alive or suspect. */
  hasOthers(): boolean {
    const { alive, suspect } = this.table.counts;
    return alive + suspect > (this.self.kind === "alive" ? 1 : 0);
  }

  /** Local health score, 0 is best. */
  get healthScore(): number {
    return this.#healthScore;
  }

  /** Applies a delta to the health score and updates the gauge if it changed. */
  adjustHealthScore(delta: number): void {
    const score = clampHealthScore(this.#healthScore + delta, this.options);
    if (score !== this.#healthScore) this.outbox.gauge("health.score", score);
    this.#healthScore = score;
  }

  /** Returns the next ping sequence number, which wraps at 32 bits. */
  nextSequence(): number {
    this.#sequence = (this.#sequence + 1) >>> 0;
    return this.#sequence;
  }

  /** Replaces port 0 with the bind port. Old peers send no port. */
  withPort(address: NetAddress): NetAddress {
    return address.port === 0 ? { host: address.host, port: this.bindPort } : address;
  }
}

/** Formats an address as memberlist does in these logs: without IPv6 brackets. */
export function formatAddress({ host, port }: NetAddress): string {
  return `${host}:${port}`;
}
