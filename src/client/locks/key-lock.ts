/**
 * Distributed lock on one key, held by the session that acquired it.
 *
 * The key's flags distinguish locks from semaphores and other uses. Source: Consul's Go client, `api.Lock`.
 */
import type { ReadOptions } from "../http/http-client.ts";
import { kvDelete, kvPut, kvRead, type KvCondition } from "../kv/kv.ts";
import { SessionLock } from "./session-lock.ts";
import {
  wrapLockError,
  type SharedLock,
  flagsConflict,
  keyLockFlags,
  type Attempt,
  type AttemptOptions,
  type LockOptions,
  type HoldCheck,
  type LockProtocol,
} from "./shared-lock.ts";

/** Explains a loss by the key's current session; `undefined` if there is no key. */
function lossReason(holder: string | undefined): string {
  if (holder === undefined) return "its key was deleted";
  return holder === "" ? "its session was invalidated or released it" : `session ${holder} took it`;
}

/** Returns the lock on `key`. It has no queue: all waiters race for each release. */
export function keyLock(key: string, options: LockOptions): SharedLock {
  return new SessionLock(new KeyProtocol(key, options), options);
}

export class KeyProtocol implements LockProtocol {
  readonly noun = "Lock";
  readonly hasLockDelay = true;
  readonly #key: string;
  readonly #options: LockOptions;

  constructor(key: string, options: LockOptions) {
    this.#key = key;
    this.#options = options;
  }

  async attempt(session: string, reading: AttemptOptions): Promise<Attempt> {
    const { signal } = reading;
    const before = await this.inspect(session, reading);
    if (before !== undefined) return before;
    await wrapLockError("failed to acquire lock", this.#put({ kind: "acquire", session }, signal));
    // Without a holder, either a lock delay is in force or the winner has already released.
    return (await this.inspect(session, { consistent: true, signal })) ?? { kind: "refused", retry: "later" };
  }

  async check(session: string, reading: ReadOptions): Promise<HoldCheck> {
    const { found, index } = await kvRead(this.#options.client, this.#key, reading);
    return { holds: found?.Session === session, index, reason: lossReason(found?.Session) };
  }

  async release(session: string, signal: AbortSignal): Promise<void> {
    await wrapLockError("failed to release lock", this.#put({ kind: "release", session }, signal));
  }

  async destroy(): Promise<"removed" | "in-use"> {
    const { client } = this.#options;
    const { found } = await wrapLockError("failed to read lock", kvRead(client, this.#key));
    if (found === undefined) return "removed";
    if (found.Flags !== keyLockFlags) throw flagsConflict(found, "lock");
    if (found.Session !== "") return "in-use";
    const deletion = { kind: "cas", key: this.#key, modifyIndex: BigInt(found.ModifyIndex) } as const;
    return (await wrapLockError("failed to remove lock", kvDelete(client, deletion))) ? "removed" : "in-use";
  }

  /** Returns `undefined` if the key has no holder. */
  protected async inspect(session: string, reading: AttemptOptions): Promise<Attempt | undefined> {
    const { client } = this.#options;
    const { found, index } = await wrapLockError("failed to read lock", kvRead(client, this.#key, reading));
    if (found !== undefined && found.Flags !== keyLockFlags) throw flagsConflict(found, "lock");
    if (found === undefined || found.Session === "") return undefined;
    // A later holder always has a higher write index, even if the key was deleted in between.
    return found.Session === session ? { kind: "held", token: found.ModifyIndex } : { kind: "taken", index };
  }

  #put(condition: KvCondition, signal: AbortSignal): Promise<boolean> {
    const value = this.#options.value ?? new Uint8Array(0);
    return kvPut(this.#options.client, { key: this.#key, value, flags: keyLockFlags, condition }, { signal });
  }
}
