/** Writes keys with a TTL, and checks that none expires early and that all expire, whatever the wall clocks show. */
import { utf8ByteString } from "../../../src/lib/bytes/byte-string.ts";
import { millisecondNs } from "../../../src/lib/duration.ts";
import type { Rng } from "../../../src/lib/rng.ts";
import { timeOriginIndex } from "../../../src/server/quorum/time-sync.ts";
import { kvs } from "../../../src/state/kv/tables.ts";
import type { StateStore } from "../../../src/state/store/store.ts";
import { kvsApply } from "../../../src/wire/rpc/methods.ts";
import { DirEntry, KVSRequest } from "../../../src/wire/kv/structs.ts";
import { Violation } from "../../raft/violation.ts";
import { leaderOf } from "../convergence.ts";
import type { SimHost } from "../host.ts";
import type { Scheduler } from "../scheduler.ts";

const prefix = "ttl/";
/** Well above the grace period after an election, which would hide an early expiry. */
const ttlMsMax = 60_000;
const roundingMs = 10;
const hourMs = 3_600_000;

interface Deps {
  readonly scheduler: Scheduler;
  readonly hosts: readonly SimHost[];
  readonly rng: Rng;
  readonly secret: string;
}

interface Write {
  readonly sentMs: number;
  readonly ttlMs: number;
  /** The store in which the key was last seen, with its index there, and the error of the first leader's clock. */
  seen?: { readonly store: StateStore; readonly index: number; readonly clockErrorMs: number };
}

export class ExpiryScenario {
  /** Number of keys that lived for their TTL, although the leaders' clocks differed by over an hour meanwhile. */
  skewedCount = 0;
  readonly #deps: Deps;
  readonly #writes = new Map<string, Write>();
  #count = 0;
  #isStopped = false;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#write();
  }

  /** Throws `Violation`. */
  check(): void {
    const leader = leaderOf(this.#deps.hosts.filter(({ isServer }) => isServer));
    const store = leader?.store;
    if (leader === undefined || store === undefined) return;
    const { errorMs } = leader.wallClock;
    for (const [key, write] of this.#writes) {
      const { seen, sentMs, ttlMs } = write;
      const index = kvs.get(store, key)?.CreateIndex;
      if (index !== undefined) write.seen = { store, index, clockErrorMs: seen?.clockErrorMs ?? errorMs };
      // Another store may not have the key yet.
      if (index !== undefined || seen?.store !== store) continue;
      this.#writes.delete(key);
      // The stated limit: no server that the leader could reach knew the cluster time.
      if (timeOriginIndex(store) > seen.index) continue;
      const livedMs = this.#deps.scheduler.nowMs - sentMs;
      if (livedMs * (1 + leader.plan.skew / 1_000) + roundingMs < ttlMs)
        throw new Violation(`expiry: ${key} with a TTL of ${ttlMs} ms was deleted after ${livedMs} ms`);
      if (Math.abs(errorMs - seen.clockErrorMs) > hourMs) this.skewedCount += 1;
    }
  }

  /** Stops writing, and returns a reason while keys remain. */
  finish(): string | undefined {
    this.#isStopped = true;
    const store = leaderOf(this.#deps.hosts.filter(({ isServer }) => isServer))?.store;
    if (store === undefined) return "nobody leads";
    const [left] = kvs.scan(store).valuesWithPrefix(prefix);
    return left === undefined ? undefined : `${left.Key} has not expired`;
  }

  #write(): void {
    if (this.#isStopped) return;
    const { scheduler, hosts, rng, secret: Token } = this.#deps;
    scheduler.after(1 + rng.below(2_000), undefined, () => this.#write());
    const { core, life } = hosts[rng.below(hosts.length)] as SimHost;
    if (core === undefined || life === undefined) return;
    const [key, ttlMs] = [`${prefix}${(this.#count += 1)}`, 1_000 + rng.below(ttlMsMax)];
    const DirEnt = DirEntry.make({ Key: utf8ByteString(key) });
    const request = KVSRequest.make({
      Datacenter: "dc1",
      Op: "set",
      DirEnt,
      Token,
      TTL: ttlMs * millisecondNs,
    });
    this.#writes.set(key, { sentMs: scheduler.nowMs, ttlMs });
    // A write that fails may still be applied, and is checked like any other.
    scheduler.after(0, life, () => void core.rpc.call(kvsApply, request).catch(() => undefined));
  }
}
