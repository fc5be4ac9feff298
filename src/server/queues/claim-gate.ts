/** Admits one claim to the log for each free item of a queue, however many workers ask for it. */
import type { ContenderId } from "../../state/locks/contenders.ts";
import { claimProgress, nextItem } from "../../state/queues/work-queue.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { CoordinationReply } from "../../wire/locks/structs.ts";
import { qualifiedId } from "../../domain/qualified-name.ts";

export class ClaimGate {
  /** The proposals in progress, by queue. No set is empty. */
  readonly #pending = new Map<string, Set<Promise<unknown>>>();

  async claim(
    scope: Scope,
    id: ContenderId,
    propose: () => Promise<CoordinationReply>,
  ): Promise<CoordinationReply> {
    const queue = qualifiedId(scope.namespace, id.Key);
    let pending = this.#pending.get(queue);
    // An earlier claim may fail, so only its outcome shows whether the queue is empty.
    while (pending !== undefined && nextItem(scope, id, pending.size) === undefined) {
      await Promise.allSettled(pending);
      pending = this.#pending.get(queue);
    }
    const found = claimProgress(scope, id);
    if (found.Status === "waiting") return found;
    const proposal = propose();
    pending ??= new Set();
    this.#pending.set(queue, pending.add(proposal));
    try {
      return await proposal;
    } finally {
      pending.delete(proposal);
      if (pending.size === 0) this.#pending.delete(queue);
    }
  }
}
