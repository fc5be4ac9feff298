/**
 * Runs a chain of mirrors over three independent clusters, under partitions, crashes, freezes, and restores and wipes
 * of the source. Every server of a copy is checked after every command, and all copies must converge at the end.
 */
import type { HttpEndpoint } from "../../../src/client/http/transport.ts";
import { httpMirrorSources } from "../../../src/client/mirrors/mirror-source.ts";
import { stateMachine } from "../../../src/fsm/state-machine.ts";
import { must } from "../../../src/lib/assert.ts";
import { messageOf } from "../../../src/lib/errors.ts";
import { seededRng, type Rng } from "../../../src/lib/rng.ts";
import { type StateMachine, onCommandEnd } from "../../../src/ports/consensus.ts";
import type { OpenMirrorSource } from "../../../src/ports/mirror-source.ts";
import { kvs } from "../../../src/state/kv/tables.ts";
import { StateStore } from "../../../src/state/store/store.ts";
import {
  isSameKeys,
  mirroredPrefix,
  SourceHistory,
  stepOf,
  type Keys,
  type WriteMode,
} from "../../histories/mirror.ts";
import { Violation } from "../../raft/violation.ts";
import type { SimHost, HostWorld } from "../host.ts";
import { drawClusterPlan, healedNetwork, type ClusterPlan } from "../plan.ts";
import { HttpLink } from "./http-link.ts";
import { Waiter } from "../waiter.ts";
import { createWan, drawWanPlan } from "../wan.ts";
import { SimCluster } from "../../agents/cluster.ts";
import { collectBytes } from "../../../src/lib/bytes/byte-stream.ts";

/** Each cluster copies the one before it. */
const datacenters = ["dc1", "dc1", "dc1", "dc2", "dc2", "dc2", "dc3"];
const faults = ["source leader", "copy leader", "partition", "isolated leader", "restore", "wipe"] as const;
const stepMs = 50;
const writeTimeoutMs = 2_000;

export interface MirrorsOptions {
  /** Each fault once and briefly, for the test suite. */
  readonly brief?: boolean;
  readonly log?: ((line: string) => void) | undefined;
  /** Wraps the source, so that a test can show that the checker finds a fault in it. */
  readonly mutate?: (open: OpenMirrorSource) => OpenMirrorSource;
}

export interface MirrorsVerdict {
  readonly violations: readonly string[];
  /** Distinct states of the source that a copy has shown. */
  readonly stateCount: number;
}

export function runMirrorsSeed(seed: number, options: MirrorsOptions = {}): MirrorsVerdict {
  return new MirrorsRun(seed, options).run();
}

function keysOf(store: StateStore): Keys {
  const entries = kvs.all(store, mirroredPrefix);
  return new Map(entries.map(({ Key, Value }) => [Key, Buffer.from(Value ?? []).toString()]));
}

class MirrorsRun {
  readonly #cluster: SimCluster;
  readonly #options: MirrorsOptions;
  readonly #rng: Rng;
  readonly #link: HttpLink;
  readonly #history: SourceHistory;
  readonly #failures: string[] = [];
  readonly #waiter: Waiter;
  readonly #shownSteps = new Set<number | undefined>();
  #isWriting = true;
  #writeMode: WriteMode = "edit";

  constructor(seed: number, options: MirrorsOptions) {
    const rng = seededRng(seed);
    this.#options = options;
    this.#rng = rng.fork("faults");
    this.#history = new SourceHistory(rng.fork("writes"));
    const drawn = drawClusterPlan(seed, rng.fork("plan"));
    const plan: ClusterPlan = {
      ...drawn,
      datacenters,
      serverCount: datacenters.length,
      agentCount: 0,
      network: healedNetwork(drawn),
      hasAcls: false,
      raftMultiplier: 1,
    };
    const hostWorld: Partial<HostWorld> = {
      rng,
      watch: (host, machine, store) =>
        datacenters[host.index] === "dc1" ? machine : this.#check(host, machine, store),
      failed: ({ name }, error) => void this.#failures.push(`${name}: ${messageOf(error)}`),
      mirrorSources: (host, clock) => {
        const open = httpMirrorSources({
          clock,
          transports: { open: (endpoint) => this.#link.transport(host, this.#serverAt(endpoint)) },
        });
        return options.mutate?.(open) ?? open;
      },
    };
    this.#cluster = new SimCluster({ seed, plan, hostWorld, log: options.log });
    this.#cluster.network.wan = createWan(drawWanPlan(rng.fork("wan")), datacenters);
    this.#link = new HttpLink(this.#cluster.network, rng.fork("link"));
    this.#waiter = new Waiter({
      scheduler: this.#cluster.scheduler,
      stepMs,
      pass: (ms) => this.#pass(ms),
      failed: (text) => void this.#failures.push(text),
    });
  }

  run(): MirrorsVerdict {
    try {
      this.#start();
      for (let round = this.#options.brief === true ? 1 : 3; round > 0; round -= 1)
        for (const left = [...faults]; left.length > 0;)
          for (const fault of left.splice(this.#rng.below(left.length), 1)) this.#inject(fault);
      this.#isWriting = false;
      this.#pass(writeTimeoutMs);
      this.#waiter.until("all copies to equal the source", () => {
        const [first, ...others] = this.#cluster.servers.map(({ store }) => store && keysOf(store));
        return first !== undefined && others.every((keys) => isSameKeys(first, keys));
      });
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      this.#failures.push(error.message);
    }
    return { violations: this.#failures, stateCount: this.#shownSteps.size };
  }

  /** A restarted server replays its log, so each process has an observer of its own. */
  #check({ name }: SimHost, machine: StateMachine, store: StateStore): StateMachine {
    const observe = this.#history.observer();
    return {
      decode: (command) => machine.decode(command),
      snapshot: () => machine.snapshot(),
      load: () => machine.load(),
      apply: (index, command, decoded) =>
        onCommandEnd(machine.apply(index, command, decoded), () => {
          const keys = keysOf(store);
          const violation = observe(keys);
          if (violation !== undefined) this.#failures.push(`${name} at index ${index}: ${violation}`);
          this.#shownSteps.add(stepOf(keys));
        }),
    };
  }

  #start(): void {
    for (const host of this.#cluster.servers) this.#cluster.scheduler.after(0, undefined, () => host.start());
    this.#settle();
    for (const [source, copy] of [
      ["dc1", "dc2"],
      ["dc2", "dc3"],
    ] as const) {
      const From = this.#serversOf(source).map(({ address }) => `${address}:8500`);
      this.#waiter.complete(async () => {
        const body = JSON.stringify({ From, Prefix: mirroredPrefix });
        const status = await this.#link.put(this.#leaderOf(copy), "/v1/mirror/app", body);
        if (status !== 200) throw new Error(`the mirror was refused with status ${status}`);
      });
    }
    this.#write();
    this.#pass(2_000);
  }

  /** Writes at a random server, on top of the state that it has. A stale one makes the transaction fail. */
  #write(): void {
    if (!this.#isWriting) return;
    const host = this.#pick(this.#serversOf("dc1"));
    this.#cluster.scheduler.after(0, host.life, () => {
      if (host.store === undefined || host.core === undefined || !this.#isWriting) return;
      void this.#link.put(host, "/v1/txn", this.#history.plan(stepOf(keysOf(host.store)), this.#writeMode));
    });
    this.#cluster.scheduler.after(1 + this.#rng.below(400), undefined, () => this.#write());
  }

  #inject(fault: (typeof faults)[number]): void {
    const durationMs = this.#vary([3_000, 500, 15_000, 50_000]);
    this.#cluster.log(`FAULT ${fault} for ${durationMs} ms`);
    const side = fault === "copy leader" || (fault === "isolated leader" && this.#rng.chance(1, 2));
    const leader = this.#leaderOf(side ? "dc2" : "dc1");
    if (fault === "wipe") return this.#wipe(durationMs);
    if (fault === "restore") this.#restore(leader, durationMs);
    else if (fault === "partition") this.#cut(this.#serversOf("dc1"), this.#serversOf("dc2"));
    // The other cluster still reaches this leader, which does not know at once that it is deposed.
    else if (fault === "isolated leader") this.#cut([leader], this.#serversOf(datacenters[leader.index]));
    else if (this.#rng.chance(1, 3)) leader.stall(durationMs);
    else leader.crash(this.#rng.chance(1, 2));
    this.#pass(durationMs);
    this.#cluster.network.heal();
    for (const host of this.#cluster.servers)
      if (!host.isUp) this.#cluster.scheduler.after(0, undefined, () => host.start());
    this.#pass(this.#rng.below(3_000));
    this.#settle();
  }

  /** Empties the source and fills it again. The copies must keep their keys, and continue without an operator. */
  #wipe(durationMs: number): void {
    const stepAt = (datacenter: string, mode: WriteMode): number => {
      const { store } = must(this.#serversOf(datacenter)[0], "a cluster has servers");
      const keys = store && keysOf(store);
      return keys !== undefined && (keys.size === 1) === (mode === "wipe") ? (stepOf(keys) ?? -1) : -1;
    };
    this.#writeMode = "wipe";
    this.#waiter.until("the wipe", () => stepAt("dc1", "wipe") >= 0);
    this.#pass(durationMs);
    if (this.#rng.chance(1, 2)) {
      const leader = this.#leaderOf("dc2");
      leader.crash(false);
      this.#cluster.scheduler.after(0, undefined, () => leader.start());
    }
    const wipedStep = stepAt("dc1", "wipe");
    this.#writeMode = "refill";
    this.#waiter.until("the copies to continue", () => stepAt("dc3", "refill") > wipedStep);
    this.#writeMode = "edit";
    this.#settle();
  }

  /** Takes the source back by `ageMs`, sometimes while the copy is cut off. */
  #restore(leader: SimHost, ageMs: number): void {
    const consensus = must(leader.core?.consensus, "the leader runs");
    const store = new StateStore();
    let state: Uint8Array = new Uint8Array();
    this.#waiter.complete(async () => void (state = await collectBytes((await consensus.snapshot()).state)));
    stateMachine(store).restore(state);
    this.#pass(ageMs);
    if (this.#rng.chance(1, 2)) this.#cut(this.#serversOf("dc1"), this.#serversOf("dc2"));
    this.#history.restore(must(stepOf(keysOf(store)), "the source has a state"));
    this.#settle();
    const { core } = this.#leaderOf("dc1");
    this.#waiter.complete(() => must(core?.consensus, "the leader runs").restore([state]));
  }

  #cut(some: readonly SimHost[], others: readonly SimHost[]): void {
    for (const one of some)
      for (const other of others.filter((host) => host !== one)) {
        this.#cluster.network.cut(one.address, other.address);
        this.#cluster.network.cut(other.address, one.address);
      }
  }

  #pass(ms: number): void {
    this.#cluster.pass(ms);
    if (this.#failures.length > 0) throw new Violation("the run ends at its first violation");
  }

  /** Waits until every server votes, and each cluster agrees on its leader. */
  #settle(): void {
    this.#waiter.until("the leaders", () =>
      this.#cluster.servers.every(({ core, index }) => {
        const status = core?.consensus?.status();
        const peers = this.#serversOf(datacenters[index]);
        const leaders = peers.filter((peer) => peer.core?.consensus?.status().role === "leader");
        const voterCount = status?.servers.filter(({ voter }) => voter).length;
        return leaders.length === 1 && status?.leaderId === leaders[0]?.id && voterCount === peers.length;
      }),
    );
  }

  #serverAt(endpoint: HttpEndpoint): SimHost {
    const found = this.#cluster.servers.find(
      ({ address }) => endpoint.kind === "tcp" && address === endpoint.host,
    );
    return must(found, "a mirror names servers");
  }

  #serversOf(datacenter: string | undefined): readonly SimHost[] {
    return this.#cluster.servers.filter(({ index }) => datacenters[index] === datacenter);
  }

  #leaderOf(datacenter: string): SimHost {
    const leader = this.#serversOf(datacenter).find(
      ({ core }) => core?.consensus?.status().role === "leader",
    );
    return must(leader, "a settled cluster has a leader");
  }

  #pick<T>(values: readonly T[]): T {
    return must(values[this.#rng.below(values.length)], "there is a choice");
  }

  /** A brief run always takes the first value. */
  #vary<const T>(values: readonly T[]): T {
    return this.#pick(this.#options.brief === true ? values.slice(0, 1) : values);
  }
}
