/** Test helpers for the node: a manual clock, a simple state machine and an in-process cluster. */
import type { SlicedWork } from "../../../lib/async/sliced-work.ts";
import { ManualClock } from "../../../lib/testing/manual-clock.ts";
import {
  PausedCommand,
  type ConsensusServer,
  type StateMachine,
  type StateCheck,
  type StateLoader,
} from "../../../ports/consensus.ts";
import { DecodeError } from "../../../lib/errors.ts";
import { silentLog } from "../../../lib/log.ts";
import { noMetrics } from "../../../lib/metrics.ts";
import { seededRng } from "../../../lib/rng.ts";
import { defaultRaftOptions, type RaftOptions } from "../../core/options.ts";
import { defaultNodeSettings, type NodeDeps, type NodeSettings } from "../driver.ts";
import { MemoryLogStore } from "../memory-log-store.ts";
import { MemorySnapshotStore } from "../memory-snapshot-store.ts";
import { MemoryNetwork } from "../transport/memory-transport.ts";
import { openRaftNode, type RaftNode, type RaftNodeOptions } from "../raft-node.ts";
import type { Transport } from "../transport/transport.ts";
import { wholeLoader } from "../../../ports/testing/whole-loader.ts";

const timeoutMs = 60_000;

/** Advances 1 ms at a time, so that real sockets and files get event loop iterations before timers fire. */
export class SteadyClock extends ManualClock {
  override get nextMs(): number {
    return this.monotonicMs() + 1;
  }
}

/** Runs ready callbacks and advances to the next timer until `condition` holds. Fails after 60 s of simulated time. */
export async function until(
  clock: ManualClock,
  condition: () => boolean,
  what = "the condition",
): Promise<void> {
  const endMs = clock.monotonicMs() + timeoutMs;
  for (;;) {
    for (let turn = 0; turn < 4; turn += 1) await new Promise((resolve) => setImmediate(resolve));
    if (condition()) return;
    const nowMs = clock.monotonicMs();
    if (nowMs >= endMs) throw new Error(`never: ${what}`);
    clock.advance(Math.max(1, Math.ceil(Math.min(clock.nextMs, endMs) - nowMs)));
  }
}

/** Advances the clock until the promise settles, and returns its result. */
export async function settled<T>(clock: ManualClock, promise: Promise<T>): Promise<T> {
  let isDone = false;
  const done = (): void => {
    isDone = true;
  };
  promise.then(done, done);
  await until(clock, () => isDone, "the promise settles");
  return promise;
}

const utf8 = new TextEncoder();
const fromUtf8 = new TextDecoder();

/** State machine that appends each command to a list and returns the list's length. */
export class ListMachine implements StateMachine {
  items: string[] = [];
  /** Decoded values passed to `apply`, by index. */
  readonly decoded = new Map<number, unknown>();
  prepareCount = 0;
  /** Called at each step of `prepare`, which continues until this returns false. */
  isSlow: (() => boolean) | undefined;
  /** Called at each turn of a command, which pauses until this returns false. */
  isPaused: ((item: string) => boolean) | undefined;

  apply(index: number, command: Uint8Array, decoded?: unknown): unknown {
    if (decoded !== undefined) this.decoded.set(index, decoded);
    const item = fromUtf8.decode(command);
    const turn = (): unknown =>
      this.isPaused?.(item) === true ? new PausedCommand(turn) : this.items.push(item);
    return turn();
  }
  /** Rejects commands that start with a zero byte. */
  decode(command: Uint8Array): undefined {
    if (command[0] === 0) throw new DecodeError("a command that begins with a zero");
    return undefined;
  }
  snapshot(): Iterable<Uint8Array> {
    const items = this.items.map((item, at) => `${at === 0 ? "" : ","}${JSON.stringify(item)}`);
    return ["[", ...items, "]"].map((text) => utf8.encode(text));
  }
  load(): StateLoader {
    return wholeLoader((state, check) => this.prepare(state, check));
  }
  *prepare(state: Uint8Array, check?: StateCheck): SlicedWork<() => void> {
    this.prepareCount += 1;
    while (this.isSlow?.() === true) yield;
    if (check !== undefined) yield* check(state, () => [state]);
    try {
      // A planner may still change the bytes.
      const parse = (): string[] => JSON.parse(fromUtf8.decode(state)) as string[];
      parse();
      return () => void (this.items = parse());
    } catch (error) {
      throw new DecodeError("not a list", { cause: error });
    }
  }
}

/** Encodes a string as a command. */
export const text = (value: string): Uint8Array => utf8.encode(value);

/** A test server and the stores that survive its restarts. */
export interface Member {
  readonly id: string;
  readonly address: string;
  readonly store: MemoryLogStore;
  readonly snapshots: MemorySnapshotStore;
  machine: ListMachine;
  node: RaftNode | undefined;
}

/** Runs `hook` before the store commits a restore's snapshot, when the leader has stopped its writes. */
export function beforeCommit({ snapshots }: Member, hook: () => Promise<void>): void {
  const stage = snapshots.stage.bind(snapshots);
  snapshots.stage = async (chunks) => {
    const staged = await stage(chunks);
    return { ...staged, commit: (metadata) => hook().then(() => staged.commit(metadata)) };
  };
}

export interface ClusterOptions {
  readonly raft?: Partial<RaftOptions>;
  readonly settings?: Partial<NodeSettings>;
  readonly clock?: ManualClock;
  readonly metrics?: NodeDeps["metrics"];
  readonly space?: (member: Member) => NodeDeps["space"];
  /** Overrides the in-memory network. */
  readonly transport?: (member: Member) => Transport;
}

/** Servers that share a clock and a network. The voters are bootstrapped together. */
export class TestCluster implements AsyncDisposable {
  readonly clock: ManualClock;
  readonly network = new MemoryNetwork();
  readonly members: Member[] = [];
  readonly failures: unknown[] = [];
  readonly #options: ClusterOptions;

  constructor(count: number, options: ClusterOptions = {}) {
    this.#options = options;
    this.clock = options.clock ?? new ManualClock();
    for (let number = 1; number <= count; number += 1) this.add(`n${number}`);
  }

  add(id: string): Member {
    const address = `${id}:8300`;
    const store = new MemoryLogStore();
    const member = {
      id,
      address,
      store,
      snapshots: new MemorySnapshotStore(this.clock),
      machine: new ListMachine(),
      node: undefined,
    };
    this.members.push(member);
    return member;
  }

  get servers(): readonly ConsensusServer[] {
    return this.members.map(({ id, address }) => ({ id, address, voter: true }));
  }

  async open(member: Member, extra: Partial<RaftNodeOptions> = {}): Promise<RaftNode> {
    member.machine = new ListMachine();
    const deps: NodeDeps = {
      machine: member.machine,
      store: member.store,
      snapshots: member.snapshots,
      space: this.#options.space?.(member),
      transport: this.#options.transport?.(member) ?? this.network.connect(member.address),
      clock: this.clock,
      rng: seededRng(this.members.indexOf(member) + 1),
      log: silentLog,
      metrics: this.#options.metrics ?? noMetrics,
      defer: (run) => setImmediate(run),
    };

    member.node = await openRaftNode(deps, {
      id: member.id,
      address: member.address,
      raft: { ...defaultRaftOptions, ...this.#options.raft },
      settings: { ...defaultNodeSettings, ...this.#options.settings },
      onFailed: (error) => this.failures.push(error),
      ...extra,
    });
    return member.node;
  }

  /** Opens all with one configuration and waits for a leader. */
  async start(): Promise<RaftNode> {
    const bootstrap = this.servers;
    for (const member of this.members) await this.open(member, { bootstrap });
    return this.leader();
  }

  async leader(): Promise<RaftNode> {
    const leading = (): RaftNode | undefined =>
      this.members.find(({ node }) => node?.status().role === "leader" && node.status().lastContactMs === 0)
        ?.node;
    await until(this.clock, () => leading() !== undefined, "somebody leads");
    return leading()!;
  }

  member(node: RaftNode): Member {
    return this.members.find((member) => member.node === node)!;
  }

  others(node: RaftNode): readonly Member[] {
    return this.members.filter((member) => member.node !== node);
  }

  settled<T>(promise: Promise<T>): Promise<T> {
    return settled(this.clock, promise);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { node } of this.members) await node?.close();
  }
}
