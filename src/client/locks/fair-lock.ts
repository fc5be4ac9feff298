/** Locks that wait in the servers' queue. Their key is that of `key-lock.ts`, so both kinds exclude each other. */
import { queuedValueBytesMax } from "../../domain/kv-limits.ts";
import { readText, type ReadOptions } from "../http/http-client.ts";
import { apiRoute } from "../http/route.ts";
import { durationParameter } from "../http/duration-parameter.ts";
import { hasCoordination, requireCoordination } from "./support.ts";
import { KeyProtocol } from "./key-lock.ts";
import { readLocks } from "./lock-list.ts";
import { SessionLock } from "./session-lock.ts";
import {
  keyLockFlags,
  wrapLockError,
  type Attempt,
  type AttemptOptions,
  type LockOptions,
  type HoldCheck,
  type SharedLock,
} from "./shared-lock.ts";

/** Time for which a waiter stays in the queue after a response, so that nobody overtakes it before its next request. */
const betweenRequestsMs = 10_000;

export interface FairLockTarget {
  readonly key: string;
  /** Holders that may share the lock: `Infinity` for a read lock. Absent for an exclusive one. */
  readonly limit?: number | undefined;
}

/** An exclusive lock races for the key instead if the cluster has no queues, or its value is too large for them. */
export function fairLock(target: FairLockTarget, options: LockOptions): SharedLock {
  return new SessionLock(new QueuedProtocol(target, options), options);
}

class QueuedProtocol extends KeyProtocol {
  readonly #target: FairLockTarget;
  readonly #options: LockOptions;
  #isQueued = false;

  constructor(target: FairLockTarget, options: LockOptions) {
    super(target.key, options);
    this.#target = target;
    this.#options = options;
  }

  override async attempt(session: string, reading: AttemptOptions): Promise<Attempt> {
    const { signal, waitMs = 0 } = reading;
    // Only a failure repeats the checks.
    if (!this.#isQueued) {
      if (!(await wrapLockError("failed to read lock", this.#canQueue(signal)))) {
        return super.attempt(session, reading);
      }
      if (this.#target.limit === undefined) {
        // A free lock needs no queue, whose log commands keep older servers out.
        const plain = await super.attempt(session, { signal });
        if (plain.kind === "held" || waitMs <= 0) return plain;
      } else {
        // Throws for a key with another use.
        await this.inspect(session, { signal });
      }
    }
    this.#isQueued = false;
    const outcome = await wrapLockError("failed to acquire lock", this.#acquire(session, { waitMs, signal }));
    this.#isQueued = outcome.kind !== "held";
    return outcome;
  }

  override async check(session: string, reading: ReadOptions): Promise<HoldCheck> {
    const { key, limit } = this.#target;
    if (limit === undefined) return super.check(session, reading);
    const { found, index } = await readLocks(this.#options.client, key, { ...reading, session });
    const holds = found[0]?.Holders[0]?.LockDelay === "";
    return { holds, index, reason: "its session was invalidated, or its key was released or deleted" };
  }

  async #canQueue(signal: AbortSignal): Promise<boolean> {
    const { client, value } = this.#options;
    if (this.#target.limit === undefined) {
      return (value?.length ?? 0) <= queuedValueBytesMax && hasCoordination(client, { signal });
    }
    await requireCoordination(client, { signal });
    return true;
  }

  async #acquire(session: string, { waitMs = 0, signal }: AttemptOptions): Promise<Attempt> {
    const { key, limit } = this.#target;
    const { client, value: body = new Uint8Array(0) } = this.#options;
    const mode = limit === Infinity ? { shared: "" } : { limit: limit?.toString() };
    const query = {
      acquire: session,
      queue: durationParameter(waitMs > 0 ? waitMs + betweenRequestsMs : 0),
      wait: durationParameter(waitMs),
      flags: String(keyLockFlags),
      ...mode,
    };
    const reply = await client.request({ ...apiRoute("PUT /v1/kv/{key}", { key }), query, body, signal });
    if ((await readText(reply.body)).trim() !== "true") return { kind: "refused", retry: "at-once" };
    const token = reply.header("x-proconsul-index");
    if (token !== undefined) return { kind: "held", token: Number(token) };
    // A browser hides the header of another origin unless the agent exposes it.
    const holder = (await readLocks(client, key, { session, consistent: true, signal })).found[0]?.Holders[0];
    return holder?.LockDelay === ""
      ? { kind: "held", token: holder.Index }
      : { kind: "refused", retry: "at-once" };
  }
}
