/**
 * Clients that watch all keys with long blocking queries, to detect lost wakeups.
 *
 * A lost wakeup is silent, so the check is that every watcher has the final state once the cluster is idle.
 */
import { utf8ByteString } from "../../src/lib/bytes/byte-string.ts";
import { millisecondNs } from "../../src/lib/duration.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { kvsList } from "../../src/wire/rpc/methods.ts";
import { KeyRequest, type IndexedDirEntries } from "../../src/wire/kv/structs.ts";
import { Violation } from "../raft/violation.ts";
import type { SimHost } from "./host.ts";
import type { Scheduler } from "./scheduler.ts";

/** Longer than any run. */
const waitMs = 600_000;
const retryMs = 500;

export interface WatchersDeps {
  readonly scheduler: Scheduler;
  readonly rng: Rng;
  readonly servers: readonly SimHost[];
  readonly count: number;
  /** ACL token secret; "" if ACLs are disabled. */
  readonly secret: string;
  /** Reports a violation. */
  failed(error: Error): void;
}

export class Watchers {
  readonly #deps: WatchersDeps;
  /** Each watcher's last result, in the format of `stateOf`. */
  readonly #seen: string[] = [];
  #replyCount = 0;

  constructor(deps: WatchersDeps) {
    this.#deps = deps;
    for (let watcher = 0; watcher < deps.count; watcher += 1) {
      this.#seen.push("");
      this.#again(watcher, deps.rng.fork(`watcher ${watcher}`));
    }
  }

  get replyCount(): number {
    return this.#replyCount;
  }

  /** Describes a watcher that has not seen `state`; `undefined` if all have. */
  notSeen(state: string): string | undefined {
    const watcher = this.#seen.findIndex((seen) => seen !== state);
    return watcher < 0 ? undefined : `watcher ${watcher} has missed the last changes`;
  }

  #again(watcher: number, rng: Rng): void {
    this.#deps.scheduler.after(1 + rng.below(retryMs), undefined, () => {
      const { servers } = this.#deps;
      const host = servers[rng.below(servers.length)];
      const isStale = rng.chance(1, 2);
      if (host?.core === undefined) return this.#again(watcher, rng);
      this.#send({ watcher, rng, host, isStale, index: 0 });
    });
  }

  /** Repeats the blocking query until it fails or the server dies. */
  #send(watch: Watch): void {
    const { scheduler } = this.#deps;
    const { watcher, rng, host, isStale, index } = watch;
    const { life, core } = host;
    if (core === undefined || life === undefined) return this.#again(watcher, rng);
    let isOver = false;
    const giveUp = (): void => {
      if (isOver) return;
      isOver = true;
      this.#again(watcher, rng);
    };
    const watchLife = (): void => {
      if (life.isOver) giveUp();
      else if (!isOver) scheduler.after(retryMs, undefined, watchLife);
    };
    scheduler.after(retryMs, undefined, watchLife);
    const request = KeyRequest.make({
      Datacenter: "dc1",
      Token: this.#deps.secret,
      Key: utf8ByteString("k/"),
      AllowStale: isStale,
      MinQueryIndex: index,
      MaxQueryTime: waitMs * millisecondNs,
    });
    const onResponse = (reply: IndexedDirEntries): void => {
      scheduler.after(1, undefined, () => {
        if (isOver) return;
        isOver = true;
        this.#handleResponse(watch, reply);
      });
    };
    scheduler.after(1, life, () => void core.rpc.call(kvsList, request).then(onResponse, giveUp));
  }

  #handleResponse(watch: Watch, reply: IndexedDirEntries): void {
    this.#replyCount += 1;
    if (reply.Index < 1) this.#deps.failed(new Violation(`watch: a reply has index ${reply.Index}`));
    this.#seen[watch.watcher] = stateOf(reply.Entries ?? []);
    // Reset the index if it goes backwards, as it may with another server or an old leader.
    const index = reply.Index < watch.index ? 0 : reply.Index;
    this.#send({ ...watch, index });
  }
}

interface Watch {
  readonly watcher: number;
  readonly rng: Rng;
  readonly host: SimHost;
  readonly isStale: boolean;
  readonly index: number;
}

/** Serializes keys with their modify indexes. */
export function stateOf(entries: readonly { readonly Key: string; readonly ModifyIndex: number }[]): string {
  return entries.map(({ Key, ModifyIndex }) => `${Key}@${ModifyIndex}`).join(" ");
}
