/**
 * Log commands that may write keys.
 *
 * Each declares the keys that it touches, its feature, its TTLs and its receipt. The leader derives its checks
 * from that (`server/kv/key-write.ts`), and `keyCommand` derives the bookkeeping around `apply`.
 * `propose` rejects the type.
 */
import type { Command } from "../command.ts";
import type { TxnRequest, TxnResponse } from "../../wire/txn/structs.ts";
import type { ChangeStamp } from "../../wire/kv/structs.ts";
import type { StateStore } from "../../state/store/store.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { Scope } from "../../state/store/scope.ts";
import { recordLogUse } from "../../state/cluster/log-use.ts";
import { recordReceipt } from "../../state/txn/receipts.ts";
import { isCompactionNear, recordingKeys, startsCompaction } from "../../state/kv/history.ts";
import { type MaybeSliced, afterWork } from "../../lib/async/sliced-work.ts";
import type { Feature } from "../../wire/gossip/features.ts";
import type { WriteTarget } from "../../wire/rpc/method.ts";
import { withDeclaredLevel } from "./declared-level.ts";

/** A key, or all keys with a prefix, that a command may write. */
export interface Touch extends Omit<WriteTarget, "effect"> {
  readonly name: ByteString;
  readonly extent: "key" | "tree";
  /** Position of the operation in a transaction. */
  readonly opIndex?: number;
}

/** The fields that the leader sets in the body of a key command. */
export interface LeaderFields extends Partial<Pick<TxnRequest, "Token" | "IdempotencyKey" | "Idempotency">> {
  readonly Stamp: ChangeStamp | null;
}

/** The body of a key command, as a proposer builds it. */
export type Draft<Body> = Omit<Body, keyof LeaderFields>;

export interface KeyRules<Body, Result> {
  /** Lists the keys that the body names for writing. Omits those that follow from the state, as a session's. */
  touches(body: Draft<Body>): readonly Touch[];
  /** The leader refuses the command while a server lacks this. Applying the command records its use. */
  feature?(body: Draft<Body>): Feature | undefined;
  /** Tests if the operation never writes keys. It gets no stamp, and leaves the history alone. */
  isKeyless?(body: Draft<Body>): boolean;
  /** Replaces each TTL and each given expiry with `expiryOf(ttlNs)`. */
  withExpiries?(body: Draft<Body>, expiryOf: (ttlNs: number) => number): Draft<Body>;
  /** Present if a repetition with the same idempotency key can be answered from a receipt. */
  readonly receipt?: {
    /** Returns `undefined` if the command failed, which leaves the idempotency key unused. */
    responseOf(result: Result): TxnResponse | undefined;
    resultOf(response: TxnResponse): Result;
  };
}

export interface KeyCommand<Body extends LeaderFields, Result> extends Omit<
  Command<Body, Result>,
  "keys" | "feature"
> {
  readonly keys: KeyRules<Body, Result>;
}

interface Declaration<Body, Result>
  extends
    Pick<Command<Body, Result>, "type" | "codec" | "isSparse" | "isLong" | "apply">,
    KeyRules<Body, Result> {
  /**
   * Calls `write` with the namespaces whose keys the command writes, or refuses it. The first keeps the receipt. By
   * default, that is the namespace of the command.
   */
  enter?(
    store: StateStore,
    body: Body,
    write: (keysOf: readonly Scope[]) => MaybeSliced<Result>,
  ): MaybeSliced<Result>;
}

/** Declares a key command. Its `apply` runs with the stamp, between the record of its feature and its receipt. */
export function keyCommand<Body extends LeaderFields & Partial<Pick<TxnRequest, "Ops">>, Result>({
  type,
  codec,
  isSparse = false,
  isLong = () => false,
  apply,
  enter,
  ...keys
}: Declaration<Body, Result>): KeyCommand<Body, Result> {
  return {
    type,
    codec: withDeclaredLevel(codec, (body) => keys.feature?.(body)),
    isSparse,
    isLong: (scope, body) =>
      isLong(scope, body) || (isCompactionNear(scope) && startsCompaction(scope, keys.touches(body))),
    keys,
    apply: (store, index, body) => {
      const marker = keys.feature?.(body)?.marker;
      if (marker !== undefined) recordLogUse(store, index, marker);
      if (keys.isKeyless?.(body) === true) return apply(store, index, body);

      const write = (keysOf: readonly Scope[]): MaybeSliced<Result> => {
        const outcome = recordingKeys(store, { index, stamp: body.Stamp, keysOf }, () =>
          apply(store, index, body),
        );
        const { Idempotency = null } = body;
        if (Idempotency === null) return outcome;
        return afterWork(outcome, (result: Result) => {
          const response = keys.receipt?.responseOf(result);
          const { Ops = null } = body;
          if (response !== undefined) recordReceipt(keysOf[0] ?? store, { Idempotency, Ops }, response);
          return result;
        });
      };

      return enter === undefined ? write([store]) : enter(store, body, write);
    },
  };
}
