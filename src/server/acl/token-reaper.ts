/**
 * Deletes expired tokens, which are already unusable. Runs on the leader.
 *
 * Source: Consul's acl_token_exp.go, which polls every second; this sleeps until the next expiration.
 */
import { isExpired, tokenExpirationMs } from "../../acl/token-expiration.ts";
import { aclTokens, tenantTokens, tokensByExpiry } from "../../state/acl/tables.ts";
import { aclWrites, proposeAcl } from "../../fsm/acl/acl-writes.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { WatchSet } from "../../state/store/watch.ts";
import type { AclToken } from "../../wire/structs/acl.ts";
import type { RootContext } from "../context.ts";
import { aclStamp } from "../change-stamp.ts";

/** Maximum timer delay, since the wall clock may be adjusted. */
const recheckMs = 60_000;
/** After the last batch, and after a failure. */
const pauseMs = 1000;
/** Stored size of one batch's tokens. The servers delete them in one step, whose duration grows with their links. */
const batchBytesMax = 64 * 1024;

type Ending = Pick<AclToken, "AccessorID" | "ExpirationTime">;

export interface TokenReaperOptions {
  readonly context: Pick<RootContext, "clock" | "consensus" | "expiryClock" | "store">;
  readonly log: Log;
  /** The `Local` values that this datacenter reaps: local tokens only, or all. */
  readonly localities: readonly boolean[];
}

export class TokenReaper {
  readonly #options: TokenReaperOptions;
  #timer: Disposable | undefined;
  #watching: Disposable | undefined;
  /** A batch is in flight and will itself trigger the watch. */
  #isBusy = false;
  /** Generation counter; cancels work begun before a stop. */
  #generation = 0;

  constructor(options: TokenReaperOptions) {
    this.#options = options;
  }

  start(): void {
    this.stop();
    this.#watch(this.#generation);
  }

  stop(): void {
    this.#generation += 1;
    this.#timer?.[Symbol.dispose]();
    this.#watching?.[Symbol.dispose]();
    this.#timer = undefined;
    this.#watching = undefined;
  }

  /** Re-arms on every change, since it may add a token that expires earlier. */
  #watch(generation: number): void {
    const { store } = this.#options.context;
    const set = new WatchSet();
    set.topic(aclTokens.table.topic);
    set.topic(tenantTokens.topic);
    this.#watching = store.watches.watch(set, () => {
      if (generation === this.#generation) this.#watch(generation);
    });
    if (!this.#isBusy) this.#arm(generation, 0);
  }

  #arm(generation: number, pause: number): void {
    const { clock } = this.#options.context;
    const next = this.#options.localities.flatMap((isLocal) => this.#ending(isLocal, 1));
    const endMs = Math.min(...next.map((token) => tokenExpirationMs(token) ?? Infinity));
    // A token expires after its last millisecond.
    const delayMs = Math.max(pause, Math.min(recheckMs, endMs + 1 - clock.wallMs()));
    this.#timer?.[Symbol.dispose]();
    this.#timer = endMs === Infinity ? undefined : clock.after(delayMs, () => void this.#reap(generation));
  }

  /** Returns the tokens that expire first, until they reach `bytesMax`. With `nowMs`, only those that have expired. */
  #ending(isLocal: boolean, bytesMax: number, nowMs = Infinity): readonly Ending[] {
    const found: Ending[] = [];
    let byteCount = 0;
    for (const row of tokensByExpiry(this.#options.context.store, isLocal)) {
      const token = { AccessorID: row.get("AccessorID"), ExpirationTime: row.get("ExpirationTime") };
      if (!isExpired(token, nowMs)) break;
      found.push(token);
      byteCount += row.bytes.length;
      if (byteCount >= bytesMax) break;
    }
    return found;
  }

  async #reap(generation: number): Promise<void> {
    const { context, log, localities } = this.#options;
    const nowMs = context.clock.wallMs();
    this.#isBusy = true;
    let pause = 0;
    let hasBacklog = false;
    for (const isLocal of localities) {
      const TokenIDs = this.#ending(isLocal, batchBytesMax, nowMs).map(({ AccessorID }) => AccessorID);
      if (TokenIDs.length === 0) continue;
      pause = pauseMs;
      const locality = isLocal ? "local" : "global";
      log.info("deleting expired ACL tokens", { amount: TokenIDs.length, locality });
      try {
        const Stamp = aclStamp(context, { cause: "expired" });
        await proposeAcl(context.consensus, aclWrites.deleteTokens, { TokenIDs, Stamp });
        hasBacklog ||= this.#ending(isLocal, 1, nowMs).length > 0;
      } catch (error) {
        if (generation === this.#generation) {
          log.error(`error reaping expired ${locality} ACL tokens`, { error: messageOf(error) });
        }
      }
    }
    this.#isBusy = false;
    if (this.#watching !== undefined) this.#arm(this.#generation, hasBacklog ? 0 : pause);
  }
}
