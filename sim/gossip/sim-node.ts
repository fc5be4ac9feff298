/** One simulated node: the real SWIM core with a delegate that only counts. */
import { monotonicMs } from "../../src/lib/clock.ts";
import type { NetAddress } from "../../src/lib/net.ts";
import type { Rng } from "../../src/lib/rng.ts";
import type { SwimDelegate, SwimNode } from "../../src/gossip/core/swim/delegate.ts";
import type { NameSlots } from "../../src/gossip/core/name-slots.ts";
import { Swim } from "../../src/gossip/core/swim/swim.ts";
import type { SwimEffects, SwimInput } from "../../src/gossip/core/swim/effects.ts";
import type { SwimOptions } from "../../src/gossip/core/swim/options.ts";
import type { SimCodec } from "./sim-codec.ts";

const nothing = new Uint8Array();
const nothingToSay: readonly Uint8Array[] = [];

/** Receives the nodes' membership events. */
export interface NodeWatcher {
  /** `observer` now considers `name` alive. */
  joined(observer: number, name: string): void;
  /** `observer` now considers `name` dead or left. */
  gone(observer: number, name: string): void;
}

/** Shared by all nodes of a pool. */
export interface NodeWorld {
  readonly options: SwimOptions;
  readonly codec: SimCodec;
  readonly slots: NameSlots;
  readonly watcher: NodeWatcher;
  /** Node metadata. A real agent's tags take about 170 bytes. */
  readonly meta: Uint8Array;
  readonly rng: Rng;
}

/** Carries the node index, to avoid a lookup per packet. */
export interface SimAddress extends NetAddress {
  readonly index: number;
}

export class SimNode {
  readonly index: number;
  readonly name: string;
  readonly address: SimAddress;
  readonly swim: Swim;
  isDown = false;
  /** The process is paused until then; its inputs are deferred. */
  stalledUntilMs = 0;
  /** The current wakeup time; other queued wakeups are stale. */
  wakeAtMs = Infinity;

  constructor(index: number, world: NodeWorld) {
    this.index = index;
    this.name = `node-${index}`;
    this.address = { host: `10.${index >> 16}.${(index >> 8) & 255}.${index & 255}`, port: 8301, index };
    const { options, codec, slots, rng } = world;
    const { name, address } = this;
    this.swim = new Swim({
      name,
      address,
      options,
      rng: rng.fork(name),
      delegate: new CountingDelegate(index, world),
      encode: codec.encode,
      intern: codec.intern,
      slots,
      broadcastSlots: slots,
    });
  }

  step(nowMs: number, inputs: readonly SwimInput[]): SwimEffects {
    return this.swim.step(monotonicMs(nowMs), inputs);
  }
}

class CountingDelegate implements SwimDelegate {
  readonly #index: number;
  readonly #world: NodeWorld;

  constructor(index: number, world: NodeWorld) {
    this.#index = index;
    this.#world = world;
  }

  localMeta(): Uint8Array {
    return this.#world.meta;
  }
  userMessage(): void {
    return undefined;
  }
  broadcasts(): readonly Uint8Array[] {
    return nothingToSay;
  }
  localState(): Uint8Array {
    return nothing;
  }
  mergeState(): void {
    return undefined;
  }
  nodeJoined({ name }: SwimNode): void {
    this.#world.watcher.joined(this.#index, name);
  }
  nodeLeft({ name }: SwimNode): void {
    this.#world.watcher.gone(this.#index, name);
  }
  nodeUpdated(): void {
    return undefined;
  }
  aliveProblem(): undefined {
    return undefined;
  }
  mergeProblem(): undefined {
    return undefined;
  }
  conflict(): void {
    return undefined;
  }
  ackPayload(): Uint8Array {
    return nothing;
  }
  pingCompleted(): void {
    return undefined;
  }
}
