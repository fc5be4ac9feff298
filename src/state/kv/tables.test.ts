import { expect, test } from "bun:test";
import { sequenceDigits } from "../../domain/sequence-keys.ts";
import { DirEntry, QueueItem } from "../../wire/kv/structs.ts";
import { kvs } from "./tables.ts";

const item = QueueItem.make({ State: "dead", Since: 1, Stalls: 1 });
const traits = [
  { Key: `jobs/${"7".padStart(sequenceDigits, "0")}` },
  { Session: "s" },
  { ExpiresAt: 1 },
  { Item: item },
  { Flags: 1n, LockIndex: 1, Value: new Uint8Array(1), CreateIndex: 1, ModifyIndex: 2, IsCounter: true },
];

test("an entry skips the indexes exactly if it has a value in none", () => {
  const { groups, isUnindexed } = kvs.spec;
  for (let chosen = 0; chosen < 2 ** traits.length; chosen += 1) {
    const fields = traits.filter((_, at) => (chosen & (1 << at)) !== 0);
    const entry = Object.assign({ ...DirEntry.zero, Key: "plain" }, ...fields);
    const isInNone = Object.values(groups!).every((groupOf) => groupOf(entry) === undefined);
    expect([entry, isUnindexed?.(entry)]).toEqual([entry, isInNone]);
  }
});
