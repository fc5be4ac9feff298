/** Seeded commands that fill a small key history, so that it compacts within commands, and that maintain it. */
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import type { Rng } from "../../lib/rng.ts";
import { historyLimitsKey } from "../../state/kv/history-limits.ts";
import { KeyHistoryCommand } from "../../wire/kv/history.ts";
import { DirEntry, KVSRequest, TombstoneRequest } from "../../wire/kv/structs.ts";
import { SystemMetadataRequest } from "../../wire/structs/operator.ts";
import { TxnKVOp, TxnOp, TxnRequest } from "../../wire/txn/structs.ts";
import { kvsCommand, tombstoneCommand } from "../kv/commands.ts";
import { kvHistoryCommand } from "../kv/history-commands.ts";
import { encodeCommand } from "../propose.ts";
import { systemMetadataCommand } from "../system-commands.ts";
import { txnCommand } from "../txn/commands.ts";

export function randomHistoryCommand(rng: Rng, index: number): Uint8Array {
  const Time = 1_000 * index;
  const Stamp = { Time, AccessorID: "", Cause: "" };
  const Key = utf8ByteString(`${rng.below(4)}/`);
  const entry = (): DirEntry =>
    DirEntry.make({
      // The name of a queue's item makes its changes transient.
      Key: utf8ByteString(Key + String(rng.below(200)).padStart(Key === "0/" ? 20 : 1, "0")),
      Value: new Uint8Array(1 + rng.below(3_000)).fill(index),
      ExpiresAt: rng.below(2) * (Time + 60_000),
    });
  const op = (Verb: string): TxnOp => TxnOp.make({ KV: TxnKVOp.make({ Verb, DirEnt: entry() }) });
  const maintain = (fields: Partial<KeyHistoryCommand>): Uint8Array =>
    encodeCommand(kvHistoryCommand, KeyHistoryCommand.make({ Key, Time, ...fields }));

  switch (index === 1 ? 0 : rng.below(14)) {
    case 0: {
      const Rules = [
        { Prefix: Key, MaxVersions: 1 + rng.below(3), MaxAge: "9s", MaxBytes: rng.below(2) * 100_000 },
      ];
      const Entry = {
        Key: historyLimitsKey,
        Value: JSON.stringify({ MaxTotalBytes: 1 << 20, Rules }),
        CreateIndex: 0,
        ModifyIndex: 0,
      };
      return encodeCommand(systemMetadataCommand, SystemMetadataRequest.make({ Op: "upsert", Entry }));
    }

    case 1:
      return maintain({ Op: "purge-tree", SkipsCompaction: rng.below(2) === 0 });
    case 2:
      return maintain({ Op: "trim" });
    case 3:
      return maintain({ Op: "clock-step", TimeBefore: Time - 500 });
    case 4:
      return encodeCommand(
        tombstoneCommand,
        TombstoneRequest.make({ Op: "reap", ReapIndex: Math.max(0, index - 3) }),
      );
    case 5:
      return encodeCommand(
        kvsCommand,
        KVSRequest.make({ Op: "delete-tree", DirEnt: DirEntry.make({ Key }), Stamp }),
      );

    default: {
      const Ops = Array.from({ length: 300 }, () => op(rng.below(4) === 0 ? "delete" : "set"));
      // A lock without a session fails, which rolls the transaction back.
      if (rng.below(6) === 0) Ops.push(op("lock"));
      return encodeCommand(txnCommand, TxnRequest.make({ Ops, Stamp }));
    }
  }
}
