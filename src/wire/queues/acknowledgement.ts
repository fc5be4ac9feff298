import { parentOfSequenceKey } from "../../domain/sequence-keys.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { DirEntry } from "../kv/structs.ts";
import { TxnKVOp, TxnOp } from "../txn/structs.ts";

/** Returns the transaction that acknowledges an item. Stored receipts have its digest. */
export function acknowledgementOps({ Key, Session }: Pick<DirEntry, "Key" | "Session">): readonly TxnOp[] {
  const DirEnt = DirEntry.make({ Key, Session });
  return ["check-session", "delete"].map((Verb) => TxnOp.make({ KV: TxnKVOp.make({ Verb, DirEnt }) }));
}

/** Returns the prefix of an item's queue; "" for any other key. */
export function queueOf({ Key }: Pick<DirEntry, "Key">): ByteString {
  return (parentOfSequenceKey(Key) ?? "") as ByteString;
}
