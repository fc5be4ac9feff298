/**
 * Distributed semaphore with up to `limit` holders.
 *
 *     PREFIX/SESSION   one key per contender or holder, acquired with its session
 *     PREFIX/.lock     {"Limit":2,"Holders":{"SESSION":true}}, updated by check-and-set
 *
 * A holder no longer counts once its session ends and its key is gone. Source: Consul's Go client, `api.Semaphore`.
 */
import { ProconsulError } from "../../lib/errors.ts";
import type { ReadOptions } from "../http/http-client.ts";
import { kvDelete, kvPut, kvRead, kvReadTree, type KvPair } from "../kv/kv.ts";
import { SessionLock } from "./session-lock.ts";
import { numberField, toRecord } from "../json/shape.ts";
import {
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
  readonly holders: ReadonlySet<string>;
  /** Index of the `.lock` key; 0 if absent. */
  readonly modifyIndex: number;
}

/** Returns one slot of the semaphore at `prefix`. Throws `LockError` for an invalid `spec`. */
export function semaphoreSlot(
  spec: { readonly prefix: string; readonly limit: number },
  options: LockOptions,
): SharedLock {
  return new SessionLock(new SemaphoreProtocol(spec, options), options);
}

export class SemaphoreProtocol implements LockProtocol {
  readonly noun = "Semaphore";
  readonly behavior = "delete";
  readonly hasLockDelay = false;
  readonly #prefix: string;
  readonly #limit: number;
  readonly #options: LockOptions;
  /** The session that has a contender key. */
  #entered = "";

  constructor(spec: { readonly prefix: string; readonly limit: number }, options: LockOptions) {
    if (spec.prefix === "") throw new LockError("missing prefix");
    if (spec.limit <= 0) throw new LockError("semaphore limit must be positive");
    this.#prefix = spec.prefix;
    this.#limit = spec.limit;
    this.#options = options;
  }

  async attempt(session: string, reading: ReadOptions & { readonly signal: AbortSignal }): Promise<Attempt> {
    const { signal } = reading;
    if (this.#entered !== session) await this.#enter(session, signal);
    const read = kvReadTree(this.#options.client, this.#prefix, reading);
    const { found, index } = await wrapLockError("failed to read prefix", read);
    const state = this.#state(found);
    if (state.limit !== this.#limit) {
      throw new LockError(`semaphore limit conflict (lock: ${state.limit}, local: ${this.#limit})`);
    }
    if (state.holders.has(session)) return { kind: "held", token: undefined };
    if (!found.some(({ Session }) => Session === session)) {
      // Others do not count a holder without its contender key.
      this.#entered = "";
      return { kind: "refused", retry: "later" };
    }
    if (state.holders.size >= state.limit) return { kind: "taken", index };
    const isSet = await this.#write({ ...state, holders: new Set([...state.holders, session]) }, signal);
    return isSet ? { kind: "held", token: undefined } : { kind: "refused", retry: "at-once" };
  }

  async check(session: string, reading: ReadOptions): Promise<HoldCheck> {
    const { found, index } = await kvReadTree(this.#options.client, this.#prefix, reading);
    const reason = "its session was invalidated or its keys were deleted";
    return { holds: this.#state(found).holders.has(session), index, reason };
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
    if (state.holders.size > 0) return "in-use";
    const deletion = { kind: "cas", key: this.#key(), modifyIndex: BigInt(state.modifyIndex) } as const;
    return (await wrapLockError("failed to remove semaphore", kvDelete(client, deletion)))
      ? "removed"
      : "in-use";
  }

  #key(): string {
    return joinKey(this.#prefix, lockKeyName);
  }

  async #enter(session: string, signal: AbortSignal): Promise<void> {
    const entry = {
      key: joinKey(this.#prefix, session),
      value: new Uint8Array(0),
      flags: semaphoreFlags,
      condition: { kind: "acquire", session },
    } as const;
    const what = "failed to make contender entry";
    const isMade = await wrapLockError(what, kvPut(this.#options.client, entry, { signal }));
    if (!isMade) throw new LockError(`${what}: <nil>`);
    this.#entered = session;
  }

  /** Removes `session` from the holders; false on a check-and-set conflict. */
  async #withdraw(session: string, signal: AbortSignal): Promise<boolean> {
    const { found } = await kvRead(this.#options.client, this.#key(), { signal });
    const state = decode(found, this.#limit);
    if (!state.holders.has(session)) return true;
    return this.#write(
      { ...state, holders: new Set([...state.holders].filter((id) => id !== session)) },
      signal,
    );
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

  /** Decodes the semaphore from the keys under its prefix, pruning dead holders. */
  #state(pairs: readonly KvPair[]): State {
    const found = pairs.find(({ Key }) => Key === this.#key());
    if (found !== undefined && found.Flags !== semaphoreFlags) {
      throw new LockError("Existing key does not match semaphore use");
    }
    const state = decode(found, this.#limit);
    const alive = new Set(pairs.map(({ Session }) => Session));
    return { ...state, holders: new Set([...state.holders].filter((id) => alive.has(id))) };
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
