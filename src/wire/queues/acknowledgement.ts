import { parentOfSequenceKey, sequenceDigits } from "../../domain/sequence-keys.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { DirEntry } from "../kv/structs.ts";
import { TxnKVOp, TxnOp } from "../txn/structs.ts";
import type { AdvanceRequest, Claim } from "./structs.ts";

/** Returns the transaction that acknowledges an item. Stored receipts have its digest. */
export function acknowledgementOps({ Key, Session }: Pick<DirEntry, "Key" | "Session">): readonly TxnOp[] {
  const DirEnt = DirEntry.make({ Key, Session });
  return ["check-session", "delete"].map((Verb) => TxnOp.make({ KV: TxnKVOp.make({ Verb, DirEnt }) }));
}

/** Returns the prefix of an item's queue; "" for any other key. */
export function queueOf({ Key }: Pick<DirEntry, "Key">): ByteString {
  return (parentOfSequenceKey(Key) ?? "") as ByteString;
}

export function claimsOf({
  Key,
  Session,
  Also,
}: Pick<AdvanceRequest, keyof Claim | "Also">): readonly Claim[] {
  return Also === null ? [{ Key, Session }] : [{ Key, Session }, ...Also];
}

/** Parses `NUMBER.SESSION`, a value of `?also`, as a claim in the queue of the item `key`. */
export function parseFurtherClaim(key: string, text: string): Claim | undefined {
  const [number, Session] = [text.slice(0, sequenceDigits), text.slice(sequenceDigits + 1)];
  const queue = parentOfSequenceKey(key);
  const isValid = parentOfSequenceKey(number) !== undefined && text[sequenceDigits] === "." && Session !== "";
  return queue !== undefined && isValid ? { Key: (queue + number) as ByteString, Session } : undefined;
}
