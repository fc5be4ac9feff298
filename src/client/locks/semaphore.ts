/**
 * Distributed semaphore with up to `limit` holders.
 *
 *     PREFIX/SESSION   one key per contender or holder, acquired with its session
 *     PREFIX/.lock     {"Limit":2,"Holders":{"SESSION":true}}, updated by check-and-set
 *
 * Source of the keys: Consul's Go client, `api.Semaphore`. It frees a slot as soon as the holder's session ends. Here a
 * lost holder keeps its slot until its contender key can be acquired, which the servers refuse during its lock delay.
 */
import { ProconsulError } from "../../lib/errors.ts";
import { parseGoDurationMs } from "../../lib/go/duration.ts";
import type { ReadOptions } from "../http/http-client.ts";
import { kvDelete, kvPut, kvReadTree, type KvPair } from "../kv/kv.ts";
import { unlessItFails } from "../sessions/session.ts";
import { defaultLockDelay } from "./lock-sessions.ts";
import { SessionLock } from "./session-lock.ts";
import { numberField, toRecord } from "../json/shape.ts";
import {
  flagsConflict,
  wrapLockError,
  joinKey,
  LockError,
  lockKeyName,
  type Attempt,
  type LockOptions,
  type HoldCheck,
  type LockProtocol,
  type SharedLock,
} from "./shared-lock.ts";
import { semaphoreFlags } from "../../domain/well-known-names.ts";

interface State {
  readonly limit: number;
  /** All listed sessions, including lost ones. */
  readonly holders: ReadonlySet<string>;
  /** Index of the `.lock` key; 0 if absent. */
  readonly modifyIndex: number;
}

interface Listing extends State {
  /** Holders without a contender key. */
  readonly lost: readonly string[];
}

/** Time between tests of a lock delay, whose end triggers no notification. */
const delayPollMs = 1_000;
/** Another program's list may name anything. Only such an ID leads to a contender key, not to `.lock` or `../a`. */
const sessionIdPattern = /^[\w-]+$/u;

/** Returns one slot of the semaphore at `prefix`. Throws `LockError` for an invalid `spec`. */
export function semaphoreSlot(
  spec: { readonly prefix: string; readonly limit: number },
  options: LockOptions,
): SharedLock {
  // A holder that is cut off works for up to its TTL, even if its session has ended.
  const { ttl } = options;
  const isTtlLonger = ttl !== undefined && parseGoDurationMs(ttl) > parseGoDurationMs(defaultLockDelay);
  const delayed = isTtlLonger ? { lockDelay: ttl, ...options } : options;
  return new SessionLock(new SemaphoreProtocol(spec, options), delayed);
}

export class SemaphoreProtocol implements LockProtocol {
  readonly noun = "Semaphore";
  readonly behavior = "delete";
  /** A waiter that is Consul's client ignores it. */
  readonly hasLockDelay = false;
  /** Cleaned as its keys are, and with a final slash unless it is the root. */
  readonly #prefix: string;
  readonly #limit: number;
  readonly #options: LockOptions;
  /** The session that has a contender key. */
  #entered = "";
  /** Time of the next test of lock delays; `undefined` if the last attempt did not wait for one. */
  #pollAtMs: number | undefined;

  constructor(spec: { readonly prefix: string; readonly limit: number }, options: LockOptions) {
    if (spec.prefix === "") throw new LockError("missing prefix");
    if (spec.limit <= 0) throw new LockError("semaphore limit must be positive");
    this.#prefix = joinKey(spec.prefix, lockKeyName).slice(0, -lockKeyName.length);
    this.#limit = spec.limit;
    this.#options = options;
  }

  async attempt(session: string, reading: ReadOptions & { readonly signal: AbortSignal }): Promise<Attempt> {
    const { signal, waitMs = 0 } = reading;
    const { client, clock } = this.#options;
    if (this.#entered !== session) {
      // A refusal means that the session has ended, and its own key has a lock delay. A renewal will report the end.
      if (!(await this.#acquireKey(session, session, signal))) return { kind: "refused", retry: "later" };
      this.#entered = session;
    }

    const pollInMs = (): number => (this.#pollAtMs ?? Infinity) - clock.monotonicMs();
    const read = kvReadTree(client, this.#prefix, {
      ...reading,
      waitMs: Math.min(waitMs, Math.max(1, pollInMs())),
    });
    const { found, index } = await wrapLockError("failed to read prefix", read);
    const state = this.#state(found);
    if (state.limit !== this.#limit) {
      throw new LockError(`semaphore limit conflict (lock: ${state.limit}, local: ${this.#limit})`);
    }
    if (!found.some(({ Session }) => Session === session)) {
      // Others do not count a holder without its contender key.
      this.#entered = "";
      return { kind: "refused", retry: "later" };
    }
    if (state.holders.has(session)) return { kind: "held", token: undefined };

    const holders = await this.#pollHolders(state, session, signal);
    if (holders.size >= state.limit) return { kind: "taken", index };
    const isSet = await this.#write({ ...state, holders: new Set([...holders, session]) }, signal);
    return isSet ? { kind: "held", token: undefined } : { kind: "refused", retry: "at-once" };
  }

  async check(session: string, reading: ReadOptions): Promise<HoldCheck> {
    const { found, index } = await kvReadTree(this.#options.client, this.#prefix, reading);
    const reason = "its session was invalidated or its keys were deleted";
    const { holders, lost } = this.#state(found);
    return { holds: holders.has(session) && !lost.includes(session), index, reason };
  }

  /** Leaves the contender key to the end of the session, which deletes it. */
  async release(session: string, signal: AbortSignal): Promise<void> {
    while (!(await this.#withdraw(session, signal)));
  }

  async destroy(): Promise<"removed" | "in-use"> {
    const { client } = this.#options;
    const { found } = await wrapLockError("failed to read prefix", kvReadTree(client, this.#prefix));
    const state = this.#state(found);
    if (state.modifyIndex === 0) return "removed";
    // Deleting the list would also free the slot of a lost holder.
    if (state.holders.size > 0) return "in-use";
    const deletion = { kind: "cas", key: this.#key(), modifyIndex: BigInt(state.modifyIndex) } as const;
    return (await wrapLockError("failed to remove semaphore", kvDelete(client, deletion)))
      ? "removed"
      : "in-use";
  }

  #key(): string {
    return this.#prefix + lockKeyName;
  }

  /** Acquires the contender key of `owner` for `session`. */
  #acquireKey(owner: string, session: string, signal: AbortSignal): Promise<boolean> {
    const entry = {
      key: this.#prefix + owner,
      value: new Uint8Array(0),
      flags: semaphoreFlags,
      condition: { kind: "acquire", session },
    } as const;
    return wrapLockError("failed to make contender entry", kvPut(this.#options.client, entry, { signal }));
  }

  /** Like `#prune`, but not at each change under the prefix, since the leader logs every refusal. */
  async #pollHolders(state: Listing, session: string, signal: AbortSignal): Promise<ReadonlySet<string>> {
    const { clock } = this.#options;
    if (state.lost.length > 0 && clock.monotonicMs() < (this.#pollAtMs ?? 0)) return state.holders;
    const holders = await this.#prune(state, session, signal);
    this.#pollAtMs = state.lost.some((id) => holders.has(id)) ? clock.monotonicMs() + delayPollMs : undefined;
    return holders;
  }

  /** Returns the holders without the lost ones whose lock delay is over. */
  async #prune(state: Listing, session: string, signal: AbortSignal): Promise<ReadonlySet<string>> {
    const holders = new Set(state.holders);
    for (const id of state.lost) {
      if (sessionIdPattern.test(id)) {
        if (!(await this.#acquireKey(id, session, signal))) continue;
        const deletion = kvDelete(this.#options.client, { kind: "key", key: this.#prefix + id }, { signal });
        await wrapLockError("failed to remove contender entry", deletion);
      }
      holders.delete(id);
    }
    return holders;
  }

  /** Removes `session` from the holders, and lost ones for the sake of `destroy`. False on a check-and-set conflict. */
  async #withdraw(session: string, signal: AbortSignal): Promise<boolean> {
    const state = this.#state((await kvReadTree(this.#options.client, this.#prefix, { signal })).found);
    if (!state.holders.has(session)) return true;
    // A session that has ended can acquire no key.
    const holders = new Set((await unlessItFails(this.#prune(state, session, signal))) ?? state.holders);
    holders.delete(session);
    return this.#write({ ...state, holders }, signal);
  }

  #write({ limit, holders, modifyIndex }: State, signal: AbortSignal): Promise<boolean> {
    const sorted = [...holders].sort();
    const text = JSON.stringify({
      Limit: limit,
      Holders: Object.fromEntries(sorted.map((id) => [id, true])),
    });
    const write = kvPut(
      this.#options.client,
      {
        key: this.#key(),
        value: new TextEncoder().encode(text),
        flags: semaphoreFlags,
        condition: { kind: "cas", modifyIndex: BigInt(modifyIndex) },
      },
      { signal },
    );
    return wrapLockError("failed to update lock", write);
  }

  /** Decodes the semaphore from the keys under its prefix. */
  #state(pairs: readonly KvPair[]): Listing {
    const found = pairs.find(({ Key }) => Key === this.#key());
    if (found !== undefined && found.Flags !== semaphoreFlags) {
      throw flagsConflict(found, "semaphore");
    }
    const state = decode(found, this.#limit);
    const alive = new Set(pairs.map(({ Session }) => Session));
    return { ...state, lost: [...state.holders].filter((id) => !alive.has(id)) };
  }
}

function decode(pair: KvPair | undefined, limit: number): State {
  const modifyIndex = pair?.ModifyIndex ?? 0;
  if (pair === undefined || pair.Value.length === 0) return { limit, holders: new Set(), modifyIndex };
  try {
    const record = toRecord(JSON.parse(new TextDecoder().decode(pair.Value)));
    const ids = Object.keys(toRecord(record["Holders"], "Holders"));
    return { limit: numberField(record, "Limit"), holders: new Set(ids), modifyIndex };
  } catch (error) {
    if (!(error instanceof SyntaxError) && !(error instanceof ProconsulError)) throw error;
    throw new LockError(`lock decoding failed: ${error.message}`, { cause: error });
  }
}
