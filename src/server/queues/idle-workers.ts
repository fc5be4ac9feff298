/**
 * Wakes one idle worker of a queue for each free item, the longest waiting first.
 *
 * A woken worker has an offer until its claim ends. If that takes too long, as when its agent has failed, all the
 * others wake. An offer reserves nothing: the log decides who gets an item.
 */
import { qualifiedId } from "../../domain/qualified-name.ts";
import type { Clock } from "../../lib/clock.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import type { ContenderId } from "../../state/locks/contenders.ts";
import { nextItem } from "../../state/queues/work-queue.ts";
import type { Scope } from "../../state/store/scope.ts";
import { WatchSet } from "../../state/store/watch.ts";

const offerMs = 250;

interface Worker {
  readonly scope: Scope;
  readonly clock: Clock;
  readonly id: ContenderId;
  wake(): void;
}

interface Queue {
  readonly name: string;
  readonly workers: Set<Worker>;
  /** The timeout of each offer, by session. */
  readonly offers: Map<string, Disposable>;
  watching?: Disposable;
  isScheduled?: boolean;
}

export class IdleWorkers {
  readonly #queues = new Map<string, Queue>();

  /** Wakes the worker at most once, and never synchronously. */
  add(worker: Worker): Disposable {
    const name = qualifiedId(worker.scope.namespace, worker.id.Key);
    const queue = getOrCreate(this.#queues, name, (): Queue => ({
      name,
      workers: new Set(),
      offers: new Map(),
    }));
    queue.workers.add(worker);
    this.endOffer(worker.scope, worker.id);
    return {
      [Symbol.dispose]: () => {
        if (queue.workers.delete(worker)) this.#schedule(queue);
      },
    };
  }

  /** Passes the session's item to the next worker, if it is still free. */
  endOffer(scope: Scope, { Key, Session }: ContenderId): void {
    const queue = this.#queues.get(qualifiedId(scope.namespace, Key));
    if (queue === undefined) return;
    queue.offers.get(Session)?.[Symbol.dispose]();
    queue.offers.delete(Session);
    this.#schedule(queue);
  }

  /** Defers the work, because a watch fires within a commit. */
  #schedule(queue: Queue): void {
    if (queue.isScheduled === true) return;
    queue.isScheduled = true;
    void Promise.resolve().then(() => this.#offerItems(queue));
  }

  #offerItems(queue: Queue): void {
    const { workers, offers } = queue;
    queue.isScheduled = false;
    queue.watching?.[Symbol.dispose]();
    for (const worker of workers) {
      const { scope, clock, id } = worker;
      const watch = new WatchSet();
      if (nextItem(scope.recording(watch), id, offers.size) === undefined) {
        queue.watching = scope.watches.watch(watch, () => this.#schedule(queue));
        return;
      }
      getOrCreate(offers, id.Session, () => clock.after(offerMs, () => this.#expire(queue, worker)));
      workers.delete(worker);
      worker.wake();
    }
    if (offers.size === 0) this.#queues.delete(queue.name);
  }

  #expire({ workers }: Queue, { scope, id }: Worker): void {
    this.endOffer(scope, id);
    if (nextItem(scope, id) === undefined) return;
    for (const worker of workers) worker.wake();
    workers.clear();
  }
}
