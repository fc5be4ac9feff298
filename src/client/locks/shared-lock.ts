/**
 * Interfaces and helpers shared by locks and semaphores.
 *
 * The keys match Consul's Go client, so its locks and ours exclude each other.
 */
import { semaphoreFlags } from "../../domain/well-known-names.ts";
import type { BaseClock } from "../../lib/clock.ts";
import { ProconsulError } from "../../lib/errors.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";

/** A lock or one semaphore slot. Every method rejects with a `ProconsulError`. */
export interface SharedLock {
  /**
   * Waits for the lock. Returns a signal that aborts when the lock is lost, or `undefined` on cancellation or timeout.
   */
  acquire(stop: AbortSignal): Promise<AbortSignal | undefined>;
  /** Fencing token of the current acquisition; `undefined` if none is held, or the protocol has no tokens. */
  readonly token: number | undefined;
  /** Aborts the holder's signal if its safe time is over. After a pause of the process, the timer for that is late. */
  checkDeadline(): void;
  release(): Promise<void>;
  /** Deletes the lock's key unless it is in use. */
  destroy(): Promise<"removed" | "in-use">;
}

export interface LockOptions {
  readonly client: HttpClient;
  readonly clock: BaseClock;
  readonly sessionName: string;
  /** Acquisition timeout; waits forever if absent. */
  readonly tryMs: number | undefined;
  /** Consecutive monitoring failures tolerated before the lock counts as lost. If absent, only time limits them. */
  readonly monitorRetryCount: number | undefined;
  /** If absent, a failed request fails the acquisition or the release, and the holder relies on the TTL alone. */
  readonly outages?: OutagePolicy;
  /** Value of the lock's key; empty if absent. */
  readonly value?: Uint8Array;
  /** Session TTL as a Go duration; 15 s if absent. */
  readonly ttl?: string;
  /** See `NewSession`. */
  readonly lockDelay?: string;
}

/** Makes a lock outlast outages of the agent, and give up before others can acquire it. See `safe-time.ts`. */
export interface OutagePolicy {
  /** Time that the holder needs to stop after its signal aborts. */
  readonly stopMs: number;
  /** Time for which a release is retried. */
  readonly releaseMs: number;
  /** True if the client has other agents, so that the session should outlast its node. */
  readonly hasFailover: boolean;
  /** Returns the delay before a retry; `retry` counts from 0. */
  retryMs(retry: number): number;
  /** Reports whether a waiter also retries an outage before its first session. Otherwise that fails the acquisition. */
  waitsFromStart?(): boolean;
  /** Continues a release that an outage has outlasted. Its timers must not keep the process alive. */
  readonly backgroundClock?: BaseClock;
  /** Called for each failure that a waiter retries. */
  onRetry?(error: ProconsulError): void;
  /** Called when a waiter replaces a session that has ended. */
  onSessionEnd?(id: string): void;
}

/** A lock operation failed. Messages match Consul's. */
export class LockError extends ProconsulError {
  readonly code = "lock";
}

/** Flags of a key that is a lock. */
export const keyLockFlags = 0x2ddc_cbc0_58a5_0c18n;

/** Returns the error for a key whose flags are not those of `use`. */
export function flagsConflict(
  { Key, Flags }: { readonly Key: string; readonly Flags: bigint },
  use: "lock" | "semaphore",
): LockError {
  const conflict = `Existing key does not match ${use} use`;
  // A key of the other kind must keep its flags.
  if (Flags === keyLockFlags || Flags === semaphoreFlags) return new LockError(conflict);

  const wanted = use === "lock" ? keyLockFlags : semaphoreFlags;
  return new LockError(
    `${conflict}: ${JSON.stringify(Key)} has the flags ${Flags}, and a ${use} needs ${wanted}. ` +
      `If it is another program's ${use}, make that program write these flags, and delete the key once it is free`,
  );
}

/** Name of the coordination key under a prefix. */
export const lockKeyName = ".lock";

/** Joins and cleans a key like Go's `path.Join`. Hand-written because browsers have no `node:path`. */
export function joinKey(prefix: string, name: string): string {
  const parts: string[] = [];
  for (const part of `${prefix}/${name}`.split("/")) {
    if (part === ".." && parts.length > 0 && parts.at(-1) !== "..") parts.pop();
    else if (part !== "" && part !== "." && !(part === ".." && prefix.startsWith("/"))) parts.push(part);
  }
  return (prefix.startsWith("/") ? "/" : "") + parts.join("/");
}

/** Awaits `work`, wrapping a failure in a `LockError` prefixed with `what`. */
export async function wrapLockError<Value>(what: string, work: Promise<Value>): Promise<Value> {
  try {
    return await work;
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    throw new LockError(`${what}: ${error.message}`, { cause: error });
  }
}

/** Result of one acquisition attempt. */
export type Attempt =
  | { readonly kind: "held"; readonly token: number | undefined }
  /** Held by another session; block on this index. */
  | { readonly kind: "taken"; readonly index: string }
  /** Not held, but the acquisition failed: a lock delay, a lost race or a timeout in the queue. */
  | { readonly kind: "refused"; readonly retry: "at-once" | "later" };

export type AttemptOptions = ReadOptions & { readonly signal: AbortSignal };

/** `reason` explains why the session does not hold the lock. */
export interface HoldCheck {
  readonly holds: boolean;
  readonly index: string;
  readonly reason: string;
}

/** The requests of one kind of lock. Each may be repeated after a failure whose outcome is unknown. */
export interface LockProtocol {
  /** Begins error messages. */
  readonly noun: "Lock" | "Semaphore";
  /** Deletes the session's keys when it ends. */
  readonly behavior?: "delete";
  /** False if others may acquire as soon as the holder's session ends. */
  readonly hasLockDelay: boolean;
  /** Tries to acquire, blocking for at most `reading.waitMs`. */
  attempt(session: string, reading: AttemptOptions): Promise<Attempt>;
  /** Reads whether the session holds the lock. Absent if there is nothing to lose. */
  check?(session: string, reading: ReadOptions): Promise<HoldCheck>;
  /** Time before the first `check`, which spares a brief holder that request. */
  readonly firstCheckMs?: number;
  /** Releases the lock or leaves its queue. Does nothing if the session neither holds nor waits. */
  release(session: string, signal: AbortSignal): Promise<void>;
  /** Absent if the protocol leaves no key of its own. */
  destroy?(): Promise<"removed" | "in-use">;
}
